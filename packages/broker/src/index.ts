export { AuditTopic } from './audit-topic.ts'
export { Broker, type BrokerOptions } from './broker.ts'
export {
  type AdvertisedListener,
  BrokerLifecycle,
  type BrokerLifecycleOptions,
  RegistrationError,
} from './broker-lifecycle.ts'
export { cleanerSettingsOf } from './cleaner-settings.ts'
export { CoordinatorLog } from './coordinator-log.ts'
export { Coordinators } from './coordinators.ts'
export { holdFromLeader } from './copy-batches.ts'
export { isCordoned } from './cordoned-dirs.ts'
export { DirectoryAssignments } from './directory-assignments.ts'
export type { BrokerEvents } from './events.ts'
export type { BrokerServices } from './handler.ts'
export { brokerHandlers } from './handlers/index.ts'
export { MetadataView } from './metadata-view.ts'
export { factsOf } from './node-facts.ts'
export { isReplicaOf } from './owned-logs.ts'
export { Partition } from './partition.ts'
export type { RecordRulesSource } from './record-rules/rules.ts'
export { RecoveredPartitions } from './recovered-partitions.ts'
export { ReplicaManager } from './replica-manager.ts'
