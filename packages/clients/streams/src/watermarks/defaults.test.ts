import { json, string, topic } from '@ottla/client'
import { expect, it } from 'vitest'
import { orders, prices, range, setUp, WAIT } from '../cluster/cluster.test-support.ts'
import { JoinWindows, TimeWindows, untilWindowCloses } from '../index.ts'

const BEGIN = Math.floor(Date.now() / 3_600_000 - 24) * 3_600_000

it.for([10_000, undefined])('counts a whole backlog in its windows, with graceMs %s', async (graceMs) => {
  const { producer, builder, start } = await setUp()
  await producer.sendBatch(
    orders,
    range(6000).map((n) => ({ key: `${n}`, value: n % 4, timestamp: BEGIN + n * 13_000 })),
  )
  const counts = new Map<string, number | null>()
  builder
    .stream(orders)
    .groupBy((_id, region) => `${region}`)
    .windowedBy(new TimeWindows({ sizeMs: 60_000, ...(graceMs && { graceMs }) }))
    .count()
    .toStream()
    .forEach(({ key, window }, count) => counts.set(`${key}@${window.start}`, count))
  await start().caughtUp()
  expect([...counts.values()].reduce((sum, count) => sum! + count!)).toBe(6000)
})

it('commits no times for a topology in which time plays no part', async () => {
  const { kafka, producer, builder, start } = await setUp(1)
  builder.stream(orders).groupByKey().count({ store: 'counts' })
  await producer.send(orders, { key: 'a', value: 1 })
  const { streams } = start()
  await expect.poll(() => streams.store('counts').get('a'), WAIT).toBe(1)
  await streams.close()
  expect(await kafka.admin().groups.committed('app')).toMatchObject([{ offset: 1, metadata: '' }])
})

it.for([
  [undefined, [2]],
  ['read_uncommitted', [1, 2]],
] as const)('with isolationLevel %s, reads %j', async ([isolationLevel, expected]) => {
  const { kafka, builder, start } = await setUp(1)
  const billing = kafka.producer({ transactionalId: 'billing' })
  const aborted = await billing.beginTransaction()
  await aborted.send(orders, { key: 'a', value: 1 })
  await aborted.abort()
  await billing.transact((transaction) => transaction.send(orders, { key: 'a', value: 2 }))
  const values: unknown[] = []
  builder.stream(orders).forEach((_key, value) => values.push(value))
  start(isolationLevel && { isolationLevel, processingGuarantee: 'at_least_once' })
  await expect.poll(() => values.at(-1), WAIT).toBe(2)
  expect(values).toEqual(expected)
})

it('without graceMs, accepts ordinary disorder, and stops rather than lose a later record', async () => {
  const { producer, builder, start } = await setUp(1)
  const finals: unknown[] = []
  builder
    .stream(orders)
    .groupByKey()
    .windowedBy(new TimeWindows({ sizeMs: 10 }))
    .emitStrategy('onWindowClose')
    .count()
    .toStream()
    .forEach((_key, count) => finals.push(count))
  const { error, caughtUp } = start()
  for (const time of [1, 15, 2]) {
    await producer.send(orders, { key: 'a', value: 1, timestamp: BEGIN + time })
    await caughtUp()
  }
  await expect.poll(() => finals, WAIT).toEqual([2])
  await producer.send(orders, { key: 'a', value: 1, timestamp: BEGIN + 3 })
  expect(await error).toMatchObject({ origin: { offset: 3 }, cause: { code: 'LATE_RECORD' } })
})

it('joins streams that are slightly out of order, without graceMs', async () => {
  const { producer, builder, start } = await setUp(1)
  const at = (time: number) => ({ key: `${time}`, value: time, timestamp: BEGIN + time })
  await producer.sendBatch(orders, [1, 2].map(at))
  await producer.sendBatch(prices, [2, 1].map(at))
  const joined: unknown[] = []
  builder
    .stream(orders)
    .join(builder.stream(prices), (order) => order, new JoinWindows({ beforeMs: 0, afterMs: 1000 }))
    .forEach((_key, value) => joined.push(value))
  await start().caughtUp()
  expect(new Set(joined)).toEqual(new Set([1, 2]))
})

it('stops rather than drop a record that a processor has moved back in time', async () => {
  const { producer, builder, start } = await setUp(1)
  builder
    .stream(orders)
    .process<string, number>((context) => (record) => context.forward({ key: 'a', value: 1, timestamp: record.value! }))
    .groupByKey()
    .windowedBy(new TimeWindows({ sizeMs: 10, graceMs: 10 }))
    .count()
  const { streams, error } = start()
  await producer.sendBatch(orders, [{ value: BEGIN }, { value: BEGIN }])
  await streams.caughtUp(AbortSignal.timeout(WAIT.timeout), 'watermarks')
  await producer.send(orders, { value: BEGIN })
  expect(await error).toMatchObject({ message: expect.stringContaining('use a `timestampExtractor`') as string })
})

it.for(['as it is', 'rekeyed', 'with a rekeyed table'])(
  'replays the join of a stream %s as it ran live',
  async (how) => {
    const { producer, builder, start } = await setUp()
    const keys = range(9).map((n) => `k${n}`)
    const at = (time: number, value: number | null) => keys.map((key) => ({ key, value, timestamp: BEGIN + time }))
    // Compaction has left only an update of this row, which is newer than its order.
    await producer.sendBatch(prices, [...at(10, 1), ...at(30, 2), ...at(50, null), { key: 'compacted', value: 7 }])
    const first = ['compacted', 'unknown'].map((key) => ({ key, value: 0, timestamp: BEGIN }))
    await producer.sendBatch(orders, [...first, ...at(20, 0), ...at(40, 0), ...at(60, 0)])
    const stream = how === 'rekeyed' ? builder.stream(orders).selectKey((key) => key) : builder.stream(orders)
    const table =
      how === 'with a rekeyed table'
        ? builder
            .stream(prices)
            .selectKey((key) => key)
            .toTable()
        : builder.table(prices)
    const joined: Record<string, unknown[]> = {}
    stream.leftJoin(table, (_order, price) => price).forEach((key, price) => (joined[key] ??= []).push(price))
    await start().caughtUp()
    expect(joined).toEqual({
      compacted: [7],
      unknown: [null],
      ...Object.fromEntries(keys.map((key) => [key, [1, 2, null]])),
    })
  },
)

it('waits for a global table that is still being loaded', async () => {
  const { kafka, producer, builder, start } = await setUp(1)
  const loaded = Promise.withResolvers<void>()
  // Reading the topic is slow, but reading the store is not.
  const deserialize = (bytes: Buffer, context: { topic: string }) =>
    context.topic === 'prices' ? loaded.promise.then(() => Number(bytes)) : Number(bytes)
  const value = { ...json<number>(), deserialize }
  const joined: unknown[] = []
  builder
    .stream(orders)
    .leftJoin(
      builder.globalTable(topic('prices', { key: string(), value })),
      (key) => key,
      (_order, price) => price,
    )
    .forEach((_key, price) => joined.push(price))
  start()
  await producer.send(orders, { key: 'a', value: 0 })
  await expect.poll(() => joined, WAIT).toEqual([null])
  await kafka.producer({ transactionalId: 'loader' }).transact((load) => load.send(prices, { key: 'a', value: 5 }))
  await expect
    .poll(() => kafka.admin().offsets.list(['prices'], 'end', { isolation: 'committed' }))
    .toMatchObject([{ offset: 2 }])
  await producer.send(orders, { key: 'a', value: 0 })
  setTimeout(loaded.resolve, 300)
  await expect.poll(() => joined, WAIT).toEqual([null, 5])
})

it('releases the records of gracePeriodMs when the watermark passes, even in a task without newer ones', async () => {
  const { producer, builder, start } = await setUp(2)
  const joined: unknown[] = []
  const table = builder.table(prices, { store: 'prices', historyRetentionMs: 60_000 })
  builder
    .stream(orders)
    .leftJoin(table, (_order, price) => price, { name: 'priced', gracePeriodMs: 100 })
    .forEach((_key, price) => joined.push(price))
  const { caughtUp } = start({ watermarks: { idleTimeoutMs: 300 } })
  await producer.send(orders, { partition: 0, key: 'a', value: 0, timestamp: BEGIN + 10 })
  await caughtUp()
  await producer.send(prices, { partition: 0, key: 'a', value: 5, timestamp: BEGIN })
  await producer.send(orders, { partition: 1, key: 'b', value: 0, timestamp: BEGIN + 500 })
  await expect.poll(() => joined, WAIT).toEqual([5])
})

it('keeps the windows of stream time, and does not fill the suppress buffer with a backlog', async () => {
  const { producer, builder, start } = await setUp(1)
  const finals: unknown[] = []
  builder
    .stream(orders)
    .groupByKey()
    .windowedBy(new TimeWindows({ sizeMs: 10, graceMs: 0 }))
    .count({ store: 'counts', caching: false })
    .suppress(untilWindowCloses({ maxRecords: 2 }))
    .toStream()
    .forEach((_key, count) => finals.push(count))
  const send = (times: number[]) =>
    producer.sendBatch(
      orders,
      times.map((time) => ({ key: 'a', value: 1, timestamp: BEGIN + time })),
    )
  await send([1, 2, 3, 15])
  const old = start({ watermarks: false }).streams
  await expect.poll(() => finals, WAIT).toEqual([3])
  await old.close()
  await send([4, 16, 25, 35, 45, 55])
  const { streams } = start()
  await expect.poll(() => finals, WAIT).toEqual([3, 2, 1, 1, 1])
  expect(streams.metrics().lateRecords).toBe(1)
})
