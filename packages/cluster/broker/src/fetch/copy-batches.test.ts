import type { PartitionLog } from '@ottla/log'
import { expect, it } from 'vitest'
import { batch, EPOCH, lead, makeDisk, openLog, type TestDisk } from '../replication/partition.test-support.ts'
import { ACKS_ALL } from '../replication/partition.ts'
import { copyBatches } from './copy-batches.ts'

/** A leader with three committed batches of two records each. `stored` has their bytes. */
async function filled(): Promise<TestDisk & { log: PartitionLog; stored: Buffer[] }> {
  const disk = makeDisk()
  const log = await openLog(disk)
  const { partition } = lead(log)
  const stored = ['a', 'b', 'c'].map((value) => batch([value, value]))
  for (const bytes of stored) partition.append(bytes, ACKS_ALL, null)
  await disk.clock.settle()
  return { ...disk, log, stored }
}

it('copies whole batches from the one that contains the offset, and at least one', async () => {
  const { clock, log, stored } = await filled()
  expect(await clock.drive(copyBatches(log, 3, 1 << 20))).toEqual(Buffer.concat(stored.slice(1)))
  expect(await clock.drive(copyBatches(log, 0, 2 * stored[0]!.length + 10))).toEqual(Buffer.concat(stored.slice(0, 2)))
  expect(await clock.drive(copyBatches(log, 0, 1))).toEqual(stored[0])
})

it('a change of the copy does not change the log', async () => {
  const { clock, log, stored } = await filled()
  const first = await clock.drive(copyBatches(log, 0, 1))
  first!.fill(0)
  expect(await clock.drive(copyBatches(log, 0, 1))).toEqual(stored[0])
})

it('copies nothing above the high watermark, and gives null outside of the log', async () => {
  const disk = makeDisk()
  const { clock } = disk
  const log = await openLog(disk)
  log.append(batch(['not committed']), { origin: 'client', leaderEpoch: EPOCH })
  await clock.settle()
  expect([log.highWatermark, log.endOffset]).toEqual([0, 1])
  expect(await clock.drive(copyBatches(log, 0, 1 << 20))).toHaveLength(0)
  expect(await clock.drive(copyBatches(log, 2, 1 << 20))).toBeNull()
})
