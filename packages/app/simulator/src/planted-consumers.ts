/** Nodes with a bug on purpose in groups with the consumer protocol (KIP-848). planted.ts describes the bugs. */

import { ConsumerGroup } from '@ottla/coordinator/simulation'
import { type ConsumerGroupHeartbeatResponse, ErrorCode } from '@ottla/protocol'
import type { KafkaNode } from '@ottla/server'
import { replaceMethod } from './replace-method.ts'

const HEARTBEATS_HEARD = 20

export function ignoresOwners({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const heartbeat = groups.consumerGroupHeartbeat.bind(groups)
  let first: ConsumerGroupHeartbeatResponse['assignment'] = null
  groups.consumerGroupHeartbeat = async (call) => {
    const answer = await heartbeat(call)
    if (answer.assignment === null) return answer
    if (first === null && answer.assignment.topicPartitions.length > 0) first = answer.assignment
    return { ...answer, assignment: first ?? answer.assignment }
  }
}

export function sendsConsumersAway({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const heartbeat = groups.consumerGroupHeartbeat.bind(groups)
  let heard = 0
  groups.consumerGroupHeartbeat = async (call) => {
    const answer = await heartbeat(call)
    return ++heard % HEARTBEATS_HEARD === 0 ? { ...answer, errorCode: ErrorCode.FENCED_MEMBER_EPOCH } : answer
  }
}

export function ignoresSubscriptions(): () => void {
  return replaceMethod(ConsumerGroup.prototype, 'isSubscribedTo', () => false)
}

export function acceptsFormerOwners({ broker }: KafkaNode): void {
  const { groups } = broker.coordinators
  const commit = groups.offsetCommit.bind(groups)
  groups.offsetCommit = async (request, context) => {
    const answer = await commit(request, context)
    const topics = answer.topics.map((topic) => ({
      ...topic,
      partitions: topic.partitions.map((one) =>
        one.errorCode === ErrorCode.UNKNOWN_MEMBER_ID ? { ...one, errorCode: ErrorCode.NONE } : one,
      ),
    }))
    return { ...answer, topics }
  }
}
