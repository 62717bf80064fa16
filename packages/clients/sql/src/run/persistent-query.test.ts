import { json, Kafka, type Serde, string, topic } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { parse } from '../language/statements.ts'
import type { Create } from '../language/syntax.ts'
import { checksum, runCreate, runDrop } from './persistent-query.ts'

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

/** Runs the query until the topic `name` has these values, the newest ones of their keys. */
async function runUntil(query: string, name: string, expected: Readonly<Record<string, object>>): Promise<void> {
  const end = new AbortController()
  const found: Record<string, unknown> = {}
  const running = runCreate(kafka, query, parse(query) as Create, {
    registry: new RegistryClient('http://127.0.0.1:1'),
    signal: end.signal,
    onStart: () => {
      const results = topic(name, { key: string(), value: json<unknown>() })
      const consumer = kafka.consumer({ topics: [results], autoOffsetReset: 'earliest', signal: end.signal })
      consumer.run({ eachRecord: ({ key, value }) => void (found[key!] = value) }).catch(() => {})
    },
  })
  const failed = running.then(() => Promise.reject(new Error('the query has ended')))
  await Promise.race([failed, vi.waitFor(() => expect(found).toEqual(expected), { timeout: 30_000, interval: 20 })])
  end.abort()
  await running
}

it('writes results to a topic, and continues later', async () => {
  await sell(2, 4, 7)
  await runUntil(SALES, 'sales', { EU: { region: 'EU', sum: 6 }, US: { region: 'US', sum: 7 } })
  await sell(10)
  await runUntil(`${SALES}  ;`, 'sales', { EU: { region: 'EU', sum: 16 }, US: { region: 'US', sum: 7 } })

  const other = SALES.replace('sum(total)', 'max(total)')
  await expect(runUntil(other, 'sales', {})).rejects.toThrow('the topic sales exists, and this query has not made it')
  await runDrop(kafka, 'sales')
  expect((await kafka.admin().topics.list()).map(({ name }) => name)).toEqual(['ids', 'orders'])
  await expect(runDrop(kafka, 'orders')).rejects.toThrow('no query has made orders')
}, 60_000)

it('writes records that fit to a stream', async () => {
  await runUntil('create stream large as select total, _partition >= 0 as known from orders where total > 5', 'large', {
    0: { total: 10, known: true },
    2: { total: 7, known: true },
  })
}, 60_000)

it('keeps all digits of integers', async () => {
  const text: Serde<string> = { serialize: (one) => one, deserialize: (bytes) => bytes.toString() }
  await kafka
    .producer()
    .send(topic('ids', { key: string(), value: text }), { key: 'a', value: '{"id":9007199254740993}' })
  const query = 'create table tops as select id, max(id) as top, sum(id) as sum from ids group by id'
  const end = new AbortController()
  const found: string[] = []
  const running = runCreate(kafka, query, parse(query) as Create, {
    registry: new RegistryClient('http://127.0.0.1:1'),
    signal: end.signal,
    onStart: () => {
      const results = topic('tops', { key: string(), value: text })
      const consumer = kafka.consumer({ topics: [results], autoOffsetReset: 'earliest', signal: end.signal })
      consumer.run({ eachRecord: ({ key, value }) => void found.push(key!, value!) }).catch(() => {})
    },
  })
  const large = '9007199254740993'
  await vi.waitFor(() => expect(found).toEqual([large, `{"id":${large},"top":${large},"sum":${large}}`]), 30_000)
  end.abort()
  await running
}, 60_000)

it('tells statements apart that differ only in quotes', () => {
  const query = "create table t as select 'b' as x from orders"
  expect(checksum(query)).toBe(checksum(`${query}  -- again\n;`))
  expect(checksum(query)).not.toBe(checksum(query.replaceAll("'", '')))
})

it.each([
  [
    'create stream sales as select count(*) from orders',
    'the result has one row for each key: write create table sales as ...',
  ],
  ['create table large as select * from orders', 'each record makes a new row: write create stream large as ...'],
  ['create stream large as select * from orders limit 1', '"limit" is not possible here, because the query goes on'],
])('explains what is wrong in: %s', async (query, message) => {
  await expect(runUntil(query, 'large', {})).rejects.toThrow(message)
})
