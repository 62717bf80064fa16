import type { RawRecord, StreamRecord } from '../record.ts'
import { type KeyValueSerdes, readLong, writeLong } from '../serdes.ts'
import { decodeBuffered, encodeBuffered } from './buffered-value.ts'
import { type Changelog, contentsOf, type Serialized, type StateStore, type StoreBuilder } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import { PersistentNumber, type Table } from './table.ts'

/**
 * A key of the changelog has a zero (1), the time (8), the key of the record, and a sequence number (4). The table has
 * the same keys.
 */
const KEY_PREFIX_BYTES = 9
const SEQUENCE_BYTES = 4

/** Buffers stream records for the grace period of a stream-table join. */
export class GraceBuffer<K, V> implements StateStore {
  readonly #table: Table
  readonly #codec: StoreCodec<K, V>
  readonly #graceMs: number
  readonly #log: Changelog
  readonly #streamTime: PersistentNumber
  readonly #sequence: PersistentNumber
  /** A lower bound on the buffered timestamps, which lets scans skip deleted rows. */
  #minTimestamp = 0

  constructor(serdes: KeyValueSerdes<K, V>, graceMs: number, codecOf: CodecOf, log: Changelog, table: Table) {
    this.#table = table
    this.#codec = codecOf(serdes)
    this.#graceMs = graceMs
    this.#log = log
    this.#streamTime = new PersistentNumber(table, 'newest', -1)
    this.#sequence = new PersistentNumber(table, 'number', 0)
  }

  /** Buffers a record, or returns false if its grace period has elapsed. */
  put({ key, value, timestamp, headers, origin }: StreamRecord<K, V>): boolean {
    this.#codec.checkHeaders(headers)
    if (timestamp < this.#streamTime.value - this.#graceMs) return false
    const sequence = Buffer.alloc(SEQUENCE_BYTES)
    sequence.writeInt32BE((this.#sequence.value + 1) & 0x7fffffff)
    const changelogKey = Buffer.concat([prefixOf(timestamp), this.#codec.encodeKey(key), sequence])
    const newValue = this.#codec.encodeValue(value)
    const bytes = encodeBuffered({ time: 0, timestamp, headers, origin, prior: null, oldValue: null, newValue })
    this.restore({ key: changelogKey, value: bytes })
    this.#minTimestamp = Math.min(this.#minTimestamp, timestamp)
    this.#log(changelogKey, bytes, null)
    return true
  }

  /** Removes the records whose grace period has elapsed, earliest first. */
  *takeDue(now: number = this.#streamTime.value): Generator<StreamRecord<K, V>> {
    const due = Math.max(-1, now - this.#graceMs)
    if (due < this.#minTimestamp) return
    const [from, to] = [this.#minTimestamp, due + 1].map((time) => prefixOf(time).toString('latin1'))
    for (const { id, value } of this.#table.range(from!, to!)) {
      const { timestamp, headers, origin, newValue } = decodeBuffered(value)
      this.#table.set(id, null, 0)
      this.#log(Buffer.from(id, 'latin1'), null, null)
      const key = this.#codec.keyOf(id.slice(KEY_PREFIX_BYTES, -SEQUENCE_BYTES))
      yield { key, value: this.#codec.decodeValue(newValue)!, timestamp, headers, origin }
    }
    this.#minTimestamp = Math.max(0, due)
  }

  serializedIn({ key, value }: RawRecord): Serialized {
    return { key: key?.subarray(KEY_PREFIX_BYTES) ?? null, values: [value && decodeBuffered(value).newValue] }
  }

  restore({ key, value }: Pick<RawRecord, 'key' | 'value'>): void {
    if (key === null) return
    this.#table.set(key.toString('latin1'), value, 0)
    if (value === null) return
    this.#streamTime.value = Math.max(this.#streamTime.value, readLong(key, 1))
    this.#sequence.value = Math.max(this.#sequence.value, key.readInt32BE(key.length - SEQUENCE_BYTES))
  }
}

function prefixOf(time: number): Buffer {
  const bytes = Buffer.alloc(KEY_PREFIX_BYTES)
  writeLong(bytes, 1, time)
  return bytes
}

export function graceBuffer<K, V>(
  name: string,
  serdes: KeyValueSerdes<K, V>,
  graceMs: number,
): StoreBuilder<GraceBuffer<K, V>> {
  return {
    name,
    contents: contentsOf('grace buffer', serdes),
    layout: 'grace',
    topicConfigs: { 'cleanup.policy': 'compact' },
    create: (codecOf, log, table) => new GraceBuffer(serdes, graceMs, codecOf, log, table),
  }
}
