import { backoffMs, type Clock, sleep } from '@ottla/base'
import { isFatal, StreamsError } from '../errors.ts'
import { isPromise } from './ordered-calls.ts'

/** A longer timer would keep the process alive after the task has ended. */
const MAX_SLEEP_MS = 1000

/** How often a function of the application is called before its record fails. */
export interface StepRetryOptions {
  /** The number of attempts, including the first. Default 1. */
  readonly attempts?: number
  /** The wait before the second attempt, in ms. It doubles with each further one. Default 100. */
  readonly backoffMs?: number
  /** The longest wait between two attempts, in ms. Default 5 s, or `backoffMs` if that is longer. */
  readonly maxBackoffMs?: number
}

interface RetryContext {
  /** Without a clock, attempts follow each other at once. */
  readonly clock: Clock | undefined
  readonly hasEnded: () => boolean
}

export type Retrier = <T>(run: () => T | Promise<T>) => () => T | Promise<T>

/** Returns undefined if there is only one attempt. A call stays synchronous as long as its first attempt succeeds. */
export function retrierOf(options: StepRetryOptions, { clock, hasEnded }: RetryContext): Retrier | undefined {
  const { attempts = 1, backoffMs: initialMs = 100, maxBackoffMs = Math.max(5000, initialMs) } = options
  if (attempts === 1) return undefined
  const retry = async <T>(run: () => T | Promise<T>, firstError: unknown): Promise<T> => {
    let error = firstError
    for (let failed = 1; failed < attempts && isRetriable(error); failed++) {
      let leftMs = backoffMs(failed - 1, initialMs, maxBackoffMs)
      for (; clock !== undefined && leftMs > 0 && !hasEnded(); leftMs -= MAX_SLEEP_MS) {
        await sleep(clock, Math.min(leftMs, MAX_SLEEP_MS))
      }
      if (hasEnded()) break
      try {
        return await run()
      } catch (next) {
        error = next
      }
    }
    throw error
  }
  return (run) => () => {
    try {
      const result = run()
      return isPromise(result) ? result.then(undefined, (error: unknown) => retry(run, error)) : result
    } catch (error) {
      return retry(run, error)
    }
  }
}

function isRetriable(error: unknown): boolean {
  if (error instanceof StreamsError) return error.code === 'TIMED_OUT'
  return !isFatal(error) && (error as Error | null)?.name !== 'NonRetriableError'
}
