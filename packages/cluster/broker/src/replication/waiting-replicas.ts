/**
 * Lazy log loading. After a clean shutdown, a broker with many partitions serves clients before all logs are open. A
 * request opens the logs of its topics on demand, and the rest open in the background.
 */
import type { Uuid } from '@ottla/base'
import type { LocalPartition, PartitionRegistration } from '@ottla/metadata'

/** The number of logs opened per step. Metadata changes and other requests run between steps. */
const LOGS_PER_STEP = 16
const RECOVERED = 0

/**
 * True if a replica's log need not be open at registration. Opening detects corruption, which the controller must know
 * about before it chooses between replicas. Coordinators need their topics immediately.
 */
export function mayOpenLater(topic: string, registration: PartitionRegistration, brokerId: number): boolean {
  const { replicas, isr, elr, lastKnownElr, leaderRecoveryState } = registration
  if (topic.startsWith('_') || leaderRecoveryState !== RECOVERED || !replicas.includes(brokerId)) return false
  return replicas.length === 1 || ![isr, elr, lastKnownElr].some((ids) => ids.includes(brokerId))
}

export interface WaitingReplicasOptions {
  /** Runs the work while no metadata image is being applied, and resolves after it. Never rejects. */
  readonly runBetweenImages: (work: () => Promise<void>) => Promise<void>
  /** Opens the log, and gives the replica its role. */
  readonly open: (local: LocalPartition) => Promise<void>
}

export class WaitingReplicas {
  readonly #options: WaitingReplicasOptions
  readonly #byTopic = new Map<Uuid, Map<number, LocalPartition>>()
  /** The topics with a step in progress. The replicas of that step are neither waiting nor ready. */
  readonly #opening = new Map<Uuid, Promise<void>>()

  constructor(options: WaitingReplicasOptions) {
    this.#options = options
  }

  get isEmpty(): boolean {
    return this.#byTopic.size === 0 && this.#opening.size === 0
  }

  *all(): Generator<LocalPartition> {
    for (const partitions of this.#byTopic.values()) yield* partitions.values()
  }

  /** Adds a replica, or replaces its registration. */
  set(local: LocalPartition): void {
    const partitions = this.#byTopic.get(local.topicId) ?? new Map<number, LocalPartition>()
    this.#byTopic.set(local.topicId, partitions.set(local.partition, local))
  }

  /** Removes a replica. Returns it if it was waiting. */
  take(topicId: Uuid, index: number): LocalPartition | undefined {
    const partitions = this.#byTopic.get(topicId)
    const local = partitions?.get(index)
    partitions?.delete(index)
    if (partitions?.size === 0) this.#byTopic.delete(topicId)
    return local
  }

  /** Resolves when all logs of the topic are open. Returns undefined if they already are. */
  openTopic(topicId: Uuid): Promise<void> | undefined {
    if (this.#byTopic.has(topicId) && !this.#opening.has(topicId)) this.#opening.set(topicId, this.#openSteps(topicId))
    return this.#opening.get(topicId)
  }

  /** Opens one topic after the other, so that a long list does not delay the requests of other clients. */
  async openTopics(topicIds: Iterable<Uuid>): Promise<void> {
    for (const topicId of topicIds) await this.openTopic(topicId)
  }

  async openAll(): Promise<void> {
    await this.openTopics([...this.#opening.keys(), ...this.#byTopic.keys()])
  }

  /** Drops all waiting replicas at shutdown. Their logs remain cleanly closed. */
  clear(): void {
    this.#byTopic.clear()
  }

  async #openSteps(topicId: Uuid): Promise<void> {
    const { runBetweenImages, open } = this.#options
    while (this.#byTopic.has(topicId)) {
      await runBetweenImages(async () => {
        const step: Promise<void>[] = []
        for (const index of this.#byTopic.get(topicId)?.keys() ?? []) {
          if (step.push(open(this.take(topicId, index)!)) === LOGS_PER_STEP) break
        }
        for (const result of await Promise.allSettled(step)) {
          if (result.status === 'rejected') throw result.reason
        }
      })
    }
    this.#opening.delete(topicId)
  }
}
