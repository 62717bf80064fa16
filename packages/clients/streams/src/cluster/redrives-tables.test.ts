import type { Kafka } from '@ottla/client'
import { describe, expect, it } from 'vitest'
import { type KStream, type StreamsBuilder, StreamsError, TimeWindows, untilWindowCloses } from '../index.ts'
import { orders, prices, setUp } from './cluster.test-support.ts'

const PARKING = {
  commitIntervalMs: 100,
  processingExceptionHandler: 'continue',
  errorsDeadLetterQueueTopicName: 'failed',
} as const
const WAIT = { timeout: 8000 }
const REFUSAL = expect.stringContaining('`ottla streams rebuild app`') as string

/** Fails for the value 2, once. */
function flaky(): (value: number | null) => number | null {
  let hasFailed = false
  return (value) => {
    if (value !== 2 || hasFailed) return value
    hasFailed = true
    throw new Error('the service is down')
  }
}

async function waitingReasons(kafka: Kafka): Promise<unknown[]> {
  const reasons = []
  for await (const { reason, isRedriven } of kafka.admin().deadLetters.read('failed')) {
    if (!isRedriven) reasons.push(reason)
  }
  return reasons
}

async function redriveOne(kafka: Kafka): Promise<void> {
  await expect.poll(() => waitingReasons(kafka), WAIT).toHaveLength(1)
  expect(await kafka.admin().deadLetters.redrive('failed')).toMatchObject({ redriven: 1 })
}

type Build = (builder: StreamsBuilder) => KStream<string, number | null>

describe('a redrive', () => {
  const updates: Record<string, Build> = {
    'a step of a table': (builder) => builder.table(prices).mapValues(flaky()).toStream(),
    'the stream of a table': (builder) => builder.table(prices).toStream().repartition().mapValues(flaky()),
    'a step before toTable': (builder) => builder.stream(prices).mapValues(flaky()).repartition().toTable().toStream(),
    'the stream of an aggregate': (builder) =>
      builder.stream(prices).groupByKey().count({ caching: false }).toStream().mapValues(flaky()),
  }
  it.for(Object.keys(updates))('does not apply an old update that failed in %s', async (name) => {
    const { kafka, producer, builder, start } = await setUp(1)
    const output: unknown[] = []
    updates[name]!(builder).forEach((_key, value) => output.push(value))
    await producer.sendBatch(
      prices,
      [1, 2, 3].map((value) => ({ key: 'a', value })),
    )
    await start(PARKING).caughtUp()
    await redriveOne(kafka)
    await expect.poll(() => waitingReasons(kafka), WAIT).toEqual([REFUSAL])
    expect(output).toEqual([1, 3])
  })

  const results: Record<string, Build> = {
    'the input of an aggregate before toTable': (builder) =>
      builder
        .stream(prices)
        .mapValues(flaky())
        .groupByKey()
        .reduce((_last, value) => value)
        .toStream()
        .toTable()
        .toStream(),
    'the final result of a window': (builder) =>
      builder
        .stream(prices)
        .groupByKey()
        .windowedBy(new TimeWindows({ sizeMs: 10, graceMs: 0 }))
        .reduce((_last, value) => value)
        .suppress(untilWindowCloses())
        .toStream(({ key }) => key)
        .mapValues(flaky()),
  }
  it.for(Object.keys(results))('applies %s', async (name) => {
    const { kafka, producer, builder, start } = await setUp(1)
    const output: unknown[] = []
    results[name]!(builder).forEach((_key, value) => output.push(value))
    const begin = Date.now() - 60_000
    await producer.sendBatch(
      prices,
      [2, 3].map((value) => ({ key: 'a', value, timestamp: begin + value * 100 })),
    )
    await start(PARKING).caughtUp()
    await redriveOne(kafka)
    await expect.poll(() => output, WAIT).toContain(2)
  })

  it.for([
    ['table', 'changed'],
    ['table', 'deleted'],
    ['table', 'unchanged'],
    ['global table', 'changed'],
    ['versioned table', 'changed'],
  ] as const)('joins no newer value of a %s whose row is %s', async ([kind, row]) => {
    const { kafka, producer, builder, start } = await setUp(1)
    const output: unknown[] = []
    const parsed = builder.stream(orders).mapValues(flaky())
    const priceOf = (_order: number, price: number | null): number | null => price
    const options = kind === 'versioned table' ? { store: 'versions', historyRetentionMs: 600_000 } : {}
    const joined =
      kind === 'global table'
        ? parsed.leftJoin(builder.globalTable(prices), (key) => key, priceOf)
        : parsed.leftJoin(builder.table(prices, options), priceOf)
    joined.forEach((_key, price) => output.push(price))
    const timestamp = Date.now() - 60_000
    await producer.send(prices, { key: 'a', value: 10, timestamp })
    await producer.send(orders, { key: 'a', value: 2, timestamp: timestamp + 1 })
    if (row !== 'unchanged') {
      await producer.send(prices, { key: 'a', value: row === 'changed' ? 99 : null, timestamp: timestamp + 2 })
    }
    // With stream time, a table keeps no replaced values, as if they had expired.
    await start({ ...PARKING, watermarks: false }).caughtUp()
    await redriveOne(kafka)
    const isKnown = row === 'unchanged' || kind === 'versioned table'
    await expect
      .poll(async () => [output, await waitingReasons(kafka)], WAIT)
      .toEqual(isKnown ? [[10], []] : [[], [REFUSAL]])
  })

  it('joins the value of its time after a restart, or stays a dead letter', async () => {
    const { kafka, producer, builder, start } = await setUp()
    const output: unknown[] = []
    builder
      .stream(orders)
      .mapValues(flaky())
      .join(builder.table(prices), (_order, price) => price)
      .forEach((_key, price) => output.push(price))
    const timestamp = Date.now() - 60_000
    await producer.send(prices, { key: 'a', value: 10, timestamp })
    await producer.send(orders, { key: 'a', value: 2, timestamp: timestamp + 1 })
    await producer.send(prices, { key: 'a', value: 99, timestamp: timestamp + 2 })
    const first = start(PARKING)
    await first.caughtUp()
    await first.streams.close()
    await start(PARKING).caughtUp()
    await redriveOne(kafka)
    // It depends on whether the replaced value had expired before the restart.
    await expect.poll(async () => [...output, ...(await waitingReasons(kafka))], WAIT).toBeOneOf([[10], [REFUSAL]])
  })

  it('stays a dead letter if the history of a table is lost, which otherwise stops the application', async () => {
    const { kafka, producer, builder, start } = await setUp(1)
    builder
      .stream(orders)
      .mapValues(flaky())
      .forEach(() => {
        throw new StreamsError('TABLE_HISTORY_LOST', 'the value is lost')
      })
    await producer.send(orders, { key: 'a', value: 2 })
    await start(PARKING).caughtUp()
    await redriveOne(kafka)
    await expect.poll(() => waitingReasons(kafka), WAIT).toEqual([expect.stringContaining('the value is lost')])
  })
})
