/**
 * Consecutive metadata changes that a broker applies in one step. Creating or deleting a log takes several flushes, so
 * a broker that applied each change separately could fall behind the controller without bound.
 */
import {
  type ConfigResource,
  LEADER_RECOVERING,
  type MetadataDelta,
  type MetadataImage,
  TopicsDelta,
} from '@ottla/metadata'
import { BALANCER_MOVES_CONFIG } from '@ottla/protocol'

export class MetadataUpdate {
  /** The image before the changes. */
  readonly previousImage: MetadataImage
  readonly #changedConfigs: ConfigResource[] = []
  readonly #acceptsMore: boolean
  #image: MetadataImage
  #topics: TopicsDelta | null = null
  #hasClusterChanged = false

  constructor(delta: MetadataDelta, image: MetadataImage) {
    this.previousImage = delta.image
    this.#acceptsMore = !hasUncleanElection(delta)
    this.#image = image
    this.#add(delta)
  }

  /** The image after all changes. */
  get image(): MetadataImage {
    return this.#image
  }

  get topics(): TopicsDelta | null {
    return this.#topics
  }

  get changedConfigs(): readonly ConfigResource[] {
    return this.#changedConfigs
  }

  get hasClusterChanged(): boolean {
    return this.#hasClusterChanged
  }

  /**
   * Adds the next change, or returns false if it needs its own update. An unclean election is never merged, because
   * replicas detect lost records from the states directly before and after it.
   */
  tryMerge(delta: MetadataDelta, image: MetadataImage): boolean {
    if (!this.#acceptsMore || hasUncleanElection(delta)) return false
    this.#image = image
    this.#add(delta)
    return true
  }

  #add({ topics, configs, cluster }: MetadataDelta): void {
    if (topics !== null) {
      this.#topics ??= new TopicsDelta(topics.image)
      this.#topics.append(topics)
    }
    for (const { resource, changes } of configs?.changes.values() ?? []) {
      // A change of the broker defaults reconfigures every log, and this list changes with each batch of moves.
      if (changes.size === 1 && changes.has(BALANCER_MOVES_CONFIG)) continue
      this.#changedConfigs.push(resource)
    }
    if (cluster !== null) this.#hasClusterChanged = true
  }
}

function hasUncleanElection({ topics }: MetadataDelta): boolean {
  for (const { changedPartitions } of topics?.changedTopics.values() ?? []) {
    for (const { leaderRecoveryState } of changedPartitions.values()) {
      if (leaderRecoveryState === LEADER_RECOVERING) return true
    }
  }
  return false
}
