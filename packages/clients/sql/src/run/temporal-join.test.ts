import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { parse } from '../language/statements.ts'
import { recordsOf, Script } from '../script.test-support.ts'

const JOIN = 'select item, price from orders join prices on item = id emit changes'

async function setUp(tableProperties = '') {
  const server = await startKafka({ topics: ['orders', 'prices'], config: { 'log.retention.ms': '-1' } })
  const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
  onTestFinished(async () => {
    await script.close()
    await kafka.close()
    await server.stop()
  })
  await script.run(`create stream orders (item string) with (kafka_topic = 'orders', value_format = 'json');
    create table prices (id string primary key, price int, ts bigint)
    with (kafka_topic = 'prices', value_format = 'json' ${tableProperties})`)
  const producer = kafka.producer()
  return {
    kafka,
    script,
    order: (item: string, timestamp: number) => producer.send('orders', { value: JSON.stringify({ item }), timestamp }),
    setPrice: (key: string, price: number | null, timestamp: number, ts = timestamp) =>
      producer.send('prices', { key, value: price === null ? null : JSON.stringify({ price, ts }), timestamp }),
    billed: async () => (await recordsOf(kafka, 'BILLED')).map(({ value }) => String(value)),
  }
}

it('joins a row that was inserted again with a time before its tombstone', async () => {
  const { script, order, setPrice, billed } = await setUp(", timestamp = 'ts'")
  await setPrice('a', 1, 1000, 10)
  await setPrice('a', null, 2000)
  await setPrice('a', 2, 3000, 20)
  await order('a', 4000)
  expect(await script.run(`create stream billed as ${JOIN}; ${JOIN}`)).toEqual([{ ITEM: 'a', PRICE: 2 }])
  expect(await billed()).toEqual(['{"PRICE":2}'])
})

it('reports a record that is older than all versions of its row, but not one whose row was deleted', async () => {
  const { script, order, setPrice } = await setUp()
  await setPrice('deleted', 1, 1000)
  await setPrice('deleted', null, 1500)
  await setPrice('deleted', 2, 3000)
  await setPrice('compacted', 2, 3000)
  for (const item of ['deleted', 'compacted', 'unknown']) await order(item, 2000)
  expect(await script.run(JOIN)).toEqual([])
  expect(script.problems).toEqual([expect.stringContaining('min.compaction.lag.ms')])
})

it('expires old versions in a push query whose stream is idle', async () => {
  const { script, setPrice } = await setUp()
  let day = 0
  const update = () => setPrice('a', 1, ++day * 86_400_000)
  await Promise.all(Array.from({ length: 500 }, update))
  await script.run("set 'ottla.idle.timeout.ms' = '300'")
  let bytes = 0
  const outcome = await script.execute(parse(JOIN), { onMemory: (used) => void (bytes = used) })
  if (outcome.type !== 'query') throw new Error('expected a query')
  const stop = new AbortController()
  let loadedBytes = 0
  const view = { add: async () => {}, caughtUp: async () => void (loadedBytes = bytes) }
  const running = outcome.query.run(view, stop.signal)
  await expect.poll(() => update().then(() => bytes / loadedBytes), { timeout: 10_000 }).toBeLessThan(0.2)
  stop.abort()
  await running
}, 30_000)
