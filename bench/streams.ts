/**
 * Measures Java's Kafka Streams and `ottla/streams` in turn, with one broker. Writes a section of bench/results.md.
 *
 *     node bench/streams.ts [--only rates|restore] [--pairs 3] [--scale 0.1] [--out FILE]
 */
import { execFile } from 'node:child_process'
import { globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { Kafka } from '@ottla/client'
import { avro } from '@ottla/schema/serdes'
import { jars } from '../interop/harness/cache.ts'
import { install } from '../interop/harness/install.ts'
import { startChild, stopChild, until } from '../interop/harness/process.ts'
import { freshStart } from '../interop/harness/targets/ottla.ts'
import { inTurn } from './in-turn.ts'
import { type Row, rowText, writeSection } from './report.ts'
import { ottlaCommand, type ServerKind } from './servers.ts'
import { EVENT } from './streams/event.ts'
import { fill, mixed } from './streams/fill.ts'

const { values: options } = parseArgs({
  options: {
    only: { type: 'string' },
    pairs: { type: 'string', default: '3' },
    scale: { type: 'string', default: '1' },
    out: { type: 'string', default: join(import.meta.dirname, 'results.md') },
  },
})
// Apicurio's serdes bring Apache Avro.
install(['kafka-streams', 'apicurio'])
const scaled = (count: number): number => Math.round(count * Number(options.scale))
const [MANY, LEFT, RIGHT, STATE] = [scaled(2_000_000), scaled(400_000), scaled(100_000), scaled(1_000_000)]
const KEYS = 50_000
const STATE_BYTES = 1000

interface Program extends Omit<Row, 'kafka' | 'ottla'> {
  readonly records: number
  /** Its name in `Programs.java` and in `programs.ts`. */
  readonly name: string
}

function rate(what: string, name: string, records: number, goal: number): Program {
  return {
    what: `${what}, records a second`,
    policy: name.endsWith('-avro') ? 'Avro' : name.endsWith('-json') ? 'JSON' : 'text',
    better: 'more',
    goal,
    name,
    records,
  }
}

const rates = [
  rate('filter', 'filter', MANY, 1),
  ...['', '-json', '-avro'].flatMap((format) => [
    rate('count by key', `count${format}`, LEFT, 2),
    rate('count in windows of a minute', `window${format}`, LEFT, 2),
    rate('join of two streams', `join${format}`, LEFT + RIGHT, 2),
  ]),
]
const restore: Program = {
  what: `restore ${(STATE * STATE_BYTES) / 1e6} MB of state, s`,
  policy: '-',
  better: 'less',
  goal: 0.5,
  name: 'restore',
  records: STATE,
}

async function fillTopics(kafka: Kafka, registry: string, programs: readonly Program[]): Promise<void> {
  const start = Date.now() - 3_600_000
  const event = (everyMs: number, seed: number) => (n: number) => ({
    key: `key-${mixed(n + seed) % KEYS}`,
    value: String(n % 10).repeat(100),
    timestamp: start + n * everyMs,
  })
  for (const topic of ['out', 'empty']) await fill(kafka, topic, 0, event(1, 0))
  if (programs.includes(restore)) {
    const value = Buffer.from(Array.from({ length: STATE_BYTES }, (_, n) => mixed(n) >>> 24))
    await fill(kafka, 'restore-state-changelog', STATE, (n) => ({ key: String(mixed(n)), value }))
  }
  if (programs.includes(rates[0]!)) {
    await fill(kafka, 'many', MANY, event(1, 0))
    await fill(kafka, 'left', LEFT, event(1, 0))
    await fill(kafka, 'right', RIGHT, event(LEFT / RIGHT, MANY))
    const serde = avro(EVENT, { registry })
    for (const [topic, count, make] of [
      ['left-json', LEFT, event(1, 0)],
      ['right-json', RIGHT, event(LEFT / RIGHT, MANY)],
      ['left-avro', LEFT, event(1, 0)],
      ['right-avro', RIGHT, event(LEFT / RIGHT, MANY)],
    ] as const) {
      const context = { topic, part: 'value' } as const
      const isAvro = topic.endsWith('-avro')
      if (isAvro) await serde.prepare(context)
      await fill(kafka, topic, count, (n) => {
        const { key, value, timestamp } = make(n)
        const fields = {
          id: n,
          customer: key,
          state: 'PAID',
          amount: n / 100,
          items: n % 7,
          note: value.slice(30),
        } as const
        return { key, value: isAvro ? (serde.serialize(fields, context) as Buffer) : JSON.stringify(fields), timestamp }
      })
    }
  }
}

const work = mkdtempSync(join(tmpdir(), 'ottla-bench-'))
const execute = promisify(execFile)
const classPath = [work, jars('streams-4.4.0'), ...globSync(jars('apicurio').replace('*', 'avro-*'))].join(':')
const commands = {
  kafka: ['java', '-Xmx2G', '-cp', classPath, 'Programs'],
  ottla: [process.execPath, join(import.meta.dirname, 'streams', 'programs.ts')],
} as const

/** Runs the programs of one side in one process, and returns a figure for each. */
async function measure(
  side: ServerKind,
  bootstrap: string,
  run: string,
  programs: readonly Program[],
  env: NodeJS.ProcessEnv,
): Promise<number[]> {
  const wanted = programs.map(({ name, records }) => `${name}=${records}`)
  const [command, ...args] = commands[side]
  const state = join(work, 'state')
  const { stdout } = await execute(command, [...args, bootstrap, state, run, ...wanted], { env })
  rmSync(state, { recursive: true })
  const figures = stdout.trim().split('\n').map(Number)
  if (figures.some(Number.isNaN)) throw new Error(`a program has not read all records: ${stdout}`)
  return figures
}

const programs = [...(options.only === 'restore' ? [] : rates), ...(options.only === 'rates' ? [] : [restore])]
const broker = await freshStart({
  'ottla.durability': 'os',
  'group.initial.rebalance.delay.ms': 0,
  'group.streams.initial.rebalance.delay.ms': 0,
})
const server = startChild(process.execPath, [...ottlaCommand(), 'registry', '-b', broker.bootstrap, '--port', '0'])
try {
  const registry = await until('the registry', 60_000, () => /http:\/\/[\d.:]+/.exec(server.output())?.[0])
  const env = { ...process.env, REGISTRY: registry, EVENT_SCHEMA: JSON.stringify(EVENT) }
  await using kafka = new Kafka({ brokers: [broker.bootstrap] })
  const source = join(import.meta.dirname, 'streams', 'Programs.java')
  await Promise.all([execute('javac', ['-cp', classPath, '-d', work, source]), fillTopics(kafka, registry, programs)])
  const both = await inTurn('streams', Number(options.pairs), (side, run) =>
    measure(side, broker.bootstrap, run, programs, env),
  )
  const rows = programs.map((program, at) => ({ ...program, ...both((figures) => figures[at]!) }))
  const write = (heading: string, wanted: readonly Row[], text: readonly string[]): void => {
    if (wanted.length === 0) return
    writeSection(options.out, heading, [
      `Written by \`node bench/streams.ts\`; do not edit. Kafka Streams 4.4.0 with RocksDB and \`ottla/streams\` with \`stateDir\`, in alternation.`,
      'Both run with one thread and `at_least_once`, and use the same Ottla broker on this machine.',
      ...text,
      '',
      '| | Values | Kafka Streams | Ottla | Ratio | Goal | Runs |',
      '| --- | --- | --- | --- | --- | --- | --- |',
      ...wanted.map(rowText),
    ])
  }
  write(
    '## Streams',
    rows.filter(({ better }) => better === 'more'),
    [
      `The filter reads ${MANY} records, the counts ${LEFT}, and the join ${LEFT + RIGHT}. The first quarter is not measured. A record has 100 bytes and one of ${KEYS} keys.`,
      'Both use their defaults: a record cache of 10 MiB, and a commit every 30 s. All keys of the count fit into the cache, so its rows show no writes. The windows do not fit.',
      'As JSON, the same fields take about 160 bytes, and Java binds them to a record class with Jackson.',
      "With Avro, Ottla uses its serde with a registry. Java uses `GenericRecord` of Apache Avro without a registry, because Maven Central does not have Confluent's serde.",
    ],
  )
  write(
    '## Streams state restoration',
    rows.filter(({ better }) => better === 'less'),
    [
      `The directory is empty, and the changelog has ${STATE} keys in random order.`,
      'Ottla reads the changelog into sorted runs in a temporary file, and then appends all rows to LMDB. A profile shows about half of the time in each step.',
      'The steps cannot overlap, because the last record may have the first key. LMDB needs 1.4 times the size of the data, and waits for the disk in each',
      'transaction. On a disk with 160 MB a second, this alone takes more than 8 s for a gigabyte.',
      'Loading is slower without the sorting or the append mode. Pages of 16 KiB would make the file a fifth smaller, but each later change would copy four times as much.',
    ],
  )
} finally {
  await stopChild(server)
  await broker.kill()
  for (const dir of [work, broker.dir]) rmSync(dir, { recursive: true, force: true })
}
