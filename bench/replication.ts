/**
 * Three nodes with three replicas of each partition: the time without writes after a leader was killed.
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

/** A limit for a program that hangs, many times longer than the work takes. */
const LIMIT_MS = 120_000
/** After a node has started again, the cluster needs this time to become idle. */
const SETTLE_MS = 2_000

const KILLS = 3

export async function leaderFailover(work: string, pairs: number, drive: Drive): Promise<Row> {
  const both = await inTurn('replication', pairs, (kind, run) => measure(kind, join(work, run), drive))
  return {
    what: 'three replicas: kill -9 of a leader until the next acknowledged write, ms',
    policy: 'os on both sides',
    better: 'less',
    goal: 0.2,
    ...both((milliseconds) => milliseconds),
  }
}

async function measure(kind: ServerKind, dir: string, drive: Drive): Promise<number[]> {
  mkdirSync(dir)
  const program = programOf(kind)
  const format = { program, settings: kind === 'ottla' ? { 'ottla.durability': 'os' } : {} }
  const nodes = await localNodes(dir, format)
  try {
    await Promise.all(nodes.map((node) => node.start(program)))
    const bootstrap = nodes.map(({ address }) => address).join()
    drive('first-ack', bootstrap, 'failover', LIMIT_MS)
    return await failovers(nodes, 'failover', program)
  } finally {
    for (const node of nodes) await node.kill()
    rmSync(dir, { recursive: true, force: true })
  }
}

/** Kills the leader of a topic several times. Returns the ms until a client could write again. */
async function failovers(
  nodes: readonly LocalNode[],
  topic: string,
  program: ReturnType<typeof programOf>,
): Promise<number[]> {
  await using kafka = new Kafka({ brokers: nodes.map(({ address }) => address), logger: 'error' })
  const producer = kafka.producer()
  const milliseconds: number[] = []
  for (let kill = 0; kill < KILLS; kill++) {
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
