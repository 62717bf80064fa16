import type { ResponseBudget } from '@ottla/net'
import type { AssignedPartition } from './assigned-partition.ts'

/** Charges the fetched bytes of one consumer to a budget that it shares with others. */
export class BufferAccount {
  readonly #budget: ResponseBudget
  readonly #chargedBytes = new Map<AssignedPartition, number>()

  constructor(budget: ResponseBudget) {
    this.#budget = budget
  }

  update(partition: AssignedPartition): void {
    // An uncompressed batch is a view of the buffered bytes.
    this.#charge(partition, Math.max(partition.bufferedBytes, partition.openBatchBytes))
  }

  release(partition: AssignedPartition): void {
    this.#charge(partition, 0)
  }

  /**
   * Under pressure, discards what delaying responses cannot bound: the buffer of a paused partition, and a batch that
   * has grown by decompression. The records are fetched again.
   */
  trim(partition: AssignedPartition): void {
    const isDiscardable = partition.paused || partition.openBatchBytes > partition.bufferedBytes
    if (isDiscardable && this.#budget.isUnderPressure && this.#chargedBytes.has(partition)) partition.refetch()
  }

  /** Discards all buffers, because the owner of a closed consumer may keep it. */
  close(): void {
    for (const partition of this.#chargedBytes.keys()) partition.refetch()
  }

  #charge(partition: AssignedPartition, bytes: number): void {
    const before = this.#chargedBytes.get(partition) ?? 0
    if (bytes === 0) this.#chargedBytes.delete(partition)
    else this.#chargedBytes.set(partition, bytes)
    this.#budget.add(bytes - before)
  }
}
