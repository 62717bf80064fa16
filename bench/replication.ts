/**
 * Three nodes with three replicas of each partition: throughput, and the time without writes after a leader was killed.
 * Both servers leave the flush to the operating system, and everything else has Kafka's default settings.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { sleep, until } from '../interop/harness/process.ts'
import { type LocalNode, localNodes } from '../interop/harness/targets/local-nodes.ts'
import { inTurn } from './in-turn.ts'
import { type Row } from './report.ts'
import { programOf, type ServerKind } from './servers.ts'

/** Runs the librdkafka program, and returns its figures. */
export type Drive = (...args: readonly (string | number)[]) => Record<string, number>

const POLICY = 'os on both sides'
const RECORD_BYTES = 1024
/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 120_000
/** After a node has started again, the cluster needs this time to become idle. */
const SETTLE_MS = 2_000

interface Figures {
  readonly rate: number
  readonly cpu: number
  readonly failovers: readonly number[]
}

interface Size {
  readonly pairs: number
  readonly kills: number
  /** The number of records. */
  readonly count: number
}

export async function replicationRows(work: string, size: Size, drive: Drive): Promise<Row[]> {
  const both = await inTurn('replication', size.pairs, (kind, run) => measure(kind, join(work, run), size, drive))
  return [
    {
      what: 'three replicas: produce, 1 KiB records, one partition, acks=all, MB/s',
      policy: POLICY,
      better: 'more',
      goal: 1.5,
      ...both(({ rate }) => rate),
    },
    {
      what: 'three replicas: processor seconds of the nodes for each GB',
      policy: POLICY,
      better: 'less',
      goal: 0.5,
      ...both(({ cpu }) => cpu),
    },
    {
      what: 'three replicas: kill -9 of a leader until the next acknowledged write, ms',
      policy: POLICY,
      better: 'less',
      goal: 0.2,
      ...both(({ failovers }) => failovers),
    },
  ]
}

async function measure(kind: ServerKind, dir: string, { kills, count }: Size, drive: Drive): Promise<Figures> {
  mkdirSync(dir)
  const program = programOf(kind)
  const format = { program, settings: kind === 'ottla' ? { 'ottla.durability': 'os' } : {} }
  const nodes = await localNodes(dir, format)
  try {
    await Promise.all(nodes.map((node) => node.start(program)))
    const bootstrap = nodes.map(({ address }) => address).join()
    const newTopic = (name: string): string => {
      drive('first-ack', bootstrap, name, LIMIT_MS)
      return name
    }
    const produce = (name: string): number =>
      drive('produce', bootstrap, newTopic(name), count, RECORD_BYTES)['mbPerSecond']!
    produce('warm-up')
    const cpuSeconds = (): number => nodes.reduce((sum, node) => sum + node.cpuSeconds(), 0)
    const before = cpuSeconds()
    const rate = produce('throughput')
    const cpu = (cpuSeconds() - before) / ((count * RECORD_BYTES) / 1e9)
    return { rate, cpu, failovers: await failovers(nodes, () => newTopic('failover'), program, kills) }
  } finally {
    for (const node of nodes) await node.kill()
    rmSync(dir, { recursive: true, force: true })
  }
}

/** Kills the leader of a topic several times. Returns the ms until a client could write again. */
async function failovers(
  nodes: readonly LocalNode[],
  newTopic: () => string,
  program: ReturnType<typeof programOf>,
  kills: number,
): Promise<number[]> {
  const topic = newTopic()
  await using kafka = new Kafka({ brokers: nodes.map(({ address }) => address), logger: 'error' })
  const producer = kafka.producer()
  const milliseconds: number[] = []
  for (let kill = 0; kill < kills; kill++) {
    const leader = await until('all replicas are in sync', LIMIT_MS, async () => {
      const [described] = await kafka.admin().topics.describe(topic)
      const { isr, leader: id } = described!.partitions[0]!
      return isr.length === nodes.length ? nodes.find((node) => node.id === id) : undefined
    })
    await sleep(SETTLE_MS)
    await producer.send(topic, { value: 'before' })
    const killedAt = performance.now()
    const killed = leader.kill()
    await producer.send(topic, { value: 'after' })
    milliseconds.push(Math.round(performance.now() - killedAt))
    await killed
    await leader.start(program)
  }
  return milliseconds
}
