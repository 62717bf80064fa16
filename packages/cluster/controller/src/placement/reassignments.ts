/**
 * Partition reassignments (KIP-455):
 *
 * 1. The new replicas are added, and replicate like any other follower.
 * 2. The AlterPartition request that brings the last of them into the ISR also removes the old replicas.
 */
import { isReassigning, type PartitionRegistration } from '@ottla/metadata'
import {
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionReassignmentsResponse,
  balancerField,
  createAlterPartitionReassignmentsResponse,
  createAlterPartitionReassignmentsResponseReassignablePartitionResponse,
  createAlterPartitionReassignmentsResponseReassignableTopicResponse,
  createListPartitionReassignmentsResponse,
  createListPartitionReassignmentsResponseOngoingPartitionReassignment,
  createListPartitionReassignmentsResponseOngoingTopicReassignment,
  ErrorCode,
  encodeBalancerReport,
  type ListPartitionReassignmentsRequest,
  type ListPartitionReassignmentsResponse,
  type MetadataRecord,
} from '@ottla/protocol'
import { ControllerError } from '../controller-error.ts'
import type { ControllerOptions } from '../options.ts'
import type { PartitionControl } from '../partitions/partitions.ts'
import type { ControllerState, TopicState } from '../state.ts'
import { catchControllerError } from '../topics/topic-requests.ts'
import { BalancerMoves } from './balancer-moves.ts'
import { checkReplicas } from './manual-assignment.ts'

type RequestedPartition = AlterPartitionReassignmentsRequest['topics'][number]['partitions'][number]

export class ReassignmentControl {
  readonly #state: ControllerState
  readonly #options: ControllerOptions
  readonly #partitions: PartitionControl
  /** Soft state. The balancer stands back whenever it changes. */
  #operatorRequests = 0

  constructor(state: ControllerState, partitions: PartitionControl, options: ControllerOptions) {
    this.#state = state
    this.#options = options
    this.#partitions = partitions
  }

  alter(request: AlterPartitionReassignmentsRequest): {
    records: MetadataRecord[]
    response: AlterPartitionReassignmentsResponse
  } {
    const records: MetadataRecord[] = []
    const { allowReplicationFactorChange } = request
    const balancerMoves = new BalancerMoves(this.#state)
    const responses = request.topics.map(({ name, partitions }) => {
      const results = partitions.map((requested) => {
        const { partitionIndex } = requested
        const result = (errorCode: number, errorMessage: string | null) =>
          createAlterPartitionReassignmentsResponseReassignablePartitionResponse({
            partitionIndex,
            errorCode,
            errorMessage,
          })
        return catchControllerError(() => {
          const record = this.#alter(name, requested, allowReplicationFactorChange, balancerMoves)
          if (record !== null) records.push(record)
          return result(ErrorCode.NONE, null)
        }, result)
      })
      return createAlterPartitionReassignmentsResponseReassignableTopicResponse({ name, partitions: results })
    })
    const response = createAlterPartitionReassignmentsResponse({ allowReplicationFactorChange, responses })
    if (balancerField(request.unknownTags) !== null) {
      const maxBrokerReplicas = this.#options.maxBrokerPartitions ?? Number.MAX_SAFE_INTEGER
      response.unknownTags = [encodeBalancerReport({ operatorRequests: this.#operatorRequests, maxBrokerReplicas })]
    } else if (records.length > 0) {
      this.#operatorRequests++
    }
    return { records: [...balancerMoves.records(), ...records], response }
  }

  /** Partitions that are not being moved, or do not exist, are omitted. */
  list(request: ListPartitionReassignmentsRequest): ListPartitionReassignmentsResponse {
    const requested =
      request.topics?.map(({ name, partitionIndexes }) => ({
        topic: this.#state.topic(name),
        ids: partitionIndexes,
      })) ?? [...this.#state.topics.values()].map((topic) => ({ topic, ids: [...topic.partitions.keys()] }))
    const topics = requested.flatMap(({ topic, ids }) => {
      const partitions = ids.flatMap((partitionIndex) => {
        const partition = topic?.partitions.get(partitionIndex)
        if (partition === undefined || !isReassigning(partition)) return []
        return createListPartitionReassignmentsResponseOngoingPartitionReassignment({
          partitionIndex,
          replicas: [...partition.replicas],
          addingReplicas: [...partition.addingReplicas],
          removingReplicas: [...partition.removingReplicas],
        })
      })
      if (topic === undefined || partitions.length === 0) return []
      return createListPartitionReassignmentsResponseOngoingTopicReassignment({ name: topic.name, partitions })
    })
    return createListPartitionReassignmentsResponse({ topics })
  }

  #alter(
    name: string,
    { partitionIndex: id, replicas, unknownTags }: RequestedPartition,
    allowsFactorChange: boolean,
    balancerMoves: BalancerMoves,
  ): MetadataRecord | null {
    const topic = this.#state.topic(name)
    if (topic === undefined) {
      throw new ControllerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `Unable to find a topic named ${name}.`)
    }
    const partition = topic.partitions.get(id)
    if (partition === undefined) {
      throw new ControllerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `Unable to find partition ${name}:${id}.`)
    }
    const precondition = balancerField(unknownTags)
    if (precondition !== null) balancerMoves.check(topic, id, precondition)
    if (replicas !== null && !allowsFactorChange) checkReplicationFactor(partition, replicas)
    const record =
      replicas === null ? this.#cancel(topic, id, partition) : this.#reassign(topic, id, partition, replicas)
    // An operator's request takes the partition over, even if it repeats the balancer's target.
    const needsCopy = replicas !== null && without(replicas, partition.replicas).length > 0
    balancerMoves.setOwned(topic, id, precondition !== null && needsCopy)
    return record
  }

  #reassign(
    topic: TopicState,
    id: number,
    partition: PartitionRegistration,
    target: readonly number[],
  ): MetadataRecord | null {
    // This reassignment supersedes an earlier one, whose added replicas are dropped unless only they are in sync.
    const before = without(partition.replicas, partition.addingReplicas)
    checkReplicas(this.#state, target, before)
    if (target.length !== before.length) this.#options.topicPolicies?.checkReplicationFactor(topic.name, target.length)
    const isSafe = partition.isr.some((broker) => before.includes(broker) || target.includes(broker))
    const present = isSafe ? before : partition.replicas
    const removing = without(present, target).sort((a, b) => a - b)
    const targetReplicas = [...target, ...removing]
    return this.#partitions.change(topic, id, {
      election: this.#partitions.allowedElection(topic, partition),
      targetIsr: partition.isr.filter((broker) => targetReplicas.includes(broker)),
      targetReplicas,
      targetRemoving: removing,
      targetAdding: without(target, present).sort((a, b) => a - b),
    })
  }

  /** The partition keeps the replicas that it had before the move. */
  #cancel(topic: TopicState, id: number, partition: PartitionRegistration): MetadataRecord | null {
    if (!isReassigning(partition)) {
      throw new ControllerError(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, 'No partition reassignment is in progress.')
    }
    const election = this.#partitions.allowedElection(topic, partition)
    const targetReplicas = without(partition.replicas, partition.addingReplicas)
    const targetIsr = without(partition.isr, partition.addingReplicas)
    if (targetIsr.length === 0) {
      if (election !== 'unclean') {
        throw new ControllerError(
          ErrorCode.INVALID_REPLICA_ASSIGNMENT,
          `Unable to revert partition assignment for ${topic.name}:${id} because it would require an unclean leader election.`,
        )
      }
      targetIsr.push(targetReplicas[0]!)
    }
    return this.#partitions.change(topic, id, {
      election,
      targetIsr,
      targetReplicas,
      targetRemoving: [],
      targetAdding: [],
    })
  }
}

function checkReplicationFactor(partition: PartitionRegistration, target: readonly number[]): void {
  const factor = partition.replicas.length - partition.addingReplicas.length
  if (target.length === factor) return
  throw new ControllerError(
    ErrorCode.INVALID_REPLICATION_FACTOR,
    `The replication factor is changed from ${factor} to ${target.length}`,
  )
}

function without(brokers: readonly number[], removed: readonly number[]): number[] {
  return brokers.filter((broker) => !removed.includes(broker))
}
