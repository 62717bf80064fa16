/**
 * OffsetFetch, versions 1-10 (KIP-88, KIP-320, KIP-447, KIP-709, KIP-848, KIP-1166).
 *
 * - The client needs DESCRIBE on the group and on each topic. If it requests all topics, the response omits the others.
 * - An unknown group, topic or partition has offset -1 without an error.
 * - v2: null topics mean all topics of the group, and the whole response has an error code. v5: leader epochs.
 * - v7: with `requireStable` the response is UNSTABLE_OFFSET_COMMIT while a transaction that commits offsets is open.
 * - v8: several groups in one request, each with an error of its own. v9: member id and epoch are checked.
 * - v10: topics by id. An unknown id is UNKNOWN_TOPIC_ID.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  createOffsetFetchResponse,
  createOffsetFetchResponseGroup,
  createOffsetFetchResponsePartition,
  createOffsetFetchResponseTopic,
  ErrorCode,
  type OffsetFetchRequest,
  OffsetFetchRequestType,
  type OffsetFetchResponse,
  OffsetFetchResponseType,
} from '@ottla/protocol'
import { groupContext } from '../coordinators/group-context.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

const TOP_LEVEL_ERROR_SINCE = 2
const BATCHED_SINCE = 8

export const offsetFetchHandler: AnyHandler = handler<OffsetFetchRequest, OffsetFetchResponse>({
  request: OffsetFetchRequestType,
  response: OffsetFetchResponseType,
  divisible: [
    { request: 'groups', response: 'groups' },
    { request: 'topics', response: 'topics' },
  ],
  // A few bytes in the request can lead to kilobytes in the response, because offsets may have metadata.
  *requestedNames({ topics, groups }) {
    yield* partitionsOf('', topics)
    for (const group of groups) {
      yield group.groupId
      yield* partitionsOf(group.groupId, group.topics)
    }
  },
  handle: offsetFetch,
})

/** Reading has no side effects, so read everything and then filter out what is unauthorized. */
async function offsetFetch(request: OffsetFetchRequest, call: Call): Promise<OffsetFetchResponse> {
  const response = await call.broker.coordinators.groups.offsetFetch(request, groupContext(call))
  if (call.apiVersion < BATCHED_SINCE) {
    if (!isAllowed(call, 'DESCRIBE', 'GROUP', request.groupId)) return groupDeniedResponse(request, call.apiVersion)
    return { ...response, topics: filterAuthorized(response.topics, request.topics === null, call) }
  }
  const ids = response.groups.map(({ groupId }) => groupId)
  const allowed = call.authorize('DESCRIBE', 'GROUP', ids)
  const groups = response.groups.map((group, index) => {
    const { groupId } = group
    if (allowed.has(groupId)) {
      return { ...group, topics: filterAuthorized(group.topics, request.groups[index]!.topics === null, call) }
    }
    return createOffsetFetchResponseGroup({ groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED })
  })
  return { ...response, groups }
}

function groupDeniedResponse({ topics }: OffsetFetchRequest, apiVersion: number): OffsetFetchResponse {
  const errorCode = ErrorCode.GROUP_AUTHORIZATION_FAILED
  if (apiVersion >= TOP_LEVEL_ERROR_SINCE) return createOffsetFetchResponse({ errorCode })
  return createOffsetFetchResponse({
    topics: (topics ?? []).map(({ name, partitionIndexes }) =>
      createOffsetFetchResponseTopic({
        name,
        partitions: partitionIndexes.map((partitionIndex) =>
          createOffsetFetchResponsePartition({ partitionIndex, committedOffset: -1n, metadata: '', errorCode }),
        ),
      }),
    ),
  })
}

interface TopicResponse {
  readonly name: string
  readonly topicId?: string
  readonly partitions: {
    committedOffset: bigint
    committedLeaderEpoch: number
    metadata: string | null
    errorCode: number
  }[]
}

/**
 * If the client requested all topics, topics without permission are omitted. If it requested them by name, their
 * partitions get an error.
 */
function filterAuthorized<T extends TopicResponse>(topicResponses: T[], all: boolean, call: Call): T[] {
  const { topics } = call.broker.metadata.image
  const nameOf = ({ name, topicId }: T): string =>
    name === '' && topicId !== undefined ? (topics.topicById(topicId)?.name ?? '') : name
  const allowed = call.authorize('DESCRIBE', 'TOPIC', topicResponses.map(nameOf))
  const isVisible = (topic: T): boolean => nameOf(topic) === '' || allowed.has(nameOf(topic))
  if (all) return topicResponses.filter(isVisible)
  for (const topic of topicResponses) {
    if (isVisible(topic)) continue
    for (const partition of topic.partitions) {
      partition.committedOffset = -1n
      partition.committedLeaderEpoch = -1
      partition.metadata = ''
      partition.errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
    }
  }
  return topicResponses
}

type Topics = readonly {
  readonly name: string
  readonly topicId?: string
  readonly partitionIndexes: readonly number[]
}[]

function* partitionsOf(groupId: string, topics: Topics | null): Generator<string> {
  for (const { name, topicId, partitionIndexes } of topics ?? []) {
    for (const partition of partitionIndexes) yield `${partition}:${topicId ?? ''}:${name}:${groupId}`
  }
}
