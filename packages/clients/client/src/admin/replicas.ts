import {
  AlterPartitionReassignmentsRequestType,
  AlterReplicaLogDirsRequestType,
  ElectLeadersRequestType,
  ErrorCode,
  ListPartitionReassignmentsRequestType,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import { broker, controller } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { CALL_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, type OneOrMany, Outcomes, toArray } from './partial.ts'
import { groupByTopic, type PartitionSelection, partitionName, resolvePartitions } from './partitions.ts'

export interface Reassignment extends TopicPartition {
  readonly replicas: readonly number[]
  readonly adding: readonly number[]
  readonly removing: readonly number[]
}

const SERVER_TIMEOUT_MS = 30_000

/** `admin.replicas`: partition reassignment and leader election. */
export class Replicas {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Elects new leaders. `preferred` elects the first replica of each partition. `unclean` elects any running replica,
   * and records can get lost. Returns the partitions with a new leader. Throws PartialError, for example with
   * PREFERRED_LEADER_NOT_AVAILABLE.
   */
  async electLeaders(
    kind: 'preferred' | 'unclean',
    selection?: PartitionSelection,
    options: AdminCallOptions = {},
  ): Promise<TopicPartition[]> {
    checkOptions('`replicas.electLeaders`', options, CALL_OPTIONS)
    const partitions = selection === undefined ? null : await resolvePartitions(this.#engine, selection, options)
    const type = ElectLeadersRequestType
    const topics =
      partitions &&
      Array.from(groupByTopic(partitions), ([topic, list]) => ({
        topic,
        partitions: list.map(({ partition }) => partition),
        unknownTags: null,
      }))
    const body = type.create({
      electionType: kind === 'preferred' ? 0 : 1,
      topicPartitions: topics,
      timeoutMs: SERVER_TIMEOUT_MS,
    })
    const response = await this.#engine.call(type, body, controller, options)
    const outcomes = new Outcomes<TopicPartition>()
    for (const { topic, partitionResult } of response.replicaElectionResults) {
      for (const result of partitionResult) {
        // The requested replica is already the leader.
        if (result.errorCode === ErrorCode.ELECTION_NOT_NEEDED) continue
        addPartitionResult(outcomes, 'ElectLeaders', { topic, partition: result.partitionId }, result)
      }
    }
    return outcomes.settle()
  }

  /**
   * Starts partition reassignments, which `reassignments` lists until they complete. `replicas: null` cancels one.
   * Throws PartialError, for example with INVALID_REPLICA_ASSIGNMENT.
   */
  async reassign(
    moves: OneOrMany<TopicPartition & { readonly replicas: readonly number[] | null }>,
    options: AdminCallOptions = {},
  ): Promise<TopicPartition[]> {
    checkOptions('`replicas.reassign`', options, CALL_OPTIONS)
    const type = AlterPartitionReassignmentsRequestType
    const topics = Array.from(groupByTopic(toArray(moves)), ([name, list]) => ({
      name,
      partitions: list.map(({ partition, replicas }) => ({
        partitionIndex: partition,
        replicas: replicas && [...replicas],
        unknownTags: null,
      })),
      unknownTags: null,
    }))
    const response = await this.#engine.call(
      type,
      type.create({ topics, timeoutMs: SERVER_TIMEOUT_MS }),
      controller,
      options,
    )
    const outcomes = new Outcomes<TopicPartition>()
    for (const { name: topic, partitions } of response.responses) {
      for (const result of partitions) {
        addPartitionResult(outcomes, 'AlterPartitionReassignments', { topic, partition: result.partitionIndex }, result)
      }
    }
    return outcomes.settle()
  }

  /** Returns the reassignments in progress. Throws a KafkaError, for example CLUSTER_AUTHORIZATION_FAILED. */
  async reassignments(options: AdminCallOptions = {}): Promise<Reassignment[]> {
    checkOptions('`replicas.reassignments`', options, CALL_OPTIONS)
    const type = ListPartitionReassignmentsRequestType
    const body = type.create({ topics: null, timeoutMs: SERVER_TIMEOUT_MS })
    const { topics } = await this.#engine.call(type, body, controller, options)
    return topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partitionIndex: partition, replicas, addingReplicas: adding, removingReplicas: removing }) => ({
        topic,
        partition,
        replicas,
        adding,
        removing,
      })),
    )
  }

  /**
   * Moves replicas to another log directory of the same broker. Throws PartialError, for example with
   * LOG_DIR_NOT_FOUND.
   */
  async moveToDirectory(
    brokerId: number,
    path: string,
    partitions: OneOrMany<TopicPartition>,
    options: AdminCallOptions = {},
  ): Promise<TopicPartition[]> {
    checkOptions('`replicas.moveToDirectory`', options, CALL_OPTIONS)
    const type = AlterReplicaLogDirsRequestType
    const topics = Array.from(groupByTopic(toArray(partitions)), ([name, list]) => ({
      name,
      partitions: list.map(({ partition }) => partition),
      unknownTags: null,
    }))
    const body = type.create({ dirs: [{ path, topics, unknownTags: null }] })
    const response = await this.#engine.call(type, body, broker(brokerId), options)
    const outcomes = new Outcomes<TopicPartition>()
    for (const { topicName: topic, partitions: list } of response.results) {
      for (const result of list) {
        addPartitionResult(outcomes, 'AlterReplicaLogDirs', { topic, partition: result.partitionIndex }, result)
      }
    }
    return outcomes.settle()
  }
}

function addPartitionResult(
  outcomes: Outcomes<TopicPartition>,
  request: string,
  partition: TopicPartition,
  result: { readonly errorCode: number; readonly errorMessage?: string | null },
): void {
  outcomes.take(partitionName(partition), result, { request, ...partition }, () => partition)
}
