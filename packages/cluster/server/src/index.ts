export {
  heapLimitBytes,
  NodeClock,
  NodeNetwork,
  type NodeNetworkOptions,
  NodeRandom,
  nodeCryptography,
} from '@ottla/io-node'
export { NodeDisk } from '@ottla/io-node/disk'
export { DEV_GROUPS, DEV_TIERING, type DevOptions, devProperties } from './config/dev-properties.ts'
export { readFlag } from './config/flag.ts'
export { httpAddressOf, type MetricsPortSettings, metricsPortOf } from './config/http-ports.ts'
export { BROKER_COUNT_KEY, machineLayoutOf, PORT_STEP_KEY } from './config/machine.ts'
export {
  nodeOidcSettingsOf,
  type OidcSettings,
  oidcSettingsOf,
  parseBasePath,
  type RoleMapping,
} from './config/oidc.ts'
export { replicationAdvice } from './config/replication-advice.ts'
export {
  checkSupported,
  isWildcardAddress,
  type NodeSettings,
  nodeSettingsOf,
  parseNetworks,
  parseSearchLimit,
} from './config/settings.ts'
export { KafkaNode } from './kafka-node.ts'
export { createTopics, TopicError, type TopicSpec } from './lifecycle/create-topics.ts'
export { ListenError } from './listeners/bound-port.ts'
export { type OwnListener, ownListener, ownNetwork } from './listeners/own-listener.ts'
export {
  assessAclHosts,
  assessAcls,
  assessFeatures,
  assessOverrides,
  assessReplicaCount,
} from './migration/assess-cluster.ts'
export { assessNode, type NodeDescription } from './migration/assess-node.ts'
export type { DescribedValues, Finding } from './migration/finding.ts'
export type { Intercept, KafkaNodeOptions, NodeWorld } from './node-options.ts'
export { lineLogger } from './observability/line-logger.ts'
export { addProcessMetrics } from './observability/process-metrics.ts'
export {
  collectFamilies,
  joinFamilies,
  type MetricFamily,
  PROMETHEUS_CONTENT_TYPE,
  prometheusText,
  type RenderedFamilies,
  renderFamilies,
  renderPrometheus,
} from './observability/prometheus.ts'
export { loadOptionalParts } from './roles/on-demand.ts'
export { authorizerSettings, exactNamesOf } from './security/authorizer.ts'
export { withJaasFile } from './security/jaas-file.ts'
export { refuseJvmSecurityOptions } from './security/jvm-options.ts'
export { identifiesClients } from './security/listener-security.ts'
export { nodeSecurity, type RealSecurity } from './security/node-security.ts'
export { securityWarnings } from './security/security-warnings.ts'
export type { KnownUser, NodeUsers } from './security/users.ts'
export { isNewCluster } from './storage/first-controller.ts'
export { describeMismatch, findIdentityMismatch, restoreIdentity } from './storage/identity.ts'
export { readMetadataCopy } from './storage/metadata-copies.ts'
export { type ConfigOverride, protectRecords, suspensionRecords } from './storage/protect-records.ts'
export {
  type RebuildOptions,
  type RebuiltTopic,
  rebuildMetadata,
  skipAheadRecords,
} from './storage/rebuild-metadata.ts'
export {
  controllerEndpoints,
  createBootstrapRecords,
  DEFAULT_RELEASE,
  directoriesOf,
  hasOtherControllers,
  healIdentity,
  openStorage,
  StorageError,
} from './storage/storage.ts'
export { SummaryThreads } from './threads/summary-threads.ts'
