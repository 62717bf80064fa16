/** Error handling for conversions and transformations: retry, then fail or skip the record. */
import { type Awaitable, backoffMs, recover, sleep } from '@ottla/base'
import type { Converter } from '../converters/converter.ts'
import { ConfigError, DataError, RetriableError, RuleFailedError, UnusableTargetError } from '../errors.ts'
import type { CommonConfig } from './connector-config.ts'
import type { Task, TaskHost } from './task.ts'

/** Kafka's names for the processing stages. */
export type Stage =
  'KEY_CONVERTER' | 'VALUE_CONVERTER' | 'HEADER_CONVERTER' | 'TRANSFORMATION' | 'KAFKA_PRODUCE' | 'TASK_PUT'

const INITIAL_BACKOFF_MS = 300
const MAX_BACKOFF_MS = 10_000

/** A record failure, tagged with its processing stage. */
export class StageError extends Error {
  override name = 'StageError'
  readonly stage: Stage
  readonly reason: Error
  /** The class of the transformation. null in other stages. */
  readonly transformation: string | null

  constructor(stage: Stage, reason: Error, transformation: string | null = null) {
    super(reason.message, { cause: reason })
    this.stage = stage
    this.reason = reason
    this.transformation = transformation
  }
}

/** Tracks whether a task's errors may quote an encrypted or masked value. */
export class Secrets {
  readonly #converters: readonly Converter[]
  #isMasked = false

  constructor({ key, value }: { readonly key: Converter; readonly value: Converter }) {
    this.#converters = [key, value]
  }

  get exist(): boolean {
    return this.#isMasked || this.#converters.some(({ hasSecrets }) => hasSecrets === true)
  }

  /** Looks up the tags of `topics` first, because a field can be tagged after its records were written. */
  async redact(error: StageError, topics: Iterable<string>): Promise<StageError> {
    const redacted = withoutSecrets(error)
    if (redacted === error || this.exist) return redacted
    const lookups = [...topics].flatMap((topic) =>
      this.#converters.map(async (converter) => converter.isMasked?.(topic)),
    )
    this.#isMasked = (await Promise.all(lookups)).includes(true)
    return this.#isMasked ? redacted : error
  }

  /** Like `redact`, with the tags that are already known. */
  redactNow(error: StageError): StageError {
    return this.exist ? withoutSecrets(error) : error
  }
}

/** The message of a transformation or a database may quote a value that was encrypted or tagged in the record. */
export function withoutSecrets(error: StageError): StageError {
  const { stage, reason, transformation } = error
  const isRetriable = reason instanceof RetriableError
  const isRegistryOutage = isRetriable && (stage === 'KEY_CONVERTER' || stage === 'VALUE_CONVERTER')
  const hasNoValues = [ConfigError, UnusableTargetError, RuleFailedError].some((type) => reason instanceof type)
  if (hasNoValues || isRegistryOutage) return error
  const { code, cause } = reason as { readonly code?: unknown; readonly cause?: { readonly code?: unknown } }
  const shownCode = code === undefined || code === 'RETRIABLE' ? cause?.code : code
  const hint = typeof shownCode === 'string' ? ` (${shownCode})` : ''
  const hidden = isRetriable
    ? new RetriableError(
        `a temporary failure${hint}. The details are hidden, because records have encrypted or tagged data`,
      )
    : new DataError(
        `failed to process the record${hint}. The details are hidden, because it has encrypted or tagged data`,
      )
  return new StageError(stage, hidden, transformation)
}

interface RetryOptions {
  readonly where: object
  readonly signal: AbortSignal
  readonly onDropped: ((error: StageError) => Promise<void>) | undefined
}

export class ErrorTolerance {
  readonly #host: TaskHost
  readonly #connector: string
  readonly #config: CommonConfig
  readonly #reportRetry: Task['reportRetry']
  #skipped = 0

  constructor(host: TaskHost, config: CommonConfig, reportRetry: Task['reportRetry']) {
    this.#reportRetry = reportRetry
    this.#host = host
    this.#connector = config.name
    this.#config = config
  }

  /**
   * Returns null if the record was dropped, and is synchronous if `work` succeeds at once. `where` is log context.
   * `onDropped` can send the record to a dead letter queue.
   */
  attempt<T>(
    work: () => Awaitable<T>,
    where: object,
    signal: AbortSignal,
    onDropped?: (error: StageError) => Promise<void>,
  ): Awaitable<T | null> {
    return recover<T | null>(work, (error) => this.#retry(work, error, { where, signal, onDropped }))
  }

  async #retry<T>(
    work: () => Awaitable<T>,
    firstError: unknown,
    { where, signal, onDropped }: RetryOptions,
  ): Promise<T | null> {
    const { clock } = this.#host
    const limit = this.#config['errors.retry.timeout']
    const end = limit < 0 ? Infinity : clock.monotonic() + limit
    for (let retries = 0, error = firstError; ; retries++) {
      if (!(error instanceof StageError)) throw error
      // An unavailable registry or a failed login is not the record's fault, so the record must not be dropped.
      if (error.reason instanceof ConfigError) throw error
      if (error.reason instanceof RetriableError) {
        if (signal.aborted) throw error
        this.#reportRetry(error.message)
        await sleep(clock, backoffMs(retries, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS), signal)
      } else if (clock.monotonic() < end && !signal.aborted) {
        await sleep(clock, backoffMs(retries, INITIAL_BACKOFF_MS, this.#config['errors.retry.delay.max.ms']), signal)
      } else {
        this.drop(error, where)
        await onDropped?.(error)
        return null
      }
      try {
        const result = await work()
        this.#reportRetry(null)
        return result
      } catch (nextError) {
        error = nextError
      }
    }
  }

  /** Throws the error if the connector does not tolerate errors. */
  drop(error: StageError, where: object): void {
    if (this.#config['errors.log.enable']) {
      const details = this.#config['errors.log.include.messages'] ? where : {}
      this.#host.logger.log('error', 'failed to process a record', {
        connector: this.#connector,
        stage: error.stage,
        error: error.message,
        ...details,
      })
    }
    if (this.#config['errors.tolerance'] === 'none') throw error
    // The reason may quote the record, so it needs `errors.log.enable`.
    if (!this.#config['errors.log.enable'] && Number.isInteger(Math.log10(++this.#skipped))) {
      const fields = { connector: this.#connector, stage: error.stage, skipped: this.#skipped }
      this.#host.logger.log('warn', 'a task has skipped records. Set errors.log.enable=true for the reasons', fields)
    }
  }
}

/** Tags errors with the stage. Stays synchronous where possible, because a promise per stage and record is slow. */
export function runStage<T>(stage: Stage, work: () => T | Promise<T>): T | Promise<T> {
  try {
    const result = work()
    return result instanceof Promise ? result.catch((error: unknown) => rejectInStage(stage, error)) : result
  } catch (error) {
    return rejectInStage(stage, error)
  }
}

function rejectInStage(stage: Stage, error: unknown): Promise<never> {
  return Promise.reject(error instanceof StageError ? error : new StageError(stage, error as Error))
}
