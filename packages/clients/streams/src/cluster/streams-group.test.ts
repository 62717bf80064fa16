import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

test('a changed program keeps its offsets, although a streams group refuses a new topology', async () => {
  await using server = await startKafka({ topics: ['numbers'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const seen: unknown[] = []
  const types: string[] = []
  for (const [at, store] of ['old', 'new', 'new'].entries()) {
    const builder = new StreamsBuilder()
    builder
      .stream('numbers')
      .peek((_key, value) => seen.push(value))
      .toTable({ store })
    await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'app' })
    void streams.run()
    await kafka.producer().send('numbers', { key: 'a', value: String(at) })
    await vi.waitFor(() => expect(seen).toContain(at), { timeout: 30_000 })
    types.push((await kafka.admin().groups.describe('app'))[0]!.type)
  }
  expect(seen).toEqual([0, 1, 2])
  expect(types).toEqual(['streams', 'classic', 'streams'])
})
