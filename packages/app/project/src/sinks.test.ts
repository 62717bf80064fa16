import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { output, removeScratch, run, scratchDir } from '@ottla/cli/test-support'
import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'

const COUNTS = `topics:
  sales:
sql: |
  create stream sales (region string) with (kafka_topic = 'sales', value_format = 'json');
  create table counts as select region, count(*) as n from sales group by region;`
const UNCHANGED = { code: 0, out: '' }

afterEach(() => {
  vi.unstubAllEnvs()
  removeScratch()
})

async function setUp() {
  const dir = scratchDir()
  const cluster = await startKafka({ connect: true, sql: true })
  const kafka = new Kafka({ brokers: cluster.brokers })
  const reports = new DatabaseSync(join(dir, 'reports.db'))
  onTestFinished(async () => {
    reports.close()
    await kafka.close()
    await cluster.stop()
  })
  vi.stubEnv('OTTLA_BROKERS', cluster.bootstrapServers)
  vi.stubEnv('OTTLA_REGISTRY', cluster.registryUrl)
  vi.stubEnv('OTTLA_SQL', cluster.sqlUrl)
  vi.stubEnv('OTTLA_CONNECT', cluster.connectUrl)
  const apply = (sink: string, rest = COUNTS) => {
    writeFileSync(join(dir, 'ottla.yaml'), `connectors:\n  report: { ${sink} }\n${rest}`)
    return run('apply', '-f', join(dir, 'ottla.yaml'))
  }
  const rows = (query: string) => reports.prepare(query).all().map(Object.values)
  return { cluster, kafka, reports, apply, rows }
}

it('settles a sink in the run that recreates its query', async () => {
  const { kafka, apply, rows } = await setUp()
  const sink = "url: 'sqlite:reports.db', topics: COUNTS"
  expect(await apply(sink)).toMatchObject({ code: 0 })
  await kafka.producer().send('sales', { value: '{"region":"EU"}' })
  await expect.poll(() => rows('SELECT region, n FROM counts'), { timeout: 20_000 }).toEqual([['EU', 1]])
  await output('sql', 'drop table counts delete topic', '--yes')
  expect((await apply(sink)).err).toContain('Applied 2 changes')
  expect(await apply(sink)).toMatchObject(UNCHANGED)
}, 60_000)

/** A table whose schemas are registered before it has records, as those of a new capture are. */
async function withEmptyTable() {
  const context = await setUp()
  const registry = new RegistryClient(context.cluster.registryUrl)
  await context.kafka.admin().topics.create({ name: 'items', configs: { 'cleanup.policy': 'compact' } })
  const frame = async (part: string, ...names: string[]): Promise<Buffer> => {
    const schema = { type: 'record', name: part, fields: names.map((name) => ({ name, type: 'int' })) }
    const { id } = await registry.register(`items-${part}`, 'AVRO', JSON.stringify(schema), true)
    // In Avro, the byte 2 is the number 1.
    return Buffer.from([0, 0, 0, 0, id, ...names.map(() => 2)])
  }
  const row = { key: await frame('key', 'id'), value: await frame('value', 'id', 'pin') }
  return { ...context, insert: () => context.kafka.producer().send('items', row) }
}

it('leaves a sink alone once its topic has its first records', async () => {
  const { apply, rows, insert } = await withEmptyTable()
  const sink = "url: 'sqlite:reports.db', topics: items"
  expect(await apply(sink, '')).toMatchObject({ code: 0 })
  await insert()
  await expect.poll(() => rows('SELECT id, pin FROM items'), { timeout: 20_000 }).toEqual([[1, 1]])
  expect(await apply(sink, '')).toMatchObject(UNCHANGED)
}, 60_000)

it('adds no column for an omitted field, even if the topic was empty at first', async () => {
  const { reports, apply, rows, insert } = await withEmptyTable()
  reports.exec('CREATE TABLE items (id integer PRIMARY KEY)')
  const sink = "url: 'sqlite:reports.db', topics: items, omitFields: true"
  expect(await apply(sink, '')).toMatchObject({ code: 0 })
  await insert()
  await expect.poll(() => rows('SELECT * FROM items'), { timeout: 20_000 }).toEqual([[1]])
  expect(await apply(sink, '')).toMatchObject(UNCHANGED)
}, 60_000)

it('changes nothing if a sink cannot work', async () => {
  const { kafka, reports, apply } = await setUp()
  reports.exec('CREATE TABLE counts (region text PRIMARY KEY)')
  await kafka.admin().topics.create('clicks')
  const problems = {
    "url: 'sqlite:missing.db', topics: COUNTS": /missing.db does not exist/,
    "url: 'sqlite:reports.db', topics: COUNTS, batch.size: many": /ottla.yaml:2: connector report: .*many/,
    "url: 'sqlite:reports.db', topics: clicks": /has no table clicks/,
  }
  for (const [sink, problem] of Object.entries(problems)) {
    expect((await apply(sink)).err).toMatch(problem)
    expect(await output('topic', 'ls')).not.toContain('sales')
  }
  // This setting is valid only for a table, which the topic is yet to become.
  reports.exec('ALTER TABLE counts ADD n integer')
  expect(await apply("url: 'sqlite:reports.db', topics: COUNTS, delete.enabled: true")).toMatchObject({ code: 0 })
}, 60_000)
