/** A broker with an authorizer, on the real network. */
import { Kafka } from '@ottla/client'
import { anyBroker } from '@ottla/client/internal'
import * as protocol from '@ottla/protocol'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { KafkaNode } from '../kafka-node.ts'
import { addressOf, startSecured } from './secured.test-support.ts'

const AUTHORIZER = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const SECURED = {
  ...AUTHORIZER,
  'super.users': 'User:admin; User:broker',
  'ottla.control.topics': 'team-configs',
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'plain.sasl.jaas.config': `${PLAIN} username="broker" password="b" user_broker="b" user_admin="a" user_carol="c";`,
}

let node: KafkaNode
let clients: Kafka[] = []

beforeEach(async () => {
  node = await startSecured('SASL_PLAINTEXT', SECURED)
})

afterEach(async () => {
  for (const client of clients) await client.close()
  clients = []
  await node.stop()
})

function login(username: string, password: string): Kafka {
  const sasl = { mechanism: 'plain', username, password } as const
  const options = { missingTopicTimeoutMs: 0, logger: 'error' } as const
  const kafka = new Kafka({ brokers: [addressOf(node)], sasl, ...options })
  clients.push(kafka)
  return kafka
}

it('S10 S17: lets users do only what an ACL allows, and an ACL that denies wins', async () => {
  const admin = login('admin', 'a').admin()
  const carol = login('carol', 'c')
  await admin.topics.create('orders')
  const refused = { code: 'TOPIC_AUTHORIZATION_FAILED' }
  await expect(carol.producer().send('orders', { value: 'x' })).rejects.toMatchObject(refused)
  const write = {
    resource: 'topic',
    name: 'ord',
    pattern: 'prefixed',
    principal: 'User:carol',
    operation: 'write',
  } as const
  await admin.acls.create(write)
  await admin.acls.create(write)
  expect(await admin.acls.list()).toMatchObject([write])
  expect((await carol.producer().send('orders', { value: 'x' })).offset).toBe(0)
  await expect(carol.admin().acls.list()).rejects.toMatchObject({ code: 'CLUSTER_AUTHORIZATION_FAILED' })
  await expect(carol.admin().acls.create(write)).rejects.toMatchObject({ code: 'CLUSTER_AUTHORIZATION_FAILED' })
  const deny = { ...write, name: 'orders', pattern: 'literal', principal: 'User:*', permission: 'deny' } as const
  await admin.acls.create(deny)
  await expect(carol.producer().send('orders', { value: 'x' })).rejects.toMatchObject(refused)
  expect(await admin.acls.delete({ permission: 'deny' })).toMatchObject([deny])
  expect((await carol.producer().send('orders', { value: 'x' })).offset).toBe(1)
})

it('accepting a data loss requires ALTER on the cluster', async () => {
  await expect(login('carol', 'c').admin().cluster.acceptDataLoss(1, 'id')).rejects.toThrow('requires ALTER')
  await expect(login('admin', 'a').admin().cluster.acceptDataLoss(1, 'id')).rejects.toThrow('already accepted')
})

it('a producer that may only see a topic learns that it needs WRITE', async () => {
  const admin = login('admin', 'a').admin()
  await admin.topics.create('orders')
  await admin.acls.create({ resource: 'topic', name: 'orders', principal: 'User:carol', operation: 'describe' })
  const sent = login('carol', 'c').producer().send('orders', { value: 'x' })
  await expect(sent).rejects.toThrow('an administrator can add an ACL that allows WRITE on the topic')
})

it('S15: a user without permissions cannot find out whether a topic exists', async () => {
  await login('admin', 'a').admin().topics.create('orders')
  const { engine } = login('carol', 'c')
  const ask = async <Q extends object, S extends object>(
    type: protocol.RequestType<Q, S>,
    body: Partial<Q>,
  ): Promise<S> => await engine.attempt(type, type.create(body as never), anyBroker, { maxVersion: 12 })
  const errorsOf = async (name: string): Promise<unknown[]> => {
    const metadata = await ask(protocol.MetadataRequestType, {
      topics: [protocol.createMetadataRequestTopic({ name })],
    })
    const partitions = [protocol.createFetchRequestFetchPartition()]
    const fetch = await ask(protocol.FetchRequestType, {
      topics: [protocol.createFetchRequestFetchTopic({ topic: name, partitions })],
    })
    const resources = [
      protocol.createDescribeConfigsRequestDescribeConfigsResource({ resourceType: 2, resourceName: name }),
    ]
    const configs = await ask(protocol.DescribeConfigsRequestType, { resources })
    const responses = [metadata.topics[0]!, fetch.responses[0]!.partitions[0]!, configs.results[0]!]
    return [metadata.topics[0]!.topicId, ...responses.map(({ errorCode }) => protocol.errorInfo(errorCode).name)]
  }
  const real = await errorsOf('orders')
  expect(real.slice(1)).toEqual(Array(3).fill('TOPIC_AUTHORIZATION_FAILED'))
  expect(await errorsOf('ghost')).toEqual(real)
})

it('rejects ACLs without an authorizer, because they would have no effect', async () => {
  await node.stop()
  node = await startSecured('SASL_PLAINTEXT', { ...SECURED, 'authorizer.class.name': '' })
  const admin = login('admin', 'a').admin()
  await expect(admin.acls.list()).rejects.toMatchObject({ code: 'SECURITY_DISABLED' })
  const acl = { resource: 'topic', name: 'a', principal: 'User:a', operation: 'read' } as const
  await expect(admin.acls.create(acl)).rejects.toMatchObject({ code: 'SECURITY_DISABLED' })
})

it('the host of an ACL can be a network (KIP-1276)', async () => {
  const { acls, topics } = login('admin', 'a').admin()
  const producer = login('carol', 'c').producer()
  await topics.create('orders')
  const write = { resource: 'topic', name: 'orders', principal: 'User:carol', operation: 'write' } as const
  await acls.create({ ...write, host: '127.0.0.0/8' })
  await acls.create({ ...write, host: '127.0.0.4/30', permission: 'deny' })
  expect((await producer.send('orders', { value: 'x' })).offset).toBe(0)
  await acls.create({ ...write, host: '127.0.0.0/30', permission: 'deny' })
  await expect(producer.send('orders', { value: 'x' })).rejects.toMatchObject({ code: 'TOPIC_AUTHORIZATION_FAILED' })
  for (const host of ['', '127.0.0.0/33', 'kafka/8']) {
    await expect(acls.create({ ...write, host })).rejects.toMatchObject({ code: 'INVALID_REQUEST' })
  }
})

const ON_CLUSTER = { principal: 'User:carol', resource: 'cluster', name: 'kafka-cluster' } as const
const ON_TOPICS = { principal: 'User:carol', resource: 'topic', name: '*' } as const
const UNAUTHORIZED = { code: 'TOPIC_AUTHORIZATION_FAILED' }

it.each(['_sql-commands', 'team-configs'])('CREATE for the cluster covers %s only for its writers', async (name) => {
  const { acls } = login('admin', 'a').admin()
  const carol = login('carol', 'c')
  await acls.create([
    { ...ON_CLUSTER, operation: 'create' },
    { ...ON_TOPICS, operation: 'write' },
  ])
  await carol.admin().topics.create('orders')
  await expect(carol.admin().topics.create({ name, configs: { 'retention.ms': '1' } })).rejects.toMatchObject(
    UNAUTHORIZED,
  )
  const request = protocol.createMetadataRequest({
    topics: [protocol.createMetadataRequestTopic({ name })],
    allowAutoTopicCreation: true,
  })
  const { topics } = await carol.engine.attempt(protocol.MetadataRequestType, request, anyBroker)
  expect(topics).toMatchObject([{ errorCode: protocol.ErrorCode.TOPIC_AUTHORIZATION_FAILED }])
  await acls.create({ ...ON_TOPICS, name, operation: 'write' })
  await carol.admin().topics.create(name)
})

it('DELETE for the cluster covers a control topic only for administrators', async () => {
  const admin = login('admin', 'a').admin()
  const { topics } = login('carol', 'c').admin()
  await admin.topics.create([{ name: 'orders' }, { name: '_dek_registry_keys' }])
  await admin.acls.create({ ...ON_CLUSTER, operation: 'delete' })
  await topics.delete('orders')
  await expect(topics.delete('_dek_registry_keys')).rejects.toMatchObject(UNAUTHORIZED)
  await admin.acls.create({ ...ON_CLUSTER, operation: 'alter' })
  await topics.delete('_dek_registry_keys')
})

it('renews a session without waiting for queued guesses', async () => {
  let checked = 0
  const guesses = Array.from({ length: 20 }, () => node.users!.find('carol', 'wrong', '10.0.0.1').then(() => checked++))
  expect(await node.users!.find('carol', 'c', '10.0.0.2', true)).toMatchObject({ principal: 'User:carol' })
  expect(checked).toBeLessThan(10)
  await Promise.all(guesses)
})

it('lists its static users only with DESCRIBE for the cluster', async () => {
  const own = { principal: 'User:carol', controlTopics: ['team-configs'], staticUsers: null }
  expect(await login('carol', 'c').admin().cluster.securityContext()).toMatchObject(own)
  expect((await login('admin', 'a').admin().cluster.securityContext())!.staticUsers!.plainUsers).toContain('User:carol')
})
