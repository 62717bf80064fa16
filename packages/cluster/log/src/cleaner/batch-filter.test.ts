import { BatchBuilder, type BatchOptions, ControlRecordType, readRecords, setLeaderEpoch } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { BatchFilter, type BatchFilterOptions } from './batch-filter.ts'
import { UncleanableError } from './batch-windows.ts'
import { CleanedTransactions } from './cleaned-transactions.ts'

const DELETE_RETENTION_MS = 1000
const PRODUCER = { producerId: 7, producerEpoch: 0, transactional: true }

function record(value: string | null, options: BatchOptions = {}): Buffer {
  const builder = new BatchBuilder(options)
  builder.append(0, Buffer.from('key'), value === null ? null : Buffer.from(value))
  return builder.build()
}

function marker(type: ControlRecordType): Buffer {
  const builder = new BatchBuilder({ ...PRODUCER, baseOffset: 1, control: true })
  builder.appendControl(0, type, Buffer.alloc(6))
  return builder.build()
}

/** Cleans at 0, just before and at the delete horizon, and much later. Returns the record count of each batch. */
function clean(
  batches: Buffer[],
  { newestOffset = 0, isAborted = false, producers = new Map(), firstEpoch = 0 } = {},
): number[][] {
  const aborted = isAborted ? [{ producerId: 7, firstOffset: 0, lastOffset: 1, lastStableOffset: 2 }] : []
  let remaining = batches
  return [0, DELETE_RETENTION_MS - 1, DELETE_RETENTION_MS, 9 * DELETE_RETENTION_MS].map((nowMs) => {
    const filter = new BatchFilter({
      offsets: { latestOffset: 5, get: () => newestOffset },
      budget: { spend: () => {} },
      transactions: new CleanedTransactions(aborted),
      producers,
      firstEpoch,
      nowMs,
      deleteRetentionMs: DELETE_RETENTION_MS,
      tombstoneRemovalOffset: Infinity,
    } as unknown as BatchFilterOptions)
    remaining = remaining.flatMap((batch) => {
      const result = filter.filter(batch, 0, false)
      return result === 'drop' ? [] : [result === 'keep' ? batch : Buffer.from(result)]
    })
    return remaining.map((batch) => readRecords(batch, 0).records!.length)
  })
}

it('keeps a tombstone for delete.retention.ms', () => {
  expect(clean([record(null)])).toEqual([[1], [1], [], []])
})

it('keeps a tombstone beyond the offset map, whose key may still have older records', () => {
  expect(clean([record(null, { baseOffset: 6 })]).at(-1)).toEqual([1])
})

it('keeps a commit marker as long as its transaction has records', () => {
  expect(clean([record('value', PRODUCER), marker(ControlRecordType.COMMIT)]).at(-1)).toEqual([1, 1])
})

it('removes aborted records at once, and starts the retention of their marker only afterwards', () => {
  expect(clean([record('value', PRODUCER), marker(ControlRecordType.ABORT)], { isAborted: true })).toEqual([
    [1],
    [1],
    [1],
    [],
  ])
})

it.each([
  [0, [0]],
  [3, []],
])('keeps the header of a superseded batch only if it is the last of its producer (%i)', (lastOffset, expected) => {
  const producers = new Map([[7, { lastOffset }]])
  expect(clean([record('value', PRODUCER)], { newestOffset: 3, producers }).at(-1)).toEqual(expected)
})

it('refuses to compact a batch with an unreadable record instead of dropping it', () => {
  const batch = record('value')
  // The key length now exceeds the record.
  batch[batch.indexOf('key') - 1] = 0x7e
  expect(() => clean([batch])).toThrow(UncleanableError)
})

it('keeps the header of the batch that begins a leader epoch', () => {
  const batches = [0, 1, 1].map((epoch) => {
    const batch = record('old')
    setLeaderEpoch(batch, 0, epoch)
    return batch
  })
  expect(clean(batches, { newestOffset: 5 }).at(-1)).toEqual([0])
})
