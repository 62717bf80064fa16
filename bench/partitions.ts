/**
 * One broker with 10,000 partitions: the time to create them and to start with them, and the memory and descriptors
 * that they need.
 */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { type LocalNode, localNodes } from '../interop/harness/targets/local-nodes.ts'
import { inTurn } from './in-turn.ts'
import type { Row } from './report.ts'
import { programOf, type ServerKind } from './servers.ts'
import { descriptors, memoryMegabytes } from './usage.ts'

const TOPICS = Array.from({ length: 1000 }, (_, n) => `topic-${n}`)
const PARTITIONS = Array.from({ length: 10 }, (_, n) => n)
/** Kafka's controller refuses a request that makes more than 10,000 records. */
const TOPICS_IN_A_REQUEST = 500
/** 200 KB in each partition, 2 GB in all. */
const RECORDS = Array.from({ length: 20 }, () => Buffer.alloc(10_000, 'abcdefg'))
const TOPICS_WRITTEN_AT_ONCE = 20
/** A limit for a server that hangs, many times longer than the work takes. */
const LIMIT_MS = 600_000
const ALONE = { 'default.replication.factor': '1', 'min.insync.replicas': '1', 'ottla.durability': 'os' }

interface Figures {
  readonly create: number
  readonly afterKill: number
  readonly firstAfterStop: number
  readonly afterStop: number
  readonly megabytes: number
  readonly descriptors: number
}

export async function manyPartitions(work: string, pairs: number): Promise<Row[]> {
  const both = await inTurn('partitions', pairs, (kind, run) => measurePartitions(kind, join(work, run)))
  const row = (what: string, goal: number, figure: keyof Figures): Row => ({
    what: `10,000 partitions: ${what}`,
    policy: 'os on both sides',
    better: 'less',
    goal,
    ...both((figures) => figures[figure]),
  })
  return [
    row('create 1,000 topics, until all partitions respond, s', 1 / 1.5, 'create'),
    row('start after kill -9 with 2 GB of records, until all partitions respond, s', 0.5, 'afterKill'),
    row('start after a clean stop, until the partitions of one topic respond, s', 1 / 20, 'firstAfterStop'),
    row('start after a clean stop, until all partitions respond, s', 0.25, 'afterStop'),
    row('memory after that start, MB', 1 / 3, 'megabytes'),
    row('file descriptors after that start', 1, 'descriptors'),
  ]
}

async function measurePartitions(kind: ServerKind, dir: string): Promise<Figures> {
  mkdirSync(dir)
  const program = programOf(kind)
  const places = [{ host: '127.0.0.1', namespace: null }]
  const [node] = (await localNodes(dir, { program, places, settings: ALONE })) as [LocalNode]
  try {
    await node.start(program)
    const create = await secondsUntilServed(node, 0, createTopics)
    await fill(node)
    await node.kill()
    const afterKill = await secondsUntilServed(node, RECORDS.length, () => node.start(program))
    await node.stop()
    const began = performance.now()
    let firstAfterStop = 0
    const afterStop = await secondsUntilServed(node, RECORDS.length, async (kafka) => {
      await node.start(program)
      await kafka.admin().offsets.list(TOPICS.at(-1)!, 'end')
      firstAfterStop = (performance.now() - began) / 1000
    })
    return {
      create,
      afterKill,
      firstAfterStop,
      afterStop,
      megabytes: memoryMegabytes(node.pid),
      descriptors: descriptors(node.pid),
    }
  } finally {
    await node.kill()
    rmSync(dir, { recursive: true, force: true })
  }
}

function clientOf({ address }: LocalNode): Kafka {
  return new Kafka({ brokers: [address], logger: 'error', callTimeoutMs: LIMIT_MS, missingTopicTimeoutMs: LIMIT_MS })
}

/**
 * The time from the begin of `work` until each partition tells its end. Throws if a partition does not have `records`
 * records.
 */
async function secondsUntilServed(
  node: LocalNode,
  records: number,
  work: (kafka: Kafka) => Promise<void>,
): Promise<number> {
  await using kafka = clientOf(node)
  const began = performance.now()
  await work(kafka)
  const ends = await kafka.admin().offsets.list(TOPICS, 'end')
  const seconds = (performance.now() - began) / 1000
  const complete = ends.filter(({ offset }) => offset === records).length
  if (complete !== TOPICS.length * PARTITIONS.length) throw new Error(`only ${complete} partitions have their records`)
  return seconds
}

async function createTopics(kafka: Kafka): Promise<void> {
  for (let at = 0; at < TOPICS.length; at += TOPICS_IN_A_REQUEST) {
    const names = TOPICS.slice(at, at + TOPICS_IN_A_REQUEST)
    await kafka.admin().topics.create(names.map((name) => ({ name, partitions: PARTITIONS.length })))
  }
}

async function fill(node: LocalNode): Promise<void> {
  await using kafka = clientOf(node)
  await using producer = kafka.producer({ batchBytes: 256 * 1024 })
  const records = PARTITIONS.flatMap((partition) => RECORDS.map((value) => ({ partition, value })))
  for (let at = 0; at < TOPICS.length; at += TOPICS_WRITTEN_AT_ONCE) {
    await Promise.all(TOPICS.slice(at, at + TOPICS_WRITTEN_AT_ONCE).map((topic) => producer.sendBatch(topic, records)))
  }
}
