import type { ConsumerRecord, RecordBatch } from '@ottla/client'

const MAX_PENDING_TIMES = 1000

/** Event times that each apply once all records before an offset are processed. */
class PendingTimes {
  #entries: { readonly offset: number; readonly time: number }[] = []

  add(offset: number, time: number): void {
    if (time <= (this.#entries.at(-1)?.time ?? -Infinity)) return
    if (this.#entries.length >= MAX_PENDING_TIMES) this.#entries = this.#entries.filter((_, index) => index % 2 === 0)
    this.#entries.push({ offset, time })
  }

  clear(): void {
    this.#entries = []
  }

  /** Returns the newest time that has become valid at `position`. */
  take(position: number): number | undefined {
    const reached = this.#entries.findLastIndex(({ offset }) => offset <= position)
    return this.#entries.splice(0, reached + 1).at(-1)?.time
  }
}

/** The fetched records of one partition that a task has not processed yet. */
export class RecordQueue {
  readonly topic: string
  readonly partition: number
  #batch: RecordBatch | null = null
  #position = 0
  /** The timestamp of `head`, computed lazily. */
  time: number | null = null
  /** True if a record was taken since the last commit. */
  isChanged = false
  /** Records from this offset on wait for a table. See `TableBarrier`. */
  offsetLimit: number = Infinity
  /** Records from this offset on wait if a table lacks their key. */
  missLimit: number = Infinity
  /** While this topic and all upstream of it are idle: the time of the last check, in multiples of the idle timeout. */
  idlePeriod: number | null = null
  readonly watermarks: PendingTimes = new PendingTimes()
  /** See `TaskWatermarks.ceilings`. */
  readonly ceilings: PendingTimes = new PendingTimes()
  /** The `SourceWriters.idsOf` for which the ceilings hold. */
  writerIds = ''
  /** The tables that this stream joins in time order. It never overtakes them. */
  mergedTables: readonly string[] = []
  #release: () => void = () => {}
  readonly #hasMatch: (key: Buffer) => boolean

  constructor(topic: string, partition: number, hasMatch: (key: Buffer) => boolean = () => true) {
    this.#hasMatch = hasMatch
    this.topic = topic
    this.partition = partition
  }

  /** The next record, or null if there is none. */
  get head(): ConsumerRecord | null {
    return this.#batch?.records[this.#position] ?? null
  }

  get isBlocked(): boolean {
    const { head } = this
    if (head === null) return false
    return (
      head.offset >= this.offsetLimit ||
      (head.offset >= this.missLimit && head.key !== null && !this.#hasMatch(head.key))
    )
  }

  /** Adds the next records. Resolves when they are processed, or when the consumer takes the rest back. */
  offer(batch: RecordBatch): Promise<void> {
    this.#batch = batch
    this.#position = 0
    this.time = null
    return new Promise((resolve) => {
      this.#release = resolve
    })
  }

  /** Returns the next record. It counts as processed. */
  take(): ConsumerRecord {
    const batch = this.#batch!
    const record = batch.records[this.#position++]!
    this.time = null
    this.isChanged = true
    if (this.#position === batch.records.length) this.close()
    return record
  }

  /** Returns unprocessed records to the consumer if the partition is revoked or the consumer stops. */
  releaseIfStale(): void {
    if (this.#batch?.isStale === true) this.close()
  }

  close(): void {
    const batch = this.#batch
    this.#batch = null
    if (batch !== null && this.#position > 0) batch.resolve(batch.records[this.#position - 1]!)
    this.#release()
  }
}
