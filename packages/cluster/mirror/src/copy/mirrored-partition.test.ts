import { batch, makeDisk } from '@ottla/broker/test-support'
import { expect, it } from 'vitest'
import { mirroredPartition } from './mirrored-partition.test-support.ts'

it.each([
  { state: 'stopped', mark: {} },
  { state: 'aborted', mark: { stoppedAt: [2] } },
])('reports $state during a switch only after its last record is committed', async ({ state, mark }) => {
  const disk = makeDisk()
  const mirrored = await mirroredPartition(disk, mark)
  const { log, partition } = mirrored
  for (const baseOffset of [0, 1]) partition.leaderRole!.appendMirrored(batch(['order'], { baseOffset }))
  await disk.clock.drive(log.flush())
  mirrored.order = 'stopping'

  log.updateHighWatermark(1)
  expect(mirrored.report()).toMatchObject({ state: 'stopping', end: 1 })
  log.updateHighWatermark(2)
  expect(mirrored.report()).toMatchObject({ state, end: 2 })
})
