import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterEach, expect, it, vi } from 'vitest'
import { removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run } from '../commands.test-support.ts'

afterEach(() => {
  vi.unstubAllEnvs()
  removeScratch()
})

function use(cluster: RunningKafka): Kafka {
  vi.stubEnv('OTTLA_BROKERS', cluster.bootstrapServers)
  vi.stubEnv('OTTLA_REGISTRY', { ...cluster }.registryUrl ?? 'http://127.0.0.1:1')
  return new Kafka({ brokers: cluster.brokers, logger: 'error' })
}

function file(text: string, name = 'ottla.yaml'): string {
  const path = join(scratchDir(), name)
  writeFileSync(path, text)
  return path
}

const listed = async (...args: string[]): Promise<unknown> =>
  JSON.parse(await output('topic', 'catalog', '-o', 'json', ...args))
const orders = (fields: string, more = ''): string =>
  file(`schemas:\n  orders-value: { type: avro, schema: { type: record, name: O, fields: [${fields}] } }\n${more}`)
const [ID, TOTAL] = ['{ name: id, type: string }', '{ name: total, type: double }']

it('the project file and the command set the parts of an entry, on three brokers', async () => {
  await using cluster = await startKafka({ brokers: 3 })
  await using kafka = use(cluster)
  const project = file('topics:\n  orders:\n    owner: checkout\n    tags: [money, core]\n')
  expect(await output('apply', '-f', project)).toContain('+ create catalog orders\n    owner: "checkout"')
  await kafka.producer().send('_ottla_catalog', { key: 'topic/orders', value: '{"owner":7}' })
  await output('topic', 'catalog', 'orders', '--description', 'Paid orders')
  expect((await run('apply', '-f', project, '--prune')).err).toContain('No changes')
  expect(await listed('orders', '--tag', 'eu', '--remove-tag', 'core')).toEqual([
    { topic: 'orders', owner: 'checkout', description: 'Paid orders', tags: ['eu', 'money'] },
  ])
  expect(await output('apply', '-f', project)).toContain('tags: ["eu","money"] -> ["core","money"]')
  await output('apply', '-f', file("topics:\n  orders: { owner: '', description: '', tags: [] }\n"))
  expect(await listed('orders')).toEqual([{ topic: 'orders', owner: '', description: '', tags: [] }])
  expect((await run('apply', '-f', file('topics:\n  orders:\n    tags: [a b]\n'))).err).toContain('ottla.yaml:3: a tag')
  expect((await run('topic', 'catalog', 'order', '--owner', 'x')).code).toBe(3)
})

it('the commands follow the ACLs of each topic', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  await using cluster = await startKafka({ topics: ['open', 'secret'], config })
  await using kafka = use(cluster)
  await output('topic', 'catalog', 'open', 'secret', '--owner', 'team')
  const deny = async (name: string, operation: 'all' | 'alter-configs' | 'read'): Promise<void> => {
    const rule = { resource: 'topic', name, host: '*', pattern: 'literal', principal: 'User:ANONYMOUS' } as const
    await kafka.admin().acls.create([
      { ...rule, permission: 'allow', operation: 'all' },
      { ...rule, permission: 'deny', operation },
    ])
    await expect.poll(() => kafka.admin().acls.list({ resource: 'topic', name })).toHaveLength(2)
  }
  await deny('secret', 'all')
  await deny('open', 'alter-configs')
  expect(await output('topic', 'catalog')).not.toContain('secret')
  expect(await output('asyncapi', '--no-schemas')).not.toContain('secret')
  expect((await run('topic', 'catalog', 'secret')).code).toBe(4)
  expect((await run('topic', 'catalog', 'open', '--owner', 'me')).err).toContain('ALTER_CONFIGS on topic open')
  expect(await listed('open')).toMatchObject([{ owner: 'team' }])
  await deny('_ottla_catalog', 'read')
  expect((await run('topic', 'catalog')).err).toContain('READ on topic _ottla_catalog')
})

it('schema check fails on a breaking change, and names the groups that read the topic', async () => {
  await using cluster = await startKafka({ registry: true, topics: ['orders', 'other'] })
  await using kafka = use(cluster)
  const first = orders(ID)
  expect(await output('schema', 'check', '-f', first)).toContain('would be the first version of orders-value')
  await output('apply', '-f', first)
  expect(await output('schema', 'check', '-f', first, '--strict')).toContain('is version 1 of orders-value')
  const other = join(dirname(first), 'other.avsc')
  writeFileSync(other, '"string"')
  expect((await run('schema', 'check', 'orders', other)).err).toContain('Did you mean orders-value?')
  await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 0, offset: 0 })
  await kafka.admin().groups.commit('unrelated', { topic: 'other', partition: 0, offset: 0 })
  await kafka.admin().groups.commit('moved', { topic: 'orders', partition: 0, offset: 0 })
  for (const [groupId, topic] of [
    ['shipping', 'orders'],
    ['moved', 'other'],
  ] as const) {
    void kafka.consumer({ groupId, topics: [topic] }).run(() => {})
    const assigned = async (): Promise<unknown> => (await kafka.admin().groups.describe(groupId))[0]
    await expect
      .poll(assigned, { timeout: 50_000 })
      .toMatchObject({ state: 'Stable', members: [{ assignment: [{ topic }] }] })
  }
  const GROUPS = /These groups read orders:\n {4}billing \(stopped\)\n {4}shipping \(clients: \S+\)\n$/

  // The check does not need the secrets of connectors.
  const connector = 'connectors:\n  db: { connector.class: X, password: "${env:NOT_SET}" }\n'
  const added = await run('schema', 'check', '-f', orders(`${ID}, ${TOTAL}`, connector))
  expect(added.code).toBe(1)
  expect(added.out).toMatch(/ottla.yaml:2 is not compatible with orders-value \(BACKWARD\).*"total"/)
  expect(added.out).toContain('Consumers with the new schema will fail on records of version 1')
  expect(added.out).toMatch(GROUPS)

  const removed = file('{ "type": "record", "name": "O", "fields": [] }', 'order.avsc')
  const allowed = await output('schema', 'check', 'orders-value', removed)
  expect(allowed).toMatch(/Consumers with version 1 will fail on the first new record.*\n.*"id"/)
  expect(allowed).toMatch(GROUPS)
  const strict = await run('schema', 'check', 'orders-value', removed, '--strict', '-b', '127.0.0.1:1')
  expect(strict).toMatchObject({ code: 1, out: expect.stringContaining('The consumers are unknown') as string })

  const safe = orders(`${ID}, { name: total, type: double, default: 0 }`)
  expect(await output('schema', 'check', '-f', safe, '--strict')).toMatch(/is compatible with orders-value\n$/)
  expect((await run('schema', 'check', '-f', file('topics:\n'))).code).toBe(2)
  expect(await output('schema', 'ls')).toMatch(/orders-value +1 /)
})

it('deletes the entry of a topic with the topic', async () => {
  await using cluster = await startKafka({ topics: ['orders'] })
  await using kafka = use(cluster)
  await output('topic', 'catalog', 'orders', '--owner', 'checkout')
  await output('topic', 'delete', 'orders', '--yes')
  await kafka.admin().topics.create({ name: 'orders' })
  expect(JSON.stringify(await listed())).not.toContain('checkout')
})
