/** @module-tag heavy */
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type Acl, Kafka, readRanges, topic } from '@ottla/client'
import { ServiceLogin } from '@ottla/host/login'
import { startRegistry, startSql } from '@ottla/host/services'
import { bearer, openForTest, SECURED_WITH_OAUTH, startCluster } from '@ottla/host/test-support'
import { RegistryClient } from '@ottla/schema'
import { avro } from '@ottla/schema/serdes'
import { Catalog, parse, Query } from '@ottla/sql'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  clientOf,
  inserts,
  ORDERS,
  queriesOf,
  rowsOf,
  SALES,
  SECURED,
  SKIP,
  SKIPPING,
  SOON,
  setUp,
} from './servers.test-support.ts'

const UNMASK = { properties: { 'ottla.unmask': 'true' } }

const declare = (name: string, on: string, verb = 'create'): string =>
  `${verb} stream ${name} (text string) with (kafka_topic = '${on}', value_format = 'json');`

/** Each permission is an operation and a topic, such as `read orders`. */
async function withBob(permissions: readonly string[], config: typeof SECURED = {}) {
  const setup = await setUp({ config: { ...SECURED, ...config } })
  const { acls, topics } = setup.kafka.admin()
  const aclOf = (permission: string) => {
    const [operation, name] = permission.split(' ') as [Acl['operation'], string]
    return { principal: 'User:bob', operation, resource: 'topic', name } as const
  }
  await topics.create(['payments', 'scratch'].map((name) => ({ name })))
  if (permissions.length > 0) await acls.create(permissions.map(aclOf))
  return {
    ...setup,
    acls,
    aclOf,
    bob: clientOf(setup.first, 'bob'),
    registry: new RegistryClient(setup.cluster.registryUrl),
  }
}

interface Fault {
  readonly path: RegExp
  readonly status: number
}

async function faultyProxy(target: string, { path, status }: Fault): Promise<string> {
  const proxy = createServer((incoming, outgoing) => {
    const { url = '', method, headers } = incoming
    if (path.test(url)) return void outgoing.writeHead(status).end()
    const forwarded = request(target + url, { method, headers }, (response) =>
      response.pipe(outgoing.writeHead(response.statusCode!, response.headers)),
    )
    incoming.pipe(forwarded).on('error', () => outgoing.destroy())
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
}

/** Unlike the registry of `startKafka`, this one applies the ACLs. */
async function withSecuredRegistry(fault?: Fault) {
  const { kafka, serviceOptions } = await startCluster({ config: SECURED })
  const { host, cluster } = serviceOptions
  const { acls, topics } = kafka.admin()
  await topics.create(['payments', 'scratch'].map((name) => ({ name })))
  await acls.create([
    { principal: 'User:bob', operation: 'read', resource: 'topic', name: 'scratch' },
    { principal: 'User:bob', operation: 'write', resource: 'topic', name: 'payments' },
  ])
  const login = await ServiceLogin.for(cluster, '_schemas')
  const { url } = await openForTest(startRegistry({ host, port: 0, connect: async () => new Kafka(cluster), login }))
  const server = await openForTest(
    startSql({ ...serviceOptions, registry: fault ? await faultyProxy(url, fault) : url }),
  )
  const registry = new RegistryClient(url.replace('//', '//admin:secret@'))
  return { kafka, registry, sql: clientOf(server, 'admin'), bob: clientOf(server, 'bob') }
}

describe('with ACLs', { tags: 'long', timeout: 90_000 }, () => {
  it('a declaration has an owner, and cannot shadow the topic of another user', async () => {
    const { sql, bob, kafka, registry, acls, aclOf } = await withBob(['read scratch', 'write payments'])
    for (const name of ['payments', '`payments`']) {
      await expect(bob.execute(declare(name, 'scratch'))).rejects.toThrow('would shadow')
    }
    await sql.execute(declare('pay', 'payments'))
    for (const statement of [declare('pay', 'scratch', 'create or replace'), 'drop stream pay']) {
      await expect(bob.execute(statement)).rejects.toThrow('belongs to another user')
    }

    await bob.execute(declare('later', 'scratch'))
    await kafka.producer().send('later', { value: '{"text":"real"}' })
    await expect(rowsOf(sql, 'select * from later')).rejects.toThrow('ambiguous')
    for (const statement of ["insert into later values ('x')", 'create stream c as select * from later']) {
      await expect(sql.execute(statement)).rejects.toThrow('ambiguous')
    }
    // The command line and MCP run queries themselves, with the server's catalog.
    const catalog = Catalog.of(
      (await sql.sources()).map((source) => ({ type: 'create', source, query: null, replaces: false })),
    )
    const local = Query.open(parse('select * from later') as never, catalog, { kafka, registry, onProblem: () => {} })
    await expect(local).rejects.toThrow('ambiguous')

    await sql.execute(declare('later', '_schemas', 'create or replace'))
    await acls.create([aclOf('read later')])
    expect(await vi.waitFor(() => rowsOf(bob, 'select * from later'), SOON)).toEqual([{ text: 'real' }])
  })

  it('reveals neither the columns nor the status of a hidden stream, and changes no control topic', async () => {
    const { sql, bob, first } = await withBob(['read scratch'])
    await sql.execute(declare('pay', 'payments') + declare('commands', '_sql-commands'))
    for (const statement of ['insert into pay (x) values (1)', 'explain insert into pay select 1 as x from scratch']) {
      await expect(bob.execute(statement)).rejects.toMatchObject({ code: 40_301 })
    }
    const statusFor = async (user: string): Promise<number> =>
      (
        await fetch(`${first.url}/status/stream/PAY/create`, {
          headers: { authorization: `Basic ${btoa(`${user}:secret`)}` },
        })
      ).status
    expect([await statusFor('admin'), await statusFor('bob')]).toEqual([200, 404])
    for (const statement of [
      "insert into commands values ('x')",
      'insert into commands select * from pay',
      "create stream c with (kafka_topic = 'connect-configs') as select * from pay",
      'drop stream commands delete topic',
    ]) {
      await expect(sql.execute(statement)).rejects.toThrow('control topic')
    }
  })

  it('a persistent query stops while its author lacks a permission, also after a restart', async () => {
    const { sql, bob, first, another, acls, aclOf } = await withBob(['read orders', 'create SALES', 'write SALES'])
    await sql.execute(ORDERS + inserts('EU'))
    await bob.execute(SALES)
    await sql.caughtUp()
    await acls.delete(aclOf('read orders'))
    await expect.poll(async () => (await queriesOf(sql))[0]!.error, SOON).toContain('READ on topic orders')
    await sql.execute(inserts('US'))
    await first.close()
    const second = await another()
    const admin = clientOf(second, 'admin')
    const error = async (): Promise<unknown> => (await queriesOf(admin))[0]!.error
    await expect.poll(error, SOON).toContain('READ on topic orders')
    expect(await rowsOf(admin, 'select * from sales')).toHaveLength(1)
    await acls.create([aclOf('read orders')])
    await expect.poll(() => rowsOf(admin, 'select * from sales'), SOON).toHaveLength(2)
    await acls.create([{ ...aclOf('all SA'), pattern: 'prefixed', permission: 'deny', host: '127.0.0.1' }])
    await expect.poll(error, SOON).toContain('WRITE on topic SALES')
    await clientOf(second, 'bob').execute('terminate all')
  })

  it('a declaration cannot capture a name that another user has declared in another case', async () => {
    const { sql, bob } = await withBob(['read scratch'])
    await sql.execute(declare('`pay`', 'payments'))
    await expect(bob.execute(declare('pay', 'scratch'))).rejects.toThrow('only in case')
    await bob.execute(declare('early', 'scratch'))
    await expect(sql.execute(declare('`early`', 'payments'))).rejects.toThrow('only in case')
    await sql.execute(declare('pay', 'payments'))
  })

  it('a wildcard does not keep a query on a control topic running', async () => {
    const { sql, bob, acls, aclOf } = await withBob(['all *', 'read _sql-commands'])
    await bob.execute(declare('pay', 'payments'))
    await bob.execute(`${declare('commands', '_sql-commands')} insert into pay select * from commands`)
    await acls.delete(aclOf('read _sql-commands'))
    await expect.poll(async () => (await queriesOf(sql))[0]!.error, SOON).toContain('READ on topic _sql-commands')
  })

  it('the query of a former administrator stops', async () => {
    const { sql, bob, acls, aclOf } = await withBob([], { 'allow.everyone.if.no.acl.found': 'true' })
    const alter = { ...aclOf('alter kafka-cluster'), resource: 'cluster' } as const
    await acls.create([alter, { ...alter, principal: 'User:carol' }])
    await bob.execute(ORDERS + SALES)
    await sql.execute('create stream copy as select * from orders')
    await acls.delete(alter)
    await acls.create({ ...aclOf('read orders'), permission: 'deny' })
    await expect.poll(() => queriesOf(sql), SOON).toMatchObject([{ state: 'ERROR' }, { state: 'RUNNING' }])
  })

  it("a renewed bearer token keeps its user's streams and queries", async () => {
    const permissions = ['read orders', 'create SALES', 'write SALES', 'read SALES', 'describe-configs SALES']
    const { sql, first, acls, aclOf } = await withBob(permissions, SECURED_WITH_OAUTH)
    await acls.create(permissions.map((permission) => ({ ...aclOf(permission), principal: 'User:carol' })))
    await sql.execute(ORDERS)
    const run = async (headers: Record<string, string>, ksql: string): Promise<string> =>
      await (await fetch(`${first.url}/ksql`, { method: 'POST', headers, body: JSON.stringify({ ksql }) })).text()
    expect(await run(bearer('bob'), SALES)).toContain('SUCCESS')
    expect(await run(bearer('carol'), 'drop table sales;')).toContain('belongs to another user')
    expect(await run(bearer('bob', 4e9 + 1), 'drop table sales;')).toContain('was dropped')
  })

  it('the query of a bearer token stops when its subject loses a permission', async () => {
    const { sql, first, acls, aclOf } = await withBob(['read orders', 'all SALES'], SECURED_WITH_OAUTH)
    await sql.execute(ORDERS)
    const body = JSON.stringify({ ksql: SALES })
    expect((await fetch(`${first.url}/ksql`, { method: 'POST', headers: bearer('bob'), body })).status).toBe(200)
    await acls.delete(aclOf('read orders'))
    await expect.poll(async () => (await queriesOf(sql))[0]!.error, SOON).toContain('READ on topic orders')
  })

  it.each([false, true])(
    'a query registers no schema as the server (its version is deleted: %s)',
    async (isDeleted) => {
      const { sql, bob, kafka, registry } = await withSecuredRegistry()
      const register = async (...fields: object[]): Promise<unknown> =>
        await registry.register('payments-value', 'AVRO', JSON.stringify({ type: 'record', name: 'P', fields }), true)
      const versions = '/subjects/payments-value/versions'
      await registry.call('PUT', '/config/payments-value', { compatibility: 'NONE' })
      await register({ name: 'text', type: 'string' })
      await bob.execute(declare('own', 'scratch') + declare('pay', 'payments').replace('json', 'avro'))
      await bob.execute('insert into pay select * from own')
      // Only the owner may register a version without this tag.
      await register({ name: 'card', type: 'string', 'confluent:tags': ['PII'] })
      await expect(bob.execute("insert into pay values ('a')")).rejects.toThrow('403')
      if (isDeleted) {
        for (const query of ['', '?permanent=true']) await registry.call('DELETE', `${versions}/1${query}`)
      }
      await kafka.producer().send('scratch', { value: '{"text":"a"}' })
      if (isDeleted) {
        await expect.poll(async () => (await queriesOf(sql))[0]!.error, SOON).toContain('no version of payments-value')
        await register({ name: 'text', type: ['null', 'string'] })
      }
      await expect.poll(() => rowsOf(sql, 'select * from pay', UNMASK), SOON).toEqual([{ TEXT: 'a' }])
      expect(await registry.call('GET', versions)).toHaveLength(2)
    },
  )

  it.each([
    ['bob', 'hidden-value', 'id', []],
    ['bob', 'hidden-value', 'guid', []],
    ['bob', 'com.example.P', 'id', []],
    ['bob', ':.other:hidden-value', 'guid', []],
    ['bob', 'scratch-value', 'guid', [{ TEXT: 'SYMBOL' }]],
    ['bob', 'payments-value', 'id', [{ TEXT: 'SYMBOL' }]],
    ['admin', 'com.example.P', 'id', [{ TEXT: 'SYMBOL' }]],
  ])('a query of %s uses only schemas that its author may read: %s by %s', async (author, subject, by, rows) => {
    const { sql, bob, kafka, registry } = await withSecuredRegistry()
    await kafka.admin().acls.create({ principal: 'User:bob', operation: 'all', resource: 'topic', name: 'COPY' })
    await (author === 'bob' ? bob : sql).execute(
      `${SKIP} ${declare('input', 'scratch')} create stream copy as select * from input`,
    )
    // A readable schema with the id that the first schema of another context also gets.
    await registry.register('payments-key', 'AVRO', '"string"', true)
    const fields = [{ name: 'text', type: { type: 'enum', name: 'E', symbols: ['SYMBOL'] } }]
    const { id, guid } = await registry.register(
      subject,
      'AVRO',
      JSON.stringify({ type: 'record', name: 'P', fields }),
      true,
    )
    const headers = { __value_schema_id: Buffer.from(`01${String(guid).replaceAll('-', '')}`, 'hex') }
    await kafka
      .producer()
      .send('scratch', by === 'id' ? { value: Buffer.of(0, 0, 0, 0, id, 0) } : { value: Buffer.of(0), headers })
    await sql.caughtUp()
    expect(await rowsOf(sql, 'select * from copy')).toEqual(rows)
    expect((await queriesOf(sql))[0]!.skippedRecords).toBe(1 - rows.length)
  })

  it.each([
    ['payments-value', /ids\/\d+\/subjects/, 400, 'cannot be checked'],
    ['com.example.P', /probe/, 503, 'create or replace'],
    ['scratch-value', /ids\/\d+\/subjects/, 404, null],
  ])('a query skips no record of %s if %s fails with %i', async (subject, path, status, error) => {
    const { sql, bob, kafka, registry } = await withSecuredRegistry({ path, status })
    await kafka.admin().acls.create({ principal: 'User:bob', operation: 'all', resource: 'topic', name: 'COPY' })
    await bob.execute(`${declare('input', 'scratch')} create stream copy as select * from input`)
    const schema = JSON.stringify({ type: 'record', name: 'P', fields: [{ name: 'text', type: 'string' }] })
    const { id } = await registry.register(subject, 'AVRO', schema, true)
    await kafka.producer().send('scratch', { value: Buffer.of(0, 0, 0, 0, id, 0) })
    if (error === null) await expect.poll(() => rowsOf(sql, 'select * from copy'), SOON).toEqual([{ TEXT: '' }])
    else await expect.poll(async () => (await queriesOf(sql))[0]!.error, SOON).toContain(error)
    expect((await queriesOf(sql))[0]!.skippedRecords).toBe(0)
  })

  it.each(['*', '127.0.0.1'])('a query loses access to all schemas with its author (host %s)', async (host) => {
    const { sql, bob, kafka, registry } = await withSecuredRegistry()
    const { acls } = kafka.admin()
    const readAll = { principal: 'User:bob', operation: 'read', resource: 'topic', name: '_schemas', host } as const
    await acls.create([readAll, { principal: 'User:bob', operation: 'all', resource: 'topic', name: 'COPY' }])
    await bob.execute(`${declare('input', 'scratch')} create stream copy as select * from input`)
    const sendWithSchema = async (name: string): Promise<void> => {
      const fields = [{ name: 'text', type: { type: 'enum', name: 'E', symbols: [name] } }]
      const { id } = await registry.register(name, 'AVRO', JSON.stringify({ type: 'record', name, fields }), true)
      await kafka.producer().send('scratch', { value: Buffer.of(0, 0, 0, 0, id, 0) })
    }
    const copied = () => rowsOf(sql, 'select * from copy')
    await sendWithSchema('BEFORE')
    await expect.poll(copied, SOON).toEqual([{ TEXT: 'BEFORE' }])
    await acls.delete(readAll)
    // A catalog change expires the server's listing of ACLs.
    await sql.execute(declare('other', 'scratch'))
    await sendWithSchema('AFTER')
    await expect.poll(async () => (await queriesOf(sql))[0]!.error, SOON).toContain('READ on topic _schemas')
    await sql.execute('pause all')
    await expect.poll(copied, SOON).toEqual([{ TEXT: 'BEFORE' }])
    await acls.create(readAll)
    await sql.execute('resume all')
    await expect.poll(copied, SOON).toHaveLength(2)
  })

  it('a persistent query skips records that name an unknown or foreign schema', async () => {
    const { sql, kafka, registry } = await withBob([])
    const schema = JSON.stringify({ type: 'record', name: 'P', fields: [{ name: 'text', type: 'string' }] })
    const register = async (name: string, contract: object): Promise<number> =>
      (await registry.request('registered', 'POST', `/subjects/${name}-value/versions`, { schema, ...contract })).id
    const hide = {
      name: 'hide',
      kind: 'TRANSFORM',
      mode: 'WRITEREAD',
      type: 'ENCRYPT_PAYLOAD',
      params: { 'encrypt.kek.name': 'none' },
    }
    const ids = [
      250,
      await register('scratch', { metadata: { tags: { '**.text': ['PII'] } } }),
      await register('other', { ruleSet: { encodingRules: [hide] } }),
    ]
    await sql.execute(`${SKIP} ${declare('pay', 'payments')} create stream copy as select * from pay`)
    const producer = kafka.producer()
    for (const id of ids) await producer.send('payments', { value: Buffer.of(0, 0, 0, 0, id, 2, 97) })
    await producer.send('payments', { value: '{"text":"a"}', headers: { '__connect.errors.topic': 'scratch' } })
    await producer.send('payments', { value: '{"text":"good"}' })
    await sql.caughtUp()
    expect(await rowsOf(sql, 'select * from copy')).toEqual([{ TEXT: 'good' }])
    expect((await queriesOf(sql))[0]!.problems).toHaveLength(4)
  })

  it('a persistent query skips an unknown schema in a topic without a subject', async () => {
    const { sql, kafka, registry } = await withBob([])
    const schema = JSON.stringify({ type: 'record', name: 'P', fields: [{ name: 'text', type: 'string' }] })
    const { id } = await registry.register('scratch-value', 'AVRO', schema, true)
    await sql.execute(declare('pay', 'payments').replace('json', 'avro'))
    await sql.execute(`${SKIP} create stream copy with (value_format = 'json') as select * from pay`)
    await kafka.producer().send('payments', { key: 'k', value: Buffer.of(0, 0, 0, 0, 250, 2, 97) })
    await expect.poll(async () => (await queriesOf(sql))[0]!.error, SOON).toContain('wrong registry')
    await kafka.producer().send('payments', { key: 'k', value: Buffer.of(0, 0, 0, 0, id, 2, 97) })
    await expect.poll(() => rowsOf(sql, 'select * from copy'), SOON).toEqual([{ TEXT: 'a' }])
  })

  it('a windowed source skips a record that names the tagged key of another topic', async () => {
    const { sql, kafka, registry } = await withBob([])
    const fields = [{ name: 'text', type: 'string', 'confluent:tags': ['PII'] }]
    await registry.register('scratch-key', 'AVRO', JSON.stringify({ type: 'record', name: 'P', fields }), true)
    await sql.execute(`create stream pay (id string key, text string) with
      (kafka_topic = 'payments', value_format = 'json', window_type = 'tumbling', window_size = '1 second')`)
    const record = { key: Buffer.concat([Buffer.from('k'), Buffer.alloc(8)]), value: '{"text":"a"}' }
    await kafka.producer().send('payments', { ...record, headers: { '__connect.errors.topic': 'scratch' } })
    await kafka.producer().send('payments', record)
    expect(await rowsOf(sql, 'select text from pay', SKIPPING)).toEqual([{ TEXT: 'a' }])
  })

  it('a source with a schema format stops instead of skipping all of its records', async () => {
    const { sql, kafka, cluster } = await withBob([])
    const declareAvro = (name: string, on: string): string => declare(name, on).replace('json', 'avro')
    await sql.execute(declareAvro('lost', 'scratch') + declareAvro('pay', 'payments'))
    await kafka.producer().send('scratch', { value: Buffer.of(0, 0, 0, 0, 250, 2, 97) })
    await expect.soft(rowsOf(sql, 'select * from lost', SKIPPING)).rejects.toThrow('wrong registry')

    await sql.execute(`${SKIP} create stream copy with (value_format = 'json') as select * from pay`)
    const fields = [{ name: 'text', type: 'string', 'confluent:tags': ['PII'] }] as const
    const byRecordName = avro(
      { type: 'record', name: 'Payment', fields },
      { subject: 'Payment', registry: cluster.registryUrl },
    )
    await kafka.producer().send(topic('payments', { value: byRecordName }), { value: { text: 'valid' } })
    await expect.poll(async () => (await queriesOf(sql))[0]!.state, SOON).toBe('ERROR')
  })

  it('a query that a foreign tagged schema has stopped resumes once its topic has a subject', async () => {
    const { sql, kafka, registry } = await withBob([])
    const register = async (subject: string, tags: object = {}): Promise<number> => {
      const schema = { type: 'record', name: 'P', fields: [{ name: 'text', type: 'string', ...tags }] }
      return (await registry.register(subject, 'AVRO', JSON.stringify(schema), true)).id
    }
    const ids = [await register('scratch-value', { 'confluent:tags': ['PII'] }), await register('P')]
    await sql.execute(declare('pay', 'payments').replace('json', 'avro'))
    await sql.execute(`${SKIP} create stream copy with (value_format = 'json') as select * from pay`)
    for (const id of ids) await kafka.producer().send('payments', { key: 'k', value: Buffer.of(0, 0, 0, 0, id, 2, 97) })
    await expect.poll(async () => (await queriesOf(sql))[0]!.error, SOON).toContain('tagged fields')
    await register('payments-value')
    await expect.poll(() => rowsOf(sql, 'select * from copy'), SOON).toEqual([{ TEXT: 'a' }])
  })

  it('a query that cannot decrypt a RecordNameStrategy topic fails instead of skipping its records', async () => {
    const { sql, kafka, registry } = await withBob([])
    const schema = JSON.stringify({ type: 'record', name: 'Payment', fields: [{ name: 'text', type: 'string' }] })
    const ruleSet = { domainRules: [{ name: 'hide', type: 'ENCRYPT', params: { 'encrypt.kek.name': 'main' } }] }
    const { id } = await registry.request('registered', 'POST', '/subjects/Payment/versions', { schema, ruleSet })
    await sql.execute(declare('pay', 'payments').replace('json', 'avro'))
    await kafka.producer().send('payments', { value: Buffer.of(0, 0, 0, 0, id, 2, 97) })
    await expect(rowsOf(sql, 'select * from pay', UNMASK)).rejects.toThrow('keys of Payment')
  })

  it('the audit log names the reader of a pull query', async () => {
    const { sql, bob, kafka } = await withBob(['read SALES'], {
      'ottla.audit.topic': 'audit',
      'ottla.audit.interval.ms': '1000',
    })
    await sql.execute(ORDERS + SALES + inserts('EU'))
    await sql.caughtUp()
    expect(await rowsOf(bob, "select * from sales where region = 'EU'")).toHaveLength(1)
    const events = async (): Promise<unknown[]> => {
      const all: unknown[] = []
      const ends = await kafka.admin().offsets.list(['audit'], 'end')
      await readRanges(
        kafka,
        ends.map(({ partition, offset }) => ({ topic: 'audit', partition, from: 0, to: offset })),
        (records) => {
          for (const { value } of records) all.push(JSON.parse(String(value)))
          return Promise.resolve(null)
        },
      )
      return all
    }
    const read = { event: 'consumed', principal: 'User:bob', resource: { type: 'TOPIC', name: 'SALES' } }
    await expect.poll(events, SOON).toContainEqual(expect.objectContaining(read))
  })

  it('decrypts only for a user who may unmask', async () => {
    vi.stubEnv('LOCAL_SECRET', 'for tests')
    onTestFinished(() => void vi.unstubAllEnvs())
    const { sql, bob, kafka, registry } = await withBob(['read payments', 'read scratch'])
    const value = avro({ type: 'record', name: 'P', fields: [{ name: 'text', type: 'string' }] })
    const params = { 'encrypt.kek.name': 'main', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'id' }
    const rule = { name: 'hide', kind: 'TRANSFORM', mode: 'WRITEREAD', params }
    for (const [name, ruleSet] of [
      ['payments', { encodingRules: [{ ...rule, type: 'ENCRYPT_PAYLOAD' }] }],
      ['scratch', { domainRules: [{ ...rule, type: 'ENCRYPT' }] }],
    ] as const) {
      await registry.call('POST', `/subjects/${name}-value/versions`, { schema: value.definition.text, ruleSet })
      await kafka.producer().send(topic(name, { value }), { value: { text: 'secret' } })
      expect(await rowsOf(sql, `select * from ${name}`, UNMASK)).toEqual([{ text: 'secret' }])
    }
    await bob.execute(declare('pay', 'payments'))
    for (const name of ['payments', 'pay']) {
      await expect(rowsOf(bob, `select * from ${name}`)).rejects.toThrow('encrypted')
    }
    expect(await rowsOf(bob, "select * from scratch where text = 'secret'")).toEqual([])
  })
})
