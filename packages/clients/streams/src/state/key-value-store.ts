import type { RawRecord } from '../record.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import type { Changelog, Entry, StateStore, StoreBuilder, Stored, ValueAndTimestamp } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import { AFTER_ALL, type Table } from './table.ts'

/** The result of `put`. Only a versioned store has older values, and refuses those that are too old. */
export type PutResult = 'newest' | 'older' | 'refused'

/** The newest value of each key. */
export class KeyValueStore<K, V> implements StateStore {
  /** @internal */
  protected readonly table: Table
  /** @internal */
  protected readonly codec: StoreCodec<K, V>
  readonly #log: Changelog

  /** @internal */
  constructor(form: KeyValueSerdes<K, V>, codecOf: CodecOf, log: Changelog, table: Table) {
    this.table = table
    this.codec = codecOf(form)
    this.#log = log
  }

  /** A versioned store returns the value that the key had at the time `asOf`. Other stores ignore this time. */
  get(key: K, asOf?: number): ValueAndTimestamp<V> | null {
    const stored = this.getBytes(this.codec.encodeKey(key), asOf)
    return stored && this.codec.read(stored)
  }

  /** @internal */
  getBytes(key: Buffer, _asOf?: number): Stored | null {
    return this.table.get(key.toString('latin1'))
  }

  /** `value` null deletes the key. */
  put(key: K, value: V | null, timestamp: number): PutResult {
    const bytes = this.codec.encodeKey(key)
    const stored = this.codec.encodeValue(value)
    const result = this.set(bytes, stored, timestamp)
    this.#log(bytes, stored, timestamp)
    return result
  }

  /** @internal All keys with their values as bytes, in the order of the keys. */
  *entries(): Generator<Stored & { readonly key: Buffer }> {
    for (const { id, value, timestamp } of this.table.range('', AFTER_ALL)) {
      yield { key: Buffer.from(id, 'latin1'), value, timestamp }
    }
  }

  /** All keys with their values, in the order of the keys' bytes. */
  *all(): Generator<ValueAndTimestamp<V> & { readonly key: K }> {
    for (const entry of this.entries()) yield { key: this.codec.decodeKey(entry.key), ...this.codec.read(entry) }
  }

  /** @internal */
  lookUp(key: Buffer | null): Iterable<Entry> {
    if (key === null) return this.entries()
    const stored = this.getBytes(key)
    return stored === null ? [] : [{ key, value: stored.value, timestamp: stored.timestamp }]
  }

  /** @internal */
  restore({ key, value, timestamp }: RawRecord): void {
    if (key !== null) this.set(key, value, timestamp)
  }

  /** @internal */
  protected set(key: Buffer, value: Buffer | null, timestamp: number): PutResult {
    this.table.set(key.toString('latin1'), value, timestamp)
    return 'newest'
  }
}

/** Defines a state store for processors. It has a changelog topic, so its state survives a restart. */
export function keyValueStore<K, V>(name: string, form: KeyValueSerdes<K, V>): StoreBuilder<KeyValueStore<K, V>> {
  return {
    name,
    form: form as unknown as KeyValueSerdes<unknown, unknown>,
    restoreOnlyWrites: true,
    topicConfigs: { 'cleanup.policy': 'compact' },
    create: (codecOf, log, table) => new KeyValueStore(form, codecOf, log, table),
  }
}
