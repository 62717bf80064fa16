/**
 * AssignReplicasToDirs (KIP-858): a broker reports the directory of each replica. A replica in a directory that is not
 * online leaves the ISR, and is not elected. Ottla's brokers add their log ends, for `compareLogs`.
 */
import type { Uuid } from '@ottla/base'
import {
  awaitsLogComparison,
  DIRECTORY_AWAITED,
  DIRECTORY_INCOMPLETE,
  DIRECTORY_UNVERIFIED,
  directoryOf,
  LEADER_NONE,
  type PartitionRegistration,
} from '@ottla/metadata'
import {
  type AssignReplicasToDirsRequest,
  type AssignReplicasToDirsResponse,
  createAssignReplicasToDirsResponse,
  createAssignReplicasToDirsResponseDirectoryData,
  createAssignReplicasToDirsResponsePartitionData,
  createAssignReplicasToDirsResponseTopicData,
  decodeReplicaCondition,
  decodeReplicaLogEnd,
  ErrorCode,
  type MetadataRecord,
  type ReplicaCondition,
  type ReplicaLogEnd,
} from '@ottla/protocol'
import { compareLogs, type ReportedLog } from '../partitions/log-comparison.ts'
import { isCandidate, type PartitionControl } from '../partitions/partitions.ts'
import type { ControllerState, TopicState } from '../state.ts'
import type { BrokerControl } from './brokers.ts'

interface Assignment {
  readonly brokerId: number
  readonly brokerEpoch: number
  readonly directory: Uuid
  /** null from Apache Kafka's brokers. */
  readonly logEnd: ReplicaLogEnd | null
  /** Why the replica is lost. null in other reports, and from Apache Kafka's brokers. */
  readonly condition: ReplicaCondition | null
}

/** The records of a decision in order, each with its reason. */
type Reasons = Map<MetadataRecord, string>

export class DirectoryControl {
  readonly #state: ControllerState
  readonly #partitions: PartitionControl
  readonly #brokers: BrokerControl
  /** By broker. Any change of the partition or of the controller discards the reports, so brokers repeat them. */
  readonly #reports = new WeakMap<PartitionRegistration, Map<number, Assignment & ReportedLog>>()

  constructor(state: ControllerState, partitions: PartitionControl, brokers: BrokerControl) {
    this.#state = state
    this.#partitions = partitions
    this.#brokers = brokers
  }

  /** Throws ControllerError if the broker is not registered with the epoch of the request. */
  assign(request: AssignReplicasToDirsRequest): {
    reasons: Reasons
    response: AssignReplicasToDirsResponse
  } {
    const { brokerId, brokerEpoch } = request
    this.#brokers.checkEpoch(brokerId, brokerEpoch)
    const reasons: Reasons = new Map()
    const directories = request.directories.map(({ id, topics }) => {
      const results = topics.map(({ topicId, partitions }) => {
        const responses = partitions.map(({ partitionIndex, unknownTags }) => {
          const [logEnd, condition] = [decodeReplicaLogEnd(unknownTags), decodeReplicaCondition(unknownTags)]
          const assignment = { brokerId, brokerEpoch, directory: id, logEnd, condition }
          const errorCode = this.#assign(assignment, topicId, partitionIndex, reasons)
          return createAssignReplicasToDirsResponsePartitionData({ partitionIndex, errorCode })
        })
        return createAssignReplicasToDirsResponseTopicData({ topicId, partitions: responses })
      })
      return createAssignReplicasToDirsResponseDirectoryData({ id, topics: results })
    })
    return { reasons, response: createAssignReplicasToDirsResponse({ directories }) }
  }

  /** Elects a leader from the reported log ends. Returns null if none can be elected yet. See `compareLogs`. */
  electByComparison(topic: TopicState, id: number, isForced: boolean): MetadataRecord | null {
    const partition = topic.partitions.get(id)!
    const reports = partition.replicas
      .flatMap((brokerId) => this.#reports.get(partition)?.get(brokerId) ?? [])
      .filter(
        ({ brokerId, brokerEpoch }) =>
          this.#state.isActive(brokerId) && this.#state.brokers.get(brokerId)!.epoch === brokerEpoch,
      )
      // Its empty log stands in for the real one, which counts as absent.
      .filter(({ directory }) => directory !== DIRECTORY_AWAITED)
    const result = compareLogs(partition, reports, isForced)
    if (result === null) return null
    const { leader, isClean } = result
    const winner = reports.find(({ brokerId }) => brokerId === leader)!
    if (!this.#isOnline(winner)) return null
    return this.#partitions.change(topic, id, {
      election: 'online',
      targetDirectories: new Map([[leader, winner.directory]]),
      ...(isClean ? { targetIsr: [leader] } : { longestReplica: leader }),
    })
  }

  /** 0 if the broker has reported none for the current state of the partition. */
  reportedEndOffset(partition: PartitionRegistration, brokerId: number): number {
    return this.#reports.get(partition)?.get(brokerId)?.endOffset ?? 0
  }

  #assign(assignment: Assignment, topicId: Uuid, id: number, reasons: Reasons): number {
    const topic = this.#state.topics.get(topicId)
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID
    const partition = topic.partitions.get(id)
    if (partition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    const { brokerId } = assignment
    if (!partition.replicas.includes(brokerId)) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    const change = this.#changeDirectory(assignment, topic, id)
    const election = change === null ? this.#addLogEnd(assignment, topic, id) : null
    if (change !== null) reasons.set(change, `the replica on broker ${brokerId} is ${this.#stateOf(assignment)}`)
    if (election !== null) reasons.set(election, 'the logs of the replicas were compared')
    return ErrorCode.NONE
  }

  #stateOf(assignment: Assignment): ReplicaCondition | 'online' {
    if (this.#isOnline(assignment)) return 'online'
    return [DIRECTORY_INCOMPLETE, DIRECTORY_AWAITED].includes(assignment.directory)
      ? 'rebuilding'
      : (assignment.condition ?? 'offline')
  }

  #changeDirectory(assignment: Assignment, topic: TopicState, id: number): MetadataRecord | null {
    const { brokerId, directory, logEnd } = assignment
    const partition = topic.partitions.get(id)!
    // If the directory has failed in the meantime, the replica in it is offline too.
    const isOnline = this.#isOnline(assignment)
    if (isOnline && logEnd !== null && this.#staysUnverified(partition, brokerId)) return null
    return this.#partitions.change(
      topic,
      id,
      {
        election: this.#partitions.allowedElection(topic, partition),
        targetDirectories: new Map([[brokerId, directory]]),
        targetIsr: isOnline ? partition.isr : partition.isr.filter((broker) => broker !== brokerId),
        uncleanShutdownReplicas: directory === DIRECTORY_INCOMPLETE ? [brokerId] : [],
      },
      isOnline ? {} : { remove: [brokerId] },
    )
  }

  #staysUnverified(partition: PartitionRegistration, brokerId: number): boolean {
    if (directoryOf(partition, brokerId) !== DIRECTORY_UNVERIFIED || !isCandidate(partition, brokerId)) return false
    // Without eligible leader replicas, the last member of an ISR stays in it through a restart.
    const hasRejoinedIsr =
      partition.isr.includes(brokerId) && (partition.leader !== LEADER_NONE || this.#state.isElrEnabled)
    return !hasRejoinedIsr
  }

  #addLogEnd(assignment: Assignment, topic: TopicState, id: number): MetadataRecord | null {
    const { brokerId, logEnd } = assignment
    const partition = topic.partitions.get(id)!
    if (logEnd?.currentLeaderEpoch !== partition.leaderEpoch || !awaitsLogComparison(partition)) return null
    const reports = this.#reports.get(partition) ?? new Map<number, Assignment & ReportedLog>()
    this.#reports.set(partition, reports.set(brokerId, { ...assignment, ...logEnd }))
    // A topic that prefers availability does not wait, but a stale replica must not win just by reporting first.
    const isForced =
      isCandidate(partition, brokerId) &&
      this.#state.isActive(brokerId) &&
      this.#partitions.allowsUncleanElection(topic)
    return this.electByComparison(topic, id, isForced)
  }

  #isOnline({ brokerId, directory }: Assignment): boolean {
    return this.#state.brokers.get(brokerId)?.directories.includes(directory) === true
  }
}
