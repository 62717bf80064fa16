export { Broker, type BrokerOptions } from './broker.ts'
export {
  type AdvertisedListener,
  BrokerLifecycle,
  type BrokerLifecycleOptions,
  RegistrationError,
} from './cluster/broker-lifecycle.ts'
export { BrokerPeers } from './cluster/broker-peers.ts'
export { MetadataView } from './cluster/metadata-view.ts'
export { nodeInfoOf } from './cluster/node-info.ts'
export { SelfFencing } from './cluster/self-fencing.ts'
export { cleanerSettingsOf } from './config/cleaner-settings.ts'
export { CoordinatorLog } from './coordinators/coordinator-log.ts'
export { Coordinators } from './coordinators/coordinators.ts'
export { StateTopicReader } from './fetch/state-topic-reader.ts'
export type { BrokerServices } from './handler.ts'
export { brokerHandlers } from './handlers/index.ts'
export { writeToTopic } from './produce/write-to-topic.ts'
export { CheckedTopics } from './record-rules/checked-topics.ts'
export type { RecordRulesSource } from './record-rules/rules.ts'
export { isCordoned } from './replication/cordoned-dirs.ts'
export { DirectoryAssignments } from './replication/directory-assignments.ts'
export { isReplicaOf, missingLogs, missingSoleReplicas } from './replication/owned-logs.ts'
export { Partition } from './replication/partition.ts'
export { RecoveredPartitions } from './replication/recovered-partitions.ts'
export { ReplicaManager } from './replication/replica-manager.ts'
export { mayOpenLater } from './replication/waiting-replicas.ts'
export { AuditTopic } from './telemetry/audit-topic.ts'
export type { BrokerEvents } from './telemetry/events.ts'
