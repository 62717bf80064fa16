/**
 * `npm run build && node_modules/.bin/node bench/broker-soak.ts`: one broker has a mixed load for two hours. Prints its
 * memory each minute, says at the end if the memory has grown, and writes a section of bench/results.md.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Kafka } from '@ottla/client'
import { median, writeSection } from './report.ts'
import { startServer } from './servers.ts'

const { values: options } = parseArgs({
  options: {
    minutes: { type: 'string', default: '120' },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
const minutes = Number(options.minutes)
if (!(minutes >= 4)) throw new Error('--minutes must be at least 4, because quarters of the run are compared')

/** Small segments, so that retention and compaction have work all the time. */
const SETTINGS = [
  'log.segment.bytes=4194304',
  'log.retention.bytes=16777216',
  'log.retention.check.interval.ms=10000',
  'log.segment.delete.delay.ms=1000',
  'group.initial.rebalance.delay.ms=0',
]
const dir = mkdtempSync(join(tmpdir(), 'ottla-soak-'))
const server = await startServer('ottla', dir, false, SETTINGS)
const connect = (): Kafka => new Kafka({ brokers: [server.bootstrap], logger: 'error' })
const began = performance.now()
const counts = { sent: 0, read: 0, transactions: 0, visitors: 0 }
const megabytes: number[] = []

/** Calls `step` with pauses until the time is over. */
async function repeat(pauseMs: number, step: (round: number) => Promise<unknown>): Promise<void> {
  for (let round = 0; megabytes.length < minutes; round++) {
    await step(round)
    await sleep(pauseMs)
  }
}

function records(count: number, round: number): { readonly key: string; readonly value: string }[] {
  counts.sent += count
  return Array.from({ length: count }, (_, i) => ({
    key: `${(round * count + i) % 5000}`,
    value: `${round}`.padEnd(500),
  }))
}

/** A client that comes, uses a topic and a group of its own, removes them, and goes. */
async function visit(round: number): Promise<void> {
  await using kafka = connect()
  const name = `visitor-${round}`
  await kafka.admin().topics.create({ name, partitions: 2 })
  await kafka.producer().sendBatch(name, records(10, round))
  const consumer = kafka.consumer({ groupId: name, topics: [name], autoOffsetReset: 'earliest' })
  for await (const _ of consumer) break
  await consumer.close()
  await kafka.admin().topics.delete(name)
  counts.visitors++
}

async function measure(): Promise<void> {
  await sleep(began + (megabytes.length + 1) * 60_000 - performance.now())
  megabytes.push(server.memoryMegabytes())
  console.log(`minute ${megabytes.length}: ${megabytes.at(-1)!.toFixed(0)} MB, ${JSON.stringify(counts)}`)
}

try {
  await using kafka = connect()
  await kafka.admin().topics.create([
    { name: 'plain', partitions: 6 },
    { name: 'compacted', partitions: 2, configs: { 'cleanup.policy': 'compact' } },
    { name: 'transactional', partitions: 2 },
  ])
  const [plain, compressed] = [kafka.producer(), kafka.producer({ compression: 'zstd' })]
  const transactional = kafka.producer({ transactionalId: 'soak' })
  const topics = ['plain', 'compacted', 'transactional']
  const consumer = kafka.consumer({ groupId: 'soak', topics, autoOffsetReset: 'earliest' })
  const reading = consumer.run({ eachRecord: () => counts.read++ })
  const load = Promise.all([
    repeat(250, (round) => plain.sendBatch('plain', records(100, round))),
    repeat(500, (round) => compressed.sendBatch('compacted', records(100, round))),
    repeat(1000, async (round) => {
      await transactional.transact((transaction) => transaction.sendBatch('transactional', records(10, round)))
      counts.transactions++
    }),
    repeat(10_000, visit),
    repeat(0, measure),
  ])
  await Promise.race([load, reading])
} finally {
  await server.stop()
  rmSync(dir, { recursive: true, force: true })
}

const quarters = [0, 1, 2, 3].map((at) => median(megabytes.slice((at * minutes) >> 2, ((at + 1) * minutes) >> 2)))
// The first quarter does not count, because caches and compiled code still grow.
const isFlat = quarters[3]! <= 1.1 * quarters[1]!
const verdict = isFlat ? 'The memory is flat.' : 'The memory has grown by more than a tenth since the second quarter.'
console.log(verdict)
writeSection(options.out, '## Memory of the broker', [
  `Written by \`bench/broker-soak.ts\`; do not edit. One broker had a light, mixed load for ${minutes} minutes, with retention and compaction at work:`,
  `${counts.sent} records of 500 bytes, plain and with zstd, a group that read them, and ${counts.transactions} transactions.`,
  `Meanwhile ${counts.visitors} clients came and went, each with a topic and a group of its own.`,
  '',
  '| | first quarter | second quarter | third quarter | last quarter |',
  '| --- | --- | --- | --- | --- |',
  `| median of the resident memory, MB | ${quarters.map((one) => one.toFixed(0)).join(' | ')} |`,
  '',
  verdict,
])
process.exitCode = isFlat ? 0 : 1
