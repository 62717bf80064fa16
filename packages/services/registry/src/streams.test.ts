import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '@ottla/base'
import { Kafka, json as plainJson, type Serde, string, topic } from '@ottla/client'
import { avro, Decimal, json, protobuf, type SerdeOptions } from '@ottla/schema/serdes'
import {
  JoinWindows,
  KafkaStreams,
  type KafkaStreamsOptions,
  type KStream,
  keyValueStore,
  SessionWindows,
  StreamsBuilder,
  TimeWindows,
  type Topology,
  TopologyRunner,
  untilTimeLimit,
  untilWindowCloses,
} from '@ottla/streams'
import { TopologyTestDriver } from '@ottla/streams/testing'
import { startKafka } from '@ottla/testing'
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { z } from 'zod'
import { topicOf } from './enforcement.ts'
import { type Served, serveRegistry } from './served.test-support.ts'

let brokers: readonly string[]
let registry: Served

beforeAll(async () => {
  const broker = await startKafka()
  brokers = broker.brokers
  registry = await serveRegistry(brokers)
  return async () => {
    await registry.close()
    await broker.stop()
  }
})

type Key = { id: string }
type Sale = { shop: string; total: number }
type Fields = Readonly<Record<string, 'string' | 'double'>>
/** Makes a serde for records with these fields. */
type Format = <T extends object>(name: string, fields: Fields) => Serde<T>

const inAvro =
  (options: (name: string) => SerdeOptions = () => ({}), more: object[] = []): Format =>
  (name, fields) => {
    const own = Object.entries(fields).map(([field, type]) => ({ name: field, type }))
    // A key with another schema is another key.
    const all = name.endsWith('Key') ? own : [...own, ...more]
    return avro(JSON.stringify({ type: 'record', name, fields: all }), options(name)) as Serde<never>
  }

const FORMATS: Readonly<Record<string, Format>> = {
  Avro: inAvro(),
  'Avro in headers': inAvro(() => ({ schemaIdLocation: 'header' })),
  Protobuf: (name, fields) => {
    const lines = Object.entries(fields).map(([field, type], at) => `${type} ${field} = ${at + 1};`)
    return protobuf(`syntax = "proto3"; message ${name} { ${lines.join(' ')} }`)
  },
  zod: (_name, fields) => {
    const shape = Object.entries(fields).map(([field, type]) => [field, type === 'string' ? z.string() : z.number()])
    return json(z.object(Object.fromEntries(shape) as object)) as Serde<unknown> as Serde<never>
  },
}

/** Every stateful operator writes its results to the topic `out`, with its name as their key. */
function shop(format: Format) {
  const [key, sale] = [
    format<Key>('SaleKey', { id: 'string' }),
    format<Sale>('Sale', { shop: 'string', total: 'double' }),
  ]
  const shopKey = format<{ code: string }>('ShopKey', { code: 'string' })
  const note = format<{ text: string }>('Note', { text: 'string' })
  const topics = {
    sales: topic('sales', { key, value: sale }),
    notes: topic('notes', { key, value: note }),
    shops: topic('shops', { key: shopKey, value: note }),
    cities: topic('cities', { key: shopKey, value: note }),
    out: topic('out', { key: string(), value: string() }),
  }
  const builder = new StreamsBuilder()
  const names: string[] = []
  const show = <K, V>(name: string, stream: KStream<K, V>): void => {
    names.push(name)
    stream
      .map((...both) => [name, JSON.stringify(both.slice(0, 2), ['key', 'id', 'code', 'total', 'text'])])
      .to(topics.out)
  }
  const both = (one: Sale | null, other: { text: string } | null): string => `${one?.total} ${other?.text}`
  const add = (one: Sale, other: Sale): Sale => ({ shop: one.shop, total: one.total + other.total })
  const [sales, notes] = [builder.stream(topics.sales), builder.stream(topics.notes)]
  const grouped = sales.skipTombstones().groupByKey()
  const sums = grouped.reduce(add, { store: 'sums' })
  const versions = notes.toTable({ store: 'versions', historyRetentionMs: 1000 })
  show('reduce', sums.toStream())
  show('table', sales.leftJoin(versions, both, { gracePeriodMs: 10 }))
  show(
    'global',
    sales.leftJoin(builder.globalTable(topics.cities, { store: 'cities' }), (_, one) => ({ code: one.shop }), both),
  )
  show('streams', sales.outerJoin(notes, both, new JoinWindows({ beforeMs: 50, graceMs: 0 })))
  show('tables', sums.join(versions, both).toStream())
  show('foreign', sums.join(builder.table(topics.shops), (_, one) => ({ code: one.shop }), both).toStream())
  show('suppress', sums.suppress(untilTimeLimit(50)).toStream())
  const windows = grouped.windowedBy(new TimeWindows({ sizeMs: 100, graceMs: 0 })).reduce(add, { store: 'windows' })
  show('windows', windows.suppress(untilWindowCloses()).toStream().repartition())
  show(
    'sessions',
    grouped
      .windowedBy(new SessionWindows({ gapMs: 50, graceMs: 0 }))
      .reduce(add)
      .toStream(),
  )
  const byShop = sums.groupBy((_, one) => [{ code: one.shop }, one], { key: shopKey, value: sale })
  show('regroup', byShop.reduce(add, (all, one) => add(all, { ...one, total: -one.total })).toStream())
  const together = grouped
    .cogroup<Sale>((_, one, all) => add(all, one))
    .cogroup(notes.groupByKey(), (_, __, all) => all)
  show('cogroup', together.aggregate(() => ({ shop: 'x', total: 1 }), { value: sale }).toStream())
  const last = keyValueStore('last', { key, value: sale })
  const previous = sales.process<Key, Sale | null>(
    (context) => (record) => {
      const store = context.getStateStore(last)
      context.forward({ key: record.key, value: store.get(record.key) })
      store.put(record.key, record.value)
    },
    { stores: [last] },
  )
  show('processor', previous)
  return { topics, names, topology: builder.build() }
}

const INPUTS = [
  ['cities', { code: 'n' }, { text: 'Oslo' }, 1],
  ['shops', { code: 'n' }, { text: 'north' }, 2],
  ['notes', { id: 'a' }, { text: 'gift' }, 3],
  ['sales', { id: 'a' }, { shop: 'n', total: 5 }, 10],
  ['notes', { id: 'b' }, { text: 'alone' }, 11],
  ['sales', { id: 'c' }, { shop: 'n', total: 2 }, 12],
  ['shops', { code: 'n' }, { text: 'North' }, 15],
  ['sales', { id: 'a' }, { shop: 'n', total: 7 }, 20],
  ['sales', { id: 'a' }, { shop: 's', total: 1 }, 500],
] as const

async function inDriver(format: Format): Promise<unknown[]> {
  const { topics, names, topology } = shop(format)
  const driver = new TopologyTestDriver(topology)
  for (const [name, key, value, timestamp] of INPUTS) {
    await driver
      .createInputTopic(topics[name] as typeof topics.sales)
      .pipeInput(key as never, value as never, { timestamp })
  }
  const results = await driver.createOutputTopic(topics.out).readKeyValuesToList()
  expect(new Set(results.map(([name]) => name))).toEqual(new Set(names))
  return results
}

it.each(Object.entries(FORMATS))(
  'every stateful operator takes %s, and the driver sends no request',
  async (_, format) => {
    const fetched = vi.spyOn(globalThis, 'fetch')
    onTestFinished(() => fetched.mockRestore())
    expect(await inDriver(format)).toEqual(await inDriver(() => plainJson()))
    expect(fetched).not.toHaveBeenCalled()
  },
)

it('registers only one schema in each subject', async () => {
  await new TopologyRunner(shop(inAvro()).topology, {
    applicationId: 'subjects',
    now: () => 0,
    registry: registry.url,
  }).punctuate()
  const subjects = (await (await fetch(`${registry.url}/subjects`)).json()) as string[]
  expect(subjects).toEqual(expect.arrayContaining(['subjects-sums-changelog-key', 'subjects-sums-changelog-value']))
  expect(subjects.filter((one) => !one.startsWith('subjects-'))).toEqual([])
})

it('keeps a serde with its own registry in the test driver', async () => {
  expect(await inDriver(inAvro(() => ({ registry: 'http://127.0.0.1:1', register: false })))).not.toEqual([])
})

/** Runs an application with its own client, and so with an empty cache of schemas. */
function start(topology: Topology, options: Omit<KafkaStreamsOptions, 'kafka'>, callTimeoutMs = 60_000) {
  const warnings: string[] = []
  const logger = {
    ...silentLogger,
    log: (level: string, message: string) => {
      if (level === 'warn') warnings.push(message)
    },
  }
  const kafka = new Kafka({ brokers, registry: registry.url, logger, callTimeoutMs, missingTopicTimeoutMs: 0 })
  const streams = new KafkaStreams(topology, { kafka, reportIntervalMs: 0, ...options })
  onTestFinished(async () => {
    await streams.close()
    await kafka.close()
  })
  return { kafka, streams, warnings, running: streams.run() }
}

const WAIT = { timeout: 30_000, interval: 20 }

it('restores all stores whose records have the ids of other subjects', async () => {
  await using kafka = new Kafka({ brokers, registry: registry.url })
  const old = shop(inAvro((subject) => ({ subject }), [{ name: 'old', type: 'int', default: 1 }]))
  await kafka.admin().topics.create(Object.keys(old.topics).map((name) => ({ name, partitions: 1 })))
  const results = new Map<string, string>()
  const reader = kafka.consumer({ topics: [old.topics.out], autoOffsetReset: 'earliest' })
  void reader.run({ eachRecord: ({ key, value }) => void results.set(key!, `${results.get(key!) ?? ''}${value}`) })
  const producer = kafka.producer()
  const send = async ({ topics }: typeof old, inputs: readonly (typeof INPUTS)[number][]): Promise<void> => {
    for (const [name, key, value, timestamp] of inputs) {
      await producer.send(topics[name] as typeof topics.sales, { key: key as never, value: value as never, timestamp })
    }
  }
  await send(old, INPUTS.slice(0, 6))
  const first = start(old.topology, { applicationId: 'shop', watermarks: false })
  await vi.waitFor(() => expect(results.get('foreign')).toContain('2 north'), WAIT)
  await first.streams.close()

  // These inputs have the new schema, so only the changelogs can bring the old one into the cache.
  const current = shop(inAvro())
  await send(current, INPUTS.slice(6))
  const second = start(current.topology, { applicationId: 'shop', watermarks: false })
  await vi.waitFor(() => expect([...results.keys()].sort()).toEqual(current.names.toSorted()), WAIT)
  await vi.waitFor(
    async () => expect(await second.streams.query('sums', { id: 'a' })).toEqual({ shop: 'n', total: 13 }),
    WAIT,
  )
  expect(await second.streams.queryWindows('windows', { id: 'a' })).toMatchObject([{ value: { total: 1 } }])
  expect(results.get('streams')).toContain('undefined alone')
  expect(await second.streams.query('cities', { code: 'n' })).toEqual({ text: 'Oslo' })
  const server = createServer(second.streams.queryHandler()).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/stores/sums/keys/{"id":"a"}`)
  expect(await response.json()).toMatchObject({ key: { id: 'a' }, value: { total: 13 } })
  // With ACLs, a subject has the permissions of its topic.
  const topics = (await kafka.admin().topics.list()).map(({ name }) => name)
  const subjects = (await (await fetch(`${registry.url}/subjects`)).json()) as string[]
  expect(subjects.filter((one) => one.startsWith('shop-') && !topics.includes(topicOf(one)!))).toEqual([])
  expect(second.warnings).not.toContain('the application is resuming from its last commit')
}, 90_000)

function sums(name: string, value: Serde<Sale>) {
  const input = topic(name, { key: string(), value })
  const builder = new StreamsBuilder()
  builder
    .stream(input)
    .groupByKey()
    .reduce((one, other) => ({ ...other, total: one.total + other.total }), { store: 'sums' })
  return { input, topology: builder.build() }
}

const SALE: Fields = { shop: 'string', total: 'double' }

it.each([
  ['an older version', {}, []],
  ['another subject', { subject: 'elsewhere' }, ['the application is resuming from its last commit']],
])(
  'reads state on disk that has %s',
  async (title, options, warnings) => {
    const name = title.replaceAll(' ', '-')
    const stateDir = mkdtempSync(join(tmpdir(), 'ottla-schemas-'))
    onTestFinished(() => rmSync(stateDir, { recursive: true }))
    await using kafka = new Kafka({ brokers, registry: registry.url })
    const run = async (format: Format, total: number): Promise<string[]> => {
      const { input, topology } = sums(name, format('Sale', SALE))
      await kafka.producer().send(input, { key: 'a', value: { shop: String(total), total: 1 } })
      const app = start(topology, { applicationId: name, stateDir })
      // A query would load the schema itself.
      await vi.waitFor(() => expect(app.streams.store('sums').get('a')).toMatchObject({ total }), WAIT)
      await app.streams.close()
      return app.warnings
    }
    await run(
      inAvro(() => options),
      1,
    )
    expect(warnings).toEqual(
      expect.arrayContaining(await run(inAvro(undefined, [{ name: 'more', type: 'int', default: 0 }]), 2)),
    )
  },
  90_000,
)

it('waits for a registry that is down, and then stops without skipping records', async () => {
  await using kafka = new Kafka({ brokers, registry: registry.url })
  const { input, topology } = sums('outage', inAvro()('Sale', SALE))
  await kafka.producer().send(input, { key: 'a', value: { shop: 'n', total: 1 } })
  registry.failures = 2
  const patient = start(topology, { applicationId: 'patient' })
  await vi.waitFor(() => expect(patient.streams.store('sums').get('a')).toMatchObject({ total: 1 }), WAIT)

  const builder = new StreamsBuilder()
  builder.stream(input).to('never')
  const down = new Kafka({ brokers, registry: 'http://127.0.0.1:1' })
  const runner = new TopologyRunner(builder.build(), {
    now: () => 0,
    registry: down.engine.options.registry!,
    deserializationExceptionHandler: 'continue',
  })
  const record = { key: null, value: Buffer.from([0, 0, 0, 0, 1, 0]), timestamp: 0, headers: {} }
  await expect(runner.process('outage', record)).rejects.toThrow(/request to the schema registry at .* failed/)
  await down.close()
}, 90_000)

it('does not create a source topic', async () => {
  await using kafka = new Kafka({ brokers })
  await kafka.admin().topics.create({ name: 'orders', partitions: 1 })
  const builder = new StreamsBuilder()
  builder.stream('odrers').to('copies')
  await expect(start(builder.build(), { applicationId: 'typo' }).running).rejects.toThrow(
    'source topic "odrers" does not exist. Did you mean "orders"?',
  )
  expect((await kafka.admin().topics.list()).filter(({ name }) => /odrers|copies/.test(name))).toEqual([])
})

it.each([
  [5n, 'bigint'],
  [Decimal.of('17.10'), 'Decimal'],
  [Buffer.of(1), 'Buffer'],
  [new Date(0), 'Date'],
  [new Set([1]), 'Set'],
])('refuses state that JSON would change: %s', async (total, type) => {
  const input = topic('in', { key: string(), value: string() })
  for (const step of ['toTable', 'repartition'] as const) {
    const builder = new StreamsBuilder()
    builder
      .stream(input)
      .mapValues(() => ({ lines: [{ total }] }))
      [step]({ store: 'kept' } as never)
    const piped = new TopologyTestDriver(builder.build()).createInputTopic(input).pipeInput('a', 'b')
    await expect(piped).rejects.toThrow(`"total" is a ${type}, which would be read back`)
  }
})
