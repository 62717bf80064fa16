// Java's Kafka Streams and `ottla/streams` take over each other's work. Both count the words of a book with the same topology on one cluster of Apache Kafka:
// first Ottla, then Java, then Ottla again. Each continues with the offsets, the repartition topic and the changelog of the other. Each word must be counted
// exactly once. In a streams group, both then also run at the same time, and share the tasks.
//
//   node interop/streams-state.ts [--protocol streams|classic] [--target kafka|ottla]

import { readFileSync, rmSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { Kafka, string, topic } from '@ottla/client'
import { KafkaStreams, StreamsBuilder, type Topology } from '@ottla/streams'
import { bookFile } from './lib/cache.ts'
import { sleep } from './lib/process.ts'
import { firstOf, Tally } from './lib/tally.ts'
import { APPLICATION, INPUT, OUTPUT, startWordCount } from './lib/word-count.ts'
import { freshKafka } from './targets/kafka.ts'
import { freshDev } from './targets/ottla.ts'

const { values: options } = parseArgs({
  options: { protocol: { type: 'string', default: 'streams' }, target: { type: 'string', default: 'kafka' } },
})
const protocol = options.protocol as 'streams' | 'classic'
const PART_LINES = 300
const PARTITIONS = 4
const LIMIT_MS = 240_000

const text = { key: string(), value: string() }
const lines = topic(INPUT, text)
const counts = topic(OUTPUT, text)

/** The topology of `clients/java/WordCount.java`. */
function wordCount(): Topology {
  const builder = new StreamsBuilder({ value: string() })
  builder
    .stream(lines)
    .flatMapValues(wordsOf)
    .filter((_key, word) => word !== '')
    .groupBy((_key, word) => word)
    .count()
    .toStream()
    .mapValues(String)
    .to(counts)
  return builder.build()
}

function wordsOf(line: string): string[] {
  return line.toLowerCase().split(/[^a-z]+/)
}

const tally = new Tally()
const target = options.target === 'kafka' ? await freshKafka() : await freshDev()
const kafka = new Kafka({ brokers: [target.bootstrap] })
await kafka.admin().topics.create([
  { name: INPUT, partitions: PARTITIONS },
  { name: OUTPUT, partitions: 1 },
])

/** The committed counts of each word, in the order of the topic. */
const found = new Map<string, number[]>()
let total = 0
const reader = kafka.consumer({ topics: [counts], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' })
const reading = reader.run({
  eachRecord: ({ key, value }) => {
    found.set(key!, [...(found.get(key!) ?? []), Number(value)])
    total++
  },
})

const book = readFileSync(bookFile, 'latin1')
  .split(/\r?\n/)
  .slice(200, 200 + 4 * PART_LINES)
const expected = new Map<string, number>()
let words = 0

/** Sends the next part of the lines, and waits until their words are counted. */
async function countPart(program: () => string | null): Promise<string | null> {
  const part = book.splice(0, PART_LINES)
  for (const word of part.flatMap(wordsOf)) {
    if (word === '') continue
    expected.set(word, (expected.get(word) ?? 0) + 1)
    words++
  }
  await kafka.producer().sendBatch(
    lines,
    part.map((value, at) => ({ value, partition: at % PARTITIONS })),
  )
  const end = Date.now() + LIMIT_MS
  while (total < words) {
    const problem = program()
    if (problem !== null) return problem
    if (Date.now() > end) return `only ${total} of ${words} words are counted`
    await sleep(50)
  }
  return null
}

async function ours(count = countPart): Promise<string | null> {
  const streams = new KafkaStreams(wordCount(), {
    kafka,
    applicationId: APPLICATION,
    processingGuarantee: 'exactly_once_v2',
    groupProtocol: protocol,
  })
  let problem: string | null = null
  const running = streams.run().catch((error: unknown) => {
    problem = String(error)
  })
  const result = await count(() => problem)
  await streams.close()
  await running
  return result
}

async function java(count = countPart): Promise<string | null> {
  const application = startWordCount(target.bootstrap, protocol)
  const { program } = application
  const result = await count(() => (program.ended() ? `the program ended: ${program.output()}` : null))
  await application.stop()
  return result
}

/** Counts when the two threads of Java and the one of Ottla all have tasks. */
async function countTogether(program: () => string | null): Promise<string | null> {
  for (const end = Date.now() + LIMIT_MS; Date.now() < end && program() === null; await sleep(200)) {
    const [group] = await kafka.admin().groups.describe(APPLICATION)
    const working = group!.members.filter(({ assignment }) => assignment.length > 0)
    if (group!.state === 'Stable' && working.length === 3) return await countPart(program)
  }
  return program() ?? 'not all members have tasks'
}

tally.result('Ottla counts the first part', await ours())
tally.result('Java continues', await java())
tally.result('Ottla continues', await ours())
if (protocol === 'streams') {
  const both = ours((one) => java((other) => countTogether(() => one() ?? other())))
  tally.result('Java and Ottla share the tasks of one group', await both)
}
const wrong = [...expected].filter(([word, count]) => {
  const steps = found.get(word) ?? []
  return steps.length !== count || steps.some((step, at) => step !== at + 1)
})
tally.result(
  `each of ${words} words is counted once`,
  firstOf(wrong.map(([word]) => `${word}: ${found.get(word)?.join()}`)),
)

await reader.close()
await reading
await kafka.close()
await target.kill()
rmSync(target.dir, { recursive: true, force: true })
process.exitCode = tally.end()
