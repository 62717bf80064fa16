/** Reads a topic with one partition, from the broker that leads it. */
import { NetworkError } from '@ottla/base'
import type { TopicImage } from '@ottla/metadata'
import {
  type BatchRecord,
  batchNextOffset,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  ErrorCode,
  errorInfo,
  FetchRequestType,
  inOnePiece,
  isControlBatch,
  ListOffsetsRequestType,
  nextBatch,
  readRecords,
} from '@ottla/protocol'
import type { BrokerPeers } from '../cluster/broker-peers.ts'

export const LATEST = -1n
export const EARLIEST = -2n

/** The first version of Fetch that has topic ids. */
const FETCH_BY_ID = 13
const LIST_OFFSETS_VERSION = 1
const MAX_BYTES = 1 << 20

export interface ReadResult {
  readonly records: readonly BatchRecord[]
  /** The offset for the next call. */
  readonly next: number
  /** True if the topic has no later records. */
  readonly isAtEnd: boolean
}

/** Waits up to `maxWaitMs` for a record. Rejects if the leader does not answer or refuses. */
export async function readFrom(
  peers: BrokerPeers,
  topic: TopicImage,
  offset: number,
  maxWaitMs: number,
): Promise<ReadResult> {
  const wanted = createFetchRequestFetchPartition({ partition: 0, fetchOffset: offset, partitionMaxBytes: MAX_BYTES })
  const topics = [createFetchRequestFetchTopic({ topicId: topic.id, partitions: [wanted] })]
  const request = createFetchRequest({ maxWaitMs, minBytes: 1, maxBytes: MAX_BYTES, topics })
  const response = await peers.request(leaderOf(topic), FetchRequestType, request, FETCH_BY_ID)
  const partition = response.responses[0]?.partitions[0]
  check(response.errorCode === ErrorCode.NONE ? (partition?.errorCode ?? ErrorCode.NONE) : response.errorCode)
  const bytes = inOnePiece(partition?.records ?? Buffer.alloc(0))
  const records: BatchRecord[] = []
  let next = offset
  for (let at = 0, size = nextBatch(bytes, 0); size > 0; at += size, size = nextBatch(bytes, at)) {
    // A compressed batch may begin before the wanted offset.
    if (!isControlBatch(bytes, at)) {
      records.push(...(readRecords(bytes, at).records ?? []).filter((one) => one.offset >= offset))
    }
    next = batchNextOffset(bytes, at)
  }
  return { records, next, isAtEnd: next === offset || next >= (partition?.highWatermark ?? 0) }
}

/** The first or the next offset of the topic. Rejects if the leader does not answer or refuses. */
export async function offsetOf(peers: BrokerPeers, topic: TopicImage, timestamp: bigint): Promise<number> {
  const wanted = createListOffsetsRequestListOffsetsPartition({ partitionIndex: 0, timestamp })
  const topics = [createListOffsetsRequestListOffsetsTopic({ name: topic.name, partitions: [wanted] })]
  const request = createListOffsetsRequest({ topics })
  const response = await peers.request(leaderOf(topic), ListOffsetsRequestType, request, LIST_OFFSETS_VERSION)
  const { errorCode, offset } = response.topics[0]!.partitions[0]!
  check(errorCode)
  return offset
}

function leaderOf(topic: TopicImage): number {
  const leader = topic.partitions.get(0)?.leader ?? -1
  if (leader < 0) throw new NetworkError(`${topic.name} has no leader`, 'ENOTFOUND')
  return leader
}

function check(errorCode: number): void {
  if (errorCode !== ErrorCode.NONE) throw new Error(errorInfo(errorCode).name)
}
