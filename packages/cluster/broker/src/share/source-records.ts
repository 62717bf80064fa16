import type { LoopBudget } from '@ottla/base'
import type { PartitionLog } from '@ottla/log'
import { copyBatches } from '../fetch/copy-batches.ts'
import { readStoredRecords } from '../fetch/stored-records.ts'

const MAX_READ_BYTES = 1 << 20
const DELETED_REASON = 'the record was deleted'

export interface SourceRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
}

export interface SourceRecords {
  readonly records: ReadonlyMap<number, SourceRecord>
  /** The last offset that was read. */
  readonly end: number
  /** Why any offset up to `end` is missing from `records`. */
  readonly missingReason: string
}

/** Reads the records from `first` to `last`, or as many of them as fit into memory. */
export async function readSourceRecords(
  log: PartitionLog,
  first: number,
  last: number,
  budget: LoopBudget,
): Promise<SourceRecords> {
  if (first < log.logStartOffset) {
    return { records: new Map(), end: Math.min(last, log.logStartOffset - 1), missingReason: DELETED_REASON }
  }
  const bytes = await copyBatches(log, first, MAX_READ_BYTES)
  // The extent of the damage is unknown, and later batches may be intact. The in-flight limit bounds the attempts.
  if (bytes === null) return { records: new Map(), end: first, missingReason: 'the log cannot be read' }
  if (bytes.length === 0) return { records: new Map(), end: last, missingReason: DELETED_REASON }
  const { records, next, error } = await readStoredRecords(bytes, first, last, budget)
  return {
    records: new Map(records.map((record) => [record.offset, record])),
    end: Math.min(last, next - 1),
    missingReason: error ?? DELETED_REASON,
  }
}
