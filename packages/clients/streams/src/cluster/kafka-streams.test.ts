import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

interface Order {
  readonly region: string
}

const orders = topic('orders', { key: string(), value: json<Order>() })
const counts = topic('counts', { key: string(), value: json<number>() })

function countByRegion() {
  const builder = new StreamsBuilder()
  builder
    .stream(orders)
    .groupBy((_id, order) => order.region, { name: 'region' })
    .count({ store: 'orders-by-region' })
    .toStream()
    .to(counts)
  return builder.build()
}

async function readCounts(kafka: Kafka, total: number): Promise<Map<string, number[]>> {
  const found = new Map<string, number[]>()
  let left = total
  const options = { topics: [counts], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' } as const
  for await (const { key, value } of kafka.consumer(options)) {
    found.set(key!, [...(found.get(key!) ?? []), value!])
    if (--left === 0) break
  }
  return found
}

test.each(['at_least_once', 'exactly_once_v2'] as const)(
  'counts %s, and continues after a restart with two processes',
  async (processingGuarantee) => {
    await using server = await startKafka({ topics: [{ name: 'orders', partitions: 3 }, 'counts'] })
    await using kafka = new Kafka({ brokers: server.brokers })
    const producer = kafka.producer()
    const order = (n: number) => ({ key: `${n}`, value: { region: n % 2 === 0 ? 'EU' : 'US' } })
    const options = {
      applicationId: 'sales',
      processingGuarantee,
      repartitionPurgeIntervalMs: 0,
      statestoreCacheMaxBytes: 0,
    }
    await producer.sendBatch(
      orders,
      Array.from({ length: 100 }, (_, n) => order(n)),
    )

    const first = new KafkaStreams(countByRegion(), { kafka, ...options })
    const running = first.run()
    const upTo = (end: number) => Array.from({ length: end }, (_, n) => n + 1)
    const wanted = (end: number) =>
      new Map([
        ['EU', upTo(end)],
        ['US', upTo(end)],
      ])
    expect(await readCounts(kafka, 100)).toEqual(wanted(50))
    const store = first.store<string, number>('orders-by-region')
    expect(new Map(Array.from(store.all(), ({ key, value }) => [key, value]))).toEqual(
      new Map([
        ['EU', 50],
        ['US', 50],
      ]),
    )
    await first.close()
    await running
    const repartition = 'sales-region-repartition'
    await vi.waitFor(
      async () => {
        const { offsets } = kafka.admin()
        expect(await offsets.list(repartition, 'start')).toEqual(await offsets.list(repartition, 'end'))
      },
      { timeout: 30_000 },
    )

    const both = [1, 2].map(() => new KafkaStreams(countByRegion(), { kafka, ...options }))
    const ends = both.map((one) => one.run())
    await producer.sendBatch(
      orders,
      Array.from({ length: 100 }, (_, n) => order(n)),
    )
    await vi.waitFor(async () => expect(await readCounts(kafka, 200)).toEqual(wanted(100)), { timeout: 30_000 })
    await Promise.all(both.map((one) => one.close()))
    await Promise.all(ends)
  },
  60_000,
)

test('slow steps yield to the event loop', async () => {
  await using server = await startKafka({ topics: [{ name: 'orders', partitions: 1 }] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.producer().sendBatch(orders, Array(12).fill({ key: 'a', value: { region: 'EU' } }))
  let count = 0
  let countAtTurn = 0
  const builder = new StreamsBuilder()
  builder.stream(orders).forEach(() => {
    if (count++ === 0) setImmediate(() => (countAtTurn = count))
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30)
  })
  const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'slow' })
  const running = streams.run()
  await vi.waitFor(() => expect(count).toBe(12), { timeout: 30_000 })
  await streams.close()
  await running
  expect(countAtTurn).toBeLessThan(12)
})

test('commits the same offset again if its topic was recreated', async () => {
  await using server = await startKafka()
  await using kafka = new Kafka({ brokers: server.brokers })
  const { topics, groups } = kafka.admin()
  const builder = new StreamsBuilder()
  builder.stream(orders).forEach(() => {})
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'again', commitIntervalMs: 50 })
  const committed = (offsets: number[]): Promise<void> =>
    vi.waitFor(async () => expect((await groups.committed('again')).map(({ offset }) => offset)).toEqual(offsets), {
      timeout: 30_000,
    })
  for (let round = 0; round < 2; round++) {
    await topics.create({ name: 'orders', partitions: 1 })
    await kafka.producer().send(orders, { key: 'a', value: { region: 'EU' } })
    if (round === 0) void streams.run()
    await committed([1])
    await topics.delete(['orders'])
    await committed([])
  }
}, 60_000)
