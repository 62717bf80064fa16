/** The commits that overlap with the batches of other partitions. */
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { AssignedPartition } from '../../consumer/assigned-partition.ts'
import { CommitQueue } from '../../consumer/group/commit-queue.ts'
import { Kafka, logLevel } from '../../kafkajs.ts'

const PARTITIONS = [0, 1, 2]
const until = (condition: () => boolean) => vi.waitUntil(condition, { interval: 5, timeout: 20_000 })

let server: RunningKafka
beforeAll(async () => {
  server = await startKafka()
})
afterEach(() => void vi.restoreAllMocks())
afterAll(() => server.stop())

/** Creates a topic with `count` messages per partition, and a consumer whose group has committed offset 0. */
async function setUp(topic: string, count: number) {
  const kafka = new Kafka({ brokers: server.brokers, logLevel: logLevel.NOTHING })
  const admin = kafka.admin()
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 50, metadataMaxAge: 2000 })
  onTestFinished(async () => {
    await Promise.all([consumer.disconnect(), admin.disconnect()])
  })
  const createTopic = async (length: number): Promise<void> => {
    await admin.createTopics({ topics: [{ topic, numPartitions: PARTITIONS.length }] })
    const producer = kafka.producer()
    await producer.connect()
    const messages = PARTITIONS.flatMap((partition) => Array.from({ length }, () => ({ partition, value: 'v' })))
    await producer.send({ topic, messages })
    await producer.disconnect()
  }
  await createTopic(count)
  const partitions = PARTITIONS.map((partition) => ({ partition, offset: '0' }))
  await admin.setOffsets({ groupId: topic, topic, partitions })
  await consumer.subscribe({ topic })
  const commits: { partition: number; offset: number }[] = []
  consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => {
    for (const { partition, offset } of payload.topics[0]!.partitions) {
      commits.push({ partition: Number(partition), offset: Number(offset) })
    }
  })
  return { admin, consumer, commits, createTopic }
}

it('omits the offsets that a running batch has resolved', async () => {
  const { consumer, commits } = await setUp('running', 1)
  const started: number[] = []
  let committedMeanwhile: number[] = []
  await consumer.run({
    eachBatch: async (payload) => {
      payload.resolveOffset(payload.batch.lastOffset())
      if (started.push(payload.batch.partition) < 3) return
      await until(() => commits.length >= 2)
      committedMeanwhile = commits.map(({ partition }) => partition)
    },
  })
  await until(() => committedMeanwhile.length > 0)
  expect(committedMeanwhile).toEqual(started.slice(0, 2))
})

it('keeps the uncommitted messages within `autoCommitThreshold`', async () => {
  const { consumer, commits } = await setUp('threshold', 9)
  const uncommitted: number[] = []
  const committedOf = (partition: number) => commits.findLast((one) => one.partition === partition)?.offset ?? 0
  const committed = () => PARTITIONS.reduce((sum, partition) => sum + committedOf(partition), 0)
  await consumer.run({
    autoCommitThreshold: 7,
    eachMessage: async () => {
      // The commit of the first batch completes in the middle of the second one.
      if (uncommitted.length === 12) await until(() => committed() >= 9)
      uncommitted.push(uncommitted.length + 1 - committed())
    },
  })
  await until(() => uncommitted.length === 27)
  expect(Math.max(...uncommitted)).toBe(7)
})

it('does not overwrite a seek that precedes `stop`', async () => {
  const topic = 'rewound'
  const { admin, consumer } = await setUp(topic, 1)
  const started: number[] = []
  const stopped = Promise.withResolvers<void>()
  // Rewinds and stops while the commit of the first batch is in flight, and no batch is running.
  consumer.on(consumer.events.START_BATCH_PROCESS, ({ payload }) => void started.push(payload.partition))
  vi.spyOn(CommitQueue.prototype, 'inTurn').mockImplementationOnce(function (this: CommitQueue, work) {
    return this.inTurn((send) =>
      work((offsets) => {
        const inFlight = send(offsets)
        consumer.seek({ topic, partition: started[0]!, offset: '0' })
        stopped.resolve(consumer.stop())
        return inFlight
      }),
    )
  })
  await consumer.run({ eachMessage: async () => {} })
  await stopped.promise
  const [offsets] = await admin.fetchOffsets({ groupId: topic, topics: [topic] })
  expect(offsets!.partitions.find(({ partition }) => partition === started[0])!.offset).toBe('0')
})

// If the deletion starts a rebalance, fetching stops, and only the periodic metadata refresh discovers the new topic.
it('does not repeat a failed commit in a recreated topic', { tags: 'long' }, async () => {
  const topic = 'recreated'
  const { admin, consumer, commits, createTopic } = await setUp(topic, 5)
  vi.spyOn(CommitQueue.prototype, 'inTurn').mockImplementationOnce(function (this: CommitQueue, work) {
    return this.inTurn(() => work(() => Promise.reject(new Error('the commit failed'))))
  })
  const seek = vi.spyOn(AssignedPartition.prototype, 'seek')
  let batches = 0
  await consumer.run({
    eachBatch: async () => {
      if (++batches !== 2) return
      await admin.deleteTopics({ topics: [topic] })
      await createTopic(1)
      await until(() => seek.mock.calls.some(([start]) => start === 'earliest'))
    },
  })
  await until(() => commits.length >= PARTITIONS.length)
  expect(commits.map(({ offset }) => offset)).toEqual([1, 1, 1])
})
