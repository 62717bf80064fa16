/**
 * The retry policy of all connectors: reconnect and retry, unless an error is known to be permanent. Nobody can list
 * what a server says during a failover, and a needless retry is harmless, because the task's status shows the reason.
 */
import { backoffMs } from '@ottla/base'
import type { TaskContext } from '../connector.ts'
import { ConfigError, RetriableError } from '../errors.ts'
import { pause } from '../timers.ts'

const INITIAL_BACKOFF_MS = 300
const MAX_BACKOFF_MS = 10_000
/** By default, TCP would take two hours to notice a server that has vanished in a failover. */
export const KEEPALIVE_DELAY_MS = 30_000

/** `record`: one record is at fault. `transient`: a retry may succeed. `permanent`: needs an operator. */
export type FailureKind = 'record' | 'transient' | 'permanent'

/** The errors of one kind of server that a retry cannot fix. */
interface KnownErrors {
  /** The text that the patterns are matched against. null if the error is the connector's own, which is permanent. */
  readonly codeOf: (error: unknown) => string | null
  /** Only these errors may drop a record. */
  readonly record: RegExp
  readonly permanent: RegExp
}

export function errorClassifier({ codeOf, record, permanent }: KnownErrors): (error: unknown) => FailureKind {
  return (error) => {
    if (error instanceof RetriableError) return 'transient'
    const code = codeOf(error)
    if (code === null) return 'permanent'
    if (record.test(code)) return 'record'
    return permanent.test(code) ? 'permanent' : 'transient'
  }
}

type Context = Pick<TaskContext<never>, 'signal' | 'reportRetry'>

interface RetryOptions {
  /** Precedes the reason when the task gives up. */
  readonly problem: string
  readonly isRetriable: (error: unknown) => boolean
  readonly disconnect?: () => Promise<void>
  /** Negative for no limit, which is the default. */
  readonly maxRetries?: number
  /** Default: exponential. */
  readonly backoffMs?: number
}

/** Counts consecutive failures, and waits between attempts. */
export class Retries {
  readonly #context: Context
  readonly #options: RetryOptions
  #count = 0

  constructor(context: Context, options: RetryOptions) {
    this.#context = context
    this.#options = options
  }

  reset(): void {
    this.#count = 0
  }

  /** Resolves when the next attempt is due. Rejects if there must be none. */
  async backOff(error: unknown): Promise<void> {
    const { signal, reportRetry } = this.#context
    const { problem, isRetriable, disconnect, maxRetries = -1, backoffMs: fixedMs } = this.#options
    const { message } = error as Error
    if (error instanceof ConfigError) throw error
    if (!isRetriable(error) || this.#count === maxRetries) throw new Error(`${problem}: ${message}`, { cause: error })
    reportRetry(message)
    await disconnect?.().catch(() => {})
    await pause(fixedMs ?? backoffMs(this.#count, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS), signal)
    this.#count++
  }
}

/** Restarts `read` after retriable errors. */
export async function* withReconnect<T>(
  context: Context,
  read: () => AsyncIterable<T>,
  isRetriable: (error: unknown) => boolean,
  system = 'the database',
): AsyncIterable<T> {
  const retries = new Retries(context, { problem: `cannot read ${system}`, isRetriable })
  while (!context.signal.aborted) {
    try {
      for await (const records of read()) {
        retries.reset()
        context.reportRetry(null)
        yield records
      }
      return
    } catch (error) {
      if (!context.signal.aborted) await retries.backOff(error)
    }
  }
}

/** If a host has several addresses, Node throws an AggregateError without a message. */
export function messageOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === '') return error.errors.map(messageOf).join(', ')
  return error instanceof Error ? error.message : String(error)
}
