import { sleep } from '@ottla/base'
import { expect, it } from 'vitest'
import { Scene } from './scene.test-support.ts'

const COUNT = 900

it.for([
  ['classic', 'commits'],
  ['classic', 'transactions'],
  ['consumer', 'commits'],
  ['consumer', 'transactions'],
] as const)('a rolling deployment of a %s group does not fail its manual %s', async ([groupProtocol, style]) => {
  const scene = await Scene.start(3)
  const { clock, outside } = scene
  await clock.drive(outside.admin().topics.create({ name: 'orders', partitions: 6 }))
  const records = Array.from({ length: COUNT }, (_, index) => ({ key: String(index), value: 'a' }))
  await clock.drive(outside.producer().sendBatch('orders', records))
  const processed: string[] = []
  const errors: string[] = []
  const deploy = (transactionalId: string) => {
    const kafka = scene.client()
    const producer = kafka.producer({ transactionalId })
    const options = { groupProtocol, heartbeatIntervalMs: 100, autoCommit: false }
    const consumer = kafka.consumer({ groupId: 'g', topics: ['orders'], autoOffsetReset: 'earliest', ...options })
    const running = consumer.run(async ({ topic, partition, offset, key }) => {
      const offsets = [{ topic, partition, offset: offset + 1 }]
      const group = consumer.groupMetadata
      await sleep(clock, 10)
      if (style === 'commits') await consumer.commit(offsets)
      else await producer.transact((transaction) => transaction.sendOffsets(group, offsets))
      processed.push(String(key))
    })
    running.catch((error: unknown) => errors.push(String(error)))
    return kafka
  }
  const instances = [deploy('a'), deploy('b')]
  for (let round = 0; round < 8; round++) {
    await clock.runFor(300)
    instances.push(deploy(String(round)))
    await clock.runFor(300)
    await clock.drive(instances.shift()!.close())
  }
  await clock.runFor(60_000)
  expect(errors).toEqual([])
  expect([processed.length, new Set(processed).size]).toEqual([COUNT, COUNT])
})

it('rejects a transaction from before an eviction, even if the partition has returned', async () => {
  const scene = await Scene.start()
  const { clock } = scene
  await scene.create('orders')
  const kafka = scene.client()
  const consumer = kafka.consumer({
    groupId: 'g',
    topics: ['orders'],
    groupProtocol: 'classic',
    sessionTimeoutMs: 6000,
  })
  void consumer.run(() => {})
  await clock.runFor(2000)
  const group = consumer.groupMetadata
  await scene.block(10_000)
  await clock.runFor(5000)
  expect(consumer.assignment).toHaveLength(1)
  const late = kafka
    .producer({ transactionalId: 't' })
    .transact((transaction) => transaction.sendOffsets(group, [{ topic: 'orders', partition: 0, offset: 5 }]))
  await expect(clock.drive(late)).rejects.toMatchObject({ code: 'UNKNOWN_MEMBER_ID' })
})
