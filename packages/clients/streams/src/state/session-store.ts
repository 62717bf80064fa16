import type { RawRecord } from '../record.ts'
import { type KeyValueSerdes, readLong, withTimes } from '../serdes.ts'
import type { Window, Windowed } from '../windows.ts'
import type { CachingStore, RecordContext, StoreCache } from './record-cache.ts'
import { type Changelog, contentsOf, type Entry, type StateStore, type StoreBuilder, type Stored } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import { PersistentNumber, type Table } from './table.ts'
import { DAY_MS, layoutOf, type TimedOptions, type TimedRow, TimedTable } from './timed-table.ts'

export interface Session<V> {
  readonly window: Window
  readonly value: V
}

/** The bytes after the key in the changelog: the end (8) and the start (8). */
const KEY_SUFFIX_BYTES = 16

/** The sessions of each key. Discards sessions that ended more than the retention before the newest one. */
export class SessionStore<K, V> implements StateStore, CachingStore<V> {
  readonly cache: StoreCache | null
  /** `time` is the end of a session, and `extra` is its start. */
  readonly rows: TimedTable
  readonly #codec: StoreCodec<K, V>
  readonly #log: Changelog
  /** Bounds the search for sessions, which can lie far ahead of a record from a slow partition. */
  readonly #longestSessionMs: PersistentNumber

  constructor(
    serdes: KeyValueSerdes<K, V>,
    options: TimedOptions,
    codecOf: CodecOf,
    log: Changelog,
    table: Table,
    cache?: StoreCache,
  ) {
    this.cache = cache ?? null
    this.#codec = codecOf(serdes)
    this.rows = new TimedTable(table, options)
    this.#log = log
    this.#longestSessionMs = new PersistentNumber(table, 'longest', 0)
  }

  /**
   * Returns the sessions that end at `earliestEnd` or later and start at `latestStart` or earlier, in the order of
   * their ends.
   */
  findSessions(key: K, earliestEnd: number, latestStart: number): Session<V>[] {
    const rows = this.rows.ofKey(this.#codec.idOf(key), earliestEnd, latestStart + this.#longestSessionMs.value)
    return rows.filter(({ extra }) => extra <= latestStart).map((row) => this.#read(row))
  }

  /**
   * Returns the sessions of all keys that end between two times, inclusive, in the order of their ends. Needs `byTime`.
   */
  findEnded(from: number, to: number): (Session<V> & { readonly key: K })[] {
    return this.rows.between(from, to).map((row) => ({ key: this.#codec.keyOf(row.key), ...this.#read(row) }))
  }

  /** Returns the session's value as last forwarded downstream. The cache may hold a newer one. */
  fetchFlushed(key: K, window: Window): V | null {
    const pending = this.cache?.get(
      withTimes(this.#codec.encodeKey(key), [window.end, window.start]).toString('latin1'),
    )
    return pending === undefined ? this.fetch(key, window) : pending.old && this.decode(pending.old)
  }

  fetch(key: K, window: Window): V | null {
    return (
      this.findSessions(key, window.end, window.start).find((session) => session.window.end === window.end)?.value ??
      null
    )
  }

  /** `value` null deletes the session. With a cache, the change is buffered. */
  put(key: K, window: Window, value: V | null, timestamp: number, cause: RecordContext): void {
    const changelogKey = withTimes(this.#codec.encodeKey(key), [window.end, window.start])
    const bytes = this.#codec.encodeValue(value)
    const old =
      this.cache &&
      this.rows.get(
        changelogKey.toString('latin1', 0, changelogKey.length - KEY_SUFFIX_BYTES),
        window.end,
        window.start,
      )
    this.restore({ key: changelogKey, value: bytes })
    if (this.cache === null) this.#log(changelogKey, bytes, timestamp)
    // Matches Java's size accounting: its keys include a segment id, but its values have no timestamp.
    else this.cache.put(changelogKey.toString('latin1'), old, bytes, timestamp, cause, bytes === null ? 8 : 0)
  }

  flushed(key: Buffer): { key: Windowed<K>; timestamp: number } {
    const split = key.length - KEY_SUFFIX_BYTES
    const window = { start: readLong(key, split + 8), end: readLong(key, split) }
    return { key: { key: this.#codec.decodeKey(key.subarray(0, split)), window }, timestamp: window.end }
  }

  decode({ value }: Stored): V {
    return this.#codec.decodeValue(value)!
  }

  *lookUp(key: Buffer | null): Generator<Entry> {
    for (const { key: id, time: end, extra: start, value } of this.rows.current(key)) {
      yield { key: Buffer.from(id, 'latin1'), window: { start, end }, value, timestamp: end }
    }
  }

  restore({ key, value }: Pick<RawRecord, 'key' | 'value'>): void {
    if (key === null) return
    const split = key.length - KEY_SUFFIX_BYTES
    const end = readLong(key, split)
    const start = readLong(key, split + 8)
    this.#longestSessionMs.value = Math.max(this.#longestSessionMs.value, end - start)
    this.rows.set(key.toString('latin1', 0, split), end, start, value, 0)
  }

  #read({ time, extra, value }: TimedRow): Session<V> {
    return { window: { start: extra, end: time }, value: this.#codec.decodeValue(value)! }
  }
}

export function sessionStore<K, V>(
  name: string,
  serdes: KeyValueSerdes<K, V>,
  { kind, ...options }: TimedOptions & { readonly kind: string },
): StoreBuilder<SessionStore<K, V>> {
  return {
    name,
    contents: contentsOf(kind, serdes),
    serdes: serdes as unknown as KeyValueSerdes<unknown, unknown>,
    hasWindows: true,
    layout: layoutOf('sessions v2', options),
    topicConfigs: { 'cleanup.policy': 'compact,delete', 'retention.ms': String(options.retentionMs + DAY_MS) },
    create: (codecOf, log, table, cache, watermark) =>
      new SessionStore(serdes, { ...options, watermark }, codecOf, log, table, cache),
  }
}
