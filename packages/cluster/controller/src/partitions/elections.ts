/**
 * Handles ElectLeaders, with which operators start elections, and AlterPartition, with which leaders report their ISRs.
 */

import type { Uuid } from '@ottla/base'
import {
  changedPartition,
  DIRECTORY_AWAITED,
  DIRECTORY_INCOMPLETE,
  DIRECTORY_UNVERIFIED,
  directoryOf,
  LEADER_NONE,
  LEADER_RECOVERED,
  LEADER_RECOVERING,
  type PartitionRegistration,
} from '@ottla/metadata'
import {
  type AlterPartitionRequest,
  type AlterPartitionRequestPartitionData,
  type AlterPartitionResponse,
  type AlterPartitionResponsePartitionData,
  createAlterPartitionResponse,
  createAlterPartitionResponsePartitionData,
  createAlterPartitionResponseTopicData,
  createElectLeadersResponse,
  createElectLeadersResponsePartitionResult,
  createElectLeadersResponseReplicaElectionResult,
  type ElectLeadersRequest,
  type ElectLeadersResponse,
  ErrorCode,
  type MetadataRecord,
} from '@ottla/protocol'
import type { BrokerControl } from '../brokers/brokers.ts'
import type { DirectoryControl } from '../brokers/directories.ts'
import type { ControllerState, TopicState } from '../state.ts'
import type { PartitionControl } from './partitions.ts'

const PREFERRED = 0
const UNCLEAN = 1
/** Limits the leader changes per operation, so that other requests are not delayed. */
export const MAX_BALANCED_PARTITIONS = 1000

export class ElectionControl {
  readonly #state: ControllerState
  readonly #partitions: PartitionControl
  readonly #brokers: BrokerControl
  readonly #directories: DirectoryControl

  constructor(
    state: ControllerState,
    partitions: PartitionControl,
    brokers: BrokerControl,
    directories: DirectoryControl,
  ) {
    this.#state = state
    this.#partitions = partitions
    this.#brokers = brokers
    this.#directories = directories
  }

  electLeaders(request: ElectLeadersRequest): { records: MetadataRecord[]; response: ElectLeadersResponse } {
    const records: MetadataRecord[] = []
    const { electionType } = request
    if (electionType !== PREFERRED && electionType !== UNCLEAN) {
      return { records, response: unknownElectionResponse(request) }
    }
    // If the request is for all partitions, the response omits those that need no election.
    const isForAllPartitions = request.topicPartitions === null
    const requested = request.topicPartitions ?? [...this.#state.topics.values()].map(allPartitionsOf)
    const replicaElectionResults = requested.map(({ topic, partitions }) => {
      const results = partitions.map((partition) => this.#elect(topic, partition, electionType, records))
      const partitionResult = results.filter(
        ({ errorCode }) => !isForAllPartitions || errorCode !== ErrorCode.ELECTION_NOT_NEEDED,
      )
      return createElectLeadersResponseReplicaElectionResult({ topic, partitionResult })
    })
    return { records, response: createElectLeadersResponse({ replicaElectionResults }) }
  }

  /** Moves leadership back to preferred replicas that are in sync. */
  balanceLeaders(): MetadataRecord[] {
    const records: MetadataRecord[] = []
    for (const topic of this.#state.topics.values()) {
      for (const id of topic.partitions.keys()) {
        if (records.length === MAX_BALANCED_PARTITIONS) return records
        this.#elect(topic.name, id, PREFERRED, records)
      }
    }
    return records
  }

  #elect(
    name: string,
    partitionId: number,
    type: number,
    records: MetadataRecord[],
  ): ReturnType<typeof createElectLeadersResponsePartitionResult> {
    const result = (errorCode: number, errorMessage: string | null) =>
      createElectLeadersResponsePartitionResult({ partitionId, errorCode, errorMessage })
    const topic = this.#state.topic(name)
    if (topic === undefined) return result(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `No such topic as ${name}`)
    const partition = topic.partitions.get(partitionId)
    if (partition === undefined) {
      return result(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `No such partition as ${name}-${partitionId}`)
    }
    const isElectionUnneeded =
      type === PREFERRED ? partition.leader === partition.replicas[0] : partition.leader !== LEADER_NONE
    if (isElectionUnneeded) {
      return result(ErrorCode.ELECTION_NOT_NEEDED, 'Leader election not needed for topic partition.')
    }
    const record =
      type === PREFERRED
        ? this.#partitions.change(topic, partitionId, { election: 'preferred' })
        : this.#electUnclean(topic, partitionId)
    const leader = record?.type === 'PartitionChangeRecord' ? record.record.leader : -2
    if (record === null || leader < 0 || (type === PREFERRED && leader !== partition.replicas[0])) {
      return type === PREFERRED
        ? result(ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE, 'The preferred leader was not available.')
        : result(ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE, 'Eligible topic partition leaders are not available.')
    }
    records.push(record)
    return result(ErrorCode.NONE, null)
  }

  /** Elects the running replica that is likely to lose the fewest records. An empty one is the last resort. */
  #electUnclean(topic: TopicState, id: number): MetadataRecord | null {
    return (
      this.#directories.electByComparison(topic, id, true) ??
      this.#electOffline(topic, id, DIRECTORY_UNVERIFIED) ??
      this.#partitions.change(topic, id, { election: 'unclean' }) ??
      this.#electOffline(topic, id, DIRECTORY_INCOMPLETE) ??
      this.#electOffline(topic, id, DIRECTORY_AWAITED)
    )
  }

  #electOffline(topic: TopicState, id: number, directory: Uuid): MetadataRecord | null {
    const partition = topic.partitions.get(id)!
    const endOffsetOf = (brokerId: number): number => this.#directories.reportedEndOffset(partition, brokerId)
    const [broker] = partition.replicas
      .filter((brokerId) => this.#state.isActive(brokerId) && directoryOf(partition, brokerId) === directory)
      .sort((a, b) => endOffsetOf(b) - endOffsetOf(a))
    if (broker === undefined) return null
    const targetDirectories = new Map([[broker, this.#partitions.defaultDirectory(broker)]])
    return this.#partitions.change(topic, id, { election: 'unclean', targetDirectories })
  }

  /** Throws ControllerError if the broker is not registered with the epoch of the request. */
  alterPartition(
    request: AlterPartitionRequest,
    version: number,
  ): { records: MetadataRecord[]; response: AlterPartitionResponse } {
    this.#brokers.checkEpoch(request.brokerId, request.brokerEpoch)
    const records: MetadataRecord[] = []
    const topics = request.topics.map(({ topicId, partitions }) => {
      const topic = this.#state.topics.get(topicId)
      const results = partitions.map((proposal) => this.#alter(request.brokerId, topic, proposal, version, records))
      return createAlterPartitionResponseTopicData({ topicId, partitions: results })
    })
    return { records, response: createAlterPartitionResponse({ topics }) }
  }

  #alter(
    sender: number,
    topic: TopicState | undefined,
    proposal: AlterPartitionRequestPartitionData,
    version: number,
    records: MetadataRecord[],
  ): AlterPartitionResponsePartitionData {
    const { partitionIndex } = proposal
    const refused = (errorCode: number) => createAlterPartitionResponsePartitionData({ partitionIndex, errorCode })
    if (topic === undefined) return refused(ErrorCode.UNKNOWN_TOPIC_ID)
    const partition = topic.partitions.get(partitionIndex)
    if (partition === undefined) return refused(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    const isr = version >= 3 ? proposal.newIsrWithEpochs.map(({ brokerId }) => brokerId) : proposal.newIsr
    const error = this.#validateIsrChange(sender, partition, proposal, isr, version)
    if (error !== ErrorCode.NONE) return refused(error)
    const record = this.#partitions.change(topic, partitionIndex, {
      election: this.#partitions.allowedElection(topic, partition),
      targetIsr: isr,
      targetLeaderRecoveryState: proposal.leaderRecoveryState,
    })
    if (record !== null) records.push(record)
    const after = record?.type === 'PartitionChangeRecord' ? changedPartition(partition, record.record) : partition
    // This ISR change completed a reassignment, which elected a new leader.
    if (after.leader !== partition.leader) return refused(ErrorCode.NEW_LEADER_ELECTED)
    return createAlterPartitionResponsePartitionData({
      partitionIndex,
      leaderId: after.leader,
      leaderEpoch: after.leaderEpoch,
      isr: [...after.isr],
      leaderRecoveryState: after.leaderRecoveryState,
      partitionEpoch: after.partitionEpoch,
    })
  }

  /** Validates an ISR change in Kafka's order, so that stale metadata is reported first. */
  #validateIsrChange(
    sender: number,
    partition: PartitionRegistration,
    proposal: AlterPartitionRequestPartitionData,
    isr: readonly number[],
    version: number,
  ): number {
    if (proposal.leaderEpoch > partition.leaderEpoch || proposal.partitionEpoch > partition.partitionEpoch) {
      return ErrorCode.NOT_CONTROLLER
    }
    if (proposal.leaderEpoch < partition.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH
    if (sender !== partition.leader) return ErrorCode.INVALID_REQUEST
    if (proposal.partitionEpoch < partition.partitionEpoch) return ErrorCode.INVALID_UPDATE_VERSION
    const isSubset = new Set(isr).size === isr.length && isr.every((broker) => partition.replicas.includes(broker))
    if (!isSubset || !isr.includes(partition.leader)) return ErrorCode.INVALID_REQUEST
    if (proposal.leaderRecoveryState === LEADER_RECOVERING) {
      if (isr.length > 1 || partition.leaderRecoveryState === LEADER_RECOVERED) return ErrorCode.INVALID_REQUEST
    }
    const epochs = new Map(proposal.newIsrWithEpochs.map(({ brokerId, brokerEpoch }) => [brokerId, brokerEpoch]))
    for (const broker of isr) {
      if (!this.#state.isActive(broker)) return ErrorCode.INELIGIBLE_REPLICA
      const epoch = version >= 3 ? (epochs.get(broker) ?? -1) : -1
      if (epoch !== -1 && epoch !== this.#state.brokers.get(broker)!.epoch) return ErrorCode.INELIGIBLE_REPLICA
    }
    return ErrorCode.NONE
  }
}

/** The response for an unknown type of election. It has the error once for the request and once for every partition. */
function unknownElectionResponse({ electionType, topicPartitions }: ElectLeadersRequest): ElectLeadersResponse {
  const refused = { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: `Unknown election type ${electionType}` }
  const replicaElectionResults = (topicPartitions ?? []).map(({ topic, partitions }) =>
    createElectLeadersResponseReplicaElectionResult({
      topic,
      partitionResult: partitions.map((partitionId) =>
        createElectLeadersResponsePartitionResult({ partitionId, ...refused }),
      ),
    }),
  )
  return createElectLeadersResponse({ errorCode: ErrorCode.INVALID_REQUEST, replicaElectionResults })
}

function allPartitionsOf(topic: TopicState): { topic: string; partitions: number[] } {
  return { topic: topic.name, partitions: [...topic.partitions.keys()] }
}
