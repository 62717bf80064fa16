import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { KafkaStreams, StreamsBuilder, TimeWindows, untilWindowCloses } from '../index.ts'
import { Idleness } from './idleness.ts'
import { Lineage } from './lineage.ts'

it('rolls up final results across a repartition and a restart, with the record cache', async () => {
  const server = await startKafka({ topics: [{ name: 'clicks', partitions: 3 }], config: { 'log.retention.ms': '-1' } })
  const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  onTestFinished(() => kafka.close().then(() => server.stop()))
  const totals: number[] = []
  const builder = new StreamsBuilder()
  builder
    .stream('clicks')
    .groupByKey()
    .windowedBy(new TimeWindows({ sizeMs: 10, graceMs: 0 }))
    .emitStrategy('onWindowClose')
    .count()
    .toStream()
    .groupBy(() => 'all')
    .windowedBy(new TimeWindows({ sizeMs: 100, graceMs: 0 }))
    .emitStrategy('onWindowClose')
    .reduce((sum, count) => sum + count, { store: 'totals' })
    .toStream()
    .forEach((_key, total) => void totals.push(total))
  const run = async (from: number, to: number): Promise<void> => {
    await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'rollup' })
    void streams.run()
    // Each partition is processed to its end before the next one gets any records.
    for (const partition of [0, 1, 2]) {
      const records = Array.from({ length: to - from }, (_, at) => ({
        partition,
        key: `${partition}`,
        value: '1',
        timestamp: from + at,
      }))
      await kafka.producer().sendBatch('clicks', records)
      await streams.caughtUp(new AbortController().signal, partition === 2 ? 'watermarks' : 'records')
    }
    expect(streams.metrics().lateRecords).toBe(0)
  }
  await run(0, 255)
  await run(255, 550)
  expect(totals).toEqual([300, 300, 300, 300, 300])

  // With timestamps from 1970, retention would delete the open windows.
  const recent = await kafka.admin().offsets.list(['rollup-totals-changelog'], Date.now() - 3_600_000)
  expect(recent.some(({ timestamp }) => timestamp !== null)).toBe(true)
}, 60_000)

it('spreads a burst of final results over several transactions', async () => {
  const server = await startKafka({
    topics: [{ name: 'clicks', partitions: 2 }, 'counts'],
    config: { 'log.retention.ms': '-1' },
  })
  const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  onTestFinished(() => kafka.close().then(() => server.stop()))
  const builder = new StreamsBuilder()
  let emitted = 0
  builder
    .stream('clicks')
    .groupBy(() => 'all')
    .windowedBy(new TimeWindows({ sizeMs: 1, graceMs: 0 }))
    .count()
    .suppress(untilWindowCloses())
    .toStream()
    .peek(() => {
      emitted++
    })
    .to('counts')
  const options = { kafka, applicationId: 'burst', processingGuarantee: 'exactly_once_v2' } as const
  await using streams = new KafkaStreams(builder.build(), options)
  void streams.run()
  const { signal } = new AbortController()
  const windows = 12_000
  await kafka.producer().sendBatch(
    'clicks',
    Array.from({ length: windows + 1 }, (_, timestamp) => ({ partition: 0, value: '1', timestamp })),
  )
  await streams.caughtUp(signal, 'records')
  const jump = { partition: 1, value: '1', timestamp: windows }
  await kafka.producer().sendBatch('clicks', [jump, jump])
  await streams.caughtUp(signal, 'watermarks')
  expect(emitted).toBe(windows)
  const markers = async (): Promise<number> =>
    (await kafka.admin().offsets.list(['counts'], 'end'))[0]!.offset - windows
  await expect.poll(markers).toBeGreaterThan(1)
}, 60_000)

it('gives silent partitions a whole timeout to resume, and never moves them past an active one', () => {
  const idleness = new Idleness(1000)
  const silent = { time: 5, quietMs: 1_000_000 }
  expect(idleness.update([silent, { time: 900, quietMs: 0 }], 0)).toBe(-1)
  expect(idleness.update([silent, { time: 950, quietMs: 0 }], 1000)).toBe(900)
  expect(idleness.update([silent, { time: 950, quietMs: 0 }, { time: 70, quietMs: 0 }], 2000)).toBe(70)
})

it('does not let two topics wait for each other', () => {
  const builder = new StreamsBuilder()
  const [a, b] = [builder.stream('a'), builder.stream('b')]
  a.join(b.toTable({ store: 'b', historyRetentionMs: 1 }), () => 1)
  b.join(a.toTable({ store: 'a', historyRetentionMs: 1 }), () => 1)
  const lineage = new Lineage(builder.build(), 'app')
  expect([lineage.tablesOf('a'), lineage.tablesOf('b')]).toEqual([['b'], []])
})
