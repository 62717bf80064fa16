import { randomBytes } from 'node:crypto'
import { bytes, json, type Kafka, NonRetriableError, string } from '@ottla/client'
import { executeRebuild, ManifestStore, planRebuild, subjectOf } from '@ottla/platform'
import { expect, it } from 'vitest'
import { JoinWindows, keyValueStore, StreamsBuilder, TimeWindows } from '../index.ts'
import { orders, prices, range, setUp, WAIT } from './cluster.test-support.ts'
import { KafkaStreams } from './kafka-streams.ts'

const PARKING = {
  processingGuarantee: 'exactly_once_v2',
  processingExceptionHandler: 'continue',
  errorsDeadLetterQueueTopicName: 'failed',
} as const

const waiting = async (kafka: Kafka): Promise<number> =>
  (await kafka.admin().deadLetters.summarize('failed')).reduce((sum, { waiting }) => sum + waiting, 0)

/** A service that is down until `isUp` is set. */
function outage() {
  const service = {
    isUp: false,
    call: <T>(result: T): T => {
      if (!service.isUp) throw new Error('the service is down')
      return result
    },
  }
  return service
}

it('retries a processor, and keeps only the state and output of its successful attempt', async () => {
  const { kafka, producer, builder, start } = await setUp(1)
  const store = keyValueStore('sums', { key: string(), value: json<number>() })
  const attempts: unknown[] = []
  const output: unknown[] = []
  builder
    .stream(orders)
    .processValues<number>(
      (context) =>
        async ({ key, value }) => {
          const sums = context.getStateStore(store)
          sums.put(key, (sums.get(key) ?? 0) + value!)
          context.forward({ key, value: sums.get(key)! })
          attempts.push(value)
          if (value === 20) throw new NonRetriableError('invalid')
          if (value === 300 || attempts.length < 3) throw new Error('busy')
        },
      { stores: [store] },
    )
    .forEach((_key, sum) => output.push(sum))
  await producer.sendBatch(
    orders,
    [1, 20, 300, 4000].map((value) => ({ key: 'a', value })),
  )
  await start({ ...PARKING, retry: { attempts: 3, backoffMs: 1 } }).caughtUp()
  expect(attempts).toEqual([1, 1, 1, 20, 300, 300, 300, 4000])
  expect(output).toEqual([1, 4001])
  await expect.poll(() => waiting(kafka)).toBe(2)
})

it('redrives each record once to the step that failed, and to no other reader', async () => {
  const { kafka, producer, builder, start } = await setUp()
  const service = outage()
  const all = builder.stream(orders)
  all.groupByKey().count({ store: 'seen' })
  // This fails beside another branch, and the next step fails behind a repartition topic.
  all
    .mapValues((value) => ({ value, at: new Date(5) }))
    .mapValues(({ value, at }) => (value! % 2 === 0 ? service.call(at.getTime()) : 5))
    .groupBy(() => 'all')
    .aggregate(
      () => 0,
      (_key, value, sum) => service.call(sum + value),
      { store: 'sums' },
    )
  await producer.sendBatch(
    orders,
    range(12).map((value) => ({ key: `k${value % 6}`, value })),
  )
  const first = start(PARKING)
  await first.caughtUp()
  await expect.poll(() => waiting(kafka)).toBe(12)
  // While the service is still down, they fail again.
  expect(await kafka.admin().deadLetters.redrive('failed')).toMatchObject({ redriven: 12, targets: [{ group: 'app' }] })
  await expect.poll(() => waiting(kafka), WAIT).toBe(12)
  await first.streams.close()

  service.isUp = true
  await kafka.admin().deadLetters.redrive('failed')
  const second = start(PARKING)
  await expect.poll(() => second.streams.store('sums').get('all'), WAIT).toBe(60)
  await second.streams.close()

  const { streams } = start(PARKING)
  await producer.send(orders, { key: 'k0', value: 1 })
  await expect.poll(() => streams.store('sums').get('all'), WAIT).toBe(65)
  await new Promise((resolve) => setTimeout(resolve, 1500))
  expect(streams.store('sums').get('all')).toBe(65)
  expect(Array.from(streams.store<string, number>('seen').all(), ({ value }) => value).sort((a, b) => a - b)).toEqual([
    2, 2, 2, 2, 2, 3,
  ])
  expect((await kafka.admin().offsets.list('orders', 'end')).reduce((sum, { offset }) => sum + offset, 0)).toBe(13)
}, 60_000)

it('repeats only the window or the match that failed', async () => {
  const { kafka, producer, builder, start } = await setUp(1)
  const service = outage()
  const [counts, matches] = [new Map<number, unknown>(), [] as unknown[]]
  const all = builder.stream(orders)
  let calls = 0
  all
    .groupByKey()
    .windowedBy(new TimeWindows({ sizeMs: 20, advanceMs: 10 }))
    .aggregate(
      () => 0,
      (_key, _value, count) => (calls++ === 0 ? service.call(count + 1) : count + 1),
    )
    .toStream()
    .forEach(({ window }, count) => counts.set(window.start, count))
  all
    .join(
      builder.stream(prices),
      (_order, price) => (price === 1 ? service.call(price) : price),
      new JoinWindows({ beforeMs: 1000 }),
    )
    .forEach((_key, price) => matches.push(price))
  const timestamp = Date.now()
  await producer.sendBatch(
    prices,
    [1, 2].map((value) => ({ key: 'a', value, timestamp: timestamp - 1 })),
  )
  await producer.send(orders, { key: 'a', value: 0, timestamp })
  await start(PARKING).caughtUp()
  await expect.poll(() => waiting(kafka)).toBe(2)
  service.isUp = true
  await kafka.admin().deadLetters.redrive('failed')
  await expect
    .poll(() => [[...counts.values()], matches], WAIT)
    .toEqual([
      [1, 1],
      [2, 1],
    ])
})

it('keeps the dead letters that it cannot resume', async () => {
  const { kafka, producer } = await setUp(1)
  const start = (hasFilter: boolean): KafkaStreams => {
    const builder = new StreamsBuilder()
    const all = builder.stream(orders)
    ;(hasFilter ? all.filter(() => true) : all).flatMapValues(() => [1, new URL('a:b')]).forEach(outage().call)
    const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'app', ...PARKING })
    void streams.run()
    return streams
  }
  await producer.send(orders, { key: 'a', value: 1 })
  const first = start(false)
  await expect.poll(() => waiting(kafka).catch(() => 0), WAIT).toBe(2)
  await first.close()
  start(true)
  const { deadLetters } = kafka.admin()
  expect(await deadLetters.redrive('failed')).toMatchObject({
    redriven: 1,
    skipped: [{ records: 1, reason: expect.stringContaining('not plain data') as string }],
  })
  await expect.poll(() => waiting(kafka), WAIT).toBe(2)
  const reasons = []
  for await (const { reason } of deadLetters.read('failed')) reasons.push(reason)
  expect(reasons.at(-1)).toContain('no longer exists')
})

it.for(['at_least_once', 'exactly_once_v2'] as const)(
  'parks and redrives a large record, with %s',
  async (processingGuarantee) => {
    const { kafka, producer, builder, start } = await setUp(1)
    await kafka.admin().topics.create({ name: 'scans', partitions: 1, configs: { 'max.message.bytes': '2100000' } })
    const service = outage()
    const sizes: number[] = []
    const scans = builder.stream('scans', { value: bytes() }).skipTombstones()
    // Beside another branch, the letter holds the step's input too, so it exceeds the limit of the input topic.
    scans.mapValues(() => 1).to(prices)
    scans.forEach((_key, scan) => scan.length > 1 && sizes.push(service.call(scan.length)))
    await producer.sendBatch('scans', [
      { value: 'small' },
      { value: randomBytes(2_000_000) },
      ...range(20_000).map(() => ({ value: '.' })),
    ])
    const { error } = start({ ...PARKING, processingGuarantee })
    await Promise.race([
      expect.poll(() => waiting(kafka).catch(() => 0), WAIT).toBe(2),
      error.then((cause) => expect.fail(String(cause))),
    ])
    service.isUp = true
    await kafka.admin().deadLetters.redrive('failed')
    await expect.poll(() => sizes.toSorted((a, b) => a - b), WAIT).toEqual([5, 2_000_000])
  },
)

it('parks a redriven record again if it has missed its window, even with graceMs', async () => {
  const { kafka, producer, builder, start } = await setUp(1)
  const service = outage()
  builder
    .stream(orders)
    .mapValues((value) => (value === 0 ? service.call(value) : value))
    .groupBy(() => 'all')
    .windowedBy(new TimeWindows({ sizeMs: 10, graceMs: 10 }))
    .count()
  const begin = Date.now() - 60_000
  await producer.sendBatch(
    orders,
    [0, 500].map((value) => ({ key: 'a', value, timestamp: begin + value })),
  )
  await start(PARKING).caughtUp()
  await expect.poll(() => waiting(kafka)).toBe(1)
  service.isUp = true
  const { deadLetters } = kafka.admin()
  for (const redriven of [0, 1]) {
    await deadLetters.redrive('failed')
    await expect.poll(() => waiting(kafka), { timeout: 8000 }).toBe(1)
    expect(await deadLetters.summarize('failed')).toMatchObject([{ waiting: 1, redriven }, { redriven: 1 }])
  }
  const reasons = []
  for await (const { reason } of deadLetters.read('failed')) reasons.push(reason)
  expect(reasons.at(-1)).toContain('500 ms late')
})

it.for([
  ['all input', { to: 'start' }, 0],
  ['the last record', { offset: 2 }, 1],
] as const)('does not redrive what a rebuild from %s has replayed', async ([, from, left]) => {
  const { kafka, producer, builder, start } = await setUp(1)
  const service = outage()
  builder
    .stream(orders)
    .mapValues((value) => (value === 10 ? value : service.call(value)))
    .groupBy(() => 'all')
    .reduce((sum, value) => sum + value, { store: 'sums' })
  await producer.sendBatch(
    orders,
    [1, 10, 100].map((value) => ({ key: 'a', value })),
  )
  const first = start(PARKING)
  await first.caughtUp()
  await first.streams.close()
  service.isUp = true
  const { manifest } = await new ManifestStore(kafka, 'app').read()
  const plan = await planRebuild(kafka, subjectOf('app', manifest!), { from, clearsOutputs: false })
  await executeRebuild(kafka, plan, async () => {})
  const { streams, caughtUp } = start(PARKING)
  await caughtUp()
  expect(await waiting(kafka)).toBe(left)
  expect(await kafka.admin().deadLetters.redrive('failed')).toMatchObject({ redriven: left })
  await expect.poll(() => streams.store('sums').get('all'), WAIT).toBe(left === 0 ? 111 : 101)
})
