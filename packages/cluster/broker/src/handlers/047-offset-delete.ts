/**
 * OffsetDelete, version 0 (KIP-496).
 *
 * - The client needs DELETE on the group and READ on each topic.
 * - If members of a consumer group read a topic, its offsets are kept, and the error is GROUP_SUBSCRIBED_TO_TOPIC. If a
 *   group of another type has members, the error is NON_EMPTY_GROUP.
 * - A partition that does not exist gets an error. A partition without an offset does not.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  createOffsetDeleteResponse,
  createOffsetDeleteResponsePartition,
  createOffsetDeleteResponseTopic,
  ErrorCode,
  type OffsetDeleteRequest,
  OffsetDeleteRequestType,
  type OffsetDeleteResponse,
  OffsetDeleteResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const offsetDeleteHandler: AnyHandler = handler<OffsetDeleteRequest, OffsetDeleteResponse>({
  request: OffsetDeleteRequestType,
  response: OffsetDeleteResponseType,
  divisible: [{ request: 'topics', response: 'topics' }],
  handle: offsetDelete,
})

async function offsetDelete(request: OffsetDeleteRequest, call: Call): Promise<OffsetDeleteResponse> {
  if (!isAllowed(call, 'DELETE', 'GROUP', request.groupId)) {
    return createOffsetDeleteResponse({ errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED })
  }
  const names = request.topics.map(({ name }) => name)
  const allowed = call.authorize('READ', 'TOPIC', names)
  const topics = request.topics.filter(({ name }) => allowed.has(name))
  const response = await call.broker.coordinators.groups.offsetDelete({ ...request, topics })
  for (const { name, partitions } of request.topics) {
    if (allowed.has(name)) continue
    const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
    const refused = partitions.map(({ partitionIndex }) =>
      createOffsetDeleteResponsePartition({ partitionIndex, errorCode }),
    )
    response.topics.push(createOffsetDeleteResponseTopic({ name, partitions: refused }))
  }
  return response
}
