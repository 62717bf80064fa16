import { silentLogger, sleep } from '@ottla/base'
import { KafkaError, type PartitionOffset } from '@ottla/client'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { RecordQueue } from '../cluster/record-queue.ts'
import { StreamsBuilder } from '../index.ts'
import { Lineage } from './lineage.ts'
import { type Progress, partitionKey } from './progress.ts'
import { WatermarkTracker } from './watermark-tracker.ts'

const IDLE_TIMEOUT_MS = 1000

/** Two source partitions at the event times 100 and 900 feed a repartition topic. All are processed up to offset 10. */
function setUp() {
  const builder = new StreamsBuilder()
  builder
    .stream('clicks')
    .groupBy(() => 'all')
    .count()
  const lineage = new Lineage(builder.build(), 'app')
  const input = (topic: string, partition: number, eventTime: number) =>
    Object.assign(new RecordQueue(topic, partition), { eventTime, committed: 10, end: 10 })
  const all = [input('clicks', 0, 100), input('clicks', 1, 900), input(lineage.topics[1]!, 0, 0)] as const
  const inputs = new Map(all.map((queue) => [partitionKey(queue), queue]))
  const cluster = { isDown: false, latencyMs: 0, writerIds: '', isInterleaved: false, untilWritten: async () => {} }
  const progress: Progress = {
    lineage,
    writers: {
      has: () => cluster.writerIds !== '',
      idsOf: () => cluster.writerIds,
      isInterleaved: async () => cluster.isInterleaved,
      delayMs: () => 50,
      isTransactional: () => false,
      untilWritten: () => cluster.untilWritten(),
    },
    commits: async () => (partition) => {
      const { committed, eventTime } = inputs.get(partitionKey(partition))!
      return { offset: committed, watermark: eventTime, time: eventTime }
    },
    async endOffsets(topics) {
      if (cluster.latencyMs > 0) await sleep(clock, cluster.latencyMs)
      if (cluster.isDown) throw new KafkaError('REQUEST_TIMED_OUT', 'no broker responds')
      return all
        .filter(({ topic }) => topics.includes(topic))
        .map(({ topic, partition, end }) => ({ topic, partition, offset: end }) as PartitionOffset)
    },
  }
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  const tracker = new WatermarkTracker({ clock, logger: silentLogger }, progress, inputs, IDLE_TIMEOUT_MS)
  const polls = { count: 0 }
  let running: Promise<void> | undefined
  const pass = async (timeouts: number): Promise<void> => {
    running ??= tracker.run(new AbortController().signal, () => {
      polls.count++
    })
    await Promise.race([running, clock.runFor(timeouts * IDLE_TIMEOUT_MS)])
  }
  return { slow: all[0], repartitioned: all[2], cluster, pass, polls, tracker }
}

it('advances an idle partition to its peers after the timeout, from its end offset on', async () => {
  const { slow, repartitioned, pass } = setUp()
  await pass(0.8)
  expect(slow.watermarks.take(10)).toBeUndefined()
  await pass(0.8)
  expect([slow.watermarks.take(9), slow.watermarks.take(10)]).toEqual([undefined, 900])
  expect([slow.ceilings.take(0), repartitioned.ceilings.take(0)]).toEqual([Infinity, undefined])
  expect(repartitioned.idlePeriod).toBeGreaterThan(1)
})

it.for<[string, (context: ReturnType<typeof setUp>, round: number) => unknown]>([
  ['it has a backlog', ({ slow }) => (slow.end = 11)],
  ['it receives records', ({ slow }) => (slow.committed = ++slow.end)],
  ['outages interrupt its silence', ({ cluster }, round) => (cluster.isDown = round % 2 === 1)],
  [
    'its writer has a backlog',
    ({ cluster }) => Object.assign(cluster, { writerIds: 'a', untilWritten: () => new Promise(() => {}) }),
  ],
])('never treats a partition as idle while %s', async ([, disturb]) => {
  const context = setUp()
  for (let round = 0; round < 5; round++) {
    disturb(context, round)
    await context.pass(0.6)
  }
  expect(context.slow.watermarks.take(Infinity)).toBeUndefined()
  expect([context.slow.idlePeriod, context.repartitioned.idlePeriod]).toEqual([null, null])
})

it('does not count an outage that retries have bridged as idle time', async () => {
  const { slow, cluster, pass } = setUp()
  await pass(0.1)
  cluster.latencyMs = 20 * IDLE_TIMEOUT_MS
  await pass(1)
  cluster.latencyMs = 0
  await pass(19.5)
  expect(slow.watermarks.take(10)).toBeUndefined()
  await pass(1)
  expect(slow.watermarks.take(10)).toBe(900)
})

it('detects idleness even if every request is slow', async () => {
  const { slow, cluster, pass } = setUp()
  cluster.latencyMs = 2 * IDLE_TIMEOUT_MS
  await pass(20)
  expect(slow.watermarks.take(10)).toBe(900)
})

it('gives a repartition topic the slowest upstream watermark once its backlog is read', async () => {
  const { repartitioned, pass } = setUp()
  repartitioned.end = 20
  await pass(2)
  const { watermarks, idlePeriod } = repartitioned
  expect([watermarks.take(19), watermarks.take(20), idlePeriod]).toEqual([undefined, 100, null])
})

it.for([
  ['a writer that keeps the order', { writerIds: 'a' }, Infinity],
  ['a writer that interleaves', { writerIds: 'a', isInterleaved: true }, 850],
  ['a former writer that interleaved', { isInterleaved: true }, 850],
] as const)('derives the ceiling behind %s', async ([, writers, ceiling]) => {
  const { slow, cluster, pass } = setUp()
  Object.assign(cluster, writers)
  await pass(2)
  expect([slow.ceilings.take(9), slow.ceilings.take(10)]).toEqual([undefined, ceiling])
})

it('derives no ceiling from end offsets that may include the backlog of a new writer', async () => {
  const { slow, cluster, pass } = setUp()
  cluster.writerIds = 'a'
  cluster.untilWritten = async () => void (cluster.writerIds += ',new')
  await pass(2)
  expect(slow.ceilings.take(Infinity)).toBeUndefined()
})

it('polls rarely after a long silence, but immediately when its thread becomes active', async () => {
  const { slow, repartitioned, pass, polls, tracker } = setUp()
  await pass(60)
  polls.count = 0
  await pass(20)
  expect(polls.count).toBe(4)
  slow.eventTime = 200
  tracker.markActive()
  await pass(0.01)
  expect(repartitioned.watermarks.take(10)).toBe(200)
})

it('returns to the full rate when it finds that another member has made progress', async () => {
  const { slow, repartitioned, pass } = setUp()
  await pass(60)
  slow.eventTime = 200
  await pass(5)
  for (const time of [300, 400]) {
    slow.eventTime = time
    await pass(0.5)
    expect(repartitioned.watermarks.take(10)).toBe(time)
  }
})
