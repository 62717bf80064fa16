import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

interface Order {
  readonly customer: string
}

const orders = topic('orders', { key: string(), value: json<Order>() })
const customers = topic('customers', { key: string(), value: string() })
const named = topic('named', { key: string(), value: string() })

test('streams join a global table by any value, even after it has changed', async () => {
  const topics = [{ name: 'orders', partitions: 2 }, { name: 'customers', partitions: 5 }, 'named']
  await using server = await startKafka({ topics })
  await using kafka = new Kafka({ brokers: server.brokers })
  const ids = Array.from({ length: 20 }, (_, n) => `c${n}`)
  const producer = kafka.producer()
  await producer.sendBatch(
    customers,
    ids.map((key) => ({ key, value: `name of ${key}` })),
  )
  const order = (customer: string) => ({ key: `order of ${customer}`, value: { customer } })
  await producer.sendBatch(orders, ids.map(order))

  const builder = new StreamsBuilder()
  const table = builder.globalTable(customers, { store: 'names' })
  const customerOf = (_id: string, { customer }: Order): string => customer
  builder
    .stream(orders)
    .join(table, customerOf, (_order, name) => name)
    .to(named)
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'global-join' })
  const running = streams.run()
  const found = new Set<string | null>()
  const names = streams.store<string, string>('names')
  for await (const { value } of kafka.consumer({ topics: [named], autoOffsetReset: 'earliest' })) {
    found.add(value)
    if (value === 'name of new') break
    if (found.size < ids.length) continue
    await producer.send(customers, { key: 'new', value: 'name of new' })
    await vi.waitFor(() => expect(names.get('new')).toBe('name of new'), { timeout: 30_000 })
    await producer.send(orders, order('new'))
  }
  expect(found).toEqual(new Set([...ids, 'new'].map((id) => `name of ${id}`)))
  await streams.close()
  await running
})
