import { backoffMs, type Clock, NetworkError, type Random, sleep } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { KafkaError } from '../errors.ts'
import type { RetryPolicy } from './options.ts'

/** Calls are nested, for example a metadata refresh in a commit. The outer call must not multiply the attempts. */
const exhaustedErrors = new WeakSet<object>()

/** True if a retry policy has given up on this error. */
export function isExhausted(error: unknown): boolean {
  return error instanceof KafkaError && exhaustedErrors.has(error)
}

/** The deadline of a call including retries, and the backoff between attempts. */
export class Deadline {
  readonly signal: AbortSignal | undefined
  readonly #clock: Clock
  readonly #random: Random
  readonly #expiresAt: number
  readonly #retryPolicy: RetryPolicy | undefined
  #attempts = 0
  #connectionFailures = 0

  constructor(
    world: { readonly clock: Clock; readonly random: Random },
    timeoutMs: number,
    signal?: AbortSignal,
    retryPolicy?: RetryPolicy,
  ) {
    this.#retryPolicy = retryPolicy
    this.#clock = world.clock
    this.#random = world.random
    this.#expiresAt = world.clock.monotonic() + timeoutMs
    this.signal = signal
    throwIfAborted(signal)
  }

  get leftMs(): number {
    return Math.max(0, this.#expiresAt - this.#clock.monotonic())
  }

  /**
   * Waits for work until the time limit or until the signal aborts. The work itself continues, because other calls may
   * need it, too. After the time limit, throws the error from `cause` if there is one.
   */
  within<T>(work: Promise<T>, cause: () => Error | null = () => null): Promise<T> {
    const { signal } = this
    return new Promise((resolve, reject) => {
      const end = (): void => {
        timer.cancel()
        signal?.removeEventListener('abort', onAbort)
      }
      const fail = (error: unknown): void => {
        end()
        reject(error as Error)
      }
      const onAbort = (): void => fail(abortedError(signal!))
      const timer = this.#clock.schedule(this.leftMs, () => fail(cause() ?? timeoutError()))
      signal?.addEventListener('abort', onAbort, { once: true })
      work.then((value) => {
        end()
        resolve(value)
      }, fail)
    })
  }

  /**
   * Backs off exponentially from 100 ms to 1 s with 20 % jitter, like Kafka's clients. Returns false immediately if too
   * little time remains, or if the retry policy gives up on `failure`. Throws when the signal aborts.
   */
  async backOff(failure?: KafkaError): Promise<boolean> {
    const delayMs = this.#nextDelayMs(failure)
    if (delayMs === null || delayMs >= this.leftMs) return false
    await sleep(this.#clock, delayMs, this.signal)
    throwIfAborted(this.signal)
    return true
  }

  #nextDelayMs(failure: KafkaError | undefined): number | null {
    if (this.#retryPolicy === undefined || !(failure?.cause instanceof NetworkError)) {
      return backoffMs(this.#attempts++, BACKOFF_MS, MAX_BACKOFF_MS, this.#random)
    }
    const delayMs = isExhausted(failure) ? null : this.#retryPolicy(this.#connectionFailures++)
    if (delayMs === null) exhaustedErrors.add(failure)
    return delayMs
  }
}

const BACKOFF_MS = 100
const MAX_BACKOFF_MS = 1000

function timeoutError(): KafkaError {
  return new KafkaError('REQUEST_TIMED_OUT', 'the call timed out waiting for the brokers', {
    errorCode: ErrorCode.REQUEST_TIMED_OUT,
    retriable: true,
  })
}

export function throwIfAborted(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw abortedError(signal)
}

export function abortedError(signal: AbortSignal): KafkaError {
  return new KafkaError('ABORTED', 'the call was aborted by its AbortSignal', { cause: signal.reason })
}
