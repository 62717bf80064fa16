export { alterList } from './configs/alter-list.ts'
export { BALANCER_SETTING_KEYS, type BalancerSettings, parseBalancerSettings } from './configs/balancer-settings.ts'
export { topicConfigs } from './configs/definitions.ts'
export * from './configs/index.ts'
export { AclsDelta, AclsImage, type StandardAcl, standardAclOf } from './image/acls.ts'
export {
  type ClientQuotaDelta,
  type ClientQuotaEntity,
  type ClientQuotaImage,
  ClientQuotasDelta,
  ClientQuotasImage,
  clientQuotaKey,
} from './image/client-quotas.ts'
export {
  type BrokerRegistration,
  brokerRegistrationOf,
  ClusterDelta,
  ClusterImage,
  CONTROLLER_REGISTRATIONS_SINCE,
  CORDONED_DIRECTORIES_SINCE,
  type ControllerRegistration,
  changedBrokerRegistration,
  controllerRegistrationOf,
  directoryGenerationTags,
  type Endpoint,
  registerBrokerRecordOf,
  type VersionRange,
} from './image/cluster.ts'
export {
  type ConfigResource,
  ConfigResourceType,
  type ConfigurationDelta,
  type ConfigurationImage,
  ConfigurationsDelta,
  ConfigurationsImage,
  configResourceKey,
} from './image/configs.ts'
export {
  type DelegationToken,
  DelegationTokenDelta,
  DelegationTokenImage,
  delegationTokenOf,
  splitPrincipal,
} from './image/delegation-tokens.ts'
export { MetadataDelta } from './image/delta.ts'
export { FeaturesDelta, FeaturesImage, METADATA_VERSION } from './image/features.ts'
export { MetadataImage, type MetadataImageParts } from './image/image.ts'
export { ProducerIdsDelta, ProducerIdsImage } from './image/producer-ids.ts'
export { EMPTY_PROVENANCE, type MetadataProvenance } from './image/provenance.ts'
export { type ScramCredential, ScramDelta, ScramImage, type ScramMechanism } from './image/scram.ts'
export {
  awaitsCatchUp,
  awaitsLogComparison,
  changedPartition,
  DIRECTORY_AWAITED,
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  DIRECTORY_MIGRATING,
  DIRECTORY_UNASSIGNED,
  DIRECTORY_UNVERIFIED,
  directoryOf,
  ELR_SINCE,
  isOnlineDirectory,
  isReassigning,
  isReportedOffline,
  LEADER_NONE,
  LEADER_RECOVERED,
  LEADER_RECOVERING,
  type LocalChanges,
  type LocalPartition,
  type PartitionRegistration,
  partitionRecordOf,
  partitionRegistrationOf,
  TopicDelta,
  type TopicImage,
  TopicsDelta,
  TopicsImage,
} from './image/topics.ts'
export { type MetadataBatch, MetadataLoader, type MetadataSnapshot } from './loader.ts'
export { PersistentMap } from './persistent-map.ts'
export type { LoadManifest, MetadataPublisher } from './publisher.ts'
export { type ClientLimit, limitOfClient, type QuotaKey, userOf } from './quota-limits.ts'
export { MINIMUM_METADATA_VERSION, requireMetadataVersion, versionedRecord } from './records.ts'
