import {
  awaitsCatchUp,
  directoryOf,
  isOnlineDirectory,
  LEADER_NONE,
  MetadataImage,
  type PartitionRegistration,
} from '@ottla/metadata'

type PartitionId = readonly [topic: string, partition: number]

/**
 * Tracks the replicas that have not rejoined their ISR since the broker was last fenced. A replica that falls behind
 * later does not count: under overload, that would withdraw every broker from its load balancer at once.
 */
export class ReplicaCatchUp {
  readonly #brokerId: number
  #image = MetadataImage.EMPTY
  #pending: readonly PartitionId[] = []
  #count = 0

  constructor(brokerId: number) {
    this.#brokerId = brokerId
  }

  /** The number of replicas that are catching up. It is cached per image, because probes need no authentication. */
  count(image: MetadataImage): number {
    if (image === this.#image) return this.#count
    const { cluster, topics } = image
    // Fencing replaces the registration, even if the broker was unfenced again between two calls.
    const mayHaveRejoined = cluster.broker(this.#brokerId) !== this.#image.cluster.broker(this.#brokerId)
    this.#image = image
    if (mayHaveRejoined) this.#pending = this.#outOfSyncReplicas()
    const registrationOf = ([topic, partition]: PartitionId) => topics.topic(topic)?.partitions.get(partition)
    this.#pending = this.#pending.filter((id) => this.#isOutOfSync(registrationOf(id)))
    this.#count = this.#pending.filter((id) => this.#canCatchUp(registrationOf(id)!)).length
    return this.#count
  }

  #outOfSyncReplicas(): PartitionId[] {
    const found: PartitionId[] = []
    for (const { name, partitions } of this.#image.topics.topicsById.values()) {
      for (const [partition, registration] of partitions) {
        if (this.#isOutOfSync(registration)) found.push([name, partition])
      }
    }
    return found
  }

  /** A partition does not yet depend on a replica that a reassignment is adding. */
  #isOutOfSync(registration: PartitionRegistration | undefined): boolean {
    if (registration === undefined) return false
    const { replicas, isr, addingReplicas } = registration
    const id = this.#brokerId
    return replicas.includes(id) && !isr.includes(id) && !addingReplicas.includes(id)
  }

  /** In a cold start, the only eligible leader may be a broker that is started only once this one is ready. */
  #canCatchUp(registration: PartitionRegistration): boolean {
    if (registration.leader === LEADER_NONE) return false
    const directory = directoryOf(registration, this.#brokerId)
    const onlineDirectories = this.#image.cluster.broker(this.#brokerId)?.directories ?? []
    return awaitsCatchUp(directory) || isOnlineDirectory(directory, onlineDirectories)
  }
}
