import { stringifyJson } from '@ottla/base'
import type { Origin, StreamRecord } from '../record.ts'

interface Call<T = unknown> {
  readonly origin: Origin
  readonly key: unknown
  readonly run: () => T | Promise<T>
  use: (result: T) => void
  result: { readonly value: T } | null
}

/** Receives the lifecycle events of calls. */
export interface CallOwner {
  began(): void
  ended(): void
  /** Returns true to skip the failed call and continue. */
  failed(origin: Origin, error: unknown): boolean
}

/**
 * Runs possibly async functions: concurrently across keys, and sequentially within a key. Results are applied in call
 * order, so downstream steps and state changes are deterministic.
 */
export class OrderedCalls {
  readonly #owner: CallOwner
  readonly #queue: Call[] = []
  readonly #byKey = new Map<unknown, Call[]>()
  #hasFailed = false

  constructor(owner: CallOwner) {
    this.#owner = owner
  }

  /** The number of running and queued calls. */
  get size(): number {
    return this.#queue.length
  }

  call<T>(
    { key, origin }: Pick<StreamRecord, 'key' | 'origin'>,
    run: () => T | Promise<T>,
    use: (result: T) => void,
  ): void {
    if (this.#queue.length === 0) {
      const result = run()
      if (!isPromise(result)) use(result)
      else this.#awaitResult(this.#add(key, origin, () => result, use) as Call<T>, result)
      return
    }
    const call = this.#add(key, origin, run, use)
    if (this.#byKey.get(call.key)!.length === 1) this.#start(call)
  }

  #add<T>(key: unknown, origin: Origin, run: () => T | Promise<T>, use: (result: T) => void): Call {
    const call = { key: identityOf(key), origin, run, use, result: null } as unknown as Call
    const keyQueue = this.#byKey.get(call.key)
    if (keyQueue === undefined) this.#byKey.set(call.key, [call])
    else keyQueue.push(call)
    this.#queue.push(call)
    this.#owner.began()
    return call
  }

  #start(call: Call): void {
    try {
      const result = call.run()
      if (isPromise(result)) this.#awaitResult(call, result)
      else call.result = { value: result }
    } catch (error) {
      this.#fail(call, error)
    }
  }

  #awaitResult<T>(call: Call<T>, result: Promise<T>): void {
    result.then(
      (value) => {
        call.result = { value }
        this.#applyResults()
      },
      (error: unknown) => {
        this.#fail(call as Call, error)
        this.#applyResults()
      },
    )
  }

  #applyResults(): void {
    while (!this.#hasFailed && this.#queue[0]?.result) {
      const call = this.#queue[0]
      try {
        call.use(call.result!.value)
      } catch (error) {
        this.#fail(call, error)
        if (this.#hasFailed) return
      }
      this.#queue.shift()
      const keyQueue = this.#byKey.get(call.key)!
      keyQueue.shift()
      if (keyQueue.length === 0) this.#byKey.delete(call.key)
      else this.#start(keyQueue[0]!)
      this.#owner.ended()
    }
  }

  #fail(call: Call, error: unknown): void {
    if (this.#owner.failed(call.origin, error)) {
      call.result = { value: null }
      call.use = () => {}
    } else {
      this.#hasFailed = true
    }
  }
}

export function isPromise<T>(value: T | Promise<T>): value is Promise<T> {
  return value !== null && typeof value === 'object' && typeof (value as Promise<T>).then === 'function'
}

/** Prevents an unhandled rejection if a later call throws before this result is awaited. */
export function markHandled<T>(result: T): T {
  if (isPromise(result)) result.then(undefined, () => {})
  return result
}

/** Lets keys, including objects, be compared by content. */
export function identityOf(key: unknown): unknown {
  if (typeof key !== 'object' || key === null) return key
  return Buffer.isBuffer(key) ? key.toString('latin1') : stringifyJson(key)
}
