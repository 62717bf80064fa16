import { randomBytes } from 'node:crypto'
import { sleep } from '@ottla/base'
import type { ConsumerRecord, RetryOptions, ShareConsumerOptions } from '@ottla/client'
import { expect, it } from 'vitest'
import { Scene } from './scene.test-support.ts'

const fail = (): Promise<never> => Promise.reject(new Error('the database is down'))

async function setUp(values = ['a']) {
  const scene = await Scene.start(1, { 'auto.create.topics.enable': 'true' })
  await scene.create('orders', values)
  const kafka = scene.client()
  const member = (retry: RetryOptions, topic: string | RegExp = 'orders') =>
    kafka.consumer({ groupId: 'g', topics: [topic], autoOffsetReset: 'earliest', retry })
  const endOf = async (topic: string) => (await scene.clock.drive(kafka.admin().offsets.ranges(topic)))[0]!.to
  return { scene, clock: scene.clock, kafka, member, endOf }
}

it('retries a waiting record after its delay was removed, with its original timestamp', async () => {
  const { clock, member, endOf } = await setUp()
  const timestamps: number[] = []
  const handler = ({ timestamp }: ConsumerRecord) => fail().finally(() => timestamps.push(timestamp))
  await clock.runFor(1000)
  const before = member({ delaysMs: [10_000] })
  void before.run(handler)
  await clock.runFor(3000)
  await clock.drive(before.close())
  void member({ delaysMs: [1000, 20_000], deadLetterTopic: 'dead' }).run(handler)
  await clock.runFor(40_000)
  expect([timestamps.length, new Set(timestamps).size]).toEqual([3, 1])
  expect(await endOf('dead')).toBe(1)
})

it('refuses a repeated delay, which would share one topic', async () => {
  const { member } = await setUp()
  expect(() => member({ delaysMs: [1000, 1000] })).toThrow('distinct')
})

it('dead-letters a record that fits only when it is compressed', async () => {
  const { clock, kafka, member, endOf } = await setUp([])
  await clock.drive(kafka.producer({ compression: 'snappy' }).send('orders', { value: 'x'.repeat(2_000_000) }))
  await Promise.race([member({ deadLetterTopic: 'dead' }).run(fail), clock.runFor(5000)])
  await expect.poll(() => endOf('dead')).toBe(1)
})

it('dead-letters a record whose error message exceeds the size limit', async () => {
  const { clock, member, endOf } = await setUp()
  const error = new Error(randomBytes(1_200_000).toString('base64'))
  await Promise.race([member({ deadLetterTopic: 'dead' }).run(() => Promise.reject(error)), clock.runFor(5000)])
  expect(await endOf('dead')).toBe(1)
})

it.each(['shop:billing', 'g'.repeat(240)])(
  'refuses delays if the group id cannot name a topic (%#)',
  async (groupId) => {
    const { kafka } = await setUp()
    expect(() => kafka.consumer({ groupId, topics: ['orders'], retry: { delaysMs: [1000] } })).toThrow('`groupId`')
  },
)

it('a KafkaJS consumer parks each message that has exhausted its retries, instead of crashing', async () => {
  const { scene, clock } = await setUp(['a', 'bad', 'bad', 'bug', 'b'])
  const consumer = scene.kafkaJs().consumer({ groupId: 'g', retry: { retries: 2 }, deadLetterTopic: 'dead' })
  const events: string[] = []
  consumer.on(consumer.events.CRASH, () => events.push('crash'))
  await clock.drive(consumer.subscribe({ topics: ['orders'], fromBeginning: true }))
  void consumer.run({
    eachMessage: async ({ message: { offset, value } }) => {
      events.push(offset)
      if (String(value) === 'bug') throw new TypeError('a programming error')
      if (String(value) === 'bad') await fail()
    },
  })
  await clock.runFor(30_000)
  expect([events.join(''), await scene.committed('g')]).toEqual(['011122234', 5])
  const { deadLetters } = scene.outside.admin()
  const redriven = await clock.drive(deadLetters.redrive('dead', { toOriginal: 'orders', dryRun: true }))
  expect(redriven).toMatchObject({ redriven: 3 })
})

it('keeps its dead letter topic out of a pattern', async () => {
  const { scene, clock, member, endOf } = await setUp()
  await scene.create('orders.dead')
  void member({ deadLetterTopic: 'orders.dead' }, /^orders/).run(fail)
  await clock.runFor(2000)
  expect(await endOf('orders.dead')).toBe(1)
})

it('commits a retried record in its retry topic, instead of rewinding the original one', async () => {
  const { clock, kafka, member } = await setUp(['a', 'b', 'c'])
  const consumer = member({ delaysMs: [10_000] })
  const producer = kafka.producer({ transactionalId: 't' })
  void consumer.run(({ topic, partition, offset, attempt }) => {
    if (offset === 0 && attempt === 1) return fail()
    return producer.transact((transaction) =>
      transaction.sendOffsets(consumer.groupMetadata, [{ topic, partition, offset: offset + 1 }]),
    )
  })
  await clock.runFor(20_000)
  expect(await clock.drive(consumer.committed([{ topic: 'orders', partition: 0 }]))).toMatchObject([{ offset: 3 }])
})

it('notices a handler that hangs on one key while other keys arrive, and commits no transaction past it', async () => {
  const { scene, clock, kafka } = await setUp()
  const consumer = kafka.consumer({
    groupId: 'g',
    topics: ['orders'],
    autoOffsetReset: 'earliest',
    autoCommit: false,
    maxPollIntervalMs: 4000,
  })
  const producer = kafka.producer({ transactionalId: 't' })
  const eachRecord = ({ topic, partition, offset }: ConsumerRecord) =>
    offset === 0
      ? new Promise(() => {})
      : producer.transact((transaction) =>
          transaction.sendOffsets(consumer.groupMetadata, [{ topic, partition, offset: offset + 1 }]),
        )
  void consumer.run({ orderedBy: 'key', concurrency: 2, eachRecord })
  for (let second = 0; second < 8; second++) {
    await scene.write('orders', ['later'])
    await clock.runFor(1000)
  }
  expect([consumer.health().state, await scene.committed('g')]).toEqual(['stalled', undefined])
})

async function setUpQueue(count: number) {
  const { scene, clock, kafka } = await setUp(Array<string>(count).fill('a'))
  await clock.drive(
    kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } }),
  )
  const lastAttempts = () => scene.warnings.filter((line) => line.includes('last attempt')).length
  const worker = (options: Partial<ShareConsumerOptions> = {}) =>
    kafka.shareConsumer({ groupId: 'g', topics: ['orders'], ...options })
  return { scene, clock, kafka, lastAttempts, worker }
}

it.for([1, 2, 20])('keeps %i records of a share group through a long outage and a restart', async (count) => {
  const { clock, worker, lastAttempts } = await setUpQueue(count)
  const saved = new Set<number>()
  const recoveryMs = clock.monotonic() + 720_000
  const handler = ({ offset }: ConsumerRecord) => (clock.monotonic() < recoveryMs ? fail() : void saved.add(offset))
  const first = worker()
  void first.run(handler)
  await clock.runFor(360_000)
  await clock.drive(first.close())
  void worker().run(handler)
  await clock.runFor(430_000)
  expect(saved.size).toBe(count)
  expect(lastAttempts()).toBe(0)
})

it.for([
  [1, 3],
  [10, 3],
] as const)('gives up on %i poison records of a share group if %i others succeed', async ([poison, others]) => {
  const { scene, clock, worker, lastAttempts } = await setUpQueue(poison)
  void worker().run(({ offset }) => (offset < poison ? fail() : undefined))
  await clock.runFor(150_000)
  for (let sent = 0; sent < others; sent++) {
    await scene.write('orders', ['valid'])
    await clock.runFor(20_000)
  }
  await clock.runFor(60_000)
  expect(lastAttempts()).toBe(poison)
})

it('gives up on a poison record that blocks the other workers of a share group', async () => {
  const { scene, clock, kafka, worker, lastAttempts } = await setUpQueue(1)
  const set = { 'share.partition.max.record.locks': '100' }
  await clock.drive(kafka.admin().configs.change({ type: 'group', name: 'g' }, { set }))
  // A rejection is no success, so this worker learns as little as if others had received the later records.
  let others = 0
  void worker().run(({ offset }) => {
    if (offset === 0) return fail()
    others++
    return 'reject'
  })
  await clock.runFor(100_000)
  for (let batch = 0; batch < 3; batch++) await scene.write('orders', Array<string>(100).fill('valid'))
  await clock.runFor(200_000)
  expect([others, lastAttempts()]).toEqual([300, 1])
})

it.for(['release', 'close'])('reports a record whose last delivery ends with a %s', async (ending) => {
  const { clock, kafka, worker, lastAttempts } = await setUpQueue(1)
  const set = { 'share.delivery.count.limit': '2' }
  await clock.drive(kafka.admin().configs.change({ type: 'group', name: 'g' }, { set }))
  const reported: string[] = []
  const consumer = worker({ deliveryCountLimit: 2, onDeliveryLimit: ({ value }) => reported.push(String(value)) })
  void consumer.run(({ deliveryCount }) => (ending === 'close' && deliveryCount === 2 ? fail() : 'release'))
  await clock.runFor(20_000)
  await clock.drive(consumer.close())
  expect([reported, lastAttempts()]).toEqual([['a'], 1])
})

it.for([
  [{ autoCommitIntervalMs: 60_000 }, 1],
  [{ autoCommit: false }, 1],
  [{ autoCommit: false, commitStartOffsets: false }, undefined],
] as const)('with %o, a new group that crashes on its first record resumes at %s', async ([options, offset]) => {
  const { scene, clock, kafka } = await setUp(['old'])
  const crashed = kafka
    .consumer({ groupId: 'g', topics: ['orders'], ...options })
    .run(fail)
    .catch(String)
  await clock.runFor(4000)
  await scene.write('orders', ['new'])
  expect([await clock.drive(crashed), await scene.committed('g')]).toEqual(['Error: the database is down', offset])
})

it('names the timeout when the coordinator has aborted a slow transaction, and then continues', async () => {
  const { clock, kafka } = await setUp()
  const producer = kafka.producer({ transactionalId: 't', transactionTimeoutMs: 3000 })
  for (const next of ['commit', 'send']) {
    const transaction = await clock.drive(producer.beginTransaction())
    await clock.drive(transaction.send('orders', { value: 'b' }))
    await clock.runFor(15_000)
    const late = next === 'commit' ? transaction.commit() : transaction.send('orders', { value: 'c' })
    await expect(clock.drive<unknown>(late)).rejects.toThrow('longer than `transactionTimeoutMs` (3000 ms)')
    await clock.drive(transaction.abort())
  }
  await clock.drive(producer.transact((transaction) => transaction.send('orders', { value: 'd' })))
})

it('explains why a group whose id cannot name a topic gets no redrives', async () => {
  const { scene, clock, kafka } = await setUp()
  void kafka.consumer({ groupId: 'shop:billing', topics: ['orders'], retry: { deadLetterTopic: 'dead' } }).run(fail)
  await clock.runFor(2000)
  expect(scene.warnings.join()).toContain('Choose another `groupId`')
})

it('commits and leaves within a shutdown period, although one key has a long queue', async () => {
  const { scene, clock, kafka } = await setUp([])
  await clock.drive(kafka.producer().sendBatch('orders', Array(200).fill({ key: 'busy', value: 'a' })))
  let processed = 0
  const consumer = kafka.consumer({ groupId: 'g', topics: ['orders'], autoOffsetReset: 'earliest' })
  void consumer.run({ orderedBy: 'key', concurrency: 16, eachRecord: () => sleep(clock, 300).then(() => processed++) })
  await clock.runFor(3000)
  await clock.drive(kafka.close({ timeoutMs: 20_000 }))
  await clock.runFor(5000)
  expect(await scene.committed('g')).toBe(processed)
})

it.for([
  [{ sessionTimeout: 900_000, rebalanceTimeout: 900_000 }, 420_000],
  [{ maxBytesPerPartition: 0 }, 0],
] as const)('with %o, a KafkaJS handler that takes %i ms completes without a rebalance', async ([options, jobMs]) => {
  const { scene, clock } = await setUp()
  const consumer = scene.kafkaJs().consumer({ groupId: 'g', ...options })
  let joins = 0
  consumer.on(consumer.events.GROUP_JOIN, () => joins++)
  await clock.drive(consumer.subscribe({ topic: 'orders', fromBeginning: true }))
  await clock.drive(consumer.run({ eachMessage: () => sleep(clock, jobMs) }))
  await clock.runFor(jobMs + 10_000)
  expect([joins, await scene.committed('g')]).toEqual([1, 1])
})
