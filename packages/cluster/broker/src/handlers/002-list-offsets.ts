/**
 * ListOffsets, versions 1-11 (KIP-79, KIP-98, KIP-207, KIP-320, KIP-734, KIP-405, KIP-1005, KIP-1023, KIP-1075).
 *
 * | timestamp | from version | result |
 * | --- | --- | --- |
 * | -1 latest | 1 | high watermark, or last stable offset with read_committed; the log end for replicas and debuggers |
 * | -2 earliest | 1 | log start |
 * | -3 max timestamp | 7 | first record that has the largest timestamp |
 * | -4 earliest local | 8 | first offset on this broker's disk |
 * | -5 latest tiered | 9 | last offset in the object store, or -1 |
 * | -6 earliest pending upload | 11 | first offset that is not in the object store, or -1 without tiering |
 * | 0 and above | 1 | first record that is not older |
 *
 * - The client needs DESCRIBE on each topic.
 * - Only the leader responds, unless the request has the debugging replica id.
 * - The partition is UNSUPPORTED_VERSION for other negative timestamps, and for one of the table in an older version.
 * - If clients cannot fetch the record yet, the response is -1 without an error.
 * - If the request names a partition twice, the response contains it once, with INVALID_REQUEST.
 * - v4: leader epochs. A new leader may not know yet which records are committed, so its latest offset could be too
 *   low. Until it knows, the error is OFFSET_NOT_AVAILABLE, or LEADER_NOT_AVAILABLE below v5.
 * - v10: a timeout for searches in the object store. The default is `remote.list.offsets.request.timeout.ms`.
 */
import { DiskError, forEachConcurrently, settledWithin } from '@ottla/base'
import { type PartitionLog, RemoteLogError, type TimestampOffset } from '@ottla/log'
import {
  createListOffsetsResponse,
  createListOffsetsResponseListOffsetsPartitionResponse,
  createListOffsetsResponseListOffsetsTopicResponse,
  decodeOffsetTag,
  ErrorCode,
  encodeOffsetTag,
  type ListOffsetsRequest,
  type ListOffsetsRequestListOffsetsPartition,
  ListOffsetsRequestType,
  type ListOffsetsResponse,
  type ListOffsetsResponseListOffsetsPartitionResponse,
  type ListOffsetsResponseListOffsetsTopicResponse,
  ListOffsetsResponseType,
  PURGE_OFFSET_TAG,
} from '@ottla/protocol'
import { type AnyHandler, type Call, type HandlerResult, handler, withOpenLogs } from '../handler.ts'
import type { Partition } from '../replication/partition.ts'

const LATEST = -1n
const EARLIEST = -2n
const MAX_TIMESTAMP = -3n
const EARLIEST_LOCAL = -4n
const LATEST_TIERED = -5n
const EARLIEST_PENDING_UPLOAD = -6n

const MIN_VERSION_BY_TIMESTAMP: ReadonlyMap<bigint, number> = new Map([
  [LATEST, 1],
  [EARLIEST, 1],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL, 8],
  [LATEST_TIERED, 9],
  [EARLIEST_PENDING_UPLOAD, 11],
])

const LEADER_EPOCH_SINCE = 4
const OFFSET_NOT_AVAILABLE_SINCE = 5
const CONSUMER_REPLICA_ID = -1
const DEBUGGING_REPLICA_ID = -2
const READ_UNCOMMITTED = 0
const READ_COMMITTED = 1
const MAX_INT64 = 2n ** 63n - 1n
/** Limits the concurrent timestamp searches of one request, because they read files. */
const CONCURRENT_SEARCHES = 8

export const listOffsetsHandler: AnyHandler = handler<ListOffsetsRequest, ListOffsetsResponse>({
  request: ListOffsetsRequestType,
  response: ListOffsetsResponseType,
  divisible: [{ request: 'topics', response: 'topics' }],
  handle: withOpenLogs(({ topics }) => topics, listOffsets),
})

type PartitionRequest = ListOffsetsRequestListOffsetsPartition
type PartitionResponse = ListOffsetsResponseListOffsetsPartitionResponse

function listOffsets(request: ListOffsetsRequest, call: Call): HandlerResult<ListOffsetsResponse> {
  const { isolationLevel } = request
  if (isolationLevel !== READ_UNCOMMITTED && isolationLevel !== READ_COMMITTED) return errorResponse(request)
  const topics: ListOffsetsResponseListOffsetsTopicResponse[] = []
  const searches: (() => Promise<void>)[] = []
  const requestedTopics = groupByTopic(request)
  const allowed = call.authorize('DESCRIBE', 'TOPIC', [...requestedTopics.keys()])
  for (const [name, requested] of requestedTopics) {
    const topic = createListOffsetsResponseListOffsetsTopicResponse({ name })
    topics.push(topic)
    for (const [partitionIndex, partitionRequest] of requested) {
      const partitionResponse = createListOffsetsResponseListOffsetsPartitionResponse({ partitionIndex })
      topic.partitions.push(partitionResponse)
      if (!allowed.has(name)) {
        partitionResponse.errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
        continue
      }
      const search = lookUpOffset(name, partitionRequest, partitionResponse, request, call)
      if (search !== null) searches.push(search)
    }
  }
  const response = createListOffsetsResponse({ topics })
  if (searches.length === 0) return response
  return forEachConcurrently(searches, CONCURRENT_SEARCHES, (run) => run()).then(() => response)
}

/** Kafka fails for unknown isolation levels: every partition of the request gets UNKNOWN_SERVER_ERROR. */
function errorResponse({ topics }: ListOffsetsRequest): ListOffsetsResponse {
  const errorCode = ErrorCode.UNKNOWN_SERVER_ERROR
  return createListOffsetsResponse({
    topics: topics.map(({ name, partitions }) =>
      createListOffsetsResponseListOffsetsTopicResponse({
        name,
        partitions: partitions.map(({ partitionIndex }) =>
          createListOffsetsResponseListOffsetsPartitionResponse({ partitionIndex, errorCode }),
        ),
      }),
    ),
  })
}

/** The response contains no topics without partitions. A partition is null if the request names it more than once. */
function groupByTopic({ topics }: ListOffsetsRequest): Map<string, Map<number, PartitionRequest | null>> {
  const result = new Map<string, Map<number, PartitionRequest | null>>()
  for (const { name, partitions } of topics) {
    if (partitions.length === 0) continue
    let requested = result.get(name)
    if (requested === undefined) result.set(name, (requested = new Map<number, PartitionRequest | null>()))
    for (const partition of partitions) {
      const { partitionIndex } = partition
      requested.set(partitionIndex, requested.has(partitionIndex) ? null : partition)
    }
  }
  return result
}

/** Fills in the response, or returns a deferred search that does so if files must be read. */
function lookUpOffset(
  topic: string,
  requested: PartitionRequest | null,
  partitionResponse: PartitionResponse,
  request: ListOffsetsRequest,
  call: Call,
): (() => Promise<void>) | null {
  const { broker, apiVersion } = call
  const refuse = (errorCode: number): null => {
    partitionResponse.errorCode = errorCode
    return null
  }
  if (requested === null) return refuse(ErrorCode.INVALID_REQUEST)
  const { timestamp, currentLeaderEpoch } = requested
  if (timestamp < 0n && apiVersion < (MIN_VERSION_BY_TIMESTAMP.get(timestamp) ?? Infinity)) {
    return refuse(ErrorCode.UNSUPPORTED_VERSION)
  }
  const partition = broker.replicas.findByName(topic, requested.partitionIndex)
  if (typeof partition === 'number') return refuse(partition)
  const error = checkRole(partition, currentLeaderEpoch, request)
  if (error !== ErrorCode.NONE) return refuse(error)
  const log = partition.log!
  if (decodeOffsetTag(requested.unknownTags, PURGE_OFFSET_TAG) !== null) {
    partitionResponse.unknownTags = [encodeOffsetTag(PURGE_OFFSET_TAG, log.purgeOffset)]
  }
  const start = offsetForSentinel(log, timestamp)
  if (start !== undefined) {
    if (start >= 0) setResult(partitionResponse, -1, start, log.epochForOffset(start), apiVersion)
    return null
  }
  const unavailableError = isHighWatermarkStale(partition, request)
    ? apiVersion >= OFFSET_NOT_AVAILABLE_SINCE
      ? ErrorCode.OFFSET_NOT_AVAILABLE
      : ErrorCode.LEADER_NOT_AVAILABLE
    : ErrorCode.NONE
  if (timestamp !== LATEST) {
    const searchInto = (into: PartitionResponse): Promise<void> =>
      searchByTimestamp(partition, requested, into, request, apiVersion, unavailableError)
    return log.isTiered
      ? withTimeout(searchInto, partitionResponse, request, call)
      : () => searchInto(partitionResponse)
  }
  if (unavailableError !== ErrorCode.NONE) return refuse(unavailableError)
  setResult(partitionResponse, -1, visibleEndOffset(log, request), partition.leaderEpoch, apiVersion)
  return null
}

function checkRole(partition: Partition, leaderEpoch: number, { replicaId }: ListOffsetsRequest): number {
  return replicaId === DEBUGGING_REPLICA_ID ? partition.checkReplica(leaderEpoch) : partition.checkLeader(leaderEpoch)
}

/** Resolves the sentinel timestamps -2 and -4 to -6 to an offset, or -1. undefined for other timestamps. */
function offsetForSentinel(log: PartitionLog, timestamp: bigint): number | undefined {
  if (timestamp === EARLIEST) return log.logStartOffset
  if (timestamp === EARLIEST_LOCAL) return log.localStartOffset
  if (timestamp !== LATEST_TIERED && timestamp !== EARLIEST_PENDING_UPLOAD) return undefined
  const end = log.remote?.uploadedEnd(log.localStartOffset) ?? log.localStartOffset
  if (timestamp === EARLIEST_PENDING_UPLOAD) return log.isTiered ? end : -1
  return end === log.logStartOffset ? -1 : end - 1
}

/** The timeout starts now, even if the search is queued. */
function withTimeout(
  searchInto: (partitionResponse: PartitionResponse) => Promise<void>,
  partitionResponse: PartitionResponse,
  { timeoutMs }: ListOffsetsRequest,
  { broker, clock }: Call,
): () => Promise<void> {
  const defaultTimeoutMs = Number(broker.metadata.configs.brokerValue('remote.list.offsets.request.timeout.ms'))
  const deadline = clock.monotonic() + (timeoutMs > 0 ? timeoutMs : defaultTimeoutMs)
  return async () => {
    const searchResult = { ...partitionResponse }
    partitionResponse.errorCode = ErrorCode.REQUEST_TIMED_OUT
    if (clock.monotonic() >= deadline) return
    let isDone = false
    const searching = searchInto(searchResult).finally(() => (isDone = true))
    await settledWithin(clock, deadline - clock.monotonic(), searching)
    if (!isDone) return
    await searching
    Object.assign(partitionResponse, searchResult)
  }
}

async function searchByTimestamp(
  partition: Partition,
  { timestamp, currentLeaderEpoch }: PartitionRequest,
  partitionResponse: PartitionResponse,
  request: ListOffsetsRequest,
  apiVersion: number,
  unavailableError: number,
): Promise<void> {
  const log = partition.log!
  const end = visibleEndOffset(log, request)
  let hit: TimestampOffset | null = null
  try {
    hit = await (timestamp === MAX_TIMESTAMP ? log.offsetOfMaxTimestamp() : log.offsetForTimestamp(Number(timestamp)))
  } catch (error) {
    if (!(error instanceof DiskError || error instanceof RemoteLogError)) throw error
    partitionResponse.errorCode = error instanceof RemoteLogError ? error.errorCode : ErrorCode.KAFKA_STORAGE_ERROR
    return
  }
  // The broker may have lost the partition during the search.
  partitionResponse.errorCode = checkRole(partition, currentLeaderEpoch, request)
  if (partitionResponse.errorCode !== ErrorCode.NONE) return
  if (hit !== null && hit.offset < end) {
    setResult(partitionResponse, hit.timestamp, hit.offset, hit.leaderEpoch, apiVersion)
  } else {
    partitionResponse.errorCode = unavailableError
  }
}

function setResult(
  partitionResponse: PartitionResponse,
  timestamp: number,
  offset: number,
  leaderEpoch: number,
  apiVersion: number,
): void {
  // A double cannot hold the largest int64 and becomes 2^63, which does not fit into the field.
  partitionResponse.timestamp = timestamp >= 2 ** 63 ? MAX_INT64 : BigInt(timestamp)
  partitionResponse.offset = offset
  if (apiVersion >= LEADER_EPOCH_SINCE) partitionResponse.leaderEpoch = leaderEpoch
}

/** Consumers see what they may fetch. Replicas and debugging tools see everything that is written to the file. */
function visibleEndOffset(log: PartitionLog, { replicaId, isolationLevel }: ListOffsetsRequest): number {
  if (replicaId !== CONSUMER_REPLICA_ID) return log.writtenOffset
  return isolationLevel === READ_COMMITTED ? log.lastStableOffset : log.highWatermark
}

function isHighWatermarkStale(partition: Partition, { replicaId }: ListOffsetsRequest): boolean {
  return replicaId === CONSUMER_REPLICA_ID && partition.highWatermark < partition.epochStartOffset
}
