// Debezium's connector and Ottla's read each type of PostgreSQL in each handling mode, and use the other settings.
import { setTimeout as pause } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { Kafka } from '@ottla/client'
import { until } from '../../harness/process.ts'
import type { Postgres } from '../servers/postgres.ts'
import { type ConnectWorker, createConnector, startWorker } from '../workers.ts'
import { KNOWN_DIFFERENCES } from './postgres-differences.ts'
import * as settings from './postgres-settings.ts'
import * as values from './postgres-values.ts'

const LIMIT_MS = 150_000
const KINDS = ['kafka', 'ottla'] as const
const JSON_CONVERTER = 'org.apache.kafka.connect.json.JsonConverter'

type Settings = Readonly<Record<string, string>>
type Fields = Record<string, unknown>

const MODES: Readonly<Record<string, Settings>> = {
  plain: {},
  strings: {
    'decimal.handling.mode': 'string',
    'binary.handling.mode': 'hex',
    'hstore.handling.mode': 'map',
    'interval.handling.mode': 'string',
    'time.precision.mode': 'isostring',
    'include.unknown.datatypes': 'true',
  },
  connect: { 'decimal.handling.mode': 'double', 'binary.handling.mode': 'base64', 'time.precision.mode': 'connect' },
  // In this mode, Debezium fails at a deleted row with a required timestamp.
  nanos: {
    'binary.handling.mode': 'base64-url-safe',
    'time.precision.mode': 'nanoseconds',
    'table.exclude.list': 'public.required',
  },
  micros: { 'time.precision.mode': 'microseconds', 'money.fraction.digits': '3' },
  types: { 'time.precision.mode': 'adaptive_time_microseconds', 'column.propagate.source.type': '.*' },
}

interface Run {
  readonly name: string
  readonly settings: Settings
  /** The names of its topics, without the prefix. */
  readonly topics: readonly string[]
}

const RUNS: readonly Run[] = [
  ...Object.entries(MODES).map(([name, mode]) => ({
    name,
    // This is Debezium's default. Ottla's stops the task for most values that a schema cannot hold.
    settings: { ...mode, 'event.converting.failure.handling.mode': 'warn', 'schema.include.list': 'public' },
    topics: values.TABLES.map((table) => `public.${table}`).filter((table) => table !== mode['table.exclude.list']),
  })),
  ...settings.RUNS,
]

/** Each difference must be a known one, and each known one must still be there. */
export async function sameValues(postgres: Postgres, bootstrap: string, dir: string): Promise<void> {
  await postgres.sql(values.BEFORE + settings.BEFORE)
  const workers = await Promise.all(
    KINDS.map((kind) => startWorker(kind, `values-${kind}`, bootstrap, dir, {}, ['debezium-3.7.1'])),
  )
  try {
    for (const run of RUNS) await Promise.all(KINDS.map((kind, at) => start(workers[at]!, kind, run, postgres)))
    const followers = `SELECT count(*) FROM pg_stat_replication WHERE state IN ('streaming', 'catchup')`
    await whileRunning(workers, 'all connectors follow the log', async () => {
      return (await postgres.sql(followers)) === String(RUNS.length * KINDS.length)
    })
    for (const change of [values.CHANGES, ...settings.CHANGES]) await postgres.sql(change)
    const topics = await recordsOf(bootstrap, workers)
    judge(RUNS.flatMap((run) => run.topics.flatMap((topic) => differencesIn(run.name, topic, topics))))
  } finally {
    await Promise.all(workers.map((worker) => worker.kill()))
  }
}

/** Waits for `isDone`, but not if a task has failed. */
async function whileRunning(
  workers: readonly ConnectWorker[],
  what: string,
  isDone: () => Promise<boolean>,
): Promise<void> {
  await until(what, LIMIT_MS, async () => {
    await pause(1000)
    for (const worker of workers) {
      const [, all] = await worker.ask('GET', '/connectors?expand=status')
      const failed = Object.values(all as Fields).find((one) => JSON.stringify(one).includes('"FAILED"'))
      if (failed !== undefined) throw new Error(JSON.stringify(failed).replaceAll(/\\n\\tat [^\\]*/g, ''))
    }
    return (await isDone()) ? true : undefined
  })
}

function start(worker: ConnectWorker, kind: string, run: Run, postgres: Postgres): Promise<void> {
  return createConnector(worker, run.name, {
    ...postgres.changes,
    ...run.settings,
    'slot.name': `${kind}_${run.name}`,
    'publication.name': `${kind}_${run.name}`,
    'topic.prefix': `${kind}-${run.name}`,
    'key.converter': JSON_CONVERTER,
    'value.converter': JSON_CONVERTER,
    'topic.creation.default.partitions': '1',
    'topic.creation.default.replication.factor': '1',
  })
}

interface Message {
  readonly schema: { readonly fields: readonly (Fields & { field: string; fields?: Fields[] })[] }
  readonly payload: Fields & { before?: Fields | null; after?: Fields | null; source?: Fields }
}

type Pair = readonly [key: unknown, value: Message | null]

/** The last record of each topic has the number `LAST` in its key. */
async function recordsOf(bootstrap: string, workers: readonly ConnectWorker[]): Promise<Map<string, Pair[]>> {
  const names = KINDS.flatMap((kind) =>
    RUNS.flatMap((run) => run.topics.map((topic) => `${kind}-${run.name}.${topic}`)),
  )
  const [found, open] = [new Map(names.map((name) => [name, [] as Pair[]])), new Set(names)]
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  await whileRunning(workers, 'all topics exist', async () => {
    const existing = (await kafka.admin().topics.list()).map(({ name }) => name)
    return names.every((name) => existing.includes(name))
  })
  await using consumer = kafka.consumer({ topics: names, autoOffsetReset: 'earliest' })
  const read = async (): Promise<void> => {
    for await (const { topic, key, value } of consumer) {
      const pair = [parsed(key), parsed(value) as Message | null] as const
      if (open.has(topic)) found.get(topic)!.push(pair)
      if (JSON.stringify((pair[0] as Message | null)?.payload ?? '').includes(String(values.LAST))) open.delete(topic)
      if (open.size === 0) return
    }
  }
  await Promise.all([read(), whileRunning(workers, 'all records arrive', async () => open.size === 0)])
  return found
}

/** Long integers keep their digits. */
function parsed(bytes: Buffer | null): unknown {
  const exact = (_name: string, value: unknown, { source = '' }: { source?: string } = {}): unknown =>
    /^-?\d{16,19}$/.test(source) && String(value) !== source ? `${source}n` : value
  return bytes === null ? null : JSON.parse(String(bytes).replaceAll(/"(?:kafka|ottla)(?=[-_])/g, '"KIND'), exact)
}

/** Each difference is a line: `RUN TOPIC COLUMN PART: OTTLA instead of DEBEZIUM`. */
function differencesIn(run: string, topic: string, topics: ReadonlyMap<string, Pair[]>): string[] {
  const [wanted, got] = KINDS.map((kind) => topics.get(`${kind}-${run}.${topic}`)!.map(partsOf)) as [Fields[], Fields[]]
  const lines = new Set<string>()
  const shown = (value: unknown): string => (JSON.stringify(value) ?? 'nothing').slice(0, 700)
  for (let at = 0; at < Math.max(wanted.length, got.length); at++) {
    const [theirs = {}, ours = {}] = [wanted[at], got[at]]
    for (const part of new Set([...Object.keys(theirs), ...Object.keys(ours)])) {
      if (isDeepStrictEqual(ours[part], theirs[part])) continue
      lines.add(`${run} ${topic} ${part}: ${shown(ours[part])} instead of ${shown(theirs[part])}`)
    }
  }
  return [...lines]
}

const OWN_SOURCE = ['version', 'ts_ms', 'ts_us', 'ts_ns', 'txId', 'lsn', 'sequence']

function partsOf([key, value]: Pair): Fields {
  if (value === null) return { '* key': key }
  const { before, after, source = {}, ts_ms: _ms, ts_us: _us, ts_ns: _ns, ...rest } = value.payload
  const isRow = ({ field }: { field: string }): boolean => field === 'before' || field === 'after'
  const { fields: columns = [], ...row } = value.schema.fields.find(isRow) ?? {}
  const phase = rest['op'] === 'r' ? 'snapshot' : 'log'
  const cells = (side: string, fields?: Fields | null): (readonly [string, unknown])[] =>
    Object.entries(fields ?? {}).map(([name, cell]) => [`${name} ${side} in ${phase}`, cell])
  return {
    '* key': key,
    '* payload': { ...rest, hasBefore: before !== null, hasAfter: after !== null },
    '* source': Object.entries(source).filter(([name]) => !OWN_SOURCE.includes(name)),
    '* schema': { ...value.schema, row, fields: value.schema.fields.filter((field) => !isRow(field)) },
    ...Object.fromEntries(columns.map((column) => [`${String(column['field'])} schema in ${phase}`, column])),
    ...Object.fromEntries([...cells('before', before), ...cells('after', after)]),
  }
}

function judge(differences: readonly string[]): void {
  const known = Object.values(KNOWN_DIFFERENCES).flat()
  const unknown = differences.filter((line) => !known.some((pattern) => pattern.test(line)))
  const gone = known.filter((pattern) => !differences.some((line) => pattern.test(line)))
  const problems = [...unknown.slice(0, 50), ...gone.map((pattern) => `no difference matches ${pattern}`)]
  if (problems.length > 0) throw new Error(problems.join('\n'))
}
