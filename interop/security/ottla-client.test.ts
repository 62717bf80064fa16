// Tests Ottla's own client against Apache Kafka, or against Ottla with INTEROP_SERVER=ottla: TLS, every SASL mechanism,
// expiring sessions, wrong settings, transactions, and brokers that are killed under load (Apache Kafka and Ottla).

import { Kafka, type KafkaOptions, type SaslOptions } from '@ottla/client'
import { anyBroker, groupCoordinator, nodeWorld } from '@ottla/client/internal'
import { PeerConnection } from '@ottla/net'
import { MetadataRequestType, OffsetFetchRequestType } from '@ottla/protocol'
import { afterAll, test } from 'vitest'
import { askedServer, version } from '../harness/options.ts'
import { runCommand } from '../harness/process.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { SESSION_MS, securedKafka, securedOttla, USER } from '../harness/targets/secured.ts'
import type { Target } from '../harness/targets/target.ts'

const isOttla = askedServer === 'ottla'
const { target: server, plain, sasl, tls, ca } = await (isOttla ? securedOttla() : securedKafka(version))

/** An unsigned token. The settings of the servers accept it. */
function unsignedToken(lifetimeSeconds = 3600): string {
  const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')
  const now = Date.now() / 1000
  return `${part({ alg: 'none' })}.${part({ sub: 'alice', iat: now, exp: now + lifetimeSeconds })}.`
}

async function sends(options: KafkaOptions): Promise<void> {
  await using kafka = new Kafka({ callTimeoutMs: 10_000, logger: 'error', ...options })
  const { offset } = await kafka.producer().send('security', { value: 'hello' })
  if (offset === null) throw new Error('no offset')
}

async function fails(options: KafkaOptions, expected: RegExp): Promise<void> {
  try {
    await sends({ callTimeoutMs: 2000, missingTopicTimeoutMs: 1000, ...options })
  } catch (error) {
    const { code, message } = error as { code: string; message: string }
    if (!expected.test(`${code} ${message}`)) throw new Error(`got an unexpected error: ${code} ${message}`)
    console.log(`       ${message}`)
    return
  }
  throw new Error('expected an error, but the call succeeded')
}

/** The broker ends sessions after two seconds. The client must renew them on the same connection (KIP-368). */
async function renewsSessions(login: SaslOptions): Promise<void> {
  const world = nodeWorld()
  let connections = 0
  const { network } = world
  const counting = {
    listen: network.listen.bind(network),
    connect: (address: Parameters<typeof network.connect>[0]) => {
      connections++
      return network.connect(address)
    },
  }
  await using kafka = new Kafka({ brokers: [sasl], sasl: login, world: { ...world, network: counting } })
  const request = MetadataRequestType.create({ topics: [] })
  for (const end = Date.now() + 3 * SESSION_MS; Date.now() < end;) {
    await kafka.engine.call(MetadataRequestType, request, anyBroker)
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
  if (connections !== 1) throw new Error(`${connections} connections were made instead of one`)
}

/** Reads the records of a topic with kcat, without aborted transactions. */
async function committed(topic: string): Promise<string> {
  const args = ['-C', '-b', plain, '-t', topic, '-o', 'beginning', '-e', '-q', '-X', 'isolation.level=read_committed']
  const { stdout, stderr, code } = await runCommand('kcat', args)
  if (code !== 0) throw new Error(`kcat: ${stderr}`)
  return stdout.trim().split('\n').sort().join(' ')
}

function expectText(seen: string, expected: string): void {
  if (seen !== expected) throw new Error(`"${seen}" instead of "${expected}"`)
}

/** Tests transactions in a cluster without `transaction.version` 2. */
async function olderTransactions(): Promise<void> {
  // oxlint-disable-next-line typescript/unbound-method -- it is restored below
  const { featureLevel } = PeerConnection.prototype
  PeerConnection.prototype.featureLevel = () => 0
  try {
    await transactions('older')
  } finally {
    PeerConnection.prototype.featureLevel = featureLevel
  }
}

async function transactions(topic: string): Promise<void> {
  await using kafka = new Kafka({ brokers: [plain], logger: 'error' })
  const producer = kafka.producer({ transactionalId: topic })
  const group = { groupId: `${topic}-group` }
  const write = (value: string): Promise<unknown> =>
    producer.transact(async (tx) => {
      await Promise.all([0, 1, 2].map((i) => tx.send(topic, { value: `${value}${i}` })))
      await tx.sendOffsets(group, [{ topic: topic, partition: 0, offset: 42 }])
    })
  await write('a')
  const aborted = await producer.beginTransaction()
  await aborted.send(topic, { value: 'no' })
  await aborted.abort()
  await write('b')
  const dropped = await producer.beginTransaction()
  const unsent = dropped.send(topic, { value: 'no' }).then(
    () => 'stored',
    (error: Error) => error.message,
  )
  await dropped.abort()
  expectText(await unsent, 'the transaction was aborted')
  const failed = producer.transact((tx) => tx.send(topic, { value: 'x'.repeat(2_000_000) }))
  expectText(await failed.then(String, (error: { code: string }) => error.code), 'MESSAGE_TOO_LARGE')
  await write('c')
  expectText(await committed(topic), 'a0 a1 a2 b0 b1 b2 c0 c1 c2')
  const offsets = await kafka.engine.call(
    OffsetFetchRequestType,
    OffsetFetchRequestType.create({ groupId: `${topic}-group`, topics: null }),
    groupCoordinator(`${topic}-group`),
    { maxVersion: 7 },
  )
  expectText(String(offsets.topics[0]?.partitions[0]?.committedOffset), '42')
  const newer = kafka.producer({ transactionalId: topic })
  await newer.transact((tx) => tx.send(topic, { value: 'd' }))
  const fenced = await write('e').then(String, (error: { code: string }) => error.code)
  if (!/FENCED|INVALID_PRODUCER_EPOCH/.test(fenced)) throw new Error(`the old producer was not fenced: ${fenced}`)
  expectText(await committed(topic), 'a0 a1 a2 b0 b1 b2 c0 c1 c2 d')
}

/** Kills the broker twice while records are sent. Each record must be in the log once, in order. */
async function killedUnderLoad(target: Target): Promise<void> {
  await using client = new Kafka({ brokers: [target.bootstrap], logger: 'error' })
  const producer = client.producer({ compression: 'lz4' })
  const sends: Promise<unknown>[] = []
  let running = true
  const load = (async () => {
    while (running) {
      for (let i = 0; i < 20; i++) sends.push(producer.send('killed', { partition: 0, value: `${sends.length}` }))
      await new Promise((resolve) => setTimeout(resolve, 5))
    }
  })()
  for (let i = 0; i < 2; i++) {
    await new Promise((resolve) => setTimeout(resolve, 1500))
    await target.crash()
  }
  running = false
  await load
  await Promise.all(sends)
  const args = ['-C', '-b', target.bootstrap, '-t', 'killed', '-p', '0', '-o', 'beginning', '-e', '-q']
  const { stdout } = await runCommand('kcat', args)
  const values = stdout.trim().split('\n')
  const wrong = values.findIndex((value, i) => value !== String(i))
  if (wrong >= 0) throw new Error(`record ${wrong} is "${values[wrong]}"`)
  if (values.length !== sends.length) throw new Error(`only ${values.length} of ${sends.length} records are in the log`)
  console.log(`       ${values.length} records`)
}

async function killedOttla(): Promise<void> {
  const ottla = await freshDev()
  try {
    await killedUnderLoad(ottla)
  } finally {
    await ottla.stop()
  }
}

afterAll(async () => {
  await server.stop()
})

test('no security', () => sends({ brokers: [plain] }))
test('TLS', () => sends({ brokers: [tls], tls: { ca } }))
test('SASL PLAIN', () => sends({ brokers: [sasl], sasl: { mechanism: 'plain', ...USER } }))
test('SASL SCRAM-SHA-256', () => sends({ brokers: [sasl], sasl: { mechanism: 'scram-sha-256', ...USER } }))
test('SASL SCRAM-SHA-512', () => sends({ brokers: [sasl], sasl: { mechanism: 'scram-sha-512', ...USER } }))
test('SASL OAUTHBEARER', () =>
  sends({ brokers: [sasl], sasl: { mechanism: 'oauthbearer', token: () => ({ value: unsignedToken() }) } }))
test('sessions are renewed', () => renewsSessions({ mechanism: 'scram-sha-256', ...USER }))

test('a busy producer survives tokens that are cached until they expire', async () => {
  let cached = { value: '', expiresAt: 0 }
  let issued = 0
  const token = (): { value: string } => {
    if (Date.now() >= cached.expiresAt) {
      cached = { expiresAt: Date.now() + 3000, value: unsignedToken(3) }
      issued++
    }
    return cached
  }
  await using kafka = new Kafka({ brokers: [sasl], sasl: { mechanism: 'oauthbearer', token }, logger: 'error' })
  const producer = kafka.producer()
  while (issued < 5) await producer.send('security', { value: 'hello' })
})

test('transactions', async () => {
  await using client = new Kafka({ brokers: [plain] })
  const connection = await (await client.engine.channelTo(anyBroker)).connect()
  expectText(String(connection.featureLevel('transaction.version')), '2')
  await transactions('newer')
})

test('transactions before KIP-890', olderTransactions)
test('wrong password', () =>
  fails(
    { brokers: [sasl], sasl: { mechanism: 'scram-sha-256', username: 'alice', password: 'x' } },
    /SASL_AUTHENTICATION_FAILED/,
  ))
test('unknown mechanism', () =>
  fails(
    { brokers: [sasl], sasl: { mechanism: 'custom', name: 'GSSAPI', exchange: async () => {} } },
    /It offers PLAIN/,
  ))
test('certificate of an unknown authority', () => fails({ brokers: [tls], tls: true }, /self-signed certificate/))
test('TLS on a port without TLS', () => fails({ brokers: [plain], tls: true }, /the port may not use TLS/))
test('no TLS on a port with TLS', () => fails({ brokers: [tls] }, /TLS/i))
test('the server killed under load', () => killedUnderLoad(server))
test('Ottla killed under load', killedOttla)
test('no SASL on a port with SASL', () => fails({ brokers: [sasl] }, /may require .sasl/))
