// Every sink with its real server. The connectors reach the servers through proxies, which a test can close.
import { mkdtempSync, readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connectAsync } from 'mqtt'
import { expect } from 'vitest'
import { freePort } from '../../../tools/free-port.mjs'
import { BUCKET, KEY, SECRET } from '../../harness/minio.ts'
import { Proxy } from '../../harness/proxy.ts'
import { startMariaDb } from '../servers/mariadb.ts'
import { startMinio } from '../servers/minio.ts'
import { startMongoDb } from '../servers/mongodb.ts'
import { startMosquitto } from '../servers/mosquitto.ts'
import { startOpenSearch } from '../servers/opensearch.ts'
import { startPostgres } from '../servers/postgres.ts'
import { startRedis } from '../servers/redis.ts'
import { startLake } from '../servers/seaweedfs.ts'
import { addYearOfCommits } from './iceberg-history.ts'

export interface Sink {
  readonly name: string
  readonly keeps: 'each record once' | 'each record at least once' | 'the last record of each key'
  /** Set if the sink cannot store two records with the same offset, and must fail with this message. */
  readonly reusedOffsetError?: RegExp
  readonly isLocal?: true
  /** Leaves a read-only standby at the sink's address. Resolves to a function that completes the failover. */
  readonly beginFailover?: () => Promise<() => Promise<unknown>>
  /** Gives the target the history that a year of commits leaves. Resolves to a check that it has shrunk. */
  readonly age?: (topic: string) => Promise<() => Promise<void>>
  readonly config: (topic: string) => Readonly<Record<string, string>>
  /** Reads the field `id` of everything that the server has for a topic. */
  readonly read: (topic: string) => Promise<readonly string[]>
}

/** The largest request that the servers with such a setting accept. Providers set it lower than the defaults. */
export const MAX_REQUEST_BYTES: number = 256 * 1024

const proxies = new Map<number, Proxy>()
const servers: { readonly stop: () => unknown }[] = []

export async function startSinks(): Promise<Sink[]> {
  const starts = [s3, iceberg, search, mongoDb, databases, redis, mqtt, webhook, file]
  return (await Promise.all(starts.map((start) => start()))).flat()
}

export async function stopServers(): Promise<void> {
  for (const proxy of proxies.values()) proxy.close()
  for (const server of servers.toReversed()) await server.stop()
}

export async function duringOutage(work: () => Promise<void>): Promise<void> {
  for (const proxy of proxies.values()) proxy.close()
  try {
    await work()
  } finally {
    for (const [port, proxy] of proxies) await proxy.listen(port)
  }
}

function track<T extends (typeof servers)[number]>(server: T): T {
  servers.push(server)
  return server
}

async function proxied(url: string): Promise<string> {
  const target = new URL(url).port
  const proxy = new Proxy(Number(target))
  const port = await freePort()
  await proxy.listen(port)
  proxies.set(port, proxy)
  return url.replace(`:${target}`, `:${port}`)
}

const idOf = (json: string): string => (JSON.parse(json) as { id: string }).id
const linesOf = (lines: string): string[] => lines.split('\n').filter((line) => line !== '')

async function s3(): Promise<Sink[]> {
  const minio = track(await startMinio())
  const config = {
    'connector.class': 'S3Sink',
    'store.url': await proxied(minio.url),
    's3.bucket.name': BUCKET,
    'aws.access.key.id': KEY,
    'aws.secret.access.key': SECRET,
    'format.class': 'ParquetFormat',
    'flush.size': '5',
  }
  const read: Sink['read'] = async (topic) =>
    (await minio.read(`topics/${topic}`)).flatMap(({ rows }) => rows.map(({ id }) => id as string))
  return [{ name: 's3', keeps: 'each record once', config: () => config, read }]
}

async function iceberg(): Promise<Sink[]> {
  const lake = track(await startLake())
  const uri = await proxied(lake.catalog['uri']!)
  const config: Sink['config'] = (topic) => ({
    ...lake.settings,
    'connector.class': 'IcebergSink',
    'iceberg.catalog.uri': uri,
    'iceberg.tables': `shop.${topic}`,
    'iceberg.tables.auto-create-enabled': 'true',
    'iceberg.control.commit.interval-ms': '300',
    // SeaweedFS 4.18 can acknowledge two simultaneous commits with the same parent, and then keeps only one.
    'tasks.max': '1',
  })
  const read: Sink['read'] = async (topic) =>
    (await lake.python(`result = catalog.load_table('shop.${topic}').scan().to_arrow()['id'].to_pylist()`)) as string[]
  return [{ name: 'iceberg', keeps: 'each record once', config, read, age: (topic) => addYearOfCommits(lake, topic) }]
}

async function search(): Promise<Sink[]> {
  const { url } = track(await startOpenSearch({ 'http.max_content_length': `${MAX_REQUEST_BYTES}b` }))
  const setReadOnly = (isReadOnly: boolean): Promise<Response> =>
    fetch(`${url}/_cluster/settings`, {
      method: 'PUT',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ persistent: { 'cluster.blocks.read_only': isReadOnly } }),
    })
  const beginFailover: Sink['beginFailover'] = () => setReadOnly(true).then(() => () => setReadOnly(false))
  const common = { 'connector.class': 'ElasticsearchSink', 'connection.url': await proxied(url) }
  const sink = (name: string, keeps: Sink['keeps'], ignoresKey: boolean): Sink => ({
    name,
    keeps,
    beginFailover,
    config: (topic) => ({
      ...common,
      'key.ignore': String(ignoresKey),
      'topic.index.map': `${topic}:${name}-${topic}`,
    }),
    read: async (topic) => {
      await fetch(`${url}/${name}-${topic}/_refresh`, { method: 'POST' })
      const response = await fetch(`${url}/${name}-${topic}/_search?size=1000`)
      const { hits } = (await response.json()) as { hits: { hits: { _source: { id: string } }[] } }
      return hits.hits.map(({ _source }) => _source.id)
    },
  })
  return [
    sink('search-by-key', 'the last record of each key', false),
    sink('search-by-offset', 'each record once', true),
  ]
}

async function mongoDb(): Promise<Sink[]> {
  const { uri, client } = track(await startMongoDb())
  const config = {
    'connector.class': 'MongoSink',
    'connection.uri': `${await proxied(uri)}/?directConnection=true&serverSelectionTimeoutMS=1000`,
    database: 'shop',
    'document.id.strategy': 'com.mongodb.kafka.connect.sink.processor.id.strategy.KafkaMetaDataStrategy',
  }
  const read: Sink['read'] = async (topic) =>
    (await client.db('shop').collection<{ id: string }>(topic).find().toArray()).map(({ id }) => id)
  const beginFailover: Sink['beginFailover'] = async () => {
    await client.db('admin').command({ replSetStepDown: 3600, force: true })
    return () => client.db('admin').command({ replSetFreeze: 0 })
  }
  return [{ name: 'mongodb', keeps: 'each record once', config: () => config, read, beginFailover }]
}

async function databases(): Promise<Sink[]> {
  const postgres = track(await startPostgres())
  const mariaDb = track(await startMariaDb())
  await mariaDb.sql(`CREATE DATABASE sinks; SET GLOBAL max_allowed_packet = ${MAX_REQUEST_BYTES}`)
  await mariaDb.sql(`REVOKE SUPER, READ_ONLY ADMIN ON *.* FROM ${mariaDb.changes['database.user']}`)
  const beginFailover: Sink['beginFailover'] = () =>
    postgres.demote().then(() => () => postgres.sql('SELECT pg_promote()'))
  const jdbc = {
    'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
    'connection.url': `jdbc:${await proxied(`postgresql://127.0.0.1:${postgres.port}/postgres`)}`,
    'connection.user': postgres.changes['database.user']!,
    'connection.password': postgres.changes['database.password']!,
    'insert.mode': 'upsert',
    'auto.create': 'true',
    'retry.backoff.ms': '1',
  }
  const debezium = {
    'connector.class': 'io.debezium.connector.jdbc.JdbcSinkConnector',
    'connection.url': `jdbc:${await proxied(`mariadb://127.0.0.1:${mariaDb.port}/sinks`)}`,
    'connection.username': mariaDb.changes['database.user']!,
    'connection.password': mariaDb.changes['database.password']!,
    'primary.key.mode': 'kafka',
    'schema.evolution': 'basic',
    'flush.retry.delay.ms': '1',
  }
  const byOffset = { keeps: 'each record once', reusedOffsetError: /different row .* Write to a new table/ } as const
  return [
    {
      name: 'jdbc-by-key',
      beginFailover,
      keeps: 'the last record of each key',
      config: (topic) => ({
        ...jdbc,
        'pk.mode': 'record_key',
        'pk.fields': 'k',
        'table.name.format': `by_key_${topic}`,
      }),
      read: async (topic) => linesOf(await postgres.sql(`SELECT id FROM by_key_${topic}`)),
    },
    {
      ...byOffset,
      name: 'jdbc-by-offset',
      beginFailover,
      config: () => ({ ...jdbc, 'pk.mode': 'kafka' }),
      read: async (topic) => linesOf(await postgres.sql(`SELECT id FROM ${topic}`)),
    },
    {
      ...byOffset,
      name: 'debezium-jdbc',
      beginFailover: () =>
        mariaDb.sql('SET GLOBAL read_only = 1').then(() => () => mariaDb.sql('SET GLOBAL read_only = 0')),
      config: () => debezium,
      read: async (topic) => linesOf(await mariaDb.sql(`SELECT id FROM sinks.${topic}`)),
    },
  ]
}

async function redis(): Promise<Sink[]> {
  let [primary, replica] = [track(await startRedis()), track(await startRedis())]
  const portOf = (uri: string): number => Number(new URL(uri).port)
  const follow = async (): Promise<void> => {
    await primary.ask('CONFIG', 'SET', 'repl-diskless-sync-delay', '0')
    await replica.ask('CONFIG', 'SET', 'repl-diskless-load', 'swapdb')
    await replica.ask('REPLICAOF', '127.0.0.1', String(portOf(primary.uri)))
    await expect.poll(() => replica.ask('ROLE'), { timeout: 60_000 }).toContain('connected')
  }
  const config = { 'connector.class': 'RedisSink', 'redis.uri': await proxied(primary.uri) }
  // Open connections stay with the demoted server, as they do after a change in DNS.
  const beginFailover: Sink['beginFailover'] = async () => {
    await follow()
    await replica.ask('REPLICAOF', 'NO', 'ONE')
    ;[primary, replica] = [replica, primary]
    await follow()
    return async () => (proxies.get(portOf(config['redis.uri']))!.to = portOf(primary.uri))
  }
  const read: Sink['read'] = async (topic) =>
    ((await primary.ask('XRANGE', topic, '-', '+')) as [string, string[]][]).map(([, fields]) => fields[1]!)
  return [{ name: 'redis', keeps: 'each record at least once', config: () => config, read, beginFailover }]
}

async function mqtt(): Promise<Sink[]> {
  const { uri } = track(await startMosquitto())
  const subscriber = await connectAsync(uri)
  track({ stop: () => subscriber.endAsync(true) })
  const received: { topic: string; id: string }[] = []
  subscriber.on('message', (topic, payload) => received.push({ topic, id: idOf(String(payload)) }))
  await subscriber.subscribeAsync('#', { qos: 1 })
  const config = { 'connector.class': 'MqttSink', 'mqtt.server.uri': await proxied(uri), 'mqtt.qos': '1' }
  const read: Sink['read'] = async (topic) => received.filter((one) => one.topic === topic).map(({ id }) => id)
  return [{ name: 'mqtt', keeps: 'each record at least once', config: () => config, read }]
}

/** The receiver discards repeats by their CloudEvents id. */
async function webhook(): Promise<Sink[]> {
  const events = new Map<string, string>()
  const server = createServer((request, response) => {
    const accept = (body: string): void => {
      const eventId = String(request.headers['ce-id'])
      if (!events.has(eventId)) events.set(eventId, idOf(body))
      response.end()
    }
    text(request).then(accept, () => response.destroy())
  })
  const port = await freePort()
  server.listen(port, '127.0.0.1')
  track({ stop: () => server.close() })
  const config = {
    'connector.class': 'HttpSink',
    'http.url': await proxied(`http://127.0.0.1:${port}`),
    'http.format': 'cloudevents-binary',
    'retry.backoff.ms': '1',
  }
  const read: Sink['read'] = async (topic) =>
    [...events].filter(([key]) => key.startsWith(`${topic}:`)).map(([, id]) => id)
  return [{ name: 'http', keeps: 'each record once', config: () => config, read }]
}

async function file(): Promise<Sink[]> {
  const dir = mkdtempSync(join(tmpdir(), 'interop-file-sink-'))
  const config: Sink['config'] = (topic) => ({ 'connector.class': 'FileStreamSink', file: join(dir, topic) })
  const read: Sink['read'] = async (topic) => linesOf(readFileSync(join(dir, topic), 'utf8')).map(idOf)
  return [{ name: 'file', keeps: 'each record at least once', isLocal: true, config, read }]
}
