/**
 * Authentication with signed tokens (OAUTHBEARER). `interop/security/tokens.test.ts` compares more of them with Apache
 * Kafka.
 */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type Clock, silentLogger } from '@ottla/base'
import { Kafka } from '@ottla/client'
import type { TokenCheck } from '@ottla/dispatch'
import { BrokerConfig, MetadataImage } from '@ottla/metadata'
import { exportJWK, exportSPKI, generateKeyPair, SignJWT, UnsecuredJWT } from 'jose'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import type { KafkaNode } from '../kafka-node.ts'
import { localUserCheck } from './sasl-settings.ts'
import { addressOf, loginAs, startSecured, WITH_USERS } from './secured.test-support.ts'
import { createSignedTokenCheck } from './signed-tokens.ts'

const { publicKey, privateKey } = await generateKeyPair('ES256')
let issuer: Server
let node: KafkaNode

const SASL = {
  'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'connection.failed.authentication.delay.ms': '1',
  'listener.name.clients.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required username="n" password="n" user_n="n";',
}
const HANDLER = 'listener.name.clients.oauthbearer.sasl.server.callback.handler.class'
const URL_KEY = 'sasl.oauthbearer.jwks.endpoint.url'

beforeAll(async () => {
  const jwk = { ...(await exportJWK(publicKey)), kid: 'first', alg: 'ES256' }
  issuer = createServer((_, response) => response.end(JSON.stringify({ keys: [jwk] })))
  await new Promise<void>((resolve) => {
    issuer.listen(0, '127.0.0.1', resolve)
  })
  node = await startSecured('SASL_PLAINTEXT', {
    ...SASL,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:alice;User:n;User:ANONYMOUS',
    [URL_KEY]: `http://127.0.0.1:${(issuer.address() as AddressInfo).port}/keys`,
    'ottla.oauthbearer.denied.principals': 'User:CN=node,O=shop; User:n',
    'sasl.oauthbearer.expected.issuer': 'the issuer',
    'sasl.oauthbearer.expected.audience': 'kafka',
    'listener.name.clients.oauthbearer.sasl.oauthbearer.sub.claim.name': 'name',
  })
})
afterAll(async () => {
  await node.stop()
  issuer.close()
})

async function lists(token: string): Promise<unknown> {
  await using kafka = new Kafka({
    brokers: [addressOf(node)],
    sasl: { mechanism: 'oauthbearer', token: () => ({ value: token }) },
    logger: 'error',
  })
  return await kafka.admin().acls.list()
}

function token(claims: object): SignJWT {
  const all = { name: 'alice', iss: 'the issuer', aud: 'kafka', ...claims }
  return new SignJWT(all).setProtectedHeader({ alg: 'ES256', kid: 'first' }).setIssuedAt().setExpirationTime('1h')
}

it('the user of a valid token has the permissions of that user', async () => {
  expect(await lists(await token({}).sign(privateKey))).toEqual([])
  await expect(lists(await token({ name: 'bob' }).sign(privateKey))).rejects.toThrow(/not authorized|AUTHORIZATION/i)
})

it.each(['n', 'CN=node,O=shop'])('no token authenticates as the denied principal User:%s', async (name) => {
  const denied = await token({ name }).sign(privateKey)
  await expect(lists(denied)).rejects.toThrow('invalid_token')
  expect(await node.users!.findByToken(denied, '127.0.0.1')).toBeNull()
})

it('can deny tokens for all super users and users with a password, including those created later', async () => {
  const strict = await startSecured('SASL_PLAINTEXT', {
    ...WITH_USERS,
    'super.users': 'User:admin;User:CN=node',
    'sasl.enabled.mechanisms': 'PLAIN,OAUTHBEARER',
    [URL_KEY]: node.config.text(URL_KEY)!,
    'sasl.oauthbearer.expected.issuer': 'the issuer',
    'sasl.oauthbearer.expected.audience': 'kafka',
    'ottla.oauthbearer.deny.local.users': 'true',
  })
  onTestFinished(() => strict.stop())
  const logIn = async (sub: string) =>
    await strict.users!.findByToken(await token({ sub }).sign(privateKey), '127.0.0.1')
  for (const name of ['admin', 'CN=node', 'carol']) expect(await logIn(name), name).toBeNull()
  expect(await logIn('etl')).toMatchObject({ principal: 'User:etl' })
  await using admin = loginAs(strict, 'admin')
  await admin.admin().users.setPassword('etl', { password: 'secret' })
  await expect.poll(() => logIn('etl')).toBeNull()
})

it.each([
  ['SASL_PLAINTEXT', 'broker'],
  ['PLAINTEXT', 'ANONYMOUS'],
])("a broker's identity at an isolated %s controller is a local user", (protocol, name) => {
  const properties = {
    'process.roles': 'broker',
    'node.id': '2',
    listeners: 'CLIENTS://127.0.0.1:9092',
    'inter.broker.listener.name': 'CLIENTS',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.bootstrap.servers': '127.0.0.1:9093',
    'listener.security.protocol.map': `CLIENTS:SASL_PLAINTEXT,CONTROLLER:${protocol}`,
    'sasl.mechanism.controller.protocol': 'PLAIN',
    'listener.name.controller.plain.sasl.jaas.config':
      'org.apache.kafka.common.security.plain.PlainLoginModule required username="broker" password="secret";',
    ...SASL,
  }
  const isLocalUser = localUserCheck(new BrokerConfig(new Map(Object.entries(properties))), () => MetadataImage.EMPTY)
  expect([name, 'bob'].filter(isLocalUser)).toEqual([name])
})

it.each(['admin', 'User:*', 'User:a,User:b'])('rejects %s as the list of denied principals', async (list) => {
  const config = {
    ...SASL,
    [HANDLER]: 'OAuthBearerUnsecuredValidatorCallbackHandler',
    'ottla.oauthbearer.denied.principals': list,
  }
  await expect(startSecured('SASL_PLAINTEXT', config)).rejects.toThrow('expected User:NAME;User:NAME')
})

it.each(['no-token', 'a,b', 'é'])('the HTTP port treats the malformed token %s as a failed login', async (text) => {
  expect(await node.users!.findByToken(text, '127.0.0.1')).toBeNull()
})

it('S30: other tokens are rejected', async () => {
  const stranger = await generateKeyPair('ES256')
  for (const refused of [
    await token({}).sign(stranger.privateKey),
    await token({ aud: 'a shop' }).sign(privateKey),
    await token({ name: 7 }).sign(privateKey),
    await token({ name: ' ' }).sign(privateKey),
    'no-token',
  ]) {
    await expect(lists(refused)).rejects.toThrow('invalid_token')
  }
})

function checkWith(keysUrl: string, aheadMs = 0): TokenCheck {
  const rules = {
    keysRefreshMs: 1000,
    issuer: 'the issuer',
    audience: ['kafka'],
    userClaim: 'name',
    clockSkewSeconds: 30,
  }
  return createSignedTokenCheck(
    { ...rules, keysUrl: new URL(keysUrl) },
    { now: () => Date.now() + aheadMs, monotonic: () => Date.now() } as Clock,
    silentLogger,
  ).check
}

it('S30: a token cannot choose its own key or algorithm, and is valid only during its lifetime', async () => {
  const url = node.config.text(URL_KEY)!
  const check = checkWith(url)
  const valid = await token({ name: 'jürgen' }).sign(privateKey)
  expect(await check(valid)).toMatchObject({ user: 'jürgen' })
  const stranger = await generateKeyPair('ES256')
  const jwk = await exportJWK(stranger.publicKey)
  const claims = { name: 'alice', iss: 'the issuer', aud: 'kafka' }
  const withHeader = (header: object): SignJWT =>
    new SignJWT(claims).setProtectedHeader({ alg: 'ES256', ...header }).setIssuedAt()
  const forged = (header: object): SignJWT => withHeader(header).setExpirationTime('1h')
  const keys = `data:application/json,${JSON.stringify({ keys: [jwk] })}`
  for (const [what, refused] of Object.entries({
    'no signature': new UnsecuredJWT(claims).setIssuedAt().setExpirationTime('1h').encode(),
    'the public key as a secret': forged({ alg: 'HS256', kid: 'first' }).sign(Buffer.from(await exportSPKI(publicKey))),
    'its own key': forged({ jwk, jku: keys, x5u: keys }).sign(stranger.privateKey),
    'a path as the id of the key': forged({ kid: '../../dev/null' }).sign(privateKey),
    'no end': withHeader({}).sign(privateKey),
    'not valid yet': token({}).setNotBefore('1h').sign(privateKey),
    'another issuer': token({ iss: 'nobody' }).sign(privateKey),
  })) {
    expect(await check(await refused), what).toBeNull()
  }
  expect(await checkWith(url, 3_600_000 + 31_000)(valid)).toBeNull()
})

it('S31: without the keys of the provider, every token is rejected', async () => {
  expect(await checkWith('http://127.0.0.1:1/keys')(await token({}).sign(privateKey))).toBeNull()
})

it('keeps its keys during an outage of the provider, and drops a withdrawn key afterwards', async () => {
  let body = JSON.stringify({ keys: [{ ...(await exportJWK(publicKey)), kid: 'first' }] })
  let requests = 0
  const provider = createServer((_, response) => response.end(body, () => requests++))
  onTestFinished(() => void provider.close())
  await once(provider.listen(0, '127.0.0.1'), 'listening')
  vi.useFakeTimers({ toFake: ['Date'] })
  onTestFinished(() => void vi.useRealTimers())
  const check = checkWith(`http://127.0.0.1:${(provider.address() as AddressInfo).port}`)
  const valid = await token({}).sign(privateKey)
  expect(await check(valid)).not.toBeNull()

  body = 'Service Unavailable'
  vi.setSystemTime(Date.now() + 60_000)
  for (let login = 0; login < 3; login++) expect(await check(valid)).not.toBeNull()
  expect(requests).toBe(2)

  body = '{"keys":[]}'
  vi.setSystemTime(Date.now() + 60_000)
  expect(await check(valid)).toBeNull()
})

it.each([
  [
    {
      [URL_KEY]: 'http://127.0.0.1:1/keys',
      'sasl.oauthbearer.expected.issuer': 'a',
      'sasl.oauthbearer.expected.audience': 'b',
    },
    `cannot load the keys of ${URL_KEY}`,
  ],
  [{}, `set ${URL_KEY}`],
  [{ [URL_KEY]: 'ftp://a' }, 'expected an https, http or file URL'],
  [{ [URL_KEY]: 'https://a' }, 'set sasl.oauthbearer.expected.issuer'],
  [{ [HANDLER]: 'com.example.Own' }, 'selects Java code that Ottla cannot run'],
])('S31: does not start with invalid settings (%#)', async (config, text) => {
  await expect(startSecured('SASL_PLAINTEXT', { ...SASL, ...config })).rejects.toThrow(text)
})
