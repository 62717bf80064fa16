// The sinks of Connect with the real systems. The worker is killed in the middle of its work, and each record must be
// there once in the end.

import { deepStrictEqual } from 'node:assert'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, test } from 'vitest'
import { BUCKET, KEY, SECRET } from '../harness/minio.ts'
import { until } from '../harness/process.ts'
import { freshStart } from '../harness/targets/ottla.ts'
import { redisSinkFailures, redisSourceFailures } from './checks/redis-failures.ts'
import { refusedByMqttBroker, throughMqtt } from './checks/through-mqtt.ts'
import { throughRedis } from './checks/through-redis.ts'
import { startMinio } from './servers/minio.ts'
import { create, LIMIT_MS, PLAIN_JSON, type Stage } from './stage.ts'
import { SHORT_GROUP_SESSIONS, SHORT_SESSIONS, startWorker } from './workers.ts'

const broker = await freshStart(SHORT_GROUP_SESSIONS)
const kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
const dir = mkdtempSync(join(tmpdir(), 'interop-sinks-'))
const store = await startMinio()
const stage: Stage = { kafka, worker: await startWorker('ottla', 'sinks', broker.bootstrap, dir, SHORT_SESSIONS) }

const S3_SINK = {
  'connector.class': 'io.confluent.connect.s3.S3SinkConnector',
  's3.bucket.name': BUCKET,
  'aws.access.key.id': KEY,
  'aws.secret.access.key': SECRET,
}

/** Sends rows with the numbers from `from` to `to` into two partitions. */
async function send(topic: string, from: number, to: number): Promise<void> {
  const producer = kafka.producer()
  const rows = Array.from({ length: to - from }, (_, at) => ({ n: from + at, name: `row ${from + at}` }))
  await producer.sendBatch(
    topic,
    rows.map((row) => ({ partition: row.n % 2, value: JSON.stringify(row) })),
  )
  await producer.close()
}

/** The second worker finds files that the first one has stored, but not committed. */
async function filesInS3(): Promise<void> {
  await kafka.admin().topics.create({ name: 'orders', partitions: 2 })
  await send('orders', 0, 1000)
  let worker = await startWorker('ottla', 's3', broker.bootstrap, dir, SHORT_SESSIONS)
  await create(worker, 'files', {
    ...S3_SINK,
    topics: 'orders',
    ...PLAIN_JSON,
    'store.url': store.url,
    'format.class': 'io.confluent.connect.s3.format.json.JsonFormat',
    'flush.size': '50',
  })
  await until('the first files', LIMIT_MS, () => (store.count('topics') > 0 ? true : undefined), worker.output)
  await worker.kill()
  await send('orders', 1000, 2000)
  worker = await startWorker('ottla', 's3', broker.bootstrap, dir, SHORT_SESSIONS)
  await until('all files', LIMIT_MS, () => (store.count('topics') === 40 ? true : undefined), worker.output)
  await worker.stop()
  const files = await store.read('topics/orders')
  const wanted = Array.from({ length: 40 }, (_, at) => {
    const [partition, offset] = [Math.floor(at / 20), (at % 20) * 50]
    return {
      name: `partition=${partition}/orders+${partition}+${String(offset).padStart(10, '0')}.json`,
      rows: Array.from({ length: 50 }, (_unused, row) => {
        const n = (offset + row) * 2 + partition
        return { n, name: `row ${n}` }
      }),
    }
  })
  deepStrictEqual(files, wanted)
}

/** Values with a schema, as JsonConverter writes them. */
const SCHEMA = {
  type: 'struct',
  name: 'shop.Order',
  fields: [
    { field: 'id', type: 'int64' },
    { field: 'small', type: 'int8', optional: true },
    { field: 'name', type: 'string', optional: true },
    { field: 'paid', type: 'boolean', default: true },
    { field: 'weight', type: 'double' },
    { field: 'picture', type: 'bytes', optional: true },
    {
      field: 'price',
      type: 'bytes',
      name: 'org.apache.kafka.connect.data.Decimal',
      version: 1,
      parameters: { scale: '2' },
    },
    { field: 'day', type: 'int32', name: 'org.apache.kafka.connect.data.Date', version: 1 },
    { field: 'changed', type: 'int64', name: 'org.apache.kafka.connect.data.Timestamp', version: 1, optional: true },
    { field: 'tags', type: 'array', items: { type: 'string' }, optional: true },
    { field: 'stock', type: 'map', keys: { type: 'string' }, values: { type: 'int32', optional: true } },
    { field: 'buyer', type: 'struct', optional: true, fields: [{ field: 'city', type: 'string', optional: true }] },
  ],
}
const FULL = {
  id: '9007199254740993',
  small: -7,
  name: 'Grüße',
  paid: false,
  weight: 0.1,
  picture: 'AP8=',
  price: Buffer.from([0xfb, 0x1e]).toString('base64'),
  day: 20_000,
  changed: 1_800_000_000_123,
  tags: ['a', 'b'],
  stock: { Rome: 3, Oslo: null },
  buyer: { city: 'Rome' },
}
const SPARSE = { id: '1', weight: 2, price: 'AQ==', day: 0, stock: {}, tags: [], buyer: {} }

/** The libraries of others must read all types. */
async function filesWithSchema({ worker }: Stage): Promise<void> {
  const producer = kafka.producer()
  const values = [FULL, SPARSE].map((payload) =>
    JSON.stringify({ schema: SCHEMA, payload }).replace(/"id":"(\d+)"/, '"id":$1'),
  )
  await producer.sendBatch(
    'typed',
    values.map((value) => ({ value })),
  )
  await producer.close()
  for (const format of ['Avro', 'Parquet']) {
    await create(worker, format, {
      ...S3_SINK,
      topics: 'typed',
      'store.url': store.url,
      'topics.dir': format,
      'format.class': `io.confluent.connect.s3.format.${format.toLowerCase()}.${format}Format`,
      'flush.size': '2',
    })
  }
  await until(
    'both files',
    LIMIT_MS,
    () => (store.count('Avro') + store.count('Parquet') === 2 ? true : undefined),
    worker.output,
  )
  const rows = [
    {
      ...FULL,
      id: Number(FULL.id),
      picture: '00ff',
      price: '-12.50',
      day: '2024-10-04',
      changed: '2027-01-15 08:00:00.123000+00:00',
    },
    {
      ...SPARSE,
      id: 1,
      small: null,
      name: null,
      paid: true,
      picture: null,
      price: '0.01',
      day: '1970-01-01',
      changed: null,
      buyer: { city: null },
    },
  ]
  const name = 'typed/partition=0/typed+0+0000000000'
  deepStrictEqual(await store.read('Avro'), [{ name: `${name}.avro`, rows }])
  // The library for Parquet shows maps as pairs.
  const withPairs = rows.map((row) => ({ ...row, stock: Object.entries(row.stock) }))
  deepStrictEqual(await store.read('Parquet'), [{ name: `${name}.parquet`, rows: withPairs }])
}

afterAll(async () => {
  await stage.worker.stop()
  await kafka.close()
  await store.stop()
  await broker.kill()
})

test('records go to Redis and come back', () => throughRedis(stage))
test('the Redis sink removes nulls, and neither repeats nor drops refused writes', () => redisSinkFailures(stage))
test('the Redis source skips and alters no entry', () => redisSourceFailures(stage))
test('records go to MQTT and come back, also after a change of topics and refused logins', () => throughMqtt(stage))
test('the MQTT sink commits no message that the broker drops', () => refusedByMqttBroker(stage))
test('files of Avro and Parquet in S3', () => filesWithSchema(stage))
test('files in S3, also after the worker is killed', filesInS3)
