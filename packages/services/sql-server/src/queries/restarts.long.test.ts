import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ManifestStore } from '@ottla/platform'
import { SqlClient } from '@ottla/sql/client'
import { expect, it, onTestFinished } from 'vitest'
import { clientOf, inserts, ORDERS, queriesOf, rowsOf, SALES, SECURED, SOON, setUp } from '../servers.test-support.ts'

const replacing = (statement: string): string => statement.replace('create', 'create or replace')

async function valuesOf(sql: SqlClient, select: string): Promise<string[]> {
  await sql.caughtUp()
  return (await rowsOf(sql, select)).map((row) => Object.values(row).join()).sort()
}

it('replaces a pipeline on two servers without repeating or losing a record', async () => {
  const path = mkdtempSync(join(tmpdir(), 'ottla-sql-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  const { sql, first, another } = await setUp({ config: SECURED, brokers: 3 }, { stateDir: { path } })
  const second = await another()
  const large = 'create or replace stream large as select * from orders where total > 1;'
  const sales = replacing(SALES).replace('orders', 'large')
  await sql.execute(ORDERS + large + sales + inserts('EU', 'EU', 'US'))
  await sql.caughtUp()
  await sql.execute(replacing(ORDERS).replace('total int', 'total int, note string') + large.replace('1', '10'))
  await sql.execute(sales.replace('from large', ', sum(total) * 2 as twice from large where note is not null'))
  await sql.execute(`insert into orders values (3, 'EU', 5, 'a'); insert into orders values (4, 'EU', 20, 'b');
    insert into orders values (5, 'EU', 30, null);`)
  expect(await valuesOf(sql, 'select total, note from large')).toEqual(['2,', '20,b', '3,', '30,'])
  await Promise.all([first.close(), second.close()])
  const restarted = clientOf(await another(), 'admin')
  await restarted.execute("insert into orders values (6, 'US', 40, 'c')")
  expect(await valuesOf(restarted, 'select * from sales')).toEqual(['EU,22,44', 'US,43,86'])
}, 120_000)

it('continues replaced queries and their readers when they are declared again without the command topic', async () => {
  const { sql, kafka, first, another } = await setUp()
  const orders = ORDERS.replace('total int', 'total int, note string')
  const sales = SALES.replace(' from orders', ', sum(total) * 2 as twice from orders')
  const readers = `create table regions as select region, total from sales;
    create stream archive (id int key, region string, total int) with (kafka_topic = 'archive', partitions = 1, value_format = 'json');
    insert into archive select id, region, total from orders;`
  await sql.execute(ORDERS + SALES + readers + inserts('EU', 'EU', 'US'))
  await sql.caughtUp()
  await sql.execute(replacing(orders) + replacing(sales) + "insert into orders values (3, 'EU', 5, 'a')")
  expect(await valuesOf(sql, 'select * from sales')).toEqual(['EU,8,16', 'US,3,'])
  const applications = async (client: SqlClient) => (await queriesOf(client)).map(({ applicationId }) => applicationId)
  const before = await applications(sql)

  // A mirror copies everything but the statements.
  await first.close()
  await kafka.admin().topics.delete('_sql-commands')
  const standby = new SqlClient(await another())
  await standby.execute(orders + sales + readers + "insert into orders values (4, 'EU', 10, 'b')")
  expect(await applications(standby)).toEqual(before)
  expect(await valuesOf(standby, 'select * from regions')).toEqual(['EU,18', 'US,3'])
  expect(await valuesOf(standby, 'select total from archive')).toEqual(['1', '10', '2', '3', '5'])
}, 120_000)

it('retries a failed query as soon as it is replaced by the same text', async () => {
  const { sql, kafka } = await setUp()
  await sql.execute(ORDERS + replacing(SALES) + replacing(SALES) + inserts('EU'))
  await sql.caughtUp()
  const store = new ManifestStore(kafka, (await queriesOf(sql))[0]!.applicationId)
  await store.write('inexact', 'a test')
  await expect.poll(async () => (await queriesOf(sql))[0]!.state, SOON).toBe('ERROR')
  await store.write('inexact', null)
  await sql.execute(replacing(SALES))
  expect(await queriesOf(sql)).toMatchObject([{ error: null }])
  expect(await valuesOf(sql, 'select * from sales')).toEqual(['EU,1'])
}, 120_000)

it('lets a replaced join select more columns of the rows that it has stored', async () => {
  const { sql } = await setUp()
  const taxed = 'create or replace stream taxed as select region, total from orders join regions on region = code;'
  await sql.execute(`${ORDERS} create table regions (code string primary key, tax int)
    with (kafka_topic = 'regions', partitions = 2, value_format = 'json');
    insert into regions values ('EU', 19); ${taxed} ${inserts('EU')}`)
  await sql.caughtUp()
  await sql.execute(taxed.replace('total', 'total, tax') + inserts('EU'))
  expect(await valuesOf(sql, 'select * from taxed')).toEqual(['EU,1,', 'EU,1,19'])
}, 60_000)

it('stays paused on all servers, through a replacement and a restart', async () => {
  const { sql, kafka, first, another } = await setUp()
  const second = await another()
  await sql.execute(ORDERS + SALES + inserts('EU', 'US'))
  await sql.caughtUp()
  await sql.execute(`pause ctas_sales_1; ${inserts('EU', 'US', 'EU', 'US')} pause all;`)
  await sql.execute(replacing(SALES).replace('group', 'where total < 4 group'))
  await Promise.all([first.close(), second.close()])
  const restarted = new SqlClient(await another())
  // An identical query shows that the paused one has had time to process the records.
  await restarted.execute(SALES.replace('sales', 'control'))
  expect(await valuesOf(restarted, "select * from sales where region in ('EU', 'US')")).toEqual(['EU,1', 'US,2'])
  const [paused] = await queriesOf(restarted)
  expect(paused).toMatchObject({ state: 'PAUSED', lag: 4 })
  expect((await kafka.admin().groups.describe(paused!.applicationId))[0]!.members).toHaveLength(1)
  await restarted.execute('resume all')
  expect(await valuesOf(restarted, 'select * from sales')).toEqual(['EU,5', 'US,4'])
}, 120_000)

it('does not make a client wait for a query that depends on a paused one', async () => {
  const { sql } = await setUp()
  await sql.execute(`${ORDERS + SALES} set 'ottla.table.join' = 'temporal'; create stream shares as
    select o.region, s.total from orders o join sales s on o.region = s.region; pause ctas_sales_1; ${inserts('EU')}`)
  await sql.caughtUp(AbortSignal.timeout(SOON.timeout))
  await sql.execute('resume all')
  expect(await valuesOf(sql, 'select * from shares')).toEqual(['EU,1'])
}, 60_000)

it('makes no record late by a pause that is longer than the idle timeout', async () => {
  const { sql } = await setUp()
  const at = (time: number): string =>
    [0, 1, 2, 3, 4, 5].map((id) => `insert into orders (rowtime, id, region) values (${time}, ${id}, 'EU');`).join('')
  await sql.execute(`${ORDERS} ${at(1)} set 'ottla.idle.timeout.ms' = '500';
    create table counts as select region, count(*) as n from orders window tumbling (1 second) group by region emit final`)
  await sql.caughtUp()
  await sql.execute(`pause all; insert into orders (rowtime, id, region) values (2, 0, 'EU'); ${at(3)} ${at(5000)}`)
  await sleep(1500)
  expect(await valuesOf(sql, 'select n from counts')).toEqual([])
  await sql.execute('resume all')
  await expect.poll(() => valuesOf(sql, 'select n from counts'), SOON).toEqual(['13'])
}, 60_000)
