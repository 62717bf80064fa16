import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { output, run, runWith } from '../commands.test-support.ts'

let server: RunningKafka
beforeAll(async () => {
  server = await startKafka({ topics: ['web-orders', 'regions', 'empty'] })
  vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
  const orders = [
    { region: 'EU', total: 12 },
    { region: 'US', total: 200 },
    { region: 'EU', total: 150 },
  ]
  await runWith(orders.map((order) => `${JSON.stringify(order)}\n`).join(''), 'produce', 'web-orders')
})
afterAll(async () => {
  vi.unstubAllEnvs()
  await server.stop()
})

it('prints the rows of a query, and ends at its limit or at the last record', async () => {
  expect(await output('sql', 'select total from web-orders where total > 100 limit 1')).toBe('{"total":200}\n')
  expect(await output('sql', '-e', '-o', 'table', 'select * from web-orders where total > 100')).toBe(
    'region  total\nUS        200\nEU        150\n',
  )
  expect((await runWith('select _offset from web-orders from 1 hour ago limit 1', 'sql')).out).toBe('{"_offset":0}\n')
})

it('prints the results of groups, and then their changes', async () => {
  const query = 'select region, sum(total) as sum from web-orders group by region'
  expect(await output('sql', '-e', `${query} order by sum desc limit 1`)).toBe('{"region":"US","sum":200}\n')
  expect(await output('sql', '-e', '-o', 'table', query)).toBe('region  sum\nEU      162\nUS      200\n')
  expect((await run('sql', `${query} order by sum limit 1 emit changes`)).err).toContain('Add -e for the current rows')
})

it('writes CSV', async () => {
  const query =
    'select region, array[total, 1] as list, \'a "b"\' as text, from_unixtime(0) as at from web-orders where total ='
  const header = 'region,list,text,at\n'
  expect(await output('sql', '-o', 'csv', `${query} 12`)).toBe(
    `${header}EU,"[12,1]","a ""b""",1970-01-01T00:00:00.000Z\n`,
  )
  expect((await run('sql', '-o', 'csv', `${query} 0`)).out).toBe(header)
})

it('sorts the existing rows', async () => {
  const query = 'select total from web-orders order by total desc'
  expect(await output('sql', '-e', `${query} limit 1`)).toBe('{"total":200}\n')
  expect(await output('sql', '-e', query)).toBe('{"total":200}\n{"total":150}\n{"total":12}\n')
  expect((await run('sql', `${query} emit changes`)).err).toContain('omit "emit changes"')
})

it('shows the topics, and names an unknown aggregate', async () => {
  expect(await output('sql', 'SHOW TOPICS;')).toContain('{"name":"web-orders","partitions":')
  const { err } = await run('sql', 'select array_agg(total) from web-orders group by region')
  expect(err).toContain('function array_agg does not exist')
})

it('joins topics', async () => {
  await runWith('EU:{"name":"Europe"}\n', 'produce', 'regions', '-K', ':')
  const query = 'select name, total from web-orders o join regions r on o.region = r._key'
  expect(await output('sql', '-e', query)).toBe('{"name":"Europe","total":12}\n{"name":"Europe","total":150}\n')
})

it('says why there is no result', async () => {
  expect((await run('sql', '-e', 'select * from empty')).err).toBe('empty has no records\n')
  expect((await run('sql', '-e', 'select * from web-orders from now')).err).toBe(
    'web-orders has no records since then\n',
  )
  expect((await run('sql', '-e', 'select * from web-orders where total > 900')).err).toBe(
    'none of 3 records of web-orders matches\n',
  )
  expect((await run('sql', 'select * from web-order')).err).toBe(
    'ottla: topic "web-order" does not exist. Did you mean web-orders?\n',
  )
  expect((await run('sql', 'select totl from web-orders')).err).toContain(
    'unknown column `totl`. web-orders has: region, total',
  )
})

it('runs a script from a file, and names the statement that fails', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'ottla-sql-'))
  const file = join(folder.path, 'sales.sql')
  const orders =
    "create stream orders (region string, total int) with (kafka_topic = 'web-orders', value_format = 'json');"
  const sums = 'select region, sum(total) / 4 as part from orders group by region'
  await writeFile(
    file,
    `${orders} -- a ; in a comment\ncreate table parts as ${sums}; select * from parts where region = 'EU'`,
  )
  expect(await output('sql', '-e', '-f', file)).toBe('{"REGION":"EU","PART":40}\n')
  expect(await output('sql', `${orders} ${sums} emit changes limit 2`)).toBe(
    '{"REGION":"EU","PART":3}\n{"REGION":"US","PART":50}\n',
  )
  expect((await run('sql', `${orders} select totl from orders`)).err).toContain('statement 2: unknown column `totl`')
  await output('sql', '--yes', 'drop table parts delete topic')
  expect(await output('sql', 'show all topics')).not.toMatch(/parts/i)
}, 60_000)

it('deletes only topics that a query created', async () => {
  expect((await run('sql', 'drop table web-orders delete topic')).err).toContain('add --yes to confirm')
  expect((await run('sql', '--yes', 'drop table web-orders')).err).toContain(
    'cannot drop web-orders: it was not created by a query',
  )
})

it('leaves a persistent query on the server, but never on that of another cluster', async () => {
  await using other = await startKafka({ sql: true })
  const there = ['sql', '-b', other.bootstrapServers, '--server', other.sqlUrl]
  const script = `create stream a (k string key, n int) with (kafka_topic = 'a', partitions = 1, value_format = 'json');
    create table sums as select k, sum(n) as n from a group by k`
  expect((await run('sql', '--server', other.sqlUrl, script)).err).toContain('belongs to another cluster')
  expect((await run(...there, script)).err).toContain('CTAS_SUMS_1 runs on the SQL server')
  expect(await output(...there, "insert into a values ('x', 2); select * from sums")).toBe('{"K":"x","N":2}\n')
  expect(await output(...there, 'show queries')).toContain('"id":"CTAS_SUMS_1","state":"RUNNING"')
  expect((await run(...there, '--no-server', 'show queries')).err).toContain('there are no queries')
}, 60_000)

it('says that a declaration does not last without a server', async () => {
  const create = "create stream few (total int) with (kafka_topic = 'web-orders', value_format = 'json')"
  expect((await run('sql', create)).err).toContain('few ends with this command')
  expect((await run('sql', '--no-server', create)).err).not.toContain('ends with this command')
})
