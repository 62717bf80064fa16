/**
 * Rules run synchronously, because Streams state stores cannot await. A rule that lacks a key throws `Pending`, and the
 * rules are retried once the key has loaded.
 */
import { SchemaError } from '../format.ts'

/** Each person in a record can need one attempt. */
const MAX_ATTEMPTS = 1000

export class Pending extends Error {
  readonly ready: Promise<unknown>

  constructor(ready: Promise<unknown>) {
    super('a required encryption key or library is still loading')
    this.ready = ready
  }
}

/** Returns a promise only if `work` has to wait. */
export function whenReady<T>(work: () => T | Promise<T>, attempts = 1): T | Promise<T> {
  try {
    return work()
  } catch (error) {
    if (!(error instanceof Pending)) throw error
    const again = (): T | Promise<T> => {
      if (attempts >= MAX_ATTEMPTS) {
        throw new SchemaError('TOO_COMPLEX', `the record exceeds the limit of ${MAX_ATTEMPTS} encryption keys`)
      }
      return whenReady(work, attempts + 1)
    }
    return error.ready.then(again)
  }
}

/** Returns a getter that throws `Pending` until `load` has resolved. */
export function lazily<T>(load: () => Promise<T>): () => T {
  let [loaded, loading]: [T | undefined, Promise<unknown> | undefined] = [undefined, undefined]
  return () => {
    if (loaded !== undefined) return loaded
    loading ??= load().then((result) => {
      loaded = result
    })
    throw new Pending(loading)
  }
}
