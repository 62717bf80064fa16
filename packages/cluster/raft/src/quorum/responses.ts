/** Responses to Raft's requests. Each contains the leader and the epoch, so that the other node learns them. */
import { METADATA_TOPIC_ID } from '@ottla/base'
import {
  createAddRaftVoterResponse,
  createBeginQuorumEpochResponse,
  createBeginQuorumEpochResponseNodeEndpoint,
  createBeginQuorumEpochResponsePartitionData,
  createBeginQuorumEpochResponseTopicData,
  createEndQuorumEpochResponse,
  createEndQuorumEpochResponseNodeEndpoint,
  createEndQuorumEpochResponsePartitionData,
  createEndQuorumEpochResponseTopicData,
  createFetchResponse,
  createFetchResponseFetchableTopicResponse,
  createFetchResponseLeaderIdAndEpoch,
  createFetchResponseNodeEndpoint,
  createFetchResponsePartitionData,
  createFetchSnapshotResponse,
  createFetchSnapshotResponseLeaderIdAndEpoch,
  createFetchSnapshotResponseNodeEndpoint,
  createFetchSnapshotResponsePartitionSnapshot,
  createFetchSnapshotResponseTopicSnapshot,
  createRemoveRaftVoterResponse,
  createUpdateRaftVoterResponse,
  createUpdateRaftVoterResponseCurrentLeader,
  createVoteResponse,
  createVoteResponseNodeEndpoint,
  createVoteResponsePartitionData,
  createVoteResponseTopicData,
  ErrorCode,
  errorInfo,
  type FetchResponsePartitionData,
  type FetchSnapshotResponsePartitionSnapshot,
} from '@ottla/protocol'
import type { RaftApi, RaftResponse } from './interface.ts'
import { METADATA_TOPIC } from './messages.ts'

/** The leader that this node knows, with its address on the listener of the request. */
export interface KnownLeader {
  /** -1 if there is none. */
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly address: { readonly host: string; readonly port: number } | null
}

/** The listener handles ApiVersions itself. */
export type ResponseApi = Exclude<RaftApi, 'ApiVersions'>

/** A response with only an error code. With NONE, it is the successful response to a change of voters. */
export function failedResponse(api: ResponseApi, errorCode: number, message: string | null = null): RaftResponse {
  const errorMessage = errorCode === ErrorCode.NONE ? null : (message ?? errorInfo(errorCode).text)
  switch (api) {
    case 'Vote':
      return { api, body: createVoteResponse({ errorCode }) }
    case 'BeginQuorumEpoch':
      return { api, body: createBeginQuorumEpochResponse({ errorCode }) }
    case 'EndQuorumEpoch':
      return { api, body: createEndQuorumEpochResponse({ errorCode }) }
    case 'Fetch':
      return { api, body: createFetchResponse({ errorCode }) }
    case 'FetchSnapshot':
      return { api, body: createFetchSnapshotResponse({ errorCode }) }
    case 'AddRaftVoter':
      return { api, body: createAddRaftVoterResponse({ errorCode, errorMessage }) }
    case 'RemoveRaftVoter':
      return { api, body: createRemoveRaftVoterResponse({ errorCode, errorMessage }) }
    case 'UpdateRaftVoter':
      return { api, body: createUpdateRaftVoterResponse({ errorCode }) }
  }
}

export function voteResponse(
  leader: KnownLeader,
  version: number,
  errorCode: number,
  voteGranted: boolean,
): RaftResponse {
  const { leaderId, leaderEpoch } = leader
  const partition = createVoteResponsePartitionData({ errorCode, leaderId, leaderEpoch, voteGranted })
  const topics = [createVoteResponseTopicData({ topicName: METADATA_TOPIC, partitions: [partition] })]
  const nodeEndpoints = endpointsOf(leader, version >= 1).map((endpoint) => createVoteResponseNodeEndpoint(endpoint))
  return { api: 'Vote', body: createVoteResponse({ topics, nodeEndpoints }) }
}

export function beginQuorumEpochResponse(leader: KnownLeader, version: number, errorCode: number): RaftResponse {
  const { leaderId, leaderEpoch } = leader
  const partition = createBeginQuorumEpochResponsePartitionData({ errorCode, leaderId, leaderEpoch })
  const topics = [createBeginQuorumEpochResponseTopicData({ topicName: METADATA_TOPIC, partitions: [partition] })]
  const nodeEndpoints = endpointsOf(leader, version >= 1).map((endpoint) =>
    createBeginQuorumEpochResponseNodeEndpoint(endpoint),
  )
  return { api: 'BeginQuorumEpoch', body: createBeginQuorumEpochResponse({ topics, nodeEndpoints }) }
}

export function endQuorumEpochResponse(leader: KnownLeader, version: number, errorCode: number): RaftResponse {
  const { leaderId, leaderEpoch } = leader
  const partition = createEndQuorumEpochResponsePartitionData({ errorCode, leaderId, leaderEpoch })
  const topics = [createEndQuorumEpochResponseTopicData({ topicName: METADATA_TOPIC, partitions: [partition] })]
  const nodeEndpoints = endpointsOf(leader, version >= 1).map((endpoint) =>
    createEndQuorumEpochResponseNodeEndpoint(endpoint),
  )
  return { api: 'EndQuorumEpoch', body: createEndQuorumEpochResponse({ topics, nodeEndpoints }) }
}

export function fetchResponse(
  leader: KnownLeader,
  version: number,
  data: Partial<FetchResponsePartitionData>,
): RaftResponse {
  const { leaderId, leaderEpoch } = leader
  const partition = createFetchResponsePartitionData({
    highWatermark: -1,
    currentLeader: createFetchResponseLeaderIdAndEpoch({ leaderId, leaderEpoch }),
    ...data,
  })
  const topic = { topic: METADATA_TOPIC, topicId: METADATA_TOPIC_ID, partitions: [partition] }
  const responses = [createFetchResponseFetchableTopicResponse(topic)]
  const nodeEndpoints = endpointsOf(leader, version >= 17).map((endpoint) => createFetchResponseNodeEndpoint(endpoint))
  return { api: 'Fetch', body: createFetchResponse({ responses, nodeEndpoints }) }
}

export function fetchSnapshotResponse(
  leader: KnownLeader,
  version: number,
  data: Partial<FetchSnapshotResponsePartitionSnapshot>,
): RaftResponse {
  const { leaderId, leaderEpoch } = leader
  const currentLeader = createFetchSnapshotResponseLeaderIdAndEpoch({ leaderId, leaderEpoch })
  const partition = createFetchSnapshotResponsePartitionSnapshot({ currentLeader, ...data })
  const topics = [createFetchSnapshotResponseTopicSnapshot({ name: METADATA_TOPIC, partitions: [partition] })]
  const nodeEndpoints = endpointsOf(leader, version >= 1).map((endpoint) =>
    createFetchSnapshotResponseNodeEndpoint(endpoint),
  )
  return { api: 'FetchSnapshot', body: createFetchSnapshotResponse({ topics, nodeEndpoints }) }
}

export function updateVoterResponse({ leaderId, leaderEpoch, address }: KnownLeader, errorCode: number): RaftResponse {
  const { host, port } = address ?? { host: '', port: 0 }
  const currentLeader = createUpdateRaftVoterResponseCurrentLeader({ leaderId, leaderEpoch, host, port })
  return { api: 'UpdateRaftVoter', body: createUpdateRaftVoterResponse({ errorCode, currentLeader }) }
}

/** Leaves out the leader's address in versions that do not have it. */
function endpointsOf(
  { leaderId, address }: KnownLeader,
  isSupported: boolean,
): { nodeId: number; host: string; port: number }[] {
  return isSupported && leaderId >= 0 && address !== null ? [{ nodeId: leaderId, ...address }] : []
}
