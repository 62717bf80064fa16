/**
 * StreamsGroupHeartbeat, versions 0-1 (KIP-1071).
 *
 * - The client needs READ on the group, and DESCRIBE on all topics of its topology.
 * - The cluster's feature streams.version must be 1. Otherwise the response is UNSUPPORTED_VERSION.
 * - The broker creates the internal topics of the application. The client needs CREATE on the cluster or on these
 *   topics. The response does not wait for the topics. It has a status that names them, and the client asks again.
 * - v1: the recovery lag is an int64. Both versions have the same meaning here, because the broker does not use the
 *   lag.
 */
import { TopologyStatus } from '@ottla/coordinator'
import { authorizeOnClusterOrTopics, isAllowed } from '@ottla/dispatch'
import {
  createCreateTopicsRequestCreatableTopic,
  createCreateTopicsRequestCreatableTopicConfig,
  createStreamsGroupHeartbeatResponse,
  ErrorCode,
  type StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatRequestType,
  type StreamsGroupHeartbeatResponse,
  StreamsGroupHeartbeatResponseType,
} from '@ottla/protocol'
import { missingTopicError } from '../cluster/topic-metadata.ts'
import { groupContext } from '../coordinators/group-context.ts'
import { INTERNAL_TOPICS } from '../coordinators/internal-topics.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const streamsGroupHeartbeatHandler: AnyHandler = handler<
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse
>({
  request: StreamsGroupHeartbeatRequestType,
  response: StreamsGroupHeartbeatResponseType,
  handle: async (request, call) => {
    const refused = validateRequest(request, call)
    if (refused !== null) return refused
    const { groups, evictor } = call.broker.coordinators
    return await evictor.track(request, call, async () => {
      const { response, missingTopics } = await groups.streamsGroupHeartbeat({ request, context: groupContext(call) })
      if (missingTopics.length > 0) addToStatus(response, createTopics(missingTopics, call))
      return response
    })
  },
})

const PROTOCOL_DISABLED = {
  feature: 'the streams group protocol',
  advice:
    'The cluster was formatted without it. Run `kafka-features.sh upgrade --feature streams.version=1`, or set group.protocol=classic in the Streams application.',
}

type MissingTopics = Awaited<
  ReturnType<Call['broker']['coordinators']['groups']['streamsGroupHeartbeat']>
>['missingTopics']

function validateRequest(
  { groupId, topology }: StreamsGroupHeartbeatRequest,
  call: Call,
): StreamsGroupHeartbeatResponse | null {
  const refused = (errorCode: number, errorMessage: string | null = null): StreamsGroupHeartbeatResponse =>
    createStreamsGroupHeartbeatResponse({ errorCode, errorMessage })
  if (!hasStreamsGroups(call)) {
    call.notServed(PROTOCOL_DISABLED)
    return refused(ErrorCode.UNSUPPORTED_VERSION)
  }
  if (!isAllowed(call, 'READ', 'GROUP', groupId)) return refused(ErrorCode.GROUP_AUTHORIZATION_FAILED)
  const named = (topology?.subtopologies ?? []).flatMap((subtopology) => [
    ...subtopology.sourceTopics,
    ...subtopology.repartitionSinkTopics,
    ...[...subtopology.repartitionSourceTopics, ...subtopology.stateChangelogTopics].map(({ name }) => name),
  ])
  const names = [...new Set(named)]
  const internal = names.filter((name) => INTERNAL_TOPICS.has(name))
  if (internal.length > 0) {
    const message = `Use of Kafka internal topics ${internal.join(',')} in a Kafka Streams topology is prohibited.`
    return refused(ErrorCode.STREAMS_INVALID_TOPOLOGY, message)
  }
  const invalid = names.filter((name) => missingTopicError(name) !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  if (invalid.length > 0) {
    return refused(ErrorCode.STREAMS_INVALID_TOPOLOGY, `Topic names ${invalid.join(',')} are not valid topic names.`)
  }
  const allowed = call.authorize('DESCRIBE', 'TOPIC', names)
  return names.every((name) => allowed.has(name)) ? null : refused(ErrorCode.TOPIC_AUTHORIZATION_FAILED)
}

/** Starts creating the topics. Returns the reason why this is not possible, or null. */
function createTopics(missing: MissingTopics, call: Call): string | null {
  const names = missing.map(({ name }) => name)
  const allowed = authorizeOnClusterOrTopics(call, 'CREATE', names)
  const denied = names.filter((name) => !allowed.has(name))
  if (denied.length > 0) return `Unauthorized to CREATE on topics ${denied.join(', ')}.`
  const failed = call.broker.autoTopics.begin(
    missing.map(({ name, partitions, replicationFactor, topicConfigs }) =>
      createCreateTopicsRequestCreatableTopic({
        name,
        numPartitions: partitions,
        replicationFactor: replicationFactor === 0 ? -1 : replicationFactor,
        configs: topicConfigs.map(({ key, value }) =>
          createCreateTopicsRequestCreatableTopicConfig({ name: key, value }),
        ),
      }),
    ),
    call,
  )
  return failed.length === 0 ? null : `Creation failed: ${failed.join(', ')}.`
}

function addToStatus({ status }: StreamsGroupHeartbeatResponse, reason: string | null): void {
  const missing = status?.find(({ statusCode }) => statusCode === TopologyStatus.MISSING_INTERNAL_TOPICS)
  if (missing !== undefined && reason !== null) missing.statusDetail += `; ${reason}`
}

/** True if the broker's config and the cluster's features allow groups of KIP-1071. */
export function hasStreamsGroups({ broker }: Call): boolean {
  if (!broker.config.list('group.coordinator.rebalance.protocols').includes('streams')) return false
  return (broker.metadata.image.features.finalized.get('streams.version') ?? 0) >= 1
}
