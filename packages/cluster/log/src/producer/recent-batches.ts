import { NO_SEQUENCE } from '@ottla/protocol'

export interface ProducerBatch {
  readonly lastSequence: number
  readonly lastOffset: number
  readonly offsetDelta: number
  readonly timestamp: number
}

export const MAX_SEQUENCE = 0x7fffffff

/** Kafka's clients have at most this many batches in flight to a partition. */
const BATCHES_TO_RETAIN = 5
/** The fields of `ProducerBatch`, in the order of their declaration. */
const FIELDS_PER_BATCH = 4

/**
 * The last five batches of one producer in one partition. They are stored as a flat array of numbers: an object per
 * batch would live just long enough to be copied into V8's old generation, at every append.
 */
export class RecentBatches {
  readonly #fields: number[] = []

  get last(): ProducerBatch | null {
    return this.#fields.length === 0 ? null : this.#batchAt(this.#fields.length - FIELDS_PER_BATCH)
  }

  get lastSequence(): number {
    return this.#fields.at(-FIELDS_PER_BATCH) ?? NO_SEQUENCE
  }

  /** Oldest first. */
  all(): ProducerBatch[] {
    return Array.from({ length: this.#fields.length / FIELDS_PER_BATCH }, (_, i) => this.#batchAt(i * FIELDS_PER_BATCH))
  }

  add({ lastSequence, lastOffset, offsetDelta, timestamp }: ProducerBatch): void {
    const fields = this.#fields
    let at = fields.length
    if (at === BATCHES_TO_RETAIN * FIELDS_PER_BATCH) {
      at -= FIELDS_PER_BATCH
      for (let i = 0; i < at; i++) fields[i] = fields[i + FIELDS_PER_BATCH]!
    }
    fields[at] = lastSequence
    fields[at + 1] = lastOffset
    fields[at + 2] = offsetDelta
    fields[at + 3] = timestamp
  }

  find(firstSequence: number, lastSequence: number): ProducerBatch | null {
    for (let at = 0; at < this.#fields.length; at += FIELDS_PER_BATCH) {
      if (this.#fields[at] !== lastSequence) continue
      const batch = this.#batchAt(at)
      if (firstSequenceOf(batch) === firstSequence) return batch
    }
    return null
  }

  removeBelow(offset: number): void {
    while (this.#fields.length > 0 && this.#batchAt(0).lastOffset < offset) this.#fields.splice(0, FIELDS_PER_BATCH)
  }

  clear(): void {
    this.#fields.length = 0
  }

  #batchAt(index: number): ProducerBatch {
    const [lastSequence, lastOffset, offsetDelta, timestamp] = this.#fields.slice(index, index + FIELDS_PER_BATCH)
    return { lastSequence: lastSequence!, lastOffset: lastOffset!, offsetDelta: offsetDelta!, timestamp: timestamp! }
  }
}

/** If the sequence numbers wrapped inside the batch, the first one is larger than the last one. */
function firstSequenceOf(batch: ProducerBatch): number {
  const first = batch.lastSequence - batch.offsetDelta
  return first >= 0 ? first : first + MAX_SEQUENCE + 1
}
