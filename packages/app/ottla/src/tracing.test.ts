import { context, propagation, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import { CompositePropagator, W3CBaggagePropagator, W3CTraceContextPropagator } from '@opentelemetry/core'
import { InMemorySpanExporter, type ReadableSpan, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { inTraceOf, Kafka, type Serde, string, topic } from './client.ts'
import { Kafka as KafkaJs, logLevel } from './kafkajs.ts'
import { KafkaStreams, StreamsBuilder } from './streams.ts'
import { type RunningKafka, startKafka } from './testing.ts'

const WAIT = { timeout: 50_000, interval: 10 }
const START = { autoOffsetReset: 'earliest' } as const
const exporter = new InMemorySpanExporter()
let server: RunningKafka
let kafka: Kafka

beforeAll(async () => {
  server = await startKafka()
  kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
})
afterAll(async () => {
  await kafka.close()
  await server.stop()
})
// The SDK starts after the import, and after the client.
beforeEach(() => {
  const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()]
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }))
  context.setGlobalContextManager(new AsyncLocalStorageContextManager())
  propagation.setGlobalPropagator(new CompositePropagator({ propagators }))
})
afterEach(() => {
  for (const api of [trace, context, propagation]) api.disable()
  exporter.reset()
})

function inSpan<T>(name: string, run: () => Promise<T>): Promise<T> {
  return trace.getTracer('test').startActiveSpan(name, (span) => run().finally(() => span.end()))
}

const named = (name: string): ReadableSpan[] => exporter.getFinishedSpans().filter((span) => span.name === name)

/** The names from the root of the trace to each span with this name. */
function paths(name: string): string[] {
  const pathOf = (span: ReadableSpan): string => {
    const parent = exporter
      .getFinishedSpans()
      .find((one) => one.spanContext().spanId === span.parentSpanContext?.spanId)
    return parent === undefined ? span.name : `${pathOf(parent)} > ${span.name}`
  }
  return named(name).map(pathOf)
}

it('keeps one trace across a retry topic, the dead letter topic and a redrive', async () => {
  await inSpan('request', () => kafka.producer().send('a', { key: 'k', value: 'v' }))
  const retry = { delaysMs: [1], deadLetterTopic: 'a.dead' }
  await using consumer = kafka.consumer({ groupId: 'g', topics: ['a'], retry, ...START })
  void inSpan('start', () =>
    consumer.run(async ({ attempt }) => {
      if (attempt < 3) throw new RangeError('no')
      await inSpan('work', async () => {})
    }),
  )
  await expect.poll(() => paths('send a.dead'), WAIT).toHaveLength(1)
  await kafka.admin().deadLetters.redrive('a.dead')
  await expect
    .poll(() => paths('work'), WAIT)
    .toEqual(['request > send a > process a > send g.retry.1 > process a > send a.dead > process a > work'])
  const common = {
    'messaging.system': 'kafka',
    'messaging.destination.name': 'a',
    'messaging.destination.partition.id': '0',
    'messaging.kafka.offset': 0,
    'messaging.kafka.message.key': 'k',
  }
  expect(named('send a')).toMatchObject([
    { kind: SpanKind.PRODUCER, attributes: { ...common, 'messaging.operation.type': 'send' } },
  ])
  expect(named('process a')[0]).toMatchObject({
    kind: SpanKind.CONSUMER,
    status: { code: SpanStatusCode.ERROR },
    attributes: { ...common, 'messaging.consumer.group.name': 'g', 'error.type': 'RangeError' },
  })
})

it('traces loops, batches and share groups', async () => {
  await inSpan('request', () => kafka.producer().sendBatch('b', [{ value: '1' }, { value: '2' }]))
  await using loop = kafka.consumer({ topics: ['b'], ...START })
  for await (const record of loop) {
    await inTraceOf(record, () => inSpan('loop', async () => {}))
    break
  }
  expect(paths('loop')).toEqual(['request > send b > process b > loop'])

  await using batches = kafka.consumer({ topics: ['b'], ...START })
  await batches.run({ eachBatch: () => batches.stop() })
  const { links, attributes } = named('process b').at(-1)!
  expect(links.map((link) => link.context.spanId)).toEqual(named('send b').map((span) => span.spanContext().spanId))
  expect(attributes['messaging.batch.message_count']).toBe(2)

  await kafka
    .admin()
    .configs.change({ type: 'group', name: 'queue' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  await using shared = kafka.shareConsumer({ groupId: 'queue', topics: ['b'] })
  void shared.run(() => inSpan('job', async () => {}))
  await expect.poll(() => paths('job'), WAIT).toEqual(Array(2).fill('request > send b > process b > job'))
})

it('keeps each trace through async steps and the repartition topic of Streams', async () => {
  await server.createTopics({ name: 'in', partitions: 1 }, { name: 'out', partitions: 1 })
  for (const name of ['one', 'two']) await inSpan(name, () => kafka.producer().send('in', { key: 'k', value: name }))
  const builder = new StreamsBuilder()
  builder
    .stream(topic('in', { key: string(), value: string() }))
    .mapValues((value) => inSpan(`lookup ${value}`, async () => value), { value: string() })
    .groupBy((_, value) => value, { key: string(), name: 'by' })
    .count({ caching: false })
    .toStream()
    .to('out')
  const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'app', commitIntervalMs: 10 })
  const running = streams.run()
  const repartition = 'app-by-repartition'
  const rest = `send in > process in > send ${repartition} > process ${repartition} > send out`
  await expect.poll(() => paths('send out').sort(), WAIT).toEqual([`one > ${rest}`, `two > ${rest}`])
  await streams.close()
  await running
  expect(paths('lookup two')).toEqual(['two > send in > process in > lookup two'])
  expect(exporter.getFinishedSpans().filter(({ name }) => /changelog|_ottla/.test(name))).toEqual([])
})

it('traces the replacement for KafkaJS', async () => {
  const kafkaJs = new KafkaJs({ brokers: server.brokers, logLevel: logLevel.NOTHING })
  const [producer, consumer] = [kafkaJs.producer(), kafkaJs.consumer({ groupId: 'js' })]
  await producer.connect()
  await inSpan('request', () => producer.send({ topic: 'c', messages: [{ value: 'v' }] }))
  await consumer.subscribe({ topic: 'c', fromBeginning: true })
  await consumer.run({ eachMessage: () => inSpan('work', async () => {}) })
  await expect.poll(() => paths('process c'), WAIT).toHaveLength(1)
  await Promise.all([producer.disconnect(), consumer.disconnect()])
  expect(paths('work')).toEqual(['request > send c > process c > work'])
})

it('adds no header with `tracing: false`, or without OpenTelemetry', async () => {
  await using quiet = new Kafka({ brokers: server.brokers, tracing: false })
  await inSpan('request', () => quiet.producer().send('d', { value: 'off' }))
  trace.disable()
  await kafka.producer().send('d', { value: 'none' })
  const headers: unknown[] = []
  for await (const record of kafka.admin().deadLetters.read('d')) headers.push(record.headers)
  expect(headers).toEqual([[], []])
  expect(named('send d')).toEqual([])
})

it('keeps decrypted keys and values out of the spans of a consumer', async () => {
  const decrypting: Serde<string> = {
    serialize: (text) => Buffer.from(text),
    deserialize: (_bytes, location) => {
      location.encryption?.decrypted(location, { isPayload: true, encrypted: [], plain: [] })
      return 'plaintext'
    },
  }
  const topics = [topic('sealed', { key: decrypting, value: decrypting })]
  await kafka.producer().send('sealed', { key: 'k', value: 'v' })
  const fail = (): Promise<void> => Promise.reject(new RangeError('cannot store plaintext'))
  for (const handler of [{ eachRecord: fail }, { eachBatch: fail }]) {
    await using consumer = kafka.consumer({ topics, ...START })
    await expect(consumer.run(handler)).rejects.toThrow('plaintext')
  }
  const spans = named('process sealed').map(({ attributes, events, status }) => ({ attributes, events, status }))
  expect(spans.map(({ attributes }) => attributes['error.type'])).toEqual(['RangeError', 'RangeError'])
  expect(JSON.stringify(spans)).not.toContain('plaintext')
})

it('keeps a key out of the spans of a producer if its serde encrypts it, or fails first', async () => {
  const key: Serde<string> = {
    async serialize(text, location) {
      await Promise.resolve()
      if (text === 'refused') throw new Error('no registry')
      if (text === 'secret') location.encryption?.encrypted(location, { isPayload: true, encrypted: [], plain: [] })
      return 'bytes'
    },
    deserialize: String,
  }
  const producer = kafka.producer()
  for (const text of ['public', 'refused', 'secret']) {
    await producer.send(topic('keyed', { key, value: string() }), { key: text, value: 'v' }).catch(() => {})
  }
  const keys = named('send keyed').map(({ attributes }) => attributes['messaging.kafka.message.key'])
  expect(keys).toEqual(['public', undefined, undefined])
})
