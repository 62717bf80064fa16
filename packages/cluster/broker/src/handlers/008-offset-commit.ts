/**
 * OffsetCommit, versions 2-10 (KIP-98, KIP-211, KIP-320, KIP-345, KIP-848, KIP-1166).
 *
 * - The client needs READ on the group and on each topic.
 * - The response waits until the offsets are committed in the group's partition of `__consumer_offsets`.
 * - A partition that does not exist, or metadata longer than `offset.metadata.max.bytes`, is an error of that
 *   partition. The offsets of the other partitions are stored.
 * - Generation -1 with an empty member id commits for a group without members.
 * - v5: the retention time is removed. v6: leader epochs. v7: group.instance.id.
 * - v9: the generation may be the member epoch of KIP-848. If the request has one but the group does not exist, the
 *   error is GROUP_ID_NOT_FOUND.
 * - v10: topics by id. An unknown id is UNKNOWN_TOPIC_ID.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  createOffsetCommitResponse,
  createOffsetCommitResponsePartition,
  createOffsetCommitResponseTopic,
  ErrorCode,
  type OffsetCommitRequest,
  type OffsetCommitRequestTopic,
  OffsetCommitRequestType,
  type OffsetCommitResponse,
  type OffsetCommitResponseTopic,
  OffsetCommitResponseType,
} from '@ottla/protocol'
import { groupContext } from '../coordinators/group-context.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

const TOPIC_IDS_SINCE = 10

export const offsetCommitHandler: AnyHandler = handler<OffsetCommitRequest, OffsetCommitResponse>({
  request: OffsetCommitRequestType,
  response: OffsetCommitResponseType,
  handle: offsetCommit,
})

async function offsetCommit(request: OffsetCommitRequest, call: Call): Promise<OffsetCommitResponse> {
  if (!isAllowed(call, 'READ', 'GROUP', request.groupId)) {
    const errorCode = ErrorCode.GROUP_AUTHORIZATION_FAILED
    return createOffsetCommitResponse({ topics: request.topics.map((topic) => errorResult(topic, errorCode)) })
  }
  const { topics } = call.broker.metadata.image
  const nameOf = ({ name, topicId }: OffsetCommitRequestTopic): string | null =>
    call.apiVersion >= TOPIC_IDS_SINCE ? (topics.topicById(topicId)?.name ?? null) : name
  const names = request.topics.flatMap((topic) => nameOf(topic) ?? [])
  const allowed = call.authorize('READ', 'TOPIC', names)
  // An unknown topic id cannot be authorized. The coordinator returns a different error for it.
  const isDenied = (topic: OffsetCommitRequestTopic): boolean => {
    const name = nameOf(topic)
    return name !== null && !allowed.has(name)
  }
  const denied = request.topics
    .filter(isDenied)
    .map((topic) => errorResult(topic, ErrorCode.TOPIC_AUTHORIZATION_FAILED))
  if (denied.length === 0) return call.broker.coordinators.groups.offsetCommit(request, groupContext(call))
  const rest = { ...request, topics: request.topics.filter((topic) => !isDenied(topic)) }
  if (rest.topics.length === 0) return createOffsetCommitResponse({ topics: denied })
  const response = await call.broker.coordinators.groups.offsetCommit(rest, groupContext(call))
  return { ...response, topics: [...denied, ...response.topics] }
}

function errorResult(
  { name, topicId, partitions }: OffsetCommitRequestTopic,
  errorCode: number,
): OffsetCommitResponseTopic {
  return createOffsetCommitResponseTopic({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) =>
      createOffsetCommitResponsePartition({ partitionIndex, errorCode }),
    ),
  })
}
