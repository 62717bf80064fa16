import { json, Kafka, string, topic } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { checksum } from '../catalog/commands.ts'
import { recordsOf, Script } from '../script.test-support.ts'

const orders = topic('orders', { key: string(), value: json<{ region: string; total: number }>() })
const SALES = 'create table sales as select region, sum(total) as sum from orders group by region'

let server: RunningKafka
let kafka: Kafka
beforeAll(async () => {
  server = await startKafka({ topics: [{ name: 'orders', partitions: 2 }, 'ids'] })
  kafka = new Kafka({ brokers: server.brokers })
})
afterAll(async () => {
  await kafka.close()
  await server.stop()
})

async function sell(...totals: readonly number[]): Promise<void> {
  await kafka.producer().sendBatch(
    orders,
    totals.map((total, n) => ({ key: `${n}`, value: { region: total % 2 === 0 ? 'EU' : 'US', total } })),
  )
}

/** Runs the statements in a new session, and returns the newest value of each key of the topic `name`. */
async function valuesAfter(statements: string, name: string | null): Promise<Record<string, string>> {
  await using script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
  await script.run(statements)
  const records = name === null ? [] : await recordsOf(kafka, name)
  return Object.fromEntries(records.map(({ key, value }) => [String(key), String(value)]))
}

it('writes results to a topic, and continues later', async () => {
  await sell(2, 4, 7)
  const US = '{"region":"US","sum":7}'
  expect(await valuesAfter(SALES, 'sales')).toEqual({ EU: '{"region":"EU","sum":6}', US })
  await sell(10)
  expect(await valuesAfter(`${SALES}  ;`, 'sales')).toEqual({ EU: '{"region":"EU","sum":16}', US })

  const other = SALES.replace('sum(total)', 'max(total)')
  await expect(valuesAfter(other, null)).rejects.toThrow('topic sales already exists and was not created by this query')
  await valuesAfter('drop table sales delete topic', null)
  expect((await kafka.admin().topics.list()).map(({ name }) => name)).toEqual(['ids', 'orders'])
  await expect(valuesAfter('drop table orders delete topic', null)).rejects.toThrow(
    'cannot drop orders: it was not created by a query',
  )
}, 60_000)

it('advises a command that can delete the topic of a dropped table', async () => {
  const create = SALES.replace('sales', 'dropped')
  await valuesAfter(create, null)
  await expect(valuesAfter(create.replace('sum(', 'max('), null)).rejects.toThrow('"drop table dropped delete topic"')
  await valuesAfter('drop table dropped', null)
  await expect(valuesAfter(create, null)).rejects.toThrow('`ottla topic delete dropped`')
}, 60_000)

it('writes records that fit to a stream', async () => {
  const query = 'create stream large as select total, _partition >= 0 as known from orders where total > 5'
  expect(await valuesAfter(query, 'large')).toEqual({ 0: '{"total":10,"known":true}', 2: '{"total":7,"known":true}' })
}, 60_000)

it('preserves the precision of integers', async () => {
  const large = '9007199254740993'
  await kafka.producer().send('ids', { key: 'a', value: `{"id":${large}}` })
  const query = 'create table tops as select id, max(id) as top, sum(id) as sum from ids group by id'
  expect(await valuesAfter(query, 'tops')).toEqual({ [large]: `{"id":${large},"top":${large},"sum":${large}}` })
}, 60_000)

it('stops at a record of an undeclared topic that does not fit, and names it', async () => {
  await expect(valuesAfter('create stream odd as select ucase(_value.id) from ids', null)).rejects.toThrow(
    /ids.*offset 0.*ucase requires a text/s,
  )
}, 60_000)

it('tells statements apart that differ only in quotes', () => {
  const query = "create table t as select 'b' as x from orders"
  expect(checksum(query)).toBe(checksum(`${query}  -- again\n;`))
  expect(checksum(query)).not.toBe(checksum(query.replaceAll("'", '')))
})

it.each([
  [
    'create stream sales as select count(*) from orders',
    'the result has one row for each key: use create table sales as ...',
  ],
  ['create table large as select * from orders', 'each record produces a new row: use create stream large as ...'],
  ['create stream large as select * from orders limit 1', 'LIMIT is not supported in a persistent query'],
])('explains what is wrong in: %s', async (query, message) => {
  await expect(valuesAfter(query, null)).rejects.toThrow(message)
})
