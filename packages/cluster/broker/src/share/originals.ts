import type { LoopBudget } from '@ottla/base'
import type { PartitionLog } from '@ottla/log'
import { copyBatches } from '../fetch/copy-batches.ts'
import { storedRecords } from '../fetch/stored-records.ts'

const MAX_BYTES = 1 << 20

export interface Original {
  readonly key: Buffer | null
  readonly value: Buffer | null
}

/**
 * Reads the records from `first` to `last`, or as many as fit into memory. All offsets up to `end` are read. Those
 * without a record were deleted, or their batch cannot be read.
 */
export async function originalsOf(
  log: PartitionLog,
  first: number,
  last: number,
  budget: LoopBudget,
): Promise<{ readonly records: ReadonlyMap<number, Original>; readonly end: number }> {
  const bytes = await copyBatches(log, first, MAX_BYTES)
  if (bytes === null || bytes.length === 0) return { records: new Map(), end: last }
  const { records, next } = await storedRecords(bytes, first, last, budget)
  return { records: new Map(records.map((record) => [record.offset, record])), end: Math.min(last, next - 1) }
}
