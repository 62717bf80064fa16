import { Kafka } from '@ottla/client'
import { expect, it, vi } from 'vitest'
import { startKafka } from './start-kafka.ts'

it('each broker reports consumer lag for the partitions that it leads', async () => {
  await using cluster = await startKafka({ brokers: 3, topics: [{ name: 'orders', partitions: 3 }] })
  const brokers = [1, 2, 3].map((id) => cluster.broker(id))
  const kafka = new Kafka({ brokers: cluster.brokers })
  const partitions = [0, 1, 2]
  const producer = kafka.producer()
  for (const partition of partitions) {
    for (const value of ['read', 'not read']) await producer.send('orders', { value, partition, timestamp: 1000 })
  }
  const places = partitions.map((partition) => ({ topic: 'orders', partition, offset: 1 }))
  await kafka.admin().groups.commit('billing', places)
  const lags = (): string[] =>
    brokers.flatMap(({ metrics }) =>
      [...metrics.samples()]
        .filter(({ id }) => id.type === 'consumergroup' && id.name === 'lag')
        .map(({ id, value }) => `${id.tags!['consumergroup']} ${id.tags!['partition']}: ${value}`),
    )
  await vi.waitFor(() => expect(new Set(lags())).toEqual(new Set(['billing 0: 1', 'billing 1: 1', 'billing 2: 1'])), {
    timeout: 60_000,
    interval: 100,
  })
  const times = brokers.flatMap(({ metrics }) => [...metrics.samples()].filter(({ id }) => id.name === 'lag_seconds'))
  expect(times).toHaveLength(3)
  for (const { value } of times) expect(value).toBeGreaterThan(1_000_000)
  await kafka.close()
})

it('peeking at the oldest unread batch leaves its buffer with the log', async () => {
  await using cluster = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  const producer = kafka.producer()
  // The log keeps such a large batch in the memory of its request.
  const send = (letter: string): Promise<unknown> =>
    producer.send('orders', { value: letter.repeat(200_000), partition: 0 })
  await send('a')
  await kafka.admin().groups.commit('billing', [{ topic: 'orders', partition: 0, offset: 0 }])
  const hasLag = (): boolean => [...cluster.broker(1).metrics.samples()].some(({ id }) => id.name === 'lag_seconds')
  await vi.waitFor(() => expect(hasLag()).toBe(true), { timeout: 60_000, interval: 20 })
  await send('b')
  const letters: string[] = []
  for await (const { value } of kafka.consumer({ groupId: 'billing', topics: ['orders'] })) {
    if (letters.push(String(value).slice(-1)) === 2) break
  }
  expect(letters).toEqual(['a', 'b'])
})
