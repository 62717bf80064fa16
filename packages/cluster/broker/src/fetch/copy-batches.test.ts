import type { PartitionLog } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'
import { expect, it } from 'vitest'
import type { Broker } from '../broker.ts'
import { batch, EPOCH, lead, makeDisk, openLog, type TestDisk, TOPIC } from '../replication/partition.test-support.ts'
import { ACKS_ALL, type Partition } from '../replication/partition.ts'
import { copyBatches, holdFromLeader } from './copy-batches.ts'

/** A leader with three committed batches of two records each. `stored` has their bytes. */
async function filled(): Promise<TestDisk & { log: PartitionLog; partition: Partition; stored: Buffer[] }> {
  const disk = makeDisk()
  const log = await openLog(disk)
  const { partition } = lead(log)
  const stored = ['a', 'b', 'c'].map((value) => batch([value, value]))
  for (const bytes of stored) partition.append(bytes, ACKS_ALL, null)
  await disk.clock.settle()
  return { ...disk, log, partition, stored }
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

it('holdFromLeader reads only from a partition that this broker leads', async () => {
  const { clock, log, partition, stored } = await filled()
  const replicas = [{ log, isLeader: false }, partition, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]
  const broker = { replicas: { findByName: (_: string, index: number) => replicas[index] } } as unknown as Broker
  const reads = replicas.map((_, index) => holdFromLeader(broker, { topic: TOPIC, partition: index }, 2, 1))
  const held = await clock.drive(Promise.all(reads))
  expect(held.map((one) => one?.chunks)).toEqual([undefined, [stored[1]], undefined])
  expect(await clock.drive(holdFromLeader(broker, { topic: TOPIC, partition: 1 }, 6, 1))).toBeNull()
})
