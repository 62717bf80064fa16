/**
 * Metadata, versions 0-13 (KIP-4, KIP-430, KIP-516, KIP-1102).
 *
 * - The client needs DESCRIBE on each topic. If it requests all topics, the response omits the others. If it requests a
 *   topic by name, the error is TOPIC_AUTHORIZATION_FAILED, even if the topic does not exist.
 * - The response lists the running brokers, with their addresses for the listener that the client uses. `controllerId`
 *   is a random one of them, because every broker forwards requests to the controller.
 * - If no broker is running, as at the end of a shutdown of all nodes, the broker lists itself. Apache Kafka returns an
 *   empty list, after which librdkafka can forget even its bootstrap servers, and never reconnect
 *   (https://github.com/confluentinc/librdkafka/issues/5301).
 * - v0: an empty list means all topics, and a partition with a replica on a stopped broker has the error
 *   REPLICA_NOT_AVAILABLE. Since v1, null means all topics, and there is no such error.
 * - If `auto.create.topics.enable` is on, a request for a missing topic creates it, and the client needs CREATE on the
 *   cluster or on the topic. Since v4 the client may say that it does not want this.
 * - The response waits up to a few seconds until the new topic has leaders. After that the topic is
 *   LEADER_NOT_AVAILABLE. Apache Kafka returns UNKNOWN_TOPIC_OR_PARTITION immediately, and a KafkaJS consumer that
 *   starts before its producer crashes on it.
 * - If the leader does not have the client's listener, the partition is LISTENER_NOT_FOUND, below v6
 *   LEADER_NOT_AVAILABLE.
 * - v8-10: authorized operations of the cluster, later in DescribeCluster. Since v8 also those of topics.
 * - v10: topic ids in the response. v12: topic ids in the request. If the request contains an id, the response omits
 *   topics without an id, as in Kafka.
 * - v13: an error for the whole request, in addition to the errors of topics.
 */

import { type Uuid, ZERO_UUID } from '@ottla/base'
import { UNMASK_PREFIX } from '@ottla/base/system-topics'
import {
  allowedOperations,
  authorizeOnClusterOrTopics,
  CLUSTER_NAME,
  isAllowedOnCluster,
  OPERATIONS_NOT_REQUESTED,
} from '@ottla/dispatch'
import type { MetadataImage, PartitionRegistration, TopicImage } from '@ottla/metadata'
import {
  createMetadataResponse,
  createMetadataResponseBroker,
  createMetadataResponsePartition,
  createMetadataResponseTopic,
  ErrorCode,
  type MetadataRequest,
  type MetadataRequestTopic,
  MetadataRequestType,
  type MetadataResponse,
  type MetadataResponsePartition,
  type MetadataResponseTopic,
  MetadataResponseType,
} from '@ottla/protocol'
import { addressOf } from '../cluster/leader-endpoint.ts'
import { hasListener, missingTopicError, offlineReplicas } from '../cluster/topic-metadata.ts'
import { INTERNAL_TOPICS } from '../coordinators/internal-topics.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

const LISTENER_NOT_FOUND_SINCE = 6
const CLUSTER_OPERATIONS_SINCE = 8
const CLUSTER_OPERATIONS_UNTIL = 10
const TOPIC_IDS_SINCE = 12
const NO_LEADER = -1

export const metadataHandler: AnyHandler = handler<MetadataRequest, MetadataResponse>({
  request: MetadataRequestType,
  response: MetadataResponseType,
  divisible: [
    {
      request: 'topics',
      response: 'topics',
      distinctBy: ({ name, topicId }) => (topicId === ZERO_UUID ? `name ${name}` : topicId),
    },
  ],
  handle: metadata,
})

function metadata(request: MetadataRequest, call: Call): MetadataResponse | Promise<MetadataResponse> {
  const names = namesToCreate(request, call)
  if (names.length === 0) return buildResponse(request, call)
  return call.broker.autoTopics.create(names, call).then(() => buildResponse(request, call))
}

/** The missing topics that this request creates. */
function namesToCreate(request: MetadataRequest, call: Call): string[] {
  const { topics } = call.broker.metadata.image
  const requested = request.topics ?? []
  if (requestError(requested, call.apiVersion) !== ErrorCode.NONE) return []
  if (!createsTopics(request, call) || requested.some(({ topicId }) => topicId !== ZERO_UUID)) return []
  const missing = [...new Set(requested.map(({ name }) => name!))].filter((name) => topics.topic(name) === undefined)
  if (missing.length === 0) return []
  const allowed = call.authorize('DESCRIBE', 'TOPIC', missing)
  const visible = missing.filter((name) => allowed.has(name))
  const uncreatable = uncreatableTopics(visible, request, call)
  return visible.filter(
    (name) => !uncreatable.has(name) && missingTopicError(name) === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  )
}

/** True if a request for a missing topic creates it. The broker and the client must both allow this. */
function createsTopics(request: MetadataRequest, { broker }: Call): boolean {
  return request.allowAutoTopicCreation && broker.config.boolean('auto.create.topics.enable')
}

function listedBrokers({ broker, connection }: Call): MetadataResponse['brokers'] {
  const { cluster } = broker.metadata.image
  const alive = cluster.aliveBrokers()
  const self = cluster.broker(broker.id)
  return (alive.length === 0 && self !== undefined ? [self] : alive).flatMap((registration) => {
    const endpoint = addressOf(broker, registration, connection)
    return endpoint === null ? [] : [createMetadataResponseBroker({ nodeId: registration.id, ...endpoint })]
  })
}

function buildResponse(request: MetadataRequest, call: Call): MetadataResponse {
  const { broker, apiVersion } = call
  const all = request.topics === null || (apiVersion === 0 && request.topics.length === 0)
  const requested = request.topics ?? []
  const refusal = requestError(requested, apiVersion)
  if (refusal !== ErrorCode.NONE) return errorResponse(requested, refusal)
  const response = createMetadataResponse({
    brokers: listedBrokers(call),
    clusterId: broker.clusterId,
    controllerId: randomLiveBrokerId(call),
    topics: all ? allTopics(request, call) : requestedTopics(requested, request, call),
  })
  if (apiVersion >= CLUSTER_OPERATIONS_SINCE && apiVersion <= CLUSTER_OPERATIONS_UNTIL) {
    if (request.includeClusterAuthorizedOperations) response.clusterAuthorizedOperations = clusterOperations(call)
  }
  return response
}

/** Kafka returns 0 to a client without permission to describe the cluster. */
function clusterOperations(call: Call): number {
  return isAllowedOnCluster(call, 'DESCRIBE') ? allowedOperations(call, 'CLUSTER', [CLUSTER_NAME])(CLUSTER_NAME) : 0
}

function allTopics(request: MetadataRequest, call: Call): MetadataResponseTopic[] {
  const { topics } = call.broker.metadata.image
  const names = topics.names()
  const allowed = call.authorize('DESCRIBE', 'TOPIC', names)
  const visible = names.filter((name) => allowed.has(name)).map((name) => topics.topic(name)!)
  return describeTopics(visible, request, call)
}

function requestedTopics(
  requested: readonly MetadataRequestTopic[],
  request: MetadataRequest,
  call: Call,
): MetadataResponseTopic[] {
  const ids = new Set(requested.map(({ topicId }) => topicId).filter((id) => id !== ZERO_UUID))
  return ids.size > 0 ? topicsById([...ids], request, call) : topicsByName(requested, request, call)
}

function topicsById(ids: readonly Uuid[], request: MetadataRequest, call: Call): MetadataResponseTopic[] {
  const { topics } = call.broker.metadata.image
  const known = ids.flatMap((id) => topics.topicById(id) ?? [])
  const unknown = ids.filter((id) => topics.topicById(id) === undefined)
  const names = known.map(({ name }) => name)
  const allowed = call.authorize('DESCRIBE', 'TOPIC', names)
  const visible = known.filter(({ name }) => allowed.has(name))
  const denied = known.filter(({ name }) => !allowed.has(name))
  // Hide the name. The client only knows the id.
  const nameless = (topicId: Uuid, errorCode: number) => createMetadataResponseTopic({ errorCode, name: null, topicId })
  return [
    ...unknown.map((id) => nameless(id, ErrorCode.UNKNOWN_TOPIC_ID)),
    ...describeTopics(visible, request, call),
    ...denied.map(({ id }) => nameless(id, ErrorCode.TOPIC_AUTHORIZATION_FAILED)),
  ]
}

function topicsByName(
  requested: readonly MetadataRequestTopic[],
  request: MetadataRequest,
  call: Call,
): MetadataResponseTopic[] {
  const { topics } = call.broker.metadata.image
  const names = [...new Set(requested.map(({ name }) => name!))]
  const allowed = call.authorize('DESCRIBE', 'TOPIC', names)
  const visible = names.filter((name) => allowed.has(name))
  const known = visible.flatMap((name) => topics.topic(name) ?? [])
  const missing = visible.filter((name) => topics.topic(name) === undefined)
  const uncreatable = uncreatableTopics(missing, request, call)
  const operationsOn = topicOperations(missing, request, call)
  const isBeingCreated = (name: string): boolean =>
    request.allowAutoTopicCreation && call.broker.autoTopics.isBeingCreated(name)
  const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
  const denied = [...uncreatable, ...names.filter((name) => !allowed.has(name))]
  // ALTER_CONFIGS does not imply DESCRIBE, but it alone allows unmasking. Users learn only their own permissions.
  const isUnmaskName = (name: string): boolean => name.startsWith(UNMASK_PREFIX)
  const unmaskOperationsOn = topicOperations(denied.filter(isUnmaskName), request, call)
  return [
    ...describeTopics(known, request, call),
    ...missing
      .filter((name) => !uncreatable.has(name))
      .map((name) =>
        createMetadataResponseTopic({
          errorCode: isBeingCreated(name) ? ErrorCode.LEADER_NOT_AVAILABLE : missingTopicError(name),
          name,
          isInternal: INTERNAL_TOPICS.has(name),
          topicAuthorizedOperations: operationsOn(name),
        }),
      ),
    ...denied.map((name) =>
      createMetadataResponseTopic({
        errorCode,
        name,
        topicAuthorizedOperations: isUnmaskName(name) ? unmaskOperationsOn(name) : OPERATIONS_NOT_REQUESTED,
      }),
    ),
  ]
}

/** The missing topics that the client has no permission to create. */
function uncreatableTopics(missing: readonly string[], request: MetadataRequest, call: Call): ReadonlySet<string> {
  if (missing.length === 0 || !createsTopics(request, call)) return new Set()
  const allowed = authorizeOnClusterOrTopics(call, 'CREATE', missing)
  return new Set(missing.filter((name) => !allowed.has(name)))
}

function topicOperations(names: readonly string[], request: MetadataRequest, call: Call): (name: string) => number {
  return request.includeTopicAuthorizedOperations
    ? allowedOperations(call, 'TOPIC', names)
    : () => OPERATIONS_NOT_REQUESTED
}

function describeTopics(topics: readonly TopicImage[], request: MetadataRequest, call: Call): MetadataResponseTopic[] {
  const names = topics.map(({ name }) => name)
  const operationsOn = topicOperations(names, request, call)
  return topics.map((topic) => describeTopic(call.broker.metadata.image, topic, call, operationsOn(topic.name)))
}

function describeTopic(image: MetadataImage, topic: TopicImage, call: Call, operations: number): MetadataResponseTopic {
  return createMetadataResponseTopic({
    name: topic.name,
    topicId: topic.id,
    isInternal: INTERNAL_TOPICS.has(topic.name),
    partitions: [...topic.partitions].map(([index, partition]) => describePartition(image, index, partition, call)),
    topicAuthorizedOperations: operations,
  })
}

function describePartition(
  image: MetadataImage,
  partitionIndex: number,
  partition: PartitionRegistration,
  { apiVersion, connection }: Call,
): MetadataResponsePartition {
  const { cluster } = image
  const { listenerName } = connection
  const { leader, leaderEpoch } = partition
  const isShown = (id: number) =>
    apiVersion > 0 || (hasListener(cluster, id, listenerName) && !cluster.broker(id)!.fenced)
  const replicaNodes = partition.replicas.filter(isShown)
  const isrNodes = partition.isr.filter(isShown)
  const result = createMetadataResponsePartition({
    partitionIndex,
    leaderId: leader,
    leaderEpoch,
    replicaNodes,
    isrNodes,
    offlineReplicas: offlineReplicas(cluster, partition, listenerName),
  })
  if (!hasListener(cluster, leader, listenerName)) {
    const lacksListener = cluster.broker(leader) !== undefined && apiVersion >= LISTENER_NOT_FOUND_SINCE
    result.errorCode = lacksListener ? ErrorCode.LISTENER_NOT_FOUND : ErrorCode.LEADER_NOT_AVAILABLE
    result.leaderId = NO_LEADER
  } else if (replicaNodes.length < partition.replicas.length || isrNodes.length < partition.isr.length) {
    result.errorCode = ErrorCode.REPLICA_NOT_AVAILABLE
  }
  return result
}

/** The id of a random live broker. -1 if there is none. */
export function randomLiveBrokerId({ broker }: Call): number {
  const alive = broker.metadata.image.cluster.aliveBrokers()
  return alive.length === 0 ? -1 : alive[broker.random.below(alive.length)]!.id
}

/** The error of the whole request, or NONE. */
function requestError(requested: readonly MetadataRequestTopic[], apiVersion: number): number {
  if (apiVersion < TOPIC_IDS_SINCE) {
    const isBad = requested.some(({ name, topicId }) => name === null || topicId !== ZERO_UUID)
    return isBad ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE
  }
  // Kafka fails with this error if a topic has neither a name nor an id.
  const usesIds = requested.some(({ topicId }) => topicId !== ZERO_UUID)
  return !usesIds && requested.some(({ name }) => name === null) ? ErrorCode.UNKNOWN_SERVER_ERROR : ErrorCode.NONE
}

function errorResponse(requested: readonly MetadataRequestTopic[], errorCode: number): MetadataResponse {
  const topics = requested.map(({ name, topicId }) =>
    createMetadataResponseTopic({ errorCode, name: name ?? '', topicId }),
  )
  return createMetadataResponse({ errorCode, topics })
}
