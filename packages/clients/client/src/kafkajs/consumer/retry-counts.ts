import { maxOf } from '@ottla/base/arrays'

/**
 * Counts consecutive failures per partition, so that healthy partitions do not hide a poison message, and single
 * failures of many partitions do not add up to a crash.
 */
export class RetryCounts {
  readonly #byPartition = new Map<string, number>()
  /** Failures outside a batch, such as those of a fetch, since the last successful batch. */
  #otherFailures = 0
  /** The partitions that have failed since the last call of `take`. */
  #failed: string[] = []
  /** The partitions that shared the last backoff. KafkaJS waits once per fetch, however many of its batches fail. */
  readonly #round = new Set<string>()

  succeeded(partitionKey: string): void {
    this.#byPartition.delete(partitionKey)
    if (this.#round.has(partitionKey)) this.#round.clear()
    this.#otherFailures = 0
  }

  failed(partitionKey: string): void {
    this.#byPartition.set(partitionKey, (this.#byPartition.get(partitionKey) ?? 0) + 1)
    this.#failed.push(partitionKey)
  }

  /** Call once for each failure of the consumer. `retryCount` is 0 for a first failure. */
  take(): { retryCount: number; needsBackoff: boolean } {
    const failed = this.#failed
    this.#failed = []
    if (failed.length === 0) return { retryCount: this.#otherFailures++, needsBackoff: true }
    const needsBackoff = this.#round.size === 0 || failed.some((key) => this.#round.has(key))
    if (needsBackoff) this.#round.clear()
    for (const key of failed) this.#round.add(key)
    return { retryCount: maxOf(failed.map((key) => this.#byPartition.get(key) ?? 1)) - 1, needsBackoff }
  }
}
