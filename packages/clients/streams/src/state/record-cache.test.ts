import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, type KStream, StreamsBuilder } from '../index.ts'
import { DEFAULT_MAX_CONCURRENT_CALLS } from '../runtime/call-limits.ts'
import { TopologyTestDriver, type TopologyTestDriverOptions } from '../testing.ts'
import type { KeyValueStore } from './key-value-store.ts'

const text = { key: string(), value: string() }
const [words, more] = [topic('words', text), topic('more', text)]
const counts = topic('counts', { key: string(), value: json<number>() })
const waitOptions = { timeout: 30_000 }

/** The driver commits only in `commit`. */
function drive<V>(build: (builder: StreamsBuilder) => KStream<string, V>, options: TopologyTestDriverOptions = {}) {
  const builder = new StreamsBuilder({ value: string() })
  const found: string[] = []
  build(builder).forEach((key, value) => found.push(`${key}=${String(value)}`))
  const driver = new TopologyTestDriver(builder.build(), { recordsPerCommit: Number.POSITIVE_INFINITY, ...options })
  const send = async (keys: Iterable<string>, value: string | null = 'x', to = words): Promise<void> => {
    for (const key of keys) await driver.createInputTopic(to).pipeInput(key, value)
  }
  return { driver, found, send, commit: () => driver.advanceWallClockTime(0) }
}

const count = (builder: StreamsBuilder, caching = true) =>
  builder.stream(words).groupByKey().count({ store: 'counts', caching }).toStream()

test('reads see buffered changes, and a commit forwards the latest per key', async () => {
  const { driver, found, send, commit } = drive(count)
  await send('abaé')
  const all = driver.getStateStore<KeyValueStore<string, number>>('counts').all()
  expect(Array.from(all, ({ key, value }) => `${key}=${value}`)).toEqual(['a=2', 'b=1', 'é=1'])
  expect([found, driver.producedTopicNames()]).toEqual([[], []])
  await commit()
  expect(found).toEqual(['b=1', 'a=2', 'é=1'])
})

test('a full cache evicts its changes, the least recently used first', async () => {
  // An entry has 67 bytes.
  const { found, send } = drive(count, { statestoreCacheMaxBytes: 150 })
  await send('ababa')
  expect(found).toEqual([])
  await send('cd')
  expect(found).toEqual(['b=2', 'a=3', 'c=1'])
})

test('caching can be disabled per store or globally', async () => {
  for (const { found, send } of [drive((one) => count(one, false)), drive(count, { statestoreCacheMaxBytes: 0 })]) {
    await send('aa')
    expect(found).toEqual(['a=1', 'a=2'])
  }
  expect(() => drive(count, { statestoreCacheMaxBytes: -1 })).toThrow(
    '`statestoreCacheMaxBytes` must be a non-negative integer',
  )
})

test('a join of two tables counts a row once, and deletes it, if both sides change between two commits', async () => {
  const { found, send, commit } = drive((builder) =>
    builder
      .table(words)
      .join(builder.table(more), (one, other) => one + other)
      .groupBy((_key, value) => ['rows', value])
      .count()
      .toStream(),
  )
  for (const value of ['x', null]) {
    await send('a', value)
    await send('a', value, more)
    await commit()
  }
  expect(found).toEqual(['rows=1', 'rows=0'])
})

test('a foreign-key join never sees a row that was added and deleted between flushes', async () => {
  const { found, send, commit } = drive((builder) =>
    builder
      .table(words, { store: 'left', caching: false })
      .join(
        builder.table(more),
        (_key, value) => value,
        (one, other) => one + other,
      )
      .toStream(),
  )
  await send('x', 'y', more)
  await send('a', 'x')
  await send('x', null, more)
  await commit()
  expect(found).toEqual([])
})

test('a commit flushes through async steps into later caches, and limits the open calls', async () => {
  let [open, most] = [0, 0]
  const slow = async (value: number): Promise<string> => {
    most = Math.max(most, ++open)
    await Promise.resolve()
    open--
    return String(value)
  }
  const { found, send, commit } = drive((builder) =>
    count(builder).mapValues(slow).toTable({ store: 'later' }).toStream(),
  )
  const keys = Array.from({ length: 1500 }, (_, n) => `k${n}`)
  await send(keys)
  await commit()
  expect(found).toEqual(keys.map((key) => `${key}=1`))
  expect(most).toBe(DEFAULT_MAX_CONCURRENT_CALLS)
})

async function start(options: object, build = (builder: StreamsBuilder) => count(builder).to(counts)) {
  const stack = new AsyncDisposableStack()
  const server = stack.use(await startKafka({ topics: ['words', 'counts'] }))
  const kafka = stack.use(new Kafka({ brokers: server.brokers }))
  await kafka.producer().sendBatch(
    words,
    Array.from({ length: 100 }, () => ({ key: 'a', value: 'x' })),
  )
  const builder = new StreamsBuilder()
  build(builder)
  const streams = stack.use(new KafkaStreams(builder.build(), { kafka, applicationId: 'app', ...options }))
  void streams.run()
  const first = async (): Promise<number | null> => {
    const reading = { topics: [counts], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' } as const
    for await (const { value } of kafka.consumer(reading)) return value
    return null
  }
  return {
    kafka,
    streams,
    first,
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  }
}

test('with at-least-once, a result does not wait for the commit', async () => {
  await using app = await start({ processingGuarantee: 'at_least_once' })
  expect(await app.first()).toBe(100)
  expect(await app.kafka.admin().groups.committed('app')).toEqual([])
}, 60_000)

test.each(['at_least_once', 'exactly_once_v2'])(
  '%s: queries see the cache, and `close` flushes it',
  async (processingGuarantee) => {
    await using app = await start({ processingGuarantee, commitIntervalMs: 3_600_000 })
    await vi.waitFor(async () => expect(await app.streams.query('counts', 'a')).toBe(100), waitOptions)
    expect(await app.kafka.admin().offsets.list('app-counts-changelog', 'end')).toMatchObject([{ offset: 0 }])
    await app.streams.close()
    expect(await app.first()).toBe(100)
  },
  60_000,
)

test('with exactly-once, a change that a timer has made gets a transaction', async () => {
  await using app = await start({ processingGuarantee: 'exactly_once_v2' }, (builder) =>
    builder
      .stream(words)
      .process<string, number>((context) => {
        let ticks = 0
        // The transaction of the input has ended by then.
        context.schedule(300, 'WALL_CLOCK_TIME', () =>
          ++ticks < 3 ? undefined : context.forward({ key: 'a', value: 7 }),
        )
        return () => {}
      })
      .toTable({ store: 'last' })
      .toStream()
      .to(counts),
  )
  expect(await app.first()).toBe(7)
}, 60_000)
