/**
 * `npm run bench`: measures Apache Kafka and Ottla in turn on this machine, at least five pairs for each row, with a
 * librdkafka client. Writes bench/results.md. `--quick` measures the main rows, and writes docs/performance.md.
 *
 * Before each measurement a separate process touches a lot of memory. Otherwise the first server would pay for memory
 * pages that the host has taken back.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { audit } from './audit.ts'
import { compactedPerSecond } from './compaction.ts'
import { compressed } from './compressed.ts'
import { connect as measureConnect } from './connect.ts'
import { manyConnections } from './connections.ts'
import { largeGroups, transactions } from './coordinators.ts'
import { failover } from './failover.ts'
import { gateway } from './gateway.ts'
import { inTurn } from './in-turn.ts'
import { latency } from './latency.ts'
import { mirror } from './mirror.ts'
import { overload } from './overload.ts'
import { manyPartitions } from './partitions.ts'
import { quick } from './quick.ts'
import { replicationRows } from './replication.ts'
import { performancePage, type Row } from './report.ts'
import { type RunningServer, startServer, touchMemory, untilAccepting } from './servers.ts'
import { severalBrokers } from './several-brokers.ts'
import { writeSummary } from './summary.ts'
import { throughput } from './throughput.ts'
import { tiering } from './tiering.ts'
import { produceOverTls } from './tls.ts'

const { values } = parseArgs({
  options: {
    pairs: { type: 'string' },
    only: { type: 'string', multiple: true },
    quick: { type: 'boolean', default: false },
    out: { type: 'string' },
  },
})
if (values.quick && (values.only !== undefined || values.pairs !== undefined))
  throw new Error('--quick is one fixed run: leave out --only and --pairs')
const page = join(import.meta.dirname, values.quick ? '../docs/performance.md' : 'results.md')
const options = { ...values, out: values.out ?? page }
const PAIRS = Number(options.pairs ?? 5)
const RECORD_BYTES = 1024
const FSYNC_COUNT = 150_000

const work = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const driver = join(work, 'driver')

interface Scenario {
  readonly name: string
  readonly rows: readonly Omit<Row, 'kafka' | 'ottla'>[]
  readonly flushEachBatch: boolean
  /** Measures one server that was started for this. Returns one number for each row. */
  measure(server: RunningServer): readonly number[]
}

function drive(...args: readonly (string | number)[]): Record<string, number> {
  const result = spawnSync(driver, args.map(String), { encoding: 'utf8' })
  if (result.status !== 0) throw new Error(`driver ${args.join(' ')}: ${result.stderr}${result.stdout}`)
  return JSON.parse(result.stdout) as Record<string, number>
}

let topics = 0

const scenarios: readonly Scenario[] = [
  {
    name: 'fsync',
    rows: [
      {
        what: 'produce, 1 KiB records, one partition, MB/s',
        policy: 'flush before every response: fsync; Kafka with log.flush.interval.messages=1',
        better: 'more',
        goal: 1,
      },
    ],
    flushEachBatch: true,
    measure: (server) => {
      produce(server, FSYNC_COUNT)
      touchMemory()
      return [produce(server, FSYNC_COUNT)]
    },
  },
  {
    name: 'compaction',
    rows: [
      {
        what: 'compaction, 100-byte records, MB for each processor second',
        policy: 'os on both sides',
        better: 'more',
        goal: 0.7,
      },
      {
        what: 'compaction, 1 KiB records, MB for each processor second',
        policy: 'os on both sides',
        better: 'more',
        goal: 0.7,
      },
    ],
    flushEachBatch: false,
    measure: (server) => {
      const compact = (recordBytes: number): number => compactedPerSecond(server, recordBytes, drive)
      // This waits until the server has started.
      newTopic(server)
      compact(100)
      return [compact(100), compact(RECORD_BYTES)]
    },
  },
]

/** Creates the topic before it is used, because a client looks for an unknown topic only once a second. */
function newTopic(server: RunningServer): string {
  const topic = `bench-${++topics}`
  drive('first-ack', server.bootstrap, topic, 60_000)
  return topic
}

/** Returns MB/s. */
function produce(server: RunningServer, count: number): number {
  return drive('produce', server.bootstrap, newTopic(server), count, RECORD_BYTES)['mbPerSecond']!
}

async function mainRows(): Promise<void> {
  const rows = await quick(work, drive)
  writeSummary(options.out, rows, { day: new Date().toISOString().slice(0, 10), minutes: performance.now() / 60_000 })
}

async function allRows(): Promise<void> {
  const rows: Row[] = []
  const wanted = (name: string): boolean => options.only === undefined || options.only.includes(name)
  if (wanted('start')) rows.push(...(await startAndMemory()))
  if (wanted('throughput')) rows.push(...(await throughput(work, PAIRS, drive)))
  if (wanted('brokers')) rows.push(...(await severalBrokers(work, PAIRS, drive)))
  if (wanted('overload')) rows.push(...(await overload(work, PAIRS, drive, driver)))
  if (wanted('latency')) rows.push(...(await latency(work, PAIRS, drive)))
  if (wanted('connections')) rows.push(...(await manyConnections(work, PAIRS)))
  if (wanted('partitions')) rows.push(...(await manyPartitions(work, PAIRS)))
  for (const scenario of scenarios) if (wanted(scenario.name)) rows.push(...(await compare(scenario)))
  if (wanted('connect')) await measureConnect(work, PAIRS, options.out)
  if (wanted('tls')) rows.push(...(await produceOverTls(work, PAIRS, drive)))
  if (wanted('failover')) rows.push(await failover(work, PAIRS))
  if (wanted('replication'))
    rows.push(...(await replicationRows(work, { pairs: PAIRS, kills: 3, count: 300_000 }, drive)))
  mkdirSync(join(options.out, '..'), { recursive: true })
  if (rows.length > 0) performancePage(options.out, rows, options.only !== undefined)
  if (wanted('compressed')) await compressed(work, PAIRS, options.out)
  if (wanted('transactions')) await transactions(work, PAIRS, options.out)
  if (wanted('mirror')) await mirror(work, PAIRS, options.out)
  if (wanted('tiering')) await tiering(work, PAIRS, drive, driver, options.out)
  if (wanted('audit')) await audit(work, PAIRS, drive, options.out)
  if (wanted('gateway')) await gateway(work, PAIRS, options.out)
  if (wanted('groups')) await largeGroups(work, PAIRS, options.out)
}

function build(): void {
  if (!existsSync('/usr/include/librdkafka/rdkafka.h')) {
    throw new Error('librdkafka-dev is missing: apt-get install librdkafka-dev')
  }
  execFileSync('cc', ['-O2', '-o', driver, join(import.meta.dirname, 'driver.c'), '-lrdkafka', '-lpthread'])
}

async function compare(scenario: Scenario): Promise<Row[]> {
  const both = await inTurn(scenario.name, PAIRS, async (kind, run) => {
    const server = await startServer(kind, join(work, run), scenario.flushEachBatch)
    try {
      return scenario.measure(server)
    } finally {
      await server.stop()
    }
  })
  return scenario.rows.map((row, at) => ({ ...row, ...both((figures) => figures[at]!) }))
}

/** Seconds from the start of the process to the first acknowledged record, and the memory ten seconds later. */
async function startAndMemory(): Promise<Row[]> {
  const both = await inTurn('start', PAIRS, async (kind, run) => {
    const began = performance.now()
    const server = await startServer(kind, join(work, run), false)
    try {
      await untilAccepting(server.bootstrap)
      const ack = spawn(driver, ['first-ack', server.bootstrap, 'first', '60000'], { stdio: 'ignore' })
      const code = await new Promise((resolve) => ack.on('exit', resolve))
      if (code !== 0) throw new Error(`${kind} acknowledged nothing`)
      const seconds = (performance.now() - began - server.formatMs) / 1000
      await new Promise((resolve) => setTimeout(resolve, 10_000))
      return { seconds, megabytes: server.memoryMegabytes() }
    } finally {
      await server.stop()
    }
  })
  return [
    {
      what: 'start of the process to first acknowledged record, s',
      policy: 'formatted before',
      better: 'less',
      goal: 1 / 5,
      ...both(({ seconds }) => seconds),
    },
    {
      what: 'memory ten seconds after that, MB',
      policy: '-',
      better: 'less',
      goal: 1 / 4,
      ...both(({ megabytes }) => megabytes),
    },
  ]
}

build()
await (options.quick ? mainRows() : allRows())
rmSync(work, { recursive: true, force: true })
