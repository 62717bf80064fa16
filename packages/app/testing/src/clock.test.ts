import { Kafka, string, topic } from '@ottla/client'
import { describe, expect, it, vi } from 'vitest'
import { type RunningKafka, startKafka } from './index.ts'

const DAY_MS = 86_400_000
const orders = topic('orders', { key: string(), value: string() })

function clientOf({ brokers }: RunningKafka, clientId = 'app'): Kafka {
  return new Kafka({ brokers, clientId, logger: 'error' })
}

async function valuesIn(cluster: RunningKafka): Promise<(string | null)[]> {
  return (await cluster.waitForRecords(orders, { count: 0 })).map(({ value }) => value)
}

describe.each([1, 3])('advance with %i brokers', (brokers) => {
  it('deletes old records, and new records have the new time', async () => {
    const lines: string[] = []
    const topics = [{ ...orders, configs: { 'retention.ms': '2d' } }]
    await using cluster = await startKafka({ brokers, topics, log: (line) => lines.push(line) })
    await using kafka = clientOf(cluster)
    const before = await kafka.admin().topics.describe('orders')
    await kafka.producer().send(orders, { value: 'old' })
    await cluster.clock.advance('47h')
    expect(await valuesIn(cluster)).toEqual(['old'])
    await using later = clientOf(cluster)
    await later.producer().send(orders, { value: 'new' })
    await cluster.clock.advance(DAY_MS)
    expect(await valuesIn(cluster)).toEqual(['old', 'new'])
    await cluster.clock.advance('2d')
    expect(await valuesIn(cluster)).toEqual([])
    expect(await kafka.admin().topics.describe('orders')).toEqual(before)
    expect(lines).toEqual([])
  })

  it('compacts, and aborts a transaction that has timed out', async () => {
    await using cluster = await startKafka({
      brokers,
      topics: [{ ...orders, configs: { 'cleanup.policy': 'compact' } }],
    })
    await using kafka = clientOf(cluster)
    const transaction = await kafka.producer({ transactionalId: 'slow' }).beginTransaction()
    await transaction.send(orders, { key: 'c', value: 'never committed' })
    const producer = kafka.producer()
    for (const [key, value] of [
      ['a', '1'],
      ['b', '2'],
      ['a', '3'],
      ['b', null],
    ] as const) {
      await producer.send(orders, { key, value })
    }
    await cluster.clock.advance('10s')
    expect(await valuesIn(cluster)).toEqual([])
    await cluster.clock.advance('1m')
    expect(await valuesIn(cluster)).toEqual(['1', '2', '3', null])
    await expect(transaction.commit()).rejects.toThrow('PRODUCER_FENCED')
    await cluster.clock.advance('14d')
    expect(await valuesIn(cluster)).toEqual(['3', null])
  })

  it.each(['classic', 'consumer'] as const)('removes only the dead member of a %s group', async (groupProtocol) => {
    await using cluster = await startKafka({ brokers, topics: [orders] })
    await using kafka = clientOf(cluster)
    const dead = clientOf(cluster, 'dead')
    await kafka.producer().send(orders, { value: 'a' })
    const { groups } = kafka.admin()
    for (const [groupId, client] of [
      ['live', kafka],
      ['dead', dead],
    ] as const) {
      const consumer = client.consumer({ groupId, groupProtocol, topics: [orders], autoOffsetReset: 'earliest' })
      await new Promise((resolve) => void consumer.run({ eachRecord: resolve }).catch(() => {}))
      await vi.waitFor(async () => {
        await consumer.commit()
        expect(await groups.committed(groupId)).toHaveLength(1)
      })
    }
    const members = async (id: string): Promise<string[]> =>
      (await groups.describe(id))[0]!.members.map((one) => one.memberId)
    const live = await members('live')
    cluster.network.cut({ clientId: 'dead' })
    await cluster.clock.advance('1s')
    expect(await members('dead')).toHaveLength(1)
    await cluster.clock.advance('1m')
    expect(await members('dead')).toEqual([])
    await cluster.clock.advance('8d')
    expect(await members('live')).toEqual(live)
    expect([(await groups.committed('live')).length, (await groups.committed('dead')).length]).toEqual([1, 0])
    cluster.network.heal()
    await dead.close().catch(() => {})
  })
})

it('lets the retry delays of a consumer pass', async () => {
  await using cluster = await startKafka({ topics: [orders] })
  await using kafka = clientOf(cluster)
  let attempts = 0
  const retry = { delaysMs: [600_000, 3_600_000], deadLetterTopic: 'dead' }
  const consumer = kafka.consumer({ groupId: 'g', topics: [orders], autoOffsetReset: 'earliest', retry })
  const running = consumer.run({
    eachRecord: () => {
      attempts++
      throw new Error('declined')
    },
  })
  await kafka.producer().send(orders, { value: 'a' })
  await cluster.waitForRecords('g.retry.600000', { timeout: '20s' })
  await cluster.clock.advance('5m')
  expect(attempts).toBe(1)
  await cluster.clock.advance('5m')
  await cluster.waitForRecords('g.retry.3600000', { timeout: '20s' })
  await cluster.clock.advance('1h')
  await cluster.waitForRecords('dead', { timeout: '20s' })
  expect(attempts).toBe(3)
  await consumer.close()
  await running
})

it('ends the lock of a record in a share group', async () => {
  await using cluster = await startKafka({ topics: [orders] })
  await using kafka = clientOf(cluster)
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  await kafka.producer().send(orders, { value: 'a' })
  const again = Promise.withResolvers<unknown>()
  void kafka.shareConsumer({ groupId: 'g', topics: [orders] }).run({
    eachRecord: async (record) => {
      if (record.deliveryCount === 1) await cluster.clock.advance('1m')
      else again.resolve(record)
    },
  })
  expect(await again.promise).toMatchObject({ value: 'a', deliveryCount: 2 })
})

it.each([
  [{}, true],
  [{ 'transactional.id.expiration.ms': '7d' }, false],
])('with %j, an idle transactional id survives a week: %s', async (config, survives) => {
  await using cluster = await startKafka({ topics: [orders], config })
  await using kafka = clientOf(cluster)
  const transaction = await kafka.producer({ transactionalId: 'idle' }).beginTransaction()
  await transaction.send(orders, { value: 'a' })
  await transaction.commit()
  await cluster.clock.advance('8d')
  expect(await kafka.admin().transactions.list()).toHaveLength(survives ? 1 : 0)
})

it('gives each cluster its own clock', async () => {
  await using one = await startKafka({ topics: [orders] })
  await using two = await startKafka({ topics: [orders] })
  await one.clock.advance('30d')
  const days = []
  for (const cluster of [one, two]) {
    await using kafka = clientOf(cluster)
    await kafka.producer().send(orders, { value: 'a' })
    days.push(Math.round(((await cluster.waitForRecords(orders))[0]!.timestamp - Date.now()) / DAY_MS) + 1)
  }
  expect(days).toEqual([31, 1])
  await expect(one.clock.advance('7 dais')).rejects.toThrow('invalid duration')
  await expect(one.clock.advance(-1)).rejects.toThrow('invalid duration')
})
