import { json, Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { KafkaStreams, StreamsBuilder, TimeWindows } from '../index.ts'

const clicks = topic('clicks', { key: string(), value: string() })
const totals = topic('totals', { key: string(), value: json<number>() })
const WEEKEND_MS = 2 * 24 * 3_600_000

test('each window has one final result, also after a restart and after a long pause', async () => {
  await using server = await startKafka({ topics: ['clicks', 'totals'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const builder = new StreamsBuilder()
  builder
    .stream(clicks)
    .groupByKey()
    .windowedBy(new TimeWindows({ sizeMs: 10 }))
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
