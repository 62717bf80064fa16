/**
 * The responses of the five APIs for the state of share groups. All of them have the same form: a result for each
 * partition, by topic.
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
export type ShareStateResponse<P, S> = (topics: readonly Results<Partial<P> | FailedPartition>[]) => S

function responseOf<P, T, S>(
  partition: (init: Partial<P> | FailedPartition) => P,
  topic: (init: { topicId: Uuid; partitions: P[] }) => T,
  response: (init: { results: T[] }) => S,
): ShareStateResponse<P, S> {
  return (topics) =>
    response({
      results: topics.map(({ topicId, partitions }) =>
        topic({ topicId, partitions: partitions.map((result) => partition(result)) }),
      ),
    })
}

export const initializeResponse: ShareStateResponse<
  protocol.InitializeShareGroupStateResponsePartitionResult,
  protocol.InitializeShareGroupStateResponse
> = responseOf(
  protocol.createInitializeShareGroupStateResponsePartitionResult,
  protocol.createInitializeShareGroupStateResponseInitializeStateResult,
  protocol.createInitializeShareGroupStateResponse,
)

export const readResponse: ShareStateResponse<
  protocol.ReadShareGroupStateResponsePartitionResult,
  protocol.ReadShareGroupStateResponse
> = responseOf(
  protocol.createReadShareGroupStateResponsePartitionResult,
  protocol.createReadShareGroupStateResponseReadStateResult,
  protocol.createReadShareGroupStateResponse,
)

export const writeResponse: ShareStateResponse<
  protocol.WriteShareGroupStateResponsePartitionResult,
  protocol.WriteShareGroupStateResponse
> = responseOf(
  protocol.createWriteShareGroupStateResponsePartitionResult,
  protocol.createWriteShareGroupStateResponseWriteStateResult,
  protocol.createWriteShareGroupStateResponse,
)

export const deleteResponse: ShareStateResponse<
  protocol.DeleteShareGroupStateResponsePartitionResult,
  protocol.DeleteShareGroupStateResponse
> = responseOf(
  protocol.createDeleteShareGroupStateResponsePartitionResult,
  protocol.createDeleteShareGroupStateResponseDeleteStateResult,
  protocol.createDeleteShareGroupStateResponse,
)

export const summaryResponse: ShareStateResponse<
  protocol.ReadShareGroupStateSummaryResponsePartitionResult,
  protocol.ReadShareGroupStateSummaryResponse
> = responseOf(
  protocol.createReadShareGroupStateSummaryResponsePartitionResult,
  protocol.createReadShareGroupStateSummaryResponseReadStateSummaryResult,
  protocol.createReadShareGroupStateSummaryResponse,
)
