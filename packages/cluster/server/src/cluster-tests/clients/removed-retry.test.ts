import type { ConsumerOptions } from '@ottla/client'
import { expect, it } from 'vitest'
import { Scene } from './scene.test-support.ts'

const RETRY_TOPIC = 'g.retry.30000'
const WITH_RETRY = { retry: { delaysMs: [30_000] } }
const fail = (): Promise<never> => Promise.reject(new Error('the database is down'))

async function setUp() {
  const scene = await Scene.start(1, { 'auto.create.topics.enable': 'true' })
  const { clock } = scene
  await scene.create('orders', ['a'])
  const kafka = scene.client()
  const member = (options: ConsumerOptions) =>
    kafka.consumer({ groupId: 'g', topics: ['orders'], autoOffsetReset: 'earliest', ...options })
  /** Runs a consumer for 10 s. Resolves to its error, or to the number of records that it has processed. */
  const deploy = async (options: ConsumerOptions, handler: () => unknown = () => {}): Promise<string | number> => {
    const consumer = member(options)
    let processed = 0
    const outcome = consumer
      .run(async () => {
        await handler()
        processed++
      })
      .then(() => processed, String)
    await clock.runFor(10_000)
    await clock.drive(consumer.close())
    return await outcome
  }
  return { scene, clock, kafka, member, deploy }
}

it('refuses to start without `retry` until the waiting records are processed', async () => {
  const { clock, deploy } = await setUp()
  await deploy(WITH_RETRY, fail)
  expect(String(await deploy({}))).toContain(`unprocessed records in "${RETRY_TOPIC}"`)
  await clock.runFor(30_000)
  expect([await deploy({ retry: {} }), await deploy({})]).toEqual([1, 0])
})

it.for(['topic', 'offsets', 'records'])('starts without `retry` after the deletion of its %s', async (deleted) => {
  const { clock, kafka, deploy } = await setUp()
  await deploy(WITH_RETRY, fail)
  const { topics, groups } = kafka.admin()
  const partition = { topic: RETRY_TOPIC, partition: 0 }
  if (deleted === 'topic') await clock.drive(topics.delete(RETRY_TOPIC))
  if (deleted === 'offsets') await clock.drive(groups.deleteOffsets('g', [partition]))
  if (deleted === 'records') await clock.drive(topics.deleteRecords([{ ...partition, offset: 1 }]))
  expect(await deploy({})).toBe(0)
})

it('refuses to start without `deadLetterTopic` until the redriven records are processed', async () => {
  const { clock, kafka, deploy } = await setUp()
  const retry = { deadLetterTopic: 'dead' }
  await deploy({ retry })
  const producer = kafka.producer({ transactionalId: 't' })
  await clock.drive(producer.transact((transaction) => transaction.send('g.retry.0', { value: 'b' })))
  await clock.runFor(1000)
  expect(String(await deploy({ retry: {} }))).toContain('unprocessed records in "g.retry.0"')
  expect([await deploy({ retry }), await deploy({})]).toEqual([1, 0])
})

it('keeps running, and logs an error, if an older member leaves a record behind', async () => {
  const { scene, clock, member, deploy } = await setUp()
  await deploy(WITH_RETRY)
  const consumer = member({})
  void consumer.run(() => {})
  await clock.runFor(5000)
  await scene.write(RETRY_TOPIC, ['late'])
  await clock.runFor(310_000)
  expect(scene.warnings.join()).toContain(`unprocessed records in "${RETRY_TOPIC}"`)
  expect(consumer.health().state).toBe('running')
})

it('ignores the retries of a member that reads other topics', async () => {
  const { scene, deploy } = await setUp()
  await deploy(WITH_RETRY, fail)
  await scene.create('refunds', ['a'])
  expect(await deploy({ topics: ['refunds'] })).toBe(1)
})

it('ignores a topic that is only named like a retry topic', async () => {
  const { scene, deploy } = await setUp()
  await scene.create(RETRY_TOPIC, ['a'])
  await deploy({ topics: ['orders', RETRY_TOPIC] })
  await scene.write(RETRY_TOPIC, ['b'])
  expect(await deploy({})).toBe(0)
})
