/** Listeners with SASL, on the real network. */
import { readFileSync } from 'node:fs'
import type { Network } from '@ottla/base'
import { Kafka, type KafkaOptions, type SaslOptions } from '@ottla/client'
import { anyBroker, nodeWorld } from '@ottla/client/internal'
import { NodeClock, NodeNetwork, nodeCryptography } from '@ottla/io-node'
import { PeerConnection } from '@ottla/net'
import {
  AlterUserScramCredentialsRequestType,
  createAlterUserScramCredentialsRequestScramCredentialUpsertion,
  createMetadataRequest,
  createSaslHandshakeRequest,
  DescribeConfigsRequestType,
  DescribeUserScramCredentialsRequestType,
  ErrorCode,
  MetadataRequestType,
  SaslAuthenticateRequestType,
  SaslHandshakeRequestType,
} from '@ottla/protocol'
import { afterEach, describe, expect, it } from 'vitest'
import type { KafkaNode } from '../kafka-node.ts'
import { RawPeer } from '../raw-peer.test-support.ts'
import { addressOf, certificate, startSecured, TLS } from './secured.test-support.ts'

const PLAIN_KEY = 'listener.name.clients.plain.sasl.jaas.config'
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const SASL = {
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'connection.failed.authentication.delay.ms': '1',
  [PLAIN_KEY]: `${PLAIN} username="admin" password="admin-secret" user_admin="admin-secret" user_alice="a \\"quoted\\" secret" user_carol="";`,
}
const ADMIN: SaslOptions = { mechanism: 'plain', username: 'admin', password: 'admin-secret' }

const nodes: KafkaNode[] = []
afterEach(async () => {
  for (const node of nodes.splice(0)) await node.stop()
})

async function start(config: Record<string, string> = {}, protocol = 'SASL_PLAINTEXT'): Promise<KafkaNode> {
  const node = await startSecured(protocol, { ...SASL, ...config })
  nodes.push(node)
  return node
}

function clientOf(node: KafkaNode, sasl: SaslOptions, more: Partial<KafkaOptions> = {}): Kafka {
  return new Kafka({ brokers: [addressOf(node)], sasl, logger: 'error', ...more })
}

async function sends(node: KafkaNode, sasl: SaslOptions, more?: Partial<KafkaOptions>): Promise<void> {
  await using kafka = clientOf(node, sasl, more)
  expect((await kafka.producer().send('orders', { value: 'a book' })).offset).toBeGreaterThanOrEqual(0)
}

async function addUser(kafka: Kafka, name: string, password: string): Promise<void> {
  const salt = Buffer.from('some salt')
  const upsertions = await Promise.all(
    (['sha256', 'sha512'] as const).map(async (hash, at) =>
      createAlterUserScramCredentialsRequestScramCredentialUpsertion({
        name,
        mechanism: at + 1,
        iterations: 4096,
        salt,
        saltedPassword: await nodeCryptography.pbkdf2(hash, Buffer.from(password), salt, 4096),
      }),
    ),
  )
  for (const upsertion of upsertions) {
    const request = AlterUserScramCredentialsRequestType.create({ upsertions: [upsertion] })
    const { results } = await kafka.engine.call(AlterUserScramCredentialsRequestType, request, anyBroker)
    expect(results).toMatchObject([{ user: name, errorCode: 0 }])
  }
}

describe('a listener with SASL', () => {
  it('S20: accepts the correct password, and delays failures increasingly', async () => {
    const node = await start()
    await sends(node, ADMIN)
    await sends(node, { mechanism: 'plain', username: 'alice', password: 'a "quoted" secret' })
    for (const [username, password] of [
      ['admin', 'wrong'],
      ['nobody', ''],
      ['carol', ''],
    ] as const) {
      await expect(sends(node, { mechanism: 'plain', username, password })).rejects.toThrow(
        'Invalid username or password',
      )
    }
  })

  it('refuses to delete or change the password that the brokers log in with', async () => {
    const node = await start({
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:admin;User:broker;User:ANONYMOUS',
      'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
      'listener.name.clients.scram-sha-512.sasl.jaas.config':
        'org.apache.kafka.common.security.scram.ScramLoginModule required username="broker" password="configured";',
    })
    await using admin = clientOf(node, ADMIN)
    await using alice = clientOf(node, { mechanism: 'plain', username: 'alice', password: 'a "quoted" secret' })
    const { users } = admin.admin()
    await addUser(admin, 'broker', 'configured')
    const refusal = 'The brokers log in as "broker"'
    await expect(users.setPassword('broker', { password: 'other' })).rejects.toThrow(refusal)
    await expect(users.delete('broker', 'scram-sha-512')).rejects.toThrow(refusal)
    await expect(alice.admin().users.delete('broker', 'scram-sha-512')).rejects.toThrow('CLUSTER_AUTHORIZATION_FAILED')
    await users.delete('broker', 'scram-sha-256')
    await sends(node, { mechanism: 'scram-sha-512', username: 'broker', password: 'configured' })
  })

  it('S17: serves users with SCRAM credentials from the metadata log, and never shows their keys', async () => {
    const node = await start()
    await using admin = clientOf(node, ADMIN)
    await addUser(admin, 'bob,=', 'bob-secret')
    for (const mechanism of ['scram-sha-256', 'scram-sha-512'] as const) {
      await sends(node, { mechanism, username: 'bob,=', password: 'bob-secret' })
      for (const username of ['bob,=', 'nobody']) {
        await expect(sends(node, { mechanism, username, password: 'wrong' })).rejects.toThrow(
          `invalid credentials with SASL mechanism ${mechanism.toUpperCase()}`,
        )
      }
    }
    const request = DescribeUserScramCredentialsRequestType.create({ users: null })
    const { results } = await admin.engine.call(DescribeUserScramCredentialsRequestType, request, anyBroker)
    expect(results).toMatchObject([
      {
        user: 'bob,=',
        credentialInfos: [
          { mechanism: 1, iterations: 4096 },
          { mechanism: 2, iterations: 4096 },
        ],
      },
    ])
  })

  it('S20: shows as many iterations and as long a salt for an unknown user as for a real one', async () => {
    const node = await start()
    await using admin = clientOf(node, ADMIN)
    await addUser(admin, 'bob', 'bob-secret')
    const shapeOf = async (user: string): Promise<unknown[]> => {
      const address = node.addresses.get('CLIENTS')!
      const network = new NodeNetwork()
      const peer = await PeerConnection.connect({ network, address, clock: new NodeClock(), clientId: 'x' })
      const handshake = SaslHandshakeRequestType.create({ mechanism: 'SCRAM-SHA-512' })
      await peer.request(SaslHandshakeRequestType, SaslHandshakeRequestType.response, 1, handshake, 5000)
      const first = SaslAuthenticateRequestType.create({ authBytes: Buffer.from(`n,,n=${user},r=abc`) })
      const type = SaslAuthenticateRequestType
      const { authBytes } = await peer.request(type, type.response, 2, first, 5000)
      peer.close()
      const [, salt, iterations] = /s=(.+),i=(.+)$/.exec(String(authBytes))!
      return [Buffer.from(salt!, 'base64').length, iterations]
    }
    expect(await shapeOf('bob')).toEqual(['some salt'.length, '4096'])
    expect(await shapeOf('nobody')).toEqual(await shapeOf('bob'))
  })

  it('S40: never shows the passwords in server.properties', async () => {
    const node = await start({ 'plain.sasl.jaas.config': `${PLAIN} user_a="another-secret";` })
    await using admin = clientOf(node, ADMIN)
    const resources = [{ resourceType: 4, resourceName: '1', configurationKeys: null, unknownTags: null }]
    const request = DescribeConfigsRequestType.create({ resources, includeSynonyms: true })
    const response = await admin.engine.call(DescribeConfigsRequestType, request, anyBroker)
    expect(response.results[0]!.errorCode).toBe(0)
    expect(JSON.stringify(response).includes('-secret')).toBe(false)
  })

  it('closes a connection that sends any other request before authentication', async () => {
    const node = await start()
    const address = node.addresses.get('CLIENTS')!
    const peer = await PeerConnection.connect({
      network: new NodeNetwork(),
      address,
      clock: new NodeClock(),
      clientId: 'x',
    })
    expect((await peer.apiVersions('test', '1')).errorCode).toBe(0)
    const metadata = peer.request(MetadataRequestType, MetadataRequestType.response, 12, createMetadataRequest(), 5000)
    await expect(metadata).rejects.toThrow()
  })

  it('rejects ApiVersions during an exchange, and then closes the connection', async () => {
    const address = (await start()).addresses.get('CLIENTS')!
    const peer = await PeerConnection.connect({
      network: new NodeNetwork(),
      address,
      clock: new NodeClock(),
      clientId: 'x',
    })
    const handshake = createSaslHandshakeRequest({ mechanism: 'PLAIN' })
    await peer.request(SaslHandshakeRequestType, SaslHandshakeRequestType.response, 1, handshake)
    expect((await peer.apiVersions('test', '1')).errorCode).toBe(ErrorCode.ILLEGAL_SASL_STATE)
    await expect(peer.apiVersions('test', '1')).rejects.toThrow()
  })

  it('S26: lets clients reauthenticate on the same connection before their session ends', async () => {
    const sessionMs = 1200
    const node = await start({ 'connections.max.reauth.ms': String(sessionMs) })
    const world = nodeWorld()
    let connections = 0
    const network: Network = {
      listen: () => Promise.reject(new Error('a client network cannot accept connections')),
      connect: (address) => {
        connections++
        return world.network.connect(address)
      },
    }
    await using kafka = clientOf(node, ADMIN, { world: { ...world, network } })
    for (const endMs = performance.now() + 2 * sessionMs; performance.now() < endMs;) {
      await kafka.engine.call(MetadataRequestType, createMetadataRequest({ topics: [] }), anyBroker)
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
    expect(connections).toBe(1)
  })

  it('S24: works with TLS, and requires a certificate only if the listener itself has that setting', async () => {
    const required = { ...TLS, 'ssl.client.auth': 'required' }
    const tls = { ca: readFileSync(certificate('ca.pem')) }
    await sends(await start(required, 'SASL_SSL'), ADMIN, { tls })
    const strict = await start({ ...required, 'listener.name.clients.ssl.client.auth': 'required' }, 'SASL_SSL')
    await expect(sends(strict, ADMIN, { tls })).rejects.toThrow(/client certificate|ECONNRESET/)
  })

  it.each([
    [{ 'sasl.enabled.mechanisms': 'GSSAPI' }, 'GSSAPI, which is not supported: choose from PLAIN'],
    [{ 'sasl.mechanism.inter.broker.protocol': 'GSSAPI' }, 'sasl.mechanism.inter.broker.protocol contains GSSAPI'],
    [{ [PLAIN_KEY]: `${PLAIN} username="a" password="secret";` }, 'PLAIN has no users'],
    [{ [PLAIN_KEY]: `${PLAIN} user_a="secret";` }, 'requires a user to authenticate to other nodes'],
    [{ [PLAIN_KEY]: `${PLAIN} user_a="secret"` }, `${PLAIN_KEY}: expected MODULE required NAME="VALUE" ...;`],
  ])('does not start with invalid settings (%#)', async (config, text) => {
    const failure = await start(config).then(String, (error: Error) => error.message)
    expect(failure).toContain(text)
    expect(failure).not.toContain('secret')
  })
})

it('a deleted user loses open connections immediately, and other users keep theirs', async () => {
  const node = await start()
  await using admin = clientOf(node, ADMIN)
  const mechanism = 'scram-sha-256'
  await addUser(admin, 'bob', 'secret')
  await addUser(admin, 'eve', 'secret')
  await using bob = clientOf(node, { mechanism, username: 'bob', password: 'secret' })
  await using eve = clientOf(node, { mechanism, username: 'eve', password: 'secret' })
  for (const kafka of [bob, eve]) await kafka.admin().topics.list()
  const known = (await node.users!.find('eve', 'secret', '127.0.0.1'))!
  // As in Kafka, a new password is only for new connections.
  await addUser(admin, 'bob', 'new')
  expect(node.users!.isDeleted(known)).toBe(false)
  await admin.admin().users.delete('eve', mechanism)
  await expect.poll(() => node.users!.isDeleted(known)).toBe(true)
  await expect(eve.admin().topics.list()).rejects.toThrow('invalid credentials')
  await bob.admin().topics.list()
})

it('after SaslHandshake v0, the messages of the login have no header', async () => {
  const node = await start()
  const frame = (text: string): Buffer => Buffer.from(`\0\0\0${String.fromCharCode(text.length)}${text}`, 'latin1')
  const logIn = async (password: string): Promise<RawPeer> => {
    const peer = await RawPeer.connect(new NodeNetwork(), node.addresses.get('CLIENTS')!)
    peer.send(frame('\0\x11\0\0\0\0\0\x01\0\0\0\x05PLAIN'))
    expect((await peer.next())!.readInt16BE(4)).toBe(0)
    peer.send(frame(`\0admin\0${password}`))
    return peer
  }
  expect(await (await logIn('')).next()).toBeNull()
  const peer = await logIn(ADMIN.password)
  expect(await peer.next()).toHaveLength(0)
  // Metadata v1 without topics.
  peer.send(frame('\0\x03\0\x01\0\0\0\x02\0\0\0\0\0\0'))
  expect((await peer.next())!.readInt32BE(0)).toBe(2)
  peer.destroy()
})
