import { Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'
import type { TopologyReport } from './reports.ts'

const text = { key: string(), value: string() }
const waitOptions = { timeout: 40_000 }

test('reads topics by a pattern, chooses topics and partitions, and reports its steps', async () => {
  await using server = await startKafka({ topics: ['shop-eu', 'my-shop-eu'] })
  await using kafka = new Kafka({ brokers: server.brokers, metadataMaxAgeMs: 200 })
  await kafka.admin().topics.create([{ name: 'copies-a', partitions: 3 }])
  const lines: string[] = []
  const builder = new StreamsBuilder()
  const orders = builder
    .stream(/shop-.*/, { ...text, name: 'shops' })
    .filter((key) => key === 'a', { name: 'only-a' })
    .repartition({ name: 'spread', numberOfPartitions: 2 })
  orders.print({ label: 'order', write: (line) => lines.push(line) })
  orders.to((key) => `copies-${key}`, { partitioner: (_key, _value, count) => [0, count - 1] })
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'app', reportIntervalMs: 100 })
  const running = streams.run()
  const producer = kafka.producer()
  await producer.send('my-shop-eu', { key: 'a', value: 'not read' })
  await producer.sendBatch('shop-eu', [
    { key: 'b', value: 'pen' },
    { key: 'a', value: 'book' },
  ])
  await vi.waitFor(() => expect(lines).toEqual(['[order]: a, book']), waitOptions)
  expect((await kafka.engine.topics(['app-spread-repartition']))[0]!.partitions).toHaveLength(2)

  const reports = kafka.consumer({ topics: [topic('app-topology-reports', text)], autoOffsetReset: 'latest' })
  for await (const { value } of reports) {
    const { steps, tasks } = JSON.parse(value!) as TopologyReport
    expect(tasks.toSorted()).toEqual(['0_0', '1_0', '1_1'])
    expect(steps.slice(0, 3)).toMatchObject([
      { name: 'shops', type: 'source', topics: ['shop-eu'], records: 2, lag: 0 },
      { name: 'only-a', parents: ['shops'], records: 2 },
      { name: 'spread-repartition-filter', records: 1 },
    ])
    break
  }

  await producer.send('shop-us', { key: 'a', value: 'lamp' })
  await vi.waitFor(() => expect(lines).toEqual(['[order]: a, book', '[order]: a, lamp']), waitOptions)
  await streams.close()
  await running
  // Each record is followed by its transaction's marker.
  expect((await kafka.admin().offsets.list('copies-a', 'end')).map(({ offset }) => offset)).toEqual([4, 0, 4])
})

test('begins where the source says, if there is no committed offset', async () => {
  await using server = await startKafka({ topics: ['events'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.producer().sendBatch('events', [{ value: 'old', timestamp: Date.now() - 7_200_000 }, { value: 'new' }])
  const values: unknown[] = []
  const start = (applicationId: string, offsetResetPolicy: 'none' | { byDurationMs: number }): KafkaStreams => {
    const builder = new StreamsBuilder()
    builder.stream(topic('events', text), { offsetResetPolicy }).forEach((_key, value) => values.push(value))
    return new KafkaStreams(builder.build(), { kafka, applicationId })
  }
  await using strict = start('strict', 'none')
  await expect(strict.run()).rejects.toThrow('partition 0 of "events" has no committed offset')
  await using recent = start('recent', { byDurationMs: 3_600_000 })
  void recent.run()
  await vi.waitFor(() => expect(values).toEqual(['new']), waitOptions)
})

test('reports the lag of a source as stale while its topic cannot be fetched', async () => {
  await using server = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: server.brokers, clientId: 'app' })
  const builder = new StreamsBuilder()
  builder.stream(topic('orders', text)).print({ write: () => {} })
  await using streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'app', reportIntervalMs: 100 })
  const running = streams.run()
  const awaitReport = (isLagStale: boolean): Promise<void> =>
    vi.waitFor(async () => {
      const reports = await server.waitForRecords(topic('app-topology-reports', text))
      const { tasks, steps } = JSON.parse(reports.at(-1)!.value!) as TopologyReport
      expect(tasks).not.toEqual([])
      expect(steps[0]).toMatchObject({ lag: 0, isLagStale })
    }, waitOptions)
  await awaitReport(false)
  const fault = server.faults.loseResponse('Fetch', { clientId: 'app', times: Infinity })
  await awaitReport(true)
  fault.cancel()
  await awaitReport(false)
  await streams.close()
  await running
})
