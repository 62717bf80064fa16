import { setTimeout } from 'node:timers/promises'
import { json, Kafka, string, topic } from '@ottla/client'
import { ManifestStore } from '@ottla/platform/manifest'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { KafkaStreams, type KafkaStreamsOptions, type KStream, StreamsBuilder, TimeWindows } from '../index.ts'

const POLL = { timeout: 30_000 }
const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']

const server = await startKafka()
const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
const { topics, groups, configs } = kafka.admin()
afterAll(async () => {
  await kafka.close()
  await server.stop()
})

type Build = (input: KStream<string, number>, builder: StreamsBuilder) => unknown

/** An application with an input of its own. Each `send` adds one record to every key. */
async function application(applicationId: string, partitions = 2) {
  const input = topic(`${applicationId}.in`, { key: string(), value: json<number>() })
  await topics.create({ name: input.name, partitions })
  const start = (build: Build, options: Partial<KafkaStreamsOptions> = {}) => {
    const builder = new StreamsBuilder()
    build(builder.stream(input) as KStream<string, number>, builder)
    const streams = new KafkaStreams(builder.build(), { kafka, applicationId, ...options })
    onTestFinished(() => streams.close())
    const ended = streams.run().then(
      () => '',
      (error: Error) => error.message,
    )
    return { streams, ended }
  }
  const send = async (): Promise<void> => {
    await kafka.engine.refresh([input.name])
    await kafka.producer().sendBatch(
      input,
      KEYS.map((key) => ({ key, value: 1 })),
    )
  }
  /** Sends, and runs until `store` has this count for every key. */
  const run = async (
    build: Build,
    store: string,
    count: number,
    options?: Partial<KafkaStreamsOptions>,
  ): Promise<void> => {
    await send()
    const { streams, ended } = start(build, options)
    await Promise.race([expectCounts(streams, store, count), ended.then((message) => expect.fail(message))])
    await streams.close()
  }
  return { input: input.name, start, send, run }
}

function expectCounts(streams: KafkaStreams, store: string, count: number): Promise<void> {
  return expect.poll(() => KEYS.map((key) => streams.store(store).get(key)), POLL).toEqual(KEYS.map(() => count))
}

const direct =
  (store: string): Build =>
  (input) =>
    input.groupByKey().count({ store })
const regrouped: Build = (input) => input.groupBy((key) => key).count({ store: 'counts' })
const idIn = (message: string): string => /add '(.*?)' to `acceptChanges`/.exec(message)![1]!

test('an unnamed store keeps its state when a filter is added, and when it gets a name', async () => {
  const { run } = await application('filter')
  await run((input) => input.groupBy((key) => key).count(), 'KSTREAM-AGGREGATE-STATE-STORE-0000000002', 1)
  await run(
    (input) =>
      input
        .filter(() => true)
        .groupBy((key) => key)
        .count(),
    'KSTREAM-AGGREGATE-STATE-STORE-0000000003',
    2,
  )
  await run(regrouped, 'counts', 3)
})

test('an unnamed store with another output may be another aggregation, so the user must decide', async () => {
  const { start, run } = await application('output')
  const store = 'KSTREAM-AGGREGATE-STATE-STORE-0000000001'
  const writing =
    (output: string): Build =>
    (input) =>
      input.groupByKey().count().toStream().to(output)
  await run(writing('output.a'), store, 1)
  const refusal = await start(writing('output.b')).ended
  expect(refusal).toContain('changed from "output.a" to "output.b"')
  await run(writing('output.b'), store, 2, { acceptChanges: [idIn(refusal)] })
})

test('a changed window is refused, and starts empty only with the id of that very change', async () => {
  const { start, send } = await application('window')
  const counts: number[] = []
  const windowed =
    (sizeMs: number): Build =>
    (input) =>
      input
        .groupByKey()
        .windowedBy(new TimeWindows({ sizeMs }))
        .count({ store: 'w' })
        .toStream()
        .forEach((_key, count) => counts.push(count!))
  const runOnce = async (sizeMs: number, acceptChanges: string[]): Promise<void> => {
    counts.length = 0
    await send()
    const { streams } = start(windowed(sizeMs), { acceptChanges })
    await expect.poll(() => counts, POLL).toEqual(KEYS.map(() => 1))
    await streams.close()
  }
  // Both windows start at 0, so the second would continue the first.
  await runOnce(1e14, [])
  const refusal = await start(windowed(2e14)).ended
  expect(refusal).toContain(
    'the type of store "w" changed from windows of 100000000000000 ms to windows of 200000000000000 ms',
  )
  expect(refusal).toContain('ottla streams rebuild window')
  expect(await start(windowed(3e14), { acceptChanges: [idIn(refusal)] }).ended).toContain('cannot start')
  await runOnce(2e14, [idIn(refusal)])
})

test('a version with another store waits for the old instances, so that the store misses no later record', async () => {
  const { start, send, run } = await application('added')
  await run(direct('old'), 'old', 1)
  const both: Build = (input, builder) => [direct('old')(input, builder), regrouped(input, builder)]
  const refusal = await start(both).ended
  expect(refusal).toContain('store "counts" is new, and would miss the processed records of "added.in"')
  const old = start(direct('old'), { groupProtocol: 'classic' })
  await expectCounts(old.streams, 'old', 1)
  const next = start(both, { groupProtocol: 'classic', acceptChanges: [idIn(refusal)] })
  await send()
  await expectCounts(old.streams, 'old', 2)
  await old.streams.close()
  await send()
  await expectCounts(next.streams, 'old', 3)
  await expectCounts(next.streams, 'counts', 1)
})

test('a store that was removed does not resume from its outdated state', async () => {
  const { start, run } = await application('removed')
  const both: Build = (input, builder) => [direct('kept')(input, builder), direct('dropped')(input, builder)]
  await run(both, 'dropped', 1, { groupProtocol: 'streams' })
  await run(direct('kept'), 'kept', 2, { groupProtocol: 'streams' })
  const refusal = await start(both).ended
  await run(both, 'dropped', 1, { acceptChanges: [idIn(refusal)] })
})

test.for(['streams', 'classic'] as const)(
  'state behind a repartition topic survives added partitions in a %s group',
  { tags: 'long' },
  async (groupProtocol) => {
    const { input, start, send } = await application(`grown-${groupProtocol}`)
    const { streams } = start(regrouped, { groupProtocol })
    await send()
    await expectCounts(streams, 'counts', 1)
    await topics.addPartitions(input, 5)
    await send()
    await expectCounts(streams, 'counts', 2)
    expect(await streams.query('counts', 'e')).toBe(2)
  },
)

test('state that is keyed like its input is refused once the input has grown, also without a manifest', async () => {
  const { input, start, run } = await application('keyed')
  await run(direct('counts'), 'counts', 1)
  await topics.addPartitions(input, 3)
  const difference = 'topic "keyed.in" went from 2 to 3 partitions'
  expect(await start(direct('counts')).ended).toContain(difference)
  await topics.delete('keyed-topology-manifest')
  expect(await start(direct('counts')).ended).toContain(difference)
})

test('an application without a manifest adopts its state, unless its generated names have shifted', async () => {
  const { input, start, run } = await application('adopted')
  const [unnamed, store] = [
    ((stream) => stream.groupBy((key) => key).count()) as Build,
    'KSTREAM-AGGREGATE-STATE-STORE-0000000002',
  ]
  await run(unnamed, store, 1)
  await topics.delete('adopted-topology-manifest')
  await topics.addPartitions(input, 3)
  expect(
    await start((stream, builder) =>
      unnamed(
        stream.filter(() => true),
        builder,
      ),
    ).ended,
  ).toContain('is new')
  await run(unnamed, store, 2, { groupProtocol: 'classic' })
})

test('lost offsets and a lost changelog are refused', async () => {
  const { start, run } = await application('lost')
  await run(direct('counts'), 'counts', 1)
  await run(direct('counts'), 'counts', 2)
  const offsets = await groups.committed('lost')
  await groups.delete('lost')
  expect(await start(direct('counts')).ended).toContain('offsets have expired or were deleted')
  await groups.commit('lost', offsets)
  await topics.delete('lost-counts-changelog')
  expect(await start(direct('counts')).ended).toContain('has lost its changelog topic')
})

test('a store is refused if its topics have different partition counts', async () => {
  const { start } = await application('uneven')
  await topics.create({ name: 'uneven.other', partitions: 3 })
  const merged: Build = (input, builder) =>
    direct('counts')(input.merge(builder.stream('uneven.other') as typeof input), builder)
  expect(await start(merged).ended).toContain('"uneven.in" has 2, "uneven.other" has 3')
})

test('a repartition topic cannot be removed while it has unprocessed records', async () => {
  const { start } = await application('drained', 1)
  const seen: string[] = []
  const through: Build = (input) => input.repartition({ name: 'spread' }).forEach((key) => seen.push(key))
  const first = start(through)
  await expect.poll(async () => (await new ManifestStore(kafka, 'drained').read()).manifest, POLL).not.toBeNull()
  await first.streams.close()
  await kafka.producer().send('drained-spread-repartition', { key: 'waiting', value: '1' })
  expect(await start((input) => input.forEach(() => {})).ended).toContain('waiting in "drained-spread-repartition"')
})

test('a step cannot move across a repartition topic while the old version runs', async () => {
  const { start, send } = await application('moved')
  const toCents = (input: KStream<string, number>) => input.mapValues((value) => value * 100)
  const before: Build = (input, builder) => direct('counts')(toCents(input).repartition({ name: 'r' }), builder)
  const after: Build = (input, builder) => direct('counts')(toCents(input.repartition({ name: 'r' })), builder)
  const old = start(before)
  await send()
  await expectCounts(old.streams, 'counts', 1)
  expect(await Promise.race([start(after).ended, setTimeout(20_000, 'it runs')])).toContain(
    'waiting in "moved-r-repartition"',
  )
  await old.streams.close()
  await expectCounts(start(after).streams, 'counts', 1)
})

test('a join with a smaller table starts in a streams group', async () => {
  const { run } = await application('join', 6)
  await topics.create({ name: 'join.table', partitions: 3 })
  await kafka.producer().sendBatch(
    'join.table',
    KEYS.map((key) => ({ key, value: '1', timestamp: 1 })),
  )
  const joined: Build = (input, builder) =>
    regrouped(
      input.selectKey((key) => key).join(builder.table('join.table'), () => 1),
      builder,
    )
  await run(joined, 'counts', 1, { groupProtocol: 'streams' })
})

test('a longer retention reaches the changelog', async () => {
  const { start } = await application('retention')
  for (const retentionMs of [1000, 5000]) {
    const { streams } = start((input) =>
      input
        .groupByKey()
        .windowedBy(new TimeWindows({ sizeMs: 1000 }))
        .count({ store: 'w', retentionMs }),
    )
    const describe = () =>
      configs.describe({ type: 'topic', name: 'retention-w-changelog' }, { keys: ['retention.ms'] })
    await expect.poll(async () => (await describe())[0]!.entries[0]!.value, POLL).toBe(String(86_400_000 + retentionMs))
    await streams.close()
  }
})

test('a pattern skips the topics of its application, but not an input that is named like them', async () => {
  const { start } = await application('pattern')
  await topics.create('pattern-db-changelog')
  await kafka.producer().sendBatch(
    'pattern-db-changelog',
    KEYS.map((key) => ({ key, value: '1' })),
  )
  const counting: Build = (_input, builder) =>
    builder
      .stream(/pattern-.*/)
      .groupBy((key) => key)
      .count()
  const filtered: Build = (_input, builder) =>
    builder
      .stream(/pattern-.*/)
      .filter(() => true)
      .groupBy((key) => key)
      .count()
  for (const [index, build] of [counting, filtered].entries()) {
    const { streams } = start(build)
    await expectCounts(streams, `KSTREAM-AGGREGATE-STATE-STORE-000000000${3 + index}`, 1)
    await streams.close()
  }
  const { manifest } = await new ManifestStore(kafka, 'pattern').read()
  expect(manifest!.inputs.map((input) => input.topic)).toEqual(['pattern.in', 'pattern-db-changelog'])
})
