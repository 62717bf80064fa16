import { type Uuid, ZERO_UUID } from '@ottla/base'
import { ErrorCode, type MetadataResponse, type MetadataResponseTopic } from '@ottla/protocol'

export interface BrokerInfo {
  readonly id: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
}

export interface TopicInfo {
  readonly name: string
  /** The zero uuid if the cluster is too old for topic ids (before 2.8). */
  readonly id: Uuid
  readonly isInternal: boolean
  /** The partitions. Each one has its number as index. */
  readonly partitions: readonly PartitionInfo[]
}

export interface PartitionInfo {
  readonly index: number
  /** -1 if there is no leader. */
  readonly leader: number
  /** -1 if the broker does not return it. */
  readonly leaderEpoch: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly offline: readonly number[]
}

/** The new leader in a Produce or Fetch answer (KIP-951). */
export interface NamedLeader {
  readonly leaderId: number
  readonly leaderEpoch: number
}

/**
 * The client's copy of the cluster metadata: the brokers, and the topics in use. `TopicInfo` objects never change. So
 * if `topic` returns the same object again, the topic has not changed. The engine requests the metadata from the
 * brokers.
 */
export class Metadata {
  /** null before the first response. */
  clusterId: string | null = null
  /** -1 while it is unknown. */
  controllerId = -1
  readonly #brokers = new Map<number, BrokerInfo>()
  readonly #topics = new Map<string, KnownTopic>()
  readonly #namesById = new Map<Uuid, string>()
  readonly #listeners = new Set<() => void>()
  #round = 0

  get brokers(): ReadonlyMap<number, BrokerInfo> {
    return this.#brokers
  }

  /** Returns null if the topic is unknown. `Engine.topics` also requests unknown topics. */
  topic(name: string): TopicInfo | null {
    const known = this.#topics.get(name)
    if (known === undefined) return null
    known.usedInRound = this.#round
    return known.info
  }

  topicById(id: Uuid): TopicInfo | null {
    const name = this.#namesById.get(id)
    return name === undefined ? null : this.topic(name)
  }

  /** Returns the error of the last response about a topic. 0 if there was none. */
  topicError(name: string): number {
    return this.#topics.get(name)?.errorCode ?? ErrorCode.NONE
  }

  leader(topic: string, partition: number): PartitionInfo | null {
    const info = this.topic(topic)?.partitions[partition]
    return info === undefined || info.leader < 0 ? null : info
  }

  /** Calls `listener` after each change. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Returns the names of all topics in use. */
  names(): string[] {
    return [...this.#topics.keys()]
  }

  /** Forgets the topics that were not used since the call before the previous one. */
  dropUnused(): void {
    for (const [name, topic] of this.#topics) {
      if (topic.usedInRound >= this.#round - 1) continue
      this.#topics.delete(name)
      this.#namesById.delete(topic.info?.id ?? ZERO_UUID)
    }
    this.#round++
  }

  /** Adds the content of a response. */
  learn(response: MetadataResponse): void {
    this.clusterId = response.clusterId
    this.controllerId = response.controllerId
    this.#brokers.clear()
    for (const { nodeId, host, port, rack } of response.brokers)
      this.#brokers.set(nodeId, { id: nodeId, host, port, rack })
    for (const topic of response.topics) this.#learnTopic(topic)
    this.#changed()
  }

  /**
   * Adds the new leader from the response of a broker that has refused a request (KIP-951). Returns false if this
   * leader is not new. Then the caller must request the metadata.
   */
  learnLeader(
    topic: string,
    partition: number,
    named: NamedLeader,
    endpoints: readonly { nodeId: number; host: string; port: number; rack: string | null }[],
  ): boolean {
    const known = this.#topics.get(topic)
    const old = known?.info?.partitions[partition]
    if (known === undefined || old === undefined || named.leaderId < 0 || named.leaderEpoch <= old.leaderEpoch)
      return false
    for (const { nodeId, host, port, rack } of endpoints) this.#brokers.set(nodeId, { id: nodeId, host, port, rack })
    if (!this.#brokers.has(named.leaderId)) return false
    const info = known.info!
    const changed = { ...old, leader: named.leaderId, leaderEpoch: named.leaderEpoch }
    known.info = { ...info, partitions: info.partitions.with(partition, changed) }
    this.#changed()
    return true
  }

  /** Forgets the brokers, so that the next request goes to the configured addresses (KIP-1102). */
  forgetBrokers(): void {
    this.#brokers.clear()
    this.controllerId = -1
  }

  #learnTopic(topic: MetadataResponseTopic): void {
    const name = topic.name
    if (name === null) return
    const known = this.#topics.get(name)
    const old = known?.info ?? null
    const info = topic.errorCode === ErrorCode.NONE ? topicInfo(topic, old) : old
    // Remove the topic only if it does not exist any more. After other errors, for example without a leader, it still
    // exists.
    const gone = topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    const usedInRound = known?.usedInRound ?? this.#round
    if (old !== null && (gone || old.id !== info?.id)) this.#namesById.delete(old.id)
    this.#topics.set(name, { info: gone ? null : info, errorCode: topic.errorCode, usedInRound })
    if (!gone && info !== null && info.id !== ZERO_UUID) this.#namesById.set(info.id, name)
  }

  #changed(): void {
    for (const listener of this.#listeners) listener()
  }
}

interface KnownTopic {
  info: TopicInfo | null
  readonly errorCode: number
  /** The last round in which the topic was used. The metadata of unused topics is not requested again. */
  usedInRound: number
}

/**
 * Creates a TopicInfo. The broker may have older metadata than this client. So a leader with a later epoch in `old` is
 * kept.
 */
export function topicInfo(topic: MetadataResponseTopic, old: TopicInfo | null = null): TopicInfo {
  const partitions: PartitionInfo[] = []
  for (const partition of [...topic.partitions].sort((a, b) => a.partitionIndex - b.partitionIndex)) {
    const index = partition.partitionIndex
    const before = old !== null && old.id === topic.topicId ? old.partitions[index] : undefined
    if (before !== undefined && partition.leaderEpoch >= 0 && partition.leaderEpoch < before.leaderEpoch) {
      partitions[index] = before
      continue
    }
    partitions[index] = {
      index,
      leader: partition.leaderId,
      leaderEpoch: partition.leaderEpoch,
      replicas: partition.replicaNodes,
      isr: partition.isrNodes,
      offline: partition.offlineReplicas,
    }
  }
  return { name: topic.name!, id: topic.topicId, isInternal: topic.isInternal, partitions }
}
