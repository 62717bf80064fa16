/**
 * ConsumerGroupHeartbeat, versions 0-1 (KIP-848).
 *
 * - The client needs READ on the group, and DESCRIBE on all topics that it names.
 * - The cluster's feature group.version must be 1. Otherwise the response is UNSUPPORTED_VERSION.
 * - v1: a pattern for topic names. It matches only topics that the client may describe. The client creates the member
 *   id.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  type ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatRequestType,
  type ConsumerGroupHeartbeatResponse,
  ConsumerGroupHeartbeatResponseType,
  createConsumerGroupHeartbeatResponse,
  ErrorCode,
} from '@ottla/protocol'
import { groupContext } from '../coordinators/group-context.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const consumerGroupHeartbeatHandler: AnyHandler = handler<
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse
>({
  request: ConsumerGroupHeartbeatRequestType,
  response: ConsumerGroupHeartbeatResponseType,
  handle: (request, call) => {
    const errorCode = requestError(request, call)
    if (errorCode !== ErrorCode.NONE) return createConsumerGroupHeartbeatResponse({ errorCode })
    const { groups, evictor } = call.broker.coordinators
    return evictor.track(request, call, () =>
      groups.consumerGroupHeartbeat({
        request,
        context: groupContext(call),
        describable: (topics) => call.authorize('DESCRIBE', 'TOPIC', topics),
      }),
    )
  },
})

function requestError({ groupId, subscribedTopicNames }: ConsumerGroupHeartbeatRequest, call: Call): number {
  if (!hasConsumerGroups(call)) return ErrorCode.UNSUPPORTED_VERSION
  if (!isAllowed(call, 'READ', 'GROUP', groupId)) return ErrorCode.GROUP_AUTHORIZATION_FAILED
  const names = subscribedTopicNames ?? []
  const allowed = call.authorize('DESCRIBE', 'TOPIC', names)
  return names.every((name) => allowed.has(name)) ? ErrorCode.NONE : ErrorCode.TOPIC_AUTHORIZATION_FAILED
}

/** True if the broker's config and the cluster's features allow groups of KIP-848. */
export function hasConsumerGroups({ broker }: Call): boolean {
  if (!broker.config.list('group.coordinator.rebalance.protocols').includes('consumer')) return false
  return (broker.metadata.image.features.finalized.get('group.version') ?? 0) >= 1
}
