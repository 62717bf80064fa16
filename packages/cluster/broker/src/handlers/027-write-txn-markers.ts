/**
 * WriteTxnMarkers, versions 1-2 (KIP-98, KIP-664, KIP-1228): ends transactions in partitions that this broker leads.
 * Transaction coordinators send it. Administrators can also send it, to abort a transaction that hangs.
 *
 * - The client needs ALTER or CLUSTER_ACTION on the cluster.
 * - The response is sent once the markers are committed. Each partition has its own result.
 * - v2: the transaction version, which decides how epochs are compared.
 */
import { isAllowedOnCluster } from '@ottla/dispatch'
import {
  createWriteTxnMarkersResponse,
  createWriteTxnMarkersResponseWritableTxnMarkerPartitionResult,
  createWriteTxnMarkersResponseWritableTxnMarkerResult,
  createWriteTxnMarkersResponseWritableTxnMarkerTopicResult,
  ErrorCode,
  type WriteTxnMarkersRequest,
  WriteTxnMarkersRequestType,
  type WriteTxnMarkersRequestWritableTxnMarker,
  type WriteTxnMarkersResponse,
  WriteTxnMarkersResponseType,
  type WriteTxnMarkersResponseWritableTxnMarkerResult,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { writeMarker } from '../transactions/markers.ts'

export const writeTxnMarkersHandler: AnyHandler = handler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>({
  request: WriteTxnMarkersRequestType,
  response: WriteTxnMarkersResponseType,
  divisible: [{ request: 'markers', response: 'markers' }],
  handle: writeTxnMarkers,
})

async function writeTxnMarkers({ markers }: WriteTxnMarkersRequest, call: Call): Promise<WriteTxnMarkersResponse> {
  const isAllowed = isAllowedOnCluster(call, 'ALTER') || isAllowedOnCluster(call, 'CLUSTER_ACTION')
  const local = { replicas: call.broker.replicas, groups: call.broker.coordinators.groups }
  return createWriteTxnMarkersResponse({
    markers: isAllowed
      ? await Promise.all(markers.map(async (marker) => await writeMarker(local, marker)))
      : markers.map(deniedResult),
  })
}

function deniedResult({
  producerId,
  topics,
}: WriteTxnMarkersRequestWritableTxnMarker): WriteTxnMarkersResponseWritableTxnMarkerResult {
  const errorCode = ErrorCode.CLUSTER_AUTHORIZATION_FAILED
  return createWriteTxnMarkersResponseWritableTxnMarkerResult({
    producerId,
    topics: topics.map(({ name, partitionIndexes }) =>
      createWriteTxnMarkersResponseWritableTxnMarkerTopicResult({
        name,
        partitions: partitionIndexes.map((partitionIndex) =>
          createWriteTxnMarkersResponseWritableTxnMarkerPartitionResult({ partitionIndex, errorCode }),
        ),
      }),
    ),
  })
}
