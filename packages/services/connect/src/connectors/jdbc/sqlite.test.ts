import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { expect, test, vi } from 'vitest'
import { startConnect, WAIT } from '../../connect.test-support.ts'
import { openSqlite } from './sqlite.ts'

test('a connection waits for a lock without blocking the thread that must release it', async () => {
  const file = join((await startConnect()).dir, 'shop.db')
  using user = new DatabaseSync(file)
  const database = await openSqlite(file)
  user.exec('CREATE TABLE rows (id int); BEGIN EXCLUSIVE; INSERT INTO rows VALUES (1)')
  setImmediate(() => user.exec('COMMIT'))
  expect(await database.query('SELECT id FROM rows')).toEqual([{ id: 1n }])
  await database.close()
})

test("a source and a sink report a user's long lock, and continue after it", async () => {
  const { ask, dir } = await startConnect()
  const file = join(dir, 'shop.db')
  using user = new DatabaseSync(file)
  user.exec('CREATE TABLE a (id integer PRIMARY KEY); CREATE TABLE b (id integer PRIMARY KEY)')
  const common = { 'connection.url': `jdbc:sqlite:${file}`, 'retry.backoff.ms': '10' }
  const ids = () => user.prepare('SELECT id FROM b').all()
  await ask('PUT', '/connectors/in/config', {
    ...common,
    'connector.class': 'JdbcSource',
    mode: 'incrementing',
    'incrementing.column.name': 'id',
    'table.whitelist': 'a',
    'topic.prefix': 'shop-',
    'poll.interval.ms': '10',
  })
  await vi.waitFor(() => user.exec('INSERT INTO a VALUES (1)'), WAIT)
  await expect.poll(() => ask('GET', '/connectors/in/topics'), WAIT).toEqual([200, { in: { topics: ['shop-a'] } }])
  await vi.waitFor(() => user.exec('BEGIN EXCLUSIVE; INSERT INTO a VALUES (2)'), WAIT)
  const sink = { 'connector.class': 'JdbcSink', topics: 'shop-a', 'table.name.format': 'b' }
  await ask('PUT', '/connectors/out/config', { ...common, ...sink })
  for (const name of ['in', 'out']) {
    await expect
      .poll(() => ask('GET', `/connectors/${name}/status`), WAIT)
      .toMatchObject([200, { tasks: [{ state: 'RUNNING', trace: expect.stringContaining('is locked') as unknown }] }])
  }
  await vi.waitFor(() => user.exec('COMMIT'), WAIT)
  await expect.poll(ids, WAIT).toEqual([{ id: 1 }, { id: 2 }])
}, 60_000)
