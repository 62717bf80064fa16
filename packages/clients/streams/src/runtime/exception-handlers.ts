import { type OptionRules, option } from '@ottla/base'
import type { RecordHeaders } from '@ottla/client'
import { abbreviateError } from '@ottla/client/dead-letter-headers'
import { ProcessingError } from '../errors.ts'
import type { Origin, OutputRecord, StreamRecord } from '../record.ts'
import type { TopologyNode } from '../topology/topology.ts'

/**
 * `continue` skips the record, and `fail` stops the application. A function can decide for each error. `error.cause` is
 * the first error.
 */
export type ExceptionHandler = 'fail' | 'continue' | ((error: ProcessingError) => 'fail' | 'continue')

/** Error handling policies. Each defaults to `fail`. */
export interface ExceptionHandlers {
  /** Called once for each record that has missed the grace period of a window or join, which is then dropped. */
  readonly onLateRecord?: ((record: StreamRecord, reason: string) => void) | undefined
  /** Decides what happens to input that cannot be deserialized. */
  readonly deserializationExceptionHandler?: ExceptionHandler | undefined
  /** Decides what happens when application code throws. */
  readonly processingExceptionHandler?: ExceptionHandler | undefined
  /**
   * Decides what happens to output that cannot be written, for example because it is too large. With `exactly_once_v2`,
   * a record that the broker rejects ends the transaction and always stops the application.
   */
  readonly productionExceptionHandler?: ExceptionHandler | undefined
  /**
   * The dead letter topic. For each record that is skipped after an error, it gets the input record, with the error in
   * the headers.
   */
  readonly errorsDeadLetterQueueTopicName?: string | undefined
  /**
   * Subjects of internal topics, such as `app-by-city-repartition-key`, that may be written unencrypted although their
   * input has encrypted fields. For any other such topic, the application stops with PLAINTEXT_STATE.
   * `SUBJECT:FIELD` exempts one field, and `header:NAME` a header that a processor sets.
   */
  readonly allowPlaintext?: readonly string[] | undefined
}

const HANDLER_RULE = option.anyOf(option.oneOf('fail', 'continue'), option.function)

export const HANDLER_OPTIONS: OptionRules<ExceptionHandlers> = {
  deserializationExceptionHandler: HANDLER_RULE,
  processingExceptionHandler: HANDLER_RULE,
  productionExceptionHandler: HANDLER_RULE,
  errorsDeadLetterQueueTopicName: option.string,
  onLateRecord: option.function,
  allowPlaintext: option.arrayOf(option.string),
}

const HANDLER_BY_NODE_TYPE = {
  source: 'deserializationExceptionHandler',
  processor: 'processingExceptionHandler',
  sink: 'productionExceptionHandler',
} as const

export function canContinue(handlers: ExceptionHandlers, type: TopologyNode['type'], error: ProcessingError): boolean {
  const handler = handlers[HANDLER_BY_NODE_TYPE[type]] ?? 'fail'
  return (typeof handler === 'function' ? handler(error) : handler) === 'continue'
}

/** For logs and dead letters of a task that has decrypted data, which any error could quote. */
export function withoutDetails({ step, origin, cause }: ProcessingError): ProcessingError {
  const hidden = new Error('the details are hidden, because the input has encrypted data')
  if (cause instanceof Error) hidden.name = cause.name
  return new ProcessingError(step, origin, hidden)
}

/** Returns the input record for the dead letter topic. The headers match Java's (KIP-1034). */
export function deadLetter(topic: string, origin: Origin, { cause }: ProcessingError): OutputRecord {
  const { key, value, timestamp, headers } = origin.record ?? {
    key: null,
    value: null,
    timestamp: undefined,
    headers: {},
  }
  const error = cause instanceof Error ? cause : new Error(String(cause))
  const errorHeaders = {
    exception: error.name,
    message: abbreviateError(error.message),
    stacktrace: abbreviateError(error.stack ?? ''),
    topic: origin.topic,
    partition: String(origin.partition),
    offset: String(origin.offset),
  }
  const all: Record<string, RecordHeaders[string]> = { ...headers }
  for (const [name, text] of Object.entries(errorHeaders)) all[`__streams.errors.${name}`] = Buffer.from(text)
  return { topic, partition: undefined, key, value, timestamp, headers: all, refused: undefined }
}
