import type { PartitionLog } from '@ottla/log'
import { readRecords } from '@ottla/protocol'
import { copyBatches } from '../fetch/copy-batches.ts'
import { batchesOf } from './read-batches.ts'

const MAX_BYTES = 1 << 20

export interface Original {
  readonly key: Buffer | null
  readonly value: Buffer | null
}

/**
 * Reads the records from `first` to `last`, or as many as fit into memory. All offsets up to `end` are read. Those
 * without a record were deleted, or their batch is damaged.
 */
export async function originalsOf(
  log: PartitionLog,
  first: number,
  last: number,
): Promise<{ readonly records: ReadonlyMap<number, Original>; readonly end: number }> {
  const records = new Map<number, Original>()
  const bytes = await copyBatches(log, first, MAX_BYTES)
  if (bytes === null || bytes.length === 0) return { records, end: last }
  const batches = batchesOf([bytes], [])
  for (const { chunk, from } of batches) {
    for (const { offset, key, value } of readRecords(chunk, from).records ?? []) {
      if (offset < first || offset > last) continue
      // A view would keep the whole decompressed batch in memory.
      records.set(offset, { key: key && Buffer.from(key), value: value && Buffer.from(value) })
    }
  }
  return { records, end: Math.min(last, batches.at(-1)!.last) }
}
