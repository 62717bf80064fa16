// Java's Kafka Streams and `ottla/streams` take over each other's work. Both count the words of a book with the same
// topology on one cluster of Apache Kafka: first Ottla, then Java, then Ottla again. Each continues with the offsets,
// the repartition topic and the changelog of the other. Each word must be counted exactly once. Then both run at the
// same time, and share the tasks. In a classic group they do this twice, so that each of them is the leader once.

import { readFileSync } from 'node:fs'
import { Kafka, string, topic } from '@ottla/client'
import { KafkaStreams, StreamsBuilder, type Topology } from '@ottla/streams'
import { afterAll, expect, test } from 'vitest'
import { bookFile } from '../harness/cache.ts'
import { askedServer, groupProtocol as protocol } from '../harness/options.ts'
import { sleep } from '../harness/process.ts'
import { freshKafka } from '../harness/targets/kafka.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { APPLICATION, INPUT, OUTPUT, startWordCount } from './word-count.ts'

const PART_LINES = 300
const PARTITIONS = 4
const LIMIT_MS = 240_000

const text = { key: string(), value: string() }
const lines = topic(INPUT, text)
const counts = topic(OUTPUT, text)

/** The topology of `harness/java/WordCount.java`. */
function wordCount(): Topology {
  const builder = new StreamsBuilder({ value: string() })
  builder
    .stream(lines)
    .flatMapValues((line) => wordsOf(line!))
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

const target = askedServer !== 'ottla' ? await freshKafka() : await freshDev()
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
  .slice(200, 200 + 7 * PART_LINES)
const expected = new Map<string, number>()
let words = 0

/** Returns the problem of the running programs, or null. */
type Watch = () => string | null

/** Sends the next part of the lines, and waits until their words are counted. */
async function countPart(program: Watch): Promise<string | null> {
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

/** The work while a program runs. Resolves to a problem, or null. */
type Work = (program: Watch) => Promise<string | null>

/** The changelog records that the last program of Ottla has read. */
let restored = (): number => 0

async function ours(work: Work, numStandbyReplicas = 0): Promise<string | null> {
  const streams = new KafkaStreams(wordCount(), {
    kafka,
    applicationId: APPLICATION,
    processingGuarantee: 'exactly_once_v2',
    groupProtocol: protocol,
    applicationServer: '127.0.0.1:7071',
    numStandbyReplicas,
    // Without a cache, each word gives a record.
    statestoreCacheMaxBytes: 0,
  })
  restored = () => streams.metrics().restoredRecords
  let problem: string | null = null
  const running = streams.run().catch((error: unknown) => {
    problem = String(error)
  })
  const result = await work(() => problem)
  await streams.close()
  await running
  return result
}

async function java(work: Work, standbys = 0): Promise<string | null> {
  // Java does not leave a classic group when it closes. So the next program waits until this session ends.
  const classic = ['session.timeout.ms=15000', `num.standby.replicas=${standbys}`]
  const settings = ['application.server=127.0.0.1:7072', ...(protocol === 'classic' ? classic : [])]
  const application = startWordCount(target.bootstrap, protocol, settings)
  const { program } = application
  const hasFailed = (): boolean => program.ended() || program.output().includes('a thread is replaced')
  const result = await work(() => (hasFailed() ? `Java has failed: ${program.output()}` : null))
  await application.stop()
  return result
}

/**
 * Waits until the group has this number of threads, and all of them have tasks. Java has two threads, and Ottla has
 * one.
 */
async function untilWorking(threads: number, program: Watch): Promise<string | null> {
  const tasks = 2 * PARTITIONS
  for (const end = Date.now() + LIMIT_MS; Date.now() < end && program() === null; await sleep(200)) {
    const [group] = await kafka.admin().groups.describe(APPLICATION)
    const shares = group!.members.map(({ assignment }) => assignment.length)
    const isShared = shares.length === threads && !shares.includes(0) && shares.reduce((a, b) => a + b) === tasks
    if (group!.state === 'Stable' && isShared) return null
  }
  return program() ?? 'not all members have tasks'
}

/**
 * Starts one program after the other, and counts with both. In a classic group, the first one is the leader. Only this
 * one asks for standby replicas, so Ottla's copies show that it has assigned the tasks.
 */
function together(first: typeof ours, second: typeof ours): Promise<string | null> {
  const standbys = protocol === 'classic' ? 1 : 0
  const count: Work = async (both) => {
    const problem = await untilWorking(3, both)
    return problem ?? (await countPart(both)) ?? (standbys === 0 ? null : await untilCopied(both))
  }
  return first(
    async (one) =>
      (await untilWorking(first === java ? 2 : 1, one)) ?? (await second((other) => count(() => one() ?? other()))),
    standbys,
  )
}

/** Counts one more part. No task moves now, so only standby replicas read the changelog. */
async function untilCopied(program: Watch): Promise<string | null> {
  const before = restored()
  const problem = await countPart(program)
  for (const end = Date.now() + 30_000; restored() === before && Date.now() < end;) await sleep(50)
  return problem ?? (restored() > before ? null : 'Ottla has no standby replica')
}

test(`Java and Ottla take over each other's work in a ${protocol} group`, async () => {
  expect.soft(await ours(countPart), 'Ottla counts the first part').toBeNull()
  expect.soft(await java(countPart), 'Java continues').toBeNull()
  expect.soft(await ours(countPart), 'Ottla continues').toBeNull()
  expect.soft(await together(ours, java), 'Java joins the group of Ottla, and they share the tasks').toBeNull()
  if (protocol === 'classic') {
    expect.soft(await together(java, ours), 'Ottla joins the group of Java, and they share the tasks').toBeNull()
  }
  const wrong = [...expected].filter(([word, count]) => {
    const steps = found.get(word) ?? []
    return steps.length !== count || steps.some((step, at) => step !== at + 1)
  })
  expect
    .soft(
      wrong.map(([word]) => `${word}: ${found.get(word)?.join()}`),
      `each of ${words} words is counted once`,
    )
    .toHaveLength(0)
})

afterAll(async () => {
  await reader.close()
  await reading
  await kafka.close()
  await target.kill()
})
