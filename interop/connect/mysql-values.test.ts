// The connector that follows the log of MySQL: its types beside Debezium's.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, test } from 'vitest'
import { freshStart } from '../harness/targets/ottla.ts'
import { mySqlComparison } from './checks/mysql-comparison.ts'
import { sameValues } from './checks/same-values.ts'
import { startMariaDb } from './servers/mariadb.ts'
import { SHORT_GROUP_SESSIONS } from './workers.ts'

const [broker, mySql] = await Promise.all([freshStart(SHORT_GROUP_SESSIONS), startMariaDb('mysql')])
const dir = mkdtempSync(join(tmpdir(), 'interop-mysql-values-'))

afterAll(async () => {
  await Promise.all([mySql.stop(), broker.kill()])
})

test('each type gives the same records as with Debezium', () =>
  sameValues(mySqlComparison(mySql, broker.bootstrap), broker.bootstrap, dir))
