import { maxOf, minOf } from '@ottla/base/arrays'
import { NO_HEADERS, type StreamRecord } from '../record.ts'
import type { ProcessorSupplier, Step } from '../runtime/processor.ts'
import type { Session, SessionStore } from '../state/session-store.ts'
import { latenessClock } from '../watermarks/watermark.ts'
import type { SessionWindows, Window } from '../windows.ts'
import type { Aggregation } from './aggregate.ts'
import type { Awaitable } from './stream-steps.ts'
import { createForwarder } from './table-steps.ts'

export interface SessionAggregation<K, V, A> extends Aggregation<K, V, A> {
  /** Combines the results of two sessions that have become one. */
  readonly merge: (key: K, left: A | null, right: A) => Awaitable<A | null>
}

interface Update<A> {
  readonly window: Window
  readonly merged: readonly Session<A>[]
  readonly value: A | null
}

/** Each record continues a session, connects two of them, or begins a new one. */
export function aggregateSessions<K, V, A>(
  storeName: string,
  { gapMs, graceMs, hasGrace }: SessionWindows,
  aggregation: SessionAggregation<K, V, A>,
): ProcessorSupplier {
  return (context) => {
    const store = context.store<SessionStore<K, A>>(storeName)
    const forward = createForwarder(context, store)
    const timeOf = latenessClock(context.watermarkOf(storeName), hasGrace)
    return (record) => {
      const { key, value, timestamp } = record as StreamRecord<K, V>
      if (key === null || key === undefined) return context.drop(record, 'its key is null')
      const streamTime = timeOf(record)
      const closeTime = streamTime - graceMs - gapMs
      const run = (): Awaitable<Update<A> | null> => {
        const merged = store.findSessions(key, timestamp - gapMs, timestamp + gapMs)
        const window = {
          start: Math.min(timestamp, minOf(merged.map((session) => session.window.start))),
          end: Math.max(timestamp, maxOf(merged.map((session) => session.window.end))),
        }
        if (window.end < closeTime) return null
        const result = combineSessions(aggregation, key, value, merged)
        const update = (newValue: A | null): Update<A> => ({ window, merged, value: newValue })
        return result instanceof Promise ? result.then(update) : update(result)
      }
      return context.call(record, run, (update) => {
        if (update === null) context.dropLate(record, 'its session is closed', hasGrace, streamTime)
        else replaceSessions(forward, store, record as StreamRecord<K, V>, update)
      })
    }
  }
}

/** Merges the results of old sessions, and adds the value of the record. */
function combineSessions<K, V, A>(
  { initial, merge, next }: SessionAggregation<K, V, A>,
  key: K,
  value: V,
  merged: readonly Session<A>[],
): Awaitable<A | null> {
  let result: Awaitable<A | null> = initial()
  for (const { value: other } of merged) {
    result =
      result instanceof Promise
        ? result.then((aggregate: A | null) => merge(key, aggregate, other))
        : merge(key, result, other)
  }
  return result instanceof Promise
    ? result.then((aggregate: A | null) => next(key, value, aggregate))
    : next(key, value, result)
}

/** Deletes the old sessions, and stores the new one. */
function replaceSessions<K, V, A>(
  downstream: Step,
  store: SessionStore<K, A>,
  record: StreamRecord<K, V>,
  { window, merged, value }: Update<A>,
): void {
  const { key, timestamp } = record
  const forward = (of: Window, newValue: A | null, oldValue: A | null): void =>
    downstream({
      ...record,
      key: { key, window: of },
      value: { newValue, oldValue },
      timestamp: of.end,
      headers: NO_HEADERS,
    })
  if (window.start !== timestamp || window.end !== timestamp) {
    for (const old of merged) {
      store.put(key, old.window, null, timestamp, record)
      forward(old.window, null, old.value)
    }
  }
  store.put(key, window, value, timestamp, record)
  forward(window, value, null)
}
