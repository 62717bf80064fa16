// The connectors to databases, with real ones.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, test } from 'vitest'
import { freshStart } from '../harness/targets/ottla.ts'
import { addressesAreEnough } from './checks/addresses.ts'
import { copyTables } from './checks/copies.ts'
import { jdbcSettings } from './checks/jdbc-settings.ts'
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

test('the addresses of two databases are enough to copy a table', () =>
  addressesAreEnough(postgres, mariaDb, broker.bootstrap))
test('the settings for time zones, schemas, numbers and change events have their effect', () =>
  jdbcSettings(postgres, mariaDb, broker.bootstrap, dir))
test('tables come through topics into other tables, despite kills', () =>
  copyTables(postgres, mariaDb, broker.bootstrap, dir))
