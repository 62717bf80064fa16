/** Measures the workers of Connect with the file connectors and the JDBC sink, and schema lookups. */
import { statSync, writeFileSync } from 'node:fs'
import { Agent, get } from 'node:http'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { Kafka } from '@ottla/client'
import pg from 'pg'
import { PASSWORD, type Postgres, startPostgres, USER } from '../interop/connect/servers/postgres.ts'
import { type ConnectWorker, createConnector, kafkaWorker, startWorker } from '../interop/connect/workers.ts'
import { install } from '../interop/harness/install.ts'
import { type Child, startChild, stopChild, until } from '../interop/harness/process.ts'
import { Proxy } from '../interop/harness/proxy.ts'
import { freePort } from '../tools/free-port.mjs'
import { digits, median, spread, writeSection } from './report.ts'
import { JVM, ottlaCommand, type ServerKind, startServer } from './servers.ts'

const LINES = 300_000
const LINE_BYTES = 100
const LIMIT_MS = 120_000
const COPY_LIMIT_MS = 600_000
const POLL_MS = 20
const CONNECTIONS = 16
const LOOKING_MS = 1500
const SCHEMAS = 100
const TEXT = { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }

/** Writes the section about Connect into the page `out`. */
export async function connect(work: string, pairs: number, out: string): Promise<void> {
  install(['kafka-connect'])
  const broker = await startServer('ottla', join(work, 'connect'), false)
  try {
    await using kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
    const lines = join(work, 'lines.txt')
    writeFileSync(
      lines,
      Array.from({ length: LINES }, (_, at) => `${String(at).padEnd(LINE_BYTES - 1, 'x')}\n`).join(''),
    )
    const rates: Record<ServerKind, (readonly number[])[]> = { kafka: [], ottla: [] }
    for (let pair = 0; pair < pairs; pair++) {
      for (const kind of ['kafka', 'ottla'] as const) {
        const name = `${kind}-${pair}`
        const worker = await startWorker(commandOf(kind), name, broker.bootstrap, work, {
          'offset.flush.interval.ms': '60000',
          // Otherwise the worker of Apache Kafka reads all its jars at each start.
          'plugin.discovery': 'service_load',
        })
        try {
          await copy(kafka, worker, lines, `${name}-warm`)
          rates[kind].push(await copy(kafka, worker, lines, name))
        } finally {
          await worker.kill()
        }
        console.log(`connect ${pair + 1}/${pairs} ${kind}: ${rates[kind].at(-1)!.map(digits).join(' ')}`)
      }
    }
    const row = (what: string, at: number): string =>
      rowOf(
        what,
        rates.kafka.map((one) => one[at]!),
        rates.ottla.map((one) => one[at]!),
      )
    writeSection(out, '## Connect and schema registry', [
      `Written by \`npm run bench:features -- --only connect\`; do not edit. The worker of Apache Kafka 4.4.0 and that of Ottla in alternation (pairs: ${pairs}), against the same Ottla broker.`,
      `Each copies ${LINES.toLocaleString('en')} lines of ${LINE_BYTES} bytes with \`StringConverter\`, after an unmeasured warm-up copy.`,
      '',
      '| Thousand records per second | Apache Kafka | Ottla | Ratio |',
      '| --- | --- | --- | --- |',
      row('from a file into a topic', 0),
      row('from a topic into a file', 1),
      '',
      `Apache Kafka has no schema registry, so the baseline is a Node server that returns a fixed response. One client sends requests on ${CONNECTIONS} connections.`,
      '',
      '| Thousand lookups per second | Fixed response | Ottla | Ratio |',
      '| --- | --- | --- | --- |',
      await lookUps(broker.bootstrap, pairs),
    ])
  } finally {
    await broker.stop()
  }
}

const CHANGES = 60_000
const ROUND_TRIP_MS = 2
const JDBC_WORKLOADS = {
  snapshot: { title: 'new rows', idOf: (index: number) => index, isDelete: () => false },
  changes: {
    title: 'changes to 5,000 rows, of which every 11th is a delete',
    idOf: (index: number) => crc32(String(index)) % 5000,
    isDelete: (index: number) => index % 11 === 0,
  },
}
const ORDER_FIELDS = [
  { field: 'id', type: 'int64' },
  { field: 'seq', type: 'int32' },
  { field: 'customer', type: 'string' },
  { field: 'total', type: 'double' },
  { field: 'created', type: 'int64', name: 'io.debezium.time.MicroTimestamp' },
]

/** Writes the section about the JDBC sink into the page `out`. */
export async function jdbcSinks(work: string, pairs: number, out: string): Promise<void> {
  install(['kafka-connect', 'debezium-jdbc', 'postgresql'])
  await using resources = new AsyncDisposableStack()
  const broker = resources.adopt(await startServer('ottla', join(work, 'jdbc'), false), (server) => server.stop())
  const postgres = resources.adopt(await startPostgres(), (server) => server.stop())
  await produceOrders(broker.bootstrap)
  const rates: Record<ServerKind, Record<string, number[]>> = { kafka: {}, ottla: {} }
  for (let pair = 0; pair < pairs; pair++) {
    for (const kind of ['kafka', 'ottla'] as const) {
      const name = `jdbc_${kind}_${pair}`
      const worker = await startWorker(commandOf(kind, ['debezium-jdbc-3.5.0']), name, broker.bootstrap, work, {
        'offset.flush.interval.ms': '60000',
        'plugin.discovery': 'service_load',
      })
      try {
        await writeOrders(worker, postgres, 'snapshot', `${name}_warm`)
        for (const topic of Object.keys(JDBC_WORKLOADS)) {
          const rate = await writeOrders(worker, postgres, topic, `${name}_${topic}`)
          rates[kind][topic] = [...(rates[kind][topic] ?? []), rate]
          console.log(`jdbc ${pair + 1}/${pairs} ${kind} ${topic}: ${digits(rate)}`)
        }
      } finally {
        await worker.kill()
      }
    }
    for (const topic of Object.keys(JDBC_WORKLOADS)) {
      const digestOf = (kind: ServerKind): Promise<string> =>
        postgres.sql(`SELECT md5(string_agg(t::text, '' ORDER BY id)) FROM jdbc_${kind}_${pair}_${topic} t`)
      if ((await digestOf('kafka')) !== (await digestOf('ottla'))) throw new Error(`the sinks disagree about ${topic}`)
    }
  }
  writeSection(out, '## JDBC sink', [
    `Written by \`npm run bench:features -- --only jdbc\`; do not edit. Debezium's JDBC sink 3.5 in Apache Kafka's worker and Ottla's sink in alternation (pairs: ${pairs}), with the same configuration and default batching.`,
    `After a warm-up, one task upserts ${CHANGES.toLocaleString('en')} JSON records of five columns into PostgreSQL without fsync, through a proxy that adds ${ROUND_TRIP_MS} ms to each round trip.`,
    '',
    '| Thousand records per second | Debezium | Ottla | Ratio |',
    '| --- | --- | --- | --- |',
    ...Object.entries(JDBC_WORKLOADS).map(([topic, { title }]) =>
      rowOf(title, rates.kafka[topic]!, rates.ottla[topic]!),
    ),
  ])
}

async function produceOrders(bootstrap: string): Promise<void> {
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  const producer = kafka.producer()
  const encode = (fields: readonly object[], payload: object): string =>
    JSON.stringify({ schema: { type: 'struct', fields }, payload })
  for (const [topic, { idOf, isDelete }] of Object.entries(JDBC_WORKLOADS)) {
    await kafka.admin().topics.create({ name: topic, partitions: 1 })
    const records = Array.from({ length: CHANGES }, (_, index) => {
      const id = idOf(index)
      const row = { id, seq: index + 1, customer: `customer ${id}`, total: index / 4, created: 1.7e15 + index }
      return {
        key: encode(ORDER_FIELDS.slice(0, 1), { id }),
        value: isDelete(index) ? null : encode(ORDER_FIELDS, row),
      }
    })
    for (let start = 0; start < CHANGES; start += 5000) {
      await producer.sendBatch(topic, records.slice(start, start + 5000))
    }
  }
}

/** Returns thousands of records per second. */
async function writeOrders(worker: ConnectWorker, postgres: Postgres, topic: string, table: string): Promise<number> {
  await postgres.sql(
    `CREATE TABLE ${table} (id bigint PRIMARY KEY, seq int, customer text, total float8, created timestamp); CREATE INDEX ON ${table} (seq)`,
  )
  const [proxy, port] = [new Proxy(postgres.port), await freePort()]
  proxy.latencyMs = ROUND_TRIP_MS / 2
  await proxy.listen(port)
  const client = new pg.Client({
    host: '127.0.0.1',
    port: postgres.port,
    user: USER,
    password: PASSWORD,
    database: 'postgres',
  })
  try {
    await client.connect()
    await createConnector(worker, table, {
      'connector.class': 'io.debezium.connector.jdbc.JdbcSinkConnector',
      'connection.url': `jdbc:postgresql://127.0.0.1:${port}/postgres`,
      'connection.username': USER,
      'connection.password': PASSWORD,
      topics: topic,
      'collection.name.format': table,
      'insert.mode': 'upsert',
      'primary.key.mode': 'record_key',
      'delete.enabled': 'true',
      'key.converter': 'org.apache.kafka.connect.json.JsonConverter',
    })
    const progress = `SELECT coalesce(max(seq), 0) AS seq FROM ${table}`
    return await rateOf(async () => (await client.query<{ seq: number }>(progress)).rows[0]!.seq, CHANGES)
  } catch (error) {
    throw new Error(`cannot fill ${table}: ${worker.output().slice(-3000)}`, { cause: error })
  } finally {
    await worker.ask('DELETE', `/connectors/${table}`)
    await client.end()
    proxy.close()
  }
}

function rowOf(what: string, others: readonly number[], ours: readonly number[]): string {
  return `| ${what} | ${spread(others)} | ${spread(ours)} | ${digits(median(ours.map((one, at) => one / others[at]!)))} |`
}

function commandOf(kind: ServerKind, plugins: readonly string[] = []): readonly [string, ...string[]] {
  if (kind === 'ottla') return [process.execPath, ...ottlaCommand(), 'connect', 'start', '--config']
  return ['java', ...JVM, ...kafkaWorker(plugins)]
}

/** Returns the rates of the source and of the sink. One runs after the other. */
async function copy(kafka: Kafka, worker: ConnectWorker, lines: string, topic: string): Promise<readonly number[]> {
  const admin = kafka.admin()
  await admin.topics.create({ name: topic, partitions: 1 })
  await createConnector(worker, `${topic}-source`, {
    ...TEXT,
    'connector.class': 'FileStreamSource',
    file: lines,
    topic,
  })
  const source = await rateOf(async () => (await admin.offsets.list(topic, 'end'))[0]!.offset)
  const file = `${lines}.${topic}`
  await createConnector(worker, `${topic}-sink`, { ...TEXT, 'connector.class': 'FileStreamSink', file, topics: topic })
  const sink = await rateOf(() => (statSync(file, { throwIfNoEntry: false })?.size ?? 0) / LINE_BYTES)
  await admin.topics.delete(topic)
  return [source, sink]
}

/** In thousands a second. The time begins with the first records, so the start of the connector does not count. */
async function rateOf(count: () => number | Promise<number>, total = LINES): Promise<number> {
  let first: { readonly done: number; readonly at: number } | null = null
  for (const end = performance.now() + COPY_LIMIT_MS; performance.now() < end; await pause(POLL_MS)) {
    const done = await count()
    if (done > 0) first ??= { done, at: performance.now() }
    if (done >= total) return (done - first!.done) / (performance.now() - first!.at)
  }
  throw new Error(`the connector has not copied ${total} records after ${COPY_LIMIT_MS / 1000} s`)
}

async function lookUps(bootstrap: string, pairs: number): Promise<string> {
  const urlOf = (child: Child): Promise<string> =>
    until('the server', LIMIT_MS, () => /http:\/\/[\d.:]+/.exec(child.output())?.[0])
  const children = [startChild(process.execPath, [...ottlaCommand(), 'registry', '-b', bootstrap, '--port', '0'])]
  try {
    const registry = await urlOf(children[0]!)
    for (let at = 0; at < SCHEMAS; at++) {
      const fields = Array.from({ length: 10 }, (_, field) => ({ name: `field${field}`, type: 'string' }))
      const body = JSON.stringify({ schema: JSON.stringify({ type: 'record', name: `Record${at}`, fields }) })
      await fetch(`${registry}/subjects/s${at}/versions`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body,
      })
    }
    const answer = await (await fetch(`${registry}/schemas/ids/1`)).text()
    const program = `const server = require('http').createServer((_, response) => response.end(process.argv[1]))
      server.listen(0, '127.0.0.1', () => console.log('http://127.0.0.1:' + server.address().port))`
    children.push(startChild(process.execPath, ['-e', program, answer]))
    const fixed = await urlOf(children[1]!)
    const [others, ours]: [number[], number[]] = [[], []]
    for (let pair = 0; pair <= pairs; pair++) {
      others.push(await askMany(fixed))
      ours.push(await askMany(registry))
    }
    // The first pair only warms up.
    return rowOf('a schema by its id, over HTTP', others.slice(1), ours.slice(1))
  } finally {
    await Promise.all(children.map((child) => stopChild(child)))
  }
}

/** Returns thousands of answers a second. */
async function askMany(url: string): Promise<number> {
  const agent = new Agent({ keepAlive: true })
  const ask = (id: number): Promise<void> =>
    new Promise((resolve, reject) => {
      get(`${url}/schemas/ids/${id}`, { agent }, (response) => {
        if (response.statusCode === 200) response.resume().on('end', resolve)
        else reject(new Error(`${url} responded with ${response.statusCode}`))
      }).on('error', reject)
    })
  const start = performance.now()
  let count = 0
  const keepAsking = async (): Promise<void> => {
    while (performance.now() - start < LOOKING_MS) await ask(1 + (count++ % SCHEMAS))
  }
  await Promise.all(Array.from({ length: CONNECTIONS }, keepAsking))
  agent.destroy()
  return count / (performance.now() - start)
}
