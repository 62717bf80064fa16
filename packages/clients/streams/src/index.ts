export { KafkaStreams, type WindowResult } from './cluster/kafka-streams.ts'
export type { KafkaStreamsOptions, WatermarkOptions } from './cluster/options.ts'
export type { ReadOnlyStore } from './cluster/read-only-store.ts'
/** @internal */
export { TaskPool } from './cluster/task-pool.ts'
export type { BatchMapper } from './dsl/batches.ts'
export { StreamsBuilder } from './dsl/builder.ts'
export type {
  CogroupedKStream,
  SessionWindowedCogroupedKStream,
  TimeWindowedCogroupedKStream,
} from './dsl/cogrouped-stream.ts'
export type { GlobalKTable } from './dsl/global-table.ts'
export type { KGroupedStream } from './dsl/grouped-stream.ts'
export type { KGroupedTable } from './dsl/grouped-table.ts'
export type {
  BatchOptions,
  GlobalTableOptions,
  KeyOptions,
  KeyValueOptions,
  PrintOptions,
  RepartitionOptions,
  SinkOptions,
  SourceOptions,
  StepOptions,
  StoreOptions,
  TableJoinOptions,
  TableOptions,
  ValueOptions,
  WindowStoreOptions,
} from './dsl/options.ts'
export type { SessionWindowedKStream } from './dsl/session-windowed-stream.ts'
export type { Branch } from './dsl/split.ts'
export type { KStream } from './dsl/stream.ts'
export type { KTable, UpsertTable } from './dsl/table.ts'
export type { TimeWindowedKStream } from './dsl/time-windowed-stream.ts'
export { ProcessingError, StreamsError } from './errors.ts'
/** @internal */
export { IncompatibleChangeError } from './manifest/differences.ts'
export type {
  ForwardedRecord,
  ProcessingContext,
  Processor,
  ProcessorStore,
  PunctuationType,
  ValueTransformer,
} from './processing.ts'
export type { QueryHandler } from './queries/handler.ts'
export type { WindowRange } from './queries/messages.ts'
export type { RawRecord, StreamRecord } from './record.ts'
export { TopologyRunner, type TopologyRunnerOptions } from './runner.ts'
export type { ExceptionHandler, ExceptionHandlers } from './runtime/exception-handlers.ts'
export type { StepRetryOptions } from './runtime/retries.ts'
export type { StreamsMetrics } from './runtime/task.ts'
export { long, sessionWindowed, windowed } from './serdes.ts'
export { keyValueStore } from './state/key-value-store.ts'
export {
  type Suppressed,
  type SuppressedLimits,
  type SuppressedOptions,
  type TimeLimitOptions,
  untilTimeLimit,
  untilWindowCloses,
} from './suppressed.ts'
export { type OffsetResetPolicy, type Partitioner, type TopicNameExtractor, Topology } from './topology/topology.ts'
/** @internal */
export { Idleness } from './watermarks/idleness.ts'
export { MAX_TIMESTAMP_AHEAD_MS, PartitionClock } from './watermarks/partition-clock.ts'
/** @internal */
export type { Upstream, UpstreamApplication } from './watermarks/upstream.ts'
export {
  type EmitStrategy,
  JoinWindows,
  type JoinWindowsOptions,
  SessionWindows,
  type SessionWindowsOptions,
  SlidingWindows,
  type SlidingWindowsOptions,
  TimeWindows,
  type TimeWindowsOptions,
  UnlimitedWindows,
  type Window,
  type Windowed,
} from './windows.ts'
