// The steps that aggregate records by key, and by key and window.

import type { StreamRecord } from '../record.ts'
import type { ProcessorContext, ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import { type AggregateState, MiniBatch, type MiniBatchOptions } from '../state/mini-batch.ts'
import type { CachingStore } from '../state/record-cache.ts'
import type { ValueAndTimestamp } from '../state/store.ts'
import type { WindowStore } from '../state/window-store.ts'
import { latenessClock } from '../watermarks/watermark.ts'
import type { TimeWindows, Window } from '../windows.ts'
import type { Awaitable } from './stream-steps.ts'
import { createForwarder } from './table-steps.ts'

export interface Aggregation<K, V, A> {
  /** The initial aggregate of a new key. */
  readonly initial: () => A | null
  /** Returns the new value. null deletes the key. */
  readonly next: (key: K, value: V, old: A | null) => Awaitable<A | null>
  readonly miniBatch?: MiniBatchOptions | undefined
}

export const countAggregation: Aggregation<unknown, unknown, number> = {
  initial: () => 0,
  next: (_key, _value, old) => old! + 1,
}

export function reduceAggregation<K, V>(reducer: (old: V, value: V) => Awaitable<V>): Aggregation<K, V, V> {
  return { initial: () => null, next: (_key, value, old) => (old === null ? value : reducer(old, value)) }
}

/** A record cache forwards the results itself, so it must see every update at once. */
function batchedState<K, A>(
  context: ProcessorContext,
  { cache }: CachingStore<A>,
  options: MiniBatchOptions | undefined,
  state: AggregateState<K, A>,
): AggregateState<K, A> {
  if (options === undefined || cache !== null) return state
  const batch = new MiniBatch(state, options)
  context.onBatchEnd(() => batch.flush())
  return batch
}

export function aggregate<K, V, A>(
  storeName: string,
  { initial, next, miniBatch }: Aggregation<K, V, A>,
): ProcessorSupplier {
  return (context) => {
    const store = context.store<KeyValueStore<K, A>>(storeName)
    const forward = createForwarder(context, store)
    const state = batchedState<K, A>(context, store, miniBatch, {
      get: (key) => store.get(key),
      put: (key, _start, value, timestamp, cause) => void store.update(key, value, timestamp, cause),
    })
    return (record) => {
      const { key, value, timestamp } = record as StreamRecord<K, V>
      if (key === null || key === undefined || value === null || value === undefined) {
        return context.drop(record, 'its key or value is null')
      }
      let stored: ValueAndTimestamp<A> | null
      let oldValue: A | null
      const run = (): Awaitable<A | null> => {
        stored = state.get(key, 0)
        oldValue = stored === null ? initial() : stored.value
        return next(key, value, oldValue)
      }
      return context.call(record, run, (newValue) => {
        const newest = Math.max(timestamp, stored?.timestamp ?? timestamp)
        // Java's changelog has the time of the record for deleted keys.
        state.put(key, 0, newValue, newValue === null ? timestamp : newest, record)
        forward({ ...record, value: { newValue, oldValue }, timestamp: newest })
      })
    }
  }
}

export function aggregateWindows<K, V, A>(
  storeName: string,
  windows: TimeWindows,
  { initial, next, miniBatch }: Aggregation<K, V, A>,
): ProcessorSupplier {
  return (context) => {
    const store = context.store<WindowStore<K, A>>(storeName)
    const forward = createForwarder(context, store)
    const state = batchedState<K, A>(context, store, miniBatch, {
      get: store.fetch.bind(store),
      put: store.put.bind(store),
    })
    const timeOf = latenessClock(context.watermarkOf(storeName), windows.hasGrace)
    const isHopping = windows.advanceMs < windows.sizeMs
    const update = (record: StreamRecord<K, V>, window: Window, streamTime: number): void => {
      if (window.end <= streamTime - windows.graceMs) {
        return context.dropLate(record, 'its window is closed', windows.hasGrace, streamTime)
      }
      const { key, value, timestamp } = record
      let stored: ValueAndTimestamp<A> | null
      let oldValue: A | null
      const run = (): Awaitable<A | null> => {
        stored = state.get(key, window.start)
        oldValue = stored === null ? initial() : stored.value
        return next(key, value, oldValue)
      }
      const use = (newValue: A | null): void => {
        const newest = Math.max(timestamp, stored?.timestamp ?? timestamp)
        state.put(key, window.start, newValue, newValue === null ? timestamp : newest, record)
        forward({ ...record, key: { key, window }, value: { newValue, oldValue }, timestamp: newest })
      }
      return context.call(record, run, use, isHopping ? { part: window } : undefined)
    }
    context.onRedrivenPart((record, window: Window) => update(record as StreamRecord<K, V>, window, timeOf(record)))
    return (record) => {
      if (record.key === null || record.key === undefined) return context.drop(record, 'its key is null')
      const streamTime = timeOf(record)
      for (const window of windows.windowsFor(record.timestamp)) {
        update(record as StreamRecord<K, V>, window, streamTime)
      }
      return undefined
    }
  }
}
