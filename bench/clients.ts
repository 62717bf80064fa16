/**
 * `npm run bench:clients`: measures Ottla's client beside KafkaJS and `@platformatic/kafka`, in turn, with the same
 * broker. Writes a section of bench/results.md. Compare only the ratios: the absolute numbers depend on the machine.
 * On a busy machine, put `chrt -f 5` in front, so that other programs disturb less.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { npmModules } from '../interop/harness/cache.ts'
import { install } from '../interop/harness/install.ts'
import { digits, median, sectionsOf, writeSection } from './report.ts'
import { startServer } from './servers.ts'

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '5' },
    server: { type: 'string', default: 'ottla' },
    only: { type: 'string', multiple: true },
    client: { type: 'string', multiple: true },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
install(['npm'])

const packed = join(import.meta.dirname, '..', 'dist', 'npm', 'client')
/** The first column of the table, the code that uses the client, and its package. */
const clients = [
  ['ottla', 'ottla', join(packed, 'index.js')],
  ['ottla/kafkajs', 'kafkajs', join(packed, 'kafkajs.js')],
  ['kafkajs', 'kafkajs', join(npmModules, 'kafkajs', 'index.js')],
  ['@platformatic/kafka', 'platformatic', join(npmModules, '@platformatic', 'kafka', 'dist', 'index.js')],
  ['a bare socket', 'socket', join(packed, 'index.js')],
] as const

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

function measure(
  client: (typeof clients)[number],
  bootstrap: string,
  task: string,
  topic: string,
  count: number,
  codec = 'none',
): Measured {
  const driver = join(import.meta.dirname, 'client-driver.mjs')
  const [name, code, entry] = client
  const args = [driver, code, entry, bootstrap, task, topic, `${count}`, codec]
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 120_000 })
  if (status !== 0) throw new Error(`${name} ${task}: ${stderr}${stdout}`)
  return JSON.parse(stdout) as Measured
}

function cell(all: readonly Measured[]): string {
  if (all.length === 0) return '-'
  return `${digits(median(all.map((one) => one.perSecond)) / 1000)} (${digits(median(all.map((one) => one.cpuMicros)))})`
}

function ratio(ours: readonly Measured[], theirs: readonly Measured[]): string {
  return theirs.length === 0 ? '-' : digits(median(ours.map((one, i) => one.perSecond / theirs[i]!.perSecond)))
}

const dir = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const server = await startServer(options.server === 'kafka' ? 'kafka' : 'ottla', join(dir, 'server'), false, [
  // Each consumer has a new group, and the measurement begins after it has joined.
  'group.initial.rebalance.delay.ms=0',
])
const rows: string[] = []
/** With `--only`, the other rows stay as they are. */
const earlier = sectionsOf(options.out).flatMap((section) => section.split('\n'))
try {
  // This topic has the records to read.
  measure(clients[0], server.bootstrap, 'hundred', 'filled', READ_COUNT)
  for (const { task, what, count, codec } of tasks) {
    if (options.only !== undefined && !options.only.some((name) => [task, codec, `${task}-${codec}`].includes(name))) {
      rows.push(...earlier.filter((row) => row.startsWith(`| ${what} |`)))
      continue
    }
    if (codec !== undefined && task === 'eachMessage') {
      measure(clients[0], server.bootstrap, 'hundred', `filled-${codec}`, count, codec)
    }
    const results = clients.map((): Measured[] => [])
    for (let round = 0; round < Number(options.rounds); round++) {
      for (const [i, client] of clients.entries()) {
        if (options.client?.includes(client[0]) === false) continue
        if (task === 'eachBatch' && client[1] === 'platformatic') continue
        // It knows nothing of records, so it only shows the time that a request takes.
        if (client[1] === 'socket' && (codec !== undefined || !['awaited', 'hundred'].includes(task))) continue
        // KafkaJS has no other codec.
        if (client[0] === 'kafkajs' && codec !== undefined && codec !== 'gzip') continue
        const suffix = codec === undefined ? '' : `-${codec}`
        const topic = task.startsWith('each') ? `filled${suffix}` : `${task}${suffix}-${i}`
        const measured = measure(client, server.bootstrap, task, topic, count, codec)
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
} finally {
  await server.stop()
  rmSync(dir, { recursive: true, force: true })
}
const broker = options.server === 'kafka' ? 'Apache Kafka 4.4.0' : 'Ottla (`ottla.durability=os`)'
writeSection(options.out, '## Client', [
  'Written by `npm run bench:clients`; do not edit. Each client runs in a process of its own, in turn, with the same broker:',
  `${broker}. Records have 100 bytes, all settings are the defaults. Median of several rounds, in thousand records a second. In brackets: processor time of the`,
  'client for each record in µs. The last columns are the ratios of `ottla` to KafkaJS (goal: 2.5) and to `@platformatic/kafka` (goal: 1.2).',
  'In the first two rows each client waits for the broker most of the time. A bare socket, which only repeats the same bytes, shows the limit for every client.',
  'With single records, even this socket is only about 2.5 times as fast as KafkaJS. So a client that must also build requests and read responses cannot reach that goal.',
  'Rows can be from different days, so compare only the numbers in one row.',
  '',
  `| | ${clients.map(([name]) => `\`${name}\``).join(' | ')} | to KafkaJS | to platformatic |`,
  `| --- |${' --- |'.repeat(clients.length + 2)}`,
  ...rows,
])
