import type { Uuid } from '@ottla/base'
import type { PartitionChangeRecord, PartitionRecord, TopicRecord } from '@ottla/protocol'
import { createPartitionRecord, createTopicRecord } from '@ottla/protocol'
import { PersistentMap } from '../persistent-map.ts'
import { type ImageWriter, sortedById } from './writer.ts'

export const LEADER_NONE = -1

/** LeaderRecoveryState: the leader was elected uncleanly and has not finished recovering. */
export const LEADER_RECOVERED = 0
export const LEADER_RECOVERING = 1

export interface PartitionRegistration {
  readonly replicas: readonly number[]
  /** The log directory of each replica, by position. UNASSIGNED until the broker has reported it. */
  readonly directories: readonly Uuid[]
  readonly isr: readonly number[]
  readonly removingReplicas: readonly number[]
  readonly addingReplicas: readonly number[]
  /** Broker id, or LEADER_NONE. */
  readonly leader: number
  readonly leaderRecoveryState: number
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  /** Eligible leader replicas (KIP-966). */
  readonly elr: readonly number[]
  readonly lastKnownElr: readonly number[]
}

export interface TopicImage {
  readonly name: string
  readonly id: Uuid
  /** Sorted by partition id. */
  readonly partitions: ReadonlyMap<number, PartitionRegistration>
}

export class TopicsImage {
  static readonly EMPTY: TopicsImage = new TopicsImage(PersistentMap.empty(), PersistentMap.empty(), 0)
  readonly topicsById: PersistentMap<Uuid, TopicImage>
  readonly topicsByName: PersistentMap<string, TopicImage>
  readonly partitionCount: number

  constructor(
    topicsById: PersistentMap<Uuid, TopicImage>,
    topicsByName: PersistentMap<string, TopicImage>,
    partitionCount: number,
  ) {
    this.topicsById = topicsById
    this.topicsByName = topicsByName
    this.partitionCount = partitionCount
  }

  topic(name: string): TopicImage | undefined {
    return this.topicsByName.get(name)
  }

  topicById(id: Uuid): TopicImage | undefined {
    return this.topicsById.get(id)
  }

  partition(id: Uuid, partition: number): PartitionRegistration | undefined {
    return this.topicsById.get(id)?.partitions.get(partition)
  }

  /** Names, sorted by code units. */
  names(): string[] {
    return [...this.topicsByName.keys()].sort()
  }
}

/** The broker has not yet reported the directory of the replica. */
export const DIRECTORY_UNASSIGNED: Uuid = 'AAAAAAAAAAAAAAAAAAAAAQ'
/** The broker registered without directories. */
export const DIRECTORY_MIGRATING: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA'
/** The replica is offline. Ottla's brokers report this for a corrupt replica, or a full or slow disk. */
export const DIRECTORY_LOST: Uuid = 'AAAAAAAAAAAAAAAAAAAAAg'
/**
 * Only in Ottla: the replica has lost its records and has not copied them again yet. For Apache Kafka it is the id of a
 * directory that is offline. It reads as "ottla-incomplete" in the output of tools.
 */
export const DIRECTORY_INCOMPLETE: Uuid = 'ottla-incomplete-copyA'
/**
 * Only in Ottla: the replica's broker has crashed, so its log must be compared with another one before it may lead. It
 * can follow a leader meanwhile. For Apache Kafka this is the id of a directory that is offline.
 */
export const DIRECTORY_UNVERIFIED: Uuid = 'ottla-unverified-copyA'

/**
 * Only in Ottla: the replica's directory was removed from `log.dirs`, and may return with records that no other replica
 * has. Unlike an incomplete replica, it is waited for. For Apache Kafka this is the id of a directory that is offline.
 */
export const DIRECTORY_AWAITED: Uuid = 'ottla-awaited-logdir-A'

/** The log directory assigned to a broker's replica. */
export function directoryOf({ replicas, directories }: PartitionRegistration, brokerId: number): Uuid {
  return directories[replicas.indexOf(brokerId)] ?? DIRECTORY_MIGRATING
}

/** True if a replica in `directory` follows its leader, but must rejoin the ISR before it is online again. */
export function awaitsCatchUp(directory: Uuid): boolean {
  return directory === DIRECTORY_INCOMPLETE || directory === DIRECTORY_UNVERIFIED
}

/** True if the broker of this replica has reported it as lost or incomplete. */
export function isReportedOffline(partition: PartitionRegistration, brokerId: number): boolean {
  const directory = directoryOf(partition, brokerId)
  return directory === DIRECTORY_LOST || directory === DIRECTORY_INCOMPLETE
}

export function isReassigning({ addingReplicas, removingReplicas }: PartitionRegistration): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0
}

/** True if the partition has no leader, and the controller needs the log ends of its replicas to elect one. */
export function awaitsLogComparison(partition: PartitionRegistration): boolean {
  const { leader, isr, elr, lastKnownElr, directories } = partition
  if (leader !== LEADER_NONE) return false
  if (directories.includes(DIRECTORY_UNVERIFIED) || directories.includes(DIRECTORY_AWAITED)) return true
  if (isr.length > 0 || elr.length > 0) return false
  // After a quorum recovery, not even the last leader is known.
  return lastKnownElr.length === 0 || lastKnownElr.some((id) => isReportedOffline(partition, id))
}

/** True if a replica in `directory` may lead. `registered` are the online directories of its broker (KIP-858). */
export function isOnlineDirectory(directory: Uuid, registered: readonly Uuid[]): boolean {
  if (directory === DIRECTORY_LOST || awaitsCatchUp(directory)) return false
  if (directory === DIRECTORY_MIGRATING || directory === DIRECTORY_UNASSIGNED) return true
  return registered.length === 0 || registered.includes(directory)
}

/** In PartitionChangeRecord: the leader does not change. */
const NO_LEADER_CHANGE = -2
/** In PartitionChangeRecord: the recovery state does not change. */
const NO_RECOVERY_CHANGE = -1

export function partitionRegistrationOf(record: PartitionRecord): PartitionRegistration {
  return {
    replicas: record.replicas,
    // Records before metadata version 3.7-IV2 have no directories.
    directories:
      record.directories.length === record.replicas.length
        ? record.directories
        : record.replicas.map(() => DIRECTORY_MIGRATING),
    isr: record.isr,
    removingReplicas: record.removingReplicas,
    addingReplicas: record.addingReplicas,
    leader: record.leader,
    leaderRecoveryState: record.leaderRecoveryState,
    leaderEpoch: record.leaderEpoch,
    partitionEpoch: record.partitionEpoch,
    elr: record.eligibleLeaderReplicas ?? [],
    lastKnownElr: record.lastKnownElr ?? [],
  }
}

/**
 * Applies a change to a partition. Every change raises the partition epoch. A change with a leader also raises the
 * leader epoch.
 */
export function changedPartition(before: PartitionRegistration, record: PartitionChangeRecord): PartitionRegistration {
  const replicas = record.replicas ?? before.replicas
  const newLeader = record.leader !== NO_LEADER_CHANGE
  return {
    replicas,
    directories: record.directories ?? directoriesFor(replicas, before),
    isr: record.isr ?? before.isr,
    removingReplicas: record.removingReplicas ?? before.removingReplicas,
    addingReplicas: record.addingReplicas ?? before.addingReplicas,
    leader: newLeader ? record.leader : before.leader,
    leaderRecoveryState:
      record.leaderRecoveryState === NO_RECOVERY_CHANGE ? before.leaderRecoveryState : record.leaderRecoveryState,
    leaderEpoch: newLeader ? before.leaderEpoch + 1 : before.leaderEpoch,
    partitionEpoch: before.partitionEpoch + 1,
    elr: record.eligibleLeaderReplicas ?? before.elr,
    lastKnownElr: record.lastKnownElr ?? before.lastKnownElr,
  }
}

/** If a record has new replicas but no directories, each remaining replica keeps its directory. */
function directoriesFor(replicas: readonly number[], before: PartitionRegistration): readonly Uuid[] {
  if (replicas === before.replicas) return before.directories
  return replicas.map((broker) => before.directories[before.replicas.indexOf(broker)] ?? DIRECTORY_UNASSIGNED)
}

/** The metadata versions whose partition records have directories (3.7-IV2) and eligible leader replicas (4.0-IV1). */
const DIRECTORIES_SINCE = 17
export const ELR_SINCE = 23

export function partitionRecordOf(
  topicId: Uuid,
  partitionId: number,
  partition: PartitionRegistration,
  metadataVersion: number,
): PartitionRecord {
  const elr = metadataVersion >= ELR_SINCE && partition.elr.length > 0
  const lastKnownElr = metadataVersion >= ELR_SINCE && partition.lastKnownElr.length > 0
  return createPartitionRecord({
    partitionId,
    topicId,
    replicas: [...partition.replicas],
    isr: [...partition.isr],
    removingReplicas: [...partition.removingReplicas],
    addingReplicas: [...partition.addingReplicas],
    leader: partition.leader,
    leaderRecoveryState: partition.leaderRecoveryState,
    leaderEpoch: partition.leaderEpoch,
    partitionEpoch: partition.partitionEpoch,
    directories: metadataVersion >= DIRECTORIES_SINCE ? [...partition.directories] : [],
    eligibleLeaderReplicas: elr ? [...partition.elr] : null,
    lastKnownElr: lastKnownElr ? [...partition.lastKnownElr] : null,
  })
}

export function writeTopics(image: TopicsImage, writer: ImageWriter): void {
  for (const topic of image.topicsById.values()) {
    writer.write('TopicRecord', createTopicRecord({ name: topic.name, topicId: topic.id }))
    for (const [id, partition] of topic.partitions) {
      writer.write('PartitionRecord', partitionRecordOf(topic.id, id, partition, writer.metadataVersion))
    }
  }
}

export class TopicDelta {
  /** The topic before the changes. A new topic has no partitions here. */
  readonly image: TopicImage
  readonly changedPartitions: Map<number, PartitionRegistration> = new Map()

  constructor(image: TopicImage) {
    this.image = image
  }

  get name(): string {
    return this.image.name
  }

  get id(): Uuid {
    return this.image.id
  }

  /** The partition after the delta. */
  partition(id: number): PartitionRegistration | undefined {
    return this.changedPartitions.get(id) ?? this.image.partitions.get(id)
  }

  apply(): TopicImage {
    return { ...this.image, partitions: sortedById(this.image.partitions, this.changedPartitions) }
  }
}

/** A partition of this broker that changed. */
export interface LocalPartition {
  readonly topic: string
  readonly topicId: Uuid
  readonly partition: number
  readonly registration: PartitionRegistration
}

/** The partition changes of a delta that affect one broker. The lists are disjoint. */
export interface LocalChanges {
  /** Partitions that the broker no longer has, because the topic was deleted or the replica moved to another broker. */
  readonly deletes: readonly { readonly topic: string; readonly topicId: Uuid; readonly partition: number }[]
  /** Partitions that the broker leads and that changed: a new leader epoch, ISR, replicas or directories. */
  readonly leaders: readonly LocalPartition[]
  readonly followers: readonly LocalPartition[]
}

export class TopicsDelta {
  readonly image: TopicsImage
  readonly changedTopics: Map<Uuid, TopicDelta> = new Map()
  /** Topics of the image that were deleted. */
  readonly deletedTopicIds: Set<Uuid> = new Set()
  readonly createdTopicIds: Set<Uuid> = new Set()

  constructor(image: TopicsImage) {
    this.image = image
  }

  addTopic(record: TopicRecord): void {
    const existing = this.image.topicById(record.topicId)
    if (existing !== undefined) {
      // A snapshot also contains topics that the image already has.
      this.deletedTopicIds.delete(record.topicId)
      this.changedTopics.set(record.topicId, new TopicDelta(existing))
      return
    }
    this.createdTopicIds.add(record.topicId)
    this.changedTopics.set(
      record.topicId,
      new TopicDelta({ name: record.name, id: record.topicId, partitions: new Map() }),
    )
  }

  addPartition(record: PartitionRecord): void {
    const topic = this.#getOrCreateDelta(record.topicId)
    const registration = partitionRegistrationOf(record)
    // A snapshot contains every partition. Skip partitions that did not change.
    const before = topic.image.partitions.get(record.partitionId)
    if (before !== undefined && samePartition(before, registration)) topic.changedPartitions.delete(record.partitionId)
    else topic.changedPartitions.set(record.partitionId, registration)
  }

  changePartition(record: PartitionChangeRecord): void {
    const topic = this.#getOrCreateDelta(record.topicId)
    const before = topic.partition(record.partitionId)
    if (before === undefined) {
      throw new Error(`a metadata record changes partition ${topic.name}-${record.partitionId}, which does not exist`)
    }
    topic.changedPartitions.set(record.partitionId, changedPartition(before, record))
  }

  /** Returns the name of the topic. The caller also removes its configs. */
  removeTopic(id: Uuid): string {
    const { name } = this.#getOrCreateDelta(id)
    this.changedTopics.delete(id)
    if (!this.createdTopicIds.delete(id)) this.deletedTopicIds.add(id)
    return name
  }

  /**
   * Clears the eligible leader replicas and the last known leaders of one topic, or of all topics if the name is empty.
   */
  clearElr(topicName: string): void {
    const ids = topicName === '' ? this.image.topicsById.keys() : [this.image.topic(topicName)?.id]
    for (const id of [...ids, ...this.createdTopicIds]) {
      if (id === undefined || this.deletedTopicIds.has(id)) continue
      const topic = this.#getOrCreateDelta(id)
      if (topicName !== '' && topic.name !== topicName) continue
      for (const partition of new Set([...topic.image.partitions.keys(), ...topic.changedPartitions.keys()])) {
        const registration = topic.partition(partition)!
        if (registration.elr.length === 0 && registration.lastKnownElr.length === 0) continue
        topic.changedPartitions.set(partition, { ...registration, elr: [], lastKnownElr: [] })
      }
    }
  }

  finishSnapshot(): void {
    for (const id of this.image.topicsById.keys()) {
      if (!this.changedTopics.has(id)) this.deletedTopicIds.add(id)
    }
  }

  /** Adds the changes of the delta that directly follows this one. */
  append(next: TopicsDelta): void {
    for (const id of next.deletedTopicIds) this.removeTopic(id)
    for (const [id, { image, changedPartitions }] of next.changedTopics) {
      if (next.createdTopicIds.has(id)) {
        this.createdTopicIds.add(id)
        this.changedTopics.set(id, new TopicDelta(image))
      }
      const topic = this.#getOrCreateDelta(id)
      for (const [partition, registration] of changedPartitions) topic.changedPartitions.set(partition, registration)
    }
  }

  localChanges(brokerId: number): LocalChanges {
    const deletes: { topic: string; topicId: Uuid; partition: number }[] = []
    const leaders: LocalPartition[] = []
    const followers: LocalPartition[] = []
    for (const topicId of this.deletedTopicIds) {
      const { name, partitions } = this.image.topicById(topicId)!
      for (const [partition, { replicas }] of partitions) {
        if (replicas.includes(brokerId)) deletes.push({ topic: name, topicId, partition })
      }
    }
    for (const delta of this.changedTopics.values()) {
      for (const [partition, registration] of delta.changedPartitions) {
        const local = { topic: delta.name, topicId: delta.id, partition, registration }
        if (registration.leader === brokerId) {
          leaders.push(local)
        } else if (registration.replicas.includes(brokerId)) {
          followers.push(local)
        } else if (delta.image.partitions.get(partition)?.replicas.includes(brokerId) === true) {
          deletes.push({ topic: delta.name, topicId: delta.id, partition })
        }
      }
    }
    return { deletes, leaders, followers }
  }

  apply(): TopicsImage {
    let { topicsById, topicsByName, partitionCount } = this.image
    // Deletions come first, because a topic may be deleted and recreated with the same name.
    for (const id of this.deletedTopicIds) {
      const topic = topicsById.get(id)!
      partitionCount -= topic.partitions.size
      topicsById = topicsById.delete(id)
      topicsByName = topicsByName.delete(topic.name)
    }
    for (const [id, delta] of this.changedTopics) {
      if (delta.changedPartitions.size === 0 && topicsById.has(id)) continue
      const topic = delta.apply()
      partitionCount += topic.partitions.size - (topicsById.get(id)?.partitions.size ?? 0)
      topicsById = topicsById.set(id, topic)
      topicsByName = topicsByName.set(topic.name, topic)
    }
    return new TopicsImage(topicsById, topicsByName, partitionCount)
  }

  #getOrCreateDelta(id: Uuid): TopicDelta {
    let delta = this.changedTopics.get(id)
    if (delta === undefined) {
      const image = this.deletedTopicIds.has(id) ? undefined : this.image.topicById(id)
      if (image === undefined) throw new Error(`a metadata record changes topic ${id}, which does not exist`)
      delta = new TopicDelta(image)
      this.changedTopics.set(id, delta)
    }
    return delta
  }
}

function samePartition(a: PartitionRegistration, b: PartitionRegistration): boolean {
  const arraysEqual = (left: readonly unknown[], right: readonly unknown[]) =>
    left.length === right.length && left.every((value, index) => value === right[index])
  return (
    a.leader === b.leader &&
    a.leaderEpoch === b.leaderEpoch &&
    a.partitionEpoch === b.partitionEpoch &&
    a.leaderRecoveryState === b.leaderRecoveryState &&
    arraysEqual(a.replicas, b.replicas) &&
    arraysEqual(a.isr, b.isr) &&
    arraysEqual(a.directories, b.directories) &&
    arraysEqual(a.removingReplicas, b.removingReplicas) &&
    arraysEqual(a.addingReplicas, b.addingReplicas) &&
    arraysEqual(a.elr, b.elr) &&
    arraysEqual(a.lastKnownElr, b.lastKnownElr)
  )
}
