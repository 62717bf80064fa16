// `ottla cluster rebalance` and `ottla cluster drain` with three brokers of Apache Kafka, or of Ottla with
// INTEROP_SERVER=ottla. A producer writes all the time. This program stops and kills the command while partitions move,
// and starts it again. At the end, no throttle may remain, and no record may be lost.

import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, expect, test } from 'vitest'
import { rootDir } from '../harness/cache.ts'
import { askedServer } from '../harness/options.ts'
import { type Child, sleep, startChild, until } from '../harness/process.ts'
import { apacheKafka, localNodes, OTTLA } from '../harness/targets/local-nodes.ts'

const program = askedServer === 'ottla' ? OTTLA : apacheKafka('4.4.0')
const MAIN = join(rootDir, 'packages', 'app', 'cli', 'src', 'main.ts')
/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 120_000
const TOPIC = 'orders'
const PARTITIONS = 6
const RECORDS = 6000
const THROTTLE_KEYS = [
  'leader.replication.throttled.rate',
  'follower.replication.throttled.rate',
  'leader.replication.throttled.replicas',
  'follower.replication.throttled.replicas',
]

const dir = mkdtempSync(join(tmpdir(), 'interop-moves-'))
const nodes = await localNodes(dir, { program })
const bootstrap = nodes.map(({ address }) => address).join()
const kafka = new Kafka({ brokers: bootstrap.split(','), logger: 'error' })
const admin = kafka.admin()

function command(...args: readonly string[]): Child {
  return startChild(process.execPath, [MAIN, 'cluster', ...args, '-b', bootstrap])
}

async function succeeds(...args: readonly string[]): Promise<void> {
  const child = command(...args)
  const code = await child.exited
  expect(code, `ottla cluster ${args.join(' ')}: ${child.output()}`).toBe(0)
}

/** Replicas and leaders of each broker, for example `4/2 4/2 4/2`. */
async function load(): Promise<string> {
  const [topic] = await admin.topics.describe(TOPIC)
  return nodes
    .map(({ id }) => {
      const replicas = topic!.partitions.filter((one) => one.replicas.includes(id)).length
      return `${replicas}/${topic!.partitions.filter(({ leader }) => leader === id).length}`
    })
    .join(' ')
}

async function expectLoad(what: string, wanted: string): Promise<void> {
  expect.soft(await load(), what).toBe(wanted)
}

async function throttles(): Promise<string> {
  const topic = { type: 'topic', name: TOPIC } as const
  const brokers = nodes.map(({ id }) => ({ type: 'broker', name: String(id) }) as const)
  const described = await admin.configs.describe([topic, ...brokers], { keys: THROTTLE_KEYS })
  return described
    .flatMap(({ name, entries }) =>
      entries
        .filter(({ source }) => source === 'topic' || source.startsWith('dynamic-'))
        .map((one) => `${name}: ${one.name}`),
    )
    .join()
}

async function expectNoThrottle(when: string): Promise<void> {
  expect.soft(await throttles(), `throttles ${when}`).toBe('')
}

/** Starts the command with a throttle so low that it cannot finish, and waits until partitions move. */
async function slowRebalance(): Promise<Child> {
  const child = command('rebalance', '--yes', '--throttle', '0.05')
  await until('partitions move', LIMIT_MS, async () => {
    if (child.ended()) throw new Error(`the command has ended: ${child.output()}`)
    return (await admin.replicas.reassignments()).length > 0 ? true : undefined
  })
  await sleep(1000)
  return child
}

let isWriting = true
let acknowledged = 0
async function write(): Promise<void> {
  const producer = kafka.producer()
  for (; isWriting; acknowledged++) {
    await producer.send(TOPIC, { key: `${acknowledged}`, value: `${acknowledged}` })
    await sleep(5)
  }
}

afterAll(async () => {
  isWriting = false
  await kafka.close()
})

test('rebalance and drain survive interruptions, and leave no throttle', async () => {
  await Promise.all(nodes.map((node) => node.start(program)))
  // Broker 3 has nothing, as if it were new.
  await admin.topics.create({
    name: TOPIC,
    assignments: Array.from({ length: PARTITIONS }, () => [1, 2]),
    configs: { 'min.insync.replicas': '1' },
  })
  await kafka.producer().sendBatch(
    TOPIC,
    Array.from({ length: RECORDS }, (_, at) => ({ key: `${at}`, value: Buffer.alloc(2000, at) })),
  )
  const writing = write()
  writing.catch(() => {})

  const stopped = await slowRebalance()
  expect.soft(await throttles(), 'throttles during the moves').not.toBe('')
  stopped.process.kill('SIGINT')
  const code = await stopped.exited
  expect.soft(code, stopped.output()).toBe(1)
  await expectNoThrottle('after Ctrl-C')
  expect.soft(await admin.replicas.reassignments(), 'moves after Ctrl-C').toEqual([])

  const killed = await slowRebalance()
  killed.process.kill('SIGKILL')
  await killed.exited
  await succeeds('rebalance', '--yes')
  await expectLoad('the load is even', '4/2 4/2 4/2')
  await expectNoThrottle('after that')

  await succeeds('drain', '2', '--yes')
  await expectLoad('the drained broker is empty', '6/3 0/0 6/3')
  await expectNoThrottle('after drain')

  await nodes[2]!.kill()
  await until('the cluster knows that broker 3 is dead', LIMIT_MS, async () => {
    const { brokers } = await admin.cluster.describe()
    return brokers.some(({ id, isFenced }) => id === 3 && !isFenced) ? undefined : true
  })
  await succeeds('drain', '3', '--yes')
  await expectLoad('the dead broker is empty', '6/3 6/3 0/0')

  isWriting = false
  await writing
  const ends = await admin.offsets.list(TOPIC, 'end')
  const kept = ends.reduce((sum, { offset }) => sum + offset, 0) - RECORDS
  expect(kept, 'acknowledged records in the topic').toBeGreaterThanOrEqual(acknowledged)
})
