/** The topics of a run as the clients know them. Only one client creates and deletes topics. Some names are reused. */
import type { SimRandom } from '@ottla/io-sim'
import type { PartitionRef } from '../history.ts'

export interface KnownTopic {
  readonly topic: string
  readonly topicId: string
  partitions: number
  /** True after somebody began to delete the topic. */
  isDeleting: boolean
  /** True when the deletion is certain, so that the name is free. */
  deleted: boolean
}

/** Every second name is reused, and every third topic may have a retention. */
const REUSE_EVERY = 2
const RETENTION_EVERY = 3

export class Topics {
  readonly all: KnownTopic[] = []
  #createdCount = 0

  get live(): KnownTopic[] {
    return this.all.filter(({ isDeleting }) => !isDeleting)
  }

  /** A new name, or the name of a deleted topic. */
  nextName(random: SimRandom): string {
    const free = this.#freeNames()
    return free.length > 0 && random.chance(0.7) ? random.pick(free) : `topic-${this.#createdCount++}`
  }

  isReused(topic: string): boolean {
    return topicNumber(topic) % REUSE_EVERY === 0
  }

  mayExpire(topic: string): boolean {
    return topicNumber(topic) % RETENTION_EVERY === RETENTION_EVERY - 1
  }

  isBeingDeleted(partition: PartitionRef): boolean {
    return this.all.some(({ topicId, isDeleting }) => isDeleting && topicId === partition.topicId)
  }

  /** A partition of any topic that nobody deletes. */
  pick(random: SimRandom): PartitionRef {
    const { topic, topicId, partitions } = random.pick(this.live)
    return { topic, topicId, partition: random.below(partitions) }
  }

  /** A partition of a topic that is being deleted or was deleted. null if there is none. */
  pickDeleted(random: SimRandom): PartitionRef | null {
    const isDeleting = this.all.filter((topic) => topic.isDeleting)
    if (isDeleting.length === 0) return null
    const { topic, topicId, partitions } = random.pick(isDeleting)
    return { topic, topicId, partition: random.below(partitions) }
  }

  partitions(): PartitionRef[] {
    return this.live.flatMap(({ topic, topicId, partitions }) =>
      Array.from({ length: partitions }, (_, partition) => ({ topic, topicId, partition })),
    )
  }

  #freeNames(): string[] {
    const names = new Set(this.all.map(({ topic }) => topic).filter((topic) => this.isReused(topic)))
    return [...names].filter((name) => this.all.every(({ topic, deleted }) => topic !== name || deleted))
  }
}

function topicNumber(topic: string): number {
  return Number(topic.slice('topic-'.length))
}
