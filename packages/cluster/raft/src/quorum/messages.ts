/**
 * Raft's requests and responses. All of them are about the only partition of the metadata log, `__cluster_metadata-0`.
 */
import { METADATA_TOPIC_ID } from '@ottla/base'
import {
  createBeginQuorumEpochRequest,
  createBeginQuorumEpochRequestLeaderEndpoint,
  createBeginQuorumEpochRequestPartitionData,
  createBeginQuorumEpochRequestTopicData,
  createEndQuorumEpochRequest,
  createEndQuorumEpochRequestPartitionData,
  createEndQuorumEpochRequestReplicaInfo,
  createEndQuorumEpochRequestTopicData,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createFetchRequestReplicaState,
  createFetchSnapshotRequest,
  createFetchSnapshotRequestPartitionSnapshot,
  createFetchSnapshotRequestSnapshotId,
  createFetchSnapshotRequestTopicSnapshot,
  createVoteRequest,
  createVoteRequestPartitionData,
  createVoteRequestTopicData,
} from '@ottla/protocol'
import type { SnapshotId } from '../snapshot-file.ts'
import type { ControllerEndpoint } from '../voters.ts'
import type { RaftRequest, ReplicaKey } from './interface.ts'

export const METADATA_TOPIC = '__cluster_metadata'
const PARTITION = 0
/** Kafka's `controller.quorum.fetch.max.bytes` and `controller.quorum.fetch.snapshot.max.bytes`. */
const FETCH_MAX_BYTES: number = 8 * 1024 * 1024
/** The leader returns the first batch even if it is larger. */
const PROBE_MAX_BYTES = 1024
/** Without new records, the leader responds to a Fetch after this many ms. */
const FETCH_MAX_WAIT_MS = 500

/** The sender of a request, and its epoch. */
export interface Sender {
  readonly clusterId: string
  readonly replica: ReplicaKey
  readonly epoch: number
}

/** The partition in a message that names topics. null if the message is not only about the metadata log. */
export function onlyPartition<T extends { readonly partitionIndex: number }>(
  topics: readonly { readonly topicName: string; readonly partitions: readonly T[] }[],
): T | null {
  const [topic, ...others] = topics
  if (topic === undefined || others.length > 0 || topic.topicName !== METADATA_TOPIC) return null
  const [partition, ...more] = topic.partitions
  return partition === undefined || more.length > 0 || partition.partitionIndex !== PARTITION ? null : partition
}

/** Like `onlyPartition`, for Fetch, which identifies the topic by id. */
export function onlyFetchPartition<T>(
  topics: readonly { readonly topicId: string; readonly partitions: readonly T[] }[],
  indexOf: (partition: T) => number,
): T | null {
  const [topic, ...others] = topics
  if (topic === undefined || others.length > 0 || topic.topicId !== METADATA_TOPIC_ID) return null
  const [partition, ...more] = topic.partitions
  return partition === undefined || more.length > 0 || indexOf(partition) !== PARTITION ? null : partition
}

export function voteRequest(
  { clusterId, replica, epoch }: Sender,
  voter: ReplicaKey,
  log: { readonly lastEpoch: number; readonly endOffset: number },
  preVote: boolean,
): RaftRequest {
  const partition = createVoteRequestPartitionData({
    replicaEpoch: epoch,
    replicaId: replica.id,
    replicaDirectoryId: replica.directoryId,
    voterDirectoryId: voter.directoryId,
    lastOffsetEpoch: log.lastEpoch,
    lastOffset: log.endOffset,
    preVote,
  })
  const topics = [createVoteRequestTopicData({ topicName: METADATA_TOPIC, partitions: [partition] })]
  return { api: 'Vote', body: createVoteRequest({ clusterId, voterId: voter.id, topics }) }
}

export function beginQuorumEpochRequest(
  { clusterId, replica, epoch }: Sender,
  voter: ReplicaKey,
  endpoints: readonly ControllerEndpoint[],
): RaftRequest {
  const partition = createBeginQuorumEpochRequestPartitionData({
    voterDirectoryId: voter.directoryId,
    leaderId: replica.id,
    leaderEpoch: epoch,
  })
  const topics = [createBeginQuorumEpochRequestTopicData({ topicName: METADATA_TOPIC, partitions: [partition] })]
  const leaderEndpoints = endpoints.map(({ name, host, port }) =>
    createBeginQuorumEpochRequestLeaderEndpoint({ name, host, port }),
  )
  return {
    api: 'BeginQuorumEpoch',
    body: createBeginQuorumEpochRequest({ clusterId, voterId: voter.id, topics, leaderEndpoints }),
  }
}

export function endQuorumEpochRequest(
  { clusterId, replica, epoch }: Sender,
  successors: readonly ReplicaKey[],
): RaftRequest {
  const partition = createEndQuorumEpochRequestPartitionData({
    leaderId: replica.id,
    leaderEpoch: epoch,
    preferredSuccessors: successors.map(({ id }) => id),
    preferredCandidates: successors.map(({ id, directoryId }) =>
      createEndQuorumEpochRequestReplicaInfo({ candidateId: id, candidateDirectoryId: directoryId }),
    ),
  })
  const topics = [createEndQuorumEpochRequestTopicData({ topicName: METADATA_TOPIC, partitions: [partition] })]
  return { api: 'EndQuorumEpoch', body: createEndQuorumEpochRequest({ clusterId, topics }) }
}

export function fetchRequest(
  { clusterId, replica, epoch }: Sender,
  log: { readonly lastEpoch: number; readonly endOffset: number },
  highWatermark: number,
): RaftRequest {
  const partition = createFetchRequestFetchPartition({
    currentLeaderEpoch: epoch,
    lastFetchedEpoch: log.lastEpoch,
    fetchOffset: log.endOffset,
    replicaDirectoryId: replica.directoryId,
    highWatermark: BigInt(highWatermark),
  })
  const topics = [
    createFetchRequestFetchTopic({ topic: METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] }),
  ]
  const replicaState = createFetchRequestReplicaState({ replicaId: replica.id })
  const body = createFetchRequest({
    clusterId,
    replicaState,
    maxWaitMs: FETCH_MAX_WAIT_MS,
    maxBytes: FETCH_MAX_BYTES,
    topics,
  })
  return { api: 'Fetch', body }
}

export function fetchSnapshotRequest(
  { clusterId, replica, epoch }: Sender,
  { offset, epoch: snapshotEpoch }: SnapshotId,
  position: number,
): RaftRequest {
  const partition = createFetchSnapshotRequestPartitionSnapshot({
    partition: PARTITION,
    currentLeaderEpoch: epoch,
    snapshotId: createFetchSnapshotRequestSnapshotId({ endOffset: offset, epoch: snapshotEpoch }),
    position,
    replicaDirectoryId: replica.directoryId,
  })
  const topics = [createFetchSnapshotRequestTopicSnapshot({ name: METADATA_TOPIC, partitions: [partition] })]
  const body = createFetchSnapshotRequest({ clusterId, replicaId: replica.id, maxBytes: FETCH_MAX_BYTES, topics })
  return { api: 'FetchSnapshot', body }
}

/** A non-blocking Fetch of one batch. It carries no replica id, so the leader keeps no state for it. */
export function probeRequest(clusterId: string, leaderEpoch: number, offset: number, epoch: number): RaftRequest {
  const partition = createFetchRequestFetchPartition({
    currentLeaderEpoch: leaderEpoch,
    lastFetchedEpoch: epoch,
    fetchOffset: offset,
  })
  const topics = [
    createFetchRequestFetchTopic({ topic: METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] }),
  ]
  return { api: 'Fetch', body: createFetchRequest({ clusterId, maxWaitMs: 0, maxBytes: PROBE_MAX_BYTES, topics }) }
}
