/**
 * DescribeCluster, versions 0-2 (KIP-700, KIP-919, KIP-1073).
 *
 * - Requires no permission. Without DESCRIBE on the cluster, the response contains no authorized operations.
 * - v1: the request says whether it is meant for a broker or a controller. This is a broker's listener, so the error is
 *   MISMATCHED_ENDPOINT_TYPE if the request is meant for a controller. For an unknown type it is
 *   UNSUPPORTED_ENDPOINT_TYPE.
 * - v2: on request, the response also lists fenced brokers.
 * - Only in Ottla: a request with `SECURITY_CONTEXT_TAG` also gets its principal and the names of control resources.
 *   One with `BALANCER_TAG` gets the status of the balancer, and requires DESCRIBE on the cluster.
 *   With that permission, `HIDDEN_TOPICS_TAG` reveals whether Metadata omits any topic. A broker that has declared
 *   its machine is listed with it.
 */

import type { SecurityContext } from '@ottla/base'
import { allowedOperations, CLUSTER_NAME, isAllowedOnCluster, OPERATIONS_NOT_REQUESTED } from '@ottla/dispatch'
import {
  type BalancerStatus,
  balancerField,
  createDescribeClusterResponse,
  createDescribeClusterResponseDescribeClusterBroker,
  type DescribeClusterRequest,
  DescribeClusterRequestType,
  type DescribeClusterResponse,
  DescribeClusterResponseType,
  ErrorCode,
  encodeBalancerReport,
  HIDDEN_TOPICS_TAG,
  machineTags,
  SECURITY_CONTEXT_TAG,
  type UnknownTag,
} from '@ottla/protocol'
import { addressOf } from '../cluster/leader-endpoint.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { randomLiveBrokerId } from './003-metadata.ts'

const BROKER_ENDPOINT = 1
const CONTROLLER_ENDPOINT = 2

export const describeClusterHandler: AnyHandler = handler<DescribeClusterRequest, DescribeClusterResponse>({
  request: DescribeClusterRequestType,
  response: DescribeClusterResponseType,
  handle: describeCluster,
})

function describeCluster(request: DescribeClusterRequest, call: Call): DescribeClusterResponse {
  const { endpointType, includeFencedBrokers, includeClusterAuthorizedOperations } = request
  if (endpointType === CONTROLLER_ENDPOINT) {
    return createDescribeClusterResponse({
      errorCode: ErrorCode.MISMATCHED_ENDPOINT_TYPE,
      errorMessage: 'The request was sent to an endpoint of type BROKER, but we wanted an endpoint of type CONTROLLER',
    })
  }
  if (endpointType !== BROKER_ENDPOINT) {
    return createDescribeClusterResponse({
      errorCode: ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
      errorMessage: `Unsupported endpoint type ${endpointType}`,
    })
  }
  if (balancerField(request.unknownTags) !== null && !isAllowedOnCluster(call, 'DESCRIBE')) {
    return createDescribeClusterResponse({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED })
  }
  const { broker, connection } = call
  const brokers = [...broker.metadata.image.cluster.brokers.values()].flatMap((registration) => {
    if (registration.fenced && !includeFencedBrokers) return []
    const address = addressOf(broker, registration, connection)
    if (address === null) return []
    return createDescribeClusterResponseDescribeClusterBroker({
      brokerId: registration.id,
      ...address,
      isFenced: registration.fenced,
      unknownTags: registration.machine === undefined ? null : machineTags(registration.machine),
    })
  })
  return createDescribeClusterResponse({
    endpointType: BROKER_ENDPOINT,
    clusterId: broker.clusterId,
    controllerId: randomLiveBrokerId(call),
    brokers,
    clusterAuthorizedOperations: includeClusterAuthorizedOperations
      ? clusterOperations(call)
      : OPERATIONS_NOT_REQUESTED,
    unknownTags: requestedExtensions(request, call),
  })
}

function requestedExtensions({ unknownTags }: DescribeClusterRequest, call: Call): UnknownTag[] | null {
  const tags: UnknownTag[] = []
  if (unknownTags?.some(({ tag }) => tag === SECURITY_CONTEXT_TAG) === true) {
    tags.push({ tag: SECURITY_CONTEXT_TAG, data: Buffer.from(JSON.stringify(securityContextOf(call))) })
  }
  if (balancerField(unknownTags) !== null) tags.push(encodeBalancerReport(balancerStatusOf(call)))
  if (unknownTags?.some(({ tag }) => tag === HIDDEN_TOPICS_TAG) === true && isAllowedOnCluster(call, 'DESCRIBE')) {
    tags.push({ tag: HIDDEN_TOPICS_TAG, data: Buffer.of(mayDescribeAllTopics(call) ? 0 : 1) })
  }
  return tags.length === 0 ? null : tags
}

function mayDescribeAllTopics(call: Call): boolean {
  const names = call.broker.metadata.image.topics.names()
  const allowed = call.authorize('DESCRIBE', 'TOPIC', names)
  return names.every((name) => allowed.has(name))
}

function balancerStatusOf({ broker }: Call): BalancerStatus {
  if (broker.balancer !== null) return broker.balancer.status()
  const { mode } = broker.metadata.balancerConfig.settings
  const idle = {
    mode,
    brokerId: broker.id,
    problems: [],
    runningMoves: 0,
    plannedMoves: 0,
    remainingBytes: 0,
    moves: [],
  }
  if (mode === 'off') return { ...idle, state: 'off', detail: 'partitions move only on request' }
  return { ...idle, state: 'waiting', detail: 'the balancer is starting' }
}

function clusterOperations(call: Call): number {
  return isAllowedOnCluster(call, 'DESCRIBE') ? allowedOperations(call, 'CLUSTER', [CLUSTER_NAME])(CLUSTER_NAME) : 0
}

function securityContextOf(call: Call): SecurityContext {
  const { controlResources, staticUsers } = call.broker
  return {
    principal: call.principal,
    controlTopics: [...controlResources.topics],
    controlGroups: [...controlResources.groups],
    staticUsers: isAllowedOnCluster(call, 'DESCRIBE') ? staticUsers : null,
  }
}
