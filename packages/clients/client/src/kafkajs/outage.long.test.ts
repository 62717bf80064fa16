/** Outages in a cluster of three brokers. `interop/clients/kafkajs-behavior` compares the errors with KafkaJS. */
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { Kafka, type KafkaConfig, logLevel } from '../kafkajs.ts'

const WAIT = { timeout: 60_000, interval: 20 }
const BROKER_IDS = [1, 2, 3]
const BATCH = 60

async function startShop(config: Partial<KafkaConfig>, replicationFactor = 3) {
  const server = await startKafka({ brokers: 3, topics: [{ name: 'orders', partitions: 12, replicationFactor }] })
  onTestFinished(() => server.stop())
  const base = { brokers: server.brokers, logLevel: logLevel.NOTHING }
  const producer = new Kafka({ ...base, retry: { retries: 100 } }).producer({ idempotent: true })
  await producer.connect()
  const kafka = new Kafka({ ...base, clientId: 'billing', ...config })
  const consumer = kafka.consumer({
    groupId: 'billing',
    maxWaitTimeInMs: 100,
    // A restarted consumer must not wait for the session of its former self.
    sessionTimeout: 600_000,
    rebalanceTimeout: 600_000,
    heartbeatInterval: 500,
  })
  onTestFinished(async () => {
    await Promise.all([producer.disconnect(), consumer.disconnect()])
  })
  const crashes: boolean[] = []
  consumer.on(consumer.events.CRASH, ({ payload }) => crashes.push(payload.restart))
  const received = new Set<string>()
  await consumer.subscribe({ topic: 'orders', fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void received.add(String(message.key)) })
  let sent = 0
  const roundTrip = async (): Promise<void> => {
    const messages = Array.from({ length: BATCH }, () => ({ key: String(sent++), value: '' }))
    await producer.send({ topic: 'orders', messages })
    await expect.poll(() => received.size, WAIT).toBe(sent)
  }
  await roundTrip()
  return { server, kafka, crashes, roundTrip }
}

it('does not crash during a rolling restart', async () => {
  const { server, crashes, roundTrip } = await startShop({})
  for (const id of BROKER_IDS) {
    await server.broker(id).stop()
    await roundTrip()
    await server.broker(id).start()
  }
  expect(crashes).toEqual([])
})

it('crashes while all brokers are down, and then resumes without losing a message', async () => {
  const { server, crashes, roundTrip } = await startShop({ retry: { retries: 1 } })
  await Promise.all(BROKER_IDS.map((id) => server.broker(id).kill()))
  await expect.poll(() => crashes.slice(0, 3), WAIT).toEqual([true, true, true])
  await Promise.all(BROKER_IDS.map((id) => server.broker(id).start()))
  await roundTrip()
})

it('crashes while any one leader or the coordinator is unreachable, and then resumes', async () => {
  const { server, crashes, roundTrip } = await startShop({ retry: { retries: 1 }, requestTimeout: 1000 })
  for (const id of BROKER_IDS) {
    const before = crashes.length
    const cut = server.network.cut({ clientId: 'billing' }, id)
    await expect.poll(() => crashes.length, WAIT).toBeGreaterThan(before)
    cut.heal()
    await roundTrip()
  }
})

it('rejects sends to partitions without a leader after `retries`', async () => {
  const { server, kafka } = await startShop({ retry: { retries: 2 }, requestTimeout: 600_000 }, 1)
  await server.broker(3).stop()
  const producer = kafka.producer()
  await producer.connect()
  onTestFinished(() => producer.disconnect())
  const messages = Array.from({ length: 12 }, (_, partition) => ({ partition, value: '' }))
  await expect(producer.send({ topic: 'orders', messages })).rejects.toMatchObject({
    name: 'KafkaJSNumberOfRetriesExceeded',
    cause: { type: 'LEADER_NOT_AVAILABLE' },
  })
})
