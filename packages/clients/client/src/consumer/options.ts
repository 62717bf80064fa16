import type { ResponseBudget } from '@ottla/net'
import { requireSync } from '../callbacks.ts'
import { KafkaError } from '../errors.ts'
import type { Topic } from '../topic.ts'
import type { AssignedPartition } from './assigned-partition.ts'
import type { ExactlyOnceOptions } from './exactly-once/options.ts'
import type { GroupOptions } from './group/options.ts'
import type { RewindGuard } from './group/rewind-guard.ts'
import type { ConsumerRecord } from './record.ts'
import type { RetryOptions } from './retry.ts'

/**
 * A start position: an offset, the first record, the next new record, or the first record since a time (ms since the
 * epoch).
 */
export type StartOffset = number | 'earliest' | 'latest' | { readonly timestamp: number }

/** A value of `autoOffsetReset`. A timestamp is in ms since the epoch. */
export type OffsetReset = 'earliest' | 'latest' | 'none' | { readonly timestamp: number }

/** Options for fetching records. They have Kafka's names, for example `fetchMinBytes` for `fetch.min.bytes`. */
export interface FetchOptions {
  /**
   * Where to start if there is no committed offset, or if its record is already deleted. With `none`, this is an error.
   * The default `latest` delivers only new records: partitions that are created while the consumer runs are read from
   * their start. A function chooses for each topic.
   */
  readonly autoOffsetReset?: OffsetReset | ((topic: string) => OffsetReset)
  /** `read_committed` omits records of aborted and open transactions. Default `read_uncommitted`. */
  readonly isolationLevel?: 'read_committed' | 'read_uncommitted'
  /**
   * The rack or zone of this process. If the cluster allows it, the consumer reads from a replica in the same rack
   * (KIP-392).
   */
  readonly clientRack?: string
  /** The broker waits until it has at least this number of bytes. Default 1. */
  readonly fetchMinBytes?: number
  /** The maximum time that the broker waits for `fetchMinBytes`, in ms. Default 500. */
  readonly fetchMaxWaitMs?: number
  /** The approximate maximum size of a response. Default 16 MiB. */
  readonly fetchMaxBytes?: number
  /** The approximate maximum size of one partition's part of a response. Default 1 MiB. */
  readonly maxPartitionFetchBytes?: number
  /**
   * The memory for fetched records that are not processed yet. When it is full, the consumer stops fetching. Default 64
   * MiB.
   */
  readonly bufferBytes?: number
  /** @internal Partitions without buffered records fetch even beyond `bufferBytes`, because others wait for them. */
  readonly fetchesWhenFull?: boolean
  /** @internal Long polls may exceed `fetchMaxWaitMs` while no records arrive. Only for a `fetchMinBytes` of 1. */
  readonly backsOffWhenIdle?: boolean
  /** @internal A memory limit that several consumers share. Unlike `bufferBytes`, it also bounds large batches. */
  readonly responseBudget?: ResponseBudget | null
  /** Verifies the checksum of every batch. Default true. */
  readonly checkCrcs?: boolean
  /** A record with more headers is an error. Default and maximum: 65,536. */
  readonly maxHeaders?: number
  /**
   * Called instead of failing with CORRUPT_MESSAGE when a batch exceeds the consumer's limits. The rest of the batch is
   * skipped. The limits are 100 MiB after decompression, 4 million records and headers, and `maxHeaders`. They keep a
   * small compressed batch from exhausting memory. Ottla's broker rejects such batches, but Apache Kafka stores them.
   * Without this option, the preceding records are delivered, the error names the offset to `seek` to, and `retry` does
   * not apply. A share consumer rejects the batch's records.
   */
  readonly onOversizedBatch?: OnOversizedBatch | null
  /**
   * Called when the position in a partition has become invalid, before any further record of it is delivered. Use it to
   * discard state that was derived from earlier records. It may call `seek`. It is not awaited. If it throws or
   * rejects, the consumer fails.
   */
  readonly onPositionReset?: ((reset: PositionReset) => void) | null
}

export interface PositionReset {
  readonly topic: string
  readonly partition: number
  /** The offset that the consumer would have read next. */
  readonly offset: number
  /**
   * - `truncated`: delivered records no longer exist (KIP-320). The consumer continues where the log diverges.
   * - `recreated`: the topic has a new id. The consumer continues at its start.
   * - `out-of-range`: the log does not contain the offset. The consumer follows `autoOffsetReset`.
   */
  readonly reason: 'truncated' | 'recreated' | 'out-of-range'
}

/** The records from `offset` to before `nextOffset` are skipped. */
export type OnOversizedBatch = (batch: {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly nextOffset: number
  readonly reason: string
}) => void

/** All settings, with defaults filled in. */
export interface FetchSettings extends Required<FetchOptions> {
  /** The lane of this consumer's connections. See `Channel`. */
  readonly lane: string
}

export function fetchSettingsOf(options: FetchOptions, lane: string): FetchSettings {
  return {
    lane,
    autoOffsetReset: options.autoOffsetReset ?? 'latest',
    isolationLevel: options.isolationLevel ?? 'read_uncommitted',
    clientRack: options.clientRack ?? '',
    fetchMinBytes: options.fetchMinBytes ?? 1,
    fetchMaxWaitMs: options.fetchMaxWaitMs ?? 500,
    fetchMaxBytes: options.fetchMaxBytes ?? 16 * 1024 * 1024,
    maxPartitionFetchBytes: options.maxPartitionFetchBytes ?? 1024 * 1024,
    bufferBytes: options.bufferBytes ?? 64 * 1024 * 1024,
    backsOffWhenIdle: options.backsOffWhenIdle ?? false,
    fetchesWhenFull: options.fetchesWhenFull ?? false,
    responseBudget: options.responseBudget ?? null,
    checkCrcs: options.checkCrcs ?? true,
    maxHeaders: options.maxHeaders ?? Infinity,
    onPositionReset: options.onPositionReset ?? null,
    onOversizedBatch: options.onOversizedBatch ?? null,
  }
}

export function resetPolicyOf({ autoOffsetReset }: FetchSettings, topic: string): OffsetReset {
  if (typeof autoOffsetReset !== 'function') return autoOffsetReset
  const reset = requireSync('autoOffsetReset', autoOffsetReset(topic))
  if (reset === 'earliest' || reset === 'latest' || reset === 'none' || Number.isInteger(reset?.timestamp)) return reset
  const message = `\`autoOffsetReset\` must return 'earliest', 'latest', 'none' or { timestamp } for topic "${topic}"`
  throw new KafkaError('INVALID_ARGUMENT', message, { topic })
}

/** A subscription: the name of a topic, a typed topic, or a pattern for names. Patterns need a group. */
export type Subscription = string | RegExp | Topic<unknown, unknown>

export function includesTopic(subscriptions: readonly Subscription[], topic: string): boolean {
  return subscriptions.some((subscription) =>
    subscription instanceof RegExp
      ? topic.search(subscription) >= 0
      : topic === (typeof subscription === 'string' ? subscription : subscription.name),
  )
}

/** The records of a subscription. */
export type RecordOf<S> = S extends Topic<infer K, infer V> ? ConsumerRecord<K, V> : ConsumerRecord

export interface ConsumerOptions<S extends Subscription = string> extends FetchOptions, GroupOptions {
  /** The topics to read, until `subscribe` replaces them. To read single partitions, use `assign` instead. */
  readonly topics?: readonly S[]
  /**
   * Lets the broker create missing topics, if its configuration allows that, and the consumer those of `retry`. Default
   * true.
   */
  readonly allowAutoTopicCreation?: boolean
  /**
   * The handling of records that cannot be read or whose handler fails. By default, `run` rejects, and the record
   * is redelivered next time. If you remove it or its `deadLetterTopic` while records wait for a retry or a redrive,
   * the consumer refuses to start and names the topics, and a running one logs an error every 5 min. `retry: {}`
   * finishes the waiting retries. The check sees only topics that the user may describe, so remove their ACLs last.
   * Likewise, let the retries of a typed topic finish before you remove it: a consumer that has only typed topics, and
   * no serde for a waiting record, moves it to the dead letter topic, or fails if there is none.
   */
  readonly retry?: RetryOptions
  /**
   * Commits the output of `run({ transform })`, any retry or dead letter record, and the offsets in one transaction. It
   * implies `read_committed`, and an `autoCommitIntervalMs` of 100 ms. Requires Apache Kafka 2.5 or later.
   */
  readonly exactlyOnce?: boolean | ExactlyOnceOptions
  /** When this signal aborts, the consumer stops, as after `stop`. */
  readonly signal?: AbortSignal
  /** @internal false if the owner of the consumer creates the spans, or if the records are not the application's. */
  readonly isTraced?: boolean
  /** @internal false skips the search for records in retry topics that the consumer no longer reads. */
  readonly checksRetryTopics?: boolean
  /** @internal Shared by successive consumers whose handlers commit through the latest one. */
  readonly rewindGuard?: RewindGuard
  /** @internal Called when the consumer has passed offsets without a record, such as a transaction marker. */
  readonly onSkipped?: (partition: AssignedPartition, firstOffset: number) => void
}
