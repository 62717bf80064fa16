// The connector for PostgreSQL's log: its types and settings beside Debezium's, and incremental snapshots.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, test } from 'vitest'
import { freshStart } from '../harness/targets/ottla.ts'
import { incrementalSnapshots } from './checks/incremental-snapshots.ts'
import { postgresComparison } from './checks/postgres-comparison.ts'
import { sameValues } from './checks/same-values.ts'
import { startPostgres } from './servers/postgres.ts'
import { SHORT_GROUP_SESSIONS } from './workers.ts'

const [broker, postgres] = await Promise.all([freshStart(SHORT_GROUP_SESSIONS), startPostgres()])
const dir = mkdtempSync(join(tmpdir(), 'interop-postgres-values-'))

afterAll(async () => {
  await postgres.stop()
  await broker.kill()
})

test('each type and setting gives the same records as with Debezium', () =>
  sameValues(postgresComparison(postgres), broker.bootstrap, dir))
test('a signal copies a table that changes, despite a kill', () =>
  incrementalSnapshots(postgres, 'public', broker.bootstrap, dir, { 'publication.autocreate.mode': 'filtered' }))
