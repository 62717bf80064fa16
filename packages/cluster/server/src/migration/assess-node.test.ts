import { expect, it } from 'vitest'
import { certificate } from '../security/secured.test-support.ts'
import { assessNode } from './assess-node.ts'

type Values = Record<string, string | null>

const BROKER: Values = {
  'process.roles': 'broker',
  'node.id': '1',
  'controller.listener.names': 'CONTROLLER',
  'controller.quorum.voters': '9@localhost:9093',
  listeners: 'PLAINTEXT://localhost:9092',
  'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,USERS:SASL_PLAINTEXT',
}
const OAUTH: Values = {
  listeners: 'PLAINTEXT://localhost:9092,USERS://:9094',
  'sasl.enabled.mechanisms': 'OAUTHBEARER',
}

async function kindsOf(properties: Values, dynamicConfigs: Values = {}): Promise<string[]> {
  const findings = await assessNode({
    properties: new Map(Object.entries({ ...BROKER, ...properties })),
    dynamicConfigs: new Map(Object.entries(dynamicConfigs)),
  })
  return findings.map(({ kind }) => kind)
}

it.for<[string, Values, string]>([
  ['ottla.allow.remote.plaintext', { listeners: 'PLAINTEXT://0.0.0.0:9092' }, 'unchecked'],
  ['ottla.remote.storage', { 'remote.log.storage.system.enable': 'true' }, 'unchecked'],
  ['listener.name.users.oauthbearer.sasl.oauthbearer.jwks.endpoint.url', OAUTH, 'unchecked'],
  ['listeners', { 'inter.broker.listener.name': 'USERS' }, 'failed'],
])('gives no verdict that depends on an unavailable %s', async ([key, properties, expected]) => {
  expect(await kindsOf(properties)).toContain('blocker')
  const kinds = await kindsOf({ ...properties, [key]: null })
  expect(kinds).toContain(expected)
  expect(kinds).not.toContain('blocker')
})

it('reports a listener that exists only in the dynamic configs', async () => {
  expect(await kindsOf({}, { listeners: OAUTH['listeners']! })).toContain('blocker')
  expect(await kindsOf({}, { listeners: BROKER['listeners']! })).not.toContain('blocker')
})

it.for<[string, Values, boolean]>([
  ['client credentials', {}, false],
  ['an unavailable token endpoint', { 'sasl.oauthbearer.token.endpoint.url': null }, false],
  ['an assertion', { 'sasl.oauthbearer.assertion.file': '/token' }, true],
  ['another grant', { 'sasl.oauthbearer.jwt.retriever.class': 'com.example.Retriever' }, true],
  ['a Java login', { 'listener.name.users.oauthbearer.sasl.login.class': 'com.example.Login' }, true],
])('assesses OAuth between brokers with %s', async ([, properties, isBlocked]) => {
  const kinds = await kindsOf({
    ...OAUTH,
    'inter.broker.listener.name': 'USERS',
    'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
    'listener.name.users.oauthbearer.sasl.jaas.config': null,
    'sasl.oauthbearer.token.endpoint.url': 'https://login.example.com/token',
    'sasl.oauthbearer.jwks.endpoint.url': 'https://login.example.com/keys',
    'sasl.oauthbearer.expected.issuer': 'issuer',
    'sasl.oauthbearer.expected.audience': 'kafka',
    ...properties,
  })
  expect(kinds.includes('blocker')).toBe(isBlocked)
})

it.for(['location', 'password'])('reports a dynamic keystore %s as unchecked, not as ignored', async (setting) => {
  const kinds = await kindsOf({}, { [`listener.name.users.ssl.keystore.${setting}`]: 'value' })
  expect(kinds).toEqual([...(await kindsOf({})), 'unchecked'])
})

it('reports an expired trust anchor, which Java still accepts', async () => {
  const properties = {
    ...BROKER,
    'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT,PLAINTEXT:SSL',
    'inter.broker.listener.name': 'PLAINTEXT',
    'ssl.keystore.location': certificate('node.pem'),
    'ssl.truststore.location': certificate('self-signed-expired.pem'),
  }
  const findings = await assessNode({ properties: new Map(Object.entries(properties)), environment: {} })
  expect(findings.find(({ message }) => message.includes('expired certificate'))?.kind).toBe('blocker')
})

it('reports a host name in dynamic connection limits', async () => {
  expect(await kindsOf({}, { 'max.connections.per.ip.overrides': 'app:10' })).toContain('blocker')
})

it('reports unavailable OAuth keys for a local file, but requests no URL that a cluster names', async () => {
  const keys = {
    'sasl.oauthbearer.jwks.endpoint.url': 'http://127.0.0.1:1/keys',
    'sasl.oauthbearer.expected.audience': 'kafka',
    'sasl.oauthbearer.expected.issuer': 'idp',
  }
  const properties = new Map(Object.entries({ ...BROKER, ...OAUTH, ...keys }))
  const reports = await Promise.all([assessNode({ properties, environment: {} }), assessNode({ properties })])
  const kinds = reports.map((findings) => findings.find(({ message }) => message.includes('127.0.0.1:1/keys'))?.kind)
  expect(kinds).toEqual(['blocker', undefined])
}, 30_000)
