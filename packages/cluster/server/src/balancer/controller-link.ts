/** The balancer's requests to the active controller. */
import { type Uuid } from '@ottla/base'
import type { Broker } from '@ottla/broker'
import type { TopicPartition } from '@ottla/client'
import { nameOf } from '@ottla/client/moves'
import {
  AlterPartitionReassignmentsRequestType,
  BALANCER_TAG,
  type ControllerReport,
  decodeControllerReport,
  ElectLeadersRequestType,
  ErrorCode,
  errorInfo,
  movePrecondition,
} from '@ottla/protocol'

const PREFERRED_ELECTION = 0

/** Applies only if the partition still has this topic id and epoch. A null target cancels its reassignment. */
export interface ConditionalChange extends TopicPartition {
  readonly topicId: Uuid
  readonly partitionEpoch: number
  readonly target: readonly number[] | null
}

interface ReassignmentResult {
  /** null if the controller is Apache Kafka's, which ignores the conditions. */
  readonly report: ControllerReport | null
  /** Error messages, by `nameOf`. */
  readonly rejected: ReadonlyMap<string, string>
}

/** Even without changes, this fetches the report, and removes completed moves from the stored list. */
export async function reassign(broker: Broker, changes: readonly ConditionalChange[]): Promise<ReassignmentResult> {
  const topics = Array.from(
    Map.groupBy(changes, ({ topic }) => topic),
    ([name, list]) => ({
      name,
      partitions: list.map(({ partition, target, topicId, partitionEpoch }) => ({
        partitionIndex: partition,
        replicas: target && [...target],
        unknownTags: [{ tag: BALANCER_TAG, data: movePrecondition(topicId, partitionEpoch) }],
      })),
      unknownTags: null,
    }),
  )
  const type = AlterPartitionReassignmentsRequestType
  const request = type.create({
    topics,
    // Older controllers lack the field, and must still respond to an empty request.
    allowReplicationFactorChange: changes.length === 0,
    unknownTags: [{ tag: BALANCER_TAG, data: Buffer.alloc(0) }],
  })
  const response = await broker.controller.send(type, request)
  if (response.errorCode !== ErrorCode.NONE) {
    throw new Error(`the controller rejected ${type.name}: ${errorInfo(response.errorCode).name}`)
  }
  const rejected = new Map<string, string>()
  for (const { name: topic, partitions } of response.responses) {
    for (const { partitionIndex: partition, errorCode, errorMessage } of partitions) {
      if (errorCode !== ErrorCode.NONE) {
        rejected.set(nameOf({ topic, partition }), errorMessage ?? errorInfo(errorCode).name)
      }
    }
  }
  await broker.metadata.caughtUp()
  return { report: decodeControllerReport(response.unknownTags), rejected }
}

/** The result is ignored, because the next plan includes any election that has failed. */
export async function electPreferredLeaders(broker: Broker, partitions: readonly TopicPartition[]): Promise<void> {
  if (partitions.length === 0) return
  const topicPartitions = Array.from(
    Map.groupBy(partitions, ({ topic }) => topic),
    ([topic, list]) => ({
      topic,
      partitions: list.map(({ partition }) => partition),
      unknownTags: null,
    }),
  )
  const type = ElectLeadersRequestType
  await broker.controller.send(type, type.create({ electionType: PREFERRED_ELECTION, topicPartitions }))
}
