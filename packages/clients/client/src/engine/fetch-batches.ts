import { ZERO_UUID } from '@ottla/base'
import {
  type AbortedTransaction,
  ErrorCode,
  FetchRequestType,
  type FetchResponse,
  type ListOffsetsRequest,
  ListOffsetsRequestType,
  toSingleBuffer,
} from '@ottla/protocol'
import { KafkaError } from '../errors.ts'
import type { TopicPartition } from './call-leaders.ts'
import { leaderOf } from './destination.ts'
import type { CallOptions, Engine } from './engine.ts'

const EARLIEST = -2n
const EARLIEST_LOCAL = -4n

export interface FetchedBatches {
  /**
   * Complete batches, possibly followed by a partial one. The first may start before the requested offset. Empty at the
   * end of the partition.
   */
  readonly bytes: Buffer
  /** The first offset of the partition. */
  readonly start: number
  /** After the last record that consumers can read. */
  readonly end: number
  /** The aborted transactions that have records in `bytes`. Empty without `isCommitted`. */
  readonly aborted: readonly AbortedTransaction[]
}

export interface FetchBatchesOptions extends CallOptions<FetchResponse> {
  /** Ends before the first open transaction, and lists the aborted ones. */
  readonly isCommitted?: boolean
  /** Returns no bytes when the client is throttled, instead of retrying. */
  readonly returnsEmptyWhenThrottled?: boolean
}

/**
 * Reads about `maxBytes` of one partition, without waiting for new records. The leader always sends at least one batch,
 * even if it is larger. It waits for records in an object store, and rejects with REQUEST_TIMED_OUT if they are late.
 */
export async function fetchBatches(
  engine: Engine,
  topicPartition: TopicPartition,
  offset: number,
  maxBytes: number,
  options: FetchBatchesOptions = {},
): Promise<FetchedBatches> {
  for (const deadline = engine.deadline(options.totalTimeoutMs, options.signal); ;) {
    const fetched = await fetchOnce(engine, topicPartition, offset, maxBytes, options)
    // A broker that waits for its object store responds without records and without an error.
    if (fetched.bytes.length > 0 || offset >= fetched.end) return fetched
    if (offset >= (await fetchLocalStartOffset(engine, topicPartition, options))) return fetched
    if (await deadline.backOff()) continue
    const message = `offset ${offset} of ${topicPartition.topic}-${topicPartition.partition} is in tiered storage, and the broker could not fetch it in time`
    throw new KafkaError('REQUEST_TIMED_OUT', message, { errorCode: ErrorCode.REQUEST_TIMED_OUT, retriable: true })
  }
}

/** The leader's local log start offset. A broker too old for this request has no tiered storage. */
async function fetchLocalStartOffset(
  engine: Engine,
  { topic: name, partition }: TopicPartition,
  { signal }: FetchBatchesOptions,
): Promise<number> {
  const body = (version: number): ListOffsetsRequest => {
    const timestamp = version >= 8 ? EARLIEST_LOCAL : EARLIEST
    const partitions = [{ partitionIndex: partition, currentLeaderEpoch: -1, timestamp, unknownTags: null }]
    return ListOffsetsRequestType.create({ replicaId: -1, topics: [{ name, partitions, unknownTags: null }] })
  }
  const { topics } = await engine.call(ListOffsetsRequestType, body, leaderOf(name, partition), {
    ...(signal && { signal }),
    errorOf: (response) => response.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  })
  return topics[0]!.partitions[0]!.offset
}

async function fetchOnce(
  engine: Engine,
  { topic, partition }: TopicPartition,
  offset: number,
  maxBytes: number,
  { isCommitted = false, returnsEmptyWhenThrottled = false, ...options }: FetchBatchesOptions,
): Promise<FetchedBatches> {
  const body = FetchRequestType.create({
    maxWaitMs: 0,
    maxBytes,
    isolationLevel: isCommitted ? 1 : 0,
    topics: [
      {
        topic,
        topicId: ZERO_UUID,
        partitions: [
          {
            partition,
            currentLeaderEpoch: -1,
            fetchOffset: offset,
            lastFetchedEpoch: -1,
            logStartOffset: -1,
            partitionMaxBytes: maxBytes,
            replicaDirectoryId: ZERO_UUID,
            highWatermark: 2n ** 63n - 1n,
            unknownTags: null,
          },
        ],
        unknownTags: null,
      },
    ],
  })
  // Up to version 12, requests contain topic names.
  const response = await engine.call(FetchRequestType, body, leaderOf(topic, partition), {
    ...options,
    maxVersion: 12,
    errorOf: ({ errorCode, responses, throttleTimeMs }) => {
      // Above its quota, a client gets an empty response without an error. That must not look like the end of the
      // partition.
      const isThrottled = responses.length === 0 && throttleTimeMs > 0 && !returnsEmptyWhenThrottled
      return (
        errorCode || (isThrottled ? ErrorCode.THROTTLING_QUOTA_EXCEEDED : (responses[0]?.partitions[0]?.errorCode ?? 0))
      )
    },
  })
  const found = response.responses[0]?.partitions[0]
  return {
    bytes: toSingleBuffer(found?.records ?? []),
    start: Number(found?.logStartOffset ?? 0),
    end: Number((isCommitted ? found?.lastStableOffset : found?.highWatermark) ?? 0),
    aborted: found?.abortedTransactions ?? [],
  }
}
