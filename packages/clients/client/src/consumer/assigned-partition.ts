import { type Uuid, ZERO_UUID } from '@ottla/base'
import { batchLastOffset, batchLeaderEpoch, batchMagic, ErrorCode, lastOffsetOf, nextBatch } from '@ottla/protocol'
import { KafkaError } from '../errors.ts'
import { BatchReader, type Chunk } from './batch-reader.ts'
import type { OnOversizedBatch, StartOffset } from './options.ts'
import { PartitionProgress } from './partition-progress.ts'
import type { ConsumerRecord } from './record.ts'

/**
 * A partition that this consumer reads, with its fetch state and its fetched records. `progress` owns what the
 * application has done with them.
 *
 *     processed <= position <= fetchOffset
 *     │            │           └ the next Fetch begins here
 *     │            └ the next record for the user's code
 *     └ all records before this offset are processed, so it can be committed
 */
export class AssignedPartition {
  readonly topic: string
  readonly partition: number
  /** See `keyOf`. */
  readonly key: string
  readonly progress: PartitionProgress = new PartitionProgress(() => this.onChange?.(this))
  readonly #reader: BatchReader
  readonly #onOversizedBatch: OnOversizedBatch | null
  #chunks: Chunk[] = []
  #isChunkOpen = false
  /**
   * Records that the application did not process, for example because the partition was paused. They are redelivered.
   */
  #requeued: ConsumerRecord[] = []
  #bufferedBytes = 0
  /** The offset of the last corrupt batch, and how many times it was fetched. */
  #corruption = { offset: -1, times: 0 }
  #paused = false
  #postponed = false
  #isDeliverySuspended = false
  #isUnsubscribed = false

  /**
   * Called on changes to the position, the buffered records or the flags that suspend delivery. The fetcher relies
   * on it, because it does not visit unchanged partitions.
   */
  onChange: ((partition: AssignedPartition) => void) | null = null

  /** The requested start position, or null once it is resolved to an offset. */
  start: StartOffset | 'reset' | null
  /** The position that the broker has rejected as out of range, until the new one is known. Otherwise -1. */
  outOfRange = -1
  /** The id of the topic to which the offsets belong. The zero uuid while unknown. */
  topicId: Uuid = ZERO_UUID
  fetchOffset = -1
  /** The leader epoch of the last fetched batch, for log truncation detection (KIP-320). */
  fetchedEpoch = -1
  /** Increases whenever responses to earlier Fetch requests become obsolete for this partition. */
  fetchGeneration = 0
  /** The broker that was last chosen to fetch from. */
  sourceId = -1
  /** Backoff: the earliest monotonic time of the next fetch. */
  notBefore = 0
  /** The number of errors since the last successful request. */
  failures = 0
  /** True while the next record cannot be deserialized, because a service such as the schema registry is down. */
  hasSerdeOutage = false
  /** The last response was empty, so the next request may wait. */
  caughtUp = false
  /** The preferred read replica (KIP-392), valid until `preferredUntil`. */
  preferredReplica = -1
  preferredUntil = 0

  highWatermark = -1
  lastStableOffset = -1
  logStartOffset = -1
  /** The monotonic time of the last response that contained these three offsets. */
  offsetsUpdatedAt: number = -Infinity

  constructor(
    topic: string,
    partition: number,
    start: StartOffset | 'reset',
    checkCrcs: boolean,
    maxHeaders: number = Infinity,
    onOversizedBatch: OnOversizedBatch | null = null,
  ) {
    this.#onOversizedBatch = onOversizedBatch
    this.topic = topic
    this.partition = partition
    this.key = keyOf(topic, partition)
    this.#reader = new BatchReader(topic, partition, checkCrcs, maxHeaders)
    this.start = null
    this.seek(start)
  }

  get paused(): boolean {
    return this.#paused
  }

  set paused(paused: boolean) {
    this.#paused = paused
    this.onChange?.(this)
  }

  /** True while the next record of a retry topic must wait. */
  get postponed(): boolean {
    return this.#postponed
  }

  set postponed(postponed: boolean) {
    this.#postponed = postponed
    this.onChange?.(this)
  }

  /**
   * True while delivery is suspended: during revocation or shutdown, or while the application may still `seek` a newly
   * assigned partition.
   */
  get isDeliverySuspended(): boolean {
    return this.#isDeliverySuspended || this.#isUnsubscribed
  }

  set isDeliverySuspended(isDeliverySuspended: boolean) {
    this.#isDeliverySuspended = isDeliverySuspended
    this.onChange?.(this)
  }

  /** Suspends delivery from a change of subscription until the group revokes the partition, or the change is undone. */
  setUnsubscribed(isUnsubscribed: boolean): void {
    this.#isUnsubscribed = isUnsubscribed
    this.onChange?.(this)
  }

  /** The offset of the next record for the application. -1 while unknown. */
  get position(): number {
    if (this.start !== null) return -1
    return this.#requeued.length > 0 ? this.#requeued[0]!.offset : this.#reader.position
  }

  get bufferedBytes(): number {
    return this.#bufferedBytes
  }

  /** The first marker or aborted record that the latest `read` has skipped, or Infinity. */
  get firstSkippedOffset(): number {
    return this.#reader.firstSkippedOffset
  }

  get openBatchBytes(): number {
    return this.#reader.openBatchBytes
  }

  /** True if there may be records for the application. */
  get hasRecords(): boolean {
    return this.#chunks.length > 0 || this.#requeued.length > 0
  }

  get isDeliverable(): boolean {
    return this.hasRecords && !this.#paused && !this.#postponed && this.progress.canDeliver && !this.isDeliverySuspended
  }

  /** Repositions the partition, discarding fetched records and invalidating those in progress. */
  seek(start: StartOffset | 'reset', leaderEpoch = -1): void {
    this.progress.seek(typeof start === 'number' ? start : -1, leaderEpoch)
    this.hasSerdeOutage = false
    this.outOfRange = -1
    this.#postponed = false
    this.#requeued = []
    this.start = typeof start === 'number' ? null : start
    this.#fetchFrom(typeof start === 'number' ? start : null, leaderEpoch)
    this.onChange?.(this)
  }

  /** Fetches the records that have not been delivered again. Those in progress stay valid. */
  refetch(): void {
    const { position } = this
    this.#requeued = []
    this.#fetchFrom(position, -1)
    this.onChange?.(this)
  }

  /** Discards all fetched records and fetches from `offset` on, if it is known. */
  #fetchFrom(offset: number | null, leaderEpoch: number): void {
    this.fetchGeneration++
    this.caughtUp = false
    this.#chunks = []
    this.#reader.release()
    this.#isChunkOpen = false
    this.#bufferedBytes = 0
    this.fetchedEpoch = leaderEpoch
    if (offset === null) return
    this.fetchOffset = offset
    this.#reader.position = offset
    this.#reader.error = null
    this.#reader.exceedsLimit = false
  }

  /** Adds the records from a response. */
  add(chunk: Chunk): void {
    const { bytes } = chunk
    let last = -1
    let at = 0
    for (let size = nextBatch(bytes, 0); size > 0; size = nextBatch(bytes, at)) {
      last = at
      at += size
    }
    if (last < 0) throw this.#corruptionError('the fetch response contains no complete batch')
    const isLegacy = batchMagic(bytes, last) < 2
    this.fetchOffset = Math.max(
      this.fetchOffset,
      (isLegacy ? lastOffsetOf(bytes, last) : batchLastOffset(bytes, last)) + 1,
    )
    this.fetchedEpoch = isLegacy ? -1 : batchLeaderEpoch(bytes, last)
    this.#chunks.push(chunk)
    this.#bufferedBytes += bytes.length
    this.fetchGeneration++
    this.onChange?.(this)
  }

  /** Returns up to `limit` records, or none if only control or aborted records were fetched. Throws CORRUPT_MESSAGE. */
  read(limit: number): ConsumerRecord[] {
    try {
      return this.#read(limit)
    } finally {
      this.onChange?.(this)
    }
  }

  #read(limit: number): ConsumerRecord[] {
    this.#reader.firstSkippedOffset = Infinity
    if (this.#requeued.length > 0) return this.#requeued.splice(0, limit)
    const records: ConsumerRecord[] = []
    while (records.length < limit && this.#chunks.length > 0) {
      if (!this.#isChunkOpen) this.#reader.start(this.#chunks[0]!)
      this.#isChunkOpen = this.#reader.read(records, limit)
      if (this.#reader.exceedsLimit && this.#onOversizedBatch !== null) this.#skipBatch(this.#onOversizedBatch, records)
      if (this.#reader.error !== null) return this.#handleCorruption(records, this.#reader.error)
      if (!this.#isChunkOpen) this.#bufferedBytes -= this.#chunks.shift()!.bytes.length
      if (this.#reader.isListFull) break
    }
    return records
  }

  #skipBatch(report: OnOversizedBatch, precedingRecords: ConsumerRecord[]): void {
    const { position: offset, batchEnd: nextOffset, error } = this.#reader
    try {
      report({ topic: this.topic, partition: this.partition, offset, nextOffset, reason: error! })
    } catch (thrown) {
      // The reader has already passed these records, so the next run would skip them.
      this.#requeued = precedingRecords
      throw thrown
    }
    this.#reader.skipBatch()
    this.#isChunkOpen = true
  }

  /** Requeues unprocessed records for redelivery. */
  requeue(records: readonly ConsumerRecord[]): void {
    this.#requeued = [...records, ...this.#requeued]
    this.onChange?.(this)
  }

  /**
   * Returns the valid records before the corruption. The rest is refetched from the leader, in case it was corrupted in
   * transit. Throws if the corruption persists.
   */
  #handleCorruption(records: ConsumerRecord[], error: string): ConsumerRecord[] {
    if (records.length > 0) return records
    const failure = this.#reader.exceedsLimit ? this.#corruptionError(error) : this.countCorruptFetch(error)
    if (failure !== null) throw failure
    this.#fetchFrom(this.#reader.position, -1)
    this.preferredReplica = -1
    return records
  }

  /** Returns the error for the application once the same position has been corrupt too often, and otherwise null. */
  countCorruptFetch(reason: string): KafkaError | null {
    const offset = this.#reader.position
    const times = this.#corruption.offset === offset ? this.#corruption.times + 1 : 1
    this.#corruption = { offset, times }
    return times >= MAX_CORRUPT_FETCHES ? this.#corruptionError(reason) : null
  }

  #corruptionError(what: string): KafkaError {
    const { topic, partition } = this
    const at = this.#reader.position
    const advice = this.#reader.exceedsLimit
      ? `To skip the batch, seek to offset ${this.#reader.batchEnd} or set onOversizedBatch.`
      : 'The replica on this broker may be damaged. To skip these records, seek to an offset after them.'
    const message = `topic "${topic}" partition ${partition} cannot be read at offset ${at}: ${what}. ${advice}`
    return new KafkaError('CORRUPT_MESSAGE', message, { errorCode: ErrorCode.CORRUPT_MESSAGE, topic, partition })
  }
}

/** The maximum number of fetch attempts for a corrupt batch. */
export const MAX_CORRUPT_FETCHES = 3

export function keyOf(topic: string, partition: number): string {
  return `${topic}/${partition}`
}
