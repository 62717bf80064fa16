import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

const names = topic('names', { key: string(), value: string() })
const towns = topic('towns', { key: string(), value: string() })
const counts = topic('counts', { key: string(), value: json<number>() })

test('joined tables are counted by another key, even after a value has changed', async () => {
  const topics = [{ name: 'names', partitions: 3 }, { name: 'towns', partitions: 3 }, 'counts']
  await using server = await startKafka({ topics })
  await using kafka = new Kafka({ brokers: server.brokers })
  const ids = Array.from({ length: 20 }, (_, n) => `c${n}`)
  const producer = kafka.producer()
  await producer.sendBatch(
    names,
    ids.map((key) => ({ key, value: `name of ${key}` })),
  )
  await producer.sendBatch(
    towns,
    ids.map((key, n) => ({ key, value: n % 2 === 0 ? 'Rome' : 'Oslo' })),
  )
  await producer.send(towns, { key: 'c0', value: 'Oslo' })

  const builder = new StreamsBuilder({ value: string() })
  builder
    .table(towns)
    .join(builder.table(names), (town, name) => `${town},${name}`)
    .groupBy((_id, person) => [person.split(',')[0]!, person], { name: 'town' })
    .count({ store: 'people' })
    .toStream()
    .to(counts)
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'tables' })
  const running = streams.run()
  const found = new Map<string, number>()
  for await (const { key, value } of kafka.consumer({ topics: [counts], autoOffsetReset: 'earliest' })) {
    found.set(key!, value!)
    if (found.get('Oslo') === 11 && found.get('Rome') === 9) break
  }
  expect(found.size).toBe(2)
  await streams.close()
  await running
})
