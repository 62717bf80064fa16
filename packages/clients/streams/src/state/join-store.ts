import type { RawRecord, StreamRecord } from '../record.ts'
import { type KeyValueSerdes, readLong } from '../serdes.ts'
import { type Changelog, contentsOf, type StateStore, type StoreBuilder, type ValueAndTimestamp } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import { PersistentNumber, type Table } from './table.ts'
import { DAY_MS, layoutOf, type TimedOptions, TimedTable } from './timed-table.ts'
import { WINDOW_SUFFIX_BYTES, windowKey } from './window-store.ts'

/** The records of one side of a join, until no record of the other side can match them. */
export class JoinStore<K, V> implements StateStore {
  readonly #rows: TimedTable
  readonly #codec: StoreCodec<K, V>
  readonly #log: Changelog
  /** Each record has a sequence number, because records can have the same key and time. */
  readonly #sequence: PersistentNumber

  constructor(serdes: KeyValueSerdes<K, V>, options: TimedOptions, codecOf: CodecOf, log: Changelog, table: Table) {
    this.#codec = codecOf(serdes)
    this.#rows = new TimedTable(table, options)
    this.#sequence = new PersistentNumber(table, 'number', 0)
    this.#log = log
  }

  /** Returns the records of a key between two times, inclusive. */
  fetch(key: K, from: number, to: number): ValueAndTimestamp<V>[] {
    return this.#rows.ofKey(this.#codec.idOf(key), from, to).map((row) => this.#codec.read(row))
  }

  /** Records without a value never match, but Java writes them to the changelog too. */
  add({ key, value, timestamp, headers }: StreamRecord<K, V>): void {
    const keyBytes = this.#codec.encodeKey(key)
    const bytes = this.#codec.encodeValue(value)
    const sequence = (this.#sequence.value + 1) & 0x7fffffff
    this.#sequence.value = sequence
    if (bytes !== null) this.#rows.set(keyBytes.toString('latin1'), timestamp, sequence, bytes, timestamp)
    this.#log(windowKey(keyBytes, timestamp, sequence), bytes, timestamp, headers)
  }

  restore({ key, value }: RawRecord): void {
    if (key === null || value === null) return
    const split = key.length - WINDOW_SUFFIX_BYTES
    const time = readLong(key, split)
    const sequence = key.readInt32BE(split + 8)
    // New records must not have the number of an old one with the same key and time.
    this.#sequence.value = Math.max(this.#sequence.value, sequence)
    this.#rows.set(key.toString('latin1', 0, split), time, sequence, value, time)
  }
}

export function joinStore<K, V>(
  name: string,
  serdes: KeyValueSerdes<K, V>,
  { kind, retentionMs }: { readonly kind: string; readonly retentionMs: number },
): StoreBuilder<JoinStore<K, V>> {
  return {
    name,
    contents: contentsOf(kind, serdes),
    layout: layoutOf('join', { retentionMs }),
    topicConfigs: { 'cleanup.policy': 'delete', 'retention.ms': String(retentionMs + DAY_MS) },
    create: (codecOf, log, table, _cache, watermark) =>
      new JoinStore(serdes, { retentionMs, watermark }, codecOf, log, table),
  }
}
