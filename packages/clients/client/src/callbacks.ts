/** Helpers for calling application code, which may throw, reject, or be async where its type says otherwise. */
import { NetworkError } from '@ottla/base'
import { isNonRetriable, isOutage, KafkaError, toError } from './errors.ts'

/** `instanceof Promise` would miss the promises of libraries such as Prisma and Bluebird, and those of other realms. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === 'object' && typeof (value as PromiseLike<unknown> | null)?.then === 'function'
}

/** Returns the result of the callback `name`. Throws INVALID_ARGUMENT if it is a promise. */
export function requireSync<T>(name: string, result: T): T {
  if (!isThenable(result)) return result
  onRejection(result, () => {})
  throw new KafkaError('INVALID_ARGUMENT', `\`${name}\` must not be async, but it returned a promise`)
}

/** Handles the rejection of a callback whose result is not awaited. */
export function onRejection(result: unknown, onError: (error: Error) => void): void {
  if (isThenable(result)) result.then(undefined, (error: unknown) => onError(toError(error)))
}

/** Calls a listener without waiting for it. Its exception or rejection goes to `onError`. */
export function notify(listener: () => unknown, onError: (error: Error) => void): void {
  try {
    onRejection(listener(), onError)
  } catch (error) {
    onError(toError(error))
  }
}

/**
 * Classifies the failure of a function that a connection depends on. Such functions usually call a remote service, so
 * the failure counts as a retriable network error unless it is marked as permanent.
 */
export function providerError(name: string, thrown: unknown): Error {
  const error = toError(thrown)
  const isPermanent = isNonRetriable(thrown) || (thrown as { readonly retriable?: unknown } | null)?.retriable === false
  if (isPermanent || isOutage(error)) return error
  return new NetworkError(`\`${name}\` threw: ${error.message}`, 'EPROVIDER', error)
}

/** Rejects with a `providerError`. */
export async function callProvider<T>(name: string, provide: () => T | Promise<T>): Promise<T> {
  try {
    return await provide()
  } catch (error) {
    throw providerError(name, error)
  }
}
