import type { Batch } from '../batch.ts'
import type { ConsumerRecord } from '../record.ts'
import type { OffsetAndMetadata } from './group-offsets.ts'

type AnyBatch = Batch<ConsumerRecord<unknown, unknown>>

/**
 * The requeued records at which loops have exited. Skipping one would let a later commit cover a record that has
 * failed, so only a commit of the record itself shows that it was processed.
 */
export class InterruptedRecords {
  readonly #batches = new Map<ConsumerRecord, AnyBatch>()

  get isEmpty(): boolean {
    return this.#batches.size === 0
  }

  get records(): ConsumerRecord[] {
    return [...this.#batches.keys()]
  }

  /** Call once the record is requeued. */
  readonly add = (batch: AnyBatch, record: ConsumerRecord): void => {
    this.#batches.set(record, batch)
    this.skipCommitted([{ topic: batch.topic, partition: batch.partition, offset: batch.from.progress.committed }])
  }

  skipCommitted(commits: readonly (OffsetAndMetadata | null)[]): void {
    for (const [record, batch] of this.#batches) {
      const commit = commits.find((entry) => entry?.topic === record.topic && entry.partition === record.partition)
      if (batch.isInvalidated || batch.from.position !== record.offset) {
        this.#batches.delete(record)
      } else if (commit?.offset === record.offset + 1) {
        this.#batches.delete(record)
        batch.from.read(1)
        batch.resolve(record)
      }
    }
  }

  clear(): void {
    this.#batches.clear()
  }
}
