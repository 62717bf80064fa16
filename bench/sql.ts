/**
 * Measures persistent SQL queries in turn with the same topologies in Java's Kafka Streams, and in `ottla/streams`.
 * Verifies their output, and writes two sections of bench/results.md.
 *
 *     node bench/sql.ts [--only group,q1,count-json,join-avro] [--pairs 3] [--records 500000] [--out FILE]
 */
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { type ConsumerRecord, json, Kafka, readRanges, type Serde } from '@ottla/client'
import { decodeValue, detectSchema, RegistryClient, toFramedValue } from '@ottla/schema'
import { avro } from '@ottla/schema/serdes'
import { jars } from '../interop/harness/cache.ts'
import { install } from '../interop/harness/install.ts'
import { startChild, stopChild, until } from '../interop/harness/process.ts'
import { freshStart } from '../interop/harness/targets/ottla.ts'
import { inTurn } from './in-turn.ts'
import { grouped, type Row, rowText, spread, writeSection } from './report.ts'
import {
  CUSTOMER,
  CUSTOMERS,
  customer,
  customerKey,
  declarations,
  FORMATS,
  type Format,
  ORDER_QUERIES,
  order,
  PARTITIONS,
} from './sql/orders.ts'
import { auction, BIDS_PER_AUCTION, bid, DECLARATIONS, QUERIES } from './sql/queries.ts'
import { EVENT } from './streams/event.ts'
import { fill } from './streams/fill.ts'
import { cpuSecondsOf } from './usage.ts'

const ORDER_RUNS = Object.keys(ORDER_QUERIES).flatMap((query) =>
  FORMATS.map((format) => ({ name: `${query}-${format}`, query, format })),
)
const ALL_NAMES = [...Object.keys(QUERIES), ...ORDER_RUNS.map(({ name }) => name)]
const { values: options } = parseArgs({
  options: {
    only: { type: 'string', default: ALL_NAMES.join() },
    pairs: { type: 'string', default: '3' },
    records: { type: 'string', default: '500000' },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
const TRANSIENT_BIDS = 200_000
const TIMEOUT_MS = 600_000
const PROGRAM = join(import.meta.dirname, 'sql', 'program.ts')
const STREAMS_PROGRAM = join(import.meta.dirname, 'sql', 'streams-program.ts')
const CLI = join(import.meta.dirname, '..', 'packages', 'app', 'cli', 'src', 'main.ts')
const names = options.only.split(',')
for (const name of names) assert(ALL_NAMES.includes(name), `--only takes ${ALL_NAMES.join(', ')}`)
const pairs = Number(options.pairs)
const bidsUpTo = (length: number): ReturnType<typeof bid>[] => Array.from({ length }, (_, n) => bid(n))
const inputCount = Number(options.records)

const execute = promisify(execFile)
const work = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const stateDir = join(work, 'state')
const broker = await freshStart({
  'ottla.durability': 'os',
  'group.initial.rebalance.delay.ms': 0,
  // Keeps purged segments for `internalMegabytes`.
  'log.segment.delete.delay.ms': TIMEOUT_MS,
})
const server = startChild(process.execPath, [CLI, 'registry', '-b', broker.bootstrap, '--port', '0'])

interface Run {
  readonly command: readonly [string, ...string[]]
  /** The output topic, which is also a part of the application id. */
  readonly topic: string
  readonly partitions: number
  readonly expected: readonly (readonly unknown[])[]
}

async function fillBids(kafka: Kafka): Promise<void> {
  // Aligned with the windows.
  const start = Math.floor((Date.now() - inputCount) / 60_000) * 60_000
  const bidRecord = (n: number) => ({ value: JSON.stringify(bid(n)), timestamp: start + n })
  await fill(kafka, 'bids', inputCount, bidRecord)
  await fill(kafka, 'first-bids', TRANSIENT_BIDS, bidRecord)
  await fill(kafka, 'auctions', Math.ceil(inputCount / BIDS_PER_AUCTION), (id) => ({
    value: JSON.stringify(auction(id)),
    timestamp: start + id * BIDS_PER_AUCTION,
  }))
}

async function fillOrders(kafka: Kafka, registry: string, format: Format): Promise<void> {
  let timestamp = Date.now() - inputCount - CUSTOMERS
  const fillWith = async (topic: string, schema: object, count: number, make: (n: number) => [string, unknown]) => {
    const serde: Serde<unknown> = format === 'json' ? json() : avro(schema, { registry })
    const context = { topic, part: 'value' } as const
    await serde.prepare?.(context)
    const record = (n: number) => {
      const [key, value] = make(n)
      return { key, value: serde.serialize(value, context) as Buffer, timestamp: timestamp++ }
    }
    await fill(kafka, topic, count, record, PARTITIONS)
  }
  await fillWith(`customers-${format}`, CUSTOMER, CUSTOMERS, (n) => [customerKey(n), customer(customerKey(n))])
  await fillWith(`orders-${format}`, EVENT, inputCount, (n) => [order(n).customer, order(n)])
}

function sqlCommand(
  sources: string,
  { kind, select }: Record<'kind' | 'select', string>,
  topic: string,
): Run['command'] {
  const statement = `create ${kind} results with (kafka_topic = '${topic}') as ${select}`
  return [process.execPath, PROGRAM, broker.bootstrap, stateDir, sources, statement]
}

/** Reads the committed values. The rate is in input records a second, from the first quarter of the output on. */
async function readOutput(kafka: Kafka, { topic, partitions, expected }: Run, signal: AbortSignal) {
  const count = expected.length
  const values: Buffer[] = []
  const complete = new AbortController()
  let warm = { count: 0, atMs: performance.now() }
  let rate = Number.NaN
  const collect = async (records: readonly ConsumerRecord[]): Promise<null> => {
    for (const { value } of records) values.push(value!)
    if (values.length >= count) {
      rate = (inputCount * (1 - warm.count / count)) / ((performance.now() - warm.atMs) / 1000)
      complete.abort()
    } else if (warm.count < count / 4) {
      warm = { count: values.length, atMs: performance.now() }
    }
    return null
  }
  const ranges = Array.from({ length: partitions }, (_, partition) => ({ topic, partition, from: 0, to: null }))
  await readRanges(kafka, ranges, collect, {
    signal: AbortSignal.any([signal, complete.signal]),
    isolationLevel: 'read_committed',
  })
  return { values, rate }
}

async function decodeRows(values: readonly Buffer[]): Promise<unknown[][]> {
  const first = detectSchema(values[0]!, undefined)
  const schema = first && (await new RegistryClient(process.env['REGISTRY']!).schema(first.frame.schema))
  const decode = (value: Buffer): unknown =>
    schema === null ? JSON.parse(String(value)) : decodeValue(toFramedValue(detectSchema(value, undefined)!, schema))
  return values.map((value) => Object.values(decode(value) as Record<string, unknown>))
}

function internalMegabytes(topic: string): number {
  const segments = globSync(join(broker.dir, '**', `*${topic}-*-{repartition,changelog}-*`, '*.log*'))
  return segments.reduce((sum, file) => sum + statSync(file).size, 0) / 1e6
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

async function measure(kafka: Kafka, run: Run) {
  const { command, topic, partitions, expected } = run
  await kafka.admin().topics.create([{ name: topic, partitions }])
  const child = spawn(command[0], command.slice(1), {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    timeout: TIMEOUT_MS,
  })
  let loadSeconds = 0
  child.once('message', ({ user, system }: NodeJS.CpuUsage) => void (loadSeconds = (user + system) / 1e6))
  const ended = new AbortController()
  const exit = once(child, 'exit').finally(() => ended.abort())
  try {
    const { values, rate } = await readOutput(kafka, run, ended.signal)
    assert(!ended.signal.aborted, `${topic} has ended after ${values.length} of ${expected.length} rows`)
    const cpuSeconds = cpuSecondsOf(readFileSync(`/proc/${child.pid}/stat`, 'utf8'))
    verify(topic, await decodeRows(values), expected)
    return { rate, cpuSeconds, loadSeconds, megabytes: internalMegabytes(topic) }
  } finally {
    child.kill('SIGKILL')
    await exit
    rmSync(stateDir, { recursive: true, force: true })
  }
}

async function transientCpuSeconds(): Promise<number> {
  const select = 'select channel, count(*), sum(price) from first_bids group by channel'
  const { stdout } = await execute(process.execPath, [PROGRAM, broker.bootstrap, stateDir, DECLARATIONS, select])
  const { cpuSeconds, rows } = JSON.parse(stdout) as { cpuSeconds: number; rows: Record<string, unknown>[] }
  const finalRows = new Map(QUERIES['group']!.expected(bidsUpTo(TRANSIENT_BIDS)).map((row) => [row[0], row]))
  verify(
    'the transient query',
    rows.map((row) => Object.values(row)),
    [...finalRows.values()],
  )
  return cpuSeconds
}

async function compareWithJava(kafka: Kafka, queries: readonly string[]): Promise<void> {
  install(['kafka-streams'])
  const classPath = [work, jars('streams-4.4.0')].join(':')
  const bids = bidsUpTo(inputCount)
  await execute('javac', ['-cp', classPath, '-d', work, join(import.meta.dirname, 'sql', 'Queries.java')])
  await fillBids(kafka)
  const transient: number[] = []
  for (let run = 0; run < pairs; run++) transient.push(await transientCpuSeconds())
  const rows: Row[] = []
  for (const name of queries) {
    const expected = QUERIES[name]!.expected(bids)
    const both = await inTurn(name, pairs, (side, topic) => {
      const java = ['java', '-Xmx2G', '-cp', classPath, 'Queries', broker.bootstrap, stateDir, name, topic] as const
      const command = side === 'kafka' ? java : sqlCommand(DECLARATIONS, QUERIES[name]!, topic)
      return measure(kafka, { command, topic, partitions: 1, expected })
    })
    const common = { what: QUERIES[name]!.title, goal: null }
    rows.push(
      { ...common, policy: 'bids a second', better: 'more', goal: 1.5, ...both(({ rate }) => rate) },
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
}

async function compareWithStreams(kafka: Kafka, registry: string, runs: typeof ORDER_RUNS): Promise<void> {
  for (const format of new Set(runs.map((run) => run.format))) await fillOrders(kafka, registry, format)
  const orders = Array.from({ length: inputCount }, (_, id) => order(id))
  const rows: Row[] = []
  for (const { name, query, format } of runs) {
    const definition = ORDER_QUERIES[query]!
    const expected = definition.expected(orders)
    // The side `kafka` is the baseline of a ratio.
    const both = await inTurn(name, pairs, (side, topic) => {
      const streams = [process.execPath, STREAMS_PROGRAM, broker.bootstrap, stateDir, query, format, topic] as const
      const command = side === 'kafka' ? streams : sqlCommand(declarations(format), definition, topic)
      return measure(kafka, { command, topic, partitions: PARTITIONS, expected })
    })
    const common = { what: `${definition.title}, ${format === 'json' ? 'JSON' : 'Avro'}`, better: 'less' } as const
    rows.push(
      {
        ...common,
        policy: 'CPU seconds',
        goal: 1.5,
        ...both(({ cpuSeconds, loadSeconds }) => cpuSeconds - loadSeconds),
      },
      { ...common, policy: 'MB in internal topics', goal: null, ...both(({ megabytes }) => megabytes) },
    )
  }
  writeSection(options.out, '## SQL compared with Streams', [
    'Written by `node bench/sql.ts`; do not edit. Persistent queries and hand-written `ottla/streams` topologies, in alternation on the same broker.',
    `Each reads ${grouped(inputCount)} orders of ${grouped(CUSTOMERS)} customers from ${PARTITIONS} partitions, with exactly-once processing, state on disk and no record cache. Every output value is verified.`,
    'Each run is a new process. Its CPU time includes JIT compilation, but not the loading of its modules.',
    "The topologies trust the producer's partitioner, and join the current row. SQL checks the partition and the types of each record, and joins the version that was valid at the order's time.",
    '',
    '| | | Streams | SQL | Ratio | Goal | Runs |',
    '| --- | --- | --- | --- | --- | --- | --- |',
    ...rows.map(rowText),
  ])
}

try {
  const registry = await until('the registry', 60_000, () => /http:\/\/[\d.:]+/.exec(server.output())?.[0])
  process.env['REGISTRY'] = registry
  await using kafka = new Kafka({ brokers: [broker.bootstrap] })
  const queries = names.filter((name) => name in QUERIES)
  if (queries.length > 0) await compareWithJava(kafka, queries)
  const runs = ORDER_RUNS.filter(({ name }) => names.includes(name))
  if (runs.length > 0) await compareWithStreams(kafka, registry, runs)
} finally {
  await stopChild(server)
  await broker.kill()
  for (const dir of [work, broker.dir]) rmSync(dir, { recursive: true, force: true })
}
