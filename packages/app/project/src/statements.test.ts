import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { output, removeScratch, run, scratchDir } from '@ottla/cli/test-support'
import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterEach, expect, it, vi } from 'vitest'
import { readProject } from './index.ts'

const ORDERS = "create stream orders (id string key, total int) with (kafka_topic = 'orders', value_format = 'json');"
const LARGE = 'create stream large as select * from orders where total > 10;'
const SUMS = 'create table sums as select id, sum(total) as total from large group by id;'

afterEach(() => {
  vi.unstubAllEnvs()
  removeScratch()
})

function projectWith(...statements: string[]): string {
  const dir = scratchDir()
  writeFileSync(join(dir, 'queries.sql'), statements.join('\n'))
  writeFileSync(join(dir, 'ottla.yaml'), 'sql: ./queries.sql\ntopics:\n  orders:\n')
  return join(dir, 'ottla.yaml')
}

function use(cluster: RunningKafka): void {
  vi.stubEnv('OTTLA_BROKERS', cluster.bootstrapServers)
  vi.stubEnv('OTTLA_REGISTRY', cluster.registryUrl)
  vi.stubEnv('OTTLA_SQL', cluster.sqlUrl)
}

it('runs SQL between the source that describes its input and the sink that reads its result', async () => {
  const dir = scratchDir()
  writeFileSync(join(dir, 'in.txt'), 'a\nb\na\n')
  writeFileSync(
    join(dir, 'ottla.yaml'),
    `sql: |
  create stream words with (kafka_topic = 'words', value_format = 'avro');
  create table counts with (value_format = 'json') as select word, count(*) as n from words group by word;
connectors:
  sink:
    connector.class: FileStreamSink
    topics: COUNTS
    file: ${join(dir, 'out.txt')}
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: org.apache.kafka.connect.storage.StringConverter
  source:
    connector.class: FileStreamSource
    topic: words
    file: ${join(dir, 'in.txt')}
    transforms: wrap
    transforms.wrap.type: org.apache.kafka.connect.transforms.HoistField$Value
    transforms.wrap.field: word
    value.converter: io.confluent.connect.avro.AvroConverter
    value.converter.schema.registry.url: \${ottla:registryUrl}
`,
  )
  await using cluster = await startKafka({ project: join(dir, 'ottla.yaml') })
  use(cluster)
  vi.stubEnv('OTTLA_CONNECT', cluster.connectUrl)
  await expect.poll(() => readFileSync(join(dir, 'out.txt'), 'utf8')).toContain('{"N":2}')
  expect(await output('topic', 'config', 'COUNTS')).toMatch(/cleanup.policy +compact/)
  expect(await run('apply', '-f', join(dir, 'ottla.yaml'))).toMatchObject({ code: 0, out: '' })
})

it('moves an existing source to the registry that is named, as after a restore', async () => {
  const dir = scratchDir()
  const [database, file] = [join(dir, 'shop.db'), join(dir, 'ottla.yaml')]
  using shop = new DatabaseSync(database)
  shop.exec('CREATE TABLE sales (id integer PRIMARY KEY)')
  writeFileSync(file, 'connectors: { shop: { url: shop.db } }')
  await using cluster = await startKafka({ connect: true, sql: true })
  use(cluster)
  vi.stubEnv('OTTLA_CONNECT', cluster.connectUrl)
  const [first, second] = [cluster.registryUrl, `${cluster.registryUrl}/`]
  const registryAfter = async (...args: string[]): Promise<unknown> => {
    await output(...args)
    const config = (await (await fetch(`${cluster.connectUrl}/connectors/shop/config`)).json()) as Record<
      string,
      string
    >
    return config['value.converter.schema.registry.url']
  }
  const create = ['connect', 'create', database, '--name', 'shop']
  const avro = [
    'value.converter=io.confluent.connect.avro.AvroConverter',
    `value.converter.schema.registry.url=${first}`,
  ]
  expect(await registryAfter(...create, ...avro)).toBe(first)
  expect(await registryAfter('apply', '-f', file, '--registry', second)).toBe(second)
  vi.stubEnv('OTTLA_REGISTRY', first)
  expect(await registryAfter(...create)).toBe(second)
  expect(await registryAfter(...create, '--registry', first)).toBe(first)
}, 60_000)

it('derives connectors from their URLs, as `ottla connect create` does', async () => {
  const dir = scratchDir()
  using shop = new DatabaseSync(join(dir, 'shop.db'))
  using reports = new DatabaseSync(join(dir, 'reports.db'))
  shop.exec("CREATE TABLE sales (id integer PRIMARY KEY, region text); INSERT INTO sales VALUES (1, 'EU'), (2, 'EU')")
  const apply = (source: string, ...args: string[]) => {
    const yaml = `connectors:
  report: { url: 'sqlite:reports.db', topics: COUNTS }
  shop: { url: shop.db, ${source} }
sql: |
  create stream sales (region string) with (kafka_topic = 'shop-sales', value_format = 'json');
  create table counts as select region, count(*) as n from sales group by region;`
    writeFileSync(join(dir, 'ottla.yaml'), yaml)
    return run('apply', '-f', join(dir, 'ottla.yaml'), ...args)
  }
  await using cluster = await startKafka({ connect: true, sql: true })
  use(cluster)
  vi.stubEnv('OTTLA_CONNECT', cluster.connectUrl)
  expect((await apply('tables: nothing')).err).toMatch(/ottla.yaml:3: connector shop: .*nothing/)
  expect((await apply('tables: [sales]')).err).toContain('Applied 4 changes')
  const counts = () => reports.prepare('SELECT region, n FROM counts').all().map(Object.values)
  await expect.poll(counts, { timeout: 20_000 }).toEqual([['EU', 2]])
  const planned = await output('connect', 'create', join(dir, 'shop.db'), '--tables', 'sales', '--dry-run')
  const declared = await (await fetch(`${cluster.connectUrl}/connectors/shop/config`)).json()
  expect(declared).toEqual({ ...(JSON.parse(planned) as { config: object }).config, name: 'shop' })
  expect(await apply('tables: [sales]', '--prune')).toMatchObject({ code: 0, out: '' })
  expect((await apply('tables: sales, batch.max.rows: 7')).out).toContain('batch.max.rows: not set -> 7')
  expect((await apply('tables: sales')).out).toContain('batch.max.rows: removed')
  await expect(startKafka({ project: join(dir, 'ottla.yaml') })).rejects.toThrow('requires a connector.class here')
}, 60_000)

it('replaces a changed statement in place, refuses one that its state does not fit, and prunes', async () => {
  await using cluster = await startKafka({ project: projectWith(ORDERS, LARGE, SUMS) })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  use(cluster)
  const apply = (statements: string[], ...args: string[]) => run('apply', '-f', projectWith(...statements), ...args)
  const sell = async (total: number): Promise<unknown> => {
    await kafka.producer().send('orders', { key: 'a', value: JSON.stringify({ total }) })
    return await output('sql', 'select total from sums', '-o', 'jsonl')
  }
  await sell(20)
  const reformatted = LARGE.replace('create stream', '-- a comment\ncreate stream if not exists\n')
  expect(await apply([ORDERS, reformatted, SUMS], '--prune')).toMatchObject({ code: 0, out: '' })
  await expect.poll(() => sell(0)).toBe('{"TOTAL":20}\n')

  const regrouped = await apply([ORDERS, LARGE, SUMS.replace('sum(', 'max(')], '--dry-run')
  expect(regrouped.err).toMatch(/ottla.yaml:1: table SUMS: .* cannot be replaced in place/)
  const lowered = [ORDERS, LARGE.replace('10', '1'), SUMS]
  expect(await output('apply', '-f', projectWith(...lowered))).toMatch(/^~ update stream LARGE\n/)
  await sell(5)
  await expect.poll(() => sell(0)).toBe('{"TOTAL":25}\n')
  expect(await apply(lowered)).toMatchObject({ code: 0, out: '' })

  const pruned = await apply([ORDERS], '--prune', '--dry-run')
  expect(pruned.out).toMatch(/^- delete table SUMS\n.*\n- delete stream LARGE\n/)
  expect(await apply([ORDERS], '--prune', '--yes')).toMatchObject({ code: 0 })
  expect(await apply([ORDERS], '--prune')).toMatchObject({ code: 0, out: '' })
})

it('replaces the queries downstream of a widened column', async () => {
  await using cluster = await startKafka({ project: projectWith(ORDERS, LARGE, SUMS) })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  use(cluster)
  const widened = projectWith(ORDERS.replace('total int', 'total bigint'), LARGE, SUMS)
  expect((await output('apply', '-f', widened)).match(/(?<=^~ update ).*/gm)).toEqual([
    'stream ORDERS',
    'stream LARGE',
    'table SUMS',
  ])
  await kafka.producer().send('orders', { key: 'a', value: '{"total":5000000000}' })
  await expect.poll(() => output('sql', 'select total from sums', '-o', 'jsonl')).toBe('{"TOTAL":5000000000}\n')
  expect(await run('apply', '-f', widened)).toMatchObject({ code: 0, out: '' })
})

it('replaces a failed query and gives the reason, instead of reporting a match', async () => {
  await using cluster = await startKafka({ project: projectWith(ORDERS, LARGE) })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  use(cluster)
  const widened = ORDERS.replace('total int', 'total bigint')
  await output('apply', '-f', projectWith(widened))
  await kafka.producer().send('orders', { key: 'a', value: '{"total":5000000000}' })
  await expect.poll(() => output('sql', 'show queries'), { timeout: 15_000 }).toContain('ERROR')
  const { err } = await run('apply', '-f', projectWith(widened, LARGE))
  expect(err).toMatch(/CSAS_LARGE_\d+ has failed.*5000000000/)
  expect(err).not.toContain('matches')
  await expect
    .poll(async () => (await run('sql', 'select total from large', '-o', 'jsonl')).out, { timeout: 15_000 })
    .toBe('{"TOTAL":5000000000}\n')
}, 60_000)

it('fails if a failed query fails again, after making the other changes', async () => {
  await using cluster = await startKafka({ project: projectWith(ORDERS, LARGE) })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  use(cluster)
  await kafka.producer().send('orders', { key: 'a', value: '{"total":5000000000}' })
  await expect.poll(() => output('sql', 'show queries'), { timeout: 15_000 }).toContain('ERROR')
  for (const large of [LARGE, LARGE.replace('> 10', '> 11')]) {
    const { code, err } = await run('apply', '-f', projectWith(ORDERS, large, SUMS))
    expect(err).toMatch(/CSAS_LARGE_\d+ has failed again.*5000000000/)
    expect(code).toBe(1)
  }
  expect(await output('sql', 'show queries')).toContain('CTAS_SUMS')
}, 60_000)

it('names every step that a query needs to start over', async () => {
  await using cluster = await startKafka({ project: projectWith(ORDERS, LARGE, SUMS) })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  use(cluster)
  await kafka.producer().send('orders', { key: 'a', value: '{"total":20}' })
  await expect.poll(() => output('sql', 'select total from sums', '-o', 'jsonl')).toBe('{"TOTAL":20}\n')
  const changed = projectWith(ORDERS, LARGE, SUMS.replace('sum(', 'max('))
  const { err } = await run('apply', '-f', changed)
  expect(err).toContain('`ottla topic delete SUMS`')
  await output('sql', /terminate \w+/.exec(err)![0])
  await output('topic', 'delete', 'SUMS', '--yes')
  expect(await run('apply', '-f', changed)).toMatchObject({ code: 0 })
})

it('reads a script with any line ends and an extension in capitals, and names it in errors', async () => {
  const dir = scratchDir()
  const read = (...lines: string[]) => {
    writeFileSync(join(dir, 'Q.SQL'), lines.join('\r'))
    writeFileSync(join(dir, 'ottla.yaml'), 'sql: Q.SQL')
    return readProject(join(dir, 'ottla.yaml'), {})
  }
  expect((await read('-- a comment', ORDERS, LARGE)).statements.map(({ name }) => name)).toEqual(['ORDERS', 'LARGE'])
  await expect(read(ORDERS, '🔧')).rejects.toThrow(
    'ottla.yaml:1: Q.SQL: unexpected character "🔧" (line 2, character 1)',
  )
})

it.each([
  [[ORDERS, ORDERS], 'ORDERS is defined twice'],
  [[LARGE, ORDERS], 'ORDERS must be defined before LARGE'],
  [['drop stream orders;'], 'only CREATE and SET statements'],
  [['create stream;'], 'ottla.yaml:1: '],
])('refuses %j', async (statements, message) => {
  await expect(readProject(projectWith(...statements), {})).rejects.toThrow(message)
})
