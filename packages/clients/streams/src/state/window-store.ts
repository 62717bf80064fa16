import type { RawRecord } from '../record.ts'
import { type KeyValueSerdes, readLong, writeLong } from '../serdes.ts'
import type { Changelog, Entry, StateStore, StoreBuilder, ValueAndTimestamp } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import type { Table } from './table.ts'
import { DAY_MS, layoutOf, type TimedOptions, TimedTable } from './timed-table.ts'

/**
 * The bytes after the key in the changelog: the start of the window (8), and a number for several values of one window
 * (4).
 */
export const WINDOW_SUFFIX = 12
/** Java's largest number. Its changelogs have this retention if their windows never end. */
const FOR_EVER = '9223372036854775807'

export function windowKey(key: Buffer, start: number, number: number): Buffer {
  const bytes = Buffer.allocUnsafe(key.length + WINDOW_SUFFIX)
  bytes.set(key)
  writeLong(bytes, key.length, start)
  bytes.writeInt32BE(number, key.length + 8)
  return bytes
}

interface WindowOptions extends TimedOptions {
  readonly sizeMs: number
}

/** One value for each key and window. Forgets windows that began more than the retention before the newest one. */
export class WindowStore<K, V> implements StateStore {
  /** Their times are the starts of the windows. */
  readonly rows: TimedTable
  readonly #codec: StoreCodec<K, V>
  readonly #log: Changelog
  readonly #sizeMs: number

  constructor(form: KeyValueSerdes<K, V>, options: WindowOptions, codecOf: CodecOf, log: Changelog, table: Table) {
    this.#codec = codecOf(form)
    this.rows = new TimedTable(table, options)
    this.#log = log
    this.#sizeMs = options.sizeMs
  }

  fetch(key: K, start: number): ValueAndTimestamp<V> | null {
    const stored = this.rows.isOld(start) ? null : this.rows.get(this.#codec.idOf(key), start, 0)
    return stored && this.#codec.read(stored)
  }

  /** Returns the windows of a key that start between two times, both included. The first one comes first. */
  fetchRange(key: K, from: number, to: number): (ValueAndTimestamp<V> & { readonly start: number })[] {
    return this.rows
      .ofKey(this.#codec.idOf(key), from, to)
      .map((row) => ({ start: row.time, ...this.#codec.read(row) }))
  }

  /** Returns all windows that start between two times, both included, in the order of their starts. Needs `byTime`. */
  fetchAll(from: number, to: number): (ValueAndTimestamp<V> & { readonly key: K; readonly start: number })[] {
    const codec = this.#codec
    return this.rows
      .between(from, to)
      .map((row) => ({ key: codec.keyOf(row.key), start: row.time, ...codec.read(row) }))
  }

  /** `value` null deletes the value. */
  put(key: K, start: number, value: V | null, timestamp: number): void {
    const keyBytes = this.#codec.encodeKey(key)
    const bytes = this.#codec.encodeValue(value)
    if (!this.rows.isOld(start)) this.rows.set(keyBytes.toString('latin1'), start, 0, bytes, timestamp)
    this.#log(windowKey(keyBytes, start, 0), bytes, timestamp)
  }

  *lookUp(key: Buffer | null): Generator<Entry> {
    for (const { key: id, time: start, value, timestamp } of this.rows.current(key)) {
      const end = Math.min(start + this.#sizeMs, Number.MAX_SAFE_INTEGER)
      yield { key: Buffer.from(id, 'latin1'), window: { start, end }, value, timestamp }
    }
  }

  restore({ key, value, timestamp }: RawRecord): void {
    if (key === null) return
    const split = key.length - WINDOW_SUFFIX
    const start = readLong(key, split)
    if (!this.rows.isOld(start)) this.rows.set(key.toString('latin1', 0, split), start, 0, value, timestamp)
  }
}

export function windowStore<K, V>(
  name: string,
  form: KeyValueSerdes<K, V>,
  options: WindowOptions,
): StoreBuilder<WindowStore<K, V>> {
  const hasEnd = options.retentionMs < Number.MAX_SAFE_INTEGER
  const retention = hasEnd ? String(options.retentionMs + DAY_MS) : FOR_EVER
  return {
    name,
    form: form as unknown as KeyValueSerdes<unknown, unknown>,
    hasWindows: true,
    layout: layoutOf('windows', options),
    topicConfigs: { 'cleanup.policy': 'compact,delete', 'retention.ms': retention },
    create: (codecOf, log, table) => new WindowStore(form, options, codecOf, log, table),
  }
}
