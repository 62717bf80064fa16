import { startIcebergTarget } from './iceberg.ts'
import { startNewTablesTarget } from './new-tables.ts'
import { startOpenSearchTarget } from './opensearch.ts'
import { startPostgresTarget } from './postgres.ts'
import { startSqlTarget } from './sql.ts'
import type { Target } from './target.ts'

/** By the name that `PIPELINE_TARGETS` selects. */
export const TARGETS: Readonly<Record<string, () => Promise<Target>>> = {
  created: startNewTablesTarget,
  iceberg: startIcebergTarget,
  opensearch: startOpenSearchTarget,
  postgres: startPostgresTarget,
  sql: startSqlTarget,
}
