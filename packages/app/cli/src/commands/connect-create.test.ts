import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { Kafka, topic } from '@ottla/client'
import { type LazyService, startConnect, startRegistry } from '@ottla/host'
import { RegistryClient } from '@ottla/schema'
import { avro, json } from '@ottla/schema/serdes'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { output, run } from '../commands.test-support.ts'

const WAIT = { timeout: 30_000, interval: 20 }

/** The connectors run on this thread, so a busy timeout would keep them from releasing their lock. */
const exec = (database: DatabaseSync, sql: string): Promise<void> => vi.waitFor(() => database.exec(sql), WAIT)

async function start(): Promise<{ dir: string; service: LazyService; kafka: Kafka }> {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-connect-'))
  const broker = await startKafka()
  const connect = async (): Promise<Kafka> => new Kafka({ brokers: broker.brokers, logger: 'error' })
  const service = await startConnect({
    host: '127.0.0.1',
    port: 0,
    connect,
    connectors: [],
    props: { 'offset.storage.partitions': '1', 'status.storage.partitions': '1' },
  })
  const registry = await startRegistry({ host: '127.0.0.1', port: 0, connect })
  const kafka = await connect()
  vi.stubEnv('OTTLA_REGISTRY', registry.url)
  vi.stubEnv('OTTLA_CONNECT', service.url)
  vi.stubEnv('OTTLA_BROKERS', broker.bootstrapServers)
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await Promise.all([service.close(), registry.close(), kafka.close()])
    await broker.stop()
    rmSync(dir, { recursive: true })
  })
  return { dir, service, kafka }
}

it('a database URL is enough to stream its rows into a topic', async () => {
  const { dir, service } = await start()
  const file = join(dir, 'shop.db')
  const database = new DatabaseSync(file)
  database.exec(`CREATE TABLE orders (id INTEGER PRIMARY KEY, item TEXT); INSERT INTO orders VALUES (7, 'tea')`)
  database.close()
  const plan = JSON.parse(await output('connect', 'create', file, '--dry-run')) as { name: string; config: object }
  expect(plan).toMatchObject({ name: 'shop-orders', config: { 'table.whitelist': 'orders' } })
  expect(await output('connect', 'ls', '-o', 'json')).toBe('[]\n')
  const said = await output('connect', 'create', file, '-u', service.url)
  expect(said).toContain('table orders → topic shop-orders   new rows, found by id.')
  expect(said).toContain(`ottla connect delete shop-orders -u ${service.url} `)
  expect(await output('consume', 'shop-orders', '-c', '1', '-f', '%k %v\\n')).toBe('7 {"id":7,"item":"tea"}\n')
  expect(await output('connect', 'delete', 'shop-orders', '--yes')).toBe('deleted shop-orders\n')
})

it('repeating the command keeps the format of a source, unless it names another converter', async () => {
  const { dir, service } = await start()
  const file = join(dir, 'shop.db')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE orders (id INTEGER PRIMARY KEY, day DATE)')
  const converters = async (): Promise<unknown> => {
    const config = (await (await fetch(`${service.url}/connectors/shop-orders/config`)).json()) as object
    return Object.fromEntries(Object.entries(config).filter(([name]) => name.includes('.converter')))
  }
  await output('connect', 'create', file, 'value.converter=JsonConverter', 'key.converter=JsonConverter')
  const first = await converters()
  await output('connect', 'create', file)
  expect(await converters()).toEqual(first)
  await output('connect', 'create', file, 'value.converter=StringConverter')
  expect(await converters()).toEqual({ 'key.converter': 'JsonConverter', 'value.converter': 'StringConverter' })
})

it('takes only the result of a query for the whole content of its topic', async () => {
  await using cluster = await startKafka({ registry: true, connect: true, sql: true, topics: ['as-select'] })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  vi.stubEnv('OTTLA_BROKERS', cluster.bootstrapServers)
  vi.stubEnv('OTTLA_REGISTRY', cluster.registryUrl)
  vi.stubEnv('OTTLA_CONNECT', cluster.connectUrl)
  vi.stubEnv('OTTLA_SQL', cluster.sqlUrl)
  onTestFinished(() => void vi.unstubAllEnvs())
  await kafka.producer().send('as-select', { value: '{"a":1,"b":2}' })
  const { formatsOf } = await import('../connect/topic-formats.ts')
  await output(
    'sql',
    "create stream part (a int) with (kafka_topic = 'as-select', value_format = 'json'); create stream copy as select * from part",
  )
  const formats = await formatsOf(['as-select', 'COPY'], { X: [] }, {})
  expect(Array.from(formats.values(), ({ valueFields }) => valueFields)).toEqual([['a', 'b'], ['A']])
})

it('a copy of a table also deletes rows, if the keys of the records are its primary key', async () => {
  const { dir, kafka } = await start()
  const file = join(dir, 'copy.db')
  const database = new DatabaseSync(file)
  onTestFinished(() => database.close())
  for (const [topic, keyOf, left, flags] of [
    ['fields', (id: number) => `{"id":${id}}`, [2, 3], ['--key-format', 'json', '--key-fields', 'id']],
    ['plain', String, [2, 3], ['--key-fields', 'id']],
    ['other', (id: number) => String(3 - id), [1, 2, 3], ['--key-format', 'none']],
  ] as const) {
    await exec(database, `CREATE TABLE ${topic} (id INTEGER PRIMARY KEY)`)
    const row = (id: number) => ({ key: keyOf(id), value: `{"id":${id}}`, partition: 0 })
    await kafka.producer().sendBatch(topic, [row(1), row(2), { ...row(1), value: null }, row(3)])
    expect((await run('connect', 'create', file, '--topics', topic)).err).toContain('add --key-fields id')
    const said = await output('connect', 'create', file, '--topics', topic, ...flags)
    expect(said).toContain(topic === 'other' ? 'Deleted rows stay' : 'deletes the row')
    const ids = (): unknown[] =>
      database
        .prepare(`SELECT id FROM ${topic}`)
        .all()
        .map(({ id }) => id)
    await vi.waitFor(() => expect(ids()).toEqual(left), WAIT)
  }
})

it('a copy stops if its table is emptied by hand, but not if it is empty because rows were rejected', async () => {
  const { dir, kafka } = await start()
  const file = join(dir, 'copy.db')
  using database = new DatabaseSync(file)
  const copy = async (name: string, ids: readonly number[], ...settings: readonly string[]): Promise<void> => {
    await exec(database, `CREATE TABLE ${name} (id INTEGER PRIMARY KEY CHECK (id > 0))`)
    await kafka.admin().topics.create({ name, partitions: 1, configs: { 'cleanup.policy': 'compact' } })
    for (const id of ids) await kafka.producer().send(name, { key: `{"id":${id}}`, value: `{"id":${id}}` })
    await output('connect', 'create', file, '--topics', name, '--key-format', 'json', ...settings)
    await expect.poll(() => database.prepare(`SELECT id FROM ${name}`).all(), WAIT).toEqual([{ id: 1 }])
  }
  await copy('tolerant', [-1, 1], 'errors.tolerance=all', 'consumer.override.max.poll.records=1')
  await copy('emptied', [1])
  await exec(database, 'DELETE FROM emptied')
  await kafka.producer().send('emptied', { key: '{"id":2}', value: '{"id":2}' })
  await expect
    .poll(async () => (await run('connect', 'status', 'emptied-to-copy')).out, WAIT)
    .toContain('table emptied was emptied')
})

it('a sink gets the converter for the schema of its topic, and bytes without a schema are an error', async () => {
  const { dir, kafka } = await start()
  const avro = ['value.converter=AvroConverter', `value.converter.schema.registry.url=${process.env['OTTLA_REGISTRY']}`]
  const source = ['connector.class=Datagen', 'quickstart=users', 'kafka.topic=users', 'iterations=1', 'max.intervall=1']
  expect((await run('connect', 'create', 'in', ...source, ...avro)).err).toContain('Did you mean max.interval?')
  await vi.waitFor(async () => expect((await kafka.admin().offsets.list('users', 'end'))[0]!.offset).toBe(1), WAIT)
  const file = join(dir, 'users.txt')
  await output('connect', 'create', file, '--topics', 'users')
  await vi.waitFor(() => expect(readFileSync(file, 'utf8')).toMatch(/^\{"registertime":\d+,"userid":"User_/), WAIT)
  await kafka.producer().send('bytes', { value: Buffer.from([0xff]) })
  expect((await run('connect', 'create', file, '--topics', 'bytes')).err).toContain('add value.converter=CLASS')
  expect((await run('connect', 'create', file, '--topics', 'new', '--dry-run')).err).toContain(
    'format of new is unknown',
  )
})

it('names a record that does not fit the format, instead of choosing another format', async () => {
  const { dir, kafka } = await start()
  const file = join(dir, 'copy.db')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE rows (id INTEGER PRIMARY KEY)')
  const row = { key: '{"id":1}', value: '{"id":1}' }
  const asJson = ['--key-format', 'json']
  const plan = async (name: string, odd: object, ...args: string[]): Promise<string> => {
    await kafka.admin().topics.create({ name, partitions: 1, configs: { 'cleanup.policy': 'compact' } })
    await kafka.producer().sendBatch(name, [row, { ...row, ...odd }])
    const { out, err } = await run(
      'connect',
      'create',
      file,
      '--topics',
      name,
      '--tables',
      'rows',
      '--dry-run',
      ...args,
    )
    return out + err
  }
  expect(await plan('a', { value: Buffer.from('ö', 'latin1') })).toContain('offset 1 of a-0 is not valid UTF-8')
  expect(await plan('b', { value: '{"id":' })).toContain('value at offset 1 of b-0 is not a JSON object')
  expect(await plan('c', { value: '{"id":' }, 'errors.tolerance=all', ...asJson)).toContain(
    '"ottla.table.copy": "true"',
  )
  expect(await plan('d', { key: '2' }, ...asJson)).toContain('key at offset 1 of d-0 is not a JSON object')
  expect(await plan('f', {})).toContain('Add --key-format json')
  expect(await plan('g', { value: '{"schema":null,"payload":{"id":1}}' })).toContain('Add --value-format envelope')
  expect(await plan('h', {}, ...asJson, '--key-fields', 'sku')).toContain('a key has the fields (id), not (sku)')
  await new RegistryClient(process.env['OTTLA_REGISTRY']!).register('e-value', 'AVRO', '"string"', true)
  expect(await plan('e', {})).toContain('offset 0 of e-0 has no schema id')
})

it('plans the same copy whatever the records contain, and keeps it when the command is repeated', async () => {
  const { dir, kafka } = await start()
  const file = join(dir, 'copy.db')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE items (id INTEGER PRIMARY KEY, name TEXT)')
  await kafka.admin().topics.create({ name: 'items', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  const create = (...args: string[]) => output('connect', 'create', file, '--topics', 'items', '--omit-fields', ...args)
  const declared = ['--key-format', 'json']
  const whileEmpty = await create(...declared, '--dry-run')
  await kafka.producer().send('items', { key: '{"id":1}', value: '{"name":"tea","early":1}' })
  expect(await create(...declared, '--dry-run')).toBe(whileEmpty)
  await create(...declared)
  await kafka.producer().send('items', { key: '{"id":2}', value: '{"name":"cup","late":1}' })
  await expect
    .poll(() => database.prepare('SELECT name FROM items').all(), WAIT)
    .toEqual([{ name: 'tea' }, { name: 'cup' }])
  expect(await create('--dry-run')).toBe(whileEmpty)
})

it('--omit-fields also covers the properties that a JSON Schema does not declare', async () => {
  const { dir, kafka } = await start()
  const file = join(dir, 'copy.db')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE items (id INTEGER PRIMARY KEY)')
  const value = json(
    { type: 'object', properties: { id: { type: 'integer' } } },
    { registry: process.env['OTTLA_REGISTRY']! },
  )
  await kafka.producer().send(topic('items', { value }), { value: { id: 1, extra: true } })
  await output('connect', 'create', file, '--topics', 'items', '--omit-fields')
  await expect.poll(() => database.prepare('SELECT id FROM items').all(), WAIT).toEqual([{ id: 1 }])
})

it("hides a sink's error if a field was tagged after its records were written", async () => {
  const { dir, kafka } = await start()
  const url = process.env['OTTLA_REGISTRY']!
  const schemaWith = (tags: object): string =>
    JSON.stringify({ type: 'record', name: 'Person', fields: [{ name: 'email', type: 'string', ...tags }] })
  const value = avro(schemaWith({}), { registry: url })
  await kafka.producer().send(topic('people', { value }), { value: { email: 'private@example.com' } })
  await new RegistryClient(url).register('people-value', 'AVRO', schemaWith({ 'confluent:tags': ['PII'] }), true)
  const file = join(dir, 'copy.db')
  using database = new DatabaseSync(file)
  database.exec(`CREATE TABLE people (email TEXT);
    CREATE TRIGGER quote BEFORE INSERT ON people BEGIN SELECT RAISE(ABORT, 'rejected ' || NEW.email); END`)
  await run('connect', 'create', file, '--topics', 'people')
  const status = async (): Promise<string> => (await run('connect', 'status', 'people-to-copy')).out
  await expect.poll(status, WAIT).toContain('FAILED')
  expect(await status()).toContain('details are hidden')
  expect(await status()).not.toContain('private@')
})

it('reports an invalid Iceberg catalog URL, and ignores the previous failure', async () => {
  const { kafka } = await start()
  await kafka.producer().send('orders', { value: '{"id":1}' })
  const server = createServer((_, response) => response.end('<html></html>'))
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  onTestFinished(() => void server.close())
  const address = `iceberg+http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const create = (to: string) => run('connect', 'create', to, '--topics', 'orders')
  expect((await create('iceberg+s3://bucket')).err).toContain('the URL of a REST catalog')
  await create(address)
  await expect
    .poll(() => output('connect', 'status', 'orders-to-iceberg'), WAIT)
    .toContain('not an Iceberg REST catalog')
  server.closeAllConnections()
  await new Promise((done) => server.close(done))
  expect(await create(`${address}/api`)).toMatchObject({
    code: 0,
    out: expect.stringMatching(/warning: this machine cannot reach .*ECONNREFUSED/) as unknown,
  })
})

it('refuses to replace a sink that has the same generated name but another target', async () => {
  const { kafka } = await start()
  await kafka.producer().send('orders', { value: '{"id":1}' })
  const server = createServer((_, response) => response.end())
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  onTestFinished(() => void server.close())
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const create = (path: string) => run('connect', 'create', address + path, '--topics', 'orders')
  expect((await create('/billing')).code).toBe(0)
  expect((await create('/billing')).code).toBe(0)
  expect((await create('/shipping')).err).toContain('already exists with another topic or target')
})

it('refuses a connector whose login the schema registry rejects', async () => {
  const { dir } = await start()
  const file = join(dir, 'shop.db')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE orders (id INTEGER PRIMARY KEY)')
  const gateway = createServer(({ headers }, response) => {
    response.writeHead(headers.authorization === `Basic ${btoa('shop:a:b')}` ? 403 : 401).end()
  })
  await new Promise<void>((resolve) => gateway.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void gateway.close())
  const create = (...settings: readonly string[]): Promise<string> =>
    output(
      'connect',
      'create',
      file,
      'value.converter=io.confluent.connect.avro.AvroConverter',
      `value.converter.schema.registry.url=http://127.0.0.1:${(gateway.address() as AddressInfo).port}`,
      ...settings,
    )
  await expect(create()).rejects.toThrow('basic.auth.user.info')
  await expect(create('value.converter.basic.auth.user.info=shop:wrong')).rejects.toThrow('basic.auth.user.info')
  expect(await output('connect', 'ls', '-o', 'json')).toBe('[]\n')
  expect(await create('value.converter.basic.auth.user.info=shop:a:b')).toContain('shop-orders runs')
})

it('plans a sink whose schema registry requires a login', async () => {
  const { dir, kafka } = await start()
  const registryUrl = process.env['OTTLA_REGISTRY']!
  const gateway = createServer((incoming, response) => {
    const { method, headers } = incoming
    if (!atob(headers.authorization?.slice('Basic '.length) ?? '').endsWith(':secret')) {
      response.writeHead(401).end()
      return
    }
    const forwarded = request(registryUrl + incoming.url!, { method, headers }, (result) => {
      result.pipe(response.writeHead(result.statusCode!, result.headers))
    })
    incoming.pipe(forwarded)
  })
  await new Promise<void>((resolve) => gateway.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void gateway.close())
  const url = `http://127.0.0.1:${(gateway.address() as AddressInfo).port}`
  const ownLogin = [
    `schema.registry.url=${url}`,
    'basic.auth.credentials.source=USER_INFO',
    'basic.auth.user.info=alice:secret',
  ]
  const create = (...args: string[]) =>
    output('connect', 'create', ...args, ...ownLogin.flatMap((line) => ['-X', line]))

  const file = join(dir, 'shop.db')
  using database = new DatabaseSync(file)
  database.exec('CREATE TABLE orders (id INTEGER PRIMARY KEY)')
  const sourceUrl = url.replace('//', '//source:secret@')
  await create(
    file,
    'poll.interval.ms=50',
    ...['key', 'value'].flatMap((part) => [
      `${part}.converter=io.confluent.connect.avro.AvroConverter`,
      `${part}.converter.schema.registry.url=${sourceUrl}`,
      `${part}.converter.basic.auth.user.info=source:secret`,
    ]),
  )
  const expectPlan = async (): Promise<void> => {
    const plan = await create(`${registryUrl}/subjects`, '--topics', 'shop-orders', '--dry-run')
    expect.soft(JSON.parse(plan)).toMatchObject({ config: { 'value.converter.schema.registry.url': url } })
    expect.soft(plan).not.toMatch(/hidden|secret/)
  }
  // The format of an empty topic comes from its source, whose secrets the worker redacts.
  await expectPlan()
  await exec(database, 'INSERT INTO orders VALUES (1)')
  await expect.poll(() => kafka.admin().offsets.list('shop-orders', 'end'), WAIT).toMatchObject([{ offset: 1 }])
  await expectPlan()
})

it('creates the connector even if nobody reads its plan', async () => {
  const { dir, service } = await start()
  writeFileSync(join(dir, 'access.log'), 'a line\n')
  const main = join(import.meta.dirname, '..', 'main.ts')
  const child = spawn(process.execPath, [main, 'connect', 'create', join(dir, 'access.log')], { stdio: 'pipe' })
  child.stdout.destroy()
  expect(await once(child, 'exit')).toEqual([0, null])
  expect(await (await fetch(`${service.url}/connectors`)).json()).toEqual(['access'])
})
