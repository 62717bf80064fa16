import { Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test } from 'vitest'
import { KafkaStreams, keyValueStore, long, type Processor, StreamsBuilder } from './index.ts'
import { TopologyTestDriver } from './testing.ts'

const clicks = topic('clicks', { key: string(), value: string() })
const totals = topic('totals', { key: string(), value: long() })
const counts = keyValueStore('counts', { key: string(), value: long() })

test('an async processor handles one record at a time', async () => {
  const open: string[] = []
  const builder = new StreamsBuilder()
  const count: Processor<string, string, string, number> = (context) => {
    const all = context.getStateStore(counts)
    return async ({ key }) => {
      open.push(key)
      const total = (all.get('all') ?? 0) + 1
      await new Promise((resolve) => setImmediate(resolve))
      all.put('all', total)
      context.forward({ key, value: total })
      expect(open).toEqual([key])
      open.pop()
    }
  }
  builder
    .stream(clicks)
    .skipTombstones()
    .process(count, { stores: [counts], key: string(), value: long() })
    .to(totals)
  const driver = new TopologyTestDriver(builder.build())
  const input = driver.createInputTopic(clicks)
  await Promise.all(['a', 'b', 'c'].map((key) => input.pipeInput(key, 'x')))
  expect(await driver.createOutputTopic(totals).readKeyValuesToList()).toEqual([
    ['a', 1],
    ['b', 2],
    ['c', 3],
  ])
})

test('says what is wrong with a processor', async () => {
  const use = (processor: Processor<string, string, string, string>): TopologyTestDriver => {
    const builder = new StreamsBuilder()
    builder.stream(clicks).skipTombstones().processValues(processor, { name: 'mine' })
    return new TopologyTestDriver(builder.build())
  }
  const withoutStore = use((context) => () => void context.getStateStore('counts'))
  await expect(withoutStore.createInputTopic(clicks).pipeInput('a', 'x')).rejects.toThrow(
    'the processor cannot use store "counts": add it to the option `stores`',
  )
  const withKey = use((context) => (record) => context.forward({ ...record, key: 'b' }))
  await expect(withKey.createInputTopic(clicks).pipeInput('a', 'x')).rejects.toThrow('use `process`')
  const withTimer = use((context) => {
    context.schedule(10, 'WALL_CLOCK_TIME', () => Promise.reject(new Error('no time')))
    return () => {}
  })
  await expect(withTimer.advanceWallClockTime(10)).rejects.toThrow('"mine" failed in a timer: no time')
})

test('timers run without new records, and their results are part of transactions', async () => {
  await using server = await startKafka({ topics: ['clicks', 'totals'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const builder = new StreamsBuilder()
  const count: Processor<string, string, string, number> = (context) => {
    const all = context.getStateStore(counts)
    context.schedule(20, 'WALL_CLOCK_TIME', () => {
      for (const [key, value] of all.all()) context.forward({ key, value })
    })
    return ({ key }) => all.put(key, (all.get(key) ?? 0) + 1)
  }
  builder
    .stream(clicks)
    .skipTombstones()
    .process(count, { stores: [counts], key: string(), value: long() })
    .to(totals)
  const options = { kafka, applicationId: 'timers', processingGuarantee: 'exactly_once_v2' } as const
  await using streams = new KafkaStreams(builder.build(), options)
  const running = streams.run()
  await kafka.producer().sendBatch(
    clicks,
    ['a', 'a', 'a'].map((key) => ({ key, value: 'x' })),
  )
  const results = kafka.consumer({ topics: [totals], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' })
  let found = 0
  for await (const { value } of results) {
    if (value === 3) found++
    if (found === 3) break
  }
  await streams.close()
  await running
})

test('a processor starts when its store is restored, and its timers run without any record', async () => {
  await using server = await startKafka({ topics: ['clicks', 'starts-counts-changelog'] })
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka
    .producer()
    .send(topic('starts-counts-changelog', { key: string(), value: long() }), { key: 'a', value: 7 })
  const { promise: found, resolve } = Promise.withResolvers<number | null>()
  const look: Processor<string, string, string, number> = (context) => {
    const atStart = context.getStateStore(counts).get('a')
    context.schedule(1, 'WALL_CLOCK_TIME', () => resolve(atStart))
    return () => {}
  }
  const builder = new StreamsBuilder()
  builder
    .stream(clicks)
    .skipTombstones()
    .process(look, { stores: [counts] })
  await using streams = new KafkaStreams(builder.build(), {
    kafka,
    applicationId: 'starts',
    commitIntervalMs: 3_600_000,
  })
  expect(await Promise.race([found, streams.run()])).toBe(7)
})
