/**
 * `npm run bench:features`: measures individual features of Apache Kafka and Ottla in turn, and writes their sections
 * of bench/results.md. The produce and consume workloads are in `workloads/`.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { audit } from './audit.ts'
import { compactedPerSecond } from './compaction.ts'
import { compressed } from './compressed.ts'
import { jdbcSinks, connect as measureConnect } from './connect.ts'
import { manyConnections } from './connections.ts'
import { largeGroups, transactions } from './coordinators.ts'
import { failover } from './failover.ts'
import { gateway } from './gateway.ts'
import { inTurn } from './in-turn.ts'
import { mirror } from './mirror.ts'
import { overload } from './overload.ts'
import { manyPartitions } from './partitions.ts'
import { leaderFailover } from './replication.ts'
import { performancePage, type Row } from './report.ts'
import { startServer, untilAccepting } from './servers.ts'
import { tiering } from './tiering.ts'

const { values } = parseArgs({
  options: {
    pairs: { type: 'string' },
    only: { type: 'string', multiple: true },
    out: { type: 'string' },
  },
})
const page = join(import.meta.dirname, 'results.md')
const options = { ...values, out: values.out ?? page }
const PAIRS = Number(options.pairs ?? 5)

const work = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const driver = join(work, 'driver')

function drive(...args: readonly (string | number)[]): Record<string, number> {
  const result = spawnSync(driver, args.map(String), { encoding: 'utf8' })
  if (result.status !== 0) throw new Error(`driver ${args.join(' ')}: ${result.stderr}${result.stdout}`)
  return JSON.parse(result.stdout) as Record<string, number>
}

async function allRows(): Promise<void> {
  const rows: Row[] = []
  const wanted = (name: string): boolean => options.only === undefined || options.only.includes(name)
  if (wanted('start')) rows.push(...(await startAndMemory()))
  if (wanted('overload')) rows.push(...(await overload(work, PAIRS, drive, driver)))
  if (wanted('connections')) rows.push(...(await manyConnections(work, PAIRS)))
  if (wanted('partitions')) rows.push(...(await manyPartitions(work, PAIRS)))
  if (wanted('compaction')) rows.push(...(await compaction()))
  if (wanted('connect')) await measureConnect(work, PAIRS, options.out)
  if (wanted('jdbc')) await jdbcSinks(work, PAIRS, options.out)
  if (wanted('failover')) rows.push(await failover(work, PAIRS))
  if (wanted('replication')) rows.push(await leaderFailover(work, PAIRS, drive))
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
  execFileSync('cc', [
    '-std=gnu23',
    '-O2',
    '-o',
    driver,
    join(import.meta.dirname, 'driver.c'),
    '-lrdkafka',
    '-lpthread',
  ])
}

async function compaction(): Promise<Row[]> {
  const both = await inTurn('compaction', PAIRS, async (kind, run) => {
    const server = await startServer(kind, join(work, run), false)
    const compact = (recordBytes: number): number => compactedPerSecond(server, recordBytes, drive)
    try {
      // Waits until the server has started, and then warms it up.
      drive('first-ack', server.bootstrap, 'first', 60_000)
      compact(100)
      return [compact(100), compact(1024)]
    } finally {
      await server.stop()
    }
  })
  return ['100-byte', '1 KiB'].map((size, at) => ({
    what: `compaction, ${size} records, MB for each processor second`,
    policy: 'os on both sides',
    better: 'more',
    goal: 0.7,
    ...both((figures) => figures[at]!),
  }))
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
await allRows()
rmSync(work, { recursive: true, force: true })
