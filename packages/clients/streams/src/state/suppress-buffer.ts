import { Heap } from '@ottla/base'
import type { Change } from '../dsl/table-steps.ts'
import type { RawRecord, StreamRecord } from '../record.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import { type BufferedValue, decodeBuffered, encodeBuffered, flattenHeaders } from './buffered-value.ts'
import type { Changelog, Serialized, StateStore, StoreBuilder } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import { KEY_UPPER_BOUND, type Table } from './table.ts'

interface Entry {
  readonly id: string
  readonly time: number
}

/** Java marks records in this format with a header. */
const VERSION_HEADERS = { v: Buffer.from([3]) }

/** The estimated heap overhead of a buffered result. */
const ENTRY_OVERHEAD_BYTES = 500

/** Buffers each key's latest result until it is due. Entries are in memory, as in Java, and mirrored in the table. */
export class SuppressBuffer<K, V> implements StateStore {
  readonly #values = new Map<string, BufferedValue>()
  /** May contain stale entries for deleted or rescheduled keys. */
  readonly #dueQueue = new Heap<Entry>((a, b) => a.time < b.time || (a.time === b.time && a.id < b.id))
  /** The size of all results, as Java counts it. */
  bytes = 0
  readonly #dirtyKeys = new Set<string>()
  readonly #codec: StoreCodec<K, V>
  readonly #log: Changelog
  readonly #table: Table
  #onMemoryChange: ((bytes: number) => void) | undefined

  constructor(serdes: KeyValueSerdes<K, V>, codecOf: CodecOf, log: Changelog, table: Table) {
    this.#table = table
    this.#codec = codecOf(serdes)
    this.#log = log
  }

  get size(): number {
    return this.#values.size
  }

  /** Buffers a result. It replaces an earlier result for the key, but keeps that result's due time. */
  put(time: number, { key, value: change, timestamp, headers, origin }: StreamRecord<K, Change<V>>): void {
    this.#codec.checkHeaders(headers)
    const id = this.#codec.encodeKey(key).toString('latin1')
    const oldValue = this.#codec.encodeValue(change.oldValue)
    const newValue = this.#codec.encodeValue(change.newValue)
    const waiting = this.#values.get(id)
    const prior = waiting === undefined ? oldValue : waiting.prior
    // Without the input record itself, which would need more memory than the result.
    const position = { topic: origin.topic, partition: origin.partition, offset: origin.offset }
    this.#set(id, { time: waiting?.time ?? time, timestamp, headers, origin: position, prior, oldValue, newValue })
    this.#dirtyKeys.add(id)
  }

  /** Removes results as long as `isDue` returns true for the time of the next one. The earliest comes first. */
  *takeWhile(isDue: (time: number) => boolean): Generator<StreamRecord<K, Change<V>>> {
    for (let next = this.#dueQueue.peek(); next !== undefined && isDue(next.time); next = this.#dueQueue.peek()) {
      this.#dueQueue.pop()
      const value = this.#values.get(next.id)
      if (value?.time !== next.time) continue
      this.#delete(next.id)
      this.#dirtyKeys.add(next.id)
      const { timestamp, headers, origin } = value
      const change = {
        newValue: this.#codec.decodeValue(value.newValue),
        oldValue: this.#codec.decodeValue(value.oldValue),
      }
      const key = this.#codec.decodeKey(Buffer.from(next.id, 'latin1'))
      yield { key, value: change, timestamp, headers, origin }
    }
  }

  /** Results buffered and emitted between two commits never write their value to the changelog. */
  flush(): void {
    for (const id of this.#dirtyKeys) {
      const value = this.#values.get(id)
      const key = Buffer.from(id, 'latin1')
      const bytes = value === undefined ? null : encodeBuffered(value)
      this.#table.set(id, bytes, 0)
      this.#log(key, bytes, null, bytes === null ? undefined : VERSION_HEADERS)
    }
    this.#dirtyKeys.clear()
  }

  reportMemoryTo(onChange: (bytes: number) => void): void {
    this.#onMemoryChange = onChange
  }

  load(): void {
    for (const { id, value } of this.#table.range('', KEY_UPPER_BOUND)) this.#set(id, decodeBuffered(value))
  }

  serializedIn({ key, value }: RawRecord): Serialized {
    const buffered = value && decodeBuffered(value)
    return { key, values: buffered === null ? [] : [buffered.prior, buffered.oldValue, buffered.newValue] }
  }

  restore({ key, value }: RawRecord): void {
    if (key === null) return
    const id = key.toString('latin1')
    this.#table.set(id, value, 0)
    if (value === null) this.#delete(id)
    else this.#set(id, decodeBuffered(Buffer.from(value)))
  }

  #set(id: string, value: BufferedValue): void {
    if (this.#values.get(id)?.time !== value.time) this.#dueQueue.push({ id, time: value.time })
    this.#delete(id)
    this.#values.set(id, value)
    const size = sizeOf(id, value)
    this.bytes += size
    this.#onMemoryChange?.(size + ENTRY_OVERHEAD_BYTES)
  }

  #delete(id: string): void {
    const old = this.#values.get(id)
    if (old === undefined) return
    const size = sizeOf(id, old)
    this.bytes -= size
    this.#onMemoryChange?.(-size - ENTRY_OVERHEAD_BYTES)
    this.#values.delete(id)
  }
}

function sizeOf(id: string, { prior, oldValue, newValue, headers, origin }: BufferedValue): number {
  const isSame = oldValue !== null && prior?.equals(oldValue) === true
  const values = (prior?.length ?? 0) + (isSame ? 0 : (oldValue?.length ?? 0)) + (newValue?.length ?? 0)
  const inHeaders = flattenHeaders(headers).reduce((sum, [name, one]) => sum + name.length + (one?.length ?? 0), 0)
  // The times, the offset and the partition have 28 bytes.
  return 28 + id.length + values + origin.topic.length + inHeaders
}

export function suppressBuffer<K, V>(name: string, serdes: KeyValueSerdes<K, V>): StoreBuilder<SuppressBuffer<K, V>> {
  return {
    name,
    topicConfigs: { 'cleanup.policy': 'compact' },
    create: (codecOf, log, table) => new SuppressBuffer(serdes, codecOf, log, table),
  }
}
