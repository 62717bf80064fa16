import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { type ConsumerRecord, Kafka } from '@ottla/client'
import { startGateway } from '@ottla/host'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { generate, type IConnectPacket, type IPublishPacket, type Packet, parser } from 'mqtt-packet'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ByteSemaphore } from './byte-semaphore.ts'
import { Routes } from './routes.ts'
import type { MqttOptions } from './server.ts'

const WAIT = { timeout: 60_000, interval: 5 }
const SECURED = {
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret" user_bob="secret";',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:alice',
}
const ALICE = { mechanism: 'plain', username: 'alice', password: 'secret' } as const
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

/** A device that shows each packet that it gets. */
class Probe {
  readonly got: Packet[] = []
  readonly socket: Socket
  readonly closed: Promise<unknown>
  readonly #version: { readonly protocolVersion: 4 | 5 }

  constructor(url: string, protocolVersion: 4 | 5 = 5) {
    this.#version = { protocolVersion }
    const reader = parser(this.#version).on('packet', (packet) => this.got.push(packet))
    this.socket = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => {})
    this.socket.on('data', (bytes: Buffer) => reader.parse(bytes))
    this.closed = new Promise((resolve) => this.socket.on('close', resolve))
    onTestFinished(() => void this.socket.destroy())
  }

  async connect(more: Partial<IConnectPacket> = {}): Promise<Packet> {
    this.send({ cmd: 'connect', clientId: 'one', ...this.#version, ...more })
    return await this.next()
  }

  send(packet: Packet): void {
    this.socket.write(generate(packet, this.#version))
  }

  publish(topic: string, payload: string | Buffer, more: Partial<IPublishPacket> = {}): void {
    this.send({ cmd: 'publish', topic, payload, qos: 1, messageId: 1, dup: false, retain: false, ...more })
  }

  async next(): Promise<Packet> {
    await vi.waitUntil(() => this.got.length > 0, WAIT)
    return this.got.shift()!
  }
}

async function read(cluster: RunningKafka, count: number, options = {}): Promise<ConsumerRecord[]> {
  await using kafka = new Kafka({ brokers: cluster.brokers, ...options })
  const records: ConsumerRecord[] = []
  for await (const one of kafka.consumer({ topics: ['heat'], autoOffsetReset: 'earliest' })) {
    if (records.push(one) === count) break
  }
  return records
}

async function gatewayOf(cluster: RunningKafka, options: Partial<MqttOptions>, login = {}): Promise<string> {
  const here = { host: '127.0.0.1', port: 0 }
  const server = await startGateway({ ...here, cluster: { brokers: cluster.brokers, logger: 'error', ...login } })
  onTestFinished(() => server.close())
  return await (await server.open()).listenMqtt({ ...here, ...options })
}

it.each([4, 5] as const)('version %i: a PUBACK waits for Kafka, and a ping does not', async (version) => {
  await using cluster = await startKafka({ mqtt: true, topics: ['heat'] })
  const fault = cluster.faults.fail('Produce', 'NOT_ENOUGH_REPLICAS', {
    times: 1000,
    topic: 'heat',
    clientId: 'ottla-gateway',
  })
  const device = new Probe(cluster.mqttUrl, version)
  await device.connect()
  device.publish('heat/hall', Buffer.of(0xff, 0), { messageId: 7 })
  device.publish('heat/hall', '', { messageId: 8, retain: true })
  await vi.waitUntil(() => fault.hits > 1, WAIT)
  device.send({ cmd: 'pingreq' })
  expect(await device.next()).toMatchObject({ cmd: 'pingresp' })
  fault.cancel()
  expect([await device.next(), await device.next()]).toMatchObject(
    [7, 8].map((messageId) => ({ cmd: 'puback', messageId })),
  )
  expect(await read(cluster, 2)).toMatchObject([
    { key: Buffer.from('heat/hall'), value: Buffer.of(0xff, 0), headers: { 'mqtt.client.id': Buffer.from('one') } },
    { value: Buffer.of(), headers: { 'mqtt.retained': Buffer.from('true') } },
  ])
})

it('an error of Kafka ends the connection without a PUBACK, and the repeated message is marked', async () => {
  await using cluster = await startKafka({ mqtt: true, topics: ['heat'] })
  cluster.faults.fail('Produce', 'UNKNOWN_SERVER_ERROR', { topic: 'heat', clientId: 'ottla-gateway' })
  const [first, second] = [new Probe(cluster.mqttUrl), new Probe(cluster.mqttUrl)]
  await first.connect()
  first.publish('heat', 'a')
  await first.closed
  expect(first.got).toMatchObject([{ cmd: 'disconnect', reasonCode: 0x89 }])
  await second.connect()
  second.publish('heat', 'a', { dup: true, properties: { contentType: 'a/b', userProperties: { unit: ['C', 'K'] } } })
  expect(await second.next()).toMatchObject({ cmd: 'puback', reasonCode: 0 })
  const [record] = await read(cluster, 1)
  expect(['mqtt.duplicate', 'content-type', 'unit'].map((name) => String(record!.headers[name]))).toEqual([
    'true',
    'a/b',
    'C,K',
  ])
})

it('loses nothing and keeps the order while the leader is killed', async () => {
  await using cluster = await startKafka({ brokers: 3, mqtt: true, topics: [{ name: 'heat', replicationFactor: 3 }] })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const [{ partitions }] = (await kafka.engine.topics(['heat'])) as unknown as [{ partitions: [{ leader: number }] }]
  const device = new Probe(cluster.mqttUrl)
  await device.connect()
  const ids = Array.from({ length: 3000 }, (_, at) => at + 1)
  for (const messageId of ids) device.publish('heat', `${messageId}`, { messageId })
  await vi.waitUntil(() => device.got.length > 0, WAIT)
  await cluster.broker(partitions[0].leader).kill()
  await vi.waitUntil(() => device.got.length === ids.length, WAIT)
  expect(device.got.map(({ messageId }) => messageId)).toEqual(ids)
  expect((await read(cluster, ids.length, { logger: 'error' })).map(({ value }) => Number(value))).toEqual(ids)
})

it('rejects unsupported features with a reason', async () => {
  await using cluster = await startKafka({ mqtt: true, topics: ['heat'] })
  const device = new Probe(cluster.mqttUrl)
  await device.connect()
  device.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: '#', qos: 0 }] })
  expect(await device.next()).toMatchObject({
    granted: [0x83],
    properties: { reasonString: expect.stringContaining('does not support subscriptions') as string },
  })
  for (const topic of ['no such/a', 'missing/a', 'heat/#', '..', '']) {
    device.publish(topic, 'a')
    expect(await device.next()).toMatchObject({ cmd: 'puback', reasonCode: 0x90 })
  }
  device.publish('heat', 'a', { properties: { userProperties: { 'mqtt.client.id': 'other' } } })
  expect(await device.next()).toMatchObject({ cmd: 'puback', reasonCode: 0x83 })
  device.publish('heat', 'a', { qos: 2 })
  expect(await device.next()).toMatchObject({ cmd: 'disconnect', reasonCode: 0x9b })
  // A PUBACK of version 4 always means success.
  const old = new Probe(cluster.mqttUrl, 4)
  await old.connect()
  old.send({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: '#', qos: 0 }] })
  old.publish('heat', 'good', { messageId: 2 })
  old.publish('missing', 'bad', { messageId: 3 })
  await old.closed
  expect(old.got).toMatchObject([{ granted: [0x80] }, { cmd: 'puback', messageId: 2 }])
})

it('the login is that of Kafka, ACLs decide, and a client id belongs to its user', async () => {
  await using cluster = await startKafka({ config: SECURED, topics: ['heat'] })
  const url = await gatewayOf(cluster, {}, { sasl: ALICE })
  const as = (username: string, password = 'secret'): object => ({ username, password: Buffer.from(password) })
  expect(await new Probe(url, 4).connect()).toMatchObject({ returnCode: 4 })
  expect(await new Probe(url).connect(as('alice', 'guess'))).toMatchObject({ reasonCode: 0x86 })
  const [alice, bob, twin] = [new Probe(url), new Probe(url), new Probe(url)]
  await alice.connect(as('alice'))
  await bob.connect(as('bob'))
  bob.publish('heat', 'of bob')
  expect(await bob.next()).toMatchObject({ cmd: 'puback', reasonCode: 0x87 })
  alice.publish('heat', 'of alice')
  expect(await alice.next()).toMatchObject({ cmd: 'puback', reasonCode: 0 })
  await twin.connect(as('alice'))
  expect(await alice.next()).toMatchObject({ cmd: 'disconnect', reasonCode: 0x8e })
  expect(String((await read(cluster, 1, { sasl: ALICE }))[0]!.value)).toBe('of alice')
})

it('writes the will of a silent device, but not after DISCONNECT', async () => {
  await using cluster = await startKafka({ mqtt: true, topics: ['heat'] })
  const [polite, silent] = [new Probe(cluster.mqttUrl), new Probe(cluster.mqttUrl)]
  await polite.connect({ will: { topic: 'heat/polite', payload: Buffer.from('gone') } })
  polite.send({ cmd: 'disconnect' })
  await polite.closed
  await silent.connect({ keepalive: 1, will: { topic: 'heat/silent', payload: Buffer.from('gone') } })
  expect(await silent.next()).toMatchObject({ cmd: 'disconnect', reasonCode: 0x8d })
  expect(String((await read(cluster, 1))[0]!.key)).toBe('heat/silent')
})

it('stops reading from a device whose messages wait, and serves others', async () => {
  await using cluster = await startKafka({ mqtt: true, topics: ['heat'] })
  const fault = cluster.faults.fail('Produce', 'NOT_ENOUGH_REPLICAS', {
    times: 1000,
    topic: 'heat',
    clientId: 'ottla-gateway',
  })
  const device = new Probe(cluster.mqttUrl)
  await device.connect()
  for (let messageId = 1; messageId <= 20; messageId++) device.publish('heat', Buffer.alloc(100_000), { messageId })
  device.send({ cmd: 'pingreq' })
  await vi.waitUntil(() => fault.hits > 1, WAIT)
  const other = new Probe(cluster.mqttUrl)
  await other.connect({ clientId: 'other' })
  other.publish('missing', 'a')
  await Promise.all([other.next(), pause(200)])
  expect(device.got).toEqual([])
  fault.cancel()
  await vi.waitUntil(() => device.got.length === 21, WAIT)
})

it('devices that stop inside large packets do not hold up the others of their user', async () => {
  await using cluster = await startKafka({ mqtt: true, topics: ['heat'] })
  const large = {
    cmd: 'publish',
    topic: 'heat',
    payload: Buffer.alloc(250_000),
    qos: 0,
    dup: false,
    retain: false,
  } as const
  const start = generate(large, { protocolVersion: 5 }).subarray(0, 100)
  const stalled = Array.from({ length: 80 }, () => new Probe(cluster.mqttUrl))
  await Promise.all(stalled.map((one, at) => one.connect({ clientId: `${at}` })))
  for (const one of stalled) one.socket.write(start)
  const device = new Probe(cluster.mqttUrl)
  await device.connect()
  device.publish('heat', 'a')
  expect(await device.next()).toMatchObject({ cmd: 'puback', reasonCode: 0 })
  expect(stalled.flatMap(({ got }) => got)).toEqual([])
})

it('a flood of pings does not starve the event loop', async () => {
  await using cluster = await startKafka({ mqtt: true })
  const device = new Probe(cluster.mqttUrl)
  await device.connect()
  device.socket.write(Buffer.alloc(40_000, Buffer.of(0xc0, 0)))
  // The gateway runs in this process. Without turns, all responses would arrive at once.
  await once(device.socket, 'data')
  expect(device.got.length).toBeLessThan(10_000)
  await vi.waitUntil(() => device.got.length === 20_000, WAIT)
})

it('survives hostile bytes, and refuses a large packet before it arrives', { tags: 'long' }, async () => {
  await using cluster = await startKafka({ topics: ['heat'] })
  const url = await gatewayOf(cluster, {})
  const large = new Probe(url)
  await large.connect()
  large.socket.write(Buffer.of(0x32, 0xff, 0xff, 0xff, 0x7f))
  expect(await large.next()).toMatchObject({ cmd: 'disconnect', reasonCode: 0x95 })
  const properties = { userProperties: { a: 'b' }, contentType: 'c' }
  const valid = [
    { cmd: 'connect', clientId: 'a', protocolVersion: 5, will: { topic: 'heat', payload: 'x', properties } },
    { cmd: 'publish', topic: 'heat', payload: 'a', qos: 1, messageId: 1, properties },
    { cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: '#', qos: 0 }] },
    { cmd: 'unsubscribe', messageId: 1, unsubscriptions: ['#'] },
  ].map((packet) => generate(packet as Packet, { protocolVersion: 5 }))
  const whole = Buffer.concat(valid)
  for (const at of whole.keys()) {
    const probes = [0, 1, 0x7f, 0xff].map((byte) => {
      const probe = new Probe(url)
      probe.socket.end(Buffer.from(whole).fill(byte, at, at + 1))
      probe.socket.removeAllListeners('data').resume()
      return probe.closed
    })
    await Promise.all(probes)
  }
  const good = new Probe(url)
  await good.connect({ clientId: 'good' })
  good.publish('heat', randomBytes(200_000))
  expect(await good.next()).toMatchObject({ cmd: 'puback', reasonCode: 0 })
})

it('at the connection limit, only unauthenticated connections are evicted', async () => {
  await using cluster = await startKafka()
  const url = await gatewayOf(cluster, { maxConnections: 2 })
  const first = new Probe(url)
  await first.connect()
  const stranger = new Probe(url)
  await once(stranger.socket, 'connect')
  expect(await new Probe(url).connect({ clientId: 'two' })).toMatchObject({ reasonCode: 0 })
  await Promise.all([stranger.closed, new Probe(url).closed])
  first.send({ cmd: 'pingreq' })
  expect(await first.next()).toMatchObject({ cmd: 'pingresp' })
  await expect(gatewayOf(cluster, { host: '0.0.0.0' })).rejects.toThrow('only on loopback')
})

it('accepts a thousand concurrent connections from one user', { tags: 'long' }, async () => {
  await using cluster = await startKafka({ config: SECURED, topics: ['heat'] })
  const url = await gatewayOf(cluster, {}, { sasl: ALICE })
  const login = { username: 'alice', password: Buffer.from('secret') }
  const devices = Array.from({ length: 1000 }, () => new Probe(url))
  for (const [at, device] of devices.entries()) {
    device.send({ cmd: 'connect', protocolVersion: 5, clientId: `d${at}`, ...login })
    device.publish('heat', 'back')
  }
  await vi.waitUntil(() => devices.every(({ got }) => got.length === 2), WAIT)
  expect(devices.map(({ got }) => got[1])).toMatchObject(devices.map(() => ({ cmd: 'puback', reasonCode: 0 })))
})

it('the first route that matches chooses the topic', () => {
  const routes = new Routes(['rooms/+/heat=heat', 'rooms/#=rooms', '+/a=b=other'])
  const names = ['rooms/küche 1/heat', 'rooms', 'rooms/a/heat/b', 'x/a=b']
  expect(names.map((name) => routes.topicOf(name))).toEqual(['heat', 'rooms', 'rooms', 'other'])
  for (const name of ['$SYS/a=b', 'x', 'x/a=b/c']) expect(() => routes.topicOf(name)).toThrow('No gateway route')
  for (const route of ['a', '#/a=b', 'a+=b', 'a=b c', '=a']) expect(() => new Routes([route])).toThrow('invalid route')
})

it('a byte semaphore grants permits in order, and also acquires them from its parent', async () => {
  const all = new ByteSemaphore(10)
  const [one, other] = [new ByteSemaphore(8, all), new ByteSemaphore(8, all)]
  const lent: number[] = []
  await one.acquire(8)
  for (const bytes of [3, 1]) void other.acquire(bytes).then(() => lent.push(bytes))
  await pause(0)
  expect(lent).toEqual([])
  one.release(8)
  await pause(0)
  expect(lent).toEqual([3, 1])
})

it('one user cannot take all connections', async () => {
  const cluster = await startKafka({ config: SECURED })
  onTestFinished(() => cluster.stop())
  const url = await gatewayOf(cluster, { maxConnections: 4 }, { sasl: ALICE })
  const enter = (username: string, clientId: string): Promise<Packet> =>
    new Probe(url).connect({ username, clientId, password: Buffer.from('secret') })
  for (const clientId of ['a', 'b']) expect(await enter('alice', clientId)).toMatchObject({ reasonCode: 0 })
  expect(await enter('alice', 'c')).not.toMatchObject({ reasonCode: 0 })
  expect(await enter('bob', 'a')).toMatchObject({ reasonCode: 0 })
})

it('routes nothing to a control topic', async () => {
  const topics = ['connect-configs', 'jobs']
  await using cluster = await startKafka({ mqtt: true, topics, config: { 'ottla.control.topics': 'jobs' } })
  for (const topic of topics) {
    const device = new Probe(cluster.mqttUrl)
    await device.connect()
    device.publish(`${topic}/a`, 'x')
    expect(JSON.stringify(await device.next())).toContain('control topic')
  }
  expect(() => new Routes(['#=_schemas'])).toThrow('control topic')
})
