/**
 * A step that maps records in batches. The task treats each record as one async call, so it preserves result order and
 * commits no record before its result is sent.
 */
import type { Clock, Timer } from '@ottla/base'
import { StreamsError } from '../errors.ts'
import { identityOf } from '../runtime/ordered-calls.ts'
import { type ProcessorContext, type ProcessorSupplier, repeatable } from '../runtime/processor.ts'
import { MAX_PENDING_CALLS } from '../runtime/task.ts'
import type { BatchOptions } from './options.ts'
import type { Awaitable } from './stream-steps.ts'

/** Returns one result for each value. `keys` has the key of each value. `signal` is aborted after `timeoutMs`. */
export type BatchMapper<K = unknown, V = unknown, R = unknown> = (
  values: V[],
  call: { readonly keys: readonly K[]; readonly signal: AbortSignal },
) => Awaitable<readonly (R | Error)[]>

type Limits = Required<Pick<BatchOptions<unknown>, 'maxBatchSize' | 'concurrency' | 'timeoutMs'>>

interface QueuedRecord {
  readonly task: ProcessorContext
  readonly key: unknown
  /** Equal for equal keys, and unique for each record without a key. */
  readonly identity: unknown
  readonly value: unknown
  readonly resolve: (result: unknown) => void
  readonly reject: (error: unknown) => void
}

/** Throws StreamsError for a wrong option. */
export function batchStep(mapper: BatchMapper, options: Partial<Limits>): ProcessorSupplier {
  const { maxBatchSize = 32, concurrency = 1, timeoutMs = 10_000 } = options
  const limits = { maxBatchSize, concurrency, timeoutMs }
  for (const [name, value] of Object.entries(limits)) {
    const max = name === 'timeoutMs' ? 2 ** 31 - 1 : MAX_PENDING_CALLS
    if (!Number.isInteger(value) || value < 1 || value > max) {
      throw new StreamsError('INVALID_TOPOLOGY', `${name} must be a whole number from 1 to ${max}, not ${value}`)
    }
  }
  const batcher = new Batcher(mapper, limits)
  return repeatable((task) => {
    task.limitPending(() => batcher.maxPendingPerTask)
    return (record) =>
      task.call(
        record,
        () => batcher.add(task, record.key, record.value),
        (value) => task.forward({ ...record, value }),
        // Otherwise a batch could have only one record of each key.
        { order: 'none' },
      )
  })
}

/** The calls of one step, for all its tasks. */
class Batcher {
  readonly #mapper: BatchMapper
  readonly #limits: Limits
  #queue: QueuedRecord[] = []
  readonly #busyKeys = new Set<unknown>()
  /** The number of queued and in-flight records per task. */
  readonly #pendingByTask = new Map<ProcessorContext, number>()
  #runningCalls = 0
  #isScheduled = false

  constructor(mapper: BatchMapper, limits: Limits) {
    this.#mapper = mapper
    this.#limits = limits
  }

  /**
   * The limit of pending records per task: enough to fill the running and the next calls. More could delay a commit
   * beyond the transaction timeout.
   */
  get maxPendingPerTask(): number {
    return Math.ceil((2 * this.#limits.maxBatchSize * this.#limits.concurrency) / Math.max(1, this.#pendingByTask.size))
  }

  add(task: ProcessorContext, key: unknown, value: unknown): Promise<unknown> {
    this.#pendingByTask.set(task, (this.#pendingByTask.get(task) ?? 0) + 1)
    this.#scheduleCalls(task.clock)
    return new Promise((resolve, reject) => {
      this.#queue.push({ task, key, identity: identityOf(key) ?? Symbol(), value, resolve, reject })
    })
  }

  /** Defers the calls until the tasks have enqueued their records and observed earlier failures. */
  #scheduleCalls(clock: Clock | undefined): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    const start = (): void => {
      this.#isScheduled = false
      while (this.#runningCalls < this.#limits.concurrency) {
        const batch = this.#takeBatch()
        if (batch.length === 0) return
        void this.#call(batch)
      }
    }
    if (clock === undefined) void Promise.resolve().then(start)
    else clock.defer(start)
  }

  /** Takes the oldest records whose keys are not in flight. */
  #takeBatch(): QueuedRecord[] {
    const batch: QueuedRecord[] = []
    const rest: QueuedRecord[] = []
    for (const item of this.#queue) {
      if (item.task.hasEnded()) this.#release(item)
      else if (batch.length < this.#limits.maxBatchSize && !this.#busyKeys.has(item.identity)) batch.push(item)
      else rest.push(item)
    }
    this.#queue = rest
    return batch
  }

  async #call(batch: readonly QueuedRecord[]): Promise<void> {
    const { clock } = batch[0]!.task
    this.#runningCalls++
    for (const { identity } of batch) this.#busyKeys.add(identity)
    try {
      for (const [index, result] of (await this.#resultsOf(batch, clock)).entries()) {
        if (result instanceof Error) batch[index]!.reject(result)
        else batch[index]!.resolve(result)
      }
    } catch (error) {
      for (const { reject } of batch) reject(error)
    }
    for (const item of batch) {
      this.#busyKeys.delete(item.identity)
      this.#release(item)
    }
    this.#runningCalls--
    this.#scheduleCalls(clock)
  }

  async #resultsOf(batch: readonly QueuedRecord[], clock: Clock | undefined): Promise<readonly unknown[]> {
    const { timeoutMs } = this.#limits
    const timeout = new AbortController()
    let timer: Timer | undefined
    const deadline = new Promise<never>((_resolve, reject) => {
      timer = (clock ?? realTime).schedule(timeoutMs, () => {
        const error = new StreamsError(
          'TIMED_OUT',
          `the call for ${batch.length} records timed out after ${timeoutMs} ms (timeoutMs)`,
        )
        reject(error)
        timeout.abort(error)
      })
    })
    try {
      const call = { keys: batch.map(({ key }) => key), signal: timeout.signal }
      const results: unknown = await Promise.race([
        this.#mapper(
          batch.map(({ value }) => value),
          call,
        ),
        deadline,
      ])
      if (Array.isArray(results) && results.length === batch.length) return results as unknown[]
      const got = Array.isArray(results) ? `${results.length} results` : 'no array'
      throw new StreamsError(
        'INVALID_USAGE',
        `the function must return one result for each of ${batch.length} values, but returned ${got}`,
      )
    } finally {
      timer?.cancel()
    }
  }

  #release({ task }: QueuedRecord): void {
    const left = this.#pendingByTask.get(task)! - 1
    if (left === 0) this.#pendingByTask.delete(task)
    else this.#pendingByTask.set(task, left)
  }
}

/** Without a cluster, nothing advances the clock while the caller awaits a record, so timeouts use real time. */
const realTime: Pick<Clock, 'schedule'> = {
  schedule: (delayMs, fire) => {
    const signal = AbortSignal.timeout(delayMs)
    signal.addEventListener('abort', fire)
    return { cancel: () => signal.removeEventListener('abort', fire) }
  },
}
