/**
 * The answers of the five APIs for the state of share groups. All of them have the same form: a result for each partition, by topic.
 */
import type { Uuid } from '@ottla/base'
import * as protocol from '@ottla/protocol'

/** The common part of the requests. */
export interface ShareStateRequest<P> {
  readonly groupId: string
  readonly topics: readonly { readonly topicId: Uuid; readonly partitions: readonly P[] }[]
}

export interface Results<R> {
  readonly topicId: Uuid
  readonly partitions: readonly R[]
}

/** A partition whose state could not be read or changed. */
export interface FailedPartition {
  readonly partition: number
  readonly errorCode: number
  readonly errorMessage: string | null
}

/** Makes the response from the results of its partitions. */
export type ShareStateAnswer<P, S> = (topics: readonly Results<Partial<P> | FailedPartition>[]) => S

function answerOf<P, T, S>(
  partition: (init: Partial<P> | FailedPartition) => P,
  topic: (init: { topicId: Uuid; partitions: P[] }) => T,
  response: (init: { results: T[] }) => S,
): ShareStateAnswer<P, S> {
  return (topics) =>
    response({
      results: topics.map(({ topicId, partitions }) =>
        topic({ topicId, partitions: partitions.map((result) => partition(result)) }),
      ),
    })
}

export const initializeAnswer: ShareStateAnswer<
  protocol.InitializeShareGroupStateResponsePartitionResult,
  protocol.InitializeShareGroupStateResponse
> = answerOf(
  protocol.createInitializeShareGroupStateResponsePartitionResult,
  protocol.createInitializeShareGroupStateResponseInitializeStateResult,
  protocol.createInitializeShareGroupStateResponse,
)

export const readAnswer: ShareStateAnswer<
  protocol.ReadShareGroupStateResponsePartitionResult,
  protocol.ReadShareGroupStateResponse
> = answerOf(
  protocol.createReadShareGroupStateResponsePartitionResult,
  protocol.createReadShareGroupStateResponseReadStateResult,
  protocol.createReadShareGroupStateResponse,
)

export const writeAnswer: ShareStateAnswer<
  protocol.WriteShareGroupStateResponsePartitionResult,
  protocol.WriteShareGroupStateResponse
> = answerOf(
  protocol.createWriteShareGroupStateResponsePartitionResult,
  protocol.createWriteShareGroupStateResponseWriteStateResult,
  protocol.createWriteShareGroupStateResponse,
)

export const deleteAnswer: ShareStateAnswer<
  protocol.DeleteShareGroupStateResponsePartitionResult,
  protocol.DeleteShareGroupStateResponse
> = answerOf(
  protocol.createDeleteShareGroupStateResponsePartitionResult,
  protocol.createDeleteShareGroupStateResponseDeleteStateResult,
  protocol.createDeleteShareGroupStateResponse,
)

export const summaryAnswer: ShareStateAnswer<
  protocol.ReadShareGroupStateSummaryResponsePartitionResult,
  protocol.ReadShareGroupStateSummaryResponse
> = answerOf(
  protocol.createReadShareGroupStateSummaryResponsePartitionResult,
  protocol.createReadShareGroupStateSummaryResponseReadStateSummaryResult,
  protocol.createReadShareGroupStateSummaryResponse,
)
