import { batch, makeDisk } from '@ottla/broker/test-support'
import type { Kafka } from '@ottla/client'
import { emptyReadResult } from '@ottla/log'
import { createFetchResponsePartitionData, ErrorCode, type FetchResponsePartitionData } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { mirroredPartition } from './mirrored-partition.test-support.ts'
import { DivergenceError } from './mirrored-partition.ts'
import { PartitionCopy } from './partition-copy.ts'

const OUT_OF_RANGE = { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }
const at = (baseOffset: number, ...values: string[]): Buffer => batch(values, { baseOffset })

/** The mirror has copied offset 0 in the source's epoch 1. */
async function setUp(sourceStart = 0) {
  const disk = makeDisk()
  const mirrored = await mirroredPartition(disk, {})
  const copy = new PartitionCopy(mirrored, disk.clock)
  const source = { admin: () => ({ offsets: { list: async () => [{ offset: sourceStart }] } }) } as unknown as Kafka
  const respond = (data: Partial<FetchResponsePartitionData>, epoch = 1) =>
    disk.clock.drive(
      copy.handleResponse(createFetchResponsePartitionData(data), copy.fetchOffset(epoch), epoch, source),
    )
  await respond({ records: at(0, 'a') })
  return { clock: disk.clock, mirrored, log: mirrored.log, copy, respond }
}

it('verifies its last batch after the source elects a leader, and does not append it twice', async () => {
  const { copy, log, respond } = await setUp()
  expect([copy.fetchOffset(1), copy.fetchOffset(2)]).toEqual([1, 0])
  await respond({ records: Buffer.concat([at(0, 'a'), at(1, 'b')]) }, 2)
  await respond({}, 2)
  expect(log.endOffset).toBe(2)
})

it.each([
  ['other records', { records: Buffer.concat([at(0, 'x'), at(1, 'b')]) }, 2],
  ['a batch that spans the end of the mirror', { records: at(0, 'a', 'b') }, 1],
  ['a truncated log', OUT_OF_RANGE, 1],
])('stops permanently if the source has %s', async (_, data, epoch) => {
  const { log, respond } = await setUp()
  await expect(respond(data, epoch)).rejects.toThrow(DivergenceError)
  expect(log.endOffset).toBe(1)
})

it.each([
  [{ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }, 1, /leader/i],
  [{ highWatermark: 0 }, 2, /ends at offset 0/],
  [{ records: at(1, 'b').fill(7, 17, 21) }, 1, /failed to append to the mirror topic/],
])('reports a retriable error (%#)', async (data, epoch, message) => {
  await expect((await setUp()).respond(data, epoch)).rejects.toThrow(message)
})

it('drops a response that arrives after a stop', async () => {
  const { mirrored, log, respond } = await setUp()
  mirrored.order = 'stopping'
  await respond({ records: at(1, 'b') })
  expect(log.endOffset).toBe(1)
})

it.each([
  [{}, 6],
  [{ records: at(5, 'f', 'g') }, 5],
])('reports the offsets that the source deleted first (%#)', async (data, start) => {
  const { mirrored, log, respond } = await setUp(6)
  await respond(OUT_OF_RANGE)
  await respond(data)
  expect(log.logStartOffset).toBe(start)
  expect(mirrored.gap).toContain(`1 to ${start - 1}`)
})

it('reports no gap in a repartition topic, which Streams purges', async () => {
  const { mirrored, log, respond } = await setUp(6)
  Object.defineProperty(mirrored.partition, 'topic', { value: 'app-by-product-repartition' })
  await respond(OUT_OF_RANGE)
  await respond({})
  expect([mirrored.gap, log.logStartOffset]).toEqual([null, 6])
})

it('reports no gap if the source starts where the mirror ends', async () => {
  const { mirrored, log, respond } = await setUp(1)
  await respond(OUT_OF_RANGE, 2)
  await respond({ records: at(1, 'b') }, 2)
  expect([mirrored.gap, log.logStartOffset, log.endOffset]).toEqual([null, 0, 2])
})

it('follows the log start of the source only up to its own high watermark', async () => {
  const { log, respond } = await setUp()
  log.updateHighWatermark(1)
  await respond({ records: at(1, 'b'), logStartOffset: 2 })
  expect(log.logStartOffset).toBe(1)
})

it('pauses after an error, and while its followers lag', async () => {
  const { clock, copy, respond } = await setUp()
  copy.failed(new Error('timeout'))
  expect(copy.isReady).toBe(false)
  await clock.runFor(1000)
  expect(copy.isReady).toBe(true)
  for (const offset of [1, 2]) await respond({ records: at(offset, 'b') })
  expect(copy.isReady).toBe(false)
})

it('verifies its last batch again after an error', async () => {
  const { copy } = await setUp()
  copy.failed(new Error('timeout'))
  expect(copy.fetchOffset(1)).toBe(0)
})

it('appends nothing while it cannot read its own last batch for the comparison', async () => {
  const { log, respond } = await setUp()
  vi.spyOn(log, 'read').mockReturnValue(emptyReadResult(0, ErrorCode.KAFKA_STORAGE_ERROR))
  await expect(respond({ records: Buffer.concat([at(0, 'x'), at(1, 'b')]) }, 2)).rejects.toThrow('last batch')
  expect(log.endOffset).toBe(1)
})
