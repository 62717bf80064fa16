import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder, TimeWindows, untilWindowCloses } from '../index.ts'
import { windowKey } from '../state/window-store.ts'

const clicks = topic('clicks', { key: string(), value: string() })
const totals = topic('totals', { key: string(), value: json<number>() })
const WEEKEND_MS = 2 * 24 * 3_600_000

test('each window has one final result, even after a restart and after a long pause', async () => {
  await using server = await startKafka({ topics: ['clicks', 'totals'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const builder = new StreamsBuilder()
  builder
    .stream(clicks)
    .groupByKey()
    .windowedBy(new TimeWindows({ sizeMs: 10, graceMs: 0 }))
    .emitStrategy('onWindowClose')
    .count({ store: 'counts' })
    .toStream()
    .map(({ key, window }, count) => [`${key}@${window.start}`, count])
    .to(totals)
  const producer = kafka.producer()
  const found: string[] = []
  const results = kafka.consumer({ topics: [totals], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' })
  const next = results[Symbol.asyncIterator]()
  for (const [times, last] of [
    [[5, 6, 15, 25], 'a@10'],
    [[35, 45], 'a@30'],
    // The next record comes after a weekend.
    [[WEEKEND_MS, WEEKEND_MS + 10], `a@${WEEKEND_MS}`],
  ] as const) {
    const options = { kafka, applicationId: 'final-counts', processingGuarantee: 'exactly_once_v2' } as const
    await using streams = new KafkaStreams(builder.build(), options)
    const running = streams.run()
    await producer.sendBatch(
      clicks,
      times.map((timestamp) => ({ key: 'a', value: 'x', timestamp })),
    )
    while (found.at(-1) !== last) found.push((await next.next()).value!.key!)
    await streams.close()
    await running
  }
  await results.close()
  expect(found).toEqual(['a@0', 'a@10', 'a@20', 'a@30', 'a@40', `a@${WEEKEND_MS}`])
})

test.each(['a restart', 'a standby replica'])(
  'with at_least_once, %s finds the windows that were closed just before a crash',
  async (how) => {
    const config = { 'group.streams.num.standby.replicas': '1' }
    await using server = await startKafka({ topics: ['clicks'], config })
    await using kafka = new Kafka({ brokers: server.brokers })
    const found: string[] = []
    const builder = new StreamsBuilder()
    builder
      .stream(clicks)
      .groupByKey()
      .windowedBy(new TimeWindows({ sizeMs: 10, graceMs: 0 }))
      .emitStrategy('onWindowClose')
      .count({ store: 'counts', caching: false })
      .toStream()
      .forEach(({ key, window }, count) => found.push(`${key}@${window.start}: ${count}`))
    const start = (): KafkaStreams => {
      const streams = new KafkaStreams(builder.build(), {
        kafka,
        applicationId: 'app',
        processingGuarantee: 'at_least_once',
      })
      void streams.run()
      return streams
    }
    const waitOptions = { timeout: 30_000 }
    const producer = kafka.producer()
    const click = (timestamp: number) => producer.send(clicks, { key: 'a', value: 'x', timestamp })
    await using first = start()
    await Promise.all([5, 15, 16].map(click))
    await vi.waitFor(() => expect(found).toEqual(['a@0: 1']), waitOptions)
    await using copy = how === 'a restart' ? null : start()
    const untilCopied = (records: number) =>
      vi.waitFor(() => expect(copy?.metrics().restoredRecords ?? records).toBe(records), waitOptions)
    await untilCopied(3)
    const changelog = { topic: 'app-counts-changelog', partition: 0 }
    await vi.waitFor(
      async () => expect(await kafka.admin().offsets.list([changelog], 'end')).toMatchObject([{ offset: 3 }]),
      waitOptions,
    )

    // The application has read a click after a weekend. It crashes when its changelog record is stored, but not the
    // result of the old window.
    const key = windowKey(Buffer.from('a'), WEEKEND_MS, 0)
    await producer.send(changelog.topic, { key, value: Buffer.from('0000000000000001', 'hex'), timestamp: WEEKEND_MS })
    await untilCopied(4)
    await first.close()
    await click(WEEKEND_MS)
    await using _ = copy ?? start()
    await click(WEEKEND_MS + 10)
    await vi.waitFor(() => expect(found.at(-1)).toMatch(`a@${WEEKEND_MS}`), waitOptions)
    expect(found.slice(0, -1)).toEqual(['a@0: 1', 'a@10: 2'])
  },
  60_000,
)

test('with at_least_once, suppress keeps a final result until the output topic has it', async () => {
  await using server = await startKafka({ topics: ['clicks'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  await kafka.admin().topics.create([{ name: 'full', partitions: 1, configs: { 'max.message.bytes': '1' } }])
  const found: string[] = []
  const start = (output: string): KafkaStreams => {
    const builder = new StreamsBuilder()
    builder
      .stream(clicks)
      .groupByKey()
      .windowedBy(new TimeWindows({ sizeMs: 10, graceMs: 0 }))
      .count({ store: 'counts' })
      .suppress(untilWindowCloses({ name: 'final' }))
      .toStream()
      .map(({ key, window }, count) => [`${key}@${window.start}`, count])
      .peek((key) => found.push(`${output}: ${key}`))
      .to(output)
    // Each round commits, so the commit begins before the broker has answered for the result.
    return new KafkaStreams(builder.build(), {
      kafka,
      applicationId: 'app',
      processingGuarantee: 'at_least_once',
      commitIntervalMs: 0,
    })
  }
  const waitOptions = { timeout: 30_000 }
  const click = (timestamp: number) => kafka.producer().send(clicks, { key: 'a', value: 'x', timestamp })
  await using first = start('full')
  const ended = first.run().catch(String)
  await click(5)
  const committed = () => kafka.admin().groups.committed('app')
  await vi.waitFor(async () => expect(await committed()).toMatchObject([{ offset: 1 }]), waitOptions)
  await click(15)
  expect(await ended).toContain('MESSAGE_TOO_LARGE')

  await using second = start('totals')
  void second.run()
  await click(25)
  await vi.waitFor(() => expect(found).toContain('totals: a@10'), waitOptions)
  expect(found).toEqual(['full: a@0', 'totals: a@0', 'totals: a@10'])
}, 60_000)
