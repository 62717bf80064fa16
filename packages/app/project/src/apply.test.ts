import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { output, type Ran, removeScratch, run, scratchDir } from '@ottla/cli/test-support'
import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterEach, expect, it, vi } from 'vitest'
import { planProject, readProject } from './index.ts'

afterEach(() => {
  vi.unstubAllEnvs()
  removeScratch()
})

function fileWith(text: string, others: Record<string, string> = {}): string {
  const dir = scratchDir()
  for (const [name, content] of Object.entries({ ...others, 'ottla.yaml': text })) {
    writeFileSync(join(dir, name), content)
  }
  return join(dir, 'ottla.yaml')
}

function use(cluster: RunningKafka): void {
  vi.stubEnv('OTTLA_BROKERS', cluster.bootstrapServers)
  const { registryUrl, connectUrl } = { ...cluster }
  vi.stubEnv('OTTLA_REGISTRY', registryUrl ?? 'http://127.0.0.1:1')
  vi.stubEnv('OTTLA_CONNECT', connectUrl ?? 'http://127.0.0.1:1')
}

function apply(text: string, ...args: string[]): Promise<Ran> {
  return run('apply', '-f', fileWith(text), ...args)
}

function schemaWith(field: string, level = 'BACKWARD'): string {
  return `schemas:\n  orders-value: { compatibility: ${level}, type: avro, schema: { type: record, name: O, fields: [${field}] } }\n`
}

it('applies the file of init with all its examples, and a second time changes nothing', async () => {
  await using cluster = await startKafka({ registry: true, connect: true })
  use(cluster)
  const file = join(scratchDir(), 'ottla.yaml')
  await output('init', '-f', file)
  expect(await run('init', '-f', file)).toMatchObject({ code: 5 })
  writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/^( *)# (?![W`]|topicsFrom)/gm, '$1'))
  vi.stubEnv('GREETINGS_FILE', `${file}.txt`)
  const planned = JSON.parse(await output('apply', '-f', file, '--dry-run', '--json')) as unknown
  expect(planned).toMatchObject([
    { kind: 'topic' },
    { kind: 'schema' },
    { kind: 'catalog' },
    { action: 'create', name: 'greetings-to-file' },
  ])
  expect(await output('topic', 'ls')).not.toContain('greetings')
  const first = await run('apply', '-f', file)
  expect(first.out).toContain(
    '+ create topic greetings\n    partitions: 3\n    replicationFactor: 1\n    retention.ms: 604800000\n',
  )
  expect(first.err).toMatch(/will have fewer replicas.*skipping ACLs.*Applied 4 changes/s)
  expect(await run('apply', '-f', file)).toMatchObject({ code: 0, out: '' })
})

it('neither changes nor prunes the topics of a mirror', async () => {
  await using source = await startKafka({ topics: ['orders', 'payments'] })
  await using target = await startKafka()
  use(target)
  await output('mirror', 'create', 'dr', '--from', source.bootstrapServers, '--topics', '.*')
  await vi.waitFor(async () => expect(await output('topic', 'ls')).toMatch(/orders.*payments/s), { timeout: 60_000 })
  const { code, out, err } = await apply('topics: { orders: { configs: { retention.ms: 1h } } }', '--prune', '--yes')
  expect({ code, out }).toEqual({ code: 0, out: '' })
  expect(err).toContain('topic orders is skipped, because mirror dr copies it')
})

it('reports all impossible changes, and makes none', async () => {
  const project = fileWith(`topics:\n  orders: { partitions: 3 }\n${schemaWith('')}`)
  await using cluster = await startKafka({ project })
  use(cluster)
  const topics = 'topics:\n  fine:\n  orders: { partitions: 2 }\n  other:\n    configs:\n      retention: 1000\n'
  const { code, err } = await apply(topics + schemaWith('{ name: id, type: int }'))
  expect(code).toBe(1)
  expect(err).toMatch(
    /yaml:3: topic orders has 3 partitions.*yaml:6: .*Did you mean retention.ms.*yaml:8: .*not compatible/s,
  )
  expect(await output('topic', 'ls')).not.toContain('fine')
  expect((await apply(schemaWith('{ name: id, type: int }', 'FULL'))).err).toContain('not compatible (FULL)')
  const changed = await apply(
    `topics:\n  orders: { partitions: 4 }\n${schemaWith('{ name: id, type: int }', 'FORWARD')}`,
  )
  expect(changed.out).toMatch(/partitions: 3 -> 4.*a new version after 1\n.*BACKWARD -> FORWARD/s)
  expect(changed.code).toBe(0)
})

it.each([
  ['topcis:\n', ':1: unknown key "topcis". Did you mean topics'],
  ['topics:\n  a:\n    partitons: 1\n', ':3: unknown key "partitons". Did you mean partitions?'],
  ['topics:\n  a:\n  a:\n', ':3: a is defined twice'],
  ['topics:\n  a: { configs: { retention.ms: 1GiB } }\n', ':2: retention.ms: invalid duration "1GiB"'],
  ['acls:\n  - { user: a, allow: [raed], topic: t }\n', ':2: allow cannot be "raed". Did you mean read?'],
  ['acls:\n  - { user: a, deny: [read], topic: ord* }\n', ':2: "ord*" would match no topic'],
  ['schemas:\n  s: { file: no.avsc }\n', ':2: cannot read no.avsc'],
  ['connectors:\n  c:\n    password: ${env:NO_SUCH}\n', ':3: environment variable NO_SUCH is not set'],
])('rejects %j before it connects', async (text, message) => {
  expect((await apply(text, '-b', '127.0.0.1:1')).err).toContain(message)
})

it('takes topics and schemas from typed topics, and resolves references', async () => {
  const sources = ['client/src/index.ts', 'schema/src/serde/serdes.ts'].map(
    (path) => new URL(`../../../clients/${path}`, import.meta.url).href,
  )
  const project = fileWith(
    `topicsFrom: ./events.mjs
topics:
  orders: { partitions: 2, replicationFactor: 3, configs: { min.insync.replicas: 2 } }
schemas:
  orders-value: { compatibility: FULL }
  money: { file: money.proto }
  price: { type: protobuf, schema: 'syntax = "proto3"; import "money.proto"; message P { M m = 1; }', references: { money.proto: money } }
`,
    {
      'money.proto': 'syntax = "proto3"; message M { int32 cents = 1; }',
      'events.mjs': `import { topic } from "${sources[0]}"; import { avro } from "${sources[1]}"
export const orders = topic('orders', { key: avro('"string"'), value: avro('"int"') }), audit = topic('audit')`,
    },
  )
  await using cluster = await startKafka({ brokers: 3, project })
  use(cluster)
  expect(await output('topic', 'ls')).toMatch(/audit +1 +3\norders +2 +3/)
  expect(await output('schema', 'ls')).toMatch(/orders-key.*orders-value.*money.*price/s)
  expect(await output('apply', '-f', project)).toBe('')
})

it('adds and removes the optional fields of a zod schema under FULL', async () => {
  const projectWith = (fields: string): string =>
    fileWith('topicsFrom: ./events.mjs\nschemas:\n  orders-value: { compatibility: FULL }\n', {
      'events.mjs': `import { topic } from "${import.meta.resolve('@ottla/client')}"
import { json } from "${import.meta.resolve('@ottla/schema/serdes')}"
import { z } from "${import.meta.resolve('zod')}"
export const orders = topic('orders', { value: json(z.object({ id: z.string().default(() => crypto.randomUUID()), ${fields} })) })`,
    })
  await using cluster = await startKafka({ project: projectWith('') })
  use(cluster)
  const applyWith = (fields: string): Promise<string> => output('apply', '-f', projectWith(fields), '--yes')
  expect(await applyWith('')).toBe('')
  expect(await applyWith('note: z.string().optional()')).toContain('a new version after 1')
  expect(await applyWith('gift: z.boolean().optional()')).toContain('a new version after 2')
  expect(await applyWith('')).toBe('')
  await expect(applyWith('total: z.number()')).rejects.toThrow('is not compatible (FULL)')

  await using kafka = new Kafka({ brokers: cluster.brokers })
  const project = await readProject(projectWith('total: z.number()'), {})
  const planForDev = () =>
    planProject(project, { kafka, registryUrl: cluster.registryUrl, connectUrl: '', sql: '' }, { isLocal: true })
  await expect(planForDev()).rejects.toThrow('run: ottla schema delete orders-value')
  await output('schema', 'delete', 'orders-value', '--yes')
  expect((await planForDev()).changes).toMatchObject([{ action: 'create', name: 'orders-value' }])
})

it('notices a changed secret, and never shows it', async () => {
  await using cluster = await startKafka({ connect: true })
  use(cluster)
  const sink = 'connector.class: FileStreamSink, topics: t, value.converter.secret: "${env:SECRET}"'
  const text = `connectors:\n  c: { ${sink}, file: ${join(scratchDir(), 'out')} }\n`
  const printed = []
  for (const secret of ['first', 'first', 'second']) {
    vi.stubEnv('SECRET', secret)
    printed.push((await apply(text)).out)
  }
  expect(printed.slice(1)).toEqual(['', '~ update connector c\n    value.converter.secret: changed\n'])
  expect((await apply('connectors:\n  d: { connector.class: FileStreamSink }\n')).err).toMatch(
    /yaml:2: connector d: .*topics/,
  )
  expect((await apply('connectors:\ntopics:\n', '--prune', '--yes')).out).toMatch(
    /^- delete connector c\n(- delete topic t\n.*\n)?$/,
  )
})

it.each(['transforms.r.exclude: [a, "${env:SECRET}"]', 'linger.ms: "${env:SECRET}"'])(
  'never shows the variable in %s',
  async (setting) => {
    await using cluster = await startKafka({ connect: true })
    use(cluster)
    const text = `connectors:\n  c: { connector.class: FileStreamSink, topics: t, file: ${join(scratchDir(), 'out')}, transforms: r, transforms.r.type: org.apache.kafka.connect.transforms.ReplaceField$Value, ${setting} }\n`
    for (const secret of ['1hunter', '2hunter']) {
      vi.stubEnv('SECRET', secret)
      const { out, err } = await apply(text)
      expect(out + err).toMatch(/create connector|exclude: changed|invalid unit/)
      expect(out + err).not.toContain('hunter')
    }
  },
)

it('prunes only when asked, and keeps internal topics and the access of the caller', async () => {
  const config = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
  const acls = `acls:
  - { user: ANONYMOUS, allow: [alter, describe, create], cluster: true }
  - { user: ANONYMOUS, allow: all, topic: '*' }
  - { user: bob, allow: read, topic: old, group: g }
`
  const topics = 'topics:\n  old:\n  _internal:\n  app-store-changelog:\n  kept: { configs: { retention.ms: 1h } }\n'
  await using cluster = await startKafka({ config, project: fileWith(acls + topics) })
  use(cluster)
  const text = 'topics:\n  kept:\nacls:\n'
  expect(await apply(text)).toMatchObject({ code: 0, out: '' })
  expect(await apply(text, '--prune')).toMatchObject({ code: 2 })
  expect(await apply(text, '--prune', '--yes')).toMatchObject({ code: 0 })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  expect((await kafka.admin().topics.list()).map(({ name }) => name)).toEqual([
    '_internal',
    'app-store-changelog',
    'kept',
  ])
  expect((await kafka.admin().acls.list()).map(({ principal }) => principal)).toEqual(Array(4).fill('User:ANONYMOUS'))
  expect(await output('config', 'topic', 'kept')).not.toContain('retention.ms')
})

it('takes units in the other commands', async () => {
  await using cluster = await startKafka()
  use(cluster)
  await output('topic', 'create', 't', '-c', 'retention.ms=7d')
  expect(await output('config', 'topic', 't', 'retention.ms=1h', 'segment.bytes=1GiB')).toContain(
    '604800000 -> 3600000',
  )
  expect((await run('topic', 'create', 'u', '-c', 'retention=1000')).err).toContain('Did you mean retention.ms')
  expect(await run('topic', 'create', 'u', '-c', 'retention.ms=7x')).toMatchObject({ code: 2 })
})

it('prunes neither redrive ledgers nor the topics that Streams creates', async () => {
  const managed = [
    'pay.dead.redriven',
    'shop-topology-reports',
    'shop-KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000006-topic',
  ]
  await using cluster = await startKafka({ topics: ['pay.dead', 'obsolete', ...managed] })
  use(cluster)
  const { out } = await apply('topics: { pay.dead: {} }', '--prune', '--yes')
  expect(out.match(/delete topic \S+/g)).toEqual(['delete topic obsolete'])
})

it('checks the permission for ACLs before any change, and sends no DeleteAcls for it', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  await using cluster = await startKafka({ config })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  use(cluster)
  const { acls, topics } = kafka.admin()
  const deleteAcls = vi.spyOn(Object.getPrototypeOf(acls) as typeof acls, 'delete')
  const text = 'topics:\n  orders:\nacls:\n  - { user: a, allow: [read], topic: t }\n'
  expect(await apply(text, '--dry-run')).toMatchObject({ code: 0 })
  expect(deleteAcls).not.toHaveBeenCalled()

  const own = { resource: 'cluster', name: 'kafka-cluster', principal: 'User:ANONYMOUS' } as const
  await acls.create([
    { ...own, operation: 'all' },
    { ...own, operation: 'alter', permission: 'deny' },
  ])
  await expect.poll(() => acls.list(), { timeout: 20_000 }).toHaveLength(2)
  expect((await apply(text)).err).toContain('ALTER permission on the cluster')
  expect(await topics.list()).toEqual([])
})
