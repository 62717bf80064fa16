// The tests that fail on Ottla. A listed test that passes fails the run, so a fix must also remove its entry.
import type { ExpectedFailure } from './verdict.ts'

export const EXPECTED_FAILURES: readonly ExpectedFailure[] = [
  {
    category: 'fault',
    reason:
      'Of several trusted self-signed certificates with the same subject and no key identifiers, only one is accepted, so the brokers cannot replicate',
    error: /Timed out|Timeout/,
    tests: { 'core/SslConsumerTest': ['testCoordinatorFailover'] },
  },
  {
    category: 'fault',
    reason:
      'An untrusted client certificate closes the connection without a TLS alert, so a Java client retries instead of reporting an authentication error',
    error: /AuthenticationException> but was/,
    tests: { 'core/DynamicBrokerReconfigurationTest': ['testTrustStoreAlter'] },
  },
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
    category: 'unsupported',
    reason: 'Nodes cannot authenticate to each other with OAUTHBEARER',
    error: /contains OAUTHBEARER/,
    tests: {
      'core/ClientOAuthIntegrationTest': [
        'testAuthenticationErrorOnTamperedJwt',
        'testBasicClientCredentials',
        'testBasicJwtBearer',
        'testBasicJwtBearer2',
        'testClientAssertionAdminOperations',
        'testClientAssertionFileBasedProduceConsume',
        'testClientAssertionProduceConsume',
        'testUnsupportedJwtRetriever',
      ],
      'core/SaslOAuthBearerSslEndToEndAuthorizationTest': 'all',
    },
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
    reason: "They read the broker's metrics inside the JVM",
    error: /Unable to find metric|metric not found|not bridged: \w+Server\.metrics|SnapshotEmitter\.metrics/,
    tests: {
      'clients/ConsumerIntegrationTest': ['testSingleCoordinatorOwnershipAfterPartitionReassignment'],
      'clients/PlaintextConsumerTest': [
        'testAsyncConsumerQuotaMetricsNotCreatedIfNoQuotasConfigured',
        'testClassicConsumerQuotaMetricsNotCreatedIfNoQuotasConfigured',
      ],
      'core/ClientIdQuotaTest': 'all',
      'core/DynamicNumNetworkThreadsTest': ['testDynamicNumNetworkThreads'],
      'core/PlaintextEndToEndAuthorizationTest': [
        'testNoConsumeWithDescribeAclViaAssign',
        'testNoConsumeWithDescribeAclViaSubscribe',
        'testNoConsumeWithoutDescribeAclViaAssign',
        'testNoGroupAcl',
        'testNoProduceWithDescribeAcl',
        'testProduceConsumeTopicAutoCreateTopicCreateAcl',
        'testProduceConsumeViaAssign',
        'testProduceConsumeViaSubscribe',
        'testProduceConsumeWithPrefixedAcls',
        'testProduceConsumeWithWildcardAcls',
      ],
      'core/SaslScramSslEndToEndAuthorizationTest': [
        'testAuthentications',
        'testNoConsumeWithDescribeAclViaAssign',
        'testNoConsumeWithDescribeAclViaSubscribe',
        'testNoConsumeWithoutDescribeAclViaAssign',
        'testNoGroupAcl',
        'testNoProduceWithDescribeAcl',
        'testProduceConsumeTopicAutoCreateTopicCreateAcl',
        'testProduceConsumeViaAssign',
        'testProduceConsumeViaSubscribe',
        'testProduceConsumeWithPrefixedAcls',
        'testProduceConsumeWithWildcardAcls',
        'testTwoConsumersWithDifferentSaslCredentials',
      ],
      'core/UserClientIdQuotaTest': 'all',
      'server/KRaftClusterTest': ['testSnapshotCount'],
    },
  },
  {
    category: 'internals',
    reason: "They modify or inspect Kafka's log and replica objects directly",
    error: /not bridged: (UnifiedLog|LogManager|ReplicaManager|Partition|RaftLog|BrokerServer\.remoteLog)/,
    tests: {
      'clients/ConsumerWithLegacyMessageFormatIntegrationTest': 'all',
      'clients/DeleteTopicTest': ['testDeleteTopicWithCleaner'],
      'core/DescribeLogDirsRequestTest': ['testDescribeLogDirsRequest'],
      'core/DynamicBrokerReconfigurationTest': ['testTransactionVerificationEnable'],
      'core/DynamicConfigChangeTest': ['testDynamicTopicConfigChange'],
      'core/GroupCoordinatorIntegrationTest': ['testGroupCoordinatorPropagatesOffsetsTopicCompressionCodec'],
      'core/LeaderEpochIntegrationTest': ['shouldAddCurrentLeaderEpochToMessagesAsTheyAreWrittenToLeader'],
      'core/LogDirFailureTest': [
        'testIOExceptionDuringCheckpoint',
        'testLogDirNotificationTimeout',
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
      'server/KRaftClusterTest': ['testControllerFailover', 'testTimedOutHeartbeats'],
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
