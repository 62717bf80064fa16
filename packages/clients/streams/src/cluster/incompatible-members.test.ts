import type { Logger } from '@ottla/base'
import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

const input = topic('input', { key: string(), value: json<number>() })

test('an application waits for members with another assignor, and says so once', async () => {
  await using server = await startKafka({ topics: ['input'] })
  const messages: string[] = []
  const logger: Logger = {
    enabled: () => true,
    log: (_level, message) => void messages.push(message),
    child: () => logger,
  }
  await using kafka = new Kafka({ brokers: server.brokers, logger })
  const old = kafka.consumer({ groupId: 'sums', topics: [input], partitionAssignors: ['range'] })
  const reading = old.run({ eachRecord: () => {} })
  await vi.waitFor(() => expect(old.assignment).toHaveLength(1))

  const values: unknown[] = []
  const builder = new StreamsBuilder()
  builder.stream(input).forEach((_key, value) => values.push(value))
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'sums' })
  const running = streams.run()
  const waits = () => messages.filter((message) => message.includes('incompatible members'))
  await vi.waitFor(() => expect(waits()).toHaveLength(1))
  expect(await kafka.health()).toMatchObject({ status: 'up', streams: [{ state: 'waiting' }] })
  await kafka.producer().send(input, { key: 'a', value: 7 })
  await old.close()
  await reading
  await vi.waitFor(() => expect(values).toEqual([7]), { timeout: 20_000 })
  expect(waits()).toHaveLength(1)
  await streams.close()
  await running
}, 60_000)
