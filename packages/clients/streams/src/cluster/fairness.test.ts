import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

it('shares a limited budget among the tasks', async () => {
  await using server = await startKafka({ topics: [{ name: 'events', partitions: 2 }] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const records = Array.from({ length: 1000 }, (_, index) => ({
    partition: index % 2,
    key: `${index % 2}`,
    value: '1',
  }))
  await kafka.producer().sendBatch('events', records)
  const keys: string[] = []
  let isSpent = false
  const builder = new StreamsBuilder()
  // The budget is one record for each pass over the tasks.
  builder.stream('events').forEach((key) => {
    keys.push(key)
    isSpent = true
    queueMicrotask(() => (isSpent = false))
  })
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'fair', mayProcess: () => !isSpent })
  void streams.run()
  await expect.poll(() => keys.length, { timeout: 30_000 }).toBe(1000)
  expect(keys.join('')).toContain('01'.repeat(10))
})
