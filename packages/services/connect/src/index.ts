export { list } from './config/key.ts'
export {
  type Connector,
  type SinkRecord,
  type SinkTask,
  type SourceRecord,
} from './connector.ts'
export { allowMigrations } from './converters/registry/allow-migrations.ts'
export { converterOf } from './converters/types.ts'
export { decimalSchema, type Schema, struct } from './data/schema.ts'
export { plansFor } from './discover/discover.ts'
export { finalPlan, keptSinkProps } from './discover/final-plan.ts'
export { assumedFormat, type Plan, type TopicFormat } from './discover/plan.ts'
export type { QueryResult } from './discover/query-format.ts'
export { hasRejectedRegistryLogin } from './discover/registry-setup.ts'
export { findCaptureOverlaps, findLostSelection } from './discover/source-conflicts.ts'
export { detectFormat } from './discover/topic-format.ts'
export type { TopicLayout } from './discover/topic-layout.ts'
export { ConfigError, RetriableError } from './errors.ts'
export { findRivalSink, isTableCopy, targetOf } from './worker/copy-target.ts'
export { Plugins } from './worker/plugins.ts'
export { Worker, type WorkerOptions } from './worker/worker.ts'
