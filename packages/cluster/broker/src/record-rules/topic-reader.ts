/** Reads a topic with one partition, from the broker that leads it. */

import { type LoopBudget, NetworkError } from '@ottla/base'
import type { TopicImage } from '@ottla/metadata'
import {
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
  ListOffsetsRequestType,
} from '@ottla/protocol'
import { OperationError } from '@ottla/state-machine'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import { type StoredRecords, storedRecords } from '../fetch/stored-records.ts'

export const LATEST = -1n
export const EARLIEST = -2n

/** The first version of Fetch that has topic ids. */
const FETCH_BY_ID = 13
const LIST_OFFSETS_VERSION = 1
const MAX_BYTES = 1 << 20

export interface ReadResult extends StoredRecords {
  /** True if the topic has no later records. */
  readonly isAtEnd: boolean
}

/** Waits up to `maxWaitMs` for a record. Rejects if the leader does not answer or refuses. */
export async function readFrom(
  peers: BrokerPeers,
  topic: TopicImage,
  offset: number,
  maxWaitMs: number,
  budget: LoopBudget,
): Promise<ReadResult> {
  const wanted = createFetchRequestFetchPartition({ partition: 0, fetchOffset: offset, partitionMaxBytes: MAX_BYTES })
  const topics = [createFetchRequestFetchTopic({ topicId: topic.id, partitions: [wanted] })]
  const request = createFetchRequest({ maxWaitMs, minBytes: 1, maxBytes: MAX_BYTES, topics })
  const response = await peers.request(leaderOf(topic), FetchRequestType, request, FETCH_BY_ID)
  const partition = response.responses[0]?.partitions[0]
  check(response.errorCode === ErrorCode.NONE ? (partition?.errorCode ?? ErrorCode.NONE) : response.errorCode)
  const bytes = inOnePiece(partition?.records ?? Buffer.alloc(0))
  const { records, next, error, isCorrupt } = await storedRecords(bytes, offset, Number.POSITIVE_INFINITY, budget)
  // Skipping the batch could drop a rule.
  if (isCorrupt) check(ErrorCode.CORRUPT_MESSAGE)
  return { records, next, error, isAtEnd: next === offset || next >= (partition?.highWatermark ?? 0) }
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
  if (errorCode !== ErrorCode.NONE) throw new OperationError(errorCode, errorInfo(errorCode).name)
}
