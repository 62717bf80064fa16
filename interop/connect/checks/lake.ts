// What the tests of Iceberg tables share.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll } from 'vitest'
import { until } from '../../harness/process.ts'
import { freshStart } from '../../harness/targets/ottla.ts'
import { type Lake, startLake } from '../servers/seaweedfs.ts'
import { create, LIMIT_MS } from '../stage.ts'
import { type ConnectWorker, SHORT_GROUP_SESSIONS, SHORT_SESSIONS, startWorker } from '../workers.ts'

export interface LakeStage {
  readonly kafka: Kafka
  readonly bootstrap: string
  readonly lake: Lake
  readonly worker: ConnectWorker
  /** A worker of its own cluster, which commits offsets after this time. */
  readonly start: (name: string, flushMs: number) => Promise<ConnectWorker>
  /** The settings of a sink from a topic to `shop.TOPIC`. */
  readonly sink: (topic: string) => Record<string, string>
  readonly send: (topic: string, values: readonly string[]) => Promise<void>
  /** Resolves when the connector with the name of the topic has committed this many records. */
  readonly hasCommitted: (topic: string, count: number) => Promise<void>
}

/** All stops after the tests of the file. */
export async function startLakeStage(): Promise<LakeStage> {
  const [broker, lake] = await Promise.all([
    freshStart({ ...SHORT_GROUP_SESSIONS, 'group.initial.rebalance.delay.ms': 0 }),
    startLake(),
  ])
  const kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
  const dir = mkdtempSync(join(tmpdir(), 'interop-iceberg-'))
  const start: LakeStage['start'] = (name, flushMs) =>
    startWorker('ottla', name, broker.bootstrap, dir, { ...SHORT_SESSIONS, 'offset.flush.interval.ms': `${flushMs}` })
  const worker = await start('lake', 200)
  const producer = kafka.producer()
  afterAll(async () => {
    await worker.stop()
    await kafka.close()
    await Promise.all([lake.stop(), broker.kill()])
  })
  return {
    kafka,
    bootstrap: broker.bootstrap,
    lake,
    worker,
    start,
    sink: (topic) => ({
      'connector.class': 'org.apache.iceberg.connect.IcebergSinkConnector',
      topics: topic,
      'iceberg.tables': `shop.${topic}`,
      'iceberg.tables.auto-create-enabled': 'true',
      'iceberg.tables.evolve-schema-enabled': 'true',
      'iceberg.control.commit.interval-ms': '100',
      ...lake.settings,
    }),
    send: async (topic, values) => {
      await producer.sendBatch(
        topic,
        values.map((value) => ({ value })),
      )
    },
    hasCommitted: async (topic, count) => {
      const look = async (): Promise<true | undefined> => {
        const status = JSON.stringify(await worker.ask('GET', `/connectors/${topic}/status`))
        if (status.includes('FAILED')) throw new Error(status)
        const [, body] = await worker.ask('GET', `/connectors/${topic}/offsets`)
        const { offsets = [] } = body as { offsets?: { offset: { kafka_offset: number } }[] }
        return offsets.reduce((sum, one) => sum + one.offset.kafka_offset, 0) >= count ? true : undefined
      }
      await until(`${count} records are in shop.${topic}`, LIMIT_MS, look, worker.output)
    },
  }
}

const logical = (type: string, name: string): object => ({ type, name: `org.apache.kafka.connect.data.${name}` })
const FIELDS = [
  { field: 'id', type: 'int64' },
  { field: 'name', type: 'string', optional: true },
  { field: 'paid', type: 'boolean' },
  { field: 'weight', type: 'double' },
  { field: 'picture', type: 'bytes', optional: true },
  { field: 'price', ...logical('bytes', 'Decimal'), parameters: { scale: '2' } },
  { field: 'day', ...logical('int32', 'Date') },
  { field: 'at', ...logical('int64', 'Timestamp') },
  { field: 'tags', type: 'array', items: { type: 'string' }, optional: true },
  { field: 'stock', type: 'map', keys: { type: 'string' }, values: { type: 'int32', optional: true } },
]
const CITY = { field: 'city', type: 'string', optional: true }

/** Two rows of all types in `shop.typed`. The second one has a newer schema. */
export async function writeTypedRows({ worker, sink, send, hasCommitted }: LakeStage): Promise<void> {
  const value = (fields: readonly object[], payload: object): string =>
    JSON.stringify({ schema: { type: 'struct', fields: [...FIELDS, ...fields] }, payload }).replace(/"(\d{16})"/, '$1')
  const first = {
    id: '9007199254740993',
    name: 'Grüße from a very long name',
    paid: true,
    weight: 0.1,
    picture: 'AP8=',
    price: Buffer.from([0xfb, 0x1e]).toString('base64'),
    day: 20_000,
    at: 1_800_000_000_123,
    tags: ['a', 'b'],
    stock: { Rome: 3, Oslo: null },
    count: 7,
    buyer: { city: 'Rome' },
  }
  const buyer = { field: 'buyer', type: 'struct', optional: true }
  await send('typed', [
    value(
      [
        { field: 'count', type: 'int32' },
        { ...buyer, fields: [CITY] },
      ],
      first,
    ),
  ])
  await create(worker, 'typed', {
    ...sink('typed'),
    'iceberg.tables.default-partition-by': 'hour(at), month(day), bucket(id, 8), truncate(name, 3), price, buyer.city',
    'iceberg.tables.auto-create-props.commit.manifest.min-count-to-merge': '2',
  })
  await hasCommitted('typed', 1)
  const newer = [
    { field: 'count', type: 'int64' },
    { ...buyer, fields: [CITY, { field: 'zip', type: 'int32' }] },
  ]
  const second = { id: 1, paid: false, weight: 2, price: 'AQ==', day: -1, at: -1, tags: [], stock: {} }
  await send('typed', [value(newer, { ...second, count: 2 ** 40, buyer: { zip: 5 } })])
  await hasCommitted('typed', 2)
}
