/**
 * AlterShareGroupOffsets, version 0 (KIP-932): sets the start offsets of a share group without members.
 *
 * - The client needs READ on the group and on the topics.
 * - The error is NON_EMPTY_GROUP if the group has members. If it does not exist, it is created.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  type AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsRequestType,
  type AlterShareGroupOffsetsResponse,
  AlterShareGroupOffsetsResponseType,
  createAlterShareGroupOffsetsResponse,
  createAlterShareGroupOffsetsResponsePartition,
  createAlterShareGroupOffsetsResponseTopic,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'
import { hasShareGroups } from './076-share-group-heartbeat.ts'

export const alterShareGroupOffsetsHandler: AnyHandler = handler<
  AlterShareGroupOffsetsRequest,
  AlterShareGroupOffsetsResponse
>({
  request: AlterShareGroupOffsetsRequestType,
  response: AlterShareGroupOffsetsResponseType,
  handle: async (request, call) => {
    const refused = (errorCode: number) =>
      createAlterShareGroupOffsetsResponse({ errorCode, errorMessage: errorInfo(errorCode).text })
    if (!hasShareGroups(call)) return refused(ErrorCode.UNSUPPORTED_VERSION)
    if (!isAllowed(call, 'READ', 'GROUP', request.groupId)) return refused(ErrorCode.GROUP_AUTHORIZATION_FAILED)
    const names = request.topics.map(({ topicName }) => topicName)
    const allowed = call.authorize('READ', 'TOPIC', names)
    const topics = request.topics.filter(({ topicName }) => allowed.has(topicName))
    const response = await call.broker.coordinators.groups.shares.alterOffsets({ ...request, topics })
    const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
    for (const { topicName, partitions } of request.topics) {
      if (allowed.has(topicName) || response.errorCode !== ErrorCode.NONE) continue
      response.responses.push(
        createAlterShareGroupOffsetsResponseTopic({
          topicName,
          partitions: partitions.map(({ partitionIndex }) =>
            createAlterShareGroupOffsetsResponsePartition({
              partitionIndex,
              errorCode,
              errorMessage: errorInfo(errorCode).text,
            }),
          ),
        }),
      )
    }
    return response
  },
})
