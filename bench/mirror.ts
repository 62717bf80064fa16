/**
 * Copies a backlog from Apache Kafka: with a mirror into Ottla, and with Java's MirrorMaker into Apache Kafka.
 * Processor time and memory are those of the receiving side: the target, and MirrorMaker if there is one.
 */

import { spawn } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { type Admin, Kafka } from '@ottla/client'
import { Mirrors } from '@ottla/platform'
import { jars } from '../interop/harness/cache.ts'
import { install } from '../interop/harness/install.ts'
import { until } from '../interop/harness/process.ts'
import { inTurn } from './in-turn.ts'
import { type Row, spread, writeRows } from './report.ts'
import { JVM, manage, type RunningServer, running, type ServerKind, startServer, touchMemory } from './servers.ts'

/** For a quick check of this file, set BENCH_MIRROR_MB and BENCH_MIRROR_PARTITIONS. */
const MEGABYTES = Number(process.env['BENCH_MIRROR_MB'] ?? 2000)
const FAILOVER_PARTITIONS = Number(process.env['BENCH_MIRROR_PARTITIONS'] ?? 1000)
const PARTITIONS = 6
const RECORD_BYTES = 1000
const LIMIT_MS = 600_000
const POLL_MS = 20
/** A mirror refuses a source with its own cluster id. */
const SOURCE_ID = 'AAAAAAAAAAAAAAAAAAAAAg'

interface Figures {
  readonly mbPerSecond: number
  readonly secondsPerGb: number
  readonly megabytes: number
}

/** Writes the section about mirrors into the page `out`. */
export async function mirror(work: string, pairs: number, out: string): Promise<void> {
  install(['mirror-maker'])
  const source = await startServer('kafka', join(work, 'mirror-source'), false, [], SOURCE_ID)
  try {
    await fill(source)
    const both = await inTurn('mirror', pairs, (kind, run) => copy(kind, source, join(work, run)))
    const row = (what: string, better: Row['better'], goal: number, pick: (figures: Figures) => number): Row => ({
      what,
      policy: 'os on both sides',
      better,
      goal,
      ...both(pick),
    })
    const seconds: number[] = []
    for (let run = 0; run < pairs; run++) seconds.push(await failover(source, join(work, `mirror-failover-${run}`)))
    const text = [
      `Apache Kafka has ${MEGABYTES} MB in ${PARTITIONS} partitions, in records of ${RECORD_BYTES} bytes without compression.`,
      'MirrorMaker 4.3.1 copies them into Apache Kafka with its defaults and two tasks, and `ottla mirror` copies them into Ottla. Processor time and memory are those of the target, plus those of MirrorMaker.',
      'The measurement begins with the first copied record, so the start of the programs does not count.',
      '',
      `\`ottla mirror failover\` for ${FAILOVER_PARTITIONS} partitions takes ${spread(seconds)} s, with the start of the command. The goal is 5 s.`,
    ]
    writeRows(out, '## Mirrors', text, [
      row('copy of a backlog, MB/s', 'more', 3, ({ mbPerSecond }) => mbPerSecond),
      row('processor time for the copy, s for each GB', 'less', 1 / 4, ({ secondsPerGb }) => secondsPerGb),
      row('memory at the end of the copy, MB', 'less', 1 / 3, ({ megabytes }) => megabytes),
    ])
  } finally {
    await source.stop()
  }
}

const clientOf = ({ bootstrap }: RunningServer): Kafka => new Kafka({ brokers: [bootstrap], logger: 'error' })

async function fill(source: RunningServer): Promise<void> {
  await using kafka = clientOf(source)
  await kafka.admin().topics.create([
    { name: 'backlog', partitions: PARTITIONS },
    { name: 'wide', partitions: FAILOVER_PARTITIONS },
  ])
  const [producer, value] = [kafka.producer(), Buffer.alloc(RECORD_BYTES, 'x')]
  const records = (count: number, partitionOf: (at: number) => number) =>
    Array.from({ length: count }, (_, at) => ({ value, partition: partitionOf(at) }))
  await producer.sendBatch(
    'wide',
    records(FAILOVER_PARTITIONS, (at) => at),
  )
  for (let done = 0; done < MEGABYTES; done++) {
    await producer.sendBatch(
      'backlog',
      records(1e6 / RECORD_BYTES, () => done % PARTITIONS),
    )
  }
}

async function copy(kind: ServerKind, source: RunningServer, dir: string): Promise<Figures> {
  const programs = [await startServer(kind, dir, false)]
  const target = programs[0]!
  try {
    await using kafka = clientOf(target)
    await kafka.admin().cluster.describe()
    touchMemory()
    if (kind === 'kafka') programs.unshift(startMirrorMaker(source, target, dir))
    else await new Mirrors(kafka).create('bench', { from: source.bootstrap, topics: 'backlog' })
    const sum = (pick: (one: RunningServer) => number): number => programs.reduce((all, one) => all + pick(one), 0)
    let first: { readonly mb: number; readonly ms: number; readonly seconds: number } | null = null
    for (const end = performance.now() + LIMIT_MS; performance.now() < end; await pause(POLL_MS)) {
      const mb = await copiedMegabytes(kafka.admin())
      const now = { mb, ms: performance.now(), seconds: sum((one) => one.cpuSeconds()) }
      if (mb > 0) first ??= now
      if (first === null || mb < MEGABYTES) continue
      return {
        mbPerSecond: (1000 * (mb - first.mb)) / (now.ms - first.ms),
        secondsPerGb: (1000 * (now.seconds - first.seconds)) / (mb - first.mb),
        megabytes: sum((one) => one.memoryMegabytes()),
      }
    }
    throw new Error(`${kind} has not copied the backlog after ${LIMIT_MS / 1000} s`)
  } finally {
    for (const one of programs) await one.stop()
    rmSync(dir, { recursive: true, force: true })
  }
}

async function copiedMegabytes({ topics, offsets }: Admin): Promise<number> {
  const topic = (await topics.list()).find(({ name }) => name.endsWith('backlog'))
  const ends = topic === undefined ? [] : await offsets.list(topic.name, 'end')
  return (ends.reduce((all, { offset }) => all + offset, 0) * RECORD_BYTES) / 1e6
}

function startMirrorMaker(source: RunningServer, target: RunningServer, dir: string): RunningServer {
  const topics = 'checkpoints.topic heartbeats.topic offset-syncs.topic offset.storage status.storage config.storage'
  const lines = [
    'clusters=A,B',
    `A.bootstrap.servers=${source.bootstrap}`,
    `B.bootstrap.servers=${target.bootstrap}`,
    'A->B.enabled=true',
    'A->B.topics=backlog',
    'tasks.max=2',
    'replication.factor=1',
    ...topics.split(' ').map((name) => `${name}.replication.factor=1`),
  ]
  const file = join(dir, 'mm2.properties')
  writeFileSync(file, `${lines.join('\n')}\n`)
  // connect-mirror-maker.sh has its own sizes of the heap.
  const options = [
    ...JVM.filter((one) => !one.startsWith('-Xm')),
    '-Xms256M',
    '-Xmx2G',
    '-Dorg.slf4j.simpleLogger.defaultLogLevel=error',
  ]
  const program = ['-cp', jars('mirror-4.3.1'), 'org.apache.kafka.connect.mirror.MirrorMaker', file, '--clusters', 'B']
  return running(spawn('java', [...options, ...program], { stdio: 'ignore' }), dir, 0, 0)
}

/** Returns seconds. */
async function failover(source: RunningServer, dir: string): Promise<number> {
  const target = await startServer('ottla', dir, false)
  try {
    await using kafka = clientOf(target)
    const mirrors = new Mirrors(kafka)
    await mirrors.create('bench', { from: source.bootstrap, topics: 'wide' })
    await until('the mirror has all records', LIMIT_MS, async () => {
      const { lag, partitions } = await mirrors.describe('bench')
      return lag === 0 && partitions.length === FAILOVER_PARTITIONS ? true : undefined
    })
    const began = performance.now()
    manage(target, 'mirror', 'failover', 'bench', '--yes')
    return (performance.now() - began) / 1000
  } finally {
    await target.stop()
    rmSync(dir, { recursive: true, force: true })
  }
}
