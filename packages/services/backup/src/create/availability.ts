import { type Kafka, partial, type TopicInfo, type TopicPartition } from '@ottla/client'
import { isUnavailable, LogTruncatedError } from '../source.ts'
import { partitionName } from '../work.ts'

/** Tracks the partitions that a run cannot read, so that they neither fail it nor delay each of its steps. */
export class Availability {
  readonly #kafka: Kafka
  /** The reasons, by partition name. */
  readonly #failures = new Map<string, string>()

  constructor(kafka: Kafka) {
    this.#kafka = kafka
  }

  failureOf(partition: TopicPartition): string | undefined {
    return this.#failures.get(partitionName(partition))
  }

  /** Keyed by partition name. Omits unavailable partitions. */
  async listOffsets(partitions: readonly TopicPartition[], position: 'start' | 'end'): Promise<Map<string, number>> {
    const available = partitions.filter((partition) => this.failureOf(partition) === undefined)
    if (available.length === 0) return new Map()
    const { succeeded, failed } = await partial(this.#kafka.admin().offsets.list(available, position))
    for (const [name, error] of failed) this.#recordFailure(name, error)
    return new Map(succeeded.map((found) => [partitionName(found), found.offset]))
  }

  /** Calls `read` unless the partition is unavailable. */
  async attempt(partition: TopicPartition, read: () => Promise<void>): Promise<void> {
    if (this.failureOf(partition) !== undefined) return
    // A broker or topic takes many partitions with it. Only the first ones wait for a leader.
    if (this.#failures.size > 0 && this.#kafka.engine.metadata.leader(partition.topic, partition.partition) === null) {
      this.#failures.set(partitionName(partition), 'LEADER_NOT_AVAILABLE')
      return
    }
    await read().catch((error: unknown) => this.#recordFailure(partitionName(partition), error))
  }

  /** Gives the failed partitions that now have a leader another chance. Returns true if there are any. */
  recover(topics: readonly TopicInfo[]): boolean {
    const failedCount = this.#failures.size
    for (const { name: topic, partitions } of topics) {
      for (const { index: partition, leader } of partitions) {
        if (leader >= 0) this.#failures.delete(partitionName({ topic, partition }))
      }
    }
    return this.#failures.size < failedCount
  }

  #recordFailure(name: string, error: unknown): void {
    if (error instanceof LogTruncatedError) this.#failures.set(name, 'truncated during the run')
    else if (isUnavailable(error)) this.#failures.set(name, error.code)
    else throw error
  }
}
