import type { Clock, Random } from '@ottla/base'
import { sleep } from '@ottla/base'
import { providerErrorOf, reasonOf } from './convert-error.ts'
import { readEnvironmentVariable } from './environment.ts'
import { KafkaJSError, KafkaJSNumberOfRetriesExceeded } from './errors.ts'
import { coerceNumber } from './loose-values.ts'
import type { RetryOptions } from './types/client.ts'

/** The `retry` options of KafkaJS, with its defaults. Times are in ms. */
export interface Retry {
  readonly maxRetryTime: number
  readonly initialRetryTime: number
  readonly factor: number
  readonly multiplier: number
  readonly retries: number
  readonly restartOnFailure?: RetryOptions['restartOnFailure']
}

const DEFAULTS = { maxRetryTime: 30_000, initialRetryTime: 300, factor: 0.2, multiplier: 2, retries: 5 }
/** KafkaJS's defaults with NODE_ENV=test. The timeouts of applications' tests depend on them. */
const TEST_DEFAULTS = { maxRetryTime: 1000, initialRetryTime: 50, factor: 0.02, multiplier: 1.5, retries: 15 }

/** Later options override earlier ones. */
export function resolveRetry(...options: readonly (RetryOptions | undefined)[]): Retry {
  const chosen = options.reduce<RetryOptions>((all, option) => ({ ...all, ...option }), {})
  const defaults = readEnvironmentVariable('NODE_ENV') === 'test' ? TEST_DEFAULTS : DEFAULTS
  const valueOf = (name: keyof typeof DEFAULTS): number => coerceNumber(`retry.${name}`, chosen[name]) ?? defaults[name]
  return {
    maxRetryTime: valueOf('maxRetryTime'),
    initialRetryTime: valueOf('initialRetryTime'),
    factor: valueOf('factor'),
    multiplier: valueOf('multiplier'),
    retries: valueOf('retries'),
    restartOnFailure: chosen.restartOnFailure,
  }
}

/** The pause in ms after the attempt `retryCount`. `jitter` is between 0 and 1, and 0.5 gives the nominal time. */
export function retryTimeOf(retry: Retry, retryCount: number, jitter = 0.5): number {
  const growth = Math.min(retry.multiplier ** retryCount, Number.MAX_SAFE_INTEGER)
  const time = Math.ceil(retry.initialRetryTime * growth * (1 + retry.factor * (2 * jitter - 1)))
  return retryCount === 0 ? time : Math.min(time, retry.maxRetryTime)
}

/** A time limit in ms that leaves room for all pauses of `retry`, and for `requestsMs` of waiting for responses. */
export function totalTimeMs(retry: Retry, requestsMs: number): number {
  if (retry.retries > MAX_COUNTED_RETRIES) return MAX_TOTAL_TIME_MS
  let total = requestsMs
  for (let retryCount = 0; retryCount < retry.retries; retryCount++) total += retryTimeOf(retry, retryCount, 1)
  return Math.min(total, MAX_TOTAL_TIME_MS)
}

const MAX_COUNTED_RETRIES = 1000
/** The maximum time limit: a day. Timers do not support much longer times. */
const MAX_TOTAL_TIME_MS = 86_400_000

/** Repeats `work` according to `retry`. Throws KafkaJSNumberOfRetriesExceeded, or an error that is not retriable. */
export async function withRetries<T>(
  world: { readonly clock: Clock; readonly random: Random },
  retry: Retry,
  work: () => Promise<T>,
  options: { readonly signal?: AbortSignal; readonly onFailure?: (reason: Error, progress: object) => void },
): Promise<T> {
  for (let retryCount = 0; ; retryCount++) {
    try {
      return await work()
    } catch (error) {
      const reason = reasonOf(error)
      // Unconverted errors come from application callbacks, and are not retried.
      const isUnconverted = reason === error || reason === providerErrorOf(error)
      if (isUnconverted || !(reason instanceof KafkaJSError) || !reason.retriable) throw reason
      const retryTime = retryTimeOf(retry, retryCount, world.random.float())
      options.onFailure?.(reason, { retryCount, retryTime })
      if (retryCount >= retry.retries) throw new KafkaJSNumberOfRetriesExceeded(reason, { retryCount, retryTime })
      await sleep(world.clock, retryTime, options.signal)
      if (options.signal?.aborted === true) throw reason
    }
  }
}
