import { type Awaitable, after } from '../dsl/stream-steps.ts'
import type { RawRecord } from '../record.ts'
import type { StoreHistory } from '../runtime/table-history.ts'
import type { KeyValueSerdes } from '../serdes.ts'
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
import { KEY_UPPER_BOUND, prefixUpperBound, type Table } from './table.ts'

/** The result of `put`. Only a versioned store has older values, and rejects those that are too old. */
export type PutResult = 'newest' | 'older' | 'refused'

/** The latest value of each key. */
export class KeyValueStore<K, V> implements StateStore, CachingStore<V> {
  /** @internal */
  readonly cache: StoreCache | null
  /** @internal The timestamp of the newest tombstone that was restored. */
  restoredDeletionTime = -1
  /** @internal */
  protected readonly table: Table
  /** @internal */
  protected readonly codec: StoreCodec<K, V>
  readonly #log: Changelog
  /** Set while a stream joins this store. */
  #history: StoreHistory | null = null

  /** @internal */
  constructor(serdes: KeyValueSerdes<K, V>, codecOf: CodecOf, log: Changelog, table: Table, cache?: StoreCache) {
    this.cache = cache ?? null
    this.table = table
    this.codec = codecOf(serdes)
    this.#log = log
  }

  /** A versioned store returns the value that the key had at the time `asOf`. Other stores ignore this time. */
  get(key: K, asOf?: number): ValueAndTimestamp<V> | null {
    const stored = this.getById(this.codec.idOf(key), asOf)
    return stored && this.codec.read(stored)
  }

  /** @internal */
  getById(id: string, _asOf?: number): Stored | null {
    return this.table.get(id)
  }

  /** @internal From now on, the store logs every change itself, because the history is recovered from the changelog. */
  keepHistory(history: StoreHistory): void {
    this.#history = history
    if (this.cache !== null) this.cache.logsChanges = false
  }

  /** @internal Like `get`, but also finds the values that were replaced while the store was ahead of its stream. */
  getForJoin(key: K, asOf?: number): Awaitable<ValueAndTimestamp<V> | null> {
    if (this.#history === null || asOf === undefined) return this.get(key, asOf)
    const id = this.codec.idOf(key)
    const stored = this.table.get(id)
    if (stored !== null && stored.timestamp <= asOf) return this.codec.read(stored)
    return after(this.#history.find(id, asOf, stored), (found) => found && this.codec.read(found))
  }

  /** @internal Returns the value last forwarded downstream. The cache may hold a newer one. */
  getFlushed(key: K, asOf?: number): ValueAndTimestamp<V> | null {
    const pending = this.cache?.get(this.codec.idOf(key))
    return pending === undefined ? this.get(key, asOf) : pending.old && this.codec.read(pending.old)
  }

  /** `value` null deletes the key. */
  put(key: K, value: V | null, timestamp: number): PutResult {
    const bytes = this.codec.encodeKey(key)
    const stored = this.codec.encodeValue(value)
    if (this.#history !== null) {
      const id = bytes.toString('latin1')
      this.#logWithHistory(id, this.table.get(id), stored, timestamp)
    }
    const result = this.set(bytes, stored, timestamp)
    const isCached = this.cache?.replace(bytes.toString('latin1'), stored, timestamp) === true
    if (!isCached && this.#history === null) this.#log(bytes, stored, timestamp)
    return result
  }

  #logWithHistory(id: string, old: Stored | null, value: Buffer | null, timestamp: number): void {
    const headers = old === null ? undefined : this.#history!.replace(id, old, timestamp, value === null)
    this.#log(Buffer.from(id, 'latin1'), value, timestamp, headers)
  }

  /** @internal Throws StreamsError if the key could expose decrypted data. One that Kafka already stores cannot. */
  checkDerivedKey(key: K, inputKey: Buffer | null): void {
    this.codec.checkDerivedKey(key, (id) => id === inputKey?.toString('latin1') || this.getById(id) !== null)
  }

  /** @internal Like `put`, but buffers the change in the record cache, if there is one. */
  update(key: K, value: V | null, timestamp: number, cause: RecordContext): PutResult {
    if (this.cache === null) return this.put(key, value, timestamp)
    const id = this.codec.idOf(key)
    const stored = this.codec.encodeValue(value)
    const old = this.table.get(id)
    if (this.#history !== null) this.#logWithHistory(id, old, stored, timestamp)
    this.table.set(id, stored, timestamp)
    this.cache.put(id, old, stored, timestamp, cause)
    return 'newest'
  }

  /** @internal */
  flushed(key: Buffer, timestamp: number): { key: K; timestamp: number } {
    return { key: this.codec.decodeKey(key), timestamp }
  }

  /** @internal */
  decode(stored: Stored): V {
    return this.codec.read(stored).value
  }

  /** @internal All keys with their values as bytes, in the order of the keys. */
  *entries(): Generator<Stored & { readonly key: Buffer }> {
    for (const { id, value, timestamp } of this.table.range('', KEY_UPPER_BOUND)) {
      yield { key: Buffer.from(id, 'latin1'), value, timestamp }
    }
  }

  /** @internal The first keys whose bytes begin with those of `prefix`. `limit` must be positive. */
  keysWithPrefix(prefix: K, limit: number): K[] {
    const from = this.codec.idOf(prefix)
    const keys: K[] = []
    for (const { id } of this.table.range(from, prefixUpperBound(from))) {
      if (keys.push(this.codec.keyOf(id)) === limit) break
    }
    return keys
  }

  /** All keys with their values, in the order of the keys' bytes. */
  *all(): Generator<ValueAndTimestamp<V> & { readonly key: K }> {
    for (const entry of this.entries()) yield { key: this.codec.decodeKey(entry.key), ...this.codec.read(entry) }
  }

  /** @internal */
  lookUp(key: Buffer | null): Iterable<Entry> {
    if (key === null) return this.entries()
    const stored = this.getById(key.toString('latin1'))
    return stored === null ? [] : [{ key, value: stored.value, timestamp: stored.timestamp }]
  }

  /** @internal */
  restore({ key, value, timestamp }: RawRecord): void {
    if (value === null) this.restoredDeletionTime = Math.max(this.restoredDeletionTime, timestamp)
    if (key !== null) this.set(key, value, timestamp)
  }

  /** @internal */
  protected set(key: Buffer, value: Buffer | null, timestamp: number): PutResult {
    this.table.set(key.toString('latin1'), value, timestamp)
    return 'newest'
  }
}

/** Defines a state store for processors. It has a changelog topic, so its state survives a restart. */
export function keyValueStore<K, V>(name: string, serdes: KeyValueSerdes<K, V>): StoreBuilder<KeyValueStore<K, V>> {
  return {
    name,
    contents: contentsOf('key-value', serdes),
    serdes: serdes as unknown as KeyValueSerdes<unknown, unknown>,
    restoreOnlyWrites: true,
    topicConfigs: { 'cleanup.policy': 'compact' },
    create: (codecOf, log, table, cache) => new KeyValueStore(serdes, codecOf, log, table, cache),
  }
}
