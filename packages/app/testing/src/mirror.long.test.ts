/** Mirrors together with the registry, share groups and ACLs. */

import { Kafka } from '@ottla/client'
import { type MirrorStatus, Mirrors } from '@ottla/platform'
import { expect, it, vi } from 'vitest'
import { startKafka } from './index.ts'

const LONG_TIMEOUT = { timeout: 60_000, interval: 100 }
const ORDERS = { topic: 'orders', partition: 0 }
const hasAll = {
  lag: 0,
  problems: [],
  partitions: expect.arrayContaining([expect.anything()]) as MirrorStatus['partitions'],
}

function register(url: string, subject: string): Promise<Response> {
  const body = JSON.stringify({ schema: JSON.stringify({ type: 'record', name: subject, fields: [] }) })
  return fetch(`${url}/subjects/${subject}/versions`, {
    method: 'POST',
    body,
    headers: { 'content-type': 'application/json' },
  })
}

it('the registry of the target has the schemas of the source, and takes new ones after the switch', async () => {
  await using source = await startKafka({ registry: true })
  await using target = await startKafka({ registry: true })
  await using kafka = new Kafka({ brokers: target.brokers })
  // The target keeps its own time.
  await source.clock.advance('1d')
  await register(source.registryUrl, 'first')
  await new Mirrors(kafka).create('dr', { from: source.bootstrapServers, topics: 'orders' })
  await vi.waitFor(
    async () => expect(await (await fetch(`${target.registryUrl}/subjects`)).json()).toEqual(['first']),
    LONG_TIMEOUT,
  )
  expect(await (await register(target.registryUrl, 'first')).json()).toMatchObject({ id: 1 })
  expect(await (await register(target.registryUrl, 'second')).text()).toContain('read-only mirror')
  const { lastContactMs } = await new Mirrors(kafka).failover('dr')
  expect(lastContactMs).toBeLessThanOrEqual(target.clock.now())
  const { id } = (await (await register(target.registryUrl, 'second')).json()) as { id: number }
  expect(id).toBeGreaterThan(10_000)
})

it('dead letters that were redriven in the source are not redriven again', async () => {
  await using source = await startKafka({ topics: ['billing.dead', 'billing.retry.0'] })
  await using target = await startKafka()
  await using a = new Kafka({ brokers: source.brokers })
  await using b = new Kafka({ brokers: target.brokers })
  const fail = () => a.producer().send('billing.dead', { value: 'order', headers: { '__dlq.errors.group': 'billing' } })
  await fail()
  await a.admin().deadLetters.redrive('billing.dead')
  await fail()
  await new Mirrors(b).create('dr', { from: source.bootstrapServers, topics: '.*' })
  await new Mirrors(b).promote('dr')
  expect(await b.admin().deadLetters.redrive('billing.dead')).toMatchObject({ redriven: 1 })
})

it('a share group resumes at its offsets', async () => {
  await using source = await startKafka({ topics: ['orders'] })
  await using target = await startKafka()
  await using a = new Kafka({ brokers: source.brokers })
  await using b = new Kafka({ brokers: target.brokers })
  await a.producer().sendBatch('orders', [{ value: 'a' }, { value: 'b' }])
  await a.admin().groups.commit('workers', [{ ...ORDERS, offset: 1 }], { isShareGroup: true })
  await new Mirrors(b).create('dr', { from: source.bootstrapServers, topics: 'orders', groups: '.*' })
  await vi.waitFor(
    async () => expect(await b.admin().groups.committed('workers')).toMatchObject([{ offset: 1 }]),
    LONG_TIMEOUT,
  )
  expect(await b.admin().groups.list()).toMatchObject([{ groupId: 'workers', protocolType: 'share' }])
})

it('three brokers with authentication copy ACLs, and only an administrator controls the mirror', async () => {
  const authorizer = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
  await using source = await startKafka({
    topics: ['orders'],
    config: { ...authorizer, 'super.users': 'User:ANONYMOUS' },
  })
  const config = {
    ...authorizer,
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config':
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="admin" user_eve="eve";',
    'super.users': 'User:admin',
  }
  await using target = await startKafka({ brokers: 3, config })
  const as = (username: string) =>
    new Kafka({ brokers: target.brokers, sasl: { mechanism: 'plain', username, password: username } })
  await using a = new Kafka({ brokers: source.brokers })
  await using admin = as('admin')
  await using eve = as('eve')
  const read = {
    resource: 'topic',
    name: 'ord',
    pattern: 'prefixed',
    principal: 'User:bob',
    operation: 'read',
  } as const
  await a.admin().acls.create([read, { ...read, name: 'other' }])
  const principal = 'User:eve'
  const onCluster = { resource: 'cluster', name: 'kafka-cluster', principal, operation: 'alter-configs' } as const
  await admin
    .admin()
    .acls.create([onCluster, { resource: 'topic', name: '_ottla_mirrors', principal, operation: 'write' }])
  await new Mirrors(admin).create('dr', { from: source.bootstrapServers, topics: 'orders', acls: true })
  await vi.waitFor(async () => expect(await new Mirrors(admin).describe('dr')).toMatchObject(hasAll), LONG_TIMEOUT)
  const ofBob = () => admin.admin().acls.list({ principal: 'User:bob' })
  const narrowed = { ...read, name: 'orders', pattern: 'literal' }
  await vi.waitFor(async () => expect(await ofBob()).toMatchObject([narrowed]), LONG_TIMEOUT)

  await expect(new Mirrors(eve).failover('dr')).rejects.toMatchObject({ code: 'CLUSTER_AUTHORIZATION_FAILED' })
  await expect(eve.producer().send('_ottla_mirrors', { key: 'a', value: '{}' })).rejects.toThrow('Only brokers')
  await a.admin().acls.delete(read)
  await vi.waitFor(async () => expect(await ofBob()).toEqual([]), LONG_TIMEOUT)
  expect(await admin.admin().acls.list({ principal })).toHaveLength(2)
})
