/**
 * `npm run bench:clients`: compares Ottla's client with other Node.js clients, in turn, against the same broker.
 * By default it measures call patterns and codecs on one partition. With `--scaling`, it measures 1, 100 and 1,000
 * keyed partitions. Each mode writes its own section of bench/results.md.
 * On a busy machine, put `chrt -f 5` in front, so that other programs disturb less.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { cacheDir, npmModules } from '../interop/harness/cache.ts'
import { install } from '../interop/harness/install.ts'
import { digits, median, sectionsOf, writeSection } from './report.ts'
import { manage, type RunningServer, startServer, untilAccepting } from './servers.ts'

const { values: options } = parseArgs({
  options: {
    scaling: { type: 'boolean', default: false },
    partitions: { type: 'string', multiple: true, default: ['1', '100', '1000'] },
    rounds: { type: 'string' },
    server: { type: 'string', default: 'ottla' },
    only: { type: 'string', multiple: true },
    client: { type: 'string', multiple: true },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
install(options.scaling ? ['npm', 'npm-confluent'] : ['npm'])
const rounds = Number(options.rounds ?? (options.scaling ? 1 : 5))
const broker = options.server === 'kafka' ? 'Apache Kafka 4.4.0' : 'Ottla (`ottla.durability=os`)'

const packed = join(import.meta.dirname, '..', 'dist', 'npm', 'client')
const confluent = join(cacheDir, 'npm-confluent', 'node_modules', '@confluentinc', 'kafka-javascript')
/** `adapter` names the code in client-driver.mjs that uses the module `entry`. */
type Client = readonly [name: string, adapter: string, entry: string]
const ottla: Client = ['ottla', 'ottla', join(packed, 'index.js')]
const commonClients: readonly Client[] = [
  ottla,
  ['ottla/kafkajs', 'kafkajs', join(packed, 'kafkajs.js')],
  ['kafkajs', 'kafkajs', join(npmModules, 'kafkajs', 'index.js')],
  ['@platformatic/kafka', 'platformatic', join(npmModules, '@platformatic', 'kafka', 'dist', 'index.js')],
]

/**
 * With a million records, `@platformatic/kafka` became up to thirty times slower. The comparison shall show it at its
 * best.
 */
const READ_COUNT = 400_000
const CODECS = ['gzip', 'snappy', 'lz4', 'zstd'] as const

interface Task {
  readonly task: string
  readonly what: string
  readonly count: number
  readonly codec?: (typeof CODECS)[number]
}

const tasks: readonly Task[] = [
  { task: 'awaited', what: 'send one record and wait, again and again', count: 20_000 },
  { task: 'hundred', what: 'send 100 records and wait, again and again', count: 200_000 },
  { task: 'concurrent', what: '1,000 calls of send at the same time', count: 60_000 },
  { task: 'eachMessage', what: 'read record by record', count: READ_COUNT },
  { task: 'eachBatch', what: 'read batch by batch', count: READ_COUNT },
  ...CODECS.map((codec) => ({
    task: 'hundred',
    what: `send 100 records with ${codec} and wait`,
    count: 200_000,
    codec,
  })),
  ...CODECS.map((codec) => ({
    task: 'eachMessage',
    what: `read record by record with ${codec}`,
    count: READ_COUNT,
    codec,
  })),
]

interface Measured {
  readonly perSecond: number
  readonly cpuMicros: number
}

/** A task of client-driver.mjs with its parameters. */
interface Job {
  readonly task: string
  readonly topic: string
  readonly count?: number
  readonly codec?: string | undefined
  readonly durationMs?: number
  /** In records per second. */
  readonly rate?: number
}

/** The process of one client. */
class Driver {
  readonly name: string
  readonly #child: ChildProcess
  readonly #exited = new AbortController()

  constructor([name, adapter, entry]: Client, server: RunningServer) {
    this.name = name
    this.#child = fork(join(import.meta.dirname, 'client-driver.mjs'), [adapter, entry, server.bootstrap])
    this.#child.on('exit', (code) => this.#exited.abort(new Error(`${name} exited with code ${code}`)))
  }

  start(job: Job): void {
    this.#child.send(job)
  }

  async measure(job: Job): Promise<Measured> {
    this.start(job)
    const signal = AbortSignal.any([this.#exited.signal, AbortSignal.timeout(120_000)])
    const [measured] = (await once(this.#child, 'message', { signal })) as [Measured]
    return measured
  }

  [Symbol.dispose](): void {
    if (this.#child.connected) this.#child.disconnect()
  }
}

async function measureOnce(client: Client, server: RunningServer, job: Job): Promise<Measured> {
  using driver = new Driver(client, server)
  return await driver.measure(job)
}

function cell(all: readonly Measured[]): string {
  if (all.length === 0) return '-'
  return `${digits(median(all.map((one) => one.perSecond)) / 1000)} (${digits(median(all.map((one) => one.cpuMicros)))})`
}

function ratio(ours: readonly Measured[], theirs: readonly Measured[]): string {
  return theirs.length === 0 ? '-' : digits(median(ours.map((one, i) => one.perSecond / theirs[i]!.perSecond)))
}

async function compareCalls(server: RunningServer): Promise<void> {
  const clients: readonly Client[] = [...commonClients, ['a bare socket', 'socket', join(packed, 'index.js')]]
  const rows: string[] = []
  /** With `--only`, the other rows stay as they are. */
  const earlier = sectionsOf(options.out).flatMap((section) => section.split('\n'))
  // This topic has the records to read.
  await measureOnce(ottla, server, { task: 'hundred', topic: 'filled', count: READ_COUNT })
  for (const { task, what, count, codec } of tasks) {
    if (options.only !== undefined && !options.only.some((name) => [task, codec, `${task}-${codec}`].includes(name))) {
      rows.push(...earlier.filter((row) => row.startsWith(`| ${what} |`)))
      continue
    }
    if (codec !== undefined && task === 'eachMessage') {
      await measureOnce(ottla, server, { task: 'hundred', topic: `filled-${codec}`, count, codec })
    }
    const results = clients.map((): Measured[] => [])
    for (let round = 0; round < rounds; round++) {
      for (const [i, client] of clients.entries()) {
        if (options.client?.includes(client[0]) === false) continue
        if (task === 'eachBatch' && client[1] === 'platformatic') continue
        // It knows nothing of records, so it only shows the time that a request takes.
        if (client[1] === 'socket' && (codec !== undefined || !['awaited', 'hundred'].includes(task))) continue
        // KafkaJS has no other codec.
        if (client[0] === 'kafkajs' && codec !== undefined && codec !== 'gzip') continue
        const suffix = codec === undefined ? '' : `-${codec}`
        const topic = task.startsWith('each') ? `filled${suffix}` : `${task}${suffix}-${i}`
        const measured = await measureOnce(client, server, { task, topic, count, codec })
        results[i]!.push(measured)
        console.log(
          `${task}${suffix} ${round + 1} ${client[0]}: ${digits(measured.perSecond)}/s, ${digits(measured.cpuMicros)} µs`,
        )
      }
    }
    const [ours, , kafkaJs, platformatic] = results
    rows.push(
      `| ${what} | ${results.map(cell).join(' | ')} | ${ratio(ours!, kafkaJs!)} | ${ratio(ours!, platformatic!)} |`,
    )
  }
  writeSection(options.out, '## Client', [
    'Written by `npm run bench:clients`; do not edit. Each client runs in a process of its own, in turn, with the same broker:',
    `${broker}. Records are 100 bytes, and all settings are defaults. Median of several rounds, in thousands of records per second. In brackets: CPU time of the`,
    'client for each record in µs. The last columns are the ratios of `ottla` to KafkaJS (goal: 2.5) and to `@platformatic/kafka` (goal: 1.2).',
    'In the first two rows each client waits for the broker most of the time. A bare socket, which only repeats the same bytes, shows the limit for every client.',
    'With single records, even this socket is only about 2.5 times as fast as KafkaJS. So a client that must also build requests and read responses cannot reach that goal.',
    'Rows can be from different days, so compare only the numbers in one row.',
    '',
    `| | ${clients.map(([name]) => `\`${name}\``).join(' | ')} | To KafkaJS | To platformatic |`,
    `| --- |${' --- |'.repeat(clients.length + 2)}`,
    ...rows,
  ])
}

const WARM_UP_PARTITIONS = '100'
const STEADY = { rate: 1000, durationMs: 1500 }
const workloads = [
  { task: 'producePeak', what: 'produce at peak', topic: 'live', durationMs: 1500 },
  { task: 'produceSteady', what: 'produce 1,000 records/s', topic: 'live', ...STEADY },
  { task: 'consumeBacklog', what: 'consume a backlog', topic: 'backlog', count: READ_COUNT, durationMs: 3000 },
  { task: 'consumeSteady', what: 'consume 1,000 records/s', topic: 'live', ...STEADY },
].filter(({ task }) => options.only?.includes(task) !== false)

/** Runs a job with each client in turn. Returns the measurements of each client. */
async function measureInTurn(drivers: readonly Driver[], server: RunningServer, job: Job): Promise<Measured[][]> {
  // All consumers follow the same producer, so that they receive the same batches.
  using feeder = job.task === 'consumeSteady' ? new Driver(ottla, server) : null
  feeder?.start({ ...job, task: 'produceSteady', durationMs: Number.MAX_SAFE_INTEGER })
  const results = drivers.map((): Measured[] => [])
  for (let round = 0; round < rounds; round++) {
    for (const [i, driver] of drivers.entries()) results[i]!.push(await driver.measure(job))
  }
  return results
}

async function compareScaling(server: RunningServer): Promise<void> {
  const clients: readonly Client[] = [
    ...commonClients,
    ['@confluentinc/kafka-javascript', 'confluent', join(confluent, 'lib', 'index.js')],
  ]
  // A client keeps its process for all rows, so that the compiler has to warm up only once.
  using processes = new DisposableStack()
  const drivers = clients
    .filter(([name]) => options.client?.includes(name) !== false)
    .map((client) => processes.use(new Driver(client, server)))
  for (const partitions of new Set([WARM_UP_PARTITIONS, ...options.partitions])) {
    console.log(`creating topics with ${partitions} partitions ...`)
    for (const [name, count] of Object.entries({ live: 20_000, backlog: READ_COUNT })) {
      const topic = `${name}-${partitions}`
      manage(server, 'topic', 'create', topic, '--partitions', partitions)
      await measureOnce(ottla, server, { task: 'fill', topic, count })
    }
  }
  const table = [
    `| | Partitions | ${drivers.map(({ name }) => `\`${name}\``).join(' | ')} |`,
    `| --- | --- |${' --- |'.repeat(drivers.length)}`,
  ]
  console.log(table[0])
  for (const { what, topic, ...job } of workloads) {
    await measureInTurn(drivers, server, { ...job, topic: `${topic}-${WARM_UP_PARTITIONS}`, durationMs: 1000 })
    for (const partitions of options.partitions) {
      const results = await measureInTurn(drivers, server, { ...job, topic: `${topic}-${partitions}` })
      table.push(`| ${what} | ${partitions} | ${results.map(cell).join(' | ')} |`)
      console.log(table.at(-1))
    }
  }
  writeSection(options.out, '## Clients with many partitions', [
    `Written by \`npm run bench:clients -- --scaling\`; do not edit. The clients run in turn against one broker on the same machine: ${broker}.`,
    'Records have a key and a 100-byte value. Producers use `acks=all`. All other settings are the defaults of each client, which differ in idempotence, linger time and commit frequency.',
    'Each cell shows thousand records per second and, in brackets, the CPU time of the client process per record in µs.',
    `Samples per cell: ${rounds}, each of up to a few seconds after a warm-up, so small differences are not significant.`,
    '',
    '- At peak, 50 calls of 100 records are in flight. The broker can be the limit in these rows.',
    '- At the fixed rate, each record has its own call, so few partitions change per request. A result well below 1.00 means that the client fell behind.',
    `- The backlog has ${READ_COUNT.toLocaleString('en')} records. The measurement includes joining the group, and ends at most 3 s after the first record.`,
    '',
    ...table,
  ])
}

const dir = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const server = await startServer(options.server === 'kafka' ? 'kafka' : 'ottla', join(dir, 'server'), false, [
  // Each consumer has a new group, and the measurement begins after it has joined.
  'group.initial.rebalance.delay.ms=0',
])
try {
  await untilAccepting(server.bootstrap)
  await (options.scaling ? compareScaling(server) : compareCalls(server))
} finally {
  await server.stop()
  rmSync(dir, { recursive: true, force: true })
}
