export { TaskPool } from '@ottla/streams'
export { Catalog, type Command, type PersistentQuery } from './catalog/catalog.ts'
export { type Change, prepareCommand } from './catalog/commands.ts'
export { type InspectionResult, inspectCatalog, rowsOf } from './catalog/inspect.ts'
export { migrateCommand } from './catalog/migration.ts'
export { ambiguousName, type Column, type Encoding, type Format, type Source } from './catalog/source.ts'
export { needsRecomputation, storeQuery } from './catalog/stored-query.ts'
export {
  InexactStateError,
  LocatedSqlError,
  type Loss,
  RebuildRequiredError,
  SqlError,
  StoppedAtRecordError,
} from './errors.ts'
export { connectSchema } from './formats/schema-types.ts'
export { SCHEMA_TYPES } from './formats/schemas.ts'
export { jsonText, ksqlText } from './functions/json.ts'
export { parse, parseScript } from './language/statements.ts'
export { declaredName, type Statement, sourceNamesOf } from './language/syntax.ts'
export { MAX_TOKENS, tokenize } from './language/tokens.ts'
export type { ResultMetadata } from './plan/query.ts'
export type { JsonObject } from './plan/row.ts'
export { withQuota } from './run/cpu-quota.ts'
export { type Environment, withSetting } from './run/environment.ts'
export { insertValues, rowEncoder, targetName } from './run/insert.ts'
export { checkUnmask } from './run/masking.ts'
export { cleanUp, deleteTopic, RunningQuery } from './run/persistent-query.ts'
export { runPullQuery } from './run/pull.ts'
export { type Progress, Query, type TableSnapshot, type View } from './run/query.ts'
export { mayReadAllSubjects, type SchemaAccess } from './run/schema-access.ts'
export { type Outcome, Session } from './run/session.ts'
export { buildTopology } from './run/topology.ts'
export { dependsOnPaused, queriesInDataFlowOrder, reportUnstableHistories } from './run/upstream.ts'
export { type SqlType, typeText } from './types/type.ts'
