import type { Change } from '../dsl/table-steps.ts'
import type { RawRecord, StreamRecord } from '../record.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import { type BufferedValue, decodeBuffered, encodeBuffered, flattenHeaders } from './buffered-value.ts'
import { type Changelog, contentsOf, type Serialized, type StateStore, type StoreBuilder } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import { encodeTimeKey, NO_BYTES, PersistentNumber, prefixUpperBound, type Table, TIME_LENGTH } from './table.ts'

/** Java marks records in this format with a header. */
const VERSION_HEADERS = { v: Buffer.from([3]) }

/** The key prefixes of the table's two kinds of row: results by key, and an index by due time and key. */
const RESULT_PREFIX = 'r'
const DUE_PREFIX = 'd'

/** Buffers each key's latest result until it is due. Unlike Java's buffer, it is on disk if the other stores are. */
export class SuppressBuffer<K, V> implements StateStore {
  readonly #dirtyKeys = new Set<string>()
  readonly #size: PersistentNumber
  readonly #bytes: PersistentNumber
  /** A lower bound on the due times, which saves a scan for most records. */
  #minTime = -Infinity
  readonly #codec: StoreCodec<K, V>
  readonly #log: Changelog
  readonly #table: Table

  constructor(serdes: KeyValueSerdes<K, V>, codecOf: CodecOf, log: Changelog, table: Table) {
    this.#table = table
    this.#codec = codecOf(serdes)
    this.#log = log
    this.#size = new PersistentNumber(table, 'size', 0)
    this.#bytes = new PersistentNumber(table, 'bytes', 0)
  }

  get size(): number {
    return this.#size.value
  }

  /** The size of all results, as Java counts it. */
  get bytes(): number {
    return this.#bytes.value
  }

  /** The earliest due time, or Infinity. */
  get firstTime(): number {
    const [first] = this.#table.range(DUE_PREFIX + encodeTimeKey(this.#minTime), prefixUpperBound(DUE_PREFIX))
    return first?.timestamp ?? Infinity
  }

  /** Buffers a result. It replaces an earlier result for the key, but keeps that result's due time. */
  put(time: number, { key, value: change, timestamp, headers, origin }: StreamRecord<K, Change<V>>): void {
    this.#codec.checkHeaders(headers)
    const id = this.#codec.encodeKey(key).toString('latin1')
    const oldValue = this.#codec.encodeValue(change.oldValue)
    const newValue = this.#codec.encodeValue(change.newValue)
    const waiting = this.#get(id)
    const prior = waiting === undefined ? oldValue : waiting.prior
    // Without the input record itself, which would need more memory than the result.
    const position = { topic: origin.topic, partition: origin.partition, offset: origin.offset }
    const value = { time: waiting?.time ?? time, timestamp, headers, origin: position, prior, oldValue, newValue }
    this.#index(id, waiting, value)
    this.#table.set(RESULT_PREFIX + id, encodeBuffered(value), 0)
    this.#dirtyKeys.add(id)
  }

  /** Removes results as long as `isDue` returns true for the time of the next one. The earliest comes first. */
  *takeWhile(isDue: (time: number) => boolean): Generator<StreamRecord<K, Change<V>>> {
    if (!isDue(this.#minTime)) return
    for (const row of this.#table.range(DUE_PREFIX + encodeTimeKey(this.#minTime), prefixUpperBound(DUE_PREFIX))) {
      this.#minTime = row.timestamp
      if (!isDue(row.timestamp)) return
      const id = row.id.slice(DUE_PREFIX.length + TIME_LENGTH)
      const value = this.#get(id)!
      this.#index(id, value, undefined)
      this.#table.set(RESULT_PREFIX + id, null, 0)
      this.#dirtyKeys.add(id)
      const { timestamp, headers, origin } = value
      const change = {
        newValue: this.#codec.decodeValue(value.newValue),
        oldValue: this.#codec.decodeValue(value.oldValue),
      }
      const key = this.#codec.decodeKey(Buffer.from(id, 'latin1'))
      yield { key, value: change, timestamp, headers, origin }
    }
  }

  /** Results buffered and emitted between two commits never write their value to the changelog. */
  flush(): void {
    for (const id of this.#dirtyKeys) {
      const bytes = this.#table.get(RESULT_PREFIX + id)?.value ?? null
      this.#log(Buffer.from(id, 'latin1'), bytes, null, bytes === null ? undefined : VERSION_HEADERS)
    }
    this.#dirtyKeys.clear()
  }

  serializedIn({ key, value }: RawRecord): Serialized {
    const buffered = value && decodeBuffered(value)
    return { key, values: buffered === null ? [] : [buffered.prior, buffered.oldValue, buffered.newValue] }
  }

  restore({ key, value }: RawRecord): void {
    if (key === null) return
    const id = key.toString('latin1')
    this.#index(id, this.#get(id), value === null ? undefined : decodeBuffered(value))
    this.#table.set(RESULT_PREFIX + id, value, 0)
  }

  #get(id: string): BufferedValue | undefined {
    const stored = this.#table.get(RESULT_PREFIX + id)
    return stored === null ? undefined : decodeBuffered(stored.value)
  }

  /** Updates the index and the totals for a result that is added, replaced or removed. */
  #index(id: string, old: BufferedValue | undefined, value: BufferedValue | undefined): void {
    this.#size.value += (value ? 1 : 0) - (old ? 1 : 0)
    this.#bytes.value += (value ? sizeOf(id, value) : 0) - (old ? sizeOf(id, old) : 0)
    if (old?.time === value?.time) return
    if (old !== undefined) this.#table.set(DUE_PREFIX + encodeTimeKey(old.time) + id, null, 0)
    if (value === undefined) return
    this.#table.set(DUE_PREFIX + encodeTimeKey(value.time) + id, NO_BYTES, value.time)
    this.#minTime = Math.min(this.#minTime, value.time)
  }
}

function sizeOf(id: string, { prior, oldValue, newValue, headers, origin }: BufferedValue): number {
  const isSame = oldValue !== null && prior?.equals(oldValue) === true
  const values = (prior?.length ?? 0) + (isSame ? 0 : (oldValue?.length ?? 0)) + (newValue?.length ?? 0)
  const inHeaders = flattenHeaders(headers).reduce(
    (sum, [name, headerValue]) => sum + name.length + (headerValue?.length ?? 0),
    0,
  )
  // The times, the offset and the partition have 28 bytes.
  return 28 + id.length + values + origin.topic.length + inHeaders
}

export function suppressBuffer<K, V>(name: string, serdes: KeyValueSerdes<K, V>): StoreBuilder<SuppressBuffer<K, V>> {
  return {
    name,
    contents: contentsOf('suppression buffer', serdes),
    layout: 'suppress',
    topicConfigs: { 'cleanup.policy': 'compact' },
    create: (codecOf, log, table) => new SuppressBuffer(serdes, codecOf, log, table),
  }
}
