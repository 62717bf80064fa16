/**
 * A broker of Ottla has one event loop. So this runs one of them for each processor, against one Apache Kafka broker on
 * the same processors.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { localNodes } from '../interop/harness/targets/local-nodes.ts'
import { inTurn } from './in-turn.ts'
import type { Drive } from './replication.ts'
import type { Row } from './report.ts'
import { programOf, type ServerKind } from './servers.ts'

/** More brokers would leave no processor for the client. */
const BROKERS = Math.min(availableParallelism(), 6)
const PARTITIONS = 12
const RECORD_BYTES = 1024
const COUNT = 600_000
const ONE_COPY = { 'default.replication.factor': '1', 'min.insync.replicas': '1', 'ottla.durability': 'os' }

export async function severalBrokers(work: string, pairs: number, drive: Drive): Promise<Row[]> {
  const both = await inTurn('brokers', pairs, (kind, run) => measure(kind, join(work, run), drive))
  const what = `${BROKERS} brokers of Ottla, one of Apache Kafka`
  const common = { policy: 'os on both sides', goal: null }
  return [
    {
      what: `${what}: produce, 1 KiB records, ${PARTITIONS} partitions, MB/s`,
      better: 'more',
      ...common,
      ...both(({ rate }) => rate),
    },
    { what: `${what}: processor seconds for each GB`, better: 'less', ...common, ...both(({ cpu }) => cpu) },
  ]
}

async function measure(kind: ServerKind, dir: string, drive: Drive): Promise<{ rate: number; cpu: number }> {
  mkdirSync(dir)
  const program = programOf(kind)
  const places = Array.from({ length: kind === 'ottla' ? BROKERS : 1 }, () => ({ host: '127.0.0.1', namespace: null }))
  const nodes = await localNodes(dir, { program, places, settings: ONE_COPY })
  try {
    await Promise.all(nodes.map((node) => node.start(program)))
    const brokers = nodes.map(({ address }) => address)
    await using kafka = new Kafka({ brokers, logger: 'error' })
    await kafka.admin().topics.create({ name: 'spread', partitions: PARTITIONS })
    await kafka.admin().offsets.list('spread', 'end')
    const produce = (): number =>
      drive('--partitions', PARTITIONS, 'produce', brokers.join(), 'spread', COUNT, RECORD_BYTES)['mbPerSecond']!
    const cpuSeconds = (): number => nodes.reduce((sum, node) => sum + node.cpuSeconds(), 0)
    // The first run lets both servers compile their code.
    produce()
    const before = cpuSeconds()
    return { rate: produce(), cpu: (cpuSeconds() - before) / ((COUNT * RECORD_BYTES) / 1e9) }
  } finally {
    for (const node of nodes) await node.kill()
    rmSync(dir, { recursive: true, force: true })
  }
}
