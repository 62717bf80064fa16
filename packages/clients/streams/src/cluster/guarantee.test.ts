import { Kafka, readRanges } from '@ottla/client'
import { expect, it, onTestFinished } from 'vitest'
import { orders, prices, setUp, WAIT } from './cluster.test-support.ts'

it('by default, exposes no result of a record whose offset was not committed', async () => {
  const { kafka, producer, builder, start } = await setUp(1)
  const results = async (): Promise<number> => (await kafka.admin().offsets.list(prices.name, 'end'))[0]!.offset
  builder
    .stream(orders)
    .peek((key) => {
      if (key === 'fatal') throw new Error('the process fails')
    })
    .to(prices)
  const { error } = start({ commitIntervalMs: 600_000 })
  await producer.send(orders, { key: 'a', value: 1 })
  await expect.poll(results, WAIT).toBeGreaterThan(0)
  await producer.send(orders, { key: 'fatal', value: 2 })
  await error
  const { offsets } = kafka.admin()
  const records: unknown[] = []
  const collect = async (batch: readonly unknown[]): Promise<null> => {
    records.push(batch)
    return null
  }
  await readRanges(kafka, await offsets.ranges(prices.name), collect, { isolationLevel: 'read_committed' })
  expect(records).toEqual([])
})

it('commits before its transaction times out, whatever the commit interval', async () => {
  const { producer, builder, start } = await setUp(1)
  builder.stream(orders).to(prices)
  await producer.send(orders, { key: 'a', value: 1 })
  await expect(start({ commitIntervalMs: 3_600_000, transactionTimeoutMs: 3000 }).caughtUp()).resolves.toBeUndefined()
})

it('names the missing ACL and the alternative if it may not use transactions', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
  const { kafka, builder, start } = await setUp(1, config)
  await kafka
    .admin()
    .acls.create({ resource: 'transactional-id', name: '*', principal: 'User:other', operation: 'write' })
  builder.stream(orders).to(prices)
  expect(await start().error).toMatchObject({
    code: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    message: expect.stringMatching(/WRITE .* "app-".*at_least_once/) as string,
  })
})

it('names the broker setting that prevents transactions on a small cluster', { tags: 'long' }, async () => {
  const { brokers, builder, start } = await setUp(1, { 'transaction.state.log.replication.factor': '3' })
  builder.stream(orders).to(prices)
  const kafka = new Kafka({ brokers, logger: 'error', callTimeoutMs: 4000 })
  onTestFinished(() => kafka.close())
  const { streams } = start({ kafka })
  const reason = expect.stringContaining('transaction.state.log.replication.factor') as string
  await expect.poll(() => streams.health(), WAIT).toMatchObject({ state: 'stalled', reason })
})

it('says why it cannot skip a record that the broker rejects', async () => {
  const { kafka, producer, builder, start } = await setUp(1)
  await kafka.admin().configs.change({ type: 'topic', name: prices.name }, { set: { 'cleanup.policy': 'compact' } })
  builder.stream(orders).to(prices)
  await producer.send(orders, { value: 1 })
  expect(await start({ productionExceptionHandler: 'continue' }).error).toMatchObject({
    code: 'INVALID_RECORD',
    message: expect.stringMatching(/productionExceptionHandler.*at_least_once/) as string,
  })
})
