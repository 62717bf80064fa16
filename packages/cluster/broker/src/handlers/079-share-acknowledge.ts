/**
 * ShareAcknowledge, versions 1-2 (KIP-932): a member of a share group accepts, releases or rejects records.
 *
 * - The client needs READ on the group and on each topic.
 * - It needs a session, which it has begun with ShareFetch. Epoch -1 ends the session.
 * - An acknowledgement is valid only as long as the member has the lock. Otherwise the partition gets
 *   INVALID_RECORD_STATE.
 * - v2: the member can renew locks (KIP-1222).
 */
import {
  createShareAcknowledgeResponse,
  createShareAcknowledgeResponseLeaderIdAndEpoch,
  createShareAcknowledgeResponseNodeEndpoint,
  createShareAcknowledgeResponsePartitionData,
  createShareAcknowledgeResponseShareAcknowledgeTopicResponse,
  ErrorCode,
  errorInfo,
  type ShareAcknowledgeRequest,
  ShareAcknowledgeRequestType,
  type ShareAcknowledgeResponse,
  ShareAcknowledgeResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { acknowledgeAll } from '../share/acknowledging.ts'
import { CurrentLeaders, checkMember, findPartitionFor } from '../share/member-request.ts'
import { FINAL_EPOCH, INITIAL_EPOCH, type ShareSession } from '../share/share-sessions.ts'

export const shareAcknowledgeHandler: AnyHandler = handler<ShareAcknowledgeRequest, ShareAcknowledgeResponse>({
  request: ShareAcknowledgeRequestType,
  response: ShareAcknowledgeResponseType,
  handle: shareAcknowledge,
})

async function shareAcknowledge(request: ShareAcknowledgeRequest, call: Call): Promise<ShareAcknowledgeResponse> {
  const { shares } = call.broker
  const session = sessionFor(request, call)
  if (typeof session === 'number') {
    return createShareAcknowledgeResponse({ errorCode: session, errorMessage: errorInfo(session).text })
  }
  const { groupId, memberId } = session
  const find = findPartitionFor(
    request.topics.map(({ topicId }) => topicId),
    call,
  )
  const member = { groupId, memberId, mayRenew: request.isRenewAck }
  const acknowledged = await acknowledgeAll(call.broker, request.topics, member, find)
  if (request.shareSessionEpoch === FINAL_EPOCH) void shares.end(session)
  const leaders = new CurrentLeaders(call)
  const response = createShareAcknowledgeResponse({
    acquisitionLockTimeoutMs: shares.partitions.settingsOf(groupId).lockDurationMs,
    responses: request.topics.map(({ topicId }) =>
      createShareAcknowledgeResponseShareAcknowledgeTopicResponse({
        topicId,
        partitions: acknowledged
          .filter((result) => result.topicId === topicId)
          .map((result) =>
            createShareAcknowledgeResponsePartitionData({
              partitionIndex: result.partition,
              errorCode: result.errorCode,
              errorMessage: result.errorCode === ErrorCode.NONE ? null : errorInfo(result.errorCode).text,
              currentLeader: createShareAcknowledgeResponseLeaderIdAndEpoch(leaders.of(result, result.errorCode)),
            }),
          ),
      }),
    ),
  })
  response.nodeEndpoints = leaders.nodes.map(createShareAcknowledgeResponseNodeEndpoint)
  return response
}

/** Returns the member's session, or the error for the whole request. */
function sessionFor(request: ShareAcknowledgeRequest, call: Call): ShareSession | number {
  const errorCode = checkMember(request, call)
  if (errorCode !== ErrorCode.NONE) return errorCode
  const { groupId, memberId, shareSessionEpoch: epoch } = request
  if (epoch === INITIAL_EPOCH) return ErrorCode.INVALID_SHARE_SESSION_EPOCH
  return call.broker.shares.sessions.next(groupId!, memberId!, epoch)
}
