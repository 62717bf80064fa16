/** Nodes with a planted bug in groups with the consumer protocol (KIP-848). planted.ts describes the bugs. */

import { ConsumerGroup } from '@ottla/coordinator/simulation'
import { type ConsumerGroupHeartbeatResponse, ErrorCode } from '@ottla/protocol'
import type { KafkaNode } from '@ottla/server'
import { replaceMethod } from './replace-method.ts'

const HEARTBEATS_PER_EVICTION = 20

export function plantIgnoresOwnersBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const heartbeat = groups.consumerGroupHeartbeat.bind(groups)
  let first: ConsumerGroupHeartbeatResponse['assignment'] = null
  groups.consumerGroupHeartbeat = async (call) => {
    const response = await heartbeat(call)
    if (response.assignment === null) return response
    if (first === null && response.assignment.topicPartitions.length > 0) first = response.assignment
    return { ...response, assignment: first ?? response.assignment }
  }
}

export function plantEvictsConsumersBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const heartbeat = groups.consumerGroupHeartbeat.bind(groups)
  let heartbeatCount = 0
  groups.consumerGroupHeartbeat = async (call) => {
    const response = await heartbeat(call)
    return ++heartbeatCount % HEARTBEATS_PER_EVICTION === 0
      ? { ...response, errorCode: ErrorCode.FENCED_MEMBER_EPOCH }
      : response
  }
}

export function plantIgnoresSubscriptionsBug(): () => void {
  return replaceMethod(ConsumerGroup.prototype, 'isSubscribedTo', () => false)
}

export function plantAcceptsFormerOwnersBug({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const commit = groups.offsetCommit.bind(groups)
  groups.offsetCommit = async (request, context) => {
    const response = await commit(request, context)
    const topics = response.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((partition) =>
        partition.errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? { ...partition, errorCode: ErrorCode.NONE } : partition,
      ),
    }))
    return { ...response, topics }
  }
}
