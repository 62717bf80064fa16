import {
  type ConsumerRecord,
  type Kafka,
  type PartitionRange,
  type ReadOptions,
  readRanges,
  type TopicPartition,
} from '@ottla/client'
import { RECORD_OVERHEAD_BYTES, sizeOfRecords } from './record-size.ts'

/** Beyond these limits, only the partitions that the merge is waiting for are read. */
const PAUSE_RECORDS = 100_000
const PAUSE_BYTES = 16 * 1024 * 1024
/** Reached only if one batch of each partition is too much. Records may then be emitted out of order. */
const MAX_RECORDS = 200_000
const MAX_BYTES = 64 * 1024 * 1024

const MIN_FETCH_BYTES = 16 * 1024
const MAX_FETCH_BYTES = 1024 * 1024

/** Keys, values and headers are views of a fetched or decompressed buffer, and keep all of it in memory. */
function retainedBytes(records: readonly ConsumerRecord[]): number {
  const buffers = new Set<ArrayBufferLike | undefined>()
  let last: ArrayBufferLike | undefined
  for (const { key, value, headers } of records) {
    const buffer = (value ?? key ?? Object.values(headers).flat().find(Boolean))?.buffer
    if (buffer !== last) buffers.add(buffer)
    last = buffer
  }
  let bytes = 0
  for (const buffer of buffers) bytes += buffer?.byteLength ?? 0
  return Math.max(bytes, sizeOfRecords(records) - records.length * RECORD_OVERHEAD_BYTES)
}

interface Queue {
  readonly to: number
  readonly batches: { readonly records: readonly ConsumerRecord[]; readonly bytes: number }[]
  /** The index of the next record in the first batch. */
  nextIndex: number
  isFullyFetched: boolean
}

/**
 * Merges the existing records of several partitions by timestamp. This lets the watermark advance evenly, which
 * keeps few windows open, and gives order-dependent aggregates the order in which the records were written.
 */
export class TimestampMerger {
  readonly #ranges: readonly PartitionRange[]
  readonly #queues: ReadonlyMap<string, Queue>
  #bufferedCount = 0
  /** The memory that the buffered batches retain. */
  bytes = 0

  constructor(ranges: readonly PartitionRange[]) {
    this.#ranges = ranges
    const nonEmpty = ranges.filter(({ from, to }) => to !== null && from < to)
    this.#queues = new Map(
      nonEmpty.map(
        ({ topic, partition, to }) =>
          [`${topic}/${partition}`, { to: to!, batches: [], nextIndex: 0, isFullyFetched: false }] as const,
      ),
    )
  }

  /** Like `readRanges`, except that a call of `each` may receive records of several partitions, or none. */
  async read(kafka: Kafka, each: Parameters<typeof readRanges>[2], options: ReadOptions): Promise<void> {
    await readRanges(kafka, this.#ranges, (records) => each(this.add(records)), {
      ...options,
      flowControl: this,
      // Every partition must fit in the buffer, and a paused partition keeps what it has fetched.
      maxBatchRecords: Math.ceil((MAX_RECORDS - PAUSE_RECORDS) / (this.#queues.size + 1)),
      maxPartitionFetchBytes: Math.max(
        MIN_FETCH_BYTES,
        Math.min(MAX_FETCH_BYTES, Math.floor(PAUSE_BYTES / this.#queues.size)),
      ),
    })
    await each(this.rest())
  }

  /** Buffers one partition's records, and returns those that can now be emitted. */
  add(records: readonly ConsumerRecord[]): ConsumerRecord[] {
    const last = records.at(-1)!
    const queue = this.#queueOf(last)
    const bytes = retainedBytes(records)
    queue.batches.push({ records, bytes })
    queue.isFullyFetched = last.offset >= queue.to - 1
    this.#bufferedCount += records.length
    this.bytes += bytes
    const ready: ConsumerRecord[] = []
    while (this.#bufferedCount > 0) {
      if (this.#allPartitionsReady()) this.#takeOldest(ready, Infinity)
      else if (this.#isOverfull) this.#takeOldest(ready, 1)
      else break
    }
    return ready
  }

  /** For `ReadOptions.flowControl`. */
  partitionsToPause(unfinished: readonly TopicPartition[]): TopicPartition[] {
    // A range that ends in a transaction marker has no last record.
    for (const queue of this.#queues.values()) queue.isFullyFetched = true
    for (const partition of unfinished) this.#queueOf(partition).isFullyFetched = false
    if ((this.#bufferedCount < PAUSE_RECORDS && this.bytes < PAUSE_BYTES) || this.#allPartitionsReady()) return []
    return unfinished.filter((partition) => this.#queueOf(partition).batches.length > 0)
  }

  /** Drains the buffer. */
  rest(): ConsumerRecord[] {
    const ready: ConsumerRecord[] = []
    while (this.#bufferedCount > 0) this.#takeOldest(ready, Infinity)
    return ready
  }

  get #isOverfull(): boolean {
    return this.#bufferedCount > MAX_RECORDS || this.bytes > MAX_BYTES
  }

  #queueOf({ topic, partition }: TopicPartition): Queue {
    return this.#queues.get(`${topic}/${partition}`)!
  }

  #allPartitionsReady(): boolean {
    for (const { isFullyFetched, batches } of this.#queues.values()) {
      if (!isFullyFetched && batches.length === 0) return false
    }
    return true
  }

  /** Moves the oldest record to `ready`, and those of its batch that follow it in the merge. Ties go by partition. */
  #takeOldest(ready: ConsumerRecord[], maxCount: number): void {
    let oldest: Queue | undefined
    let oldestTime = Infinity
    /** The first time at which another queue takes over. Timestamps are integers. */
    let endTime = Infinity
    for (const queue of this.#queues.values()) {
      const time = queue.batches[0]?.records[queue.nextIndex]!.timestamp ?? Infinity
      if (time < oldestTime) [oldest, endTime, oldestTime] = [queue, oldestTime, time]
      else endTime = Math.min(endTime, time + 1)
    }
    const queue = oldest!
    const { records, bytes } = queue.batches[0]!
    const endIndex = Math.min(records.length, queue.nextIndex + maxCount)
    do {
      ready.push(records[queue.nextIndex++]!)
      this.#bufferedCount--
    } while (queue.nextIndex < endIndex && records[queue.nextIndex]!.timestamp < endTime)
    if (queue.nextIndex < records.length) return
    this.bytes -= bytes
    queue.batches.shift()
    queue.nextIndex = 0
  }
}
