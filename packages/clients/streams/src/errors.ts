import { readFailureCause } from '@ottla/base'
import type { Origin } from './record.ts'

/** Stable across versions, unlike messages. */
export type StreamsErrorCode =
  /** The topology or one of its steps is invalid. */
  | 'INVALID_TOPOLOGY'
  /** An option of the application is missing or invalid. */
  | 'INVALID_CONFIG'
  /** A call is not allowed here, or a callback returned an invalid value. */
  | 'INVALID_USAGE'
  /** An input topic does not exist. */
  | 'MISSING_SOURCE_TOPIC'
  /** Joined or internal topics have the wrong number of partitions. */
  | 'PARTITION_COUNT_MISMATCH'
  /** This version of the application, or the partitions of its inputs, do not match its state. */
  | 'INCOMPATIBLE_CHANGE'
  /** A partition has no committed offset, and `offsetResetPolicy` is `none`. */
  | 'NO_OFFSET'
  /** Input has expired or was deleted before it was processed, and its source has no `offsetResetPolicy`. */
  | 'INPUT_LOST'
  /** A restore or a failover has left the state inconsistent with the offsets, and it needs a rebuild. */
  | 'INEXACT_STATE'
  /** The group contains members that cannot work with this application. */
  | 'INCOMPATIBLE_GROUP'
  /** The group leader could not assign tasks, or asked all members to stop. */
  | 'ASSIGNMENT_FAILED'
  /** A step threw. The error is a `ProcessingError`, and `cause` holds the original. */
  | 'PROCESSING_FAILED'
  /** A key or value does not match its serde. */
  | 'SERIALIZATION_FAILED'
  /** A schema is still being fetched. Retry the call. */
  | 'SCHEMA_NOT_LOADED'
  /** A record has missed its window, and may not be dropped. It is the `cause` of a `ProcessingError`. */
  | 'LATE_RECORD'
  /** A join needs an earlier value of an unversioned table, which is lost. It is the `cause` of a `ProcessingError`. */
  | 'TABLE_HISTORY_LOST'
  /** The buffer of `suppress` reached its limit. */
  | 'BUFFER_FULL'
  /** An asynchronous batch exceeded `timeoutMs`. */
  | 'TIMED_OUT'
  /** No store has the given name. */
  | 'UNKNOWN_STORE'
  /** No instance currently hosts the partition of the store. Retry the query. */
  | 'STORE_NOT_AVAILABLE'
  /** A store could not be loaded from its topic. */
  | 'RESTORE_FAILED'
  /** An internal topic could expose decrypted data: see `allowPlaintext`. May be the `cause` of a `ProcessingError`. */
  | 'PLAINTEXT_STATE'
  /** Another application wrote to the same state directory. */
  | 'STATE_CONFLICT'
  /** A stream thread exited unexpectedly. */
  | 'THREAD_FAILED'

/** A topology is wrong, or a record cannot be processed. The message says what to change. */
export class StreamsError extends Error {
  override readonly name: string = 'StreamsError'
  readonly code: StreamsErrorCode

  constructor(code: StreamsErrorCode, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}

/** A store has bytes whose schema is not cached. After `loading`, the application can continue at its last commit. */
export class SchemaNotCachedError extends StreamsError {
  readonly loading: Promise<void>

  constructor(topic: string, loading: Promise<void>) {
    super('SCHEMA_NOT_LOADED', `a schema for topic "${topic}" is not loaded yet: try again`)
    this.loading = loading
    loading.catch(() => {})
  }
}

/** Returns the first of an error and its causes for which `predicate` is true. */
export function findCause(error: unknown, predicate: (cause: Error) => boolean): Error | undefined {
  for (let cause = error, depth = 0; cause instanceof Error && depth < 10; cause = cause.cause, depth++) {
    if (predicate(cause)) return cause
  }
  return undefined
}

/** True if the schema registry failed. The record is not at fault and must not be skipped. */
export function isRegistryFailure(error: unknown): boolean {
  const isOfRegistry = (cause: Error): boolean => cause.name === 'SchemaError' && readFailureCause(cause) !== 'record'
  return findCause(error, (cause) => cause instanceof SchemaNotCachedError || isOfRegistry(cause)) !== undefined
}

const FATAL_CODES: readonly StreamsErrorCode[] = ['PLAINTEXT_STATE', 'TABLE_HISTORY_LOST', 'RESTORE_FAILED']

/** True if no exception handler may skip the record, because the next one would fail in the same way. */
export function isFatal(error: unknown): boolean {
  const hasFatalCode = (cause: Error): boolean => cause instanceof StreamsError && FATAL_CODES.includes(cause.code)
  return isRegistryFailure(error) || findCause(error, hasFatalCode) !== undefined
}

/** A step has failed. Names the step and the input record, so that you can look at it. */
export class ProcessingError extends StreamsError {
  override readonly name = 'ProcessingError'
  readonly step: string
  readonly origin: Origin

  constructor(step: string, origin: Origin, cause: unknown) {
    const { topic, partition, offset } = origin
    const reason = cause instanceof Error ? cause.message : String(cause)
    const location =
      partition < 0 ? 'in a timer' : `for the record of "${topic}", partition ${partition}, offset ${offset}`
    super('PROCESSING_FAILED', `"${step}" failed ${location}: ${reason}`, { cause })
    this.step = step
    this.origin = { topic, partition, offset }
  }
}
