export { AclOperation, CLUSTER_NAME, PatternType, PermissionType, ResourceType, WILDCARD } from './acl-codes.ts'
export { type AclBinding, AclIndex, type AuthorizerSettings, isAllowed } from './acl-index.ts'
export { type ApiInfo, type VersionRange } from './api-info.ts'
export { assignBalanced } from './assignment/balanced-assignment.ts'
export { DEFAULT_MAX_DISK_USAGE, DISK_HEADROOM, directoriesWithSpace } from './assignment/disk-usage.ts'
export { replicaAssignmentError } from './assignment/replica-assignment.ts'
export {
  BALANCER_CONFIG_PREFIX,
  BALANCER_MODE_CONFIG,
  BALANCER_MOVES_CONFIG,
  BALANCER_TAG,
  BALANCER_THROTTLE_CONFIG,
  type BalancerMode,
  type BalancerMove,
  type BalancerStatus,
  balancerBrokerId,
  balancerField,
  balancerMoveKey,
  type ControllerReport,
  decodeBalancerStatus,
  decodeControllerReport,
  encodeBalancerReport,
  MAX_BALANCER_MOVES,
  movePrecondition,
  parseBalancerMoveKey,
} from './balancer.ts'
export { ProtocolError } from './bytes/protocol-error.ts'
export { EMPTY_BYTES, Reader } from './bytes/reader.ts'
export type { UnknownTag } from './bytes/unknown-tags.ts'
export { type BytesLike, lengthOf, toSingleBuffer, Writer } from './bytes/writer.ts'
export * from './compression/index.ts'
export { decodeConsumerMessage, encodeConsumerMessage } from './consumer-messages.ts'
export { type ControlResources, isExplicitAcl, requiresLiteralAcl } from './control-resources.ts'
export {
  ACCEPT_LOSS_TAG,
  type DataLoss,
  decodeDataLosses,
  decodeFormerLosses,
  describeLostOffsets,
  encodeDataLosses,
  encodeFormerLosses,
  type LostOffsets,
  type PartitionLoss,
} from './data-loss.ts'
export { type DiskSpeed, decodeDiskSpeed, encodeDiskSpeed } from './disk-speed.ts'
export { type ErrorInfo, errorInfo } from './errors.ts'
export {
  defaultLevelsOf,
  type FeatureLevel,
  METADATA_VERSION_FEATURE,
  type MetadataVersion,
  metadataVersionNamed,
  metadataVersionOf,
  type SupportedFeature,
} from './features.ts'
export { fetchingReplicaId } from './fetching-replica.ts'
export {
  decodeMetadataRecord,
  decodeRemoteLogRecord,
  encodeMetadataRecord,
  encodeRemoteLogRecord,
  metadataRecord,
  remoteLogRecord,
} from './framed-records.ts'
export * from './generated/index.ts'
export * from './headers.ts'
export * from './interpreter/index.ts'
export * from './keyed-records.ts'
export {
  decodeMachine,
  excludeEachOther,
  MACHINE_NAME_KEY,
  type Machine,
  machineTags,
  maxReplicationFactor,
  type OnMachine,
  SHARED_REPLICAS_ADVICE,
  SHARED_REPLICAS_KEY,
} from './machines.ts'
export {
  type AnyMessageType,
  checkVersion,
  decodeMessage,
  encodeMessage,
  isVersionOf,
  type MessageType,
  type RequestType,
} from './message-type.ts'
export * from './mirror-configs.ts'
export * from './offset-tags.ts'
export {
  decodePartitionTraffic,
  encodePartitionTraffic,
  PARTITION_TRAFFIC_TAG,
  type PartitionTraffic,
} from './partition-traffic.ts'
export { decodePurgeState, encodePurgeState, type PurgeState } from './purge-state.ts'
export * from './records/index.ts'
export { decodeRecoveryReport, encodeRecoveryReport, type RecoveryReport } from './recovery-report.ts'
export { apiInfo, messageTypeByName } from './registry.ts'
export {
  decodeReplicaCondition,
  encodeReplicaCondition,
  REPLICA_CONDITIONS,
  type ReplicaCondition,
} from './replica-condition.ts'
export { decodeReplicaLogEnd, encodeReplicaLogEnd, type ReplicaLogEnd } from './replica-log-end.ts'
export { DAMAGE_TAG, PRODUCER_LIMIT_TAG, TIERING_PROBLEM_TAG } from './replica-problems.ts'
export { requestsSafeShutdown, SAFE_SHUTDOWN_FIELD } from './safe-shutdown.ts'
export { HIDDEN_TOPICS_TAG, SECURITY_CONTEXT_TAG } from './security-context.ts'
export {
  PartitionCountError,
  streamsPartitionCounts,
  streamsSourcesOf,
  streamsTaskCount,
} from './streams-partitions.ts'
export { RETENTION_SUSPENDED_CONFIG, RETENTION_SUSPENDED_TAG } from './suspended-retention.ts'
export { contains, type Field, type Struct } from './table/schema.ts'
export {
  decodeTransactionReport,
  encodeTransactionReport,
  type LongTransaction,
  type OpenTransaction,
  TRANSACTION_REPORT_TAG,
  type TransactionReport,
} from './transaction-report.ts'
