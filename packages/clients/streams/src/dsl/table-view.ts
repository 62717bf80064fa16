import type { ProcessorContext } from '../runtime/processor.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { SessionStore } from '../state/session-store.ts'
import type { ValueAndTimestamp } from '../state/store.ts'
import type { WindowStore } from '../state/window-store.ts'
import type { Windowed } from '../windows.ts'
import type { Awaitable } from './stream-steps.ts'

/**
 * Reads the current value of a key, and its time. A versioned table reads the value that the key had at the time
 * `asOf`.
 */
export type ValueGetter<K, V> = (key: K, asOf?: number) => Awaitable<ValueAndTimestamp<V> | null>

/**
 * A join of two tables reads `flushed` values: those that the table has forwarded. A newer value may never leave the
 * cache, or leave it later. Then the join would keep a wrong result, or count a change twice (KAFKA-4609).
 */
type ReadMode = 'newest' | 'flushed'

/** The current values of a table, for joins. */
export interface TableView<K, V> {
  /** The stores that `open` reads. */
  readonly stores: readonly string[]
  readonly open: (context: ProcessorContext, readMode?: ReadMode) => ValueGetter<K, V>
}

export function storeView<K, V>(store: string): TableView<K, V> {
  const open = (context: ProcessorContext, readMode?: ReadMode): ValueGetter<K, V> => {
    const values = context.store<KeyValueStore<K, V>>(store)
    return (key, asOf) => (readMode === 'flushed' ? values.getFlushed(key, asOf) : values.getForJoin(key, asOf))
  }
  return { stores: [store], open }
}

export function windowView<K, V>(store: string): TableView<Windowed<K>, V> {
  const open = (context: ProcessorContext, readMode?: ReadMode): ValueGetter<Windowed<K>, V> => {
    const values = context.store<WindowStore<K, V>>(store)
    return ({ key, window }) =>
      readMode === 'flushed' ? values.fetchFlushed(key, window.start) : values.fetch(key, window.start)
  }
  return { stores: [store], open }
}

export function sessionView<K, V>(store: string): TableView<Windowed<K>, V> {
  const open = (context: ProcessorContext, readMode?: ReadMode): ValueGetter<Windowed<K>, V> => {
    const values = context.store<SessionStore<K, V>>(store)
    return ({ key, window }) => {
      const value = readMode === 'flushed' ? values.fetchFlushed(key, window) : values.fetch(key, window)
      return value === null ? null : { value, timestamp: window.end }
    }
  }
  return { stores: [store], open }
}
