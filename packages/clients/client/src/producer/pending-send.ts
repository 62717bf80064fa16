import type { CompressionCodec } from '@ottla/protocol'

/** The partition and the offset of a stored record. */
export interface RecordMetadata {
  readonly topic: string
  readonly partition: number
  /** null if the broker does not return it: with `acks: 0`, and if it had already stored the record before a retry. */
  readonly offset: number | null
  /**
   * The time in ms when the broker stored the record, if the topic uses it (`message.timestamp.type=LogAppendTime`).
   * Otherwise null.
   */
  readonly appendTimeMs: number | null
  /** The first offset that the partition still has. null if the broker does not return it. */
  readonly logStartOffset: number | null
}

/** One call of `send`. Its records may be in different batches. */
export class PendingSend {
  readonly size: number
  readonly codec: CompressionCodec
  /** The time of the call on the monotonic clock. `deliveryTimeoutMs` counts from here. */
  readonly calledAt: number
  /** True if its records for one partition must stay in one batch. */
  readonly isAtomic: boolean
  readonly promise: Promise<RecordMetadata[]>
  /** If set, a record's error takes the place of its result, and the call never rejects. */
  readonly #reportsEach: boolean
  readonly #results: (RecordMetadata | Error)[] = []
  readonly #recordCounts: { failed: number } | undefined
  #unsettledCount: number
  #error: Error | null = null
  #resolve!: (results: RecordMetadata[]) => void
  #reject!: (error: Error) => void

  constructor(
    records: number,
    codec: CompressionCodec,
    calledAt: number,
    recordCounts?: { failed: number },
    isAtomic = false,
    reportsEach = false,
  ) {
    this.#reportsEach = reportsEach
    this.isAtomic = isAtomic
    this.#recordCounts = recordCounts
    this.calledAt = calledAt
    this.size = records
    this.codec = codec
    this.#unsettledCount = records
    // Results arrive partition by partition. Writes far beyond its end would turn an array into a hash table.
    if (records > 1) this.#results.length = records
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
  }

  stored(index: number, result: RecordMetadata): void {
    this.#settleRecord(index, result)
  }

  /** A record has failed. The call rejects when all its records are settled, so that none of them is stored later. */
  failed(index: number, error: Error): void {
    if (this.#recordCounts !== undefined) this.#recordCounts.failed++
    if (!this.#reportsEach) this.#error ??= error
    this.#settleRecord(index, error)
  }

  /** Fails a call of which no record has reached a batch. */
  failAll(error: Error): void {
    for (let index = 0; index < this.size; index++) this.failed(index, error)
  }

  /** Reports the error now, although the record may still be stored. */
  abandon(index: number, error: Error): void {
    if (this.#reportsEach) this.#settleRecord(index, error)
    else this.#reject(this.#error ?? error)
  }

  #settleRecord(index: number, result: RecordMetadata | Error): void {
    // An abandoned record keeps its error.
    if (this.#results[index] !== undefined) return
    this.#results[index] = result
    if (--this.#unsettledCount > 0) return
    if (this.#error === null) this.#resolve(this.#results as RecordMetadata[])
    else this.#reject(this.#error)
  }
}
