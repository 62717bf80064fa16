import { Kafka } from '@ottla/client'
import { describe, expect, it } from 'vitest'
import { type RunningKafka, startKafka } from './start-kafka.ts'

async function leaderOf(kafka: Kafka, topic: string): Promise<number> {
  const [described] = await kafka.admin().topics.describe(topic)
  return described!.partitions[0]!.leader
}

async function valuesOf(kafka: Kafka, topic: string, count: number): Promise<string[]> {
  const values: string[] = []
  await using consumer = kafka.consumer({ topics: [topic], autoOffsetReset: 'earliest' })
  for await (const { value } of consumer) {
    if (values.push(String(value)) === count) break
  }
  return values
}

function clientOf(server: RunningKafka): Kafka {
  return new Kafka({ brokers: server.brokers, logger: 'error' })
}

describe('startKafka with several brokers', () => {
  it('gives each partition three replicas, also those of internal topics', async () => {
    await using server = await startKafka({ brokers: 3, topics: ['orders'] })
    await using kafka = clientOf(server)
    await kafka.consumer({ groupId: 'billing', topics: ['orders'] }).close()
    const { brokers } = await kafka.admin().cluster.describe()
    expect(brokers.map(({ host, port }) => `${host}:${port}`).sort()).toEqual(server.brokers.toSorted())
    for (const topic of await kafka.admin().topics.list({ internal: true })) {
      expect([topic.name, topic.partitions[0]!.isr.length]).toEqual([topic.name, 3])
    }
  })

  it('clients lose no records when any broker is killed and restarted', async () => {
    await using server = await startKafka({ brokers: 3, topics: ['orders'] })
    await using kafka = clientOf(server)
    const producer = kafka.producer()
    const sent: string[] = []
    const send = async (): Promise<void> => {
      sent.push(`${sent.length}`)
      await producer.send('orders', { value: sent.at(-1)! })
    }
    await send()
    for (let round = 0; round < 3; round++) {
      const leader = await leaderOf(kafka, 'orders')
      const underWay = send()
      await server.broker(leader).kill()
      expect(server.broker(leader).isRunning).toBe(false)
      await underWay
      await send()
      expect(await leaderOf(kafka, 'orders')).not.toBe(leader)
      await server.broker(leader).start()
    }
    expect(await valuesOf(kafka, 'orders', sent.length)).toEqual(sent)
  })

  it('all brokers may be killed at the same time, and have their data when they start again', async () => {
    await using server = await startKafka({ brokers: 3, topics: ['orders'] })
    await using kafka = clientOf(server)
    await kafka.producer().send('orders', { value: 'kept' })
    const brokers = [1, 2, 3].map((id) => server.broker(id))
    for (const broker of brokers) await broker.kill()
    await Promise.all(brokers.map((broker) => broker.start()))
    expect(await valuesOf(kafka, 'orders', 1)).toEqual(['kept'])
  })

  it('a single broker keeps its data and its address, too', async () => {
    await using server = await startKafka({ topics: ['orders'] })
    await using kafka = clientOf(server)
    await kafka.producer().send('orders', { value: 'kept' })
    await server.broker(1).kill()
    await server.broker(1).start()
    expect(await valuesOf(kafka, 'orders', 1)).toEqual(['kept'])
    await server.broker(1).stop()
    await server.broker(1).start()
    expect(await valuesOf(kafka, 'orders', 1)).toEqual(['kept'])
  })

  it('reports invalid usage', async () => {
    await expect(startKafka({ brokers: 0 })).rejects.toThrow('a positive integer, but is 0')
    await expect(startKafka({ brokers: 2, topics: ['no such name!'] })).rejects.toThrow('topic no such name!')
    await using server = await startKafka({ brokers: 2 })
    expect(() => server.broker(3)).toThrow('broker 3 does not exist. Valid ids are 1 to 2')
    await server.broker(2).stop()
    expect(() => server.broker(2).node).toThrow('broker 2 is not running')
  })
})
