import { sleep } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { AppendError } from '@ottla/state-machine'
import { expect, it, vi } from 'vitest'
import { TransactionWorld } from './transaction-world.test-support.ts'

const TIMEOUT_MS = 30_000
const ABORT_INTERVAL_MS = 1_000
const DAY_MS = 86_400_000

it('aborts an abandoned transaction on time after the wall clock was set back', async () => {
  const world = await TransactionWorld.start({ abortIntervalMs: ABORT_INTERVAL_MS })
  const { clock, coordinator } = world
  const markers: string[] = []
  world.onMarker = ({ committed }, partition) => markers.push(`${committed ? 'commit' : 'abort'} ${partition}`)
  const producer = await clock.drive(coordinator.initProducerId('payments', TIMEOUT_MS, null))
  await clock.drive(coordinator.addPartitions('payments', producer, new Map([['t', [0]]]), 2))
  clock.jumpWall(-DAY_MS)
  await clock.drive(sleep(clock, TIMEOUT_MS))
  expect(markers).toEqual([])
  await clock.drive(sleep(clock, 3 * ABORT_INTERVAL_MS))
  expect(markers).toEqual(['abort t-0'])
})

it('sends the markers of the aborts that were written before a split write failed', async () => {
  const world = await TransactionWorld.start({ abortIntervalMs: ABORT_INTERVAL_MS })
  const { clock, coordinator, host } = world
  const markers: string[] = []
  world.onMarker = (_marker, partition) => markers.push(partition)
  for (const id of ['a', 'b']) {
    const producer = await clock.drive(coordinator.initProducerId(id, TIMEOUT_MS, null))
    await clock.drive(coordinator.addPartitions(id, producer, new Map([[id, [0]]]), 2))
  }
  const append = host.log.append.bind(host.log)
  vi.spyOn(host.log, 'append').mockImplementation((records, now) => {
    if (records.every(({ transactionalId }) => transactionalId === 'a')) return append(records, now)
    throw new AppendError(ErrorCode.MESSAGE_TOO_LARGE, 'too large')
  })
  await clock.drive(sleep(clock, 2 * TIMEOUT_MS))
  expect(markers).toEqual(['a-0'])
})
