// A cluster with SASL, ACLs and a separate controller grows from three brokers to five and shrinks again, under skewed
// load. The test judges the balance by the bytes that its own producer sends to each leader.
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, expect, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { rootDir } from '../harness/cache.ts'
import { runCommand, sleep } from '../harness/process.ts'
import { apacheKafka, LocalNode, OTTLA } from '../harness/targets/local-nodes.ts'
import { Wire } from '../harness/wire.ts'

const MAIN = join(rootDir, 'packages', 'app', 'cli', 'src', 'main.ts')
const POLL = { timeout: 180_000, interval: 1000 }
const TOPIC = 'orders'
/** The size of each partition's records. The hottest partitions all start on broker 1. */
const RECORD_BYTES = Array.from({ length: 24 }, (_, index) => (index % 3 === 0 ? 9000 - 250 * index : 500 + 60 * index))
const LOGIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret"'
const USERS = `${LOGIN} user_admin="secret" user_guest="secret";`

const dir = mkdtempSync(join(tmpdir(), 'interop-balancer-'))
const createNode = async (id: number) =>
  new LocalNode(id, { host: '127.0.0.1', namespace: null }, await freePort(), dir)
const controller = await createNode(100)
const brokers = await Promise.all([1, 2, 3, 4, 5].map(createNode))
const kafka = new Kafka({
  brokers: brokers.slice(0, 3).map(({ address }) => address),
  sasl: { mechanism: 'plain', username: 'admin', password: 'secret' },
  logger: 'error',
})
const admin = kafka.admin()
let isWriting = true

afterAll(async () => {
  isWriting = false
  await kafka.close()
})

async function respondsToApiVersions(address: string): Promise<boolean> {
  try {
    using wire = await Wire.open(address)
    await wire.request(18, 0, false, Buffer.alloc(0), 3000)
    return true
  } catch {
    return false
  }
}

async function formatAndStart(node: LocalNode): Promise<void> {
  const properties = `
node.id=${node.id}
process.roles=${node === controller ? 'controller' : 'broker'}
listeners=${node === controller ? 'CONTROLLER' : 'INTERNAL'}://${node.address}
log.dirs=${node.logDir}
controller.quorum.voters=${controller.id}@${controller.address}
controller.listener.names=CONTROLLER
inter.broker.listener.name=INTERNAL
listener.security.protocol.map=CONTROLLER:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.controller.protocol=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.controller.plain.sasl.jaas.config=${USERS}
listener.name.internal.plain.sasl.jaas.config=${USERS}
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin
min.insync.replicas=2
ottla.balancer.mode=on
ottla.balancer.interval.ms=2000
ottla.balancer.dead.broker.timeout.ms=5000
ottla.balancer.max.disk.percent=100
`
  writeFileSync(node.properties, properties)
  await node.format(OTTLA, [])
  await node.start(OTTLA, respondsToApiVersions)
}

async function ottlaAs(user: string, ...args: string[]): Promise<string> {
  const config = join(dir, `${user}.properties`)
  writeFileSync(
    config,
    `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${LOGIN.replace('admin', user)};\n`,
  )
  const { code, stdout, stderr } = await runCommand(process.execPath, [
    MAIN,
    'cluster',
    ...args,
    '-b',
    brokers[1]!.address,
    '--config',
    config,
  ])
  if (code !== 0) throw new Error(`ottla cluster ${args.join(' ')}: ${stdout}${stderr}`)
  return stdout + stderr
}

/** Resolves to the number of records in each partition. Rejects if any write fails. */
async function write(): Promise<number> {
  const producer = kafka.producer({ compression: 'none' })
  let rounds = 0
  for (; isWriting; rounds++) {
    const records = RECORD_BYTES.map((bytes, partition) => ({ partition, value: Buffer.alloc(bytes) }))
    await Promise.all([producer.sendBatch(TOPIC, records), sleep(100)])
  }
  return rounds
}

async function occupiedBrokers(): Promise<Set<number>> {
  const topics = await admin.topics.list({ internal: true })
  return new Set(topics.flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => replicas)))
}

async function expectBalanced(ids: readonly number[]): Promise<void> {
  await expect.poll(occupiedBrokers, POLL).toEqual(new Set(ids))
  const output = await ottlaAs('admin', 'balancer', 'status', '--watch')
  const { partitions } = (await admin.topics.describe(TOPIC))[0]!
  const even = RECORD_BYTES.reduce((sum, bytes) => sum + bytes) / ids.length
  const shares = ids.map((id) =>
    partitions.reduce((sum, { leader, index }) => sum + (leader === id ? RECORD_BYTES[index]! / even : 0), 0),
  )
  console.log(`${output}traffic relative to even: ${shares.map((share) => share.toFixed(2)).join(' ')}`)
  for (const share of shares) expect(Math.abs(share - 1)).toBeLessThan(0.2)
  for (const { isr } of partitions) expect(isr).toHaveLength(3)
}

test('a secured cluster grows and shrinks under skewed load without a failed write', async () => {
  await Promise.all([controller, ...brokers.slice(0, 3)].map(formatAndStart))
  const assignments = RECORD_BYTES.map((_, index) => [0, 1, 2].map((position) => ((index + position) % 3) + 1))
  await admin.topics.create([TOPIC, 'idle'].map((name) => ({ name, assignments })))
  const writing = write()
  writing.catch(() => {})
  await expect(ottlaAs('guest', 'balancer', 'status')).rejects.toThrow(/authoriz/i)
  await expect(ottlaAs('guest', 'balancer', 'disable')).rejects.toThrow(/authoriz/i)

  await Promise.all(brokers.slice(3).map(formatAndStart))
  await expectBalanced([1, 2, 3, 4, 5])

  expect(await ottlaAs('admin', 'drain', '5', '--yes')).toContain('Cordoned broker 5')
  await expectBalanced([1, 2, 3, 4])
  await brokers[4]!.stop()

  // This broker runs the balancer, so another one has to take over in order to replace it.
  await brokers[0]!.kill()
  await expectBalanced([2, 3, 4])

  isWriting = false
  const rounds = await writing
  expect((await admin.offsets.list(TOPIC, 'end')).map(({ offset }) => offset)).toEqual(RECORD_BYTES.map(() => rounds))
})

test('Apache Kafka takes over the metadata log and completes a move of the balancer', async () => {
  await admin.configs.change(
    { type: 'broker', name: '' },
    { set: { 'ottla.balancer.throttle.bytes.per.second': '1000' } },
  )
  await brokers[0]!.start(OTTLA, respondsToApiVersions)
  const isMoving = async () => (await admin.replicas.reassignments()).some(({ topic }) => topic === TOPIC)
  await expect.poll(isMoving, POLL).toBe(true)
  await controller.stop()
  await controller.start(apacheKafka('4.4.0'), respondsToApiVersions)
  await expect
    .poll(() => ottlaAs('admin', 'balancer', 'status'), POLL)
    .toContain('blocked: the active controller is not Ottla')
  await admin.configs.change({ type: 'broker', name: '' }, { reset: ['ottla.balancer.throttle.bytes.per.second'] })
  await expect.poll(isMoving, POLL).toBe(false)
})
