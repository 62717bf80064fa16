// Change data capture beside Debezium's connectors, and a whole pipeline whose workers are killed.
//
// The environment variable SEED repeats the choice of the times of kills.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, test } from 'vitest'
import { freshStart } from '../harness/targets/ottla.ts'
import { runPipeline } from './checks/pipeline.ts'
import { inMariaDb, inPostgres, sameChanges } from './checks/same-changes.ts'
import { startMariaDb } from './servers/mariadb.ts'
import { startPostgres } from './servers/postgres.ts'
import { SHORT_GROUP_SESSIONS } from './workers.ts'

const broker = await freshStart(SHORT_GROUP_SESSIONS)
const postgres = await startPostgres()
const mariaDb = await startMariaDb()
const dir = mkdtempSync(join(tmpdir(), 'interop-databases-'))

afterAll(async () => {
  await postgres.stop()
  await mariaDb.stop()
  await broker.kill()
})

test('the changes of tables have the same records as with Debezium', () =>
  sameChanges([inPostgres(postgres), inMariaDb(mariaDb, broker.bootstrap)], 'debezium-3.7.1', broker.bootstrap, dir))
test('a pipeline into another database and into files survives five kills', () =>
  runPipeline('ottla', postgres, mariaDb, broker.bootstrap, dir))
test('the same pipeline with its source in a worker of Apache Kafka', () =>
  runPipeline('kafka', postgres, mariaDb, broker.bootstrap, dir))
