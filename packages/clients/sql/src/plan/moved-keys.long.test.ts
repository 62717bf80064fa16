/** @module-tag heavy */
import { expect, it } from 'vitest'
import { startScript } from '../script.test-support.ts'

const STEPS = [0, 1, 2, 3]
/** Every sequence of four updates, each a deletion or a row with one of two codes, in several placements. */
const KEYS = ['0001', '0011', '0111', '1100', '0112'].flatMap((partitions) =>
  Array.from({ length: 81 }, (_, n) => {
    const codes = n.toString(3).padStart(4, '0')
    return { key: `${partitions}é${codes}`, partitions, codes }
  }),
)
const UPDATES = KEYS.flatMap(({ key, partitions, codes }) =>
  STEPS.map((step) => {
    const timestamp = 1000 * (step + 1)
    const row = { code: `${key}/${codes[step]}`, step, updated: timestamp - 10, created: 5, backdated: 5 + step }
    return {
      key,
      timestamp,
      partition: Number(partitions[step]),
      value: codes[step] === '0' ? null : JSON.stringify(row),
    }
  }),
)
const ORDERS = STEPS.flatMap((step) =>
  KEYS.flatMap(({ key }) =>
    [1, 2].map((code) => ({
      timestamp: 1000 * (step + 1) + 500,
      value: JSON.stringify({ item: key, code: `${key}/${code}`, n: step }),
    })),
  ),
)

function declarations(column: string | null): string {
  const table = (name: string): string => `
    create table ${name} (id string primary key, code string, step int, updated bigint, created bigint, backdated bigint)
    with (kafka_topic = '${name}', value_format = 'json' ${column === null ? '' : `, timestamp = '${column}'`});`
  return `${table('moved')} ${table('unmoved')}
    create stream orders (item string, code string, n int) with (kafka_topic = 'orders', value_format = 'json');`
}

/** Runs `statements`, and then writes the table so that all queries read its partitions in the given order. */
async function setUp(statements: string, order: readonly number[]) {
  const { kafka, script } = await startScript({ moved: 3, unmoved: 1, orders: 1 })
  const producer = kafka.producer()
  await script.run(statements)
  for (const [rank, partition] of order.entries()) {
    // The large timestamp holds back the partition in a transient query's merge.
    const first = [0, 10_000 + rank].map((timestamp) => ({ key: 'other', value: null, partition, timestamp }))
    await producer.sendBatch('moved', [...first, ...UPDATES.filter((update) => update.partition === partition)])
    await script.caughtUp()
  }
  await producer.sendBatch(
    'unmoved',
    UPDATES.map((update) => ({ ...update, partition: 0 })),
  )
  await producer.sendBatch('orders', ORDERS)
  return async (select: string) =>
    (await script.run(select)).map((row) => Object.values(row).map(String).join(' ')).sort()
}

it.each(
  [null, 'updated', 'created', 'backdated']
    .flatMap((column) => [
      { column, on: 'o.item = i.id', keys: 'o.item, o.code' },
      { column, on: 'o.code = i.code', keys: 'o.code, o.item' },
    ])
    .flatMap((join) =>
      [
        [2, 1, 0],
        [0, 2, 1],
      ].map((order) => ({ ...join, order })),
    ),
)(
  'joins on $on as if no key had moved (timestamp $column, order $order)',
  { timeout: 120_000 },
  async ({ column, on, keys, order }) => {
    const select = (table: string): string =>
      `select ${keys}, n, step from orders o join ${table} i on ${on} emit changes`
    const rowsOf = await setUp(`${declarations(column)} create stream result as ${select('moved')}`, order)
    const expected = await rowsOf(select('unmoved'))
    expect(expected.length).toBeGreaterThan(KEYS.length)
    expect(await rowsOf('select * from result')).toEqual(expected)
    expect(await rowsOf(select('moved'))).toEqual(expected)
  },
)

it('selects the newest rows although the timestamps of other keys are out of order', { timeout: 120_000 }, async () => {
  const rowsOf = await setUp(declarations(null), [2, 1, 0])
  for (const select of [
    'select id, step from moved',
    'select o.code, step from `orders` o join `moved` i on o.code = i.code',
    'select o.code, step from `orders` o join `moved` i on o.item = i._key',
    'select step, count(*) from moved group by step',
    'select o.code, step from orders o join moved i on o.code = i.code',
    'select o.code, step from orders o join moved i on o.item = i.id',
  ]) {
    expect(await rowsOf(select), select).toEqual(await rowsOf(select.replace('moved', 'unmoved')))
  }
})

it.each(['o.item = i.id', 'o.code = i.code'])(
  'warns about a key that alternates between partitions: %s',
  async (on) => {
    const { kafka, script } = await startScript({ moved: 3, unmoved: 1, orders: 1 })
    const write = (partition: number, timestamp: number) =>
      kafka.producer().sendBatch('moved', [{ key: 'a', partition, timestamp, value: '{"code":"x","created":1}' }])
    const select = `select step from orders o join moved i on ${on} emit changes`
    await write(0, 1)
    await write(1, 2)
    await script.run(declarations('created') + select)
    expect(script.problems).toEqual([])
    await write(0, 3)
    await script.run(select)
    expect(script.problems).toEqual([expect.stringContaining('alternates')])
  },
)
