import { KafkaError } from '../errors.ts'
import type { LogIdentity } from '../log-position.ts'
import type { AssignedPartition } from './assigned-partition.ts'
import type { InFlightCount, StagedOutput } from './partition-progress.ts'
import type { ConsumerRecord } from './record.ts'

/** Records of one partition, in order. Until the batch is processed, no other batch of this partition is delivered. */
export interface RecordBatch<R extends ConsumerRecord<unknown, unknown> = ConsumerRecord> {
  readonly topic: string
  readonly partition: number
  /**
   * The log that these records were fetched from. Store it with any offset that you keep outside the cluster, because
   * a recreated topic or a restored cluster reuses offsets.
   */
  readonly log: LogIdentity
  readonly records: readonly R[]
  /** The offset after the last record of the partition that consumers can read. */
  readonly highWatermark: number
  /**
   * True if you should not process the rest of the records. The partition moves to another member, or your code has
   * called `seek`, `pause` or `stop`. Records that are not resolved are redelivered, here or to the other member.
   */
  readonly isStale: boolean
  /** Marks this record and all records before it as processed. The next commit includes them. */
  resolve(record: ConsumerRecord<unknown, unknown>): void
  /**
   * Signals that processing is still in progress. Without `resolve` or `touch`, the consumer leaves its group after
   * `maxPollIntervalMs`.
   */
  touch(): void
}

/** A delivered batch, with the state needed to requeue its unprocessed records. */
export class Batch<R extends ConsumerRecord<unknown, unknown>> implements RecordBatch<R> {
  readonly from: AssignedPartition
  readonly log: LogIdentity
  readonly records: readonly R[]
  /** The same records before deserialization. */
  readonly raw: readonly ConsumerRecord[]
  readonly highWatermark: number
  readonly #version: number
  readonly #lastOffset: number
  /**
   * The offset of the next batch. Markers of transactions and deleted records may be between the last record and this
   * offset.
   */
  readonly #nextOffset: number
  /** The offset of the last resolved record. -1 if there is none. */
  resolvedOffset = -1
  /** True if `isStale` has returned true. The caller may have omitted records then. */
  wasSeenStale = false

  constructor(from: AssignedPartition, log: LogIdentity, raw: readonly ConsumerRecord[], records: readonly R[]) {
    this.from = from
    this.log = log
    this.#version = from.progress.version
    this.#lastOffset = raw.at(-1)!.offset
    this.#nextOffset = Math.max(from.position, this.#lastOffset + 1)
    this.highWatermark = from.highWatermark
    this.raw = raw
    this.records = records
  }

  get topic(): string {
    return this.from.topic
  }

  get partition(): number {
    return this.from.partition
  }

  get isStale(): boolean {
    const isStale = this.isInvalidated || this.from.paused || this.from.isDeliverySuspended
    this.wasSeenStale ||= isStale
    return isStale
  }

  /** True after a seek or the partition's removal, when progress in this batch is irrelevant. */
  get isInvalidated(): boolean {
    return !this.from.progress.isCurrent(this.#version)
  }

  touch(): void {
    this.from.progress.touch()
  }

  resolve(record: ConsumerRecord<unknown, unknown>): void {
    const { offset } = record
    if (!(offset <= this.#lastOffset)) {
      throw new KafkaError('INVALID_ARGUMENT', '`batch.resolve` requires a record of this batch')
    }
    if (offset > this.resolvedOffset) this.resolvedOffset = offset
    this.from.progress.acknowledge(this.#version, record, this.#offsetAfter(offset))
  }

  /** For a record that may finish out of order. Returns the idempotent function that acknowledges it. */
  track(raw: ConsumerRecord, count: InFlightCount): () => void {
    return this.from.progress.track(raw, this.#offsetAfter(raw.offset), count)
  }

  stage(output: StagedOutput): void {
    this.from.progress.stage(this.#version, output)
  }

  #offsetAfter(offset: number): number {
    return offset === this.#lastOffset ? this.#nextOffset : offset + 1
  }
}
