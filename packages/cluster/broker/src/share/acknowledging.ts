/** The acknowledgements in ShareFetch and ShareAcknowledge. */
import { ErrorCode } from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import type { FindPartition } from './member-request.ts'
import { AcknowledgeType } from './record-state.ts'
import type { SessionPartition } from './share-sessions.ts'

interface AcknowledgementBatch {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly acknowledgeTypes: readonly number[]
}

interface RequestTopic {
  readonly topicId: string
  readonly partitions: readonly {
    readonly partitionIndex: number
    readonly acknowledgementBatches: readonly AcknowledgementBatch[]
  }[]
}

export interface AcknowledgeResult extends SessionPartition {
  readonly errorCode: number
}

/** Renewing locks requires an explicit flag in the request (KIP-1222). */
export interface AcknowledgingMember {
  readonly groupId: string
  readonly memberId: string
  readonly mayRenew: boolean
}

/** Resolves when everything is stored, with a result for each partition that has acknowledgements. */
export function acknowledgeAll(
  { shares }: Broker,
  topics: readonly RequestTopic[],
  { groupId, memberId, mayRenew }: AcknowledgingMember,
  find: FindPartition,
): Promise<AcknowledgeResult[]> {
  const acknowledge = async (
    partition: SessionPartition,
    batches: readonly AcknowledgementBatch[],
  ): Promise<number> => {
    const found = find(partition)
    if (typeof found === 'number') return found
    if (!areValid(batches, mayRenew)) return ErrorCode.INVALID_REQUEST
    const sharePartition = shares.partitions.find(groupId, found)
    if (sharePartition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    const errorCode = await sharePartition.acknowledge(
      memberId,
      batches.map(({ firstOffset, lastOffset, acknowledgeTypes }) => ({
        first: firstOffset,
        last: lastOffset,
        types: acknowledgeTypes,
      })),
    )
    if (errorCode !== ErrorCode.NONE) return errorCode
    for (const { firstOffset, lastOffset, acknowledgeTypes } of batches) {
      shares.metrics.acknowledged(acknowledgeTypes, lastOffset - firstOffset + 1)
    }
    return ErrorCode.NONE
  }
  return Promise.all(
    topics.flatMap(({ topicId, partitions }) =>
      partitions
        .filter(({ acknowledgementBatches }) => acknowledgementBatches.length > 0)
        .map(async ({ partitionIndex: partition, acknowledgementBatches }) => {
          const errorCode = await acknowledge({ topicId, partition }, acknowledgementBatches)
          return { topicId, partition, errorCode }
        }),
    ),
  )
}

function areValid(batches: readonly AcknowledgementBatch[], mayRenew: boolean): boolean {
  let previousLast = -1
  return batches.every(({ firstOffset, lastOffset, acknowledgeTypes: types }) => {
    const isAscending = firstOffset <= lastOffset && firstOffset >= previousLast
    previousLast = lastOffset
    const isComplete = types.length === 1 || types.length === lastOffset - firstOffset + 1
    const largest = mayRenew ? AcknowledgeType.RENEW : AcknowledgeType.REJECT
    return isAscending && isComplete && types.every((type) => type >= AcknowledgeType.GAP && type <= largest)
  })
}
