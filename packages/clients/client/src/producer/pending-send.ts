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

export interface RecordFailure {
  /** The position of the record in its call. */
  readonly index: number
  readonly error: Error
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
  /** If set, it receives the failures, and the call resolves without any results. */
  readonly #failures: RecordFailure[] | undefined
  readonly #results: RecordMetadata[] = []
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
    failures?: RecordFailure[],
  ) {
    this.#failures = failures
    this.isAtomic = isAtomic
    this.#recordCounts = recordCounts
    this.calledAt = calledAt
    this.size = records
    this.codec = codec
    this.#unsettledCount = records
    // Results arrive partition by partition. Writes far beyond its end would turn an array into a hash table.
    if (records > 1 && failures === undefined) this.#results.length = records
    this.promise = new Promise((resolve, reject) => {
      this.#resolve = resolve
      this.#reject = reject
    })
  }

  stored(index: number, result: RecordMetadata): void {
    if (this.#failures === undefined) this.#results[index] = result
    this.#settleRecord()
  }

  /** A record has failed. The call rejects when all its records are settled, so that none of them is stored later. */
  failed(index: number, error: Error): void {
    if (this.#recordCounts !== undefined) this.#recordCounts.failed++
    if (this.#failures === undefined) this.#error ??= error
    else this.#failures.push({ index, error })
    this.#settleRecord()
  }

  /** Fails a call of which no record has reached a batch. */
  failAll(error: Error): void {
    for (let index = 0; index < this.size; index++) this.failed(index, error)
  }

  /** Rejects the call now, although some of its records are not settled. */
  abandon(error: Error): void {
    this.#reject(this.#error ?? error)
  }

  #settleRecord(): void {
    if (--this.#unsettledCount > 0) return
    if (this.#error === null) this.#resolve(this.#results)
    else this.#reject(this.#error)
  }
}
