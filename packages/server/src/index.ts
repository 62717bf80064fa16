export { authorizerSettings } from './authorizer.ts'
export { ListenError } from './bound-port.ts'
export { createTopics, TopicError, type TopicSpec } from './create-topics.ts'
export { type DevOptions, devProperties } from './dev-properties.ts'
export { type HttpOptions, type HttpServer, startHttp } from './http.ts'
export { clientHostOf, HttpLogin, type HttpLoginOptions, type HttpUser, SESSION_PATH } from './http-login.ts'
export { KafkaNode } from './kafka-node.ts'
export { escapeControls, lineLogger } from './line-logger.ts'
export { knowsItsClients } from './listener-security.ts'
export {
  NodeClock,
  NodeDisk,
  NodeNetwork,
  type NodeNetworkOptions,
  NodeRandom,
  nodeCryptography,
  nodeSecurity,
  ownCluster,
  type RealSecurity,
  SummaryThreads,
} from './node/index.ts'
export type { KafkaNodeOptions, NodeWorld } from './node-options.ts'
export { checkServable, isLoopback, type NodeSettings, nodeSettingsOf } from './node-settings.ts'
export type { KnownUser, NodeUsers } from './node-users.ts'
export { addProcessMetrics } from './process-metrics.ts'
export { type MetricFamily, metricFamilies, PROMETHEUS_CONTENT_TYPE, prometheusText } from './prometheus.ts'
export { replicationAdvice } from './replication-advice.ts'
export { securityWarnings } from './security-warnings.ts'
export {
  controllerEndpoints,
  DEFAULT_RELEASE,
  directoriesOf,
  formatRecords,
  StorageError,
} from './storage.ts'
