/**
 * The parts of the client that other packages of Ottla build on. They are not published, and may change at any time.
 */
export { bindingOf } from './admin/acls.ts'
export { describeQuorum } from './admin/cluster.ts'
export { findHangingTransactions } from './admin/hanging-transactions.ts'
export { CALL_OPTIONS } from './admin/option-names.ts'
export { partitionName } from './admin/partitions.ts'
export { fetchShareOffsets } from './admin/share-groups.ts'
export { isOpenTransaction } from './admin/transactions.ts'
export { checkOptions } from './check-options.ts'
export { kafkaOptionsOf, matchesBrokers } from './client-properties.ts'
export { BatchReader } from './consumer/batch-reader.ts'
export { deserialize } from './consumer/deserialize.ts'
export { ClassicRebalancer, type RebalanceHandler } from './consumer/group/classic-rebalancer.ts'
export type { MembershipOptions } from './consumer/group/membership.ts'
export type { StreamsSubtopology } from './consumer/group/streams-heartbeats.ts'
export { isTokenOutage } from './credentials/token-cache.ts'
export { isLedger } from './dead-letters/is-ledger.ts'
export { Ledger } from './dead-letters/ledger.ts'
export { createParkingTopic, makeRoomFor, writeParked } from './dead-letters/parking.ts'
export { beginsWithDeadLetter, countWaiting } from './dead-letters/peek.ts'
export { type DeadLetterSource } from './dead-letters/read.ts'
export { parseAddress } from './engine/channels.ts'
export { throwIfAborted } from './engine/deadline.ts'
export {
  anyBroker,
  broker,
  controller,
  groupCoordinator,
  leaderOf,
  transactionCoordinator,
} from './engine/destination.ts'
export { type CallOptions, Engine } from './engine/engine.ts'
export { type FetchedBatches, fetchBatches } from './engine/fetch-batches.ts'
export { topicInfo } from './engine/metadata.ts'
export { retryOnUnknownTopic } from './engine/retry-unknown-topic.ts'
export { brokerError } from './errors.ts'
export { nodeWorld } from './node-world.ts'
export { overrideProperty, PropertyReader } from './properties/reader.ts'
export { REGISTRY_PROPERTY, registryOptionsOf } from './properties/registry.ts'
export type { LoginContext, PrivilegedLogin } from './properties/sasl.ts'
export { loadTlsOptions } from './properties/tls.ts'
export { committedRecords, fetchCommittedAt } from './read/committed-records.ts'
export { sampleTopic } from './read/sample-topic.ts'
export { TopicReader, type TopicReaderOptions } from './read/topic-reader.ts'
export { registryConnection } from './registry.ts'
export { Acknowledge, acquiredOffsets } from './share/acquired.ts'
export { isPermanentPartitionError } from './share/partition-errors.ts'
export { ShareMember } from './share/share-member.ts'
export { adoptByHeaders, type OpenSpan, Spans } from './tracing/spans.ts'
