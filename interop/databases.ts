// The connectors to databases, with real ones.
//
//   node interop/databases.ts [PART OF A NAME]
//
// The environment variable SEED repeats the choice of the times of kills.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addressesAreEnough } from './connect/addresses.ts'
import { copyTables } from './connect/copies.ts'
import { startMariaDb } from './connect/mariadb.ts'
import { runPipeline } from './connect/pipeline.ts'
import { startPostgres } from './connect/postgres.ts'
import { inMariaDb, inPostgres, sameChanges } from './connect/same-changes.ts'
import { SHORT_GROUP_SESSIONS } from './connect/workers.ts'
import { runChecks } from './lib/checks.ts'
import { freshStart } from './targets/ottla.ts'

const broker = await freshStart(SHORT_GROUP_SESSIONS)
const postgres = await startPostgres()
const mariaDb = await startMariaDb()
const dir = mkdtempSync(join(tmpdir(), 'interop-databases-'))

await runChecks(
  {
    'the changes of tables have the same records as with Debezium': () =>
      sameChanges(
        [inPostgres(postgres), inMariaDb(mariaDb, broker.bootstrap)],
        'debezium-3.7.1',
        broker.bootstrap,
        dir,
      ),
    'the addresses of two databases are enough to copy a table': () =>
      addressesAreEnough(postgres, mariaDb, broker.bootstrap),
    'tables come through topics into other tables, despite kills': () =>
      copyTables(postgres, mariaDb, broker.bootstrap, dir),
    'a pipeline into another database and into files survives five kills': () =>
      runPipeline('ottla', postgres, mariaDb, broker.bootstrap, dir),
    'the same pipeline with its source in a worker of Apache Kafka': () =>
      runPipeline('kafka', postgres, mariaDb, broker.bootstrap, dir),
  },
  async () => {
    await postgres.stop()
    await mariaDb.stop()
    await broker.kill()
    rmSync(broker.dir, { recursive: true, force: true })
    rmSync(dir, { recursive: true, force: true })
  },
)
process.exit()
