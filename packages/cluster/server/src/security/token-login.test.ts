import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { NetworkError, silentLogger } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { basicAuthorization } from '@ottla/http-client'
import { NodeClock } from '@ottla/io-node'
import { freePort } from '@ottla/io-node/test-support'
import { exportJWK, generateKeyPair, SignJWT, UnsecuredJWT } from 'jose'
import { expect, it, onTestFinished } from 'vitest'
import type { KafkaNode } from '../kafka-node.ts'
import { nodeSecurity } from './node-security.ts'
import { addressOf, startSecured } from './secured.test-support.ts'
import { securityWarnings } from './security-warnings.ts'

type Settings = Record<string, string>

const { publicKey, privateKey } = await generateKeyPair('ES256')
const keys = [await exportJWK(publicKey)]
const CLAIMS = { sub: 'node', iss: 'issuer', aud: 'kafka' }
const UNSIGNED_TOKEN = new UnsecuredJWT(CLAIMS).setIssuedAt().setExpirationTime('1h').encode()
const UNSIGNED = 'unsecuredLoginStringClaim_sub="node"'
const CREDENTIALS = 'clientId="node" clientSecret="canary"'
const TOKEN_URL = 'sasl.oauthbearer.token.endpoint.url'

const sign = (lifetime: string): Promise<string> =>
  new SignJWT(CLAIMS).setProtectedHeader({ alg: 'ES256' }).setIssuedAt().setExpirationTime(lifetime).sign(privateKey)

function settingsOf(jaasOptions: string, providerUrl = 'http://127.0.0.1:1'): Settings {
  return {
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
    'sasl.mechanism.controller.protocol': 'OAUTHBEARER',
    'oauthbearer.sasl.jaas.config': `OAuthBearerLoginModule required ${jaasOptions};`,
    'sasl.oauthbearer.jwks.endpoint.url': `${providerUrl}/keys`,
    'sasl.oauthbearer.expected.issuer': 'issuer',
    'sasl.oauthbearer.expected.audience': 'kafka',
  }
}

async function startProvider() {
  const provider = { url: '', isDown: false, lastExpiryMs: 0 }
  const server = createServer(({ url, headers }, response) => {
    if (url === '/keys') return void response.end(JSON.stringify({ keys }))
    if (provider.isDown) return void response.writeHead(503).end()
    if (headers.authorization !== basicAuthorization('node', 'canary')) return void response.writeHead(401).end()
    provider.lastExpiryMs = Date.now() + 4000
    void sign('4s').then((token) => response.end(JSON.stringify({ access_token: token })))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  provider.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return provider
}

/** Starts three brokers, each of which must acknowledge every write, and returns the last. */
async function startCluster(settings: Settings): Promise<KafkaNode> {
  const port = await freePort()
  const common = {
    ...settings,
    'listener.security.protocol.map': 'CLIENTS:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
    'controller.quorum.bootstrap.servers': `localhost:${port}`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:node',
    'default.replication.factor': '3',
    'min.insync.replicas': '3',
  }
  const listeners = `CLIENTS://localhost:0,CONTROLLER://localhost:${port}`
  const nodes = [await startSecured('SASL_PLAINTEXT', { ...common, listeners }, { bindControllerListeners: true })]
  onTestFinished(async () => {
    for (const node of nodes.toReversed()) await node.stop()
  })
  for (const id of ['2', '3']) {
    const broker = { ...common, 'process.roles': 'broker', 'node.id': id, listeners: 'CLIENTS://localhost:0' }
    nodes.push(await startSecured('SASL_PLAINTEXT', broker, { clusterId: nodes[0]!.clusterId }))
  }
  return nodes.at(-1)!
}

async function produce(node: KafkaNode, value: string): Promise<number | null> {
  const sasl = { mechanism: 'oauthbearer', token: () => ({ value }) } as const
  await using kafka = new Kafka({ brokers: [addressOf(node)], sasl, logger: 'error' })
  return (await kafka.producer().send('orders', { key: 'a', value: 'a book' })).offset
}

it('nodes replicate with client credentials, also after an outage that outlasts their tokens', {
  tags: 'long',
}, async () => {
  const provider = await startProvider()
  const node = await startCluster({ ...settingsOf(CREDENTIALS, provider.url), [TOKEN_URL]: `${provider.url}/token` })
  expect(await produce(node, await sign('1h'))).toBe(0)
  provider.isDown = true
  await expect.poll(() => Date.now()).toBeGreaterThan(provider.lastExpiryMs + 1000)
  provider.isDown = false
  expect(await produce(node, await sign('1h'))).toBe(1)
})

it('nodes replicate with unsigned tokens if both sides opt in', async () => {
  const handler = { 'sasl.server.callback.handler.class': 'OAuthBearerUnsecuredValidatorCallbackHandler' }
  expect(await produce(await startCluster({ ...settingsOf(UNSIGNED), ...handler }), UNSIGNED_TOKEN)).toBe(0)
})

it('sending unsigned tokens does not make a node accept them', async () => {
  await using node = await startSecured('SASL_PLAINTEXT', settingsOf(UNSIGNED, (await startProvider()).url))
  await expect(produce(node, UNSIGNED_TOKEN)).rejects.toThrow('invalid_token')
})

it('a single broker needs no credentials, and warns that it has none', async () => {
  await using node = await startSecured('SASL_PLAINTEXT', settingsOf('', (await startProvider()).url))
  expect(await produce(node, await sign('1h'))).toBe(0)
  expect(securityWarnings(node.config).join()).toContain('without OAuth credentials')
})

it.for<[string, Settings, string]>([
  [CREDENTIALS, {}, `set ${TOKEN_URL}`],
  [CREDENTIALS, { [TOKEN_URL]: 'file:///token' }, 'http'],
  [UNSIGNED, { [TOKEN_URL]: 'https://a' }, 'without OAuth credentials'],
  [UNSIGNED, { 'sasl.oauthbearer.jwks.endpoint.url': '' }, 'requires verification keys'],
  [`${UNSIGNED} ${CREDENTIALS}`, {}, 'has the option clientId'],
  [`${UNSIGNED} unsecuredLoginLifetimeSeconds="soon"`, {}, 'positive integer'],
  [
    '',
    { 'listener.security.protocol.map': 'CLIENTS:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT' },
    'without OAuth credentials',
  ],
])('does not start with an unusable login (%#)', async ([jaasOptions, settings, message]) => {
  const starting = startSecured('SASL_PLAINTEXT', { ...settingsOf(jaasOptions), ...settings })
  await expect(starting).rejects.toThrow(message)
  await expect(starting).rejects.not.toThrow('canary')
})

it('reports an outage of the provider as a network error, which requests to other nodes retry', async () => {
  const provider = await startProvider()
  await using node = await startSecured('PLAINTEXT', {})
  const { clientCredentials } = nodeSecurity(node.config, new NodeClock(), silentLogger)
  const options = { tokenEndpointUrl: `${provider.url}/token`, clientId: 'node', clientSecret: 'wrong' }
  await expect((await clientCredentials(options)).token()).rejects.not.toBeInstanceOf(NetworkError)
  provider.isDown = true
  await expect((await clientCredentials(options)).token()).rejects.toBeInstanceOf(NetworkError)
})
