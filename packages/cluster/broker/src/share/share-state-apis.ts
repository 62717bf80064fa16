/** The five APIs of the share coordinator (KIP-932). Brokers send them to the leaders of `__share_group_state`. */
import {
  deleteResponse,
  type FailedPartition,
  initializeResponse,
  type Results,
  readResponse,
  type ShareCoordinator,
  type ShareStateRequest,
  type ShareStateResponse,
  summaryResponse,
  writeResponse,
} from '@ottla/coordinator'
import * as protocol from '@ottla/protocol'
import { errorInfo } from '@ottla/protocol'

export type AnyRequest = ShareStateRequest<{ readonly partition: number }>

export interface ShareStateApi<Q extends AnyRequest, P extends FailedPartition, S extends object> {
  readonly type: protocol.RequestType<Q, S>
  /** Calls this broker's own coordinator. */
  readonly callLocal: (coordinator: ShareCoordinator, request: Q) => Promise<S>
  readonly buildResponse: ShareStateResponse<P, S>
}

export const initializeShareState: ShareStateApi<
  protocol.InitializeShareGroupStateRequest,
  protocol.InitializeShareGroupStateResponsePartitionResult,
  protocol.InitializeShareGroupStateResponse
> = {
  type: protocol.InitializeShareGroupStateRequestType,
  callLocal: (coordinator, request) => coordinator.initialize(request),
  buildResponse: initializeResponse,
}

export const readShareState: ShareStateApi<
  protocol.ReadShareGroupStateRequest,
  protocol.ReadShareGroupStateResponsePartitionResult,
  protocol.ReadShareGroupStateResponse
> = {
  type: protocol.ReadShareGroupStateRequestType,
  callLocal: (coordinator, request) => coordinator.read(request),
  buildResponse: readResponse,
}

export const writeShareState: ShareStateApi<
  protocol.WriteShareGroupStateRequest,
  protocol.WriteShareGroupStateResponsePartitionResult,
  protocol.WriteShareGroupStateResponse
> = {
  type: protocol.WriteShareGroupStateRequestType,
  callLocal: (coordinator, request) => coordinator.write(request),
  buildResponse: writeResponse,
}

export const deleteShareState: ShareStateApi<
  protocol.DeleteShareGroupStateRequest,
  protocol.DeleteShareGroupStateResponsePartitionResult,
  protocol.DeleteShareGroupStateResponse
> = {
  type: protocol.DeleteShareGroupStateRequestType,
  callLocal: (coordinator, request) => coordinator.delete(request),
  buildResponse: deleteResponse,
}

export const summarizeShareState: ShareStateApi<
  protocol.ReadShareGroupStateSummaryRequest,
  protocol.ReadShareGroupStateSummaryResponsePartitionResult,
  protocol.ReadShareGroupStateSummaryResponse
> = {
  type: protocol.ReadShareGroupStateSummaryRequestType,
  callLocal: (coordinator, request) => coordinator.summary(request),
  buildResponse: summaryResponse,
}

/** Builds the same error result for every partition of the request. */
export function errorResults({ topics }: AnyRequest, errorCode: number): Results<FailedPartition>[] {
  const errorMessage = errorInfo(errorCode).text
  return topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => ({ partition, errorCode, errorMessage })),
  }))
}
