import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

interface Order {
  readonly customer: string
}

const orders = topic('orders', { key: string(), value: json<Order>() })
const customers = topic('customers', { key: string(), value: string() })
const named = topic('named', { key: string(), value: string() })

const JOINS: Readonly<Record<string, (builder: StreamsBuilder) => void>> = {
  'a stream and a table': (builder) =>
    builder
      .stream(orders)
      .skipTombstones()
      .selectKey((_id, order) => order.customer)
      .leftJoin(builder.table(customers), (_order, name) => name ?? 'unknown', { name: 'add-name' })
      .to(named),
  'tables by a foreign key': (builder) =>
    builder
      .table(orders)
      .join(
        builder.table(customers),
        (_id, order) => order.customer,
        (_order, name) => name,
      )
      .toStream()
      .to(named),
}

test.each(Object.keys(JOINS))('a join of %s works with different numbers of partitions', async (kind) => {
  const topics = [{ name: 'orders', partitions: 2 }, { name: 'customers', partitions: 5 }, 'named']
  await using server = await startKafka({ topics })
  await using kafka = new Kafka({ brokers: server.brokers })
  const ids = Array.from({ length: 20 }, (_, n) => `c${n}`)
  const producer = kafka.producer()
  await producer.sendBatch(
    customers,
    ids.map((key) => ({ key, value: `name of ${key}` })),
  )
  await producer.sendBatch(
    orders,
    ids.map((customer) => ({ key: `order of ${customer}`, value: { customer } })),
  )

  const builder = new StreamsBuilder()
  JOINS[kind]!(builder)
  const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'joins' })
  const running = streams.run()
  const found = new Set<string | null>()
  for await (const { value } of kafka.consumer({ topics: [named], autoOffsetReset: 'earliest' })) {
    found.add(value)
    if (found.size === ids.length) break
  }
  expect(found).toEqual(new Set(ids.map((id) => `name of ${id}`)))
  await streams.close()
  await running
})

test('says which topics cannot be joined', async () => {
  await using server = await startKafka({
    topics: [{ name: 'orders', partitions: 2 }, { name: 'customers', partitions: 5 }, 'named'],
  })
  await using kafka = new Kafka({ brokers: server.brokers })
  const builder = new StreamsBuilder()
  builder
    .stream(orders)
    .join(builder.table(customers), (_order, name) => name)
    .to(named)
  const running = new KafkaStreams(builder.build(), { kafka, applicationId: 'joins' }).run()
  await expect(running).rejects.toThrow(
    /^joined topics must have the same number of partitions, but "customers" has 5, and "orders" has 2/,
  )
})
