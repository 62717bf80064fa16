import type { RawRecord } from '../record.ts'
import { type KeyValueSerdes, readLong, withTimes } from '../serdes.ts'
import type { Window } from '../windows.ts'
import type { Changelog, Entry, StateStore, StoreBuilder } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import type { Table } from './table.ts'
import { DAY_MS, layoutOf, type TimedOptions, type TimedRow, TimedTable } from './timed-table.ts'

export interface Session<V> {
  readonly window: Window
  readonly value: V
}

/** The bytes after the key in the changelog: the end (8) and the start (8). */
const SUFFIX = 16

/** The sessions of each key. Forgets sessions that ended more than the retention before the newest one. */
export class SessionStore<K, V> implements StateStore {
  /** `time` is the end of a session, and `extra` is its start. */
  readonly rows: TimedTable
  readonly #codec: StoreCodec<K, V>
  readonly #log: Changelog

  constructor(form: KeyValueSerdes<K, V>, options: TimedOptions, codecOf: CodecOf, log: Changelog, table: Table) {
    this.#codec = codecOf(form)
    this.rows = new TimedTable(table, options)
    this.#log = log
  }

  /**
   * Returns the sessions that end at `earliestEnd` or later and start at `latestStart` or earlier, in the order of
   * their ends.
   */
  findSessions(key: K, earliestEnd: number, latestStart: number): Session<V>[] {
    const rows = this.rows.ofKey(this.#codec.idOf(key), earliestEnd, Number.POSITIVE_INFINITY)
    return rows.filter(({ extra }) => extra <= latestStart).map((row) => this.#read(row))
  }

  /**
   * Returns the sessions of all keys that end between two times, both included, in the order of their ends. Needs
   * `byTime`.
   */
  findEnded(from: number, to: number): (Session<V> & { readonly key: K })[] {
    return this.rows.between(from, to).map((row) => ({ key: this.#codec.keyOf(row.key), ...this.#read(row) }))
  }

  /** `value` null deletes the session. */
  put(key: K, window: Window, value: V | null, timestamp: number): void {
    const logged = withTimes(this.#codec.encodeKey(key), [window.end, window.start])
    const bytes = this.#codec.encodeValue(value)
    this.restore({ key: logged, value: bytes })
    this.#log(logged, bytes, timestamp)
  }

  *lookUp(key: Buffer | null): Generator<Entry> {
    for (const { key: id, time: end, extra: start, value } of this.rows.current(key)) {
      yield { key: Buffer.from(id, 'latin1'), window: { start, end }, value, timestamp: end }
    }
  }

  restore({ key, value }: Pick<RawRecord, 'key' | 'value'>): void {
    if (key === null) return
    const split = key.length - SUFFIX
    this.rows.set(key.toString('latin1', 0, split), readLong(key, split), readLong(key, split + 8), value, 0)
  }

  #read({ time, extra, value }: TimedRow): Session<V> {
    return { window: { start: extra, end: time }, value: this.#codec.decodeValue(value)! }
  }
}

export function sessionStore<K, V>(
  name: string,
  form: KeyValueSerdes<K, V>,
  options: TimedOptions,
): StoreBuilder<SessionStore<K, V>> {
  return {
    name,
    form: form as unknown as KeyValueSerdes<unknown, unknown>,
    hasWindows: true,
    layout: layoutOf('sessions', options),
    topicConfigs: { 'cleanup.policy': 'compact,delete', 'retention.ms': String(options.retentionMs + DAY_MS) },
    create: (codecOf, log, table) => new SessionStore(form, options, codecOf, log, table),
  }
}
