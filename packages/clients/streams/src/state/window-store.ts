import type { RawRecord } from '../record.ts'
import { type KeyValueSerdes, readLong, writeLong } from '../serdes.ts'
import type { Windowed } from '../windows.ts'
import type { CachingStore, RecordContext, StoreCache } from './record-cache.ts'
import {
  type Changelog,
  contentsOf,
  type Entry,
  type StateStore,
  type StoreBuilder,
  type Stored,
  type ValueAndTimestamp,
} from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import type { Table } from './table.ts'
import { DAY_MS, layoutOf, type TimedOptions, TimedTable } from './timed-table.ts'

/**
 * The bytes after the key in the changelog: the start of the window (8), and a number for several values of one window
 * (4).
 */
export const WINDOW_SUFFIX_BYTES = 12
/** `Long.MAX_VALUE`: Java's changelog retention for unlimited windows. */
const UNLIMITED_RETENTION = '9223372036854775807'

export function windowKey(key: Buffer, start: number, sequence: number): Buffer {
  const bytes = Buffer.allocUnsafe(key.length + WINDOW_SUFFIX_BYTES)
  bytes.set(key)
  writeLong(bytes, key.length, start)
  bytes.writeInt32BE(sequence, key.length + 8)
  return bytes
}

/** Java's cache has the number of a segment before each key. */
const SEGMENT_BYTES = 8

/** `windowKey` of the first value, as `latin1`. */
function windowId(id: string, start: number): string {
  const high = Math.floor(start / 2 ** 32)
  const low = start >>> 0
  return (
    id +
    String.fromCharCode(
      high >>> 24,
      (high >>> 16) & 255,
      (high >>> 8) & 255,
      high & 255,
      low >>> 24,
      (low >>> 16) & 255,
      (low >>> 8) & 255,
      low & 255,
      0,
      0,
      0,
      0,
    )
  )
}

interface WindowOptions extends TimedOptions {
  readonly sizeMs: number
}

/** One value for each key and window. Discards windows that began more than the retention before the newest one. */
export class WindowStore<K, V> implements StateStore, CachingStore<V> {
  readonly cache: StoreCache | null
  /** `time` is the window start. */
  readonly rows: TimedTable
  readonly #codec: StoreCodec<K, V>
  readonly #log: Changelog
  readonly #sizeMs: number

  constructor(
    serdes: KeyValueSerdes<K, V>,
    options: WindowOptions,
    codecOf: CodecOf,
    log: Changelog,
    table: Table,
    cache?: StoreCache,
  ) {
    this.cache = cache ?? null
    this.#codec = codecOf(serdes)
    this.rows = new TimedTable(table, options)
    this.#log = log
    this.#sizeMs = options.sizeMs
  }

  fetch(key: K, start: number): ValueAndTimestamp<V> | null {
    const stored = this.rows.isExpired(start) ? null : this.rows.get(this.#codec.idOf(key), start, 0)
    return stored && this.#codec.read(stored)
  }

  /** Returns a key's windows that start in an inclusive time range, earliest first. */
  fetchRange(key: K, from: number, to: number): (ValueAndTimestamp<V> & { readonly start: number })[] {
    return this.rows
      .ofKey(this.#codec.idOf(key), from, to)
      .map((row) => ({ start: row.time, ...this.#codec.read(row) }))
  }

  /** Returns all windows that start between two times, inclusive, in the order of their starts. Needs `byTime`. */
  fetchAll(from: number, to: number): (ValueAndTimestamp<V> & { readonly key: K; readonly start: number })[] {
    const codec = this.#codec
    return this.rows
      .between(from, to)
      .map((row) => ({ key: codec.keyOf(row.key), start: row.time, ...codec.read(row) }))
  }

  /** Returns the value last forwarded downstream. The cache may hold a newer one. */
  fetchFlushed(key: K, start: number): ValueAndTimestamp<V> | null {
    const pending = this.cache?.get(windowId(this.#codec.idOf(key), start))
    return pending === undefined ? this.fetch(key, start) : pending.old && this.#codec.read(pending.old)
  }

  /** `value` null deletes the value. With a cache, the change is buffered. */
  put(key: K, start: number, value: V | null, timestamp: number, cause: RecordContext): void {
    const id = this.#codec.idOf(key)
    const bytes = this.#codec.encodeValue(value)
    const old = this.cache && this.rows.get(id, start, 0)
    if (!this.rows.isExpired(start)) this.rows.set(id, start, 0, bytes, timestamp)
    if (this.cache === null) this.#log(Buffer.from(windowId(id, start), 'latin1'), bytes, timestamp)
    else this.cache.put(windowId(id, start), old, bytes, timestamp, cause, SEGMENT_BYTES)
  }

  flushed(key: Buffer, timestamp: number): { key: Windowed<K>; timestamp: number } {
    const split = key.length - WINDOW_SUFFIX_BYTES
    const start = readLong(key, split)
    const window = { start, end: Math.min(start + this.#sizeMs, Number.MAX_SAFE_INTEGER) }
    return { key: { key: this.#codec.decodeKey(key.subarray(0, split)), window }, timestamp }
  }

  decode(stored: Stored): V {
    return this.#codec.read(stored).value
  }

  *lookUp(key: Buffer | null): Generator<Entry> {
    for (const { key: id, time: start, value, timestamp } of this.rows.current(key)) {
      const end = Math.min(start + this.#sizeMs, Number.MAX_SAFE_INTEGER)
      yield { key: Buffer.from(id, 'latin1'), window: { start, end }, value, timestamp }
    }
  }

  restore({ key, value, timestamp }: RawRecord): void {
    if (key === null) return
    const split = key.length - WINDOW_SUFFIX_BYTES
    const start = readLong(key, split)
    if (!this.rows.isExpired(start)) this.rows.set(key.toString('latin1', 0, split), start, 0, value, timestamp)
  }
}

export function windowStore<K, V>(
  name: string,
  serdes: KeyValueSerdes<K, V>,
  { kind, ...options }: WindowOptions & { readonly kind: string },
): StoreBuilder<WindowStore<K, V>> {
  const hasEnd = options.retentionMs < Number.MAX_SAFE_INTEGER
  const retention = hasEnd ? String(options.retentionMs + DAY_MS) : UNLIMITED_RETENTION
  return {
    name,
    contents: contentsOf(kind, serdes),
    serdes: serdes as unknown as KeyValueSerdes<unknown, unknown>,
    hasWindows: true,
    layout: layoutOf('windows', options),
    topicConfigs: { 'cleanup.policy': 'compact,delete', 'retention.ms': retention },
    create: (codecOf, log, table, cache, watermark) =>
      new WindowStore(serdes, { ...options, watermark }, codecOf, log, table, cache),
  }
}
