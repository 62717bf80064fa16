/** Counts the client's work with 10 and with 1,000 partitions. */
import { BufferPool, silentLogger } from '@ottla/base'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { AssignedPartition } from './consumer/assigned-partition.ts'
import { Consumer } from './consumer/consumer.ts'
import { Metadata } from './engine/metadata.ts'
import { Kafka } from './index.ts'
import { type EachMessagePayload, Kafka as KafkaJs, logLevel, Partitioners } from './kafkajs.ts'
import { PartitionQueue } from './producer/partition-queue.ts'

const ROUNDS = 20
const until = (condition: () => boolean) => vi.waitUntil(condition, { interval: 1, timeout: 20_000 })

/** Starts to count the accessors through which the client examines a partition. */
function countVisits(): () => number {
  const spies = [
    vi.spyOn(PartitionQueue.prototype, 'next', 'get'),
    vi.spyOn(AssignedPartition.prototype, 'bufferedBytes', 'get'),
    vi.spyOn(AssignedPartition.prototype, 'hasRecords', 'get'),
    vi.spyOn(AssignedPartition.prototype, 'position', 'get'),
    vi.spyOn(Metadata.prototype, 'leader'),
  ]
  return () => spies.reduce((sum, spy) => sum + spy.mock.calls.length, 0)
}

afterEach(() => void vi.restoreAllMocks())

describe.each([10, 1000])('with %i partitions', (partitions) => {
  let server: RunningKafka
  let kafka: Kafka
  const onePerPartition = (value: string) =>
    Array.from({ length: partitions }, (_, partition) => ({ partition, value }))
  beforeAll(async () => {
    server = await startKafka({
      topics: [{ name: 't', partitions }],
      config: { 'socket.request.max.bytes': 10_000_000 },
    })
    kafka = new Kafka({ brokers: server.brokers, logger: silentLogger })
  })
  afterAll(async () => {
    await kafka.close()
    await server.stop()
  })

  /** Sends single records, each after the previous one has arrived. */
  async function visitsPerRecord(received: readonly unknown[]): Promise<number> {
    await using producer = kafka.producer()
    await producer.sendBatch('t', onePerPartition('first'))
    await until(() => received.length === partitions)
    const visits = countVisits()
    for (let i = 1; i <= ROUNDS; i++) {
      await producer.send('t', { key: `${i}`, value: 'next' })
      await until(() => received.length === partitions + i)
    }
    return visits() / ROUNDS
  }

  /** Resolves when the consumer has found the end of each partition. */
  async function runKafkaJs(groupId: string, onMessage: (payload: EachMessagePayload) => void) {
    const consumer = new KafkaJs({ brokers: server.brokers, logLevel: logLevel.NOTHING }).consumer({
      groupId,
      maxWaitTimeInMs: 100,
    })
    onTestFinished(() => consumer.disconnect())
    const fetched = new Promise((resolve) => consumer.on(consumer.events.FETCH, resolve))
    await consumer.subscribe({ topic: 't' })
    await consumer.run({
      eachMessage: async (payload) => onMessage(payload),
    })
    await fetched
    return consumer
  }

  it('a produce request does not visit lingering partitions', async () => {
    await using producer = kafka.producer({ lingerMs: 60_000, batchBytes: 200 })
    const lingering = producer.sendBatch('t', onePerPartition('small'))
    const sendFullBatch = () => producer.send('t', { partition: 0, value: 'x'.repeat(200) })
    await sendFullBatch()
    const visits = countVisits()
    for (let i = 0; i < ROUNDS; i++) await sendFullBatch()
    expect(visits() / ROUNDS).toBeLessThan(20)
    await producer.flush()
    expect(await lingering).toHaveLength(partitions)
  })

  it('a batch with one small record takes little of the buffer', async () => {
    await using producer = kafka.producer()
    await kafka.engine.topics(['t'])
    const take = vi.spyOn(BufferPool.prototype, 'take')
    const sent = producer.sendBatch('t', onePerPartition('small'))
    const { lentBytes } = take.mock.contexts[0] as BufferPool
    await sent
    expect(lentBytes / partitions).toBeLessThan(1024)
  })

  it('a fetch visits only the partitions that changed', async () => {
    await using consumer = kafka.consumer({ topics: ['t'], groupId: 'native' })
    const received: unknown[] = []
    void consumer.run((record) => received.push(record))
    await until(() => consumer.assignment.filter((one) => consumer.position(one) !== null).length === partitions)
    expect(await visitsPerRecord(received)).toBeLessThan(100)
  })

  it('the KafkaJS consumer fetches, pauses and resumes without visiting other partitions', async () => {
    const received: unknown[] = []
    await runKafkaJs('pausing', (payload) => {
      payload.pause()()
      received.push(payload)
    })
    const resume = vi.spyOn(Consumer.prototype, 'resume')
    expect(await visitsPerRecord(received)).toBeLessThan(100)
    expect(resume.mock.lastCall![0]).toHaveLength(1)
  })

  it('the KafkaJS consumer shares commits among partitions, and commits all of them', async () => {
    const consumer = await runKafkaJs('committing', () => {})
    const commits: number[] = []
    consumer.on(
      consumer.events.COMMIT_OFFSETS,
      ({ payload }) => void commits.push(payload.topics[0]!.partitions.length),
    )
    await using producer = kafka.producer()
    consumer.pause([{ topic: 't' }])
    await producer.sendBatch('t', onePerPartition('value'))
    consumer.resume([{ topic: 't' }])
    await until(() => commits.reduce((sum, count) => sum + count, 0) === partitions)
    expect(commits.length).toBeLessThan(250)
  })

  it('the KafkaJS consumer commits a batch before the next one of its partition', async () => {
    let received = 0
    const consumer = await runKafkaJs('ordered', () => received++)
    // Slow commits let the next batches arrive first.
    const { commit } = Consumer.prototype as { commit: (...args: unknown[]) => Promise<void> }
    vi.spyOn(Consumer.prototype, 'commit').mockImplementation(async function (this: unknown, offsets) {
      await new Promise((resolve) => setTimeout(resolve, 100))
      await commit.call(this, offsets)
    })
    vi.spyOn(Consumer.prototype, 'hasDeliverable', 'get').mockReturnValue(true)
    const uncommitted = new Set<number>()
    const early: number[] = []
    consumer.on(consumer.events.START_BATCH_PROCESS, ({ payload: { partition } }) => {
      if (uncommitted.has(partition)) early.push(partition)
      uncommitted.add(partition)
    })
    consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
      for (const { partition } of payload.topics[0]!.partitions) uncommitted.delete(Number(partition))
    })
    await using producer = kafka.producer()
    for (let i = 0; i < ROUNDS; i++) await producer.send('t', { partition: i % 2, value: 'value' })
    await until(() => received === ROUNDS)
    expect(early).toEqual([])
  })

  it('the KafkaJS partitioner examines one partition for a message without a key', () => {
    let visits = 0
    const partitionMetadata = Array.from({ length: partitions }, (_, partitionId) => ({
      partitionId,
      partitionErrorCode: 0,
      replicas: [1],
      isr: [1],
      get leader() {
        visits++
        return 1
      },
    }))
    Partitioners.DefaultPartitioner()({ topic: 't', partitionMetadata, message: { value: '' } })
    expect(visits).toBe(1)
  })

  it('batches that exceed the request size limit together go into several requests', async () => {
    await using producer = kafka.producer()
    const lostResponses = vi.spyOn(PartitionQueue.prototype, 'handleNoResponse')
    expect(await producer.sendBatch('t', onePerPartition('x'.repeat(12_000)))).toHaveLength(partitions)
    expect(lostResponses.mock.calls.length).toBe(0)
  })
})

it('keeps each partition complete and in order through pauses, seeks, a full buffer and a failover', async () => {
  const [partitions, rounds] = [60, 40]
  await using server = await startKafka({ brokers: 3, topics: [{ name: 't', partitions }] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: silentLogger })
  await using consumer = kafka.consumer({
    topics: ['t'],
    autoOffsetReset: 'earliest',
    bufferBytes: 4000,
    maxPartitionFetchBytes: 300,
  })
  const expected = Array.from({ length: partitions }, () => 0)
  let delivered = 0
  const running = consumer.run({
    concurrency: 3,
    eachRecord: (record) => {
      const { partition, offset, value } = record
      expect([offset, Number(value)]).toEqual([expected[partition], offset])
      expected[partition]!++
      if (++delivered % 37 === 0) {
        expected[partition] = Math.max(0, offset - 2)
        consumer.seek(record, expected[partition])
      } else if (delivered % 23 === 0) {
        consumer.pause([record])
        setTimeout(() => consumer.resume([record]), delivered % 10)
      }
      if (expected.every((next) => next === rounds)) consumer.stop()
    },
  })
  const producer = kafka.producer({ lingerMs: 2, batchBytes: 80 })
  const pending: Promise<unknown>[] = [running]
  for (let round = 0; round < rounds; round++) {
    pending.push(
      producer.sendBatch(
        't',
        expected.map((_, partition) => ({ partition, value: `${round}` })),
      ),
    )
    if (round % 4 === 0) await pending.at(-1)
    if (round === 17) pending.push(server.broker(kafka.engine.metadata.leader('t', 0)!.leader).kill())
  }
  await Promise.all(pending)
  expect(new Set(expected)).toEqual(new Set([rounds]))
})
