/** Limits the array elements of a request. Even a one-byte element costs its handler time and allocations. */
import { ApiKey } from '@ottla/protocol'

export const MAX_REQUEST_ELEMENTS = 50_000
const MAX_WIDE_REQUEST_ELEMENTS = 200_000
/** For topics that this broker does not know yet, and for lists of other things, such as a Streams topology. */
const SPARE_ELEMENTS = 20_000

/** APIs that list existing partitions. Their handlers serve a request, or at least each topic, in one step. */
const PARTITION_APIS: ReadonlySet<number> = new Set([
  ApiKey.Produce,
  ApiKey.Fetch,
  ApiKey.ListOffsets,
  ApiKey.OffsetCommit,
  ApiKey.TxnOffsetCommit,
  ApiKey.OffsetForLeaderEpoch,
  ApiKey.ConsumerGroupHeartbeat,
  ApiKey.ShareGroupHeartbeat,
  ApiKey.StreamsGroupHeartbeat,
])

/** APIs that can list all topics or partitions, and more besides: missing topics, several groups, or replicas. */
const WIDE_APIS: ReadonlySet<number> = new Set([
  ApiKey.Metadata,
  ApiKey.OffsetFetch,
  ApiKey.AlterPartition,
  ApiKey.AssignReplicasToDirs,
])

/**
 * The elements that a client can need to list every partition, in a cluster with `clusterSize` topics plus partitions.
 * Each counts twice, because a heartbeat has both a subscription and an assignment, and a Fetch may repeat a topic
 * for each of its partitions.
 */
export function maxPartitionElements(clusterSize: number): number {
  return Math.min(SPARE_ELEMENTS + 2 * clusterSize, MAX_WIDE_REQUEST_ELEMENTS)
}

export function maxRequestElements(apiKey: number, clusterSize: number): number {
  if (PARTITION_APIS.has(apiKey)) return maxPartitionElements(clusterSize)
  return WIDE_APIS.has(apiKey) ? MAX_WIDE_REQUEST_ELEMENTS : MAX_REQUEST_ELEMENTS
}
