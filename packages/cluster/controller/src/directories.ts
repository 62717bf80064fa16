/**
 * AssignReplicasToDirs (KIP-858): a broker reports the directory of each replica. A replica in a directory that is not
 * online leaves the ISR, and is not elected.
 */
import type { Uuid } from '@ottla/base'
import { DIRECTORY_INCOMPLETE, directoryOf, type PartitionRegistration } from '@ottla/metadata'
import {
  type AssignReplicasToDirsRequest,
  type AssignReplicasToDirsResponse,
  createAssignReplicasToDirsResponse,
  createAssignReplicasToDirsResponseDirectoryData,
  createAssignReplicasToDirsResponsePartitionData,
  createAssignReplicasToDirsResponseTopicData,
  decodeReplicaLogEnd,
  ErrorCode,
  type MetadataRecord,
  type ReplicaLogEnd,
} from '@ottla/protocol'
import type { BrokerControl } from './brokers.ts'
import type { PartitionControl } from './partitions.ts'
import type { ControllerState } from './state.ts'

export class DirectoryControl {
  readonly #state: ControllerState
  readonly #partitions: PartitionControl
  readonly #brokers: BrokerControl
  /** By broker. Any change of the partition or of the controller discards the reports, so brokers repeat them. */
  readonly #logEnds = new WeakMap<PartitionRegistration, Map<number, ReplicaLogEnd>>()

  constructor(state: ControllerState, partitions: PartitionControl, brokers: BrokerControl) {
    this.#state = state
    this.#partitions = partitions
    this.#brokers = brokers
  }

  /** Throws ControllerError if the broker is not registered with the epoch of the request. */
  assign(request: AssignReplicasToDirsRequest): {
    records: MetadataRecord[]
    response: AssignReplicasToDirsResponse
  } {
    this.#brokers.checkEpoch(request.brokerId, request.brokerEpoch)
    const records: MetadataRecord[] = []
    const directories = request.directories.map(({ id, topics }) => {
      const results = topics.map(({ topicId, partitions }) => {
        const responses = partitions.map(({ partitionIndex, unknownTags }) => {
          this.#recordLogEnd(request.brokerId, topicId, partitionIndex, decodeReplicaLogEnd(unknownTags))
          const errorCode = this.#assign(request.brokerId, id, topicId, partitionIndex, records)
          return createAssignReplicasToDirsResponsePartitionData({ partitionIndex, errorCode })
        })
        return createAssignReplicasToDirsResponseTopicData({ topicId, partitions: responses })
      })
      return createAssignReplicasToDirsResponseDirectoryData({ id, topics: results })
    })
    return { records, response: createAssignReplicasToDirsResponse({ directories }) }
  }

  #recordLogEnd(brokerId: number, topicId: Uuid, id: number, logEnd: ReplicaLogEnd | null): void {
    const partition = this.#state.topics.get(topicId)?.partitions.get(id)
    if (logEnd === null || partition?.leaderEpoch !== logEnd.currentLeaderEpoch) return
    const logEnds = this.#logEnds.get(partition) ?? new Map<number, ReplicaLogEnd>()
    this.#logEnds.set(partition, logEnds.set(brokerId, logEnd))
  }

  /** Undefined until every replica that still has its records has reported. */
  #longestReplica(partition: PartitionRegistration): number | undefined {
    const candidates: (ReplicaLogEnd & { readonly brokerId: number })[] = []
    for (const brokerId of partition.replicas) {
      if (directoryOf(partition, brokerId) === DIRECTORY_INCOMPLETE) continue
      const logEnd = this.#logEnds.get(partition)?.get(brokerId)
      if (logEnd === undefined) return undefined
      candidates.push({ brokerId, ...logEnd })
    }
    return candidates.sort((a, b) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset)[0]?.brokerId
  }

  #assign(brokerId: number, directory: Uuid, topicId: Uuid, id: number, records: MetadataRecord[]): number {
    const topic = this.#state.topics.get(topicId)
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID
    const partition = topic.partitions.get(id)
    if (partition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    if (!partition.replicas.includes(brokerId)) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    const election = this.#partitions.allowedElection(topic, partition)
    const isOnline = this.#state.brokers.get(brokerId)?.directories.includes(directory) === true
    // If the directory has failed in the meantime, the replica in it is offline too.
    const record = this.#partitions.change(
      topic,
      id,
      {
        election,
        longestReplica: this.#longestReplica(partition),
        targetDirectories: new Map([[brokerId, directory]]),
        targetIsr: isOnline ? partition.isr : partition.isr.filter((broker) => broker !== brokerId),
        uncleanShutdownReplicas: directory === DIRECTORY_INCOMPLETE ? [brokerId] : [],
      },
      isOnline ? {} : { remove: [brokerId] },
    )
    if (record !== null) records.push(record)
    return ErrorCode.NONE
  }
}
