// The connector that follows the log of MySQL, with a real server.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, test } from 'vitest'
import { until } from '../harness/process.ts'
import { freshStart } from '../harness/targets/ottla.ts'
import { addressOfMySqlIsEnough } from './checks/addresses.ts'
import { FOLLOWING, SINK_OF_LOG } from './checks/copies.ts'
import { inMariaDb, sameChanges } from './checks/same-changes.ts'
import { startMariaDb } from './servers/mariadb.ts'
import { PASSWORD, USER } from './servers/postgres.ts'
import { LIMIT_MS } from './stage.ts'
import { createConnector, SHORT_GROUP_SESSIONS, SHORT_SESSIONS, startWorker } from './workers.ts'

const [broker, mySql, other] = await Promise.all([
  freshStart(SHORT_GROUP_SESSIONS),
  startMariaDb('mysql'),
  startMariaDb(),
])
const dir = mkdtempSync(join(tmpdir(), 'interop-mysql-'))

/** Each form of MySQL's binary JSON. */
const DOCUMENTS = [
  `'{"text": "größer \\\\"a\\\\"\\\\n", "long": "${'x'.repeat(200)}", "in": [true, false, null, {}, []]}'`,
  `'[-1, 32768, -70000, 4294967295, -9007199254740993, 18446744073709551615, 1.5, 2.0]'`,
  `json_array(70000, repeat('x', 70000), json_object('a', repeat('y', 70000), 'b', -70000))`,
  `json_array(12.50, date '2026-02-03', time '12:34:56.5', timestamp '2026-02-03 12:34:56.123456', x'00ff')`,
  `'"alone"'`,
]

async function sameAsDebezium(): Promise<void> {
  const database = inMariaDb(mySql, broker.bootstrap)
  const documents = DOCUMENTS.map((document) => `UPDATE things SET doc = ${document} WHERE id = 1`)
  await sameChanges(
    [{ ...database, changes: [...documents, ...database.changes] }],
    'debezium-mysql-3.7.1',
    broker.bootstrap,
    dir,
  )
}

/**
 * At last the files of the log get new numbers, as after a change to another server. Then only the GTIDs say where the
 * connector must go on.
 */
async function copyDespiteKills(): Promise<void> {
  const { sql } = mySql
  await sql(`CREATE TABLE stock (id bigint PRIMARY KEY, count int); INSERT INTO stock VALUES (-1, 0), (-2, 0)`)
  for (const round of [0, 1, 2]) {
    if (round === 2) {
      // The stored offset is inside the last transaction. The new log has an empty one with its GTID.
      const [, server, last] = /^(.*):1-(\d+)$/.exec(await sql('SELECT @@global.gtid_executed'))!
      await sql(`RESET BINARY LOGS AND GTIDS TO 50; SET GLOBAL gtid_purged = '${server}:1-${Number(last) - 1}';
        SET gtid_next = '${server}:${last}'; BEGIN; COMMIT`)
    }
    const rows = Array.from({ length: 500 }, (_, at) => `(${round * 500 + at}, 0)`)
    await sql(
      `INSERT INTO stock VALUES ${rows.join()}; FLUSH BINARY LOGS; UPDATE stock SET count = count + 1; DELETE FROM stock WHERE id % 10 = ${round}`,
    )
    const worker = await startWorker('ottla', 'copy', broker.bootstrap, dir, {
      ...SHORT_SESSIONS,
      'exactly.once.source.support': 'enabled',
    })
    if (round === 0) {
      const names = { 'database.server.id': '99', 'topic.prefix': 'binlog', 'table.include.list': 'shop.stock' }
      await createConnector(worker, 'source', { ...FOLLOWING, ...mySql.changes, ...names })
      await createConnector(worker, 'sink', {
        ...SINK_OF_LOG,
        'connection.url': `jdbc:mariadb://127.0.0.1:${other.port}/shop`,
        'connection.user': USER,
        'connection.password': PASSWORD,
        topics: 'binlog.shop.stock',
        'table.name.format': 'stock',
      })
    }
    const select = 'SELECT * FROM stock ORDER BY id'
    const wanted = await sql(select)
    const look = async (): Promise<true | undefined> =>
      (await other.sql(select).catch(() => '')) === wanted ? true : undefined
    await until('both tables are equal', LIMIT_MS, look, worker.output)
    await worker.kill()
  }
}

afterAll(async () => {
  await Promise.all([mySql.stop(), other.stop(), broker.kill()])
})

test('the changes of tables have the same records as with Debezium', sameAsDebezium)
test('a table is copied despite kills and a log with new files', copyDespiteKills)
test('the address of a database is enough', () => addressOfMySqlIsEnough(mySql, broker.bootstrap))
