/** Brokers die, and clients go on: three whole nodes in the simulated world, and Ottla's own client. */
import { sleep } from '@ottla/base'
import type { Partition } from '@ottla/broker'
import { describe, expect, it } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { SimCluster } from './cluster.test-support.ts'

const IDS = [1, 2, 3] as const
const GROUP_TOPIC = '__consumer_offsets'
const THREE_COPIES = {
  'default.replication.factor': '3',
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '1',
}

async function startThree(seed: number): Promise<SimCluster> {
  const cluster = await SimCluster.format(seed, new Map(IDS.map((id) => [id, 'broker,controller'])), THREE_COPIES)
  await cluster.startAll()
  await cluster.clock.drive(createTopics(cluster.node(1).broker, [{ name: 'orders' }]))
  return cluster
}

describe('a broker dies', () => {
  it('keeps every acknowledged record, once and in order, whichever leader was killed', async () => {
    const cluster = await startThree(1)
    const { clock } = cluster
    const kafka = cluster.client()
    const producer = kafka.producer()
    const sends: Promise<unknown>[] = []
    for (let round = 0; round < 4; round++) {
      for (let count = 0; count < 10; count++) {
        sends.push(producer.send('orders', { value: `${sends.length}` }))
        await clock.runFor(2)
      }
      const killed = cluster.leaderOf('orders')
      cluster.kill(killed)
      // Some of them are under way, and this one has to find the new leader.
      sends.push(producer.send('orders', { value: `${sends.length}` }))
      await clock.drive(Promise.all(sends))
      expect(cluster.leaderOf('orders')).not.toBe(killed)
      await clock.drive(cluster.start(killed))
    }
    const values: string[] = []
    const consumer = kafka.consumer({ topics: ['orders'], autoOffsetReset: 'earliest' })
    const reading = (async () => {
      for await (const { value } of consumer) {
        if (values.push(String(value)) === sends.length) break
      }
    })()
    await clock.drive(reading)
    expect(values).toEqual(sends.map((_, at) => `${at}`))
    await clock.drive(kafka.close())
    await cluster.stopAll()
  })

  it('a consumer group continues with another coordinator, and keeps its offsets', async () => {
    const cluster = await startThree(2)
    const { clock } = cluster
    const kafka = cluster.client()
    const producer = kafka.producer()
    const send = async (from: number, to: number): Promise<void> => {
      for (let at = from; at < to; at++) await producer.send('orders', { value: `${at}` })
    }
    const billing = { groupId: 'billing', topics: ['orders'], autoOffsetReset: 'earliest' } as const
    const values: string[] = []
    const consumer = kafka.consumer(billing)
    const reading = consumer.run({ eachRecord: ({ value }) => void values.push(String(value)) })
    await clock.drive(send(0, 5))
    await clock.drive(consumer.commit())
    cluster.kill(cluster.leaderOf(GROUP_TOPIC))
    await clock.drive(send(5, 10))
    await clock.runFor(30_000)
    expect(values).toEqual(Array.from({ length: 10 }, (_, at) => `${at}`))
    await clock.drive(consumer.close())
    await clock.drive(reading)
    await clock.drive(send(10, 11))
    // The next member begins where the first one has ended.
    const next = kafka.consumer(billing)
    const first = clock.drive(next[Symbol.asyncIterator]().next())
    expect(String((await first).value?.value)).toBe('10')
    await clock.drive(kafka.close())
    await cluster.stopAll()
  })
})

describe('brokers stop', () => {
  it('one after the other: clients continue immediately, without duplicates', async () => {
    const cluster = await startThree(3)
    const { clock } = cluster
    const kafka = cluster.client()
    const producer = kafka.producer()
    let sent = 0
    let longestMs = 0
    let isOver = false
    const sending = (async () => {
      while (!isOver) {
        const begin = clock.monotonic()
        await producer.send('orders', { value: `${sent++}` })
        longestMs = Math.max(longestMs, clock.monotonic() - begin)
        await sleep(clock, 10)
      }
    })()
    for (const id of IDS) {
      await cluster.stop(id)
      await clock.drive(cluster.start(id))
      await cluster.until(() => cluster.isInSync('orders'))
    }
    isOver = true
    await clock.drive(sending)
    const leader = cluster.node(cluster.leaderOf('orders'))
    expect((leader.broker.replicas.findByName('orders', 0) as Partition).highWatermark).toBe(sent)
    expect(longestMs).toBeLessThan(1000)
    await clock.drive(kafka.close())
    await cluster.stopAll()
  })

  it('all at the same time: none waits for a controller that is gone', async () => {
    const cluster = await startThree(4)
    const begin = cluster.clock.monotonic()
    await cluster.clock.drive(Promise.all(IDS.map((id) => cluster.node(id).stop())))
    expect(cluster.clock.monotonic() - begin).toBeLessThan(1000)
  })

  it.each([
    [1, 2, 3],
    [3, 2, 1],
  ])('%i, %i and %i shortly after each other: the last one does not wait for a controller', async (...order) => {
    const cluster = await startThree(4)
    const { clock } = cluster
    const begin = clock.monotonic()
    const stops = order.map(async (id, at) => {
      await sleep(clock, at * 50)
      await cluster.node(id).stop()
      cluster.kill(id)
    })
    await clock.drive(Promise.all(stops))
    expect(clock.monotonic() - begin).toBeLessThan(5000)
  })
})
