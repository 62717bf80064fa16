import { connect } from 'node:net'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { Kafka as EngineKafka } from '../index.ts'
import {
  CompressionTypes,
  Kafka,
  type KafkaConfig,
  KafkaJSNumberOfRetriesExceeded,
  logLevel,
  type ProducerConfig,
} from '../kafkajs.ts'
import { readPartition } from '../producer/read-topic.test-support.ts'

describe('the producer of KafkaJS with a real node', () => {
  let server: RunningKafka
  let reader: EngineKafka
  let kafka: Kafka
  beforeAll(async () => {
    server = await startKafka({ topics: [{ name: 'orders', partitions: 3 }] })
    reader = new EngineKafka({ brokers: server.brokers })
    kafka = new Kafka({ brokers: server.brokers, logLevel: logLevel.NOTHING })
  })
  afterAll(async () => {
    await reader.close()
    await server.stop()
  })
  const values = async (topic: string, partition = 0): Promise<(string | null)[]> =>
    (await readPartition(reader.engine, topic, partition)).map(({ value }) => value)

  it.each([null, undefined, NaN, '', false])('rejects the partitioner result %o', async (result) => {
    const producer = kafka.producer({ createPartitioner: () => () => result as number })
    await producer.connect()
    await expect(producer.send({ topic: 'orders', messages: [{ value: 'a' }] })).rejects.toThrow('Invalid partition')
    await producer.disconnect()
  })

  it('stores a large send with acks 0 that is followed by a disconnect', async () => {
    await server.createTopics({ name: 'unacknowledged', partitions: 24 })
    const producer = kafka.producer()
    await producer.connect()
    const messages = Array.from({ length: 1200 }, (_, index) => ({ partition: index % 24, value: 'x'.repeat(10_000) }))
    await producer.send({ topic: 'unacknowledged', acks: 0, messages })
    await producer.disconnect()
    const stored = async () =>
      (await reader.admin().offsets.ranges('unacknowledged')).reduce((sum, { to }) => sum + to, 0)
    await expect.poll(stored, { timeout: 30_000 }).toBe(1200)
  })

  it('commits the sends of a transaction that are still waiting for metadata', async () => {
    await server.createTopics({ name: 'cold', partitions: 1 })
    const producer = kafka.producer({ transactionalId: 'cold' })
    await producer.connect()
    const transaction = await producer.transaction()
    await Promise.all([transaction.send({ topic: 'cold', messages: [{ value: 'a' }] }), transaction.commit()])
    await producer.disconnect()
    expect(await server.waitForRecords('cold')).toHaveLength(1)
  })

  it.each(['stored', 'refused'])('stays idempotent after giving up on a batch that was %s', async (topic) => {
    await server.createTopics({ name: topic, partitions: 1 })
    const producer = kafka.producer({ idempotent: true, retry: { retries: 1 } })
    await producer.connect()
    const send = (value: string) => producer.send({ topic, messages: [{ value }] })
    await send('a')
    if (topic === 'stored') server.faults.loseResponse('Produce', { times: 2 })
    else server.faults.fail('Produce', 'NOT_ENOUGH_REPLICAS', { times: 2 })
    await expect(send('b')).rejects.toBeInstanceOf(Error)
    await send('c')
    expect((await values(topic)).join('')).toBe(topic === 'stored' ? 'abc' : 'ac')
    await producer.disconnect()
  })

  it('returns the same results as KafkaJS', async () => {
    const producer = kafka.producer()
    await producer.connect()
    const messages = [{ value: 'hello' }, { key: 'k', value: null, headers: { a: ['1', '2'] } }]
    const sent = await producer.send({ topic: 'first', messages })
    expect(sent).toEqual([
      { topicName: 'first', partition: 0, errorCode: 0, baseOffset: '0', logAppendTime: '-1', logStartOffset: '0' },
    ])
    expect(await readPartition(reader.engine, 'first', 0)).toMatchObject([
      { value: 'hello', key: null },
      { value: null, key: 'k', headers: ['a=1', 'a=2'] },
    ])
    await producer.disconnect()
    await expect(producer.send({ topic: 'first', messages })).rejects.toThrow('The producer is disconnected')
    await producer.connect()
    expect(await producer.send({ topic: 'first', messages })).toMatchObject([{ baseOffset: '2' }])
    await producer.disconnect()
  })

  it('connects on its first send', async () => {
    const producer = new Kafka({ brokers: server.brokers, logLevel: logLevel.NOTHING }).producer()
    expect(await producer.send({ topic: 'unconnected', messages: [{ value: 'a' }] })).toMatchObject([
      { baseOffset: '0' },
    ])
    await producer.disconnect()
  })

  it('connects with the socket factory of the application, without TLS if `ssl` is not set', async () => {
    const seen: unknown[] = []
    const socketFactory: KafkaConfig['socketFactory'] = ({ host, port, ssl, onConnect }) => {
      seen.push(ssl)
      return connect({ host, port }, onConnect)
    }
    const producer = new Kafka({ brokers: server.brokers, logLevel: logLevel.NOTHING, socketFactory }).producer()
    await producer.connect()
    await producer.send({ topic: 'sockets', messages: [{ value: 'hello' }] })
    await producer.disconnect()
    expect(new Set(seen)).toEqual(new Set([null]))
  })

  it('accepts acks and compression with each call', async () => {
    const producer = kafka.producer()
    await producer.connect()
    const all = [CompressionTypes.None, CompressionTypes.GZIP, CompressionTypes.Snappy, CompressionTypes.LZ4]
    for (const compression of all) {
      const topicMessages = [{ topic: 'codecs', messages: [{ value: `${compression}` }] }]
      await producer.sendBatch({ acks: compression % 2, compression, topicMessages })
    }
    await producer.disconnect()
    expect(new Set(await values('codecs'))).toEqual(new Set(['0', '1', '2', '3']))
  })

  it('calls the partitioner of the application with the metadata and the message', async () => {
    const seen: number[] = []
    const createPartitioner: ProducerConfig['createPartitioner'] = () => {
      return ({ topic, partitionMetadata, message }) => {
        seen.push(partitionMetadata.length)
        return topic === 'orders' ? Number(message.value) : 0
      }
    }
    const producer = kafka.producer({ createPartitioner })
    await producer.connect()
    const sent = await producer.send({ topic: 'orders', messages: [{ value: '2' }, { value: '0' }, { value: '2' }] })
    expect(sent.map(({ partition, baseOffset }) => [partition, baseOffset])).toEqual([
      [2, '0'],
      [0, '0'],
    ])
    expect(seen).toEqual([3, 3, 3])
    await producer.disconnect()
  })

  it('emits its events, and continues after an error in a listener', async () => {
    const lines: string[] = []
    const logCreator = () => (entry: { log: { message: string } }) => lines.push(entry.log.message)
    const producer = new Kafka({ brokers: server.brokers, logCreator }).producer()
    const seen: unknown[] = []
    producer.on(producer.events.CONNECT, ({ type, payload }) => seen.push(type, payload))
    producer.on('producer.connect', () => {
      throw new Error('of the listener')
    })
    const remove = producer.on(producer.events.REQUEST, ({ payload }) => seen.push(payload.apiName))
    await producer.connect()
    remove()
    await producer.send({ topic: 'orders', messages: [{ value: '' }] })
    await producer.disconnect()
    expect(seen).toEqual(['ApiVersions', 'Metadata', 'producer.connect', undefined])
    expect(lines).toEqual(['Failed to execute listener: of the listener'])
    expect(() => producer.on('connect' as 'producer.connect', () => {})).toThrow('producer.events.CONNECT')
  })

  it('has the errors of KafkaJS', async () => {
    const producer = kafka.producer({ allowAutoTopicCreation: false, idempotent: true })
    await producer.connect()
    const topic = 'orders'
    await expect(producer.send({ topic, acks: 1, messages: [] })).rejects.toMatchObject({ retriable: false })
    await expect(producer.send({ topic, messages: [{} as { value: string }] })).rejects.toThrow('without value')
    await expect(producer.transaction()).rejects.toThrow('Must provide transactional id')
    const large = producer.send({ topic, messages: [{ value: 'x'.repeat(2_000_000) }] })
    await expect(large).rejects.toMatchObject({ name: 'KafkaJSProtocolError', type: 'MESSAGE_TOO_LARGE', code: 10 })
    await producer.disconnect()
    const retry = { retries: 1, initialRetryTime: 1 }
    const nobody = new Kafka({ brokers: ['127.0.0.1:1'], retry, logLevel: logLevel.NOTHING }).producer()
    const failure: unknown = await nobody.connect().catch((error: unknown) => error)
    expect(failure).toBeInstanceOf(KafkaJSNumberOfRetriesExceeded)
    expect(failure).toMatchObject({
      retryCount: 1,
      cause: { name: 'KafkaJSConnectionError', code: 'ECONNREFUSED', broker: '127.0.0.1:1' },
    })
  })
})
