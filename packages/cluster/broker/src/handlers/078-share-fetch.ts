/**
 * ShareFetch, versions 1-2 (KIP-932): acquires records for a member of a share group. No other member gets them until
 * their lock expires.
 *
 * - The client needs READ on the group and on each topic. Only the leader of a partition responds.
 * - Epoch 0 begins a session, -1 ends it, and the numbers between them continue it. A session ends with its connection.
 * - The request may also contain acknowledgements, but not if it begins the session.
 * - The response waits until the member gets records, a partition has an error, or `maxWaitMs` has elapsed. It has
 *   whole batches. `acquiredRecords` says which records are for this member.
 * - v2: the member can limit the number of records exactly (KIP-1206), and can renew locks (KIP-1222). A request that
 *   renews locks gets no records, because waiting for them could take longer than the locks.
 * - If there are too many sessions, the error comes after `maxWaitMs`, so that the client does not repeat the request
 *   without a pause. Unlike Kafka, a full cache first evicts sessions of a user who holds more than the newcomer.
 */
import { sleep } from '@ottla/base'
import { whileConnected } from '@ottla/dispatch'
import {
  createShareFetchResponse,
  createShareFetchResponseAcquiredRecords,
  createShareFetchResponseLeaderIdAndEpoch,
  createShareFetchResponseNodeEndpoint,
  createShareFetchResponsePartitionData,
  createShareFetchResponseShareFetchableTopicResponse,
  ErrorCode,
  errorInfo,
  type ShareFetchRequest,
  ShareFetchRequestType,
  type ShareFetchResponse,
  type ShareFetchResponsePartitionData,
  ShareFetchResponseType,
} from '@ottla/protocol'
import { DelayedFetch } from '../fetch/delayed-fetch.ts'
import { TopicPartitionMap } from '../fetch/topic-partition-map.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { type AcknowledgeResult, acknowledgeAll } from '../share/acknowledging.ts'
import { CurrentLeaders, checkMember, type FindPartition, findPartitionFor } from '../share/member-request.ts'
import { MAX_WAIT_MS, ShareFetchOperation, type ShareFetchResult } from '../share/share-fetch-operation.ts'
import { FINAL_EPOCH, INITIAL_EPOCH, type SessionPartition, type ShareSession } from '../share/share-sessions.ts'

export const shareFetchHandler: AnyHandler = handler<ShareFetchRequest, ShareFetchResponse>({
  request: ShareFetchRequestType,
  response: ShareFetchResponseType,
  handle: shareFetch,
})

async function shareFetch(request: ShareFetchRequest, call: Call): Promise<ShareFetchResponse | null> {
  const { shares } = call.broker
  const session = sessionFor(request, call)
  if (typeof session === 'number') {
    if (session === ErrorCode.SHARE_SESSION_LIMIT_REACHED) {
      await sleep(call.clock, Math.min(request.maxWaitMs, MAX_WAIT_MS))
    }
    return createShareFetchResponse({ errorCode: session, errorMessage: errorInfo(session).text })
  }
  const { groupId, memberId } = session
  const added = session.unreported.splice(0)
  const topicIds = [...request.topics, ...session.watchlist.pendingValues()].map(({ topicId }) => topicId)
  const find = findPartitionFor(topicIds, call)
  const member = { groupId, memberId, mayRenew: request.isRenewAck }
  const isLast = request.shareSessionEpoch === FINAL_EPOCH
  const [acknowledged, records] = await Promise.all([
    acknowledgeAll(call.broker, request.topics, member, find),
    isLast || request.isRenewAck ? [] : acquireRecords(request, session, find, call),
  ])
  if (isLast) void shares.end(session)
  return records === null ? null : buildResponse(session, added, records, acknowledged, call)
}

/** Returns the member's session, or the error for the whole request. */
function sessionFor(request: ShareFetchRequest, call: Call): ShareSession | number {
  const errorCode = checkMember(request, call)
  if (errorCode !== ErrorCode.NONE) return errorCode
  const { groupId, memberId, shareSessionEpoch: epoch, topics } = request
  const { maxBytes, minBytes, maxRecords, maxWaitMs } = request
  const requestsRecords = maxBytes !== 0 || minBytes !== 0 || maxRecords !== 0 || maxWaitMs !== 0
  if (request.isRenewAck && requestsRecords) return ErrorCode.INVALID_REQUEST
  const acknowledges = topics.some(({ partitions }) =>
    partitions.some(({ acknowledgementBatches }) => acknowledgementBatches.length > 0),
  )
  if (epoch === INITIAL_EPOCH && acknowledges) return ErrorCode.INVALID_REQUEST
  const { shares } = call.broker
  const session =
    epoch === INITIAL_EPOCH
      ? shares.begin(groupId!, memberId!, call.connection)
      : shares.sessions.next(groupId!, memberId!, epoch)
  if (typeof session === 'number' || epoch === FINAL_EPOCH) return session
  const added = topics.flatMap(({ topicId, partitions }) =>
    partitions.map(({ partitionIndex: partition }) => ({ topicId, partition })),
  )
  const removed = request.forgottenTopicsData.flatMap(({ topicId, partitions }) =>
    partitions.map((partition) => ({ topicId, partition })),
  )
  const limitError = shares.update(session, added, removed)
  if (limitError !== ErrorCode.NONE) return limitError
  session.watchlist.assume([call.broker.metadata.generation, call.principal, call.clientHost])
  return session
}

/** Resolves to null if the client has disconnected. */
async function acquireRecords(
  request: ShareFetchRequest,
  session: ShareSession,
  find: FindPartition,
  call: Call,
): Promise<readonly ShareFetchResult[] | null> {
  const delayedFetch = new DelayedFetch(new ShareFetchOperation(request, call, session, find))
  return await whileConnected(call.connection, Promise.resolve(delayedFetch.run()), () => delayedFetch.cancel())
}

/** The response contains only partitions that are new to the session, or have records, errors or acknowledgements. */
function buildResponse(
  { groupId }: ShareSession,
  added: readonly SessionPartition[],
  records: readonly ShareFetchResult[],
  acknowledged: readonly AcknowledgeResult[],
  call: Call,
): ShareFetchResponse {
  const { lockDurationMs } = call.broker.shares.partitions.settingsOf(groupId)
  const response = createShareFetchResponse({ acquisitionLockTimeoutMs: lockDurationMs })
  const leaders = new CurrentLeaders(call)
  const results = new TopicPartitionMap<ShareFetchResponsePartitionData>()
  const dataOf = (topicId: string, partitionIndex: number): ShareFetchResponsePartitionData => {
    const data = results.get(topicId, partitionIndex) ?? createShareFetchResponsePartitionData({ partitionIndex })
    results.set(topicId, partitionIndex, data)
    return data
  }
  for (const { topicId, partition } of added) dataOf(topicId, partition)
  for (const { topicId, partition, errorCode, records: bytes, acquired } of records) {
    if (errorCode === ErrorCode.NONE && acquired.length === 0) continue
    const data = dataOf(topicId, partition)
    data.errorCode = errorCode
    data.errorMessage = messageOf(errorCode)
    data.currentLeader = createShareFetchResponseLeaderIdAndEpoch(leaders.of({ topicId, partition }, errorCode))
    data.records = bytes
    data.acquiredRecords = acquired.map(({ first, last, deliveryCount }) =>
      createShareFetchResponseAcquiredRecords({ firstOffset: first, lastOffset: last, deliveryCount }),
    )
    const name = call.broker.metadata.image.topics.topicById(topicId)?.name
    const topic = name ?? topicId
    const size = bytes.reduce((sum, { length }) => sum + length, 0)
    if (name !== undefined) call.broker.topicMetrics.mark(name, 'BytesOutPerSec', size)
    call.broker.replicas.get(topicId, partition)?.bytesOut.mark(size, call.broker.clock.monotonic())
    for (const [index, { first, last }] of acquired.entries()) {
      call.transferred({
        api: 'ShareFetch',
        topic,
        partition,
        from: first,
        to: last + 1,
        bytes: index === 0 ? size : 0,
      })
    }
  }
  for (const { topicId, partition, errorCode } of acknowledged) {
    const data = dataOf(topicId, partition)
    data.acknowledgeErrorCode = errorCode
    data.acknowledgeErrorMessage = messageOf(errorCode)
  }
  response.responses = results
    .byTopic()
    .map(([topicId, partitions]) => createShareFetchResponseShareFetchableTopicResponse({ topicId, partitions }))
  // The records are already acquired, so they are sent even above the quota. The next fetch is throttled.
  const chunks = records.flatMap((record) => record.records)
  const bytes = chunks.reduce((sum, { length }) => sum + length, 0)
  response.throttleTimeMs = call.broker.clientQuotas.recordFetch(call, bytes)
  response.nodeEndpoints = leaders.nodes.map(createShareFetchResponseNodeEndpoint)
  return response
}

function messageOf(errorCode: number): string | null {
  return errorCode === ErrorCode.NONE ? null : errorInfo(errorCode).text
}
