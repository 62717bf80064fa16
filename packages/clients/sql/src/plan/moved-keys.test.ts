import { partitionOfKey } from '@ottla/client'
import { expect, it } from 'vitest'
import { startScript } from '../script.test-support.ts'
import { KeyOwners } from './moved-keys.ts'

const KEYS = Array.from({ length: 60 }, (_, n) => `k${n}`)
const DECLARATIONS = `
  create table items (id string primary key, code string, price int, ts bigint) with (kafka_topic = 'items', value_format = 'json');
  create table dated (id string primary key, price int, ts bigint) with (kafka_topic = 'items', value_format = 'json', timestamp = 'ts');
  create stream orders (item string, code string) with (kafka_topic = 'orders', value_format = 'json');`

/** Writes the table as producers would while its topic grows from two to five partitions. 40 rows remain. */
async function setUp() {
  const { kafka, script } = await startScript({ items: 5, orders: 5 })
  const producer = kafka.producer()
  for (const [version, price] of [1000, 1].entries()) {
    const timestamp = 1000 * (version + 1)
    await producer.sendBatch(
      'items',
      KEYS.map((key, n) => ({
        key,
        timestamp,
        partition: partitionOfKey(Buffer.from(key), version === 0 ? 2 : 5),
        value: version === 1 && n < 20 ? null : JSON.stringify({ code: `${key}/${version}`, price, ts: 9000 + price }),
      })),
    )
    await producer.sendBatch(
      'orders',
      KEYS.flatMap((item) =>
        [0, 1].map((code) => ({
          timestamp: timestamp + 500,
          value: JSON.stringify({ item, code: `${item}/${code}` }),
        })),
      ),
    )
  }
  await script.run(DECLARATIONS)
  return script
}

it.each([
  ['select id, price from items', 40],
  ['select id, price from dated', 40],
  ["select id, price from items where price > 1 or id = 'k59'", 1],
  ['select code, sum(price) as price from items group by code', 40],
  ['select a.id, a.price * b.price as price from items a join dated b on a.id = b.id', 40],
  ["select a.id, b.price as price from items a join dated b on split(a.code, '/')[1] = b.id", 40],
])('uses the newest row of a key that has changed partition: %s', { timeout: 60_000 }, async (select, total) => {
  const script = await setUp()
  await script.run(`create table result as ${select}`)
  for (const query of [select, 'select * from result']) {
    expect
      .soft(
        (await script.run(query)).reduce((sum, row) => sum + Number(row['PRICE']), 0),
        query,
      )
      .toBe(total)
  }
})

it.each([
  ['current', 'o.item = i.id', 160],
  ['current', 'o.code = i.code', 80],
  ['temporal', 'o.item = i.id', 120_080],
  ['temporal', 'o.code = i.code', 60_040],
])('follows a key across partitions in a %s join on %s', { timeout: 60_000 }, async (mode, on, total) => {
  const script = await setUp()
  const select = `select o.item, o.code, price from orders o join items i on ${on} emit changes`
  await script.run(`set 'ottla.table.join' = '${mode}'; create stream result as ${select}`)
  for (const query of [select, 'select * from result']) {
    expect
      .soft(
        (await script.run(query)).reduce((sum, row) => sum + Number(row['PRICE']), 0),
        query,
      )
      .toBe(total)
  }
})

it('forgets a deleted key after a day, unless it was inserted again', () => {
  const entries = new Map<string, unknown>()
  const store = {
    get: (key: string) => entries.get(key) ?? null,
    put: (key: string, value: unknown) => void entries.set(key, value),
    delete: (key: string) => void entries.delete(key),
    all: () => entries,
  }
  let hour = 0
  const owners = new KeyOwners(store, () => hour * 3_600_000)
  owners.accept('reinserted', [10, 1], true)
  owners.accept('reinserted', [11, 1], false)
  for (; hour < 1000; hour++) owners.accept(`deleted-${hour}`, [10, 1], true)
  expect(entries.size).toBeLessThan(60)
  const accepted = ['reinserted', 'deleted-970', 'deleted-980'].filter((key) => owners.accept(key, [5, 0], false))
  expect(accepted).toEqual(['deleted-970'])
})
