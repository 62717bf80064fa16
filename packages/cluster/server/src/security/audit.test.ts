import { Kafka, type SaslOptions } from '@ottla/client'
import type { AuditEvent } from '@ottla/dispatch'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { KafkaNode } from '../kafka-node.ts'
import { addressOf, startSecured } from './secured.test-support.ts'

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
let node: KafkaNode
const audited: AuditEvent[] = []

beforeAll(async () => {
  node = await startSecured(
    'SASL_PLAINTEXT',
    {
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'connection.failed.authentication.delay.ms': '1',
      'listener.name.clients.plain.sasl.jaas.config': `${PLAIN} username="alice" password="a" user_alice="a" user_bob="b";`,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:alice;User:ANONYMOUS',
      'ottla.audit.topic': 'audit',
      'ottla.audit.first.access': 'true',
    },
    { events: { audited: (event) => audited.push(event) } },
  )
})
afterAll(() => node.stop())

function clientOf(username: string, password: string, mechanism: 'plain' | 'scram-sha-256' = 'plain'): Kafka {
  const sasl: SaslOptions = { mechanism, username, password }
  return new Kafka({ brokers: [addressOf(node)], sasl, logger: 'error' })
}

it('S42: the audit topic gets changes, rejected requests and failed logins, without secrets', async () => {
  await using alice = clientOf('alice', 'a')
  await alice.admin().topics.create({ name: 'orders', configs: { 'retention.ms': '123456' } })
  await using bob = clientOf('bob', 'b')
  await expect(bob.producer().send('orders', { value: 'a book' })).rejects.toThrow()
  await using stranger = clientOf('bob', 'a wrong password')
  await expect(stranger.admin().topics.list()).rejects.toThrow()

  const events = new Map<unknown, Record<string, unknown>>()
  const texts: string[] = []
  for await (const { value } of alice.consumer({ topics: ['audit'], autoOffsetReset: 'earliest' })) {
    texts.push(String(value))
    const event = JSON.parse(String(value)) as Record<string, unknown>
    events.set(event['event'], event)
    if (['change', 'refused', 'login', 'login failed'].every((kind) => events.has(kind))) break
  }
  expect(events.get('change')).toMatchObject({ principal: 'User:alice', api: 'CreateTopics', errors: [] })
  expect(JSON.stringify(events.get('change'))).toContain('orders')
  expect(events.get('refused')).toMatchObject({ principal: 'User:bob', errors: ['TOPIC_AUTHORIZATION_FAILED'] })
  expect(events.get('login failed')).toMatchObject({ principal: 'User:bob', errors: ['SASL_AUTHENTICATION_FAILED'] })
  expect(texts.join()).not.toMatch(/wrong password|123456/)
})

it('S42: a failed login names its user, but no unknown name, which may be a password', async () => {
  await using alice = clientOf('alice', 'a')
  await alice.admin().users.setPassword('carol', { password: 'c', mechanism: 'scram-sha-256' })
  const principalsOf = async (name: string, mechanism: 'plain' | 'scram-sha-256'): Promise<Set<string>> => {
    audited.length = 0
    await using stranger = clientOf(name, 'wrong', mechanism)
    await expect(stranger.admin().topics.list()).rejects.toThrow()
    return new Set(audited.filter(({ event }) => event === 'login failed').map(({ principal }) => principal))
  }
  expect(await principalsOf('carol', 'scram-sha-256')).toEqual(new Set(['User:carol']))
  expect(await principalsOf('nobody', 'scram-sha-256')).toEqual(new Set(['']))
  expect(await principalsOf('nobody', 'plain')).toEqual(new Set(['']))
})

it('S42: a topic that a producer creates by writing to it is a change of this user', async () => {
  await using alice = clientOf('alice', 'a')
  audited.length = 0
  await alice.producer().send('returns', { value: 'a book' })
  const details = { name: 'returns', automatic: true }
  expect(audited.filter(({ event }) => event === 'change')).toMatchObject([{ principal: 'User:alice', details }])
})

it('S42: the first write to a topic, a reset of offsets and a deletion are events of their resource', async () => {
  await using alice = clientOf('alice', 'a')
  await alice.admin().topics.create({ name: 'payments' })
  audited.length = 0
  for (const value of ['1', '2']) await alice.producer().send('payments', { value })
  await alice.admin().groups.commit('billing', { topic: 'payments', partition: 0, offset: 1 })
  await alice.admin().topics.deleteRecords({ topic: 'payments', partition: 0, offset: 1 })
  await alice.admin().topics.delete('payments')
  expect(audited.filter(({ event, errors }) => event !== 'login' && errors.length === 0)).toMatchObject([
    { event: 'access', api: 'Produce', resource: { type: 'TOPIC', name: 'payments' } },
    { api: 'OffsetCommit', resource: { type: 'GROUP', name: 'billing' }, details: { topic: 'payments' } },
    { api: 'DeleteRecords', resource: { type: 'TOPIC', name: 'payments' }, details: { name: 'payments' } },
    { api: 'DeleteTopics', resource: { type: 'TOPIC', name: 'payments' } },
  ])
})
