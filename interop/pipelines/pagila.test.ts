// Copies the Pagila sample database into an empty one with two commands. It has partitions, domains, an enum, arrays,
// full-text vectors, triggers, cascading foreign keys and views.
//
// PAGILA_CHECKOUT is a clone of github.com/devrimgunduz/pagila at commit fef96757 (version 3.1.0).
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { commandOutput } from '../harness/process.ts'
import { type Database, startDatabaseServer } from './databases.ts'
import { Platform } from './platform.ts'
import { TIMEOUT_MS } from './round.ts'

const checkout = process.env['PAGILA_CHECKOUT']

const CHANGES = `
  UPDATE film SET description = description || ' (restored)', rating = NULL WHERE film_id % 7 = 0;
  UPDATE actor SET actor_id = actor_id + 1000 WHERE actor_id < 20;
  UPDATE payment SET payment_date = payment_date + interval '1 month' WHERE payment_date < '2022-02-01';
  TRUNCATE film_category;
  DROP TABLE payment_p2022_03;
  ALTER TABLE customer ADD COLUMN points numeric(6, 2) NOT NULL DEFAULT 1.5`

/** The row count and a checksum of each table, over PostgreSQL's own JSON form of the rows. */
async function checksums(database: Database, tables: readonly string[]): Promise<unknown> {
  const selects = tables.map(
    (table) =>
      `SELECT '${table}', count(*), md5(string_agg(hash, '' ORDER BY hash)) FROM (SELECT md5(to_jsonb(t)::text) AS hash FROM ${table} t) AS rows`,
  )
  return await database.query(`${selects.join(' UNION ALL ')} ORDER BY 1`)
}

test('a copy of Pagila equals the original, also after changes and a crash', async ({ skip }) => {
  if (checkout === undefined) return skip('PAGILA_CHECKOUT does not name a checkout of Pagila')
  await using resources = new AsyncDisposableStack()
  const server = resources.adopt(await startDatabaseServer('postgres'), (started) => started.stop())
  await using source = await server.createDatabase('pagila')
  await using copy = await server.createDatabase('copy')
  await using platform = await Platform.start(3)
  await source.execute('CREATE ROLE postgres')
  const files = ['schema', 'data'].flatMap((part) => ['-f', join(checkout, `pagila-${part}.sql`)])
  await commandOutput('psql', ['-Xq', '-v', 'ON_ERROR_STOP=1', ...files, source.url])

  const output = await platform.cli('connect', 'create', source.url, '--tables', '*', '--changes')
  const tables = Array.from(output.matchAll(/^table (\w+) →/gm), ([, table]) => table!)
  expect(tables).toHaveLength(15)
  const topics = tables.map((table) => `pagila.public.${table}`)
  await platform.cli('connect', 'create', copy.url, '--topics', topics.join(), '--tables', tables.join())
  const expectEqual = async (): Promise<void> => {
    await expect
      .poll(() => checksums(copy, tables), { timeout: TIMEOUT_MS, interval: 3000 })
      .toEqual(await checksums(source, tables))
  }
  await expectEqual()

  await source.execute(CHANGES)
  await platform.crash('connect')
  await expectEqual()
  expect(await platform.failures()).toEqual([])
})
