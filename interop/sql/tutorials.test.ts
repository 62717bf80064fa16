// The tutorials of ksqlDB that have an expected output. Their statements run unchanged, with a broker, a registry and
// the runtime of Streams. The records are written and read here, and not by the code of SQL.
//
// TUTORIALS_CHECKOUT is a clone of github.com/confluentinc/kafka-tutorials at commit 6225e7c1.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ConsumerRecord, Kafka, readRanges } from '@ottla/client'
import {
  bytesToSend,
  decodeValue,
  encodeJsonText,
  headerName,
  namedSchema,
  RegistryClient,
  toFramedValue,
} from '@ottla/schema'
import { parseScript, Session, type Source } from '@ottla/sql'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { KSQLDB_DEFAULTS } from './ksqldb-defaults.ts'

interface Given {
  readonly topic: string
  readonly key?: unknown
  readonly value: Readonly<Record<string, unknown>> | null
  readonly timestamp?: number
  readonly window?: { readonly start: number; readonly end: number }
}

const checkout = process.env['TUTORIALS_CHECKOUT']
const fileOf = (name: string, ...path: string[]): string => join(checkout!, '_includes', 'tutorials', name, ...path)
const textOf = (name: string, file: string): string => readFileSync(fileOf(name, 'ksql', 'code', file), 'utf8')
const names =
  checkout === undefined
    ? []
    : readdirSync(fileOf('')).filter((name) => existsSync(fileOf(name, 'ksql/code/test/output.json')))

test('the clone has 27 tutorials of ksqlDB with an expected output', ({ skip }) => {
  if (checkout === undefined) return skip('TUTORIALS_CHECKOUT does not name a checkout of kafka-tutorials')
  expect(names).toHaveLength(27)
})

test.for(names)('%s', { timeout: 120_000 }, async (name) => {
  await using server = await startKafka({ registry: true })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const registry = new RegistryClient(server.registryUrl)
  const { inputs } = JSON.parse(textOf(name, 'test/input.json')) as { inputs: Given[] }
  const { outputs } = JSON.parse(textOf(name, 'test/output.json')) as { outputs: Given[] }
  await using session = new Session({ ...KSQLDB_DEFAULTS, kafka, registry, onProblem: () => {} })
  const sourceOf = (topic: string): Source => [...session.catalog.sources.values()].find((one) => one.topic === topic)!
  const written = new Set<string>()
  for (const statement of parseScript(textOf(name, 'src/statements.sql'))) {
    const topic = statement.type === 'create' ? statement.properties['KAFKA_TOPIC'] : undefined
    const own = inputs.filter((input) => input.topic === topic)
    // ksqlDB's test runner creates the topics of the input.
    if (own.length > 0 && !/partitions/i.test(statement.text)) {
      await kafka.admin().topics.create({ name: topic!, partitions: 1 })
    }
    await session.execute(statement)
    for (const { key, value, timestamp = 0 } of written.has(topic!) ? [] : own) {
      const source = sourceOf(topic!)
      await kafka.producer().send(topic!, {
        key: keyBytes(key, source),
        // Records without a key keep their order only in one partition.
        ...((key ?? null) === null && { partition: 0 }),
        value: await valueBytes(value, source, registry),
        timestamp,
      })
    }
    written.add(topic!)
  }
  await session.caughtUp()

  for (const [topic, wanted] of Map.groupBy(outputs, (output) => output.topic)) {
    const source = sourceOf(topic)
    const found = await Promise.all((await recordsOf(kafka, topic)).map((record) => shown(record, source, registry)))
    const hasTimes = wanted.every((one) => one.timestamp !== undefined)
    const comparable = ({ key = null, window, value, timestamp }: Omit<Given, 'topic'>) => ({
      key,
      window: window && [window.start, window.end],
      value: value && Object.fromEntries(Object.entries(value).map(([field, one]) => [field.toUpperCase(), one])),
      timestamp: hasTimes ? timestamp : null,
    })
    // Real partitions and queries have no common order. That of each key counts, and of each query that inserts.
    const group = ({ key, value }: ReturnType<typeof comparable>): string =>
      JSON.stringify([key, name === 'merging' && value?.['GENRE']])
    expect(Object.groupBy(found.map(comparable), group), topic).toEqual(Object.groupBy(wanted.map(comparable), group))
  }
})

function keyBytes(key: unknown, { columns }: Source): Buffer | null {
  if (key === undefined || key === null) return null
  const kind = columns.find(({ role }) => role === 'key')?.type.kind
  if (kind !== 'INTEGER' && kind !== 'BIGINT') return Buffer.from(key as string)
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64BE(BigInt(key as number))
  return bytes.subarray(kind === 'INTEGER' ? 4 : 0)
}

async function valueBytes(
  value: Given['value'],
  { topic, value: { format }, columns }: Source,
  registry: RegistryClient,
): Promise<Buffer> {
  if (format === 'JSON') return Buffer.from(JSON.stringify(value))
  const fields = Object.entries(value!).map(([name, one]) => [name.toUpperCase(), one] as const)
  const known = fields.filter(([name]) => columns.some((column) => column.name === name && column.role === 'value'))
  const id = await registry.latestId(`${topic}-value`)
  return await bytesToSend(
    registry,
    encodeJsonText(JSON.stringify(Object.fromEntries(known)), id, await registry.byId(id)),
    { topic, part: 'value' },
  )
}

async function recordsOf(kafka: Kafka, topic: string): Promise<ConsumerRecord[]> {
  const ends = await kafka.admin().offsets.list([topic], 'end')
  const all: ConsumerRecord[] = []
  const ranges = ends.map(({ partition, offset }) => ({ topic, partition, from: 0, to: offset }))
  await readRanges(kafka, ranges, async (records) => (all.push(...records), null), { isolationLevel: 'read_committed' })
  return all
}

async function shown(
  { key, value, timestamp, headers }: ConsumerRecord,
  source: Source,
  registry: RegistryClient,
): Promise<Omit<Given, 'topic'>> {
  const { window, columns } = source
  const size = window === null ? 0 : window.type === 'session' ? 16 : 8
  const timeAt = (back: number): number => Number(key!.readBigInt64BE(key!.length - back))
  const inner = key?.subarray(0, key.length - size)
  const kind = columns.find(({ role }) => role === 'key')?.type.kind
  const named = value && namedSchema(value, headers[headerName('value')])
  const stored = named && toFramedValue(named, await registry.schema(named.frame.schema))
  if (value !== null) expect(stored?.known.schemaType ?? 'JSON').toBe(source.value.format)
  const text = (bytes: Buffer): unknown =>
    source.key.format === 'JSON' ? JSON.parse(bytes.toString()) : bytes.toString()
  return {
    key:
      inner &&
      (kind === 'INTEGER' ? inner.readInt32BE() : kind === 'BIGINT' ? Number(inner.readBigInt64BE()) : text(inner)),
    value: value && ((stored ? decodeValue(stored) : JSON.parse(value.toString())) as Given['value']),
    timestamp,
    ...(window && { window: { start: timeAt(8), end: size === 16 ? timeAt(16) : timeAt(8) + window.sizeMs } }),
  }
}
