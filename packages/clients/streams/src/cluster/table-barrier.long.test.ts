import { bytes, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

it('loads a table while the blocked stream has a backlog larger than the fetch buffer', async () => {
  const partitions = 96
  const server = await startKafka({ topics: ['orders', 'prices'].map((name) => ({ name, partitions })) })
  const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  onTestFinished(() => kafka.close().then(() => server.stop()))
  await using producer = kafka.producer({ compression: 'none' })
  const value = Buffer.alloc(100_000)
  const send = (name: string, partition: number, length: number) =>
    producer.sendBatch(
      name,
      Array.from({ length }, () => ({ partition, key: 'a', value })),
    )
  await send('prices', 0, 100)
  for (let partition = 0; partition < partitions; partition++) await send('orders', partition, 20)

  const builder = new StreamsBuilder()
  const serdes = { key: string(), value: bytes() }
  const prices = builder.table(topic('prices', serdes), { store: 'prices', historyRetentionMs: 1000 })
  let joined = 0
  builder
    .stream(topic('orders', serdes))
    .leftJoin(prices, () => 1)
    .forEach(() => {
      joined++
    })
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'billing' })
  void streams.run()
  await expect.poll(() => joined, { timeout: 90_000 }).toBe(20 * partitions)
}, 180_000)
