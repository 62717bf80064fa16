import { RetriableError } from '../../errors.ts'
import type { FailureKind } from './database.ts'

/** SQLSTATE classes: cardinality violation (equal keys in one upsert), data exception and constraint violation. */
const RECORD_ERRORS = ['21', '22', '23']
/** Connection failures, idle timeouts, rollbacks, resource limits, locks, objects in use, startup and shutdown. */
const RETRIABLE_ERRORS = ['08', '25P03', '40', '53', '55P03', '55006', '57P']

export function classifyError(error: unknown): FailureKind {
  if (error instanceof RetriableError) return 'transient'
  const code = sqlStateOf(error) ?? ''
  if (RECORD_ERRORS.some((start) => code.startsWith(start))) return 'record'
  return RETRIABLE_ERRORS.some((start) => code.startsWith(start)) ? 'transient' : 'permanent'
}

/** Any `pg` error that the server did not send is treated as a network error. */
export function wrapError(error: unknown): unknown {
  return sqlStateOf(error) === null ? new RetriableError(messageOf(error), { cause: error }) : error
}

/** null if the error is not from the server. Only its errors have a severity. */
function sqlStateOf(error: unknown): string | null {
  const { code, severity } = error as { code?: string; severity?: string }
  return severity === undefined ? null : (code ?? null)
}

/** If a host has several addresses, Node throws an AggregateError without a message. */
function messageOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === '') return error.errors.map(messageOf).join(', ')
  return error instanceof Error ? error.message : String(error)
}
