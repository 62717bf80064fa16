import {
  BatchBuilder,
  CompressionCodec,
  ControlRecordType,
  endTxnMarkerBatch,
  RecordCursor,
  setBaseOffset,
} from '@ottla/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { AssignedPartition } from './assigned-partition.ts'
import { BatchReader } from './batch-reader.ts'
import type { ConsumerRecord } from './record.ts'

function written(producerId: number): Buffer {
  const builder = new BatchBuilder({ producerId, producerEpoch: 0, transactional: true })
  builder.append(1, null, null)
  return builder.build()
}

it('skips aborted transactions that the broker lists in the order of their ends', () => {
  const { ABORT, COMMIT } = ControlRecordType
  const batches = [
    written(1),
    written(2),
    endTxnMarkerBatch(ABORT, 2, 0, 0, 1),
    written(2),
    endTxnMarkerBatch(ABORT, 1, 0, 0, 1),
    endTxnMarkerBatch(COMMIT, 2, 0, 0, 1),
  ]
  for (const [offset, batch] of batches.entries()) setBaseOffset(batch, 0, offset)
  const aborted = [
    { producerId: 2, firstOffset: 1 },
    { producerId: 1, firstOffset: 0 },
  ]
  const reader = new BatchReader('orders', 0, true)
  reader.start({ bytes: Buffer.concat(batches), aborted })
  const records: ConsumerRecord[] = []
  reader.read(records, 10)
  expect(records.map(({ offset }) => offset)).toEqual([3])
})

function compressed(offset: number, value: Buffer | null, headers = 0): Buffer {
  const builder = new BatchBuilder({ codec: CompressionCodec.ZSTD, baseOffset: offset })
  builder.append(
    1,
    null,
    value,
    Array.from({ length: headers }, () => ({ key: '', value: null })),
  )
  return builder.build()
}

function partitionWith(batches: readonly Buffer[], skipped: object[] | null = null): AssignedPartition {
  const partition = new AssignedPartition('orders', 0, 0, true, Infinity, skipped && ((batch) => skipped.push(batch)))
  partition.add({ bytes: Buffer.concat(batches), aborted: null })
  return partition
}

it.each([
  { what: 'bytes', first: compressed(0, Buffer.alloc(33 << 20)), sizes: [2, 1] },
  { what: 'headers', first: compressed(0, null, 65_536), sizes: [4, 1] },
])('small batches with many $what come in several lists', ({ first, sizes }) => {
  const batches = Array.from({ length: sizes[0]! + sizes[1]! }, () => Buffer.from(first))
  for (const [offset, batch] of batches.entries()) setBaseOffset(batch, 0, offset)
  const partition = partitionWith(batches)
  expect(sizes.map(() => partition.read(Infinity).length)).toEqual(sizes)
})

it('a record with too many headers is an error, unless the application wants to skip it', () => {
  const batches = [compressed(0, null), compressed(1, null, 65_537), compressed(2, null)]
  const strict = partitionWith(batches)
  expect(strict.read(10)).toHaveLength(1)
  expect(() => strict.read(10)).toThrow(/at offset 1: A record has 65537 headers.*seek to offset 2/)
  const skipped: object[] = []
  expect(partitionWith(batches, skipped).read(10)).toMatchObject([{ offset: 0 }, { offset: 2 }])
  expect(skipped).toMatchObject([{ topic: 'orders', offset: 1, nextOffset: 2 }])
})

it.each(['a full list', 'a seek'])('retains no decompressed batch after %s, and loses no record', (event) => {
  const open = vi.spyOn(RecordCursor.prototype, 'open')
  onTestFinished(() => open.mockRestore())
  const batches = [0, 2, 4].map((baseOffset) => {
    const builder = new BatchBuilder({ codec: CompressionCodec.ZSTD, baseOffset })
    builder.append(1, null, null)
    builder.append(1, null, Buffer.alloc(24 << 20))
    return builder.build()
  })
  const partition = partitionWith(batches)
  const records = partition.read(event === 'a seek' ? 1 : Infinity)
  if (event === 'a seek') {
    partition.seek(1)
    partition.add({ bytes: Buffer.concat(batches), aborted: null })
  }
  expect((open.mock.contexts[0] as RecordCursor).bytes.length).toBe(0)
  while (partition.hasRecords) records.push(...partition.read(Infinity))
  expect(records.map(({ offset }) => offset)).toEqual([0, 1, 2, 3, 4, 5])
})
