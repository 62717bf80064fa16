// The Processor API: steps that the application writes itself, with their own state and timers.
import type { RecordHeaders } from '@ottla/client'
import type { Awaitable } from './dsl/stream-steps.ts'
import { StreamsError } from './errors.ts'
import { NO_HEADERS, PUNCTUATOR_ORIGIN, type StreamRecord, TIMER } from './record.ts'
import { type CallOptions, type CallSubject, identityOf, isPromise } from './runtime/ordered-calls.ts'
import type { ProcessorContext, ProcessorSupplier } from './runtime/processor.ts'
import type { Cancellable } from './runtime/punctuations.ts'
import type { KeyValueStore } from './state/key-value-store.ts'
import type { StoreBuilder } from './state/store.ts'

/** Creates the function that gets each record. Each task calls it once, when its stores have their state. */
export type Processor<K, V, K2, V2> = (
  context: ProcessingContext<K2, V2>,
) => (record: StreamRecord<K, V>) => Awaitable<void>

/** Stream time advances with record timestamps. Wall-clock time advances even without records. */
export type PunctuationType = 'STREAM_TIME' | 'WALL_CLOCK_TIME'

export interface ForwardedRecord<K, V> {
  readonly key: K
  readonly value: V
  /** In ms since the epoch. Default: the time of the current record. */
  readonly timestamp?: number
  /** Default: those of the current record. */
  readonly headers?: RecordHeaders
}

/** The context of a processor. It handles one record at a time, even if its function is async. */
export interface ProcessingContext<K, V> {
  /** Passes a record to all child steps, or to the one with this name. */
  forward(record: ForwardedRecord<K, V>, to?: string): void
  /** Returns a store. The processor must name it in its option `stores`. */
  getStateStore<K2, V2>(store: string | StoreBuilder<KeyValueStore<K2, V2>>): ProcessorStore<K2, V2>
  /** Calls the function regularly. It can use `forward` and the stores. */
  schedule(intervalMs: number, type: PunctuationType, punctuator: (timestamp: number) => Awaitable<void>): Cancellable
  /** The time of the newest record of this task. -1 before the first one. */
  currentStreamTimeMs(): number
  /** The wall-clock time, in ms since the epoch. */
  currentSystemTimeMs(): number
}

/** The state of a processor. A key without a value has the value null. */
export interface ProcessorStore<K, V> {
  /** Returns the value of a key, or null. */
  get(key: K): V | null
  /** `value` null deletes the key. */
  put(key: K, value: V | null): void
  /** Deletes a key. Nothing happens if it is missing. */
  delete(key: K): void
  /** All keys with their values, in the order of the keys' bytes. */
  all(): Iterable<readonly [K, V]>
}

const NO_RECORD: StreamRecord = { key: null, value: null, timestamp: 0, headers: NO_HEADERS, origin: PUNCTUATOR_ORIGIN }

/** The processor may use any part of its state, so its calls must not overlap. */
const SERIAL: CallOptions = { order: 'serial' }

/** For each step whose attempt is in progress, the functions that undo its writes. */
const undoLogs = new WeakMap<ProcessorContext, (() => void)[]>()

/** Makes a failed attempt leave the step's stores as they were. Attempts of one step must not overlap. */
export function atomically<T>(context: ProcessorContext, run: () => Awaitable<T>): () => Awaitable<T> {
  if (!context.survivesFailures) return run
  return () => {
    const undoLog: (() => void)[] = []
    undoLogs.set(context, undoLog)
    const keep = (result: T): T => {
      undoLogs.delete(context)
      return result
    }
    const rollBack = (error: unknown): never => {
      undoLogs.delete(context)
      for (const undo of undoLog.reverse()) undo()
      throw error
    }
    try {
      const result = run()
      return isPromise(result) ? result.then(keep, rollBack) : keep(result)
    } catch (error) {
      return rollBack(error)
    }
  }
}

/** Adapts a processor to a step. With `keepsKey`, it cannot change keys. */
export function processorStep<K, V, K2, V2>(processor: Processor<K, V, K2, V2>, keepsKey: boolean): ProcessorSupplier {
  return (context) => {
    let current: StreamRecord = NO_RECORD
    /** The output of the current attempt, if it must wait until the attempt has succeeded. */
    let held: Parameters<ProcessorContext['forward']>[] | null = null
    const release = (): void => {
      const output = held
      held = null
      for (const [record, to] of output ?? []) context.forward(record, to)
    }
    const runSerially = (record: StreamRecord, run: () => Awaitable<void>, subject: CallSubject = record): void => {
      const start = (): Awaitable<void> => {
        current = record
        held = context.survivesFailures ? [] : null
        return run()
      }
      context.call(subject, atomically(context, start), release, SERIAL)
    }
    const processingContext: ProcessingContext<K2, V2> = {
      forward: ({ key, value, timestamp = current.timestamp, headers = current.headers }, to) => {
        if (keepsKey && identityOf(key) !== identityOf(current.key)) {
          throw new StreamsError(
            'INVALID_USAGE',
            '`processValues` cannot forward a record with another key: use `process`',
          )
        }
        if (headers !== current.headers) context.headersChanged(current.headers, headers)
        const origin = timestamp < current.timestamp ? context.backdate(current.origin) : current.origin
        const record = { key, value, timestamp, headers, origin }
        if (held === null) context.forward(record, to)
        else held.push([record, to])
      },
      getStateStore: (store) => openProcessorStore(context, store, () => current),
      schedule: (intervalMs, type, punctuator) => {
        if (!(intervalMs > 0)) {
          throw new StreamsError('INVALID_USAGE', `the timer interval must be greater than 0, but is ${intervalMs} ms`)
        }
        return context.schedule(type, intervalMs, (timestamp) =>
          runSerially({ ...NO_RECORD, timestamp }, () => punctuator(timestamp), TIMER),
        )
      },
      currentStreamTimeMs: context.streamTime,
      currentSystemTimeMs: context.now,
    }
    let process: ReturnType<typeof processor>
    context.onStart(() => {
      process = processor(processingContext)
    })
    return (record) => runSerially(record, () => process(record as StreamRecord<K, V>))
  }
}

/**
 * Creates the function that computes each new value of a table. Each task calls it once. `value` is null if the key is
 * deleted.
 */
export type ValueTransformer<K, V, V2> = (
  context: Omit<ProcessingContext<never, never>, 'forward' | 'schedule'>,
) => (key: K, value: V | null) => Awaitable<V2 | null>

export function openTransformer<K, V, V2>(
  transformer: ValueTransformer<K, V, V2>,
  context: ProcessorContext,
): (record: StreamRecord<K, V | null>) => Awaitable<V2 | null> {
  let current: StreamRecord = NO_RECORD
  let transform: ReturnType<typeof transformer>
  context.onStart(() => {
    transform = transformer({
      getStateStore: (store) => openProcessorStore(context, store, () => current),
      currentStreamTimeMs: context.streamTime,
      currentSystemTimeMs: context.now,
    })
  })
  return (record) => {
    current = record
    return transform(record.key, record.value)
  }
}

function openProcessorStore<K, V>(
  context: ProcessorContext,
  requested: string | StoreBuilder,
  current: () => StreamRecord,
): ProcessorStore<K, V> {
  const name = typeof requested === 'string' ? requested : requested.name
  const store = context.store(name) as KeyValueStore<K, V> | undefined
  if (store === undefined) {
    throw new StreamsError('INVALID_USAGE', `the processor cannot use store "${name}": add it to the option \`stores\``)
  }
  const put = (key: K, value: V | null): void => {
    const { timestamp, origin } = current()
    store.checkDerivedKey(key, origin.record?.key ?? null)
    const undoLog = undoLogs.get(context)
    const old = undoLog && store.get(key)
    store.put(key, value, timestamp)
    undoLog?.push(() => store.put(key, old?.value ?? null, old?.timestamp ?? timestamp))
  }
  return {
    get: (key) => store.get(key)?.value ?? null,
    put,
    delete: (key) => put(key, null),
    *all() {
      for (const { key, value } of store.all()) yield [key, value]
    },
  }
}
