// Uses the installed clients and every option of `startKafka`. `pack-try.mjs` compiles this file and runs it on each
// supported runtime. Arguments select features by name.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { Readable } from 'node:stream'
import * as standalone from '@ottla/client'
import { json, Kafka, string, topic } from 'ottla/client'
import { avro } from 'ottla/schema'
import { type RunningKafka, type StartKafkaOptions, startKafka } from 'ottla/testing'
import { freePort } from '../free-port.mjs'

type Feature = () => Promise<void>

const WAIT = { timeout: '60s' } as const
const ORDER = { type: 'record', name: 'Order', fields: [{ name: 'total', type: 'int' }] } as const

async function expectValues(cluster: RunningKafka, name: string, expected: readonly string[]): Promise<void> {
  const records = await cluster.waitForRecords(name, { ...WAIT, count: expected.length })
  const values = records.map(({ value }) => String(value))
  assert.deepEqual(values, expected)
}

async function post(url: string, body: object): Promise<string> {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(url, { method: 'POST', headers, body: JSON.stringify(body) })
  const text = await response.text()
  assert.ok(response.ok, `${url} returned ${response.status}: ${text}`)
  return text
}

/** A new option does not compile until it has an entry here. */
const OPTIONS: Record<keyof StartKafkaOptions, Feature> = {
  async brokers() {
    await using cluster = await startKafka({ brokers: 3, topics: ['orders'] })
    await using kafka = new Kafka({ brokers: cluster.brokers })
    const producer = kafka.producer({ transactionalId: 'shop' })
    await producer.transact((transaction) => transaction.send('orders', { key: 'anna', value: 'before' }))
    await cluster.broker(1).kill()
    cluster.faults.loseResponse('Produce', { topic: 'orders' })
    await producer.transact((transaction) => transaction.send('orders', { key: 'anna', value: 'after' }))
    await cluster.broker(1).start()
    await expectValues(cluster, 'orders', ['before', 'after'])
  },

  async topics() {
    await using cluster = await startKafka({ topics: [{ name: 'orders', configs: { 'retention.ms': '1h' } }] })
    await using kafka = new Kafka({ brokers: cluster.brokers })
    await kafka.producer().send('orders', { value: 'expires' })
    await cluster.clock.advance('2h')
    await expectValues(cluster, 'orders', [])
  },

  async config() {
    const config = {
      listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.sasl_plaintext.plain.sasl.jaas.config':
        'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";',
    }
    await using cluster = await startKafka({ config })
    const sasl = { mechanism: 'plain', username: 'alice', password: 'secret' } as const
    await using kafka = new Kafka({ brokers: cluster.brokers, sasl })
    await kafka.producer().send('orders', { value: 'authenticated' })
    await expectValues(cluster, 'orders', ['authenticated'])
  },

  async registry() {
    const orders = topic('orders', { key: string(), value: avro(ORDER) })
    await using cluster = await startKafka({ registry: true })
    await using kafka = new Kafka({ brokers: cluster.brokers, registry: cluster.registryUrl })
    await kafka.producer().send(orders, { value: { total: 12 } })
    const [record] = await cluster.waitForRecords(orders, WAIT)
    assert.equal(record?.value?.total, 12)
  },

  async gateway() {
    await using cluster = await startKafka({ gateway: true, topics: ['orders'] })
    await post(`${cluster.gatewayUrl}/topics/orders/records`, { records: [{ value: { total: 12 } }] })
    await expectValues(cluster, 'orders', ['{"total":12}'])
  },

  async mqtt() {
    await using cluster = await startKafka({ mqtt: { routes: ['rooms/#=heat'] }, topics: ['heat'] })
    const socket = connect(Number(new URL(cluster.mqttUrl).port), cluster.host)
    const packet = (type: number, body: string): Buffer => Buffer.from([type, body.length, ...Buffer.from(body)])
    // CONNECT and PUBLISH of MQTT 3.1.1.
    socket.write(packet(0x10, '\x00\x04MQTT\x04\x02\x00\x00\x00\x06sensor'))
    await once(socket, 'data')
    socket.write(packet(0x30, '\x00\x0arooms/hall21.5'))
    await expectValues(cluster, 'heat', ['21.5'])
    socket.destroy()
  },

  async connect() {
    await using cluster = await startKafka({ connect: true, topics: ['users'] })
    const config = { 'connector.class': 'DatagenConnector', 'kafka.topic': 'users', quickstart: 'users' }
    await post(`${cluster.connectUrl}/connectors`, { name: 'users', config })
    const [record] = await cluster.waitForRecords('users', WAIT)
    assert.match(String(record?.value), /userid/)
  },

  async sql() {
    await using cluster = await startKafka({ sql: true, topics: ['orders'] })
    await post(`${cluster.sqlUrl}/ksql`, {
      ksql: `create stream orders (customer string, total int) with (kafka_topic='orders', value_format='json');
        create table sales with (kafka_topic='sales') as
          select customer, sum(total) as total from orders group by customer;
        insert into orders (customer, total) values ('anna', 12);`,
      streamsProperties: { 'auto.offset.reset': 'earliest' },
    })
    const [record] = await cluster.waitForRecords('sales', WAIT)
    assert.match(String(record?.value), /"total":12/i)
  },

  async project() {
    writeFileSync('order.avsc', JSON.stringify(ORDER))
    writeFileSync('shop.yaml', 'topics: { orders: { partitions: 5 } }\nschemas: { orders-value: { file: order.avsc } }')
    await using cluster = await startKafka({ project: 'shop.yaml' })
    await using kafka = new Kafka({ brokers: cluster.brokers })
    assert.equal((await kafka.admin().offsets.ranges('orders')).length, 5)
    await post(`${cluster.registryUrl}/subjects/orders-value`, { schema: JSON.stringify(ORDER) })
  },

  async port() {
    const port = await freePort()
    await using cluster = await startKafka({ port })
    await using kafka = new Kafka({ brokers: [`127.0.0.1:${port}`] })
    await kafka.producer().send('orders', { value: 'a book' })
    await expectValues(cluster, 'orders', ['a book'])
  },

  async log() {
    const lines: string[] = []
    await using cluster = await startKafka({ log: (line) => lines.push(line) })
    await assert.rejects(fetch(`http://${cluster.bootstrapServers}`))
    assert.notDeepEqual(lines, [])
  },
}

async function client(): Promise<void> {
  const orders = topic('orders', { key: string(), value: json<{ codec: string }>() })
  await using cluster = await startKafka({ topics: [orders] })
  await using kafka = new standalone.Kafka({ brokers: cluster.brokers })
  const producer = kafka.producer()
  const sent: string[] = []
  for (const codec of ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const) {
    await producer.send(orders, { key: 'anna', value: { codec } }, { compression: codec })
    sent.push(codec)
  }
  for (const groupProtocol of ['classic', 'consumer'] as const) {
    const groupId = groupProtocol
    const consumer = kafka.consumer({ groupId, groupProtocol, topics: [orders], autoOffsetReset: 'earliest' })
    await assert.rejects(Readable.from(consumer).toArray(), /consumer\.stream/)
    await assert.rejects(ReadableStream.from(consumer).pipeTo(new WritableStream()), /consumer\.stream/)
    const received: unknown[] = []
    for await (const { value } of consumer) {
      if (received.push(value?.codec) === sent.length) consumer.stop()
    }
    await consumer.close()
    assert.deepEqual(received, sent)
    const committed = await kafka.admin().groups.committed(groupId)
    assert.ok(committed.some(({ offset }) => offset === sent.length))
  }
}

const features: Record<string, Feature> = { client, ...OPTIONS }
const selected = process.argv.slice(2)
for (const name of selected.length > 0 ? selected : Object.keys(features)) {
  console.log(name)
  await features[name]!()
}
