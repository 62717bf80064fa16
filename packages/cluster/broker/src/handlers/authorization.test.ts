/** The responses of each API to a client without any permission, and the permissions that it checks. */
import { inspect } from 'node:util'
import { ZERO_UUID } from '@ottla/base'
import { MIRROR_STATUS_TOPIC } from '@ottla/base/system-topics'
import { type Authorizer, commonHandlers } from '@ottla/dispatch'
import * as protocol from '@ottla/protocol'
import { ApiKey, ErrorCode } from '@ottla/protocol'
import { beforeEach, describe, expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { batch } from '../replication/partition.test-support.ts'
import { allowShareGroups } from '../share/share-group.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { brokerHandlers } from './index.ts'

const TOPIC = ErrorCode.TOPIC_AUTHORIZATION_FAILED
const GROUP = ErrorCode.GROUP_AUTHORIZATION_FAILED
const CLUSTER = ErrorCode.CLUSTER_AUTHORIZATION_FAILED
const TRANSACTIONAL_ID = ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED

/**
 * `orders` exists and `ghost` does not. The responses must be the same for both, so that the client does not learn
 * which topics exist.
 */
const NAMES = ['orders', 'ghost']
const NODE = 'kafka-cluster'

let node: TestNode
let asked: string[] = []

const nothing: Authorizer = {
  authorize: (_client, operation, kind, names) => {
    if (names.length > 0) asked.push(`${operation} ${kind} ${names.join(' ')}`)
    return { has: () => false }
  },
  authorizeAny: (_client, operation, kind) => {
    asked.push(`${operation} any ${kind}`)
    return false
  },
}

beforeEach(async () => {
  node = await TestNode.start()
  await allowShareGroups(node)
  await makeTopic(node, 'orders')
  await makeTopic(node, '__consumer_offsets')
  await node.settle()
  asked = []
  node.authorizer = nothing
})

interface Case {
  readonly key: number
  readonly version: number
  readonly request: () => object
  readonly asks: readonly string[]
  readonly answer: object
}

const each = <T>(make: (name: string) => T): T[] => NAMES.map(make)
const refusedTopics = (where: string) => each((name) => ({ [where]: name, partitions: [{ errorCode: TOPIC }] }))
const setting = { name: 'retention.ms', value: '1', configOperation: 0, unknownTags: null }

const resources = [
  { resourceType: 2, resourceName: 'orders', configs: [setting], configurationKeys: null, unknownTags: null },
  { resourceType: 4, resourceName: '1', configs: [setting], configurationKeys: null, unknownTags: null },
  { resourceType: 32, resourceName: 'readers', configs: [setting], configurationKeys: null, unknownTags: null },
]
const refusedResources = [{ errorCode: TOPIC }, { errorCode: CLUSTER }, { errorCode: GROUP }]
const configQuestions = (operation: string) => [
  `${operation} TOPIC orders`,
  `${operation} GROUP readers`,
  `${operation} CLUSTER ${NODE}`,
]

const shareState = (key: number, version: number): Case => ({
  key,
  version,
  request: () => {
    const { request } = brokerHandlers.get(key)!
    const partitions = [{ ...protocol.createWriteShareGroupStateRequestPartitionData(), partition: 3 }]
    return request.create({
      groupId: 'readers',
      topics: [{ topicId: ZERO_UUID, partitions, unknownTags: null }],
    } as never)
  },
  asks: [`CLUSTER_ACTION CLUSTER ${NODE}`],
  answer: { results: [{ topicId: ZERO_UUID, partitions: [{ partition: 3, errorCode: CLUSTER }] }] },
})

const cases: readonly Case[] = [
  {
    key: ApiKey.Produce,
    version: 9,
    request: () =>
      protocol.createProduceRequest({
        acks: 1,
        topicData: each((name) =>
          protocol.createProduceRequestTopicProduceData({
            name,
            partitionData: [protocol.createProduceRequestPartitionProduceData({ records: batch(['a']) })],
          }),
        ),
      }),
    asks: ['WRITE TOPIC orders ghost'],
    answer: { responses: each((name) => ({ name, partitionResponses: [{ errorCode: TOPIC }] })) },
  },
  {
    key: ApiKey.Fetch,
    version: 12,
    request: () =>
      protocol.createFetchRequest({
        topics: each((topic) =>
          protocol.createFetchRequestFetchTopic({ topic, partitions: [protocol.createFetchRequestFetchPartition()] }),
        ),
      }),
    asks: ['READ TOPIC orders ghost'],
    answer: { responses: refusedTopics('topic') },
  },
  {
    key: ApiKey.Fetch,
    version: 12,
    request: () =>
      protocol.createFetchRequest({
        replicaId: 2,
        topics: each((topic) =>
          protocol.createFetchRequestFetchTopic({ topic, partitions: [protocol.createFetchRequestFetchPartition()] }),
        ),
      }),
    asks: [`CLUSTER_ACTION CLUSTER ${NODE}`],
    answer: { responses: refusedTopics('topic') },
  },
  {
    key: ApiKey.ListOffsets,
    version: 6,
    request: () =>
      protocol.createListOffsetsRequest({
        replicaId: -1,
        topics: each((name) =>
          protocol.createListOffsetsRequestListOffsetsTopic({
            name,
            partitions: [protocol.createListOffsetsRequestListOffsetsPartition({ timestamp: -1n })],
          }),
        ),
      }),
    asks: ['DESCRIBE TOPIC orders ghost'],
    answer: { topics: refusedTopics('name') },
  },
  {
    key: ApiKey.Metadata,
    version: 12,
    request: () =>
      protocol.createMetadataRequest({ topics: each((name) => protocol.createMetadataRequestTopic({ name })) }),
    asks: ['DESCRIBE TOPIC orders ghost'],
    answer: { topics: each((name) => ({ name, topicId: ZERO_UUID, errorCode: TOPIC, partitions: [] })) },
  },
  {
    key: ApiKey.Metadata,
    version: 12,
    request: () => protocol.createMetadataRequest({ topics: null }),
    asks: ['DESCRIBE TOPIC __consumer_offsets orders'],
    answer: { topics: [] },
  },
  {
    key: ApiKey.OffsetCommit,
    version: 8,
    request: () =>
      protocol.createOffsetCommitRequest({
        groupId: 'readers',
        topics: each((name) =>
          protocol.createOffsetCommitRequestTopic({
            name,
            partitions: [protocol.createOffsetCommitRequestPartition()],
          }),
        ),
      }),
    asks: ['READ GROUP readers'],
    answer: { topics: each((name) => ({ name, partitions: [{ errorCode: GROUP }] })) },
  },
  {
    key: ApiKey.OffsetFetch,
    version: 7,
    request: () => protocol.createOffsetFetchRequest({ groupId: 'readers', topics: null }),
    asks: ['DESCRIBE GROUP readers'],
    answer: { errorCode: GROUP, topics: [] },
  },
  {
    key: ApiKey.OffsetFetch,
    version: 9,
    request: () =>
      protocol.createOffsetFetchRequest({
        groups: [protocol.createOffsetFetchRequestGroup({ groupId: 'readers', topics: null })],
      }),
    asks: ['DESCRIBE GROUP readers'],
    answer: { groups: [{ groupId: 'readers', errorCode: GROUP, topics: [] }] },
  },
  {
    key: ApiKey.FindCoordinator,
    version: 4,
    request: () => protocol.createFindCoordinatorRequest({ keyType: 0, coordinatorKeys: ['readers'] }),
    asks: ['DESCRIBE GROUP readers'],
    answer: { coordinators: [{ key: 'readers', nodeId: -1, errorCode: GROUP }] },
  },
  {
    key: ApiKey.FindCoordinator,
    version: 4,
    request: () => protocol.createFindCoordinatorRequest({ keyType: 1, coordinatorKeys: ['ship'] }),
    asks: ['DESCRIBE TRANSACTIONAL_ID ship'],
    answer: { coordinators: [{ key: 'ship', nodeId: -1, errorCode: TRANSACTIONAL_ID }] },
  },
  {
    key: ApiKey.FindCoordinator,
    version: 6,
    request: () =>
      protocol.createFindCoordinatorRequest({ keyType: 2, coordinatorKeys: ['readers:AAAAAAAAAAAAAAAAAAAAAQ:0'] }),
    asks: [`CLUSTER_ACTION CLUSTER ${NODE}`],
    answer: { coordinators: [{ nodeId: -1, errorCode: CLUSTER }] },
  },
  {
    key: ApiKey.JoinGroup,
    version: 9,
    request: () => protocol.createJoinGroupRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.Heartbeat,
    version: 4,
    request: () => protocol.createHeartbeatRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.LeaveGroup,
    version: 5,
    request: () => protocol.createLeaveGroupRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.SyncGroup,
    version: 5,
    request: () => protocol.createSyncGroupRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.DescribeGroups,
    version: 5,
    request: () => protocol.createDescribeGroupsRequest({ groups: ['readers'] }),
    asks: ['DESCRIBE GROUP readers'],
    answer: { groups: [{ groupId: 'readers', errorCode: GROUP, members: [] }] },
  },
  {
    key: ApiKey.ListGroups,
    version: 5,
    request: () => protocol.createListGroupsRequest(),
    asks: [`DESCRIBE CLUSTER ${NODE}`],
    answer: { errorCode: 0, groups: [] },
  },
  {
    key: ApiKey.CreateTopics,
    version: 7,
    request: () =>
      protocol.createCreateTopicsRequest({
        topics: each((name) => protocol.createCreateTopicsRequestCreatableTopic({ name, numPartitions: 1 })),
      }),
    asks: [`CREATE CLUSTER ${NODE}`, 'CREATE TOPIC orders ghost', 'DESCRIBE_CONFIGS TOPIC orders ghost'],
    answer: { topics: each((name) => ({ name, errorCode: TOPIC, topicId: ZERO_UUID })) },
  },
  {
    key: ApiKey.DeleteTopics,
    version: 5,
    request: () => protocol.createDeleteTopicsRequest({ topicNames: [...NAMES] }),
    asks: [`DELETE CLUSTER ${NODE}`, 'DESCRIBE TOPIC orders ghost', 'DELETE TOPIC orders ghost'],
    answer: { responses: each((name) => ({ name, errorCode: TOPIC })) },
  },
  {
    key: ApiKey.DeleteRecords,
    version: 2,
    request: () =>
      protocol.createDeleteRecordsRequest({
        topics: each((name) =>
          protocol.createDeleteRecordsRequestDeleteRecordsTopic({
            name,
            partitions: [protocol.createDeleteRecordsRequestDeleteRecordsPartition()],
          }),
        ),
      }),
    asks: ['DELETE TOPIC orders ghost'],
    answer: { topics: each((name) => ({ name, partitions: [{ errorCode: TOPIC, lowWatermark: -1 }] })) },
  },
  {
    key: ApiKey.InitProducerId,
    version: 4,
    request: () => protocol.createInitProducerIdRequest({ transactionalId: null }),
    asks: [`IDEMPOTENT_WRITE CLUSTER ${NODE}`, 'WRITE any TOPIC'],
    answer: { errorCode: CLUSTER, producerId: -1 },
  },
  {
    key: ApiKey.InitProducerId,
    version: 4,
    request: () => protocol.createInitProducerIdRequest({ transactionalId: 'ship' }),
    asks: ['WRITE TRANSACTIONAL_ID ship'],
    answer: { errorCode: TRANSACTIONAL_ID, producerId: -1 },
  },
  {
    key: ApiKey.AddPartitionsToTxn,
    version: 3,
    request: () =>
      protocol.createAddPartitionsToTxnRequest({
        v3AndBelowTransactionalId: 'ship',
        v3AndBelowTopics: each((name) =>
          protocol.createAddPartitionsToTxnRequestAddPartitionsToTxnTopic({ name, partitions: [0] }),
        ),
      }),
    asks: ['WRITE TRANSACTIONAL_ID ship'],
    answer: {
      resultsByTopicV3AndBelow: each((name) => ({
        name,
        resultsByPartition: [{ partitionErrorCode: TRANSACTIONAL_ID }],
      })),
    },
  },
  {
    key: ApiKey.AddPartitionsToTxn,
    version: 5,
    request: () =>
      protocol.createAddPartitionsToTxnRequest({
        transactions: [
          protocol.createAddPartitionsToTxnRequestAddPartitionsToTxnTransaction({ transactionalId: 'ship' }),
        ],
      }),
    asks: [`CLUSTER_ACTION CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, resultsByTransaction: [] },
  },
  {
    key: ApiKey.AddOffsetsToTxn,
    version: 4,
    request: () => protocol.createAddOffsetsToTxnRequest({ transactionalId: 'ship', groupId: 'readers' }),
    asks: ['WRITE TRANSACTIONAL_ID ship'],
    answer: { errorCode: TRANSACTIONAL_ID },
  },
  {
    key: ApiKey.EndTxn,
    version: 5,
    request: () => protocol.createEndTxnRequest({ transactionalId: 'ship' }),
    asks: ['WRITE TRANSACTIONAL_ID ship'],
    answer: { errorCode: TRANSACTIONAL_ID },
  },
  {
    key: ApiKey.WriteTxnMarkers,
    version: 2,
    request: () =>
      protocol.createWriteTxnMarkersRequest({
        markers: [
          protocol.createWriteTxnMarkersRequestWritableTxnMarker({
            producerId: 7,
            topics: each((name) =>
              protocol.createWriteTxnMarkersRequestWritableTxnMarkerTopic({ name, partitionIndexes: [0] }),
            ),
          }),
        ],
      }),
    asks: [`ALTER CLUSTER ${NODE}`, `CLUSTER_ACTION CLUSTER ${NODE}`],
    answer: {
      markers: [{ producerId: 7, topics: each((name) => ({ name, partitions: [{ errorCode: CLUSTER }] })) }],
    },
  },
  {
    key: ApiKey.TxnOffsetCommit,
    version: 5,
    request: () =>
      protocol.createTxnOffsetCommitRequest({
        transactionalId: 'ship',
        groupId: 'readers',
        topics: each((name) =>
          protocol.createTxnOffsetCommitRequestTopic({
            name,
            partitions: [protocol.createTxnOffsetCommitRequestPartition()],
          }),
        ),
      }),
    asks: ['WRITE TRANSACTIONAL_ID ship'],
    answer: { topics: each((name) => ({ name, partitions: [{ errorCode: TRANSACTIONAL_ID }] })) },
  },
  {
    key: ApiKey.DescribeTransactions,
    version: 0,
    request: () => protocol.createDescribeTransactionsRequest({ transactionalIds: ['ship'] }),
    asks: ['DESCRIBE TRANSACTIONAL_ID ship'],
    answer: { transactionStates: [{ transactionalId: 'ship', errorCode: TRANSACTIONAL_ID, topics: [] }] },
  },
  {
    key: ApiKey.ListTransactions,
    version: 2,
    request: () => protocol.createListTransactionsRequest(),
    asks: [],
    answer: { errorCode: 0, transactionStates: [] },
  },
  {
    key: ApiKey.OffsetForLeaderEpoch,
    version: 4,
    request: () =>
      protocol.createOffsetForLeaderEpochRequest({
        replicaId: -2,
        topics: each((topic) =>
          protocol.createOffsetForLeaderEpochRequestOffsetForLeaderTopic({
            topic,
            partitions: [protocol.createOffsetForLeaderEpochRequestOffsetForLeaderPartition()],
          }),
        ),
      }),
    asks: [`CLUSTER_ACTION CLUSTER ${NODE}`, 'DESCRIBE TOPIC orders ghost'],
    answer: { topics: refusedTopics('topic') },
  },
  {
    key: ApiKey.DescribeConfigs,
    version: 4,
    request: () => protocol.createDescribeConfigsRequest({ resources }),
    asks: configQuestions('DESCRIBE_CONFIGS'),
    answer: { results: refusedResources },
  },
  {
    key: ApiKey.AlterConfigs,
    version: 2,
    request: () => protocol.createAlterConfigsRequest({ resources }),
    asks: configQuestions('ALTER_CONFIGS'),
    answer: { responses: refusedResources },
  },
  {
    key: ApiKey.IncrementalAlterConfigs,
    version: 1,
    request: () => protocol.createIncrementalAlterConfigsRequest({ resources }),
    asks: configQuestions('ALTER_CONFIGS'),
    answer: { responses: refusedResources },
  },
  {
    key: ApiKey.AlterReplicaLogDirs,
    version: 2,
    request: () =>
      protocol.createAlterReplicaLogDirsRequest({
        dirs: [
          protocol.createAlterReplicaLogDirsRequestAlterReplicaLogDir({
            path: '/logs',
            topics: each((name) =>
              protocol.createAlterReplicaLogDirsRequestAlterReplicaLogDirTopic({ name, partitions: [0] }),
            ),
          }),
        ],
      }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { results: each((topicName) => ({ topicName, partitions: [{ errorCode: CLUSTER }] })) },
  },
  {
    key: ApiKey.DescribeLogDirs,
    version: 4,
    request: () => protocol.createDescribeLogDirsRequest({ topics: null }),
    asks: [`DESCRIBE CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, results: [] },
  },
  {
    key: ApiKey.CreatePartitions,
    version: 3,
    request: () =>
      protocol.createCreatePartitionsRequest({
        topics: each((name) => protocol.createCreatePartitionsRequestCreatePartitionsTopic({ name, count: 2 })),
      }),
    asks: ['ALTER TOPIC orders ghost'],
    answer: { results: each((name) => ({ name, errorCode: TOPIC })) },
  },
  {
    key: ApiKey.DeleteGroups,
    version: 2,
    request: () => protocol.createDeleteGroupsRequest({ groupsNames: ['readers'] }),
    asks: ['DELETE GROUP readers'],
    answer: { results: [{ groupId: 'readers', errorCode: GROUP }] },
  },
  {
    key: ApiKey.ElectLeaders,
    version: 2,
    request: () => protocol.createElectLeadersRequest({ topicPartitions: null }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, replicaElectionResults: [] },
  },
  {
    key: ApiKey.DescribeAcls,
    version: 3,
    request: () => protocol.createDescribeAclsRequest(),
    asks: [`DESCRIBE CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, resources: [] },
  },
  {
    key: ApiKey.CreateAcls,
    version: 3,
    request: () => protocol.createCreateAclsRequest({ creations: [protocol.createCreateAclsRequestAclCreation()] }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { results: [{ errorCode: CLUSTER }] },
  },
  {
    key: ApiKey.DeleteAcls,
    version: 3,
    request: () => protocol.createDeleteAclsRequest({ filters: [protocol.createDeleteAclsRequestDeleteAclsFilter()] }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { filterResults: [{ errorCode: CLUSTER }] },
  },
  {
    key: ApiKey.DescribeClientQuotas,
    version: 1,
    request: () => protocol.createDescribeClientQuotasRequest(),
    asks: [`DESCRIBE_CONFIGS CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, entries: null },
  },
  {
    key: ApiKey.AlterClientQuotas,
    version: 1,
    request: () => protocol.createAlterClientQuotasRequest({ entries: [{ entity: [], ops: [], unknownTags: null }] }),
    asks: [`ALTER_CONFIGS CLUSTER ${NODE}`],
    answer: { entries: [{ errorCode: CLUSTER }] },
  },
  {
    key: ApiKey.DescribeUserScramCredentials,
    version: 0,
    request: () => protocol.createDescribeUserScramCredentialsRequest({ users: null }),
    asks: [`DESCRIBE CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, results: [] },
  },
  // Only clients that have proved who they are may ask for tokens.
  ...[
    { key: ApiKey.CreateDelegationToken, version: 3, request: () => protocol.createCreateDelegationTokenRequest() },
    { key: ApiKey.RenewDelegationToken, version: 2, request: () => protocol.createRenewDelegationTokenRequest() },
    { key: ApiKey.ExpireDelegationToken, version: 2, request: () => protocol.createExpireDelegationTokenRequest() },
    { key: ApiKey.DescribeDelegationToken, version: 3, request: () => protocol.createDescribeDelegationTokenRequest() },
  ].map((one) => ({ ...one, asks: [], answer: { errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED } })),
  {
    key: ApiKey.AlterUserScramCredentials,
    version: 0,
    request: () =>
      protocol.createAlterUserScramCredentialsRequest({
        deletions: [{ name: 'alice', mechanism: 1, unknownTags: null }],
      }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { results: [{ user: 'alice', errorCode: CLUSTER }] },
  },
  {
    key: ApiKey.AlterPartitionReassignments,
    version: 1,
    request: () => protocol.createAlterPartitionReassignmentsRequest(),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, responses: [] },
  },
  {
    key: ApiKey.ListPartitionReassignments,
    version: 0,
    request: () => protocol.createListPartitionReassignmentsRequest({ topics: null }),
    asks: [`DESCRIBE CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, topics: [] },
  },
  {
    key: ApiKey.OffsetDelete,
    version: 0,
    request: () => protocol.createOffsetDeleteRequest({ groupId: 'readers' }),
    asks: ['DELETE GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.DescribeQuorum,
    version: 2,
    request: () => protocol.createDescribeQuorumRequest(),
    asks: [`DESCRIBE CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, topics: [] },
  },
  {
    key: ApiKey.UpdateFeatures,
    version: 2,
    request: () => protocol.createUpdateFeaturesRequest(),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER },
  },
  {
    key: ApiKey.UnregisterBroker,
    version: 0,
    request: () => protocol.createUnregisterBrokerRequest({ brokerId: 1 }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER },
  },
  {
    key: ApiKey.AddRaftVoter,
    version: 1,
    request: () => protocol.createAddRaftVoterRequest({ voterId: 2 }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER },
  },
  {
    key: ApiKey.RemoveRaftVoter,
    version: 0,
    request: () => protocol.createRemoveRaftVoterRequest({ voterId: 1 }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER },
  },
  {
    key: ApiKey.UnregisterController,
    version: 0,
    request: () => protocol.createUnregisterControllerRequest({ controllerId: 1 }),
    asks: [`ALTER CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER },
  },
  {
    key: ApiKey.DescribeCluster,
    version: 2,
    request: () => protocol.createDescribeClusterRequest({ endpointType: 1, includeClusterAuthorizedOperations: true }),
    asks: [`DESCRIBE CLUSTER ${NODE}`],
    answer: { errorCode: 0, clusterAuthorizedOperations: 0 },
  },
  {
    key: ApiKey.DescribeProducers,
    version: 0,
    request: () =>
      protocol.createDescribeProducersRequest({
        topics: each((name) => protocol.createDescribeProducersRequestTopicRequest({ name, partitionIndexes: [0] })),
      }),
    asks: ['READ TOPIC orders ghost'],
    answer: { topics: refusedTopics('name') },
  },
  {
    key: ApiKey.ListConfigResources,
    version: 1,
    request: () => protocol.createListConfigResourcesRequest(),
    asks: [`DESCRIBE_CONFIGS CLUSTER ${NODE}`],
    answer: { errorCode: CLUSTER, configResources: [] },
  },
  {
    key: ApiKey.DescribeTopicPartitions,
    version: 0,
    request: () =>
      protocol.createDescribeTopicPartitionsRequest({
        topics: each((name) => protocol.createDescribeTopicPartitionsRequestTopicRequest({ name })),
        responsePartitionLimit: 10,
      }),
    asks: ['DESCRIBE TOPIC ghost orders'],
    answer: { topics: [...NAMES].sort().map((name) => ({ name, topicId: ZERO_UUID, errorCode: TOPIC })) },
  },
  {
    key: ApiKey.ConsumerGroupHeartbeat,
    version: 1,
    request: () => protocol.createConsumerGroupHeartbeatRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.ConsumerGroupDescribe,
    version: 1,
    request: () => protocol.createConsumerGroupDescribeRequest({ groupIds: ['readers'] }),
    asks: ['DESCRIBE GROUP readers'],
    answer: { groups: [{ groupId: 'readers', errorCode: GROUP, members: [] }] },
  },
  {
    key: ApiKey.ShareGroupHeartbeat,
    version: 1,
    request: () => protocol.createShareGroupHeartbeatRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.ShareGroupDescribe,
    version: 1,
    request: () => protocol.createShareGroupDescribeRequest({ groupIds: ['readers'] }),
    asks: ['DESCRIBE GROUP readers'],
    answer: { groups: [{ groupId: 'readers', errorCode: GROUP }] },
  },
  {
    key: ApiKey.DescribeShareGroupOffsets,
    version: 1,
    request: () =>
      protocol.createDescribeShareGroupOffsetsRequest({
        groups: [protocol.createDescribeShareGroupOffsetsRequestGroup({ groupId: 'readers' })],
      }),
    asks: ['DESCRIBE GROUP readers'],
    answer: { groups: [{ groupId: 'readers', errorCode: GROUP }] },
  },
  {
    key: ApiKey.AlterShareGroupOffsets,
    version: 0,
    request: () => protocol.createAlterShareGroupOffsetsRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.DeleteShareGroupOffsets,
    version: 0,
    request: () => protocol.createDeleteShareGroupOffsetsRequest({ groupId: 'readers' }),
    asks: ['DELETE GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.ShareFetch,
    version: 2,
    request: () => protocol.createShareFetchRequest({ groupId: 'readers', memberId: 'a' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP, responses: [] },
  },
  {
    key: ApiKey.ShareAcknowledge,
    version: 2,
    request: () => protocol.createShareAcknowledgeRequest({ groupId: 'readers', memberId: 'a', shareSessionEpoch: 1 }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP, responses: [] },
  },
  shareState(ApiKey.InitializeShareGroupState, 0),
  shareState(ApiKey.ReadShareGroupState, 0),
  shareState(ApiKey.WriteShareGroupState, 1),
  shareState(ApiKey.DeleteShareGroupState, 0),
  shareState(ApiKey.ReadShareGroupStateSummary, 1),
  {
    key: ApiKey.StreamsGroupHeartbeat,
    version: 1,
    request: () => protocol.createStreamsGroupHeartbeatRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
  {
    key: ApiKey.StreamsGroupDescribe,
    version: 1,
    request: () => protocol.createStreamsGroupDescribeRequest({ groupIds: ['readers'] }),
    asks: ['DESCRIBE GROUP readers'],
    answer: { groups: [{ groupId: 'readers', errorCode: GROUP, members: [] }] },
  },
  {
    key: ApiKey.StreamsGroupTopologyDescriptionUpdate,
    version: 0,
    request: () => protocol.createStreamsGroupTopologyDescriptionUpdateRequest({ groupId: 'readers' }),
    asks: ['READ GROUP readers'],
    answer: { errorCode: GROUP },
  },
]

describe('a client without permissions', () => {
  it.each(cases.map((one) => ({ ...one, name: protocol.apiInfo(one.key)!.name })))(
    'S13 S16 S17: gets an error from $name, which requires $asks',
    async ({ key, version, request, asks, answer }) => {
      const before = node.log.length
      expect(await node.ask(brokerHandlers.get(key)!, request(), version)).toMatchObject(answer)
      expect(asked).toEqual(expect.arrayContaining([...asks]))
      expect(node.log).toHaveLength(before)
    },
  )

  it('S16: is rejected by every API except those that every client needs to connect', () => {
    // Every client may report its own metrics.
    const telemetry = [ApiKey.GetTelemetrySubscriptions, ApiKey.PushTelemetry]
    const tested = new Set([...cases.map(({ key }) => key), ...commonHandlers.keys(), ...telemetry])
    expect([...brokerHandlers.keys()].filter((key) => !tested.has(key))).toEqual([])
  })
})

describe('a client with permission for some topics', () => {
  beforeEach(() => {
    node.authorizer = { ...nothing, authorize: () => ({ has: (name) => name !== 'secret' }) }
  })

  it('reads them, and gets an error for the others', async () => {
    await makeTopic(node, 'secret')
    const topics = ['orders', 'secret'].map((topic) =>
      protocol.createFetchRequestFetchTopic({ topic, partitions: [protocol.createFetchRequestFetchPartition()] }),
    )
    const answer = await node.ask<object, protocol.FetchResponse>(
      brokerHandlers.get(ApiKey.Fetch)!,
      protocol.createFetchRequest({ topics }),
      12,
    )
    expect(answer.responses.map(({ topic, partitions }) => [topic, partitions[0]!.errorCode])).toEqual([
      ['orders', 0],
      ['secret', TOPIC],
    ])
  })

  it('can commit and fetch offsets only for these', async () => {
    await makeTopic(node, 'secret')
    const partitions = [protocol.createOffsetCommitRequestPartition({ committedOffset: 5n })]
    const topics = ['secret', 'orders'].map((name) => protocol.createOffsetCommitRequestTopic({ name, partitions }))
    const committed = await node.ask<object, protocol.OffsetCommitResponse>(
      brokerHandlers.get(ApiKey.OffsetCommit)!,
      protocol.createOffsetCommitRequest({ groupId: 'readers', topics }),
      8,
    )
    const codes = committed.topics.map(({ name, partitions: [one] }) => [name, one!.errorCode])
    expect(codes).toEqual([
      ['secret', TOPIC],
      ['orders', 0],
    ])
    const wanted = ['secret', 'orders'].map((name) =>
      protocol.createOffsetFetchRequestTopics({ name, partitionIndexes: [0] }),
    )
    const fetched = await node.ask<object, protocol.OffsetFetchResponse>(
      brokerHandlers.get(ApiKey.OffsetFetch)!,
      protocol.createOffsetFetchRequest({
        groups: [protocol.createOffsetFetchRequestGroup({ groupId: 'readers', topics: wanted })],
      }),
      8,
    )
    const offsets = fetched.groups[0]!.topics.map(({ name, partitions: [one] }) => [
      name,
      one!.errorCode,
      one!.committedOffset,
    ])
    expect(offsets).toEqual([
      ['secret', TOPIC, -1n],
      ['orders', 0, 5n],
    ])
  })
})

describe('a client that lacks a single permission', () => {
  const partitions = [{ ...protocol.createTxnOffsetCommitRequestPartition(), startOffset: 0 }]
  const topics = [
    { ...protocol.createTxnOffsetCommitRequestTopic({ name: 'orders', partitions }), topicName: 'orders' },
  ]
  const produce = (name: string) => ({
    acks: -1,
    topicData: [
      {
        name,
        partitionData: [{ index: 0, records: batch(['a']), unknownTags: null }],
        topicId: ZERO_UUID,
        unknownTags: null,
      },
    ],
  })
  const restore = { ...produce('orders'), unknownTags: [{ tag: protocol.RESTORE_TAG, data: Buffer.alloc(9) }] }
  const subscription = { memberId: 'a', subscribedTopicNames: ['orders'] }

  it.for<[keyof typeof ApiKey, string, number, object, number]>([
    [
      'AddPartitionsToTxn',
      'WRITE TOPIC',
      3,
      { v3AndBelowTopics: [{ name: 'orders', partitions: [0], unknownTags: null }] },
      TOPIC,
    ],
    ['AddOffsetsToTxn', 'READ GROUP', 4, {}, GROUP],
    ['TxnOffsetCommit', 'READ GROUP', 5, { topics }, GROUP],
    ['TxnOffsetCommit', 'READ TOPIC', 5, { topics }, TOPIC],
    ['ConsumerGroupHeartbeat', 'DESCRIBE TOPIC', 1, subscription, TOPIC],
    ['ShareGroupHeartbeat', 'DESCRIBE TOPIC', 1, subscription, TOPIC],
    ['AlterShareGroupOffsets', 'READ TOPIC', 0, { topics }, TOPIC],
    [
      'DescribeShareGroupOffsets',
      'DESCRIBE TOPIC',
      1,
      {
        groups: [
          {
            groupId: 'readers',
            unknownTags: null,
            topics: [{ topicName: 'orders', partitions: [0], unknownTags: null }],
          },
        ],
      },
      TOPIC,
    ],
    ['Produce', 'CLUSTER_ACTION CLUSTER', 9, produce(MIRROR_STATUS_TOPIC), TOPIC],
    ['Produce', 'ALTER CLUSTER', 9, restore, CLUSTER],
    ['Produce', 'WRITE TOPIC', 9, restore, TOPIC],
    ['Produce', 'the id of a running restore', 9, restore, ErrorCode.POLICY_VIOLATION],
  ])('is rejected by %s without %s', async ([api, denied, version, fields, errorCode]) => {
    node.authorizer = {
      ...nothing,
      authorize: (_client, operation, kind) => ({ has: () => `${operation} ${kind}` !== denied }),
    }
    await makeTopic(node, MIRROR_STATUS_TOPIC)
    const handler = brokerHandlers.get(ApiKey[api])!
    const response = await node.ask(
      handler,
      handler.request.create({ groupId: 'readers', ...fields } as never),
      version,
    )
    const errors = inspect(response, { depth: null }).match(/(?<=errorCode: )-?[1-9]\d*/gi)
    expect(errors).toEqual([String(errorCode)])
  })
})
