import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { type EachBatchPayload, Kafka, logLevel } from '../../kafkajs.ts'

const NEXT = { topic: 'orders', partition: 0, offset: '1' }

/** Returns while the handler of a consumer without `autoCommit` is running, with its only message resolved. */
async function enterHandler(rebalanceTimeout = 60_000) {
  const server = await startKafka({ topics: [{ name: 'orders', partitions: 1 }] })
  onTestFinished(() => server.stop())
  const kafka = new Kafka({ brokers: server.brokers, logLevel: logLevel.NOTHING })
  const producer = kafka.producer({ transactionalId: 't' })
  const consumer = kafka.consumer({ groupId: 'g', rebalanceTimeout })
  const admin = kafka.admin()
  const entered = Promise.withResolvers<EachBatchPayload>()
  const finished = Promise.withResolvers<void>()
  onTestFinished(async () => {
    finished.resolve()
    await Promise.all([producer.disconnect(), consumer.disconnect(), admin.disconnect()])
  })
  await producer.send({ topic: 'orders', messages: [{ value: 'a' }] })
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({
    autoCommit: false,
    eachBatch: (payload) => {
      payload.resolveOffset('0')
      entered.resolve(payload)
      return finished.promise
    },
  })
  return { producer, consumer, admin, payload: await entered.promise }
}

type Running = Awaited<ReturnType<typeof enterHandler>>

const COMMITS = Object.entries({
  commitOffsets: ({ consumer }: Running) => consumer.commitOffsets([NEXT]),
  commitOffsetsIfNecessary: ({ payload }: Running) => payload.commitOffsetsIfNecessary(payload.uncommittedOffsets()),
})

it.each(COMMITS)('%s clears uncommittedOffsets', async (_, commit) => {
  const running = await enterHandler()
  await commit(running)
  expect(running.payload.uncommittedOffsets()).toEqual({ topics: [] })
})

it.each(COMMITS)('%s works in a handler that `disconnect` is waiting for', async (_, commit) => {
  const running = await enterHandler()
  void running.consumer.disconnect()
  const committed = () => running.admin.fetchOffsets({ groupId: 'g', topics: ['orders'] })
  expect(await committed()).toMatchObject([{ partitions: [{ offset: '-1' }] }])
  await commit(running)
  expect(await committed()).toMatchObject([{ partitions: [{ offset: '1' }] }])
})

it('clears uncommittedOffsets only when a transaction commits them for the same group', async () => {
  const { producer, payload } = await enterHandler()
  const remainingAfter = async (end: 'commit' | 'abort', consumerGroupId: string): Promise<number> => {
    const transaction = await producer.transaction()
    await transaction.sendOffsets({ consumerGroupId, ...payload.uncommittedOffsets() })
    await transaction[end]()
    return payload.uncommittedOffsets().topics.length
  }
  expect(await remainingAfter('abort', 'g')).toBe(1)
  expect(await remainingAfter('commit', 'other')).toBe(1)
  expect(await remainingAfter('commit', 'g')).toBe(0)
})

it('rejects the commit of a handler that has outlived a restart', async () => {
  const { consumer, payload } = await enterHandler(1000)
  const offsets = payload.uncommittedOffsets()
  await consumer.stop()
  await consumer.run({ eachMessage: async () => {} })
  await expect(payload.commitOffsetsIfNecessary(offsets)).rejects.toThrow('the consumer has stopped')
})
