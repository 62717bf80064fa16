/**
 * DeleteShareGroupOffsets, version 0 (KIP-932): deletes an empty share group's start offsets for the given topics.
 *
 * - The client needs DELETE on the group, and READ on the topics.
 * - The error is NON_EMPTY_GROUP if the group has members, and GROUP_ID_NOT_FOUND if it does not exist.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  createDeleteShareGroupOffsetsResponse,
  createDeleteShareGroupOffsetsResponseTopic,
  type DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsRequestType,
  type DeleteShareGroupOffsetsResponse,
  DeleteShareGroupOffsetsResponseType,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'
import { hasShareGroups } from './076-share-group-heartbeat.ts'

export const deleteShareGroupOffsetsHandler: AnyHandler = handler<
  DeleteShareGroupOffsetsRequest,
  DeleteShareGroupOffsetsResponse
>({
  request: DeleteShareGroupOffsetsRequestType,
  response: DeleteShareGroupOffsetsResponseType,
  handle: async (request, call) => {
    const refused = (errorCode: number) =>
      createDeleteShareGroupOffsetsResponse({ errorCode, errorMessage: errorInfo(errorCode).text })
    if (!hasShareGroups(call)) return refused(ErrorCode.UNSUPPORTED_VERSION)
    if (!isAllowed(call, 'DELETE', 'GROUP', request.groupId)) return refused(ErrorCode.GROUP_AUTHORIZATION_FAILED)
    const names = request.topics.map(({ topicName }) => topicName)
    const allowed = call.authorize('READ', 'TOPIC', names)
    const topics = request.topics.filter(({ topicName }) => allowed.has(topicName))
    const response = await call.broker.coordinators.groups.shares.deleteOffsets({ ...request, topics })
    const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
    for (const topicName of names) {
      if (allowed.has(topicName) || response.errorCode !== ErrorCode.NONE) continue
      response.responses.push(
        createDeleteShareGroupOffsetsResponseTopic({ topicName, errorCode, errorMessage: errorInfo(errorCode).text }),
      )
    }
    return response
  },
})
