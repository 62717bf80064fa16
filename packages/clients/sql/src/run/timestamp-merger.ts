import type { ConsumerRecord, TopicPartition } from '@ottla/client'
import type { PartitionRange } from '@ottla/client/internal'

/** Beyond these limits, only the partitions that the merge is waiting for are read. */
const PAUSE_RECORDS = 100_000
const PAUSE_BYTES = 16 * 1024 * 1024
/** Reached only if one batch of each partition is too much. Records may then be emitted out of order. */
const MAX_RECORDS = 200_000
const MAX_BYTES = 64 * 1024 * 1024

const bytesOf = ({ key, value }: ConsumerRecord): number => (key?.length ?? 0) + (value?.length ?? 0)

interface Queue {
  readonly to: number
  records: readonly ConsumerRecord[]
  /** The index of the next record. */
  nextIndex: number
  isFullyFetched: boolean
}

/**
 * Merges the existing records of several partitions by timestamp. This lets the watermark advance evenly, which
 * keeps few windows open, and gives order-dependent aggregates the order in which the records were written.
 */
export class TimestampMerger {
  readonly #queues: ReadonlyMap<string, Queue>
  #bufferedCount = 0
  /** The size of the buffered keys and values. */
  bytes = 0
  /** True once a record was emitted before all partitions could be compared. */
  hasOverflowed = false

  constructor(ranges: readonly PartitionRange[]) {
    const nonEmpty = ranges.filter(({ from, to }) => to !== null && from < to)
    this.#queues = new Map(
      nonEmpty.map(
        ({ topic, partition, to }) =>
          [`${topic}/${partition}`, { to: to!, records: [], nextIndex: 0, isFullyFetched: false }] as const,
      ),
    )
  }

  /** Buffers one partition's records, and returns those that can now be emitted. */
  add(records: readonly ConsumerRecord[]): ConsumerRecord[] {
    const last = records.at(-1)!
    const queue = this.#queueOf(last)
    queue.records = queue.records.slice(queue.nextIndex).concat(records)
    queue.nextIndex = 0
    queue.isFullyFetched = last.offset >= queue.to - 1
    this.#bufferedCount += records.length
    for (const record of records) this.bytes += bytesOf(record)
    const ready: ConsumerRecord[] = []
    while (this.#isOverfull || this.#allPartitionsReady()) {
      if (this.#isOverfull && !this.#allPartitionsReady()) this.hasOverflowed = true
      const next = this.#takeOldest()
      if (next === null) break
      ready.push(next)
    }
    return ready
  }

  /** A batch size with which every partition can be buffered. */
  get maxBatchRecords(): number {
    return Math.ceil((MAX_RECORDS - PAUSE_RECORDS) / (this.#queues.size + 1))
  }

  /** For `ReadOptions.flowControl`. */
  partitionsToPause(unfinished: readonly TopicPartition[]): TopicPartition[] {
    // A range that ends in a transaction marker has no last record.
    for (const queue of this.#queues.values()) queue.isFullyFetched = true
    for (const partition of unfinished) this.#queueOf(partition).isFullyFetched = false
    if ((this.#bufferedCount < PAUSE_RECORDS && this.bytes < PAUSE_BYTES) || this.#allPartitionsReady()) return []
    return unfinished.filter((partition) => this.#queueOf(partition).records.length > 0)
  }

  /** Drains the buffer. */
  rest(): ConsumerRecord[] {
    const ready: ConsumerRecord[] = []
    for (let next = this.#takeOldest(); next !== null; next = this.#takeOldest()) ready.push(next)
    return ready
  }

  get #isOverfull(): boolean {
    return this.#bufferedCount > MAX_RECORDS || this.bytes > MAX_BYTES
  }

  #queueOf({ topic, partition }: TopicPartition): Queue {
    return this.#queues.get(`${topic}/${partition}`)!
  }

  #allPartitionsReady(): boolean {
    for (const { isFullyFetched, nextIndex, records } of this.#queues.values())
      if (!isFullyFetched && nextIndex === records.length) return false
    return true
  }

  #takeOldest(): ConsumerRecord | null {
    let oldest: Queue | null = null
    for (const queue of this.#queues.values()) {
      const time = queue.records[queue.nextIndex]?.timestamp
      if (time !== undefined && (oldest === null || time < oldest.records[oldest.nextIndex]!.timestamp)) oldest = queue
    }
    if (oldest === null) return null
    this.#bufferedCount--
    const record = oldest.records[oldest.nextIndex++]!
    this.bytes -= bytesOf(record)
    // Otherwise every partition would retain its last decompressed batch until the query ends.
    if (oldest.nextIndex === oldest.records.length) {
      oldest.records = []
      oldest.nextIndex = 0
    }
    return record
  }
}
