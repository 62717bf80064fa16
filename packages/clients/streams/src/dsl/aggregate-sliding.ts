import { pushAll } from '@ottla/base/arrays'
import type { StreamRecord } from '../record.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { ValueAndTimestamp } from '../state/store.ts'
import type { WindowStore } from '../state/window-store.ts'
import { latenessClock } from '../watermarks/watermark.ts'
import type { SlidingWindows } from '../windows.ts'
import type { Aggregation } from './aggregate.ts'
import { type Awaitable, after, allOf } from './stream-steps.ts'
import { createForwarder } from './table-steps.ts'

/** A window that the record changes or creates. */
interface WindowChange<A> {
  readonly start: number
  /** The value before the record. */
  readonly old: A | null
  readonly timestamp: number
  /** False for the record's right window, which starts after the record and does not include it. */
  readonly isAdding: boolean
}

/**
 * Each record ends one window and begins another one, so there is a window for each set of records that are close to
 * each other. The changes and their order match Java's.
 */
export function aggregateSliding<K, V, A>(
  storeName: string,
  { timeDifferenceMs, graceMs, hasGrace }: SlidingWindows,
  { initial, next }: Aggregation<K, V, A>,
): ProcessorSupplier {
  return (context) => {
    const store = context.store<WindowStore<K, A>>(storeName)
    const forward = createForwarder(context, store)
    const timeOf = latenessClock(context.watermarkOf(storeName), hasGrace)
    return (record) => {
      const { key, value, timestamp } = record as StreamRecord<K, V>
      if (key === null || key === undefined || value === null || value === undefined) {
        return context.drop(record, 'its key or value is null')
      }
      const streamTime = timeOf(record)
      const closeTime = streamTime - graceMs
      if (timestamp + timeDifferenceMs < closeTime) {
        return context.dropLate(record, 'its window is closed', hasGrace, streamTime)
      }
      const isLate = ({ start, isAdding }: WindowChange<A>): boolean => isAdding && start + timeDifferenceMs < closeTime
      const run = (): Awaitable<(readonly [WindowChange<A>, A | null])[]> => {
        const found = store.fetchRange(key, Math.max(0, timestamp - 2 * timeDifferenceMs), timestamp + 1)
        const find = timestamp < timeDifferenceMs ? findEarlyChanges : findChanges
        const results = find(found, timestamp, timeDifferenceMs, initial).map((change) => {
          const result = change.isAdding && !isLate(change) ? next(key, value, change.old) : change.old
          return after(result, (newValue) => [change, newValue] as const)
        })
        return allOf(results)
      }
      return context.call(record, run, (results) => {
        // This can fail the record, so it precedes all updates.
        for (const [change] of results) {
          if (isLate(change)) context.dropLate(record, 'its window is closed', hasGrace, streamTime)
        }
        for (const [change, newValue] of results) {
          if (isLate(change)) continue
          const { start, old, timestamp: newest, isAdding } = change
          const window = { start, end: start + timeDifferenceMs }
          store.put(key, start, newValue, newValue === null ? timestamp : newest, record)
          const oldValue = isAdding ? old : null
          forward({ ...record, key: { key, window }, value: { newValue, oldValue }, timestamp: newest })
        }
      })
    }
  }
}

type StoredWindow<A> = ValueAndTimestamp<A> & { readonly start: number }

type FindChanges = <A>(
  found: readonly StoredWindow<A>[],
  time: number,
  size: number,
  initial: () => A | null,
) => WindowChange<A>[]

/** `found` holds the key's windows that start at most two window sizes before the record. */
const findChanges: FindChanges = (found, time, size, initial) => {
  const changes = found
    .filter(({ start }) => start <= time && start + size >= time)
    .map((window) => addToWindow(window, time))
    .reverse()
  const ending = found.find(({ start }) => start + size === time)
  // An earlier record had the same timestamp, so all its windows exist.
  if (ending?.timestamp === time) return changes
  const before = found.findLast(({ start }) => start + size < time)
  const previous = ending ?? before
  if (previous !== undefined) {
    const start = previous.timestamp + 1
    if (start + size >= time && !found.some((window) => window.start === start)) {
      changes.push({ start, old: initial(), timestamp: time, isAdding: true })
    }
  }
  if (ending === undefined) {
    const isClose = before !== undefined && before.timestamp >= time - size
    const old = isClose ? before.value : initial()
    changes.push({ start: time - size, old, timestamp: time, isAdding: true })
  }
  const later = found.findLast(({ start }) => start <= time && start + size > time)
  return [...changes, ...rightWindow(found, later, time)]
}

/** No window begins before time 0, so the first window has all records up to its size. */
const findEarlyChanges: FindChanges = (found, time, _size, initial) => {
  const first = found.find(({ start }) => start === 0)
  const others = found.filter(({ start }) => start > 0 && start <= time)
  const changes = others.map((window) => addToWindow(window, time))
  const later = others.at(-1) ?? first
  pushAll(changes, rightWindow(found, later, time))
  if (first !== undefined && first.timestamp < time) {
    const start = first.timestamp + 1
    if (!found.some((window) => window.start === start)) {
      changes.push({ start, old: initial(), timestamp: time, isAdding: true })
    }
  }
  changes.push(
    first === undefined ? { start: 0, old: initial(), timestamp: time, isAdding: true } : addToWindow(first, time),
  )
  return changes
}

function addToWindow<A>({ start, value, timestamp }: StoredWindow<A>, time: number): WindowChange<A> {
  return { start, old: value, timestamp: Math.max(timestamp, time), isAdding: true }
}

/** The record's right window, if it is missing and not empty. `later` is a window that contains its records. */
function rightWindow<A>(
  found: readonly StoredWindow<A>[],
  later: StoredWindow<A> | undefined,
  time: number,
): WindowChange<A>[] {
  const start = time + 1
  if (later === undefined || later.timestamp <= time || found.some((window) => window.start === start)) return []
  return [{ start, old: later.value, timestamp: later.timestamp, isAdding: false }]
}
