import type { ConsumerRecord, RecordBatch } from '@ottla/client'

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
  #release: () => void = () => {}

  constructor(topic: string, partition: number) {
    this.topic = topic
    this.partition = partition
  }

  /** The next record, or null if there is none. */
  get head(): ConsumerRecord | null {
    return this.#batch?.records[this.#position] ?? null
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
