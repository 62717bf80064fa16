import type { RecordHeaders } from '@ottla/client'
import type { RawRecord } from '../record.ts'
import { formatOf, type KeyValueSerdes } from '../serdes.ts'
import type { Watermark } from '../watermarks/watermark.ts'
import type { Window } from '../windows.ts'
import type { StoreCache } from './record-cache.ts'
import type { CodecOf } from './store-codec.ts'
import type { Table } from './table.ts'

export interface StateStore {
  /** @internal Applies a record of the changelog. */
  restore(record: RawRecord): void
  /** @internal Locates the serialized key and values in a changelog record. By default they start at byte 0. */
  serializedIn?(record: RawRecord): Serialized
  /** @internal Writes changes to the changelog that it has not written yet. Called before each commit. */
  flush?(): void
  /**
   * @internal Returns the entries of one key, or with null those of all keys. Only a store that queries can read has
   * this function.
   */
  lookUp?(key: Buffer | null): Iterable<Entry>
}

/** Buffers that start with serde output, possibly followed by other data. */
export interface Serialized {
  readonly key: Buffer | null
  readonly values: readonly (Buffer | null)[]
}

/** Receives each change of a store. A null value deletes the key. `timestamp` null is the current time. */
export type Changelog = (key: Buffer, value: Buffer | null, timestamp: number | null, headers?: RecordHeaders) => void

/** What the bytes of a changelog mean. The manifest records it, so the texts must not change. */
export interface StoreContents {
  readonly kind: string
  readonly keyFormat: string
  readonly valueFormat: string
  /** Whether the order of a key's records matters. By default it does if the application's own function keeps it. */
  readonly order?: 'required' | 'ignored' | undefined
  /** True if earlier releases ran the same step without this store, which then starts empty. */
  readonly mayBeMissing?: boolean
}

export function contentsOf<K, V>(kind: string, { key, value }: KeyValueSerdes<K, V>): StoreContents {
  return { kind, keyFormat: formatOf(key, 'key'), valueFormat: formatOf(value, 'value') }
}

export interface StoreBuilder<S extends StateStore = StateStore> {
  readonly name: string
  /** A type-level marker with no runtime value. */
  readonly '~store'?: S
  /** @internal */
  readonly contents: StoreContents
  /** @internal Set if queries can read the store. */
  readonly serdes?: KeyValueSerdes<unknown, unknown>
  /** @internal True if the store has a value for each key and window. */
  readonly hasWindows?: boolean
  /** @internal Identifies the key encoding. A persisted table with another layout is rebuilt from the changelog. */
  readonly layout?: string
  /** @internal True if `restore` never reads the table. Then an empty table on disk can be filled much faster. */
  readonly restoreOnlyWrites?: boolean
  /** @internal True if the changes of the store wait in the record cache. */
  readonly isCached?: boolean
  /** @internal */
  readonly isVersioned?: boolean
  /** @internal The configuration of the changelog topic. */
  readonly topicConfigs: Readonly<Record<string, string>>
  /** @internal `table` keeps the state, in memory or on disk. */
  create(codecOf: CodecOf, log: Changelog, table: Table, cache?: StoreCache, watermark?: Watermark): S
}

/** A value with the time of the newest record that it contains. */
export interface ValueAndTimestamp<V> {
  readonly value: V
  readonly timestamp: number
}

export interface Stored {
  readonly value: Buffer
  readonly timestamp: number
}

/** A value with its key, as queries read it. */
export interface Entry extends Stored {
  readonly key: Buffer
  /** Only in stores of windows and sessions. */
  readonly window?: Window
}
