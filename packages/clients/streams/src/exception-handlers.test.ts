import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from './index.ts'
import { TopologyTestDriver } from './testing.ts'

const text = topic('numbers', { key: string(), value: string() })
const numbers = topic('numbers', { key: string(), value: json<number>() })
const roots = topic('roots', { key: string(), value: json<number>() })
const failed = topic('failed', { key: string(), value: string() })

function rootOf(value: number): number {
  if (value < 0) throw new RangeError(`${value} is negative`)
  return Math.sqrt(value)
}

function topology(work: (value: number) => number | Promise<number>) {
  const builder = new StreamsBuilder()
  builder.stream(numbers).skipTombstones().mapValues(work, { name: 'root' }).to(roots)
  return builder.build()
}

const works = [
  ['a function', rootOf],
  ['an async function', (value: number) => new Promise((resolve) => setImmediate(resolve)).then(() => rootOf(value))],
] as const

test.each(works)('skips bad records of %s, and writes them to the dead letter topic', async (_name, work) => {
  const driver = new TopologyTestDriver(topology(work), {
    deserializationExceptionHandler: 'continue',
    processingExceptionHandler: ({ cause }) => (cause instanceof RangeError ? 'continue' : 'fail'),
    errorsDeadLetterQueueTopicName: 'failed',
  })
  const input = driver.createInputTopic(text)
  await input.pipeInput('a', '4', { timestamp: 1 })
  await input.pipeInput('b', '-1', { timestamp: 2, headers: { from: Buffer.from('shop') } })
  await input.pipeInput('c', '{', { timestamp: 3 })
  await input.pipeInput('d', '9', { timestamp: 4 })

  expect(await driver.createOutputTopic(roots).readKeyValuesToList()).toEqual([
    ['a', 2],
    ['d', 3],
  ])
  const [negative, broken] = await driver.createOutputTopic(failed).readRecordsToList()
  expect(negative).toMatchObject({ key: 'b', value: '-1' })
  const headers = Object.fromEntries(Object.entries(negative!.headers).map(([name, value]) => [name, String(value)]))
  expect(headers).toEqual({
    from: 'shop',
    '__dlq.errors.group': 'test',
    '__dlq.errors.timestamp': '2',
    '__streams.errors.exception': 'RangeError',
    '__streams.errors.message': '-1 is negative',
    '__streams.errors.stacktrace': expect.stringContaining('rootOf') as string,
    '__streams.errors.topic': 'numbers',
    '__streams.errors.partition': '0',
    '__streams.errors.offset': '1',
  })
  expect(broken).toMatchObject({ key: 'c', value: '{' })
  expect(driver.droppedRecords).toBe(2)
})

test('with at-least-once, skips output that the broker refuses', async () => {
  await using server = await startKafka({ topics: ['numbers', 'failed'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.admin().topics.create({ name: 'roots', partitions: 1, configs: { 'max.message.bytes': '2000' } })
  const values: (string | null)[] = []
  const builder = new StreamsBuilder()
  builder
    .stream(numbers)
    .skipTombstones()
    .mapValues((value) => 'x'.repeat(value))
    .to(topic('roots', { key: string(), value: string() }))
  builder.stream(failed).forEach((_key, value) => values.push(value))
  await using streams = new KafkaStreams(builder.build(), {
    kafka,
    applicationId: 'sizes',
    processingGuarantee: 'at_least_once',
    commitIntervalMs: 100,
    productionExceptionHandler: 'continue',
    errorsDeadLetterQueueTopicName: 'failed',
  })
  const running = streams.run()
  await kafka.producer().sendBatch(
    numbers,
    [1, 5000, 2].map((value) => ({ value })),
  )
  await vi.waitFor(() => expect(values).toEqual(['5000']), { timeout: 30_000 })
  expect(streams.metrics()).toMatchObject({ droppedRecords: 1 })
  await streams.close()
  await running
  const lengths: number[] = []
  for await (const { value } of kafka.consumer({ topics: ['roots'], autoOffsetReset: 'earliest' })) {
    if (lengths.push(value!.length) === 2) break
  }
  expect(lengths).toEqual([1, 2])
}, 60_000)

test('shortens a long error in the headers of a dead letter', async () => {
  const work = (): never => {
    throw new Error('x'.repeat(1_000_000))
  }
  const driver = new TopologyTestDriver(topology(work), {
    processingExceptionHandler: 'continue',
    errorsDeadLetterQueueTopicName: 'failed',
  })
  await driver.createInputTopic(text).pipeInput('a', '4')
  const [letter] = await driver.createOutputTopic(failed).readRecordsToList()
  expect(Object.values(letter!.headers).map(String).join('').length).toBeLessThan(10_000)
})
