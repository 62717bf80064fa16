import { type OptionRules, option, optionsProblem } from '@ottla/base'
import { ProcessingError, StreamsError } from '../errors.ts'
import type { StreamRecord } from '../record.ts'
import type { TopologyNode } from '../topology/topology.ts'
import type { StepRetryOptions } from './retries.ts'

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
  /**
   * Calls a function of the application again if it throws, up to `attempts` times in all. The wait starts at
   * `backoffMs` (100 ms), and doubles up to `maxBackoffMs` (5 s). Later records of the task wait for the result. A
   * `NonRetriableError` is not retried. Default: one attempt.
   */
  readonly retry?: StepRetryOptions | undefined
  /** Decides what happens when application code throws, after the last attempt. */
  readonly processingExceptionHandler?: ExceptionHandler | undefined
  /**
   * Decides what happens to output that cannot be written, for example because it is too large. A record that the
   * broker rejects ends its transaction, so it stops the application unless that uses `at_least_once`.
   */
  readonly productionExceptionHandler?: ExceptionHandler | undefined
  /**
   * The dead letter topic. For each record that is skipped after an error, it gets the input record, with the error in
   * the headers. `ottla dlq redrive` returns such records to this application alone.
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
  retry: option.object,
  onLateRecord: option.function,
  allowPlaintext: option.arrayOf(option.string),
}

/** Throws an error that says what to change. */
export function checkRetry({ retry = {} }: ExceptionHandlers): void {
  const fail = (message: string): never => {
    throw new StreamsError('INVALID_CONFIG', message)
  }
  if ('deadLetterTopic' in retry) {
    fail(
      "`retry` has no `deadLetterTopic`: set `errorsDeadLetterQueueTopicName` and `processingExceptionHandler: 'continue'`",
    )
  }
  const rules = {
    attempts: option.knownAs(option.number, 'retries'),
    backoffMs: option.number,
    maxBackoffMs: option.number,
  }
  const problem = optionsProblem('`retry`', retry, rules)
  if (problem !== null) fail(problem)
  const { attempts = 1, backoffMs = 0, maxBackoffMs = 0 } = retry
  if (!(attempts >= 1 && Math.floor(attempts) === attempts)) fail('`retry.attempts` must be a positive integer')
  if (![backoffMs, maxBackoffMs].every((ms) => ms >= 0 && ms < 2 ** 31)) {
    fail('`retry.backoffMs` and `retry.maxBackoffMs` must be between 0 and 24 days')
  }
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
