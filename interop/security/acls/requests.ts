// The requests of `permissions.ts`. None of them changes anything that a later response shows.
import * as protocol from '@ottla/protocol'

export interface Asked {
  readonly type: protocol.RequestType<object, object>
  readonly version: number
  readonly body: object
  /** True if only errors about permissions count. */
  readonly isOnlyRefusals?: boolean
}

function ask<Q extends object, S extends object>(
  type: protocol.RequestType<Q, S>,
  version: number,
  body: Partial<Q>,
): Asked {
  return { type: type as unknown as Asked['type'], version, body: type.create(body as never) }
}

const NAMES = ['orders', 'ghost']
const resources = [
  { resourceType: 2, resourceName: 'orders', configs: [], configurationKeys: null, unknownTags: null },
  { resourceType: 4, resourceName: '1', configs: [], configurationKeys: null, unknownTags: null },
  { resourceType: 32, resourceName: 'readers', configs: [], configurationKeys: null, unknownTags: null },
]

/** All errors in their responses must be equal. */
const EXACT: readonly Asked[] = [
  ask(protocol.MetadataRequestType, 12, { topics: null, includeTopicAuthorizedOperations: true }),
  ask(protocol.MetadataRequestType, 12, {
    topics: NAMES.map((name) => protocol.createMetadataRequestTopic({ name })),
    allowAutoTopicCreation: false,
  }),
  ask(protocol.FetchRequestType, 12, {
    topics: NAMES.map((name) =>
      protocol.createFetchRequestFetchTopic({ topic: name, partitions: [protocol.createFetchRequestFetchPartition()] }),
    ),
  }),
  ask(protocol.ListOffsetsRequestType, 6, {
    replicaId: -1,
    topics: NAMES.map((name) =>
      protocol.createListOffsetsRequestListOffsetsTopic({
        name,
        partitions: [protocol.createListOffsetsRequestListOffsetsPartition({ timestamp: -1n })],
      }),
    ),
  }),
  ask(protocol.OffsetCommitRequestType, 8, {
    groupId: 'readers',
    topics: NAMES.map((name) =>
      protocol.createOffsetCommitRequestTopic({ name, partitions: [protocol.createOffsetCommitRequestPartition()] }),
    ),
  }),
  ask(protocol.OffsetFetchRequestType, 7, { groupId: 'readers', topics: null }),
  ask(protocol.FindCoordinatorRequestType, 4, { keyType: 0, coordinatorKeys: ['readers'] }),
  ask(protocol.FindCoordinatorRequestType, 4, { keyType: 1, coordinatorKeys: ['ship'] }),
  ask(protocol.HeartbeatRequestType, 4, { groupId: 'readers', memberId: 'nobody' }),
  ask(protocol.DescribeGroupsRequestType, 5, { groups: ['readers'], includeAuthorizedOperations: true }),
  ask(protocol.ListGroupsRequestType, 5, {}),
  ask(protocol.CreateTopicsRequestType, 7, {
    timeoutMs: 10_000,
    validateOnly: true,
    topics: NAMES.map((name) =>
      protocol.createCreateTopicsRequestCreatableTopic({ name, numPartitions: 1, replicationFactor: 1 }),
    ),
  }),
  ask(protocol.CreatePartitionsRequestType, 3, {
    timeoutMs: 10_000,
    validateOnly: true,
    topics: NAMES.map((name) => protocol.createCreatePartitionsRequestCreatePartitionsTopic({ name, count: 5 })),
  }),
  ask(protocol.DeleteTopicsRequestType, 5, { topicNames: ['ghost'], timeoutMs: 10_000 }),
  ask(protocol.DeleteRecordsRequestType, 2, {
    timeoutMs: 10_000,
    topics: NAMES.map((name) =>
      protocol.createDeleteRecordsRequestDeleteRecordsTopic({
        name,
        partitions: [protocol.createDeleteRecordsRequestDeleteRecordsPartition()],
      }),
    ),
  }),
  ask(protocol.InitProducerIdRequestType, 4, { transactionalId: null }),
  ask(protocol.DescribeTransactionsRequestType, 0, { transactionalIds: ['ship'] }),
  ask(protocol.DescribeConfigsRequestType, 4, { resources }),
  ask(protocol.IncrementalAlterConfigsRequestType, 1, { validateOnly: true, resources }),
  ask(protocol.DescribeLogDirsRequestType, 4, { topics: [] }),
  ask(protocol.DescribeProducersRequestType, 0, {
    topics: NAMES.map((name) => protocol.createDescribeProducersRequestTopicRequest({ name, partitionIndexes: [0] })),
  }),
  ask(protocol.OffsetForLeaderEpochRequestType, 4, {
    replicaId: -1,
    topics: NAMES.map((name) =>
      protocol.createOffsetForLeaderEpochRequestOffsetForLeaderTopic({
        topic: name,
        partitions: [protocol.createOffsetForLeaderEpochRequestOffsetForLeaderPartition()],
      }),
    ),
  }),
  ask(protocol.DescribeClusterRequestType, 1, { includeClusterAuthorizedOperations: true }),
  ask(protocol.DescribeQuorumRequestType, 2, {}),
  ask(protocol.ListPartitionReassignmentsRequestType, 0, { topics: null }),
  ask(protocol.DescribeUserScramCredentialsRequestType, 0, { users: [{ name: 'alice', unknownTags: null }] }),
  ask(protocol.DescribeAclsRequestType, 3, {
    resourceTypeFilter: 1,
    resourceNameFilter: 'nothing',
    patternTypeFilter: 1,
    principalFilter: null,
    hostFilter: null,
    operation: 1,
    permissionType: 1,
  }),
  ask(protocol.DeleteAclsRequestType, 3, {
    filters: [
      protocol.createDeleteAclsRequestDeleteAclsFilter({
        resourceTypeFilter: 1,
        resourceNameFilter: 'nothing',
        patternTypeFilter: 1,
        principalFilter: null,
        hostFilter: null,
        operation: 1,
        permissionType: 1,
      }),
    ],
  }),
]

const each = <T>(make: (name: string) => T): T[] => NAMES.map(make)
const readers = { groupId: 'readers' }
const nobody = { ...readers, memberId: 'nobody' }
/** No producer has this id. */
const ship = { transactionalId: 'ship', producerId: 987_654, producerEpoch: 0 }
const noSuchToken = { hmac: Buffer.alloc(64) }
const shareState = <Q extends object, S extends object>(type: protocol.RequestType<Q, S>, version: number): Asked => {
  const partitions = [protocol.createWriteShareGroupStateRequestPartitionData()]
  const topics = [{ topicId: 'AAAAAAAAAAAAAAAAAAAABQ', partitions, unknownTags: null }]
  return ask(type, version, { ...readers, topics } as unknown as Partial<Q>)
}

function produce(transactionalId: string | null): Asked {
  const batch = new protocol.BatchBuilder(
    transactionalId === null ? {} : { ...ship, baseSequence: 0, transactional: true },
  )
  batch.append(Date.now(), null, Buffer.from('a'))
  const partitionData = [protocol.createProduceRequestPartitionProduceData({ index: 7, records: batch.build() })]
  const topicData = each((name) => protocol.createProduceRequestTopicProduceData({ name, partitionData }))
  return ask(protocol.ProduceRequestType, 9, { transactionalId, acks: 1, timeoutMs: 10_000, topicData })
}

/**
 * These would change something, so each has a mistake or is empty. `differential` compares the errors for such
 * mistakes.
 */
const WRONG: readonly Asked[] = [
  produce(null),
  produce('ship'),
  ask(protocol.JoinGroupRequestType, 9, { ...nobody, protocolType: 'consumer' }),
  ask(protocol.SyncGroupRequestType, 3, nobody),
  ask(protocol.LeaveGroupRequestType, 2, nobody),
  ask(protocol.DeleteGroupsRequestType, 2, { groupsNames: ['nobody'] }),
  ask(protocol.OffsetDeleteRequestType, 0, {
    ...readers,
    topics: each((name) =>
      protocol.createOffsetDeleteRequestTopic({
        name,
        partitions: [protocol.createOffsetDeleteRequestPartition({ partitionIndex: 7 })],
      }),
    ),
  }),
  ask(protocol.InitProducerIdRequestType, 4, { transactionalId: 'ship', transactionTimeoutMs: -1 }),
  ask(protocol.AddPartitionsToTxnRequestType, 3, {
    v3AndBelowTransactionalId: 'ship',
    v3AndBelowTopics: each((name) =>
      protocol.createAddPartitionsToTxnRequestAddPartitionsToTxnTopic({ name, partitions: [0] }),
    ),
  }),
  ask(protocol.AddPartitionsToTxnRequestType, 5, {
    transactions: [
      protocol.createAddPartitionsToTxnRequestAddPartitionsToTxnTransaction({
        ...ship,
        topics: [protocol.createAddPartitionsToTxnRequestAddPartitionsToTxnTopic({ name: 'orders', partitions: [0] })],
      }),
    ],
  }),
  ask(protocol.AddOffsetsToTxnRequestType, 3, { ...ship, ...readers }),
  ask(protocol.EndTxnRequestType, 3, ship),
  ask(protocol.TxnOffsetCommitRequestType, 3, {
    ...ship,
    ...readers,
    topics: each((name) =>
      protocol.createTxnOffsetCommitRequestTopic({
        name,
        partitions: [protocol.createTxnOffsetCommitRequestPartition({ partitionIndex: 7 })],
      }),
    ),
  }),
  ask(protocol.WriteTxnMarkersRequestType, 1, {
    markers: [
      protocol.createWriteTxnMarkersRequestWritableTxnMarker({
        topics: [protocol.createWriteTxnMarkersRequestWritableTxnMarkerTopic({ name: 'ghost', partitionIndexes: [0] })],
      }),
    ],
  }),
  ask(protocol.ListTransactionsRequestType, 1, {}),
  ask(protocol.CreateAclsRequestType, 3, {
    creations: [
      protocol.createCreateAclsRequestAclCreation({
        resourceType: 2,
        resourceName: 'nothing-else',
        resourcePatternType: 3,
        principal: 'User:nobody',
        host: '*',
        operation: 3,
        permissionType: 3,
      }),
    ],
  }),
  ask(protocol.AlterConfigsRequestType, 2, { validateOnly: true, resources }),
  ask(protocol.ListConfigResourcesRequestType, 1, { resourceTypes: [2] }),
  ask(protocol.AlterReplicaLogDirsRequestType, 2, {
    dirs: [
      protocol.createAlterReplicaLogDirsRequestAlterReplicaLogDir({
        path: '/nowhere',
        topics: [protocol.createAlterReplicaLogDirsRequestAlterReplicaLogDirTopic({ name: 'ghost', partitions: [0] })],
      }),
    ],
  }),
  ask(protocol.CreateDelegationTokenRequestType, 3, {
    ownerPrincipalType: 'User',
    ownerPrincipalName: 'alice',
  }),
  ask(protocol.RenewDelegationTokenRequestType, 2, noSuchToken),
  ask(protocol.ExpireDelegationTokenRequestType, 2, noSuchToken),
  ask(protocol.DescribeDelegationTokenRequestType, 3, { owners: null }),
  ask(protocol.ElectLeadersRequestType, 2, {
    topicPartitions: [protocol.createElectLeadersRequestTopicPartitions({ topic: 'orders', partitions: [0] })],
  }),
  ask(protocol.AlterPartitionReassignmentsRequestType, 0, {}),
  ask(protocol.DescribeClientQuotasRequestType, 1, {}),
  ask(protocol.AlterClientQuotasRequestType, 1, {
    validateOnly: true,
    entries: [{ entity: [], ops: [], unknownTags: null }],
  }),
  ask(protocol.AlterUserScramCredentialsRequestType, 0, {
    deletions: [{ name: 'nobody', mechanism: 1, unknownTags: null }],
  }),
  ask(protocol.UpdateFeaturesRequestType, 2, { validateOnly: true, timeoutMs: 10_000 }),
  ask(protocol.UnregisterBrokerRequestType, 0, { brokerId: 77 }),
  ask(protocol.UnregisterControllerRequestType, 0, { controllerId: 77 }),
  ask(protocol.AddRaftVoterRequestType, 0, { clusterId: 'another', voterId: 77 }),
  ask(protocol.RemoveRaftVoterRequestType, 0, { clusterId: 'another', voterId: 77 }),
  ask(protocol.DescribeTopicPartitionsRequestType, 0, {
    topics: each((name) => protocol.createDescribeTopicPartitionsRequestTopicRequest({ name })),
  }),
  ask(protocol.ConsumerGroupHeartbeatRequestType, 1, { ...nobody, memberEpoch: 5, subscribedTopicNames: ['orders'] }),
  ask(protocol.ConsumerGroupDescribeRequestType, 1, { groupIds: ['readers'] }),
  ask(protocol.ShareGroupHeartbeatRequestType, 1, { ...nobody, memberEpoch: 5, subscribedTopicNames: ['orders'] }),
  ask(protocol.ShareGroupDescribeRequestType, 1, { groupIds: ['readers'] }),
  ask(protocol.ShareFetchRequestType, 1, { ...readers, memberId: 'AAAAAAAAAAAAAAAAAAAABQ', shareSessionEpoch: 5 }),
  ask(protocol.ShareAcknowledgeRequestType, 1, {
    ...readers,
    memberId: 'AAAAAAAAAAAAAAAAAAAABQ',
    shareSessionEpoch: 5,
  }),
  ask(protocol.DescribeShareGroupOffsetsRequestType, 0, {
    groups: [protocol.createDescribeShareGroupOffsetsRequestGroup({ ...readers, topics: [] })],
  }),
  ask(protocol.AlterShareGroupOffsetsRequestType, 0, readers),
  ask(protocol.DeleteShareGroupOffsetsRequestType, 0, readers),
  shareState(protocol.InitializeShareGroupStateRequestType, 0),
  shareState(protocol.ReadShareGroupStateRequestType, 0),
  shareState(protocol.WriteShareGroupStateRequestType, 0),
  shareState(protocol.DeleteShareGroupStateRequestType, 0),
  shareState(protocol.ReadShareGroupStateSummaryRequestType, 0),
  ask(protocol.StreamsGroupHeartbeatRequestType, 0, { ...nobody, memberEpoch: 5 }),
  ask(protocol.StreamsGroupDescribeRequestType, 0, { groupIds: ['readers'] }),
  ask(protocol.StreamsGroupTopologyDescriptionUpdateRequestType, 0, { groupId: 'readers' }),
]

export const REQUESTS: readonly Asked[] = [...EXACT, ...WRONG.map((one) => ({ ...one, isOnlyRefusals: true }))]
