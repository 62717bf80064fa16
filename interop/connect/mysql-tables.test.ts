// The connectors that follow the binary log, with tables of MySQL and MariaDB that change.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, test } from 'vitest'
import { freshStart } from '../harness/targets/ottla.ts'
import { followChangedTables } from './checks/changed-tables.ts'
import { incrementalSnapshots } from './checks/incremental-snapshots.ts'
import { startMariaDb } from './servers/mariadb.ts'
import { SHORT_GROUP_SESSIONS } from './workers.ts'

const [broker, mysql, mariadb] = await Promise.all([
  freshStart(SHORT_GROUP_SESSIONS),
  startMariaDb('mysql'),
  startMariaDb(),
])
const dir = mkdtempSync(join(tmpdir(), 'interop-mysql-tables-'))

afterAll(async () => {
  await Promise.all([mysql.stop(), mariadb.stop(), broker.kill()])
})

test('changes are read with their tables as they were', () =>
  followChangedTables({ mysql, mariadb }, broker.bootstrap, dir))
test('a signal copies a table that changes, despite a kill', () =>
  incrementalSnapshots(mysql, 'shop', broker.bootstrap, dir, { 'database.server.id': '99' }))
