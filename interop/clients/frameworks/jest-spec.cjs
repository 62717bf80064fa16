// A test that Jest runs as CommonJS, without a configuration or a flag.
const { Kafka: KafkaJs, logLevel } = require('kafkajs')
const { Kafka, KafkaError, json, string, topic } = require('ottla/client')
const { avro } = require('ottla/schema')
const { StreamsBuilder } = require('ottla/streams')
const { startKafka } = require('ottla/testing')

test('a broker and both clients run inside Jest', async () => {
  const server = await startKafka({ topics: [{ name: 'orders', partitions: 1 }] })
  const kafka = new Kafka({ brokers: server.brokers })
  const orders = topic('orders', { key: string(), value: json() })
  for (const compression of ['gzip', 'snappy', 'lz4', 'zstd']) {
    await kafka.producer({ compression }).send(orders, { value: { compression } })
  }
  const values = []
  for await (const { value } of kafka.consumer({ topics: [orders], autoOffsetReset: 'earliest' })) {
    if (values.push(value.compression) === 4) break
  }
  expect(values).toEqual(['gzip', 'snappy', 'lz4', 'zstd'])
  await expect(kafka.admin().topics.describe('missing')).rejects.toBeInstanceOf(KafkaError)
  const admin = new KafkaJs({ brokers: server.brokers, logLevel: logLevel.ERROR }).admin()
  expect(await admin.listTopics()).toContain('orders')
  expect(new StreamsBuilder().stream(orders)).toBeDefined()
  await admin.disconnect()
  await kafka.close()
  await server.stop()
}, 120_000)

test('the registry and Connect run inside Jest, also with fake timers', async () => {
  jest.useFakeTimers()
  const numbers = topic('numbers', { value: avro({ type: 'int' }) })
  const server = await startKafka({ topics: [numbers], registry: true, connect: true })
  const kafka = new Kafka({ brokers: server.brokers, registry: server.registryUrl })
  await kafka.producer().send(numbers, { value: 7 })
  expect(await server.waitForRecords(numbers)).toMatchObject([{ value: 7 }])
  jest.useRealTimers()
  expect(await (await fetch(`${server.connectUrl}/connectors`)).json()).toEqual([])
  await kafka.close()
  await server.stop()
}, 120_000)
