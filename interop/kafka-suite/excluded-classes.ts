/** Classes that do not run, because their fixtures or all of their assertions need something that Ottla lacks. */
export const EXCLUDED_CLASSES: readonly { readonly reason: string; readonly classes: readonly string[] }[] = [
  {
    reason: "They configure Kafka's LocalTieredStorage plugin, and assert the calls that it receives inside the JVM",
    classes: [
      'storage/AlterLogDirTest',
      'storage/DeleteSegmentsDueToLogStartOffsetBreachTest',
      'storage/DeleteSegmentsTest',
      'storage/DeleteTopicTest',
      'storage/DisableRemoteLogOnTopicTest',
      'storage/EnableRemoteLogOnTopicTest',
      'storage/FetchFromLeaderWithCorruptedCheckpointTest',
      'storage/ListOffsetsTest',
      'storage/OffloadAndConsumeFromLeaderTest',
      'storage/OffloadAndTxnConsumeFromLeaderTest',
      'storage/PartitionsExpandTest',
      'storage/ReassignReplicaMoveAndExpandTest',
      'storage/ReassignReplicaShrinkTest',
      'storage/RollAndOffloadActiveSegmentTest',
    ],
  },
  {
    reason: 'They need Kerberos, which Ottla does not support',
    classes: [
      'core/GssapiAuthenticationTest',
      'core/MultipleListenersWithAdditionalJaasContextTest',
      'core/MultipleListenersWithDefaultJaasContextTest',
      'core/SaslGssapiSslEndToEndAuthorizationTest',
      'core/SaslMultiMechanismConsumerTest',
      'core/SaslPlaintextConsumerTest',
      'core/SaslSslAdminIntegrationTest',
      'core/SaslSslConsumerTest',
      'core/UserQuotaTest',
    ],
  },
  {
    reason: "They read the broker's metric registries inside the JVM",
    // Two classes of the core module are named MetricsTest.
    classes: [
      'clients/MetricsDuringTopicCreationDeletionTest',
      'core/BrokerMetricNamesTest',
      'core/MetricsTest',
      'core/MetricsTest',
    ],
  },
  {
    reason: 'They test a Java plugin interface: metrics reporters, quota callbacks, policies or topology descriptions',
    classes: [
      'clients/AdminClientWithPoliciesIntegrationTest',
      'clients/CreateTopicsRequestWithPolicyTest',
      'clients/CustomQuotaCallbackTest',
      'core/CustomQuotaCallbackTest',
      'core/KafkaMetricReporterExceptionHandlingTest',
      'core/KafkaMetricsReporterTest',
      'core/StreamsGroupTopologyDescriptionRequestTest',
      'server/EndToEndClusterIdTest',
      'server/MonitorablePluginsIntegrationTest',
      'streams/KafkaStreamsTelemetryIntegrationTest',
    ],
  },
]
