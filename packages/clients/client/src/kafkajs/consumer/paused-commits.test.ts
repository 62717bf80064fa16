import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { Kafka, logLevel } from '../../kafkajs.ts'
import { eventually } from '../../service.test-support.ts'

const topic = 'orders'
const GROUP = { groupId: 'g', heartbeatInterval: 50, maxWaitTimeInMs: 20 }

/** Reads three messages, pauses, seeks to offset 1, and commits offset 2 after some fetch cycles. */
async function seekAndCommit(fetchCycles: number) {
  const server = await startKafka({ topics: [{ name: topic, partitions: 1 }] })
  onTestFinished(() => server.stop())
  const kafka = new Kafka({ brokers: server.brokers, logLevel: logLevel.NOTHING })
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ value: 'a' }, { value: 'b' }, { value: 'c' }] })
  await producer.disconnect()
  const consumer = kafka.consumer(GROUP)
  onTestFinished(() => consumer.disconnect())
  const offsets: string[] = []
  const committed = new Promise((resolve) => consumer.on(consumer.events.COMMIT_OFFSETS, resolve))
  const nextFetch = () => new Promise((resolve) => consumer.on(consumer.events.FETCH_START, resolve))
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void offsets.push(message.offset) })
  await committed
  await nextFetch()
  offsets.length = 0
  consumer.pause([{ topic }])
  consumer.seek({ topic, partition: 0, offset: '1' })
  for (let cycle = 0; cycle < fetchCycles; cycle++) await nextFetch()
  await consumer.commitOffsets([{ topic, partition: 0, offset: '2' }])
  return { kafka, consumer, offsets }
}

it('keeps an explicit commit through a rebalance if the partition has been paused since a seek', async () => {
  const { kafka } = await seekAndCommit(2)
  const other = kafka.consumer(GROUP)
  onTestFinished(() => other.disconnect())
  await other.subscribe({ topic })
  await other.run({ autoCommit: false, eachMessage: async () => {} })
  const admin = kafka.admin()
  onTestFinished(() => admin.disconnect())
  expect(await admin.fetchOffsets({ groupId: 'g' })).toMatchObject([{ partitions: [{ offset: '2' }] }])
})

it.each([
  ['a commit that follows a completed seek', 2, ['2']],
  ['a seek that was still pending during the commit', 0, ['1', '2']],
])('resumes at %s', async (_, fetchCycles, expected) => {
  const { consumer, offsets } = await seekAndCommit(fetchCycles)
  consumer.resume([{ topic }])
  await eventually(() => offsets.at(-1)).toBe('2')
  expect(offsets).toEqual(expected)
})

it('does not commit at disconnect what was resolved after a handler that made no progress', async () => {
  await using server = await startKafka({ topics: [{ name: topic, partitions: 1 }] })
  const kafka = new Kafka({ brokers: server.brokers, logLevel: logLevel.NOTHING })
  const producer = kafka.producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ value: 'a' }] })
  await producer.disconnect()
  const consumer = kafka.consumer(GROUP)
  const commits: unknown[] = []
  consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => commits.push(payload))
  const batchEnded = new Promise((resolve) => consumer.on(consumer.events.END_BATCH_PROCESS, resolve))
  let resolveLater = (_offset: string): void => {}
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({
    eachBatchAutoResolve: false,
    eachBatch: async (payload) => {
      payload.resolveOffset('-1')
      payload.pause()
      resolveLater = (offset) => payload.resolveOffset(offset)
    },
  })
  await batchEnded
  await new Promise((resolve) => consumer.on(consumer.events.FETCH_START, resolve))
  resolveLater('0')
  await consumer.disconnect()
  expect(commits).toEqual([])
})
