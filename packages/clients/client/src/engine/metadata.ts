import { type Uuid, ZERO_UUID } from '@ottla/base'
import { ErrorCode, type MetadataResponse, type MetadataResponseTopic } from '@ottla/protocol'
import { KafkaError } from '../errors.ts'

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
  /** Indexed by partition number. */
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

/** The new leader in a Produce or Fetch response (KIP-951). */
export interface LeaderHint {
  readonly leaderId: number
  readonly leaderEpoch: number
}

/** `leader`: only the leader of one partition has changed. A failover reports this once per partition. */
type MetadataChange = 'refresh' | 'leader'

/**
 * The client's copy of the cluster metadata: the brokers, and the topics in use. `TopicInfo` objects never change, so
 * if `topic` returns the same object again, the topic has not changed. The engine requests the metadata from the
 * brokers.
 */
export class Metadata {
  /** null before the first response. */
  clusterId: string | null = null
  /** -1 while unknown. */
  controllerId = -1
  readonly #brokers = new Map<number, BrokerInfo>()
  readonly #topics = new Map<string, KnownTopic>()
  readonly #namesById = new Map<Uuid, string>()
  readonly #listeners = new Set<(change: MetadataChange) => void>()
  #revision = 0
  #evictionCycle = 0

  /** Increases with each change. */
  get revision(): number {
    return this.#revision
  }

  get brokers(): ReadonlyMap<number, BrokerInfo> {
    return this.#brokers
  }

  /** Returns null if the topic is unknown. `Engine.topics` also requests unknown topics. */
  topic(name: string): TopicInfo | null {
    const known = this.#topics.get(name)
    if (known === undefined) return null
    known.lastUsedCycle = this.#evictionCycle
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
  onChange(listener: (change: MetadataChange) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Returns the names of all topics in use. */
  names(): string[] {
    return [...this.#topics.keys()]
  }

  /** Like `names`, without the topics that are missing or that the brokers have refused. */
  accessibleNames(): string[] {
    return this.names().filter((name) => this.topicError(name) === ErrorCode.NONE)
  }

  /** Evicts topics that were not used during the last two intervals between calls. */
  dropUnused(): void {
    for (const [name, topic] of this.#topics) {
      if (topic.lastUsedCycle >= this.#evictionCycle - 1) continue
      this.#topics.delete(name)
      this.#namesById.delete(topic.info?.id ?? ZERO_UUID)
    }
    this.#evictionCycle++
  }

  /** Merges a response. Returns `stale` if newer cached metadata was retained. */
  learn(response: MetadataResponse): 'current' | 'stale' {
    this.clusterId = response.clusterId
    this.controllerId = response.controllerId
    this.#brokers.clear()
    for (const { nodeId, host, port, rack } of response.brokers) {
      this.#brokers.set(nodeId, { id: nodeId, host, port, rack })
    }
    const stale = response.topics.filter((topic) => !this.#updateTopic(topic))
    this.#notifyListeners('refresh')
    return stale.length > 0 ? 'stale' : 'current'
  }

  /**
   * Adds the new leader from the response of a broker that has rejected a request (KIP-951). Returns false if this
   * leader is not new. Then the caller must request the metadata.
   */
  learnLeader(
    topic: string,
    partition: number,
    hint: LeaderHint,
    endpoints: readonly { nodeId: number; host: string; port: number; rack: string | null }[],
  ): boolean {
    const known = this.#topics.get(topic)
    const old = known?.info?.partitions[partition]
    if (known === undefined || old === undefined || hint.leaderId < 0 || hint.leaderEpoch <= old.leaderEpoch) {
      return false
    }
    for (const { nodeId, host, port, rack } of endpoints) this.#brokers.set(nodeId, { id: nodeId, host, port, rack })
    if (!this.#brokers.has(hint.leaderId)) return false
    const info = known.info!
    const changed = { ...old, leader: hint.leaderId, leaderEpoch: hint.leaderEpoch }
    known.info = { ...info, partitions: info.partitions.with(partition, changed) }
    known.lastKnown = known.info
    this.#notifyListeners('leader')
    return true
  }

  /** Discards the brokers, so that the next request goes to the configured addresses (KIP-1102). */
  forgetBrokers(): void {
    this.#brokers.clear()
    this.controllerId = -1
    this.#revision++
  }

  /** Returns false if the response is stale. */
  #updateTopic(topic: MetadataResponseTopic): boolean {
    const { name, topicId } = topic
    const errorCode = hasConsecutivePartitions(topic) ? topic.errorCode : ErrorCode.CORRUPT_MESSAGE
    if (name === null) return true
    const known = this.#topics.get(name) ?? {
      info: null,
      lastKnown: null,
      replaced: null,
      lastUsedCycle: this.#evictionCycle,
    }
    let { replaced } = known
    // Topic ids are unordered, so revert to the previous id only after several consecutive responses report it.
    if (replaced?.id === topicId && ++replaced.reports < REPORTS_TO_REVERT_ID) return false
    if (replaced !== null) replaced.reports = 0
    const { info: old, lastKnown: before, lastUsedCycle } = known
    // Remove the topic only if it does not exist any more. After other errors, for example without a leader, it still
    // exists.
    const isDeleted = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    const info = errorCode === ErrorCode.NONE ? topicInfo(topic, before) : isDeleted ? null : old
    if (info !== null && before !== null && before.id !== info.id && before.id !== ZERO_UUID) {
      replaced = { id: before.id, reports: 0 }
    }
    this.#indexById(name, old, info)
    const lastKnown = info ?? (before?.id === ZERO_UUID ? null : before)
    this.#topics.set(name, { info, lastKnown, replaced, errorCode, lastUsedCycle })
    if (info === null) return true
    return topic.partitions.every(
      (partition) => partition.leaderEpoch >= (info.partitions[partition.partitionIndex]?.leaderEpoch ?? -1),
    )
  }

  #indexById(name: string, old: TopicInfo | null, info: TopicInfo | null): void {
    if (old !== null && old.id !== info?.id) this.#namesById.delete(old.id)
    if (info !== null && info.id !== ZERO_UUID) this.#namesById.set(info.id, name)
  }

  #notifyListeners(change: MetadataChange): void {
    this.#revision++
    for (const listener of this.#listeners) listener(change)
  }
}

const REPORTS_TO_REVERT_ID = 3

interface KnownTopic {
  info: TopicInfo | null
  /** Like `info`, but it stays if the topic is reported as missing, because that report may be stale. */
  lastKnown: TopicInfo | null
  /** The id before the topic was recreated, and the number of responses in a row that still had it. */
  readonly replaced: { readonly id: Uuid; reports: number } | null
  readonly errorCode: number
  /** The last `dropUnused` interval in which the topic was used. Unused topics are no longer refreshed. */
  lastUsedCycle: number
}

/** Partition numbers index an array, so a single forged one could exhaust the heap. */
function hasConsecutivePartitions({ partitions }: MetadataResponseTopic): boolean {
  const indexes = Int32Array.from(partitions, ({ partitionIndex }) => partitionIndex).sort()
  return indexes.every((index, position) => index === position)
}

/**
 * Creates a TopicInfo. The broker may have older metadata than this client, so a leader with a later epoch in `old` is
 * kept, and so are partitions that the broker does not know yet. Throws a KafkaError if the response is malformed.
 */
export function topicInfo(topic: MetadataResponseTopic, old: TopicInfo | null = null): TopicInfo {
  if (!hasConsecutivePartitions(topic)) {
    throw new KafkaError(
      'CORRUPT_MESSAGE',
      `invalid metadata: the broker lists partitions of ${topic.name} that are not numbered consecutively from 0`,
    )
  }
  // Without ids, fewer partitions may also mean that the topic was recreated.
  const partitions = old?.id === topic.topicId && old.id !== ZERO_UUID ? [...old.partitions] : []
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
