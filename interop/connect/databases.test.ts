// The connectors to databases, with real ones.
//
//   node interop/connect/databases.test.ts [PART OF A NAME]
//
// The environment variable SEED repeats the choice of the times of kills.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runChecks } from '../harness/checks.ts'
import { freshStart } from '../harness/targets/ottla.ts'
import { addressesAreEnough } from './checks/addresses.ts'
import { copyTables } from './checks/copies.ts'
import { runPipeline } from './checks/pipeline.ts'
import { inMariaDb, inPostgres, sameChanges } from './checks/same-changes.ts'
import { startMariaDb } from './servers/mariadb.ts'
import { startPostgres } from './servers/postgres.ts'
import { SHORT_GROUP_SESSIONS } from './workers.ts'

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
