import type { Serde } from '@ottla/client'
import type { MiniBatchOptions } from '../state/mini-batch.ts'
import type { StoreBuilder } from '../state/store.ts'
import type { IndexOptions } from '../state/versioned-index.ts'
import type { ConsumedOptions, LookupKey, Partitioner } from '../topology/topology.ts'
import type { Auxiliary } from './auxiliary-store.ts'

/** Names a step. `describe` and error messages use the name. Default: Java's generated names. */
export interface StepOptions {
  readonly name?: string
}

export interface KeyOptions<K> extends StepOptions {
  /** The serde of the new keys. Default: that of the `StreamsBuilder`, which is for strings. */
  readonly key?: Serde<K>
}

export interface ValueOptions<V> extends StepOptions {
  /** The serde of the new values. Default: that of the `StreamsBuilder`, which is JSON. */
  readonly value?: Serde<V>
}

export interface BatchOptions<V> extends ValueOptions<V> {
  /** The maximum number of records per call, up to 1000. Default: 32. */
  readonly maxBatchSize?: number
  /** The maximum number of concurrent calls across all tasks of a thread. Default: 1. */
  readonly concurrency?: number
  /** The time for one call, in ms. After it, its signal is aborted, and its records fail. Default: 10,000. */
  readonly timeoutMs?: number
}

export interface KeyValueOptions<K, V> extends KeyOptions<K>, ValueOptions<V> {}

export interface GlobalTableOptions extends StepOptions {
  /** The name of the store, for `KafkaStreams.store`. */
  readonly store?: string
}

/** Options for processors that the application has written. */
export interface ProcessorOptions {
  /** The stores to connect. A string names another step's store, for example the `store` of `count`. */
  readonly stores?: readonly (string | StoreBuilder)[]
  /**
   * @internal For a processor that directly follows a source and assigns the timestamps. Watermarks then follow the
   * forwarded records whose values pass this test, instead of the source.
   */
  readonly hasEventTime?: (value: unknown) => boolean
}

/** Options for steps that keep state. */
export interface StoreOptions<V> extends ValueOptions<V> {
  /**
   * The name of the store and of its changelog topic: `<application id>-<store>-changelog`. Without a name, the store
   * gets a number. If the application changes, another store can get this number, and would read the wrong data. So
   * choose a name before you run the application with real data.
   */
  readonly store?: string
  /**
   * With false, the store does not use the record cache, so downstream steps get each change immediately. This is
   * Java's `withCachingDisabled`. Default: true. A versioned table never uses the cache.
   */
  readonly caching?: boolean
  /** @internal For aggregations of a table. Deletes a group whose result is empty after a change. */
  readonly isEmpty?: (result: never) => boolean
  /**
   * @internal True if no later step can tell the two values apart. A stored table then ignores the update, and a
   * foreign-key join, which compares the values of the other table, does not notify the rows that refer to it.
   */
  readonly isUnchanged?: ((value: never, previous: never) => boolean) | undefined
  /** @internal Only for aggregations. */
  readonly auxiliary?: Auxiliary | undefined
  /** @internal See `StoreContents`. */
  readonly order?: 'required' | 'ignored' | undefined
  /**
   * @internal For `aggregate` over a stream, without windows or with time windows. Keys must be primitives, the
   * aggregator must not mutate its state, and no other step may read the store.
   */
  readonly miniBatch?: MiniBatchOptions | undefined
}

/** Options for results by window or session. */
export interface WindowStoreOptions<V> extends StoreOptions<V> {
  /**
   * How long the store keeps a window for queries, in ms. The time counts from the start of a window, or from the end
   * of a session, to that of the newest one. By default, the store discards a window when it is closed. A shorter time
   * than that is an error.
   */
  readonly retentionMs?: number
}

/** Options for tables. With `historyRetentionMs`, the table is versioned, and its store needs a name. */
export type TableOptions<V> = StoreOptions<V> &
  (
    | { readonly historyRetentionMs?: undefined }
    | {
        readonly store: string
        /**
         * How long old versions are retained, in ms. A stream record joins the version valid at its timestamp. Older
         * updates are dropped.
         */
        readonly historyRetentionMs: number
        /** @internal A value revokes earlier deletions with later timestamps, which may come from another clock. */
        readonly revokesTombstones?: boolean
        /** @internal Whether a value replaces a version with the same timestamp. By default, it always does. */
        readonly winsTie?: (value: V, stored: V) => boolean
        /** @internal Makes the table a `VersionedIndex`, which only a stream can join. */
        readonly index?: IndexOptions<V>
      }
  )

/** `key` and `value` are for topics that have no serdes of their own. */
export interface SourceOptions<K, V> extends KeyValueOptions<K, V>, ConsumedOptions<K, V> {}

/** `key` and `value` are for topics that have no serdes of their own. Default: those of the stream. */
export interface SinkOptions<K, V> extends KeyValueOptions<K, V> {
  /** Default: the key chooses the partition. */
  readonly partitioner?: Partitioner<K, V>
}

export interface RepartitionOptions<K, V> extends SinkOptions<K, V> {
  /** Default: the number of partitions before this step. */
  readonly numberOfPartitions?: number
  /**
   * @internal Sends only the records that belong to another partition through the topic, so the steps before and after
   * it share a task. Needs a `partitioner` that returns one partition.
   */
  readonly keepsLocalRecords?: boolean
}

export interface TableJoinOptions<V> extends ValueOptions<V> {
  /**
   * Buffers each record for this many ms of event time, so that late table updates apply. Requires a versioned table.
   */
  readonly gracePeriodMs?: number
  /** @internal With watermarks, the stream waits as for a versioned table, and joins only current values. */
  readonly awaitsTable?: boolean
  /**
   * @internal For a stream and a table that are captured from one database: returns the time of the record's
   * transaction, which selects the table's version. In ms, with a fraction.
   */
  readonly transactionTime?: ((value: never) => number) | undefined
  /** @internal Records from before this time join the current version, because the table has no history for them. */
  readonly firstVersionTime?: (() => number | Promise<number>) | undefined
  /**
   * For a versioned table: how long before its first version a row already matches, in ms. Use it if the table's
   * timestamps say when its rows were captured, which is after the events that refer to them. Default 0.
   */
  readonly backdateMs?: number | undefined
  /** @internal Receives the ms by which a record is older than the first version that it has joined. */
  readonly onBackdated?: ((ms: number) => void) | undefined
  /** @internal For a stream that is repartitioned with `keepsLocalRecords`. */
  readonly lookupKey?: LookupKey | undefined
  /** @internal Called for each record that an inner join omits, unless it is late. */
  readonly onUnmatched?: (() => void) | undefined
}

export type StreamJoinOptions<V> = StoreOptions<V> & {
  /** @internal Called for each record that an inner join omits, once its window has closed. This adds a store. */
  readonly onUnmatched?: ((side: 'left' | 'right') => void) | undefined
}

export interface PrintOptions<K, V> extends StepOptions {
  /** The line prefix. Default: the step's name. */
  readonly label?: string
  /** Returns the text for a record. Default: its key and its value. Objects are shown as JSON. */
  readonly mapper?: (key: K, value: V) => string
  /** Gets each line. Default: `console.log`. */
  readonly write?: (line: string) => unknown
}
