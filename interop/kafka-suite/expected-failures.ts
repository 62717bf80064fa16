// The tests that fail on Ottla. A listed test that passes fails the run, so a fix must also remove its entry.
import type { ExpectedFailure } from './verdict.ts'

export const EXPECTED_FAILURES: readonly ExpectedFailure[] = [
  {
    category: 'difference',
    reason: 'Keystore passwords cannot be set dynamically, because the metadata log would store them in plain text',
    error: /stored unencrypted/,
    tests: {
      'core/DynamicBrokerReconfigurationTest': ['testConfigDescribeUsingAdminClient', 'testKeyStoreAlter'],
      'tools/ConfigCommandIntegrationTest': ['testDynamicBrokerConfigUpdateUsingKraft'],
    },
  },
  {
    category: 'difference',
    reason:
      "The test of truststore changes ends by setting a keystore password too. It stops earlier, where it reads the broker's `KafkaConfig` object",
    error: /truststore\d+\.jks> but was: <null>/,
    tests: { 'core/DynamicBrokerReconfigurationTest': ['testTrustStoreAlter'] },
  },
  {
    category: 'difference',
    reason:
      'A starting broker waits for a controller indefinitely. `initial.broker.registration.timeout.ms` counts only from then on',
    error: /timed out/,
    tests: { 'core/ServerShutdownTest': ['testCleanShutdownAfterFailedStartup'] },
  },
  {
    category: 'difference',
    reason: 'A broker whose partition has corrupt files starts anyway, where Kafka exits',
    error: /Expected to halt/,
    tests: { 'core/ServerShutdownTest': ['testNoCleanShutdownAfterFailedStartupDueToCorruptLogs'] },
  },
  {
    category: 'difference',
    reason: "Ottla's loggers are not named after Kafka's Java classes",
    error: /Config\.get|[Ll]ogger|InvalidConfigurationException|expected error/,
    tests: {
      'core/PlaintextAdminIntegrationTest': [
        'testDescribeConfigsForLog4jLogLevels',
        'testIncrementalAlterConfigsForLog4jLogLevels',
        'testIncrementalAlterConfigsForLog4jLogLevelsCanResetLoggerToCurrentRoot',
        'testIncrementalAlterConfigsForLog4jLogLevelsDoesNotWorkWithInvalidConfigs',
      ],
      'server/KRaftClusterTest': ['testSetLog4jConfigurations'],
      'tools/ConfigCommandIntegrationTest': ['testBrokerLoggerConfigUpdate'],
    },
  },
  {
    category: 'difference',
    reason: 'Metadata waits for a topic that it creates, where Kafka reports it as unknown at first',
    error: /UNKNOWN_TOPIC_OR_PARTITION|should not exist/,
    tests: {
      'core/DeleteTopicsRequestTest': ['testDeleteTopicsVersions', 'testValidDeleteTopicRequests'],
      'server/MetadataRequestTest': ['testAutoCreateTopicWithInvalidReplicationFactor', 'testAutoTopicCreation'],
    },
  },
  {
    category: 'difference',
    reason: 'A fetch response never ends with a partial batch',
    error: /expected: <190>/,
    tests: { 'core/FetchRequestTest': ['testBrokerRespectsPartitionsOrderAndSizeLimits'] },
  },
  {
    category: 'difference',
    reason: 'Brokers always offer the two client telemetry APIs, which Kafka offers only with a plugin',
    error: /<77> but was: <79>/,
    tests: {
      'core/ApiVersionsRequestTest': [
        'testApiVersionsRequest',
        'testApiVersionsRequestIncludesUnreleasedApis',
        'testApiVersionsRequestMetadataClusterCheckPass',
        'testApiVersionsRequestValidationV0',
      ],
      'core/SaslApiVersionsRequestTest': [
        'testApiVersionsRequestBeforeSaslHandshakeRequest',
        'testApiVersionsRequestWithUnsupportedVersion',
      ],
    },
  },
  {
    category: 'difference',
    reason: 'A broker that flushes before it acknowledges stays eligible for leadership after a crash',
    error: /is not propagated/,
    tests: {
      'server/EligibleLeaderReplicasIntegrationTest': [
        'testElrMemberShouldBeKickOutWhenUncleanShutdown',
        'testLastKnownLeaderShouldBeElectedIfEmptyElr',
      ],
    },
  },
  {
    category: 'difference',
    reason: 'A subscription pattern is resolved in its first heartbeat, one heartbeat sooner than in Kafka',
    error: /Unexpected assignment|<1> but was: <2>/,
    tests: {
      'core/AuthorizerIntegrationTest': [
        'testConsumerGroupHeartbeatWithRegex',
        'testConsumerGroupHeartbeatWithRegexWithDifferentMemberAcls',
      ],
      'core/ConsumerGroupHeartbeatRequestTest': ['testConsumerGroupHeartbeatWithRegularExpression'],
      'core/ConsumerGroupHeartbeatRequestTest$WithAssignmentBatchingDisabledTest': [
        'testConsumerGroupHeartbeatWithRegularExpression',
      ],
    },
  },
  {
    category: 'difference',
    reason:
      'The newest records are served from memory, so a consumer does not notice that the test has just corrupted their file',
    error: /KafkaException to be thrown|<true> but was: <false>/,
    tests: { 'core/PlaintextAdminIntegrationTest': ['testDeleteRecordsAfterCorruptRecords'] },
  },
  {
    category: 'difference',
    reason: 'A share partition stores its start offset at the first fetch, so that a leader change cannot skip records',
    error: /startOffset=0/,
    tests: { 'clients/ShareConsumerTest': ['testDescribeShareGroupOffsetsForEmptySharePartition'] },
  },
  {
    category: 'difference',
    reason: 'ConsumerGroupDescribe does not list members in the order of a Java hash table',
    error: /DescribedGroup/,
    tests: { 'core/ConsumerGroupDescribeRequestTest': ['testConsumerGroupDescribeWithNewGroupCoordinator'] },
  },
  {
    category: 'difference',
    reason: 'A downgrade to the classic protocol always rebalances, so that a member learns that it leads',
    error: /PreparingRebalance/,
    tests: {
      'core/ConsumerProtocolMigrationTest$WithAssignmentBatchingDisabledTest': [
        'testOnlineMigrationWithCooperativeAssignmentStrategyAndStaticMembers',
        'testOnlineMigrationWithEagerAssignmentStrategyAndStaticMembers',
      ],
    },
  },
  {
    category: 'difference',
    reason:
      'A streams member that reports other tasks than its own gets its assignment again, which recovers from a lost response',
    error: /should have standby tasks/,
    tests: { 'core/StreamsGroupHeartbeatRequestTest': ['testDynamicGroupConfig'] },
  },
  {
    category: 'unsupported',
    reason: 'These tests use JVM internals, and one also needs `log.dir.failure.timeout.ms`, which is ignored',
    error: /not bridged/,
    tests: {
      'core/GroupCoordinatorIntegrationTest': ['testGroupCoordinatorPropagatesOffsetsTopicCompressionCodec'],
      'core/LogDirFailureTest': ['testLogDirNotificationTimeout'],
    },
  },
  {
    category: 'timing',
    reason: "It expects a consumer's close to take the whole fetch wait, although the fetch began before the close",
    error: /should take longer than/,
    tests: {
      'clients/PlaintextConsumerCloseTest': [
        'testAsyncConsumerCloseWithDefaultTakesAtLeastFetchMaxWaitMs',
        'testClassicConsumerCloseWithDefaultTakesAtLeastFetchMaxWaitMs',
      ],
    },
  },
  {
    category: 'timing',
    reason: 'It allows 100 ms for the creation of the offsets topic',
    error: /<4> but was: <3>/,
    tests: { 'clients/PlaintextConsumerTest': ['testAsyncConsumerListTopics', 'testClassicConsumerListTopics'] },
  },
  {
    category: 'timing',
    reason: 'It allows 45 s for 2,000 sequential writes and their delivery, which a busy machine exceeds',
    error: /did not close/,
    tests: { 'clients/ShareConsumerTest': ['testComplexShareConsumer'] },
  },
  {
    category: 'timing',
    reason: 'It compares the first three results of an at-least-once join, which may contain a duplicate',
    error: /lhsValue/,
    tests: { 'streams/KTableKTableForeignKeyJoinDistributedTest': ['shouldBeInitializedWithDefaultSerde'] },
  },
  {
    category: 'timing',
    reason: 'It starts to create a topic, and then expects that the topic does not exist yet',
    error: /Condition not met/,
    tests: { 'clients/ProducerFailureHandlingTest': ['testCannotSendToInternalTopic'] },
  },
  {
    category: 'timing',
    reason: 'Its session timeout is 501 ms',
    error: /is not a member/,
    tests: {
      'core/ShareGroupHeartbeatRequestTest': ['testMemberJoiningAndExpiring'],
      'core/ShareGroupHeartbeatRequestTest$WithAssignmentBatchingDisabledTest': ['testMemberJoiningAndExpiring'],
    },
  },
  {
    category: 'timing',
    reason: 'The epochs that they expect require several steps within one assignment interval of 1 s',
    error: /expected: <\d> but was: <\d>/,
    tests: {
      'core/ConsumerProtocolMigrationTest': [
        'testOnlineMigrationWithCooperativeAssignmentStrategyAndDynamicMembers',
        'testOnlineMigrationWithCooperativeAssignmentStrategyAndStaticMembers',
      ],
    },
  },
  {
    category: 'timing',
    reason: 'If the stopped coordinator also led the partition, the closing consumer may send no commit at all',
    error: /OffsetAndMetadata\.offset/,
    tests: { 'clients/ConsumerBounceTest': ['testAsyncClose'] },
  },
  {
    category: 'timing',
    reason:
      'If the consumer gets a position within its first 100 ms, closing it tries to commit for 30 s, as it does on Kafka',
    error: /should not wait for full timeout/,
    tests: { 'clients/PlaintextConsumerTest': ['testClassicConsumerCloseOnBrokerShutdown'] },
  },
  {
    category: 'timing',
    reason: "If the broker is back before the client's reconnect backoff ends, the client fails the request unsent",
    error: /ShareSessionNotFoundException> but was: <[\w.]+\.DisconnectException>/,
    tests: { 'clients/ShareConsumerTest': ['testLeaderRestartWithoutLeadershipChangeImplicitAcknowledgement'] },
  },
  {
    category: 'version',
    reason: 'They expect the unreleased metadata version that their annotation defaults to',
    error: /version_level:34|default MetadataVersion/,
    tests: {
      'clients/MetadataVersionIntegrationTest': ['testDefaultIsLatestVersion'],
      'server/BootstrapControllersIntegrationTest': ['testDescribeFeatures', 'testDescribeFeaturesByControllers'],
    },
  },
  {
    category: 'version',
    reason: 'These tests of Kafka 4.3 do not know the configs that 4.4 added',
    error: /deadletterqueue/,
    tests: {
      'clients/StaticBrokerConfigTest': [
        'testInternalConfigsDoNotReturnForCreateTopics',
        'testInternalConfigsDoNotReturnForDescribeConfigs',
      ],
    },
  },
  {
    category: 'version',
    reason: 'They expect the unreleased version 6 of InitProducerId',
    error: /InitProducerId\(22\)/,
    tests: {
      'tools/BrokerApiVersionsCommandTest': ['testBrokerApiVersionsCommandOutput'],
      'tools/ClusterToolTest': ['testApiVersionsCommandOutputUsingBrokerServer'],
    },
  },
  {
    category: 'version',
    reason: 'It expects the feature ranges of Kafka 4.3. It may also time out before it compares them',
    error: /SupportedVersionRange|timed out/,
    tests: { 'clients/DescribeFeaturesTest': ['testUnstableApiVersions'] },
  },
  {
    category: 'internals',
    reason: "They read dynamic values from the broker's `KafkaConfig` object, which the bridge does not update",
    error: /Configs not present|but was: <(null|0|1048588)>|Map\.get|config propagating/,
    tests: {
      'core/DynamicBrokerReconfigurationTest': [
        'testDefaultTopicConfig',
        'testReconfigureRemovedListener',
        'testServersCanStartWithInvalidStaticConfigsAndValidDynamicConfigs',
        'testSocketServerConfigTest',
      ],
      'core/DynamicConfigChangeTest': [
        'testDynamicGroupCoordinatorConfigChange',
        'testDynamicShareCoordinatorConfigChange',
      ],
      'tools/ConfigCommandIntegrationTest': ['testUpdateBrokerConfigNotAffectedByInvalidConfig'],
    },
  },
  {
    category: 'internals',
    reason: "They count the broker's threads",
    error: /Invalid threads|controllerApisHandlerPool/,
    tests: {
      'core/DynamicBrokerReconfigurationTest': ['testLogCleanerConfig', 'testThreadPoolResize'],
      'server/KRaftClusterTest': ['testStartupWithNonDefaultKControllerDynamicConfiguration'],
    },
  },
  {
    category: 'internals',
    reason:
      "They call `UnifiedLog.roll` on a broken directory and expect it to throw. Ottla's log writes its files asynchronously",
    error: /Expected .*KafkaStorageException to be thrown/,
    tests: { 'core/LogDirFailureTest': ['testIOExceptionDuringLogRoll', 'testProduceErrorFromFailureOnLogRoll'] },
  },
  {
    category: 'internals',
    reason: 'It reads the overridden keys from a `LogConfig` object, and dynamic values from `KafkaConfig`',
    error: /<true> but was: <false>/,
    tests: { 'core/DynamicBrokerReconfigurationTest': ['testConsecutiveConfigChange'] },
  },
  {
    category: 'internals',
    reason: 'It counts the meters for invalid checksums inside the JVM',
    error: /<1> but was: <0>/,
    tests: { 'server/ProduceRequestTest': ['testCorruptLz4ProduceRequest'] },
  },
  {
    category: 'internals',
    reason: "The broker refuses to start, as it should, but the test expects the error in Kafka's fault handler",
    error: /but no store/,
    tests: { 'core/RemoteTopicCrudTest': ['testClusterWideDisablementOfTieredStorageWithEnabledTieredTopic'] },
  },
  {
    category: 'internals',
    reason: "They read the socket server's memory pool by reflection",
    error: /memoryPool/,
    tests: { 'clients/SocketServerMemoryPoolTest': 'all' },
  },
  {
    category: 'internals',
    reason: "They read the broker's metrics inside the JVM",
    error: /Unable to find metric|metric not found|not bridged: \w+Server\.metrics|SnapshotEmitter\.metrics/,
    tests: {
      'clients/ConsumerIntegrationTest': ['testSingleCoordinatorOwnershipAfterPartitionReassignment'],
      'clients/PlaintextConsumerTest': [
        'testAsyncConsumerQuotaMetricsNotCreatedIfNoQuotasConfigured',
        'testClassicConsumerQuotaMetricsNotCreatedIfNoQuotasConfigured',
      ],
      'clients/ShareConsumerTest': [
        'testRenewAcknowledgementInvalidStateRecord',
        'testRenewAcknowledgementNoResultInPoll',
        'testRenewAcknowledgementOnCommitSync',
        'testRenewAcknowledgementOnPoll',
      ],
      'core/ClientIdQuotaTest': 'all',
      'core/DynamicNumNetworkThreadsTest': ['testDynamicNumNetworkThreads'],
      'core/UserClientIdQuotaTest': 'all',
      'server/KRaftClusterTest': ['testSnapshotCount'],
    },
  },
  {
    category: 'internals',
    reason: "They modify or inspect Kafka's log and replica objects directly",
    error: /not bridged: (UnifiedLog|LogManager|ReplicaManager|Partition|RaftLog|BrokerServer\.(remoteLog|logDir))/,
    tests: {
      'clients/ConsumerWithLegacyMessageFormatIntegrationTest': 'all',
      'clients/DeleteTopicTest': ['testDeleteTopicWithCleaner'],
      'clients/ProducerIdExpirationTest': ['testDynamicProducerIdExpirationMs'],
      'core/AlterReplicaLogDirsRequestTest': ['testAlterReplicaLogDirsRequestErrorCode'],
      'core/DescribeLogDirsRequestTest': ['testDescribeLogDirsRequest'],
      'core/DynamicBrokerReconfigurationTest': ['testTransactionVerificationEnable'],
      'core/DynamicConfigChangeTest': ['testDynamicTopicConfigChange'],
      'core/LeaderEpochIntegrationTest': ['shouldAddCurrentLeaderEpochToMessagesAsTheyAreWrittenToLeader'],
      'core/LogDirFailureTest': [
        'testIOExceptionDuringCheckpoint',
        'testProduceErrorFromFailureOnCheckpoint',
        'testReplicaFetcherThreadAfterLogDirFailureOnFollower',
      ],
      'core/LogRecoveryTest': ['testHWCheckpointNoFailuresSingleLogSegment'],
      'server/KRaftClusterTest': [
        'testAbandonedFutureReplicaRecovered_mainReplicaInOfflineLogDir',
        'testAbandonedFutureReplicaRecovered_mainReplicaInOnlineLogDir',
        'testCreateClusterAndPerformReassignment',
        'testRemoteLogManagerInstantiation',
      ],
      'server/LogManagerIntegrationTest': [
        'testIOExceptionOnLogSegmentCloseResultsInRecovery',
        'testRestartBrokerNoErrorIfMissingPartitionMetadata',
      ],
      'server/LogOffsetTest': [
        'testFetchOffsetByTimestampForMaxTimestampAfterTruncate',
        'testFetchOffsetByTimestampForMaxTimestampWithEmptyLog',
        'testFetchOffsetByTimestampForMaxTimestampWithUnorderedTimestamps',
        'testGetOffsetsAfterDeleteRecords',
        'testGetOffsetsBeforeEarliestTime',
        'testGetOffsetsBeforeLatestTime',
      ],
      'server/MinInSyncReplicasConfigTest': ['testDefaultKafkaConfig'],
      'server/RaftClusterSnapshotTest': ['testSnapshotsGenerated'],
    },
  },
  {
    category: 'internals',
    reason: "They inspect Kafka's quota managers or socket server",
    error: /not bridged: (\w*QuotaManager|SocketServer)/,
    tests: {
      'core/ControllerMutationQuotaTest': 'all',
      'core/DynamicConfigChangeTest': [
        'testBrokerIdConfigChangeAndDelete',
        'testDefaultAndBrokerIdConfigChange',
        'testDefaultBrokerIdConfigChangeAndDelete',
        'testIpQuotaConfigChange',
        'testIpQuotaInitialization',
      ],
      'core/DynamicConnectionQuotaTest': 'all',
      'server/BootstrapControllersIntegrationTest': [
        'testIncrementalAlterConfigs',
        'testIncrementalAlterConfigsByAllControllersWithDynamicQuorum',
        'testIncrementalAlterConfigsByControllers',
        'testIncrementalAlterConfigsBySingleControllerWithDynamicQuorum',
      ],
      'server/ClientQuotasRequestTest': ['testAlterIpQuotasRequest'],
      'server/KRaftClusterTest': ['testReconfigureControllerClientQuotas'],
    },
  },
  {
    category: 'internals',
    reason: "They call into Kafka's coordinators, controller or metadata publishers",
    error: /not bridged: (\w+Coordinator|QuorumController|BrokerServer\.(groupConfig|brokerMetadata|dynamicConfig))/,
    tests: {
      'core/BrokerMetadataPublisherTest': [
        'testExceptionInUpdateCoordinator',
        'testReloadUpdatedFilesWithoutConfigChange',
      ],
      'core/DynamicConfigChangeTest': ['testDynamicGroupConfigChange', 'testDynamicShareGroupConfigChange'],
      'core/PlaintextAdminIntegrationTest': [
        'testCreateTopicsReturnsConfigs',
        'testGroupConfigEvaluatedAfterBrokerRestart',
      ],
      'core/ReplicationQuotasTest': [
        'shouldBootstrapTwoBrokersWithFollowerThrottle',
        'shouldBootstrapTwoBrokersWithLeaderThrottle',
      ],
      'server/KRaftClusterTest': ['testTimedOutHeartbeats'],
      'storage/TransactionsTest': ['testRecoveryFromEpochOverflow'],
      'storage/TransactionsWithTieredStoreTest': ['testRecoveryFromEpochOverflow'],
    },
  },
  {
    category: 'plugin',
    reason: 'They configure a metrics reporter',
    error: /metric.reporters can only name/,
    tests: { 'core/DynamicBrokerReconfigurationTest': ['testMetricsReporterUpdate', 'testUpdatesUsingConfigProvider'] },
  },
  {
    category: 'plugin',
    reason: 'Its last step needs a topology description plugin',
    error: /timed out|Condition not met/,
    tests: { 'tools/DescribeStreamsGroupTest': ['testDescribeStreamsGroups'] },
  },
  {
    category: 'plugin',
    reason: 'They configure their own assignor',
    error: /[aA]ssignor/,
    tests: {
      'clients/ConsumerIntegrationTest': ['testRackAwareAssignment'],
      'core/StreamsGroupHeartbeatRequestTest': [
        'testAlterStreamsAssignorNameGroupConfigWithCustomAssignor',
        'testDescribeStreamsAssignorNameGroupConfigFallsBackToAssignorName',
      ],
      'core/StreamsGroupHeartbeatRequestTest$WithAssignmentBatchingDisabledTest': [
        'testAlterStreamsAssignorNameGroupConfigWithCustomAssignor',
        'testDescribeStreamsAssignorNameGroupConfigFallsBackToAssignorName',
      ],
    },
  },
  {
    category: 'plugin',
    reason: 'They configure their own share group assignor, which Ottla ignores',
    error: /should be assigned/,
    tests: {
      'clients/ShareConsumerRackAwareTest': 'all',
      'clients/ShareConsumerRackAwareTest$WithAssignmentBatchingDisabledTest': 'all',
    },
  },
  {
    category: 'plugin',
    reason: 'They configure their own authorizer, principal builder, callback handler or storage manager',
    error: /names a Java class|selects Java code/,
    tests: {
      'core/AlterUserScramCredentialsRequestNotAuthorizedTest': [
        'testAlterNothingNotAuthorized',
        'testAlterSomethingNotAuthorized',
      ],
      'core/GroupEndToEndAuthorizationTest': 'all',
      'core/RequestQuotaTest': 'all',
      'core/SaslPlainSslEndToEndAuthorizationTest': 'all',
      'core/SslAdminIntegrationTest': 'all',
      'core/SslEndToEndAuthorizationTest': 'all',
      'server/KRaftClusterTest': [
        'testAuthorizerFailureFoundInControllerStartup',
        'testReconfigureControllerAuthorizer',
      ],
      'storage/RemoteTopicCrudTest': ['testTopicDeletion'],
    },
  },
]
