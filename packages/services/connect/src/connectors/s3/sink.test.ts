import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { parquetReadObjects } from 'hyparquet'
import { expect, it, onTestFinished } from 'vitest'
import { readContainer } from '../../avro/container.ts'
import { readConfig } from '../../config/read.ts'
import type { SinkConnector, SinkRecord, SinkTask } from '../../connector.ts'
import { struct } from '../../data/schema.ts'
import { DataError, RetriableError } from '../../errors.ts'
import { s3Sink } from './sink.ts'

const sink = s3Sink as SinkConnector

interface Store {
  readonly url: string
  /** The files by their names. */
  readonly files: Map<string, Buffer>
  /** The server refuses files while this is true. */
  isBroken: boolean
}

/** A server that keeps what it gets. */
async function startStore(): Promise<Store> {
  const files = new Map<string, Buffer>()
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const body = await buffer(request)
    if (request.method === 'GET' && request.url!.startsWith('/bucket/topics/') && !store.isBroken) {
      const file = files.get(decodeURIComponent(request.url!.replace('/bucket/topics/', '')))
      return void response.writeHead(file === undefined ? 404 : 200).end(file ?? '<Code>NoSuchKey</Code>')
    }
    response.statusCode = store.isBroken ? 503 : 200
    if (request.method === 'PUT' && !store.isBroken) {
      files.set(decodeURIComponent(request.url!.replace('/bucket/topics/', '')), body)
      return void response.end()
    }
    response.end(
      store.isBroken ? '<Code>SlowDown</Code><Message>Wait.</Message>' : '<ListBucketResult></ListBucketResult>',
    )
  }
  const server = createServer((request, response) => void answer(request, response.setHeader('etag', '"1"')))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const store: Store = { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, files, isBroken: false }
  return store
}

async function openSink(store: Store, props: Record<string, string>): Promise<SinkTask> {
  const config = readConfig(sink.config, {
    's3.bucket.name': 'bucket',
    'store.url': store.url,
    'aws.access.key.id': 'id',
    'aws.secret.access.key': 'secret',
    'format.class': 'io.confluent.connect.s3.format.json.JsonFormat',
    ...props,
  })
  expect(await sink.validate?.(config, props)).toEqual({})
  return await sink.open({
    config,
    name: 'sink',
    signal: new AbortController().signal,
    props: {},
    reportRetry: () => {},
    touch: () => {},
    logger: { log: () => {} } as never,
    reject: async (_record, error) => {
      throw error
    },
  })
}

const record = (offset: number, value: unknown = { n: offset }, more: Partial<SinkRecord> = {}): SinkRecord => ({
  topic: 'orders',
  partition: 3,
  offset,
  key: null,
  keySchema: null,
  value,
  valueSchema: null,
  headers: [],
  timestamp: 0,
  ...more,
})

const linesOf = (store: Store): Record<string, string[]> =>
  Object.fromEntries([...store.files].map(([name, bytes]) => [name, bytes.toString().trimEnd().split('\n')]))

const offsets = (offset: number): object[] => [{ topic: 'orders', partition: 3, offset }]

it('writes the same files if a worker dies before it has committed', async () => {
  const store = await startStore()
  const records = [5, 6, 7, 8, 9].map((offset) => record(offset))
  const first = await openSink(store, { 'flush.size': '2' })
  await first.write(records)
  expect(await first.flush?.()).toEqual(offsets(9))
  const wanted = {
    'orders/partition=3/orders+3+0000000005.json': ['{"n":5}', '{"n":6}'],
    'orders/partition=3/orders+3+0000000007.json': ['{"n":7}', '{"n":8}'],
  }
  expect(linesOf(store)).toEqual(wanted)
  const second = await openSink(store, { 'flush.size': '2' })
  await second.write(records.slice(0, 3))
  await second.write(records.slice(3))
  expect(linesOf(store)).toEqual(wanted)
})

it('writes the same records again after a failure of the server, and none twice', async () => {
  const store = await startStore()
  const task = await openSink(store, { 'flush.size': '2' })
  const records = [record(0), record(1), record(2)]
  store.isBroken = true
  await expect(task.write(records)).rejects.toThrow(RetriableError)
  store.isBroken = false
  await task.write(records)
  await task.write([record(3)])
  expect(linesOf(store)).toEqual({
    'orders/partition=3/orders+3+0000000000.json': ['{"n":0}', '{"n":1}'],
    'orders/partition=3/orders+3+0000000002.json': ['{"n":2}', '{"n":3}'],
  })
})

it('forgets the records of a partition that moves to another task', async () => {
  const store = await startStore()
  const task = await openSink(store, { 'flush.size': '2' })
  await task.write([record(0)])
  task.onPartitionsRevoked?.([{ topic: 'orders', partition: 3 }])
  await task.write([record(4), record(5)])
  expect(linesOf(store)).toEqual({ 'orders/partition=3/orders+3+0000000004.json': ['{"n":4}', '{"n":5}'] })
})

it('has a folder for each value of a field', async () => {
  const store = await startStore()
  const props = { 'partitioner.class': 'FieldPartitioner', 'partition.field.name': 'country,city.name' }
  const task = await openSink(store, { 'flush.size': '3', 's3.compression.type': 'gzip', ...props })
  const value = (country: string): object => ({ country, city: { name: 'a/b' } })
  await task.write([record(0, value('de')), record(1, value('fr')), record(2, value('de'))])
  // The files are uploaded at the same time, so they arrive in any order.
  const names = [...store.files.keys()].sort()
  expect(names).toEqual([
    'orders/country=de/city.name=a/b/orders+3+0000000000.json.gz',
    'orders/country=fr/city.name=a/b/orders+3+0000000001.json.gz',
  ])
  expect(gunzipSync(store.files.get(names[0]!)!).toString().split('\n')).toHaveLength(3)
})

it('has a folder for each hour of a time zone, and begins a new file with it', async () => {
  const store = await startStore()
  const task = await openSink(store, {
    'flush.size': '100',
    'rotate.interval.ms': '3600000',
    'partitioner.class': 'HourlyPartitioner',
    'timestamp.extractor': 'Record',
    timezone: 'Asia/Kolkata',
  })
  const at = (time: string): Partial<SinkRecord> => ({ timestamp: Date.parse(time) })
  await task.write([
    record(0, 'a', at('2026-12-31T18:20:00Z')),
    record(1, 'b', at('2026-12-31T18:31:00Z')),
    record(2, 'c', at('2026-12-31T19:31:00Z')),
  ])
  expect(linesOf(store)).toEqual({
    'orders/year=2026/month=12/day=31/hour=23/orders+3+0000000000.json': ['"a"'],
    'orders/year=2027/month=01/day=01/hour=00/orders+3+0000000001.json': ['"b"'],
  })
})

it('begins a new file of Parquet with each schema', async () => {
  const store = await startStore()
  const task = await openSink(store, { 'flush.size': '3', 'format.class': 'ParquetFormat' })
  const [old, now] = [struct({ a: { type: 'int32' } }), struct({ a: { type: 'int32' }, b: { type: 'string' } })]
  await task.write([
    record(0, { a: 1 }, { valueSchema: old }),
    record(1, { a: 2 }, { valueSchema: struct({ a: { type: 'int32' } }) }),
  ])
  await expect(task.write([record(2, { a: 1.5 }, { valueSchema: old })])).rejects.toThrow('the value.a is not a valid')
  await task.write([record(3, { a: 4, b: 'x' }, { valueSchema: now })])
  const [[name, bytes]] = [...store.files] as [[string, Buffer]]
  expect(name).toBe('orders/partition=3/orders+3+0000000000.parquet')
  expect(await parquetReadObjects({ file: new Uint8Array(bytes).buffer })).toEqual([{ a: 1 }, { a: 2 }])
  await expect(task.write([record(4, { a: 1 })])).rejects.toThrow('require values with a schema')
})

it('names the setting that is wrong', async () => {
  const wrong = {
    's3.bucket.name': 'b',
    'flush.size': '1',
    'format.class': 'Xml',
    'partitioner.class': 'FieldPartitioner',
  }
  expect(await sink.validate?.(readConfig(sink.config, wrong), {})).toEqual({
    'format.class': 'unknown format Xml. Known formats: AvroFormat, ParquetFormat, JsonFormat, ByteArrayFormat',
    'partition.field.name': 'FieldPartitioner requires at least one field',
  })
})

it('commits under the original topics if a router has merged or split them, and overwrites no file', async () => {
  const store = await startStore()
  const task = await openSink(store, { 'flush.size': '2' })
  const routed = (originalTopic: string, topic: string, offset: number): SinkRecord =>
    record(offset, `${originalTopic} ${offset}`, { originalTopic, topic })
  await task.write([routed('eu', 'all', 0), routed('us', 'all', 0), routed('eu', 'all', 1), routed('us', 'late', 1)])
  expect(await task.flush?.()).toEqual(['eu', 'us'].map((topic) => ({ topic, partition: 3, offset: 2 })))
  expect(linesOf(store)).toEqual({
    'all/partition=3/eu+3+0000000000.json': ['"eu 0"', '"eu 1"'],
    'all/partition=3/us+3+0000000000.json': ['"us 0"'],
    'late/partition=3/us+3+0000000001.json': ['"us 1"'],
  })
  task.onPartitionsRevoked?.([{ topic: 'eu', partition: 3 }])
  expect(await task.flush?.()).toEqual([{ topic: 'us', partition: 3, offset: 2 }])
})

it('replaces no other content, even if the server ignores conditional writes', async () => {
  const store = await startStore()
  for (const value of ['old', 'new', 'new', 'old']) {
    await (await openSink(store, { 'flush.size': '1' })).write([record(0, value)])
  }
  expect(Object.entries(linesOf(store))).toEqual([
    ['orders/partition=3/orders+3+0000000000.json', ['"old"']],
    [expect.stringMatching(/^orders\/partition=3\/orders\+3\+0000000000\+[\da-f]{16}\.json$/), ['"new"']],
  ])
})

it.each<[string, (file: Buffer) => unknown]>([
  ['JsonFormat', (file) => [JSON.parse(String(file)) as unknown]],
  ['AvroFormat', async (file) => (await readContainer(file)).records],
  ['ParquetFormat', (file) => parquetReadObjects({ file: new Uint8Array(file).buffer })],
])('%s keeps a null although its field has a default', async (format, read) => {
  const store = await startStore()
  const task = await openSink(store, { 'flush.size': '1', 'format.class': format })
  const valueSchema = struct({ state: { type: 'string', optional: true, default: 'active' } })
  await task.write([record(0, { state: null }, { valueSchema })])
  expect(await read([...store.files.values()][0]!)).toEqual([{ state: null }])
})

it('reads the time of a folder in its unit, and refuses what is not a time', async () => {
  const store = await startStore()
  const props = { 'partitioner.class': 'DailyPartitioner', 'timestamp.extractor': 'RecordField' }
  const task = await openSink(store, { 'flush.size': '1', ...props })
  for (const timestamp of ['unknown 7', '2026-02-30', true, [], 1e18]) {
    await expect(task.write([record(0, { timestamp })])).rejects.toThrow(DataError)
  }
  const valueSchema = struct({ timestamp: { type: 'int64', name: 'io.debezium.time.MicroTimestamp' } })
  await task.write([record(0, { timestamp: 86_400_000_000 }, { valueSchema })])
  expect([...store.files.keys()]).toEqual(['orders/year=1970/month=01/day=02/orders+3+0000000000.json'])
})

it('escapes a field that is not a valid path, and refuses one that is too long', async () => {
  const store = await startStore()
  const props = { 'partitioner.class': 'FieldPartitioner', 'partition.field.name': 'f' }
  const task = await openSink(store, { 'flush.size': '1', ...props })
  await task.write([record(0, { f: 'a/../b' }), record(1, { f: 'a/' })])
  await expect(task.write([record(2, { f: 'x'.repeat(1000) })])).rejects.toThrow(DataError)
  expect([...store.files.keys()].map((name) => name.split('/')[1])).toEqual(['f=a%2F..%2Fb', 'f=a%2F'])
})

it('adds no record to a file whose upload may have succeeded', async () => {
  const store = await startStore()
  const task = await openSink(store, { 'flush.size': '2', 'rotate.schedule.interval.ms': '1' })
  await task.write([record(0)])
  await expect.poll(() => Date.now()).toBeGreaterThan(Date.now())
  store.isBroken = true
  await task.flush?.()
  store.files.set('orders/partition=3/orders+3+0000000000.json', Buffer.from('{"n":0}\n'))
  store.isBroken = false
  await task.write([record(1), record(2)])
  expect(Object.values(linesOf(store))).toEqual([['{"n":0}'], ['{"n":1}', '{"n":2}']])
})
