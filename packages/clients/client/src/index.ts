/** The public API of the client. `internal.ts` has what only other packages of Ottla may use. */
export type {
  BearerToken,
  CustomSasl,
  Logger,
  LogLevel,
  OauthBearerOptions,
  PlainOptions,
  SaslOptions,
  ScramOptions,
} from '@ottla/base'
export { Decimal, type ExactNumbers } from '@ottla/base'
export type { Acl, Acls, NewAcl } from './admin/acls.ts'
export { Admin } from './admin/admin.ts'
export type {
  Cluster,
  ClusterDescription,
  DataLoss,
  Feature,
  LogDirectory,
  Quorum,
  QuorumReplica,
} from './admin/cluster.ts'
export type { CommittedOffset } from './admin/committed.ts'
export type {
  ConfigChange,
  ConfigEntry,
  ConfigResource,
  ConfigSource,
  Configs,
  DescribedConfigs,
} from './admin/configs.ts'
export type { DeadLetterSummary, DeadLetters, ReadDeadLettersOptions } from './admin/dead-letters.ts'
export type { GroupDescription, GroupMember } from './admin/group-description.ts'
export type { GroupOffsetsOptions, Groups, ListedGroup, PlannedOffset, ResetTarget } from './admin/groups.ts'
export type { LagOptions, PartitionLag } from './admin/lag.ts'
export type { ListOffsetsOptions, OffsetPosition, OffsetRange, Offsets, PartitionOffset } from './admin/offsets.ts'
export { type AdminCallOptions, type OneOrMany, PartialError, partial } from './admin/partial.ts'
export type { PartitionSelection } from './admin/partitions.ts'
export type { Quota, QuotaEntity, Quotas } from './admin/quotas.ts'
export type { Reassignment, Replicas } from './admin/replicas.ts'
export type { DelegationToken, Tokens } from './admin/tokens.ts'
export type { ChangeOptions, CreatedTopic, NewTopic, Topics } from './admin/topics.ts'
export type {
  ActiveProducer,
  HangingTransaction,
  ListedTransaction,
  TransactionDescription,
  Transactions,
} from './admin/transactions.ts'
export type { NewPassword, ScramCredential, ScramUser, Users } from './admin/users.ts'
export { type ClientPropertiesOptions, readClientProperties } from './client-properties.ts'
export type { RecordBatch } from './consumer/batch.ts'
export { type Assignment, Consumer } from './consumer/consumer.ts'
export type { ExactlyOnceOptions } from './consumer/exactly-once/options.ts'
export type { Output } from './consumer/exactly-once/output.ts'
export type { GroupMemberInfo, MemberAssignment, PartitionAssignor } from './consumer/group/assignor.ts'
export type { OffsetAndMetadata } from './consumer/group/group-offsets.ts'
export type { ConsumerGroupMetadata } from './consumer/group/membership.ts'
export type { AssignorName, GroupOptions } from './consumer/group/options.ts'
export type { ConsumerLag } from './consumer/lag.ts'
export type {
  ConsumerOptions,
  FetchOptions,
  OffsetReset,
  PositionReset,
  RecordOf,
  StartOffset,
  Subscription,
} from './consumer/options.ts'
export type { ConsumerRecord, RecordHeaders } from './consumer/record.ts'
export type { StreamOptions, StreamRecord } from './consumer/record-stream.ts'
export { type RetryOptions } from './consumer/retry.ts'
export type { RunOptions } from './consumer/run.ts'
export { type ClientCredentialsOptions, oauthClientCredentials } from './credentials/client-credentials.ts'
export { type MskIamOptions, type MskSigner, mskIam } from './credentials/msk-iam.ts'
export type { DeadLetter } from './dead-letters/read.ts'
export type { RedriveOptions, RedriveResult } from './dead-letters/redrive.ts'
export { type TopicPartition } from './engine/call-leaders.ts'
export type { BrokerInfo, PartitionInfo, TopicInfo } from './engine/metadata.ts'
export type { ConnectionEvent } from './engine/options.ts'
export {
  type ClientErrorName,
  isUnavailableApi,
  KafkaError,
  type KafkaErrorDetails,
  NonRetriableError,
} from './errors.ts'
export type { BrokerHealth, ConsumerHealth, Health, HealthOptions, StreamsHealth } from './health.ts'
export { Kafka, type KafkaOptions } from './kafka.ts'
export type { LogIdentity } from './log-position.ts'
export type { LevelLogger } from './logger.ts'
export type { ClientMetrics, ConsumerMetrics, ProducerMetrics, ShareConsumerMetrics } from './metrics.ts'
export type { CustomPartitioner, PartitionerInput } from './producer/custom-partitioner.ts'
export { partitionOfKey } from './producer/murmur2.ts'
export type { CompressionName, ProducerOptions } from './producer/options.ts'
export type { RecordMetadata } from './producer/pending-send.ts'
export { Producer } from './producer/producer.ts'
export type { ProducerRecord, RecordOptions, SendOptions } from './producer/record.ts'
export type { Transaction } from './producer/transaction.ts'
export type { CommittingGroup, OffsetToCommit } from './producer/transactions.ts'
export { type PartitionRange, type ReadOptions, readRanges } from './read/read-ranges.ts'
export type { RegistryOptions } from './registry.ts'
export {
  type AcknowledgeType,
  ShareConsumer,
  type ShareConsumerOptions,
  type SharedRecord,
  type ShareRunOptions,
} from './share/share-consumer.ts'
export type { ClientCertificate } from './tls-callbacks.ts'
export {
  bytes,
  type Encoded,
  json,
  type Serde,
  type SerdeContext,
  string,
  type Topic,
  type TypedTopic,
  topic,
} from './topic.ts'
export { inTraceOf } from './tracing/spans.ts'
export type { ClientWorld } from './world.ts'
