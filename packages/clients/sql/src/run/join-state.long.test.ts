import type { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { expect, it } from 'vitest'
import { Script, startScript } from '../script.test-support.ts'

const DECLARATIONS = `
  create table items (id string primary key, code string, price int) with (kafka_topic = 'items', value_format = 'json');
  create stream orders (item string) with (kafka_topic = 'orders', value_format = 'json');`

/** Each call is a new session, which restores its state from the changelogs. */
async function billedPrices(kafka: Kafka, column: string, mode = 'temporal'): Promise<unknown[]> {
  await using script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
  await script.run(`${DECLARATIONS} set 'ottla.table.join' = '${mode}';
    create stream billed as select item, price from orders o left join items i on o.item = i.${column}`)
  return (await script.run('select price from billed')).map((row) => row['PRICE'])
}

async function setUp() {
  const { kafka } = await startScript({ items: 3, orders: 3 })
  const producer = kafka.producer()
  const setPrice = (price: number | null, partition: number, timestamp: number) =>
    producer.send('items', {
      key: 'a',
      value: price === null ? null : JSON.stringify({ code: 'a', price }),
      partition,
      timestamp,
    })
  const order = () => producer.send('orders', { value: '{"item":"a"}', timestamp: 9000 })
  return { kafka, setPrice, order }
}

it.each(['id', 'code'])('keeps the winner of a tie across restores in a join on %s', async (column) => {
  const { kafka, setPrice, order } = await setUp()
  for (const partition of [2, 0]) {
    await setPrice(partition, partition, 1000)
    await billedPrices(kafka, column)
  }
  await order()
  expect(await billedPrices(kafka, column)).toEqual([2])
})

it.each([
  ['current', 'temporal'],
  ['temporal', 'current'],
])('refuses to continue a %s join as a %s one', async (before, after) => {
  const { kafka, setPrice, order } = await setUp()
  await setPrice(1, 0, 1000)
  await billedPrices(kafka, 'code', before)
  await order()
  await expect(billedPrices(kafka, 'code', after)).rejects.toThrow(`set 'ottla.table.join' = '${before}'`)
  expect(await billedPrices(kafka, 'code', before)).toEqual([1])
})

it('continues a script whose join defaults to the current rows', async () => {
  const { kafka, order } = await setUp()
  for (const run of [0, 1]) {
    await order()
    await using script = new Script({ kafka, registry: new RegistryClient('http://127.0.0.1:1') })
    await script.run(`${DECLARATIONS} create table counts as select item, count(*) as n from orders group by item;
      create or replace stream counted as select o.item, n from orders o join counts c on o.item = c.item`)
    expect(await script.run('select n from counted')).toHaveLength(run + 1)
  }
})
