import { ZERO_UUID } from '@ottla/base'
import { type AbortedTransaction, ErrorCode, FetchRequestType, type FetchResponse, inOnePiece } from '@ottla/protocol'
import type { TopicPartition } from './call-leaders.ts'
import { leaderOf } from './destination.ts'
import type { CallOptions, Engine } from './engine.ts'

export interface FetchedBatches {
  /**
   * Complete batches, and maybe the beginning of another one. The first batch contains the wanted offset, so it may
   * begin before it. Empty if there is no record from this offset on.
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
  /** Returns no bytes if the client has used up its quota. By default, the call asks again. */
  readonly givesUpAtQuota?: boolean
}

/**
 * Reads about `maxBytes` of one partition, without waiting for new records. The leader always sends at least one batch,
 * even if it is larger.
 */
export async function fetchBatches(
  engine: Engine,
  { topic, partition }: TopicPartition,
  offset: number,
  maxBytes: number,
  { isCommitted = false, givesUpAtQuota = false, ...options }: FetchBatchesOptions = {},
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
      const isHeldBack = responses.length === 0 && throttleTimeMs > 0 && !givesUpAtQuota
      return (
        errorCode || (isHeldBack ? ErrorCode.THROTTLING_QUOTA_EXCEEDED : (responses[0]?.partitions[0]?.errorCode ?? 0))
      )
    },
  })
  const found = response.responses[0]?.partitions[0]
  return {
    bytes: inOnePiece(found?.records ?? []),
    start: Number(found?.logStartOffset ?? 0),
    end: Number((isCommitted ? found?.lastStableOffset : found?.highWatermark) ?? 0),
    aborted: found?.abortedTransactions ?? [],
  }
}
