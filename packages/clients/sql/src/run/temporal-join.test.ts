import { partitionOfKey } from '@ottla/client'
import { expect, it } from 'vitest'
import { parse } from '../language/statements.ts'
import { recordsOf, startScript } from '../script.test-support.ts'

const JOIN = 'select item, price from orders join prices on item = id emit changes'

async function setUp(tableProperties = '') {
  const { kafka, script, clock } = await startScript({ orders: 1, prices: 2 })
  await script.run(`create stream orders (item string) with (kafka_topic = 'orders', value_format = 'json');
    create table prices (id string primary key, price int, ts bigint)
    with (kafka_topic = 'prices', value_format = 'json' ${tableProperties})`)
  const producer = kafka.producer()
  return {
    kafka,
    script,
    clock,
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

it('joins the first version of a newer row, and reports deleted and unknown rows as unmatched', async () => {
  const { script, order, setPrice } = await setUp()
  await setPrice('deleted', 1, 1000)
  await setPrice('deleted', null, 1500)
  await setPrice('deleted', 2, 3000)
  await setPrice('new', 3, 2005)
  await setPrice('new', 4, 3000)
  await setPrice('compacted', 2, 300_000)
  for (const item of ['deleted', 'new', 'compacted', 'unknown']) await order(item, 2000)
  expect(await script.run(JOIN)).toEqual([
    { ITEM: 'new', PRICE: 3 },
    { ITEM: 'compacted', PRICE: 2 },
  ])
  expect(script.problems).toEqual(
    ['no match', 'min.compaction.lag.ms', 'no match'].map((text): unknown => expect.stringContaining(text)),
  )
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
  await expect.poll(() => update().then(() => bytes / loadedBytes)).toBeLessThan(0.2)
  stop.abort()
  await running
})

it('follows a column that moves between rows, whichever partition is read first', async () => {
  const { kafka, script } = await startScript({ trips: 1, drivers: 2 })
  const assign = (partition: number, key: string, car: string | null, ts = 0) =>
    kafka.producer().send('drivers', { partition, key, value: car && JSON.stringify({ car, ts }) })
  const select = 'select t.car, name from trips t left join drivers d on t.car = d.car emit changes'
  await assign(0, 'Bob', 'van', 30)
  await script.run(`create stream trips (car string) with (kafka_topic = 'trips', value_format = 'json');
    create table drivers (name string primary key, car string, ts bigint) with (kafka_topic = 'drivers', value_format = 'json', timestamp = 'ts');
    create stream driven as ${select}`)
  await assign(1, 'Ada', 'van', 10)
  await assign(1, 'Ada', 'bus', 20)
  // The tombstone has today's date, which must not delay the next assignment.
  await assign(0, 'Bob', null)
  await assign(1, 'Cy', 'van', 40)
  for (const timestamp of [15, 25, 35, 45]) await kafka.producer().send('trips', { value: '{"car":"van"}', timestamp })

  const expected = ['Ada', null, 'Bob', 'Cy'].map((NAME) => ({ NAME }))
  expect(await script.run(select)).toMatchObject(expected)
  expect(await script.run('select name from driven')).toEqual(expected)
})

it('gives a push query every table update that was written before the record', async () => {
  const { kafka, script, order } = await setUp()
  const outcome = await script.execute(parse(`${JOIN} limit 1`), { onMemory: () => {} })
  if (outcome.type !== 'query') throw new Error('expected a query')
  const rows: unknown[] = []
  const load = async (): Promise<void> => {
    const padding = 'x'.repeat(50_000)
    const updates = Array.from({ length: 200 }, (_, price) => ({
      key: 'a',
      timestamp: price,
      value: JSON.stringify({ price, padding }),
    }))
    await kafka.producer({ compression: 'none' }).sendBatch('prices', updates)
    await order('a', 1000)
  }
  await outcome.query.run(
    { add: async (added) => void rows.push(...added), caughtUp: load },
    AbortSignal.timeout(20_000),
  )
  expect(rows).toEqual([{ ITEM: 'a', PRICE: 199 }])
})

it('lets the idle stream of a push query resume before table versions expire', async () => {
  const { clock, script, order, setPrice } = await setUp()
  await script.run("set 'ottla.idle.timeout.ms' = '15000'")
  const outcome = await script.execute(parse(`${JOIN} limit 1`))
  if (outcome.type !== 'query') throw new Error('expected a query')
  const rows: unknown[] = []
  const running = outcome.query.run(
    { add: async (added) => void rows.push(...added), caughtUp: async () => {} },
    AbortSignal.timeout(20_000),
  )
  // The query counts its periodic checks, which lag behind the clock, so go well past the timeout.
  await clock.runFor(35_000)
  for (const day of [1, 2, 3]) await setPrice('a', day, day * 86_400_000)
  await clock.runFor(5000)
  await order('a', 86_400_000)
  await running
  expect(rows).toEqual([{ ITEM: 'a', PRICE: 1 }])
})

it.each(['temporal', 'current'])(
  'waits in a %s join for a table that is repartitioned more often than the stream',
  { timeout: 60_000 },
  async (mode) => {
    const { script, order, setPrice, billed } = await setUp()
    await script.run(`set 'ottla.table.join' = '${mode}';
      create stream billed as select item, price from orders left join prices on item = cast(price as string)`)
    for (const price of [1, 2, 3]) {
      await setPrice('a', price, price * 1000)
      await order(`${price}`, price * 1000)
      await script.caughtUp()
    }
    expect(await billed()).toEqual(['{"PRICE":1}', '{"PRICE":2}', '{"PRICE":3}'])
  },
)

it('fails if a lookup would visit too many rows', { timeout: 60_000 }, async () => {
  const { script, order, setPrice } = await setUp()
  await Promise.all(Array.from({ length: 10_001 }, (_, id) => setPrice(`${id}`, 1, 1000)))
  await order('1', 2000)
  await expect(script.run(JOIN.replace('= id', '= cast(price as string)'))).rejects.toThrow('more than 10000 rows')
})

it.each(['temporal', 'current'])(
  'waits in a %s join for a row that arrives after its record',
  { timeout: 60_000 },
  async (mode) => {
    const { kafka, script, setPrice, billed } = await setUp()
    await setPrice('known', 1, 1000)
    await script.run(`set 'ottla.table.join' = '${mode}'; set 'ottla.join.wait.ms' = '60000';
    create stream billed as ${JOIN}`)
    // Both keys belong to one partition, so the first result shows that the join has reached the second record.
    const item = ['a', 'b', 'c', 'd', 'e'].find(
      (key) => partitionOfKey(Buffer.from(key), 2) === partitionOfKey(Buffer.from('known'), 2),
    )!
    await kafka.producer().sendBatch(
      'orders',
      ['known', item].map((item) => ({ value: JSON.stringify({ item }), timestamp: 2000 })),
    )
    await expect.poll(billed).toEqual(['{"PRICE":1}'])
    await setPrice(item, 2, 2005)
    await script.caughtUp()
    expect(await billed()).toEqual(['{"PRICE":1}', '{"PRICE":2}'])
  },
)

it('reports the records that an inner join of streams omits, once their window closes', async () => {
  const { kafka, script } = await startScript({ orders: 1, payments: 1 })
  const producer = kafka.producer()
  const send = (topic: string, id: string, timestamp: number) =>
    producer.send(topic, { value: JSON.stringify({ id }), timestamp })
  for (const id of ['paid', 'unpaid', 'unpaid']) await send('orders', id, 1000)
  for (const id of ['paid', 'paid', 'stray']) await send('payments', id, 1500)
  for (const time of [9000, 9001]) await Promise.all(['orders', 'payments'].map((topic) => send(topic, 'last', time)))
  await script.run(`create stream orders (id string) with (kafka_topic = 'orders', value_format = 'json');
    create stream payments (id string) with (kafka_topic = 'payments', value_format = 'json');
    create stream settled as select * from orders o
    join payments p within 1 second grace period 0 seconds on o.id = p.id`)
  await expect
    .poll(() => script.problems.map((problem) => /no match in (\w+)/.exec(problem)?.[1]))
    .toEqual(['PAYMENTS', 'PAYMENTS', 'ORDERS'])
})
