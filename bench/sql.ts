/**
 * Measures persistent SQL queries and the same topologies in Java's Kafka Streams in turn, and verifies their output.
 * Writes a section of bench/results.md.
 *
 *     node bench/sql.ts [--only group,q1] [--pairs 3] [--bids 500000] [--out FILE]
 */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { type ConsumerRecord, Kafka, readRanges } from '@ottla/client'
import { jars, nodeBinary } from '../interop/harness/cache.ts'
import { install } from '../interop/harness/install.ts'
import { freshStart } from '../interop/harness/targets/ottla.ts'
import { inTurn } from './in-turn.ts'
import { grouped, type Row, rowText, spread, writeSection } from './report.ts'
import type { ServerKind } from './servers.ts'
import { auction, BIDS_PER_AUCTION, bid, QUERIES } from './sql/queries.ts'
import { fill } from './streams/fill.ts'
import { cpuSecondsOf } from './usage.ts'

const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: Object.keys(QUERIES).join() },
    pairs: { type: 'string', default: '3' },
    bids: { type: 'string', default: '500000' },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
const TRANSIENT_BIDS = 200_000
const TIMEOUT_MS = 600_000
const PROGRAM = join(import.meta.dirname, 'sql', 'program.ts')
const names = options.only.split(',')
for (const name of names) assert(name in QUERIES, `--only takes ${Object.keys(QUERIES).join(', ')}`)
const pairs = Number(options.pairs)
const bidsUpTo = (length: number): ReturnType<typeof bid>[] => Array.from({ length }, (_, n) => bid(n))
const bids = bidsUpTo(Number(options.bids))

install(['kafka-streams'])
const execute = promisify(execFile)
const work = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const stateDir = join(work, 'state')
const classPath = [work, jars('streams-4.4.0')].join(':')
const broker = await freshStart({ 'ottla.durability': 'os', 'group.initial.rebalance.delay.ms': 0 })

async function fillTopics(kafka: Kafka): Promise<void> {
  // Aligned with the windows.
  const start = Math.floor((Date.now() - bids.length) / 60_000) * 60_000
  const bidRecord = (n: number) => ({ value: JSON.stringify(bid(n)), timestamp: start + n })
  await fill(kafka, 'bids', bids.length, bidRecord)
  await fill(kafka, 'first-bids', TRANSIENT_BIDS, bidRecord)
  await fill(kafka, 'auctions', Math.ceil(bids.length / BIDS_PER_AUCTION), (id) => ({
    value: JSON.stringify(auction(id)),
    timestamp: start + id * BIDS_PER_AUCTION,
  }))
}

function commandFor(side: ServerKind, name: string, topic: string): [command: string, args: string[]] {
  if (side === 'kafka') {
    return ['java', ['-Xmx2G', '-cp', classPath, 'Queries', broker.bootstrap, stateDir, name, topic]]
  }
  const { kind, select } = QUERIES[name]!
  return [
    nodeBinary,
    [PROGRAM, broker.bootstrap, stateDir, `create ${kind} results with (kafka_topic = '${topic}') as ${select}`],
  ]
}

/** Reads `count` committed values. The rate is in bids a second, from the first quarter of the output on. */
async function readOutput(kafka: Kafka, topic: string, count: number, signal: AbortSignal) {
  const values: Buffer[] = []
  let warm = { count: 0, atMs: performance.now() }
  const collect = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
    for (const { value } of records) values.push(value!)
    if (warm.count < count / 4 && values.length < count) warm = { count: values.length, atMs: performance.now() }
    return values.length >= count ? records.at(-1)! : null
  }
  await readRanges(kafka, [{ topic, partition: 0, from: 0, to: null }], collect, {
    signal,
    isolationLevel: 'read_committed',
  })
  return { values, rate: (bids.length * (1 - warm.count / count)) / ((performance.now() - warm.atMs) / 1000) }
}

/** Compares rows in any order. */
function verify(
  what: string,
  actual: readonly (readonly unknown[])[],
  expected: readonly (readonly unknown[])[],
): void {
  assert.equal(actual.length, expected.length, `${what} has ${actual.length} rows instead of ${expected.length}`)
  const sorted = actual.map((row) => JSON.stringify(row)).sort()
  for (const [at, row] of expected
    .map((one) => JSON.stringify(one))
    .sort()
    .entries()) {
    assert.equal(sorted[at], row, `${what} has the row ${sorted[at]} instead of ${row}`)
  }
}

async function measure(kafka: Kafka, side: ServerKind, name: string, topic: string) {
  const expected = QUERIES[name]!.expected(bids)
  await kafka.admin().topics.create([{ name: topic, partitions: 1 }])
  const child = spawn(...commandFor(side, name, topic), { stdio: 'inherit', timeout: TIMEOUT_MS })
  const ended = new AbortController()
  const exit = once(child, 'exit').finally(() => ended.abort())
  try {
    const { values, rate } = await readOutput(kafka, topic, expected.length, ended.signal)
    assert(!ended.signal.aborted, `${topic} has ended after ${values.length} of ${expected.length} rows`)
    const cpuSeconds = cpuSecondsOf(readFileSync(`/proc/${child.pid}/stat`, 'utf8'))
    verify(
      topic,
      values.map((value) => Object.values<unknown>(JSON.parse(String(value)) as Record<string, unknown>)),
      expected,
    )
    return { rate, cpuSeconds }
  } finally {
    child.kill('SIGKILL')
    await exit
    rmSync(stateDir, { recursive: true, force: true })
  }
}

async function transientCpuSeconds(): Promise<number> {
  const select = 'select channel, count(*), sum(price) from first_bids group by channel'
  const { stdout } = await execute(nodeBinary, [PROGRAM, broker.bootstrap, stateDir, select])
  const { cpuSeconds, rows } = JSON.parse(stdout) as { cpuSeconds: number; rows: Record<string, unknown>[] }
  const finalRows = new Map(QUERIES['group']!.expected(bidsUpTo(TRANSIENT_BIDS)).map((row) => [row[0], row]))
  verify(
    'the transient query',
    rows.map((row) => Object.values(row)),
    [...finalRows.values()],
  )
  return cpuSeconds
}

try {
  await using kafka = new Kafka({ brokers: [broker.bootstrap] })
  await execute('javac', ['-cp', classPath, '-d', work, join(import.meta.dirname, 'sql', 'Queries.java')])
  await fillTopics(kafka)
  const transient: number[] = []
  for (let run = 0; run < pairs; run++) transient.push(await transientCpuSeconds())
  const rows: Row[] = []
  for (const name of names) {
    const both = await inTurn(name, pairs, (side, run) => measure(kafka, side, name, run))
    const common = { what: QUERIES[name]!.title, goal: null }
    rows.push(
      { ...common, policy: 'bids a second', better: 'more', ...both(({ rate }) => rate) },
      { ...common, policy: 'CPU seconds', better: 'less', ...both(({ cpuSeconds }) => cpuSeconds) },
    )
  }
  writeSection(options.out, '## SQL', [
    'Written by `node bench/sql.ts`; do not edit. Persistent queries and hand-written topologies for Kafka Streams 4.4.0 with Jackson, in alternation on the same Ottla broker.',
    `Each reads ${grouped(bids.length)} JSON bids from one partition, with one thread, exactly-once processing, state on disk and no record cache. Every output value is verified.`,
    'Each run is a new process. The rate excludes the first quarter of the output, whereas the CPU time includes startup and JIT compilation.',
    'The numbered queries follow Nexmark, but use fewer columns and our own generator, so they are not comparable with published Nexmark results.',
    '',
    '| | | Kafka Streams | Ottla | Ratio | Goal | Runs |',
    '| --- | --- | --- | --- | --- | --- | --- |',
    ...rows.map(rowText),
    '',
    `As a transient \`select\` over ${grouped(TRANSIENT_BIDS)} bids, the \`GROUP BY\` takes ${spread(transient)} CPU seconds in a new process, excluding startup. The goal is 1 s.`,
  ])
} finally {
  await broker.kill()
  for (const dir of [work, broker.dir]) rmSync(dir, { recursive: true, force: true })
}
