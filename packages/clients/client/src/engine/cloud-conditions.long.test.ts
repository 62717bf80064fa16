/** @module-tag heavy */
import { lookup as realLookup } from 'node:dns'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type LookupFunction, Socket } from 'node:net'
import { fileURLToPath } from 'node:url'
import { type BearerToken, type SaslOptions, silentLogger } from '@ottla/base'
import { SocketNetwork } from '@ottla/io-node'
import { ApiKey, ErrorCode } from '@ottla/protocol'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { type ClientWorld, type ConnectionEvent, type ConsumerOptions, Kafka, NonRetriableError } from '../index.ts'
import { nodeWorld } from '../node-world.ts'
import { eventually, startClient, steppedWorld } from '../service.test-support.ts'
import { groupCoordinator, transactionCoordinator } from './destination.ts'

const outage = new Error('the service is unavailable')
const throws = (): never => {
  throw outage
}
const rejects = () => Promise.reject(outage)
const hangs = () => new Promise<never>(() => {})

const send = (kafka: Kafka) => kafka.producer().send('orders', { value: 'a' })

/** Routes every connection through a TCP proxy, which forwards a chunk from the client if `forwards` returns true. */
async function behindProxy(
  world: ClientWorld,
  forwards: (chunk: Buffer, client: Socket) => boolean,
): Promise<ClientWorld> {
  let brokerPort = 0
  const proxy = createServer((client) => {
    const broker = connect(brokerPort, '127.0.0.1').on('error', () => client.destroy())
    broker.pipe(client)
    client.on('data', (chunk: Buffer) => forwards(chunk, client) && broker.write(chunk))
    client.on('error', () => {}).on('close', () => broker.destroy())
  })
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  const network = new SocketNetwork(({ port }, onConnect) => {
    brokerPort = port
    return connect((proxy.address() as AddressInfo).port, '127.0.0.1', onConnect)
  })
  return { ...world, network }
}

it.each([{ monotonicMs: 400_000 }, { wallMs: 400_000 }])(
  'avoids a connection that a NAT has dropped during a freeze of %o',
  async (freeze) => {
    const seen = new Set<Socket>()
    let dropped = new Set<Socket>()
    const stepped = steppedWorld()
    const world = await behindProxy(stepped.world, (_, client) => {
      seen.add(client)
      return !dropped.has(client)
    })
    const { kafka } = await startClient({ world, requestTimeoutMs: 3_600_000 })
    await send(kafka)
    dropped = new Set(seen)
    stepped.skip(freeze)
    expect(await send(kafka)).toMatchObject({ offset: 1 })
  },
)

it.each([3, 2])('connects to a server that resets ApiVersions above version %i', async (maxVersion) => {
  const world = await behindProxy(nodeWorld({ logger: silentLogger }), (chunk, client) => {
    const isTooNew = chunk.readInt16BE(4) === ApiKey.ApiVersions && chunk.readInt16BE(6) > maxVersion
    if (isTooNew) client.resetAndDestroy()
    return !isTooNew
  })
  const producer = (await startClient({ world })).kafka.producer({ transactionalId: 't' })
  expect(await producer.transact((transaction) => transaction.send('orders', { value: 'a' }))).toMatchObject({
    offset: 0,
  })
})

it('keeps the features of a broker when chance resets look like a rejected ApiVersions', async () => {
  const clients = new Set<Socket>()
  let resetsLeft = 0
  const world = await behindProxy(nodeWorld({ logger: silentLogger }), (_, client) => {
    clients.add(client)
    const resets = resetsLeft-- > 0
    if (resets) client.resetAndDestroy()
    return !resets
  })
  const { kafka } = await startClient({ world })
  const producer = kafka.producer({ transactionalId: 't' })
  for (const [index, resets] of [0, 2, 0].entries()) {
    for (const client of clients) client.destroy()
    await eventually(() => kafka.metrics()['connection-count']).toBe(0)
    resetsLeft = resets
    const { offset } = await producer.transact((transaction) => transaction.send('orders', { value: 'a' }))
    expect(offset).toBe(2 * index)
    const coordinator = await kafka.engine.connect(transactionCoordinator('t'))
    expect(coordinator.featureLevel('transaction.version')).toBe(2)
  }
})

it('retries a socket factory that throws or hangs, and destroys the abandoned socket', async () => {
  const abandoned = new Socket()
  const factory = vi
    .fn<ConstructorParameters<typeof SocketNetwork>[0]>(({ host, port }, onConnect) => connect(port, host, onConnect))
    .mockImplementationOnce(throws)
    .mockReturnValueOnce(abandoned)
  const world = { ...nodeWorld({ logger: silentLogger }), network: new SocketNetwork(factory) }
  await send((await startClient({ world, connectTimeoutMs: 200 })).kafka)
  expect(abandoned.destroyed).toBe(true)
})

it('reports connection events, even to a listener that fails', async () => {
  const events: ConnectionEvent[] = []
  const onConnectionEvent = (event: ConnectionEvent) => (events.push(event) % 2 === 0 ? throws() : rejects())
  const { server, kafka } = await startClient({ onConnectionEvent })
  const address = server.brokers[0]
  await send(kafka)
  await server.broker(1).kill()
  const sent = send(kafka)
  await eventually(() => events.slice(0, 3)).toMatchObject([
    { type: 'connected', address, error: null },
    { type: 'disconnected', address, error: { code: 'NETWORK_EXCEPTION' } },
    { type: 'failed', address, error: { retriable: true } },
  ])
  await server.broker(1).start()
  await sent
  await kafka.close()
  await eventually(() => events.slice(-2)).toMatchObject([{ type: 'connected' }, { type: 'disconnected', error: null }])
})

describe.each(Object.entries({ throws, rejects, hangs }))('a provider that %s', (_, fail) => {
  const options = { requestTimeoutMs: 300, logger: silentLogger }

  it('of broker addresses is retried, and not needed once it has returned some', async () => {
    const { server } = await startClient()
    const brokers = vi
      .fn<() => Promise<string[]>>(fail)
      .mockImplementationOnce(fail)
      .mockResolvedValueOnce(server.brokers)
    await using kafka = new Kafka({ ...options, brokers })
    await send(kafka)
    await server.broker(1).kill()
    const topics = kafka.admin().topics.describe('orders')
    await eventually(() => brokers.mock.calls.length).toBeGreaterThan(2)
    await server.broker(1).start()
    expect(await topics).toHaveLength(1)
  })

  it.each(['oauthbearer', 'custom'])('of %s credentials is retried', async (mechanism) => {
    const token = vi.fn(async () => tokenValidFor(3600)).mockImplementationOnce(fail)
    const sasl: SaslOptions =
      mechanism === 'oauthbearer'
        ? { mechanism, token }
        : {
            mechanism: 'custom',
            name: 'OAUTHBEARER',
            exchange: async (write) => {
              await write(Buffer.from(`n,,\x01auth=Bearer ${(await token()).value}\x01\x01`))
            },
          }
    expect(await send((await startClient({ ...options, sasl }, { config: OAUTH })).kafka)).toMatchObject({ offset: 0 })
  })
})

it.each([{}, { groupId: 'g' }])(
  'ends a run normally if the client closes before it has connected: %o',
  async (group) => {
    const token = vi.fn(hangs)
    const { kafka } = await startClient({ sasl: { mechanism: 'oauthbearer', token } }, { config: OAUTH })
    const outcome = kafka
      .consumer({ ...group, topics: ['orders'] })
      .run(() => {})
      .catch(String)
    await eventually(() => token.mock.calls.length).toBe(1)
    await kafka.close()
    expect(await outcome).toBeUndefined()
  },
)

describe.each(['token', 'connect'])('while %s hangs', { timeout: 45_000 }, (step) => {
  /** No timeout of a request or connection expires during these tests. */
  async function start() {
    const log = vi.fn()
    const hang = vi.fn(hangs)
    const sockets = new Set<Socket>()
    let hanging: string | null = null
    const world = await behindProxy(nodeWorld({}), (_, client) => Boolean(sockets.add(client)))
    const network: ClientWorld['network'] = {
      connect: (...args) => (hanging === 'connect' ? hang() : world.network.connect(...args)),
      listen: hangs,
    }
    const { kafka } = await startClient(
      {
        world: { ...world, logger: { ...silentLogger, log }, network },
        sasl: { mechanism: 'oauthbearer', token: () => (hanging === 'token' ? hang() : tokenValidFor(3600)) },
        requestTimeoutMs: 3_600_000,
        connectTimeoutMs: 3_600_000,
        callTimeoutMs: 3_600_000,
      },
      { config: OAUTH },
    )
    const disconnect = async (): Promise<void> => {
      hanging = step
      for (const socket of sockets) socket.destroy()
      await eventually(() => kafka.metrics()['connection-count']).toBe(0)
    }
    const warnings = () => log.mock.calls.filter(([level]) => level === 'warn').join()
    return { kafka, disconnect, hang, warnings }
  }

  it('a producer closes, and reports its records', async () => {
    const { kafka, disconnect, warnings } = await start()
    const producer = kafka.producer()
    await producer.send('orders', { value: 'a' })
    await disconnect()
    const sends = Promise.allSettled(['orders', 'unknown'].map((topic) => producer.send(topic, { value: 'b' })))
    await producer.close({ timeoutMs: 200 })
    expect(await sends).toMatchObject([{ reason: { code: 'CLOSED' } }, { reason: { code: 'CLOSED' } }])
    expect(warnings()).toContain('unacknowledged records')
  })

  it('a client closes despite a transaction, an admin call and a handler that waits for it', async () => {
    const { kafka, disconnect, warnings } = await start()
    await send(kafka)
    const transaction = await kafka.producer({ transactionalId: 't' }).beginTransaction()
    await transaction.send('orders', { value: 'a' })
    const list = vi.fn(() => kafka.admin().topics.list())
    const consumer = kafka.consumer({ groupId: 'g', topics: ['orders'], autoOffsetReset: 'earliest' })
    const outcome = consumer.run(() => disconnect().then(list)).catch(String)
    await eventually(() => list).toHaveBeenCalled()
    await kafka.close({ timeoutMs: 200 })
    expect(await outcome).toContain('closed')
    expect(warnings()).toMatch(/processed again.*open transaction/)
  })

  it('consumers of all kinds close, and report their uncommitted records', async () => {
    const { kafka, disconnect, hang, warnings } = await start()
    const topics = ['orders']
    const consumers = [
      kafka.consumer({ topics }),
      kafka.shareConsumer({ topics, groupId: 'share' }),
      ...(['consumer', 'classic'] as const).map((groupProtocol) =>
        kafka.consumer({ topics, groupId: groupProtocol, groupProtocol, autoCommitIntervalMs: 3_600_000 }),
      ),
    ]
    const served = new Set<object>()
    const runs = consumers.map((consumer) => consumer.run(() => void served.add(consumer)))
    await eventually(() => send(kafka).then(() => served.size)).toBe(consumers.length)
    await disconnect()
    // These never find their coordinators.
    for (const groupProtocol of ['consumer', 'classic'] as const) {
      runs.push(kafka.consumer({ topics, groupId: 'late', groupProtocol }).run(() => {}))
    }
    for (const groupId of ['consumer', 'classic']) {
      kafka.engine.forget(groupCoordinator(groupId), ErrorCode.NOT_COORDINATOR)
    }
    runs.push(kafka.shareConsumer({ topics, groupId: 'late-share' }).run(() => {}))
    await eventually(() => hang).toHaveBeenCalled()
    await kafka.close()
    await Promise.all(runs)
    expect(warnings().match(/failed to commit offsets/g)).toHaveLength(2)
  })
})

it('keeps the connections open for a producer that is already closing', async () => {
  const { kafka } = await startClient()
  const producer = kafka.producer()
  const [sent] = await Promise.all([producer.send('orders', { value: 'a' }), producer.close(), kafka.close()])
  expect(sent).toMatchObject({ offset: 0 })
})

describe('credentials', () => {
  const startWith = (token: () => BearerToken, options = {}, config = {}) =>
    startClient({ sasl: { mechanism: 'oauthbearer', token }, ...options }, { config: { ...OAUTH, ...config } })

  it('name the last error of their provider when a call times out', async () => {
    const { kafka } = await startWith(throws, { callTimeoutMs: 300 })
    await eventually(() => send(kafka).catch(String)).toContain(outage.message)
  })

  it.each([
    ['the client is disabled', () => Promise.reject(new NonRetriableError('the client is disabled'))],
    ['must return { value }', () => 'a bare token'],
    ['SASL_AUTHENTICATION_FAILED', () => tokenValidFor(-3600)],
  ])('fail without a retry: %s', async (message, provide) => {
    const token = vi.fn(provide as () => never)
    await expect(send((await startWith(token)).kafka)).rejects.toThrow(message)
    expect(token).toHaveBeenCalledOnce()
  })

  it('are requested again if a cached token expires on its way to the broker', async () => {
    const cached = tokenValidFor(3600)
    const token = vi.fn(() => cached)
    const { server, kafka } = await startWith(token)
    await send(kafka)
    await server.clock.advance('2h')
    await expect(send(kafka)).rejects.toMatchObject({ code: 'SASL_AUTHENTICATION_FAILED' })
    token.mockReturnValueOnce(cached).mockReturnValue(tokenValidFor(86_400))
    expect(await send(kafka)).toMatchObject({ offset: 1 })
  })

  it('get a second chance on a new connection if reauthentication fails', async () => {
    const { world, skip } = steppedWorld()
    const token = vi.fn(() => tokenValidFor(3600))
    const { kafka } = await startWith(token, { world }, { 'connections.max.reauth.ms': 100_000 })
    await send(kafka)
    token.mockReturnValueOnce(tokenValidFor(-3600))
    skip({ monotonicMs: 100_000 })
    await send(kafka)
    expect(token).toHaveBeenCalledTimes(3)
  })

  it.each(['consumer', 'classic'] as const)(
    'keep a %s group alive through an outage, until they are revoked',

    async (groupProtocol) => {
      const token = vi.fn(() => tokenValidFor(3600))
      const { kafka } = await startClient(
        { sasl: { mechanism: 'oauthbearer', token } },
        {
          brokers: 3,
          topics: [{ name: 'orders', partitions: 12 }],
          config: { ...OAUTH, 'connections.max.reauth.ms': 500 },
        },
      )
      const producer = kafka.producer()
      const sendKeys = () =>
        producer.sendBatch(
          'orders',
          Array.from({ length: 100 }, (_, i) => ({ key: `${i}`, value: 'a' })),
        )
      const consumer = kafka.consumer({ groupId: 'g', groupProtocol, topics: ['orders'], autoOffsetReset: 'earliest' })
      let count = 0
      const failure = consumer.run(() => count++).catch((error: unknown) => error)
      await sendKeys()
      await eventually(() => count).toBe(100)
      token.mockImplementation(throws)
      await eventually(() => kafka.health()).toMatchObject({ status: 'down', consumers: [{ state: 'stalled' }] })
      const sent = sendKeys()
      token.mockImplementation(() => tokenValidFor(3600))
      await sent
      await eventually(() => count).toBe(200)
      token.mockImplementation(() => tokenValidFor(-3600))
      expect(await failure).toMatchObject({ code: 'SASL_AUTHENTICATION_FAILED' })
    },
  )
})

describe('TLS', () => {
  const file = (name: string) =>
    fileURLToPath(new URL(`../../../../cluster/server/testdata/tls/${name}`, import.meta.url))
  const config = {
    listeners: 'SSL://localhost:0',
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': file('node.pem'),
  }
  const ca = readFileSync(file('ca.pem'))

  it('retries a DNS lookup that fails or hangs', async () => {
    const { server } = await startClient({}, { config })
    const lookup = vi
      .fn<LookupFunction>(realLookup)
      .mockImplementationOnce((_host, _options, done) =>
        setImmediate(done, Object.assign(new Error('DNS'), { code: 'EAI_AGAIN' }), ''),
      )
      .mockImplementationOnce(throws)
      .mockImplementationOnce(() => {})
    const brokers = [`localhost:${server.port}`]
    await using kafka = new Kafka({ brokers, tls: { ca, lookup }, connectTimeoutMs: 300, logger: silentLogger })
    expect(await send(kafka)).toMatchObject({ offset: 0 })
  })

  it.each([throws, rejects, () => outage])('fails closed if checkServerIdentity objects (%#)', async (check) => {
    const { kafka } = await startClient({ tls: { ca, checkServerIdentity: check as () => never } }, { config })
    await expect(send(kafka)).rejects.toMatchObject({ code: 'NETWORK_EXCEPTION', retriable: false })
  })

  it('loads a renewed client certificate for each connection', async () => {
    const pem = readFileSync(file('alice.pem'))
    const clientCertificate = vi
      .fn(async () => ({ cert: pem, key: pem }))
      .mockImplementationOnce(rejects)
      .mockImplementationOnce(hangs)
    const mutual = {
      'ssl.client.auth': 'required',
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': file('ca.pem'),
    }
    const { server, kafka } = await startClient(
      { tls: { ca }, clientCertificate, connectTimeoutMs: 300 },
      { config: { ...config, ...mutual } },
    )
    await send(kafka)
    clientCertificate.mockClear()
    server.faults.loseResponse('Produce')
    await send(kafka)
    expect(clientCertificate).toHaveBeenCalled()
  })
})

describe('a consumer outlasts an outage beyond callTimeoutMs', () => {
  async function startImpatientClient(): ReturnType<typeof startClient> {
    const { server, kafka: patient } = await startClient()
    await send(patient)
    await patient.admin().groups.committed('g')
    const kafka = new Kafka({ brokers: server.brokers, callTimeoutMs: 1000, logger: silentLogger })
    await kafka.engine.topics(['orders'])
    return { server, kafka }
  }

  async function expectRecord(kafka: Kafka, options: ConsumerOptions): Promise<void> {
    const consumer = kafka.consumer({ ...options, topics: ['orders'], autoOffsetReset: 'earliest' })
    const handler = vi.fn(() => consumer.stop())
    try {
      await consumer.run(handler)
    } finally {
      await kafka.close()
    }
    expect(handler).toHaveBeenCalledOnce()
  }

  it.each(['consumer', 'classic'] as const)('in a rebalance of the %s protocol', async (groupProtocol) => {
    const { server, kafka } = await startImpatientClient()
    server.faults.delay('OffsetFetch', 2500)
    await expectRecord(kafka, { groupId: 'g', groupProtocol })
  })

  it('while it looks up its start offsets', async () => {
    const { server, kafka } = await startImpatientClient()
    server.faults.fail('ListOffsets', 'NOT_LEADER_OR_FOLLOWER')
    server.faults.delay('Metadata', 2500)
    await expectRecord(kafka, {})
  })
})

it('does not wait forever for the token of a registry', async () => {
  const registry = { url: 'http://127.0.0.1:1', requestTimeoutMs: 10, authentication: { token: hangs } }
  await using kafka = new Kafka({ brokers: ['127.0.0.1:1'], registry })
  await expect(kafka.engine.options.registry!.request('GET', '/subjects')).rejects.toMatchObject({
    name: 'TimeoutError',
  })
})

const OAUTH = {
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'OAUTHBEARER',
  'listener.name.sasl_plaintext.oauthbearer.sasl.server.callback.handler.class':
    'org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler',
}

function tokenValidFor(seconds: number): BearerToken {
  const parts = [{ alg: 'none' }, { sub: 'billing', iat: 1, exp: Math.floor(Date.now() / 1000) + seconds }]
  return { value: parts.map((part) => `${Buffer.from(JSON.stringify(part)).toString('base64url')}.`).join('') }
}
