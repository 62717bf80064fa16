import { stringifyJson } from '@ottla/base'
import type { StreamRecord } from '../record.ts'
import type { CallLimit } from './call-limits.ts'

/** A commit and a rebalance wait for all queued calls, so a task queues only about this much work. */
const MAX_QUEUED_MS = 1000

/** What a call is for. Sources and timers have no deserialized record. */
export type CallSubject = StreamRecord | Pick<StreamRecord, 'key' | 'origin'>

export interface CallOptions {
  /** Default: calls for the same key do not overlap. With `none`, the step also limits its calls itself. */
  readonly order?: 'serial' | 'none'
  /** Identifies the call if the step makes several for one record. See `ProcessorContext.onRedrivenPart`. */
  readonly part?: unknown
}

interface Call<T = unknown> {
  readonly subject: CallSubject
  readonly options: CallOptions | undefined
  /** The calls that must not overlap with this one, including itself. */
  readonly sameKey: Call[]
  /** null if the call waits for no other. */
  readonly key: unknown
  readonly run: () => T | Promise<T>
  use: (result: T) => void
  result: { readonly value: T } | null
}

/** Receives the lifecycle events of calls. */
export interface CallOwner {
  began(): void
  ended(): void
  /** Returns if the call is to be skipped, and throws otherwise. */
  failed(subject: CallSubject, error: unknown, part: unknown): void
  /** Receives what `failed` has thrown, if no caller is there to catch it. */
  stop(error: unknown): void
  /** True if no further call may start. */
  hasEnded(): boolean
  /** A monotonic time in ms. */
  now(): number
}

const SERIAL_KEY = Symbol('serial')

/**
 * Runs possibly async functions: concurrently across keys, and sequentially within a key. Results are applied in call
 * order, so downstream steps and state changes are deterministic.
 */
export class OrderedCalls {
  readonly #owner: CallOwner
  readonly #limit: CallLimit | undefined
  readonly #queue: Call[] = []
  readonly #byKey = new Map<unknown, Call[]>()
  #hasFailed = false

  constructor(owner: CallOwner, limit?: CallLimit) {
    this.#owner = owner
    this.#limit = limit
  }

  /** The number of running and queued calls. */
  get size(): number {
    return this.#queue.length
  }

  /** True if the newest call is expected to wait long for its turn. */
  get isBacklogged(): boolean {
    const [newest, limit] = [this.#queue.at(-1), this.#limit]
    if (newest === undefined || limit === undefined) return false
    const rounds = Math.max(newest.sameKey.length - 1, limit.waitingRounds)
    return rounds > 0 && rounds * limit.durationMs > MAX_QUEUED_MS
  }

  call<T>(subject: CallSubject, run: () => T | Promise<T>, use: (result: T) => void, options?: CallOptions): void {
    if (this.#queue.length > 0 || this.#limit?.hasRoom === false) {
      const call = this.#add(subject, run, use, options)
      if (call.sameKey.length === 1) this.#start(call)
      return
    }
    try {
      const result = run()
      if (isPromise(result)) this.#awaitResult(this.#add(subject, run, use, options), result)
      else use(result)
    } catch (error) {
      this.#owner.failed(subject, error, options?.part)
    }
  }

  #add<T>(subject: CallSubject, run: Call<T>['run'], use: Call<T>['use'], options: CallOptions | undefined): Call {
    const order = options?.order
    const key = order === 'serial' ? SERIAL_KEY : order === 'none' ? null : (identityOf(subject.key) ?? null)
    const sameKey = this.#byKey.get(key) ?? []
    const call = { subject, options, sameKey, key, run, use, result: null } as unknown as Call
    if (sameKey.push(call) === 1 && key !== null) this.#byKey.set(key, sameKey)
    this.#queue.push(call)
    this.#owner.began()
    return call
  }

  #start(call: Call): void {
    if (this.#hasFailed || this.#owner.hasEnded()) return
    if (this.#limit?.hasRoom === false) {
      this.#limit.wait(() => {
        this.#start(call)
        this.#applyResults()
      })
      return
    }
    try {
      const result = call.run()
      if (isPromise(result)) this.#awaitResult(call, result)
      else call.result = { value: result }
    } catch (error) {
      this.#fail(call, error)
    }
  }

  #awaitResult(call: Call, result: Promise<unknown>): void {
    const limit = call.options?.order === 'none' ? undefined : this.#limit
    const beganAt = this.#owner.now()
    limit?.began()
    const end = (): void => {
      limit?.ended(this.#owner.now() - beganAt)
      this.#applyResults()
    }
    result.then(
      (value) => {
        call.result = { value }
        end()
      },
      (error: unknown) => {
        this.#fail(call, error)
        end()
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
      call.sameKey.shift()
      if (call.sameKey.length === 0) this.#byKey.delete(call.key)
      else this.#start(call.sameKey[0]!)
      this.#owner.ended()
    }
  }

  #fail(call: Call, error: unknown): void {
    try {
      this.#owner.failed(call.subject, error, call.options?.part)
      call.result = { value: null }
      call.use = () => {}
    } catch (failure) {
      this.#hasFailed = true
      this.#owner.stop(failure)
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
