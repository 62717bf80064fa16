import type { Clock, Random } from '@ottla/base'
import { sleep } from '@ottla/base'
import { reasonOf } from './convert-error.ts'
import { KafkaJSError, KafkaJSNumberOfRetriesExceeded } from './errors.ts'
import type { RetryOptions } from './types/client.ts'

/** The `retry` options of KafkaJS, with its defaults. Times are in ms. */
export interface Retry {
  readonly maxRetryTime: number
  readonly initialRetryTime: number
  readonly factor: number
  readonly multiplier: number
  readonly retries: number
}

export function retryOf(...options: readonly (RetryOptions | undefined)[]): Retry {
  const chosen = options.reduce<RetryOptions>((all, one) => ({ ...all, ...one }), {})
  return {
    maxRetryTime: chosen.maxRetryTime ?? 30_000,
    initialRetryTime: chosen.initialRetryTime ?? 300,
    factor: chosen.factor ?? 0.2,
    multiplier: chosen.multiplier ?? 2,
    retries: chosen.retries ?? 5,
  }
}

/**
 * Converts `retry` to a time limit in ms. KafkaJS limits the number of attempts, but this client limits the total time.
 * The result is the sum of all pauses and the time for one request.
 */
export function totalTimeMs(retry: Retry, requestTimeoutMs: number): number {
  let total = requestTimeoutMs
  let wait = retry.initialRetryTime
  for (let left = Math.min(retry.retries, MAX_COUNTED_RETRIES); left > 0 && total < MAX_TOTAL_TIME_MS; left--) {
    total += wait
    wait = Math.min(wait * retry.multiplier, retry.maxRetryTime)
  }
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
  onFailure: (reason: Error, progress: object) => void = () => {},
): Promise<T> {
  const jittered = (time: number): number => time * (1 - retry.factor + 2 * retry.factor * world.random.float())
  let retryTime = jittered(retry.initialRetryTime)
  for (let retryCount = 0; ; retryCount++) {
    try {
      return await work()
    } catch (error) {
      const reason = reasonOf(error)
      // Unconverted errors come from application callbacks, and are not retried.
      if (reason === error || !(reason instanceof KafkaJSError) || !reason.retriable) throw reason
      onFailure(reason, { retryCount, retryTime })
      if (retryCount >= retry.retries) throw new KafkaJSNumberOfRetriesExceeded(reason, { retryCount, retryTime })
      await sleep(world.clock, retryTime)
      retryTime = Math.min(jittered(retryTime) * retry.multiplier, retry.maxRetryTime)
    }
  }
}
