// The connectors to MongoDB, with a real server.

import { deepStrictEqual } from 'node:assert'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { Binary, BSON, BSONRegExp, type Collection, Decimal128, Double, Long, ObjectId } from 'mongodb'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { condaFolder } from '../harness/cache.ts'
import { runCommand, until } from '../harness/process.ts'
import { freshStart, runOttla } from '../harness/targets/ottla.ts'
import { restoredCopy } from './checks/restored-copy.ts'
import { type MongoDb, startMongoDb, startShardedMongoDb } from './servers/mongodb.ts'
import { LIMIT_MS, PLAIN_JSON, untilShown } from './stage.ts'
import { type ConnectWorker, createConnector, SHORT_GROUP_SESSIONS, SHORT_SESSIONS, startWorker } from './workers.ts'

const [broker, mongo] = await Promise.all([freshStart(SHORT_GROUP_SESSIONS), startMongoDb()])
const kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
const dir = mkdtempSync(join(tmpdir(), 'interop-mongodb-'))

const KINDS = ['kafka', 'ottla'] as const
const OWN = 'com.mongodb.kafka.connect'
const COMMON = { 'connection.uri': mongo.uri, 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }
const SOURCE = {
  ...COMMON,
  'connector.class': `${OWN}.MongoSourceConnector`,
  database: 'shop',
  'startup.mode': 'copy_existing',
}
const SINK = { ...COMMON, 'connector.class': `${OWN}.MongoSinkConnector` }
const EVENTS = { 'change.data.capture.handler': `${OWN}.sink.cdc.mongodb.ChangeStreamHandler` }
const END = 'the end'
const THING = {
  text: 'größer "a"\n',
  numbers: [1, Long.fromString('9007199254740993'), new Double(2), 1.5e-7, 1e21, Decimal128.fromString('12.50')],
  inner: { at: new Date('2026-02-03T12:34:56.780Z'), ref: new ObjectId(), none: null, empty: {} },
  raw: new Binary(Buffer.from([0, 255])),
  ordered: new Map([
    ['name', Number.NaN],
    ['2024', -Infinity],
  ]),
  pattern: new BSONRegExp('a+', 'i'),
}

type Documents = Collection<{ _id: number | string; count?: number; text?: string }>
const collection = (database: string, name: string): Documents => mongo.client.db(database).collection(name)

/** With the exact types. */
async function textOf(documents: Documents, projection: object = {}): Promise<string> {
  return BSON.EJSON.stringify(
    await documents.find({}, { sort: { _id: 1 }, projection, promoteValues: false }).toArray(),
    { relaxed: false },
  )
}

async function untilEqual(from: Documents, to: Documents, worker: ConnectWorker): Promise<void> {
  const look = async (): Promise<true | undefined> => (await textOf(from)) === (await textOf(to)) || undefined
  await until(`${to.namespace} is equal to ${from.namespace}`, LIMIT_MS, look, worker.output)
}

/**
 * The keys and values up to the first value with this text. A task that starts again may repeat its copy, so equal
 * records count once.
 */
async function recordsOf(topic: string, last: string): Promise<string[]> {
  const found: string[] = []
  await using consumer = kafka.consumer({
    topics: [topic],
    autoOffsetReset: 'earliest',
    signal: AbortSignal.timeout(LIMIT_MS),
  })
  for await (const { key, value } of consumer) {
    found.push(`${String(key)} ${String(value)}`)
    if (value?.includes(last) === true) return [...new Set(found)]
  }
  throw new Error(`${topic} has no record with ${last}: ${found.join('\n')}`)
}

const SOURCES = {
  events: {},
  extended: {
    'output.json.formatter': `${OWN}.source.json.formatter.ExtendedJson`,
    'change.stream.document.key.as.key': 'false',
  },
  documents: {
    'output.json.formatter': `${OWN}.source.json.formatter.SimplifiedJson`,
    pipeline: '[{"$match": {"operationType": {"$ne": "update"}}}]',
    'publish.full.document.only': 'true',
    'publish.full.document.only.tombstone.on.delete': 'true',
  },
}

async function sameRecords(workers: readonly ConnectWorker[]): Promise<void> {
  const things = collection('shop', 'things')
  await things.insertOne({ _id: 1, ...THING })
  for (const [at, kind] of KINDS.entries()) {
    for (const [name, settings] of Object.entries(SOURCES)) {
      await createConnector(workers[at]!, name, {
        ...SOURCE,
        ...settings,
        collection: 'things',
        'topic.prefix': `${kind}-${name}`,
      })
    }
    await createConnector(workers[at]!, 'mirror', {
      ...SINK,
      ...EVENTS,
      topics: `${kind}-events.shop.things`,
      database: kind,
      collection: 'things',
    })
  }
  const all = (last: string): Promise<string[][][]> =>
    Promise.all(
      KINDS.map((kind) =>
        Promise.all(Object.keys(SOURCES).map((name) => recordsOf(`${kind}-${name}.shop.things`, last))),
      ),
    )
  await all('größer')
  await things.insertMany([{ _id: 2, ...THING }, { _id: 'three' }])
  await things.updateOne({ _id: 1 }, { $set: { count: 1 }, $unset: { text: '' } })
  await things.replaceOne({ _id: 'three' }, { count: 3 })
  await things.deleteOne({ _id: 2 })
  await things.insertOne({ _id: 99, text: END })
  const [wanted, got] = await all(END)
  deepStrictEqual(got, wanted)
  for (const [at, kind] of KINDS.entries()) await untilEqual(things, collection(kind, 'things'), workers[at]!)
}

const idBy = (name: string): Record<string, string> => ({
  'document.id.strategy': `${OWN}.sink.processor.id.strategy.${name}Strategy`,
})
const writeBy = (name: string): Record<string, string> => ({
  'writemodel.strategy': `${OWN}.sink.writemodel.strategy.${name}Strategy`,
})

const SINKS = {
  keyed: { ...idBy('FullKey'), 'delete.on.null.values': 'true' },
  placed: { ...idBy('KafkaMetaData'), ...PLAIN_JSON },
  updated: {
    ...idBy('FullKey'),
    'topic.override.people.writemodel.strategy': writeBy('UpdateOneDefault')['writemodel.strategy']!,
  },
  business: {
    ...idBy('PartialValue'),
    ...writeBy('ReplaceOneBusinessKey'),
    'document.id.strategy.partial.value.projection.type': 'AllowList',
    'document.id.strategy.partial.value.projection.list': 'name',
  },
}

/** Without `delete.on.null.values`, MongoDB's connector fails at a record that has no value. That of Ottla skips it. */
const WITHOUT_TOMBSTONES = {
  transforms: 'drop',
  'transforms.drop.type': 'org.apache.kafka.connect.transforms.Filter',
  'transforms.drop.predicate': 'empty',
  predicates: 'empty',
  'predicates.empty.type': 'org.apache.kafka.connect.transforms.predicates.RecordIsTombstone',
}

async function sameDocuments(workers: readonly ConnectWorker[]): Promise<void> {
  await kafka.admin().topics.create({ name: 'people', partitions: 1 })
  await kafka.producer().sendBatch('people', [
    { key: '{"id": 1}', value: '{"name": "anna", "age": 30}' },
    { key: '{"id": 2}', value: '{"name": "ben"}' },
    { key: '{"id": 1}', value: '{"name": "anna", "height": 1.5}' },
    { key: '{"id": 2}', value: null },
    { key: '{"id": 3}', value: `{"name": "${END}"}` },
  ])
  for (const [name, settings] of Object.entries(SINKS)) {
    const texts = KINDS.map(async (kind, at) => {
      await createConnector(workers[at]!, `${kind}-${name}`, {
        ...SINK,
        ...settings,
        ...(kind === 'kafka' && name !== 'keyed' ? WITHOUT_TOMBSTONES : {}),
        topics: 'people',
        database: kind,
        collection: name,
      })
      const look = async (): Promise<string | undefined> => {
        const text = await textOf(collection(kind, name), name === 'business' ? { _id: 0 } : {})
        return text.includes(END) ? text : undefined
      }
      return await until(`the last document of ${kind} in ${name}`, LIMIT_MS, look, workers[at]!.output)
    })
    const [wanted, got] = await Promise.all(texts)
    deepStrictEqual(JSON.parse(got!), JSON.parse(wanted!))
  }
}

async function besideTheOriginal(): Promise<void> {
  const workers = await Promise.all(
    KINDS.map((kind) => startWorker(kind, kind, broker.bootstrap, dir, {}, ['mongo-kafka-2.0.1'])),
  )
  try {
    await sameRecords(workers)
    await sameDocuments(workers)
  } finally {
    await Promise.all(workers.map((worker) => worker.kill()))
  }
}

async function copyDespiteKills(): Promise<void> {
  const [stock, copy] = [collection('shop', 'stock'), collection('archive', 'stock')]
  const change = async (round: number): Promise<void> => {
    await stock.insertMany(Array.from({ length: 300 }, (_, at) => ({ _id: round * 300 + at, count: 0 })))
    await stock.updateMany({}, { $inc: { count: 1 } })
    await stock.deleteMany({ _id: { $mod: [10, round] } })
  }
  const start = (): Promise<ConnectWorker> => startWorker('ottla', 'copy', broker.bootstrap, dir, SHORT_SESSIONS)
  await change(0)
  let worker = await start()
  await createConnector(worker, 'source', { ...SOURCE, collection: 'stock' })
  await createConnector(worker, 'sink', {
    ...SINK,
    ...EVENTS,
    topics: 'shop.stock',
    database: 'archive',
    collection: 'stock',
  })
  // A second copy would not see the documents that are deleted meanwhile.
  await untilShown(worker, 'source/offsets', '_data')
  await change(1)
  await worker.kill()
  await change(2)
  worker = await start()
  await untilEqual(stock, copy, worker)
  await mongo.interrupt(async () => {
    await kafka.producer().send('shop.stock', { value: '{"operationType": "delete", "documentKey": {"_id": -1}}' })
    for (const name of ['source', 'sink']) await untilShown(worker, `${name}/status`, 'retries')
  })
  await change(3)
  await untilEqual(stock, copy, worker)
  await worker.kill()
}

async function addressIsEnough(): Promise<void> {
  const visits = collection('shop', 'visits')
  await visits.insertMany([{ _id: 1, text: 'start' }])
  const worker = await startWorker('ottla', 'addresses', broker.bootstrap, dir)
  await runOttla(['connect', 'create', `${mongo.uri}/shop`, '--tables', 'visits', '-u', worker.url])
  await runOttla([
    'connect',
    'create',
    `${mongo.uri}/archive`,
    '--topics',
    'shop.visits',
    '--tables',
    'visits',
    '-u',
    worker.url,
  ])
  await visits.updateOne({ _id: 1 }, { $set: { text: 'shop' } })
  await untilEqual(visits, collection('archive', 'visits'), worker)
  await worker.kill()
}

afterAll(async () => {
  await kafka.close()
  await Promise.all([mongo.stop(), broker.kill()])
})

test("records and documents are the same as with MongoDB's own connector", besideTheOriginal)
test('a collection is copied despite kills of the worker and of the server', copyDespiteKills)
test('the address of a database is enough', addressIsEnough)

test('rare values are copied byte for byte, and only bad documents are dropped', async () => {
  const worker = await startWorker('ottla', 'rare', broker.bootstrap, dir)
  onTestFinished(worker.kill)
  const insert = async (_id: number): Promise<void> => {
    const document = { _id, ...THING, marked: new Map([['_bsontype', 'ObjectId']]) }
    await collection('shop', 'rare').insertOne(document)
    await collection('shop', 'rare').updateOne({ _id }, [{ $set: { last: { $toDate: Long.MAX_VALUE } } }])
  }
  const bytesOf = async (database: string): Promise<string[]> => {
    const documents = await collection(database, 'rare')
      .find<Uint8Array>({}, { raw: true, sort: { _id: 1 } })
      .toArray()
    return documents.map((bytes) => Buffer.from(bytes).toString('hex'))
  }
  const expectCopy = async (): Promise<void> =>
    await expect.poll(() => bytesOf('archive'), { timeout: LIMIT_MS }).toEqual(await bytesOf('shop'))
  const sink = { ...SINK, ...EVENTS, topics: 'shop.rare', database: 'archive', 'errors.tolerance': 'all' }
  for (const document of ['{"a\\u0000": 1}', '{"$set": {"a": 1}}', '{"_id": [1]}']) {
    const value = `{"operationType": "insert", "documentKey": {"_id": 0}, "fullDocument": ${document}}`
    await kafka.producer().send('shop.rare', { value })
  }
  await insert(1)
  await createConnector(worker, 'rare-source', { ...SOURCE, collection: 'rare' })
  await createConnector(worker, 'rare-sink', { ...sink, collection: 'rare' })
  await expectCopy()
  await collection('shop', 'rare').drop()
  await insert(1)
  await insert(2)
  await expectCopy()
  await mongo.client.db('archive').createCollection('view', { viewOn: 'rare', pipeline: [] })
  await createConnector(worker, 'to-view', { ...sink, collection: 'view' })
  await untilShown(worker, 'to-view/status', 'FAILED')
})

test('the plan for a table or a captured collection applies updates and deletes', async () => {
  const worker = await startWorker('ottla', 'tables', broker.bootstrap, dir)
  onTestFinished(worker.kill)
  await kafka.admin().topics.create({ name: 'revenue', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  await kafka.producer().sendBatch('revenue', [
    { key: 'Chile', value: '{"total":1}' },
    { key: 'Italy', value: '{"total":2}' },
    { key: 'Chile', value: null },
    { key: 'Italy', value: '{"total":3}' },
  ])
  const carts = collection('shop', 'carts')
  await carts.insertMany([{ _id: 1 }, { _id: 2 }])
  const cluster = ['-u', worker.url, '-b', broker.bootstrap]
  await runOttla(['connect', 'create', `${mongo.uri}/shop`, '--tables', 'carts', ...cluster])
  await runOttla(['consume', 'shop.carts', '-c', '2', '-b', broker.bootstrap])
  await runOttla(['connect', 'create', `${mongo.uri}/mart`, '--topics', 'revenue,shop.carts', ...cluster])
  await expect
    .poll(() => collection('mart', 'revenue').find().toArray(), { timeout: 60_000 })
    .toEqual([{ _id: { key: 'Italy' }, key: 'Italy', total: 3 }])
  await carts.deleteOne({ _id: 1 })
  await untilEqual(carts, collection('mart', 'shop.carts'), worker)
})

/** Captures `shop.NAME` with the command. Resolves to a function that waits until the topic has these documents. */
async function capture(uri: string, name: string): Promise<(documents: Collection<never>) => Promise<void>> {
  const worker = await startWorker('ottla', name, broker.bootstrap, dir)
  onTestFinished(worker.kill)
  await runOttla(['connect', 'create', uri, '--tables', name, '-u', worker.url, '-b', broker.bootstrap])
  await untilShown(worker, `shop.${name}/status`, '"id":0,"state":"RUNNING"')
  const compacted = async (): Promise<string[]> => {
    const [end] = await kafka.admin().offsets.list(`shop.${name}`, 'end')
    const values = new Map<string, string[]>()
    if (end!.offset === 0) return []
    await using consumer = kafka.consumer({ topics: [`shop.${name}`], autoOffsetReset: 'earliest' })
    for await (const { key, value, offset } of consumer) {
      values.set(String(key), value === null ? [] : [JSON.stringify(JSON.parse(String(value)))])
      if (offset === end!.offset - 1) break
    }
    return [...values.values()].flat().sort()
  }
  return async (documents) => {
    const expected = (await documents.find().toArray()).map((document) => JSON.stringify(document)).sort()
    await expect.poll(compacted, { timeout: LIMIT_MS / 3, interval: 500 }).toEqual(expected)
  }
}

test('with shards, a document has one key, even if it moves to another shard', async () => {
  const { uri, client, stop } = await startShardedMongoDb()
  onTestFinished(stop)
  const admin = client.db('admin')
  await admin.command({ enableSharding: 'shop', primaryShard: 'config' })
  await admin.command({ shardCollection: 'shop.users', key: { region: 1 } })
  await admin.command({ moveRange: 'shop.users', min: { region: 'south' }, toShard: 'other' })
  const users = client.db('shop').collection<{ _id: number; region: string; plan?: string }>('users')
  const regionOf = (id: number): string => (id % 2 === 0 ? 'north' : 'south')
  const ids = Array.from({ length: 20 }, (_, id) => id)
  await users.insertMany(ids.map((_id) => ({ _id, region: regionOf(_id) })))
  const expectCopy = await capture(`${uri}/shop`, 'users')
  await expectCopy(users as never)
  await users.deleteOne({ _id: 0 })
  await users.updateOne({ _id: 1 }, { $set: { plan: 'paid' } })
  // The stream has a delete and an insert for each move, in either order.
  for (const _id of ids.slice(2)) {
    await users.updateOne({ _id, region: regionOf(_id) }, { $set: { region: regionOf(_id + 1) } })
  }
  await client.withSession((session) => session.withTransaction(() => users.deleteOne({ _id: 2 }, { session })))
  await expectCopy(users as never)
})

test('a copy from a secondary includes the writes that it had not applied yet', async () => {
  const primary = await startMongoDb()
  onTestFinished(primary.stop)
  const secondary = await startMongoDb('rs0', [], primary)
  onTestFinished(secondary.stop)
  const orders = primary.client.db('shop').collection<{ _id: number }>('orders')
  await orders.insertOne({ _id: 0 }, { writeConcern: { w: 2 } })
  const admin = secondary.client.db('admin')
  await admin.command({ fsync: 1, lock: true })
  await orders.insertMany([{ _id: 1 }, { _id: 2 }])
  const aggregations = async (): Promise<unknown> =>
    ((await admin.command({ serverStatus: 1 }))['metrics'] as { commands: { aggregate: unknown } }).commands.aggregate
  const before = await aggregations()
  const expectCopy = await capture(`${primary.uri}/shop?replicaSet=rs0&readPreference=secondary`, 'orders')
  await expect.poll(aggregations, { timeout: LIMIT_MS }).not.toEqual(before)
  await admin.command({ fsyncUnlock: 1 })
  await orders.insertOne({ _id: 3 })
  await expectCopy(orders as never)
})

test('a copy that starts over deletes the documents that have vanished since its first attempt', async () => {
  const server = await startMongoDb('rs0', ['--setParameter', 'enableTestCommands=1'])
  onTestFinished(server.stop)
  const items = server.client.db('shop').collection<{ _id: number }>('items')
  await items.insertMany(Array.from({ length: 1001 }, (_, _id) => ({ _id })))
  // After a failover, the new primary does not know the cursor.
  const data = { failCommands: ['getMore'], errorCode: 43, appName: 'copy' }
  const fail = (mode: string) => server.client.db('admin').command({ configureFailPoint: 'failCommand', mode, data })
  await fail('alwaysOn')
  const expectCopy = await capture(`${server.uri}/shop?appName=copy`, 'items')
  await runOttla(['consume', 'shop.items', '-c', '1000', '-b', broker.bootstrap])
  await items.deleteOne({ _id: 0 })
  await items.insertOne({ _id: -1 })
  await fail('off')
  await expectCopy(items as never)
})

/** Dumps a collection of the database `restored`. Resolves to a function that restores it. */
async function dump(uri: string, name: string, flags = ['--preserveUUID']): Promise<() => Promise<void>> {
  const run = async (tool: string, ...options: string[]): Promise<void> => {
    const args = [uri, `--archive=${join(dir, name)}.archive`, ...options]
    expect(await runCommand(join(condaFolder('mongo-tools'), 'bin', tool), args)).toMatchObject({ code: 0 })
  }
  await run('mongodump', '-d', 'restored', '-c', name)
  return () => run('mongorestore', '--drop', ...flags)
}

async function expectRepair(
  { uri, client }: Pick<MongoDb, 'uri' | 'client'>,
  name: string,
  backUp: (worker: ConnectWorker) => Promise<() => Promise<unknown>>,
): Promise<void> {
  const worker = await startWorker('ottla', name, broker.bootstrap, dir)
  onTestFinished(worker.kill)
  const documents = client.db('restored').collection<{ id: number }>(name)
  await restoredCopy({ kafka, worker }, name, {
    args: [`${uri}/restored?appName=copy`, '-b', broker.bootstrap],
    backUp: () => backUp(worker),
    ids: async () => (await documents.find().toArray()).map(({ id }) => id),
  })
}

test.each([
  ['new', []],
  ['same', ['--preserveUUID']],
])('a copy repairs a collection that was restored with the %s UUID', (name, flags) =>
  expectRepair(mongo, name, () => dump(mongo.uri, name, flags)),
)

// A router refuses --preserveUUID, so such a restore connects to the shard.
test('a copy repairs a collection that was restored on one of its shards', async () => {
  const cluster = await startShardedMongoDb()
  onTestFinished(cluster.stop)
  const admin = cluster.client.db('admin')
  await admin.command({ enableSharding: 'restored', primaryShard: 'config' })
  await admin.command({ shardCollection: 'restored.sharded', key: { _id: 1 } })
  await admin.command({ moveRange: 'restored.sharded', min: { _id: { id: 0 } }, toShard: 'other' })
  await expectRepair(cluster, 'sharded', () => dump(cluster.otherShardUri, 'sharded'))
})

test('a copy warns while it cannot check for a restore, and repairs one afterwards', async () => {
  const server = await startMongoDb('rs0', ['--setParameter', 'enableTestCommands=1'])
  onTestFinished(server.stop)
  const data = { failCommands: ['aggregate'], errorCode: 115, appName: 'copy' }
  const fail = (mode: string) => server.client.db('admin').command({ configureFailPoint: 'failCommand', mode, data })
  // The write that creates a collection has no file for its receipt.
  await server.client.db('restored').createCollection('hidden')
  await expectRepair(server, 'hidden', async (worker) => {
    const restore = await dump(server.uri, 'hidden')
    await fail('alwaysOn')
    await expect
      .poll(async () => JSON.stringify(await worker.ask('GET', '/connectors/hidden/status')), { timeout: LIMIT_MS / 4 })
      .toMatch(/would not notice a restore of collection hidden.*collStats/)
    return () => restore().then(() => fail('off'))
  })
})
