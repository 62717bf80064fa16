import { abridgedString, type LoopBudget } from '@ottla/base'
import type { RecordError } from '@ottla/log'
import { batchError, ErrorCode, produceLimits, RecordCursor, readHeaders } from '@ottla/protocol'
import { recordsError } from '../produce/checks.ts'
import type { BatchCheck } from './rules.ts'

/** The maximum number of record errors reported per batch. */
const MAX_ERRORS = 100
/** Truncates error messages, which may quote the schema or the record. */
const MAX_MESSAGE_LENGTH = 2000
/** Checking a record takes as long as decompressing its size times this factor, plus `RECORD_WORK_BYTES`. */
const CHECK_COST_FACTOR = 8
const RECORD_WORK_BYTES = 256

export interface Refusal {
  readonly errorCode: number
  readonly errorMessage: string
  readonly recordErrors: readonly RecordError[]
}

/** Limits how often a check may yield, because other batches queue behind it. The producer then splits the batch. */
const MAX_YIELDS = 200
const TOO_SLOW_REFUSAL: Refusal = {
  errorCode: ErrorCode.MESSAGE_TOO_LARGE,
  errorMessage: 'Schema validation of this batch exceeded the work limit. Send smaller batches',
  recordErrors: [],
}

/**
 * Validates a batch against a rule, yielding whenever the budget is spent. Returns null if all records are valid, and
 * also for a corrupt batch, which the log rejects.
 */
export function* checkBatch(
  batch: Buffer,
  { check }: BatchCheck,
  maxRecordBytes: number,
  budget: LoopBudget,
): Generator<void, Refusal | null> {
  if (recordsError(batch, Number.POSITIVE_INFINITY) !== ErrorCode.NONE || batchError(batch, 0) !== null) return null
  while (budget.isSpent) yield
  const cursor = new RecordCursor()
  cursor.open(batch, 0, produceLimits(batch.length, maxRecordBytes))
  budget.spend(cursor.work)
  const errors: RecordError[] = []
  let yields = 0
  while (errors.length < MAX_ERRORS && cursor.next()) {
    if (budget.isSpent && ++yields > MAX_YIELDS) return TOO_SLOW_REFUSAL
    while (budget.isSpent) yield
    const batchIndex = cursor.recordsRead - 1
    const message = budget.timed(() =>
      check({ key: cursor.key, value: cursor.value, headers: readHeaders(cursor) }, batchIndex),
    )
    if (message !== null) errors.push({ batchIndex, message })
    budget.spend(
      RECORD_WORK_BYTES * (1 + cursor.headerCount) + CHECK_COST_FACTOR * (cursor.recordEnd - cursor.recordStart),
    )
  }
  // The topic's limit may be raised before the append, and the log would then store unvalidated records.
  if (cursor.tooLarge) return { errorCode: ErrorCode.MESSAGE_TOO_LARGE, errorMessage: cursor.error!, recordErrors: [] }
  return cursor.error === null ? refusalOf(errors) : null
}

/** `errors` is null if the check has taken too long. */
export function refusalOf(errors: readonly RecordError[] | null): Refusal | null {
  if (errors === null) return TOO_SLOW_REFUSAL
  if (errors.length === 0) return null
  const recordErrors = errors.map((error) => ({
    ...error,
    message: abridgedString(error.message!, MAX_MESSAGE_LENGTH),
  }))
  return { errorCode: ErrorCode.INVALID_RECORD, errorMessage: recordErrors[0]!.message, recordErrors }
}
