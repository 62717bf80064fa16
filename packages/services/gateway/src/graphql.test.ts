import { json, Kafka, string, topic } from '@ottla/client'
import { avro } from '@ottla/schema/serdes'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type SubscriptionError, Subscriptions, type TopicEvent } from './graphql.ts'

const WAIT = { timeout: 60_000, interval: 5 }
const numbers = topic('numbers', { key: string(), value: json<number>() })

async function start(partitions = 1) {
  const cluster = await startKafka({ registry: true, topics: [{ name: 'numbers', partitions }] })
  const kafka = new Kafka({ brokers: cluster.brokers, registry: cluster.registryUrl, logger: 'error' })
  const subscriptions = new Subscriptions(kafka)
  onTestFinished(async () => {
    subscriptions.close()
    await kafka.close()
    await cluster.stop()
  })
  const producer = kafka.producer()
  const send = (...values: number[]): Promise<unknown> =>
    producer.sendBatch(
      numbers,
      values.map((value) => ({ value, partition: value % partitions })),
    )
  return { kafka, producer, subscriptions, send }
}

async function take<K, V>(events: AsyncIterable<TopicEvent<K, V>>, count: number): Promise<TopicEvent<K, V>[]> {
  const taken: TopicEvent<K, V>[] = []
  for await (const event of events) {
    if (taken.push(event) === count) break
  }
  return taken
}

it('filters, and resumes from a cursor on another server without gaps or duplicates', async () => {
  const { kafka, subscriptions, send } = await start(3)
  await send(1, 2, 3, 4, 5, 6, 7, 8, 9)
  const filter = async ({ value }: TopicEvent<string, number>): Promise<boolean> => value! % 2 === 1
  const first = await take(subscriptions.subscribe(numbers, { from: 'earliest', filter }), 3)
  await send(10, 11)
  using other = new Subscriptions(kafka)
  const rest = await take(other.subscribe(numbers, { after: first.at(-1)!.cursor, filter }), 3)
  expect([...first, ...rest].map(({ value }) => value!).sort((a, b) => a - b)).toEqual([1, 3, 5, 7, 9, 11])
  expect([subscriptions.size, other.size]).toEqual([0, 0])
})

it('shares one consumer among subscribers, and starts none before the first next()', async () => {
  const { kafka, subscriptions, send } = await start()
  const consumer = vi.spyOn(kafka, 'consumer')
  subscriptions.subscribe(numbers)
  const slow = subscriptions.subscribe(numbers)
  const firstOfSlow = slow.next()
  const all = Array.from({ length: 100 }, () => take(subscriptions.subscribe(numbers), 3))
  await vi.waitUntil(() => subscriptions.size === 101, WAIT)
  await send(1, 2, 3)
  for (const events of await Promise.all(all)) expect(events.map(({ value }) => value)).toEqual([1, 2, 3])
  expect([await firstOfSlow, await slow.next()]).toMatchObject([{ value: { value: 1 } }, { value: { value: 2 } }])
  expect([consumer.mock.calls.length, subscriptions.size]).toEqual([1, 1])
})

it('return() ends a pending next(), even during startup, and close() ends all subscriptions', async () => {
  const { subscriptions } = await start()
  for (const size of [0, 1]) {
    const events = subscriptions.subscribe(numbers)
    const next = events.next()
    if (size > 0) await vi.waitUntil(() => subscriptions.size === size, WAIT)
    await events.return!()
    expect([await next, subscriptions.size]).toEqual([{ done: true, value: undefined }, 0])
  }
  const next = subscriptions.subscribe(numbers).next()
  await vi.waitUntil(() => subscriptions.size === 1, WAIT)
  subscriptions.close()
  await expect(next).rejects.toMatchObject({ extensions: { code: 'UNAVAILABLE' } })
})

it('reads schemas, large numbers and headers, and skips a record that it cannot read only on request', async () => {
  const { subscriptions, producer } = await start()
  const typed = topic('numbers', {
    value: avro({ type: 'record', name: 'N', fields: [{ name: 'n', type: 'long' }] }, { exactNumbers: true }),
  })
  const headers = { text: Buffer.from('ä'), many: [Buffer.of(0xff), null] }
  await producer.send('numbers', { value: 'no Avro' })
  await producer.send(typed, { value: { n: 9_007_199_254_740_993n } as never, headers })
  const failure = await subscriptions
    .subscribe(typed, { from: 'earliest' })
    .next()
    .catch((error: unknown) => error)
  expect(failure).toMatchObject({ code: 'GAP' })
  const after = (failure as { extensions: { cursor: string } }).extensions.cursor
  expect(await take(subscriptions.subscribe(typed, { after }), 1)).toMatchObject([{ offset: 1 }])
  const events = await take(subscriptions.subscribe(typed, { from: 'earliest', skipBadRecords: true }), 1)
  expect(events).toMatchObject([{ offset: 1, key: null, value: { n: 9_007_199_254_740_993n }, headers }])
})

it('reports deleted records, a forged cursor, a missing topic and a filter that throws', async () => {
  const { kafka, subscriptions, send } = await start()
  await send(1, 2, 3)
  const [first] = await take(subscriptions.subscribe(numbers, { from: 'earliest' }), 1)
  await kafka.admin().topics.deleteRecords([{ topic: 'numbers', partition: 0, offset: 2 }])
  const failureOf = (options: object, of = numbers): Promise<{ extensions: { code: string; cursor: string } }> =>
    subscriptions
      .subscribe(of, options)
      .next()
      .catch((error: unknown) => error) as never
  const { extensions: gap } = await failureOf({ after: first!.cursor })
  expect(gap.code).toBe('GAP')
  expect(await take(subscriptions.subscribe(numbers, { after: gap.cursor }), 1)).toMatchObject([{ value: 3 }])
  for (const after of ['x', first!.cursor.replace(/\d+$/, '99'), first!.cursor.replace('numbers', 'secrets')]) {
    expect((await failureOf({ after })).extensions.code).toBe('BAD_CURSOR')
  }
  expect((await failureOf({}, { ...numbers, name: 'missing' })).extensions.code).toBe('REFUSED')
  expect(await failureOf({ from: 'earliest', filter: () => Promise.reject(new Error('no')) })).toEqual(new Error('no'))
  expect(subscriptions.size).toBe(0)
})

it.each([1, 65])('reports an oversized record as a gap, and resumes after it, with %i partitions', async (count) => {
  const { kafka, subscriptions } = await start(count)
  const texts = topic('numbers', { key: string(), value: string() })
  const producer = kafka.producer({ compression: 'gzip' })
  for (const value of ['x'.repeat(17_000_000), 'last']) await producer.send(texts, { value, partition: 0 })
  const gap = await take(subscriptions.subscribe(texts, { from: 'earliest' }), 1).catch((error: unknown) => error)
  expect(gap).toMatchObject({ extensions: { code: 'GAP' } })
  const after = (gap as SubscriptionError).extensions.cursor
  expect(await take(subscriptions.subscribe(texts, { after }), 1)).toMatchObject([{ value: 'last' }])
})
