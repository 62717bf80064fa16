import { type Logger, LoopBudget, silentLogger } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { TopicReader } from '@ottla/client/internal'
import { startKafka } from '@ottla/testing'
import { createLossyTopic } from '@ottla/testing/test-support'
import { expect, it } from 'vitest'
import { TopicLog } from './topic-log.ts'

it('many invalid records in a topic of state give one warning, and the valid ones are applied', async () => {
  const warnings: unknown[] = []
  const logger: Logger = {
    ...silentLogger,
    log: (level, _, fields) => {
      if (level === 'warn') warnings.push(fields)
    },
    child: () => logger,
  }
  await using server = await startKafka()
  await using kafka = new Kafka({ brokers: server.brokers, logger })
  const state = new Map<string, unknown>()
  const log = await TopicLog.open(kafka, { topic: 'state', apply: (key, value) => state.set(key, JSON.parse(value!)) })
  await log.append([...Array.from({ length: 100 }, () => ['bad', '{'] as const), ['good', '1']])
  await log.close()
  expect([...state]).toEqual([['good', 1]])
  expect(warnings).toMatchObject([{ topic: 'state', offset: 0, count: 100 }])
})

it('reports that it may not read its topic, and continues once it may', async () => {
  await using server = await startKafka()
  await using kafka = new Kafka({ brokers: server.brokers, logger: silentLogger })
  const keys: string[] = []
  const log = await TopicLog.open(kafka, { topic: 'state', apply: (key) => void keys.push(key) })
  await log.append([['before', '']])
  const denial = server.faults.fail('Fetch', 'TOPIC_AUTHORIZATION_FAILED', { topic: 'state', times: 1000 })
  await kafka.producer().send('state', { key: 'during', value: '' })
  await expect.poll(() => log.problem).toContain('topic state cannot be read')
  denial.cancel()
  await expect.poll(() => log.problem).toBe(null)
  await log.append([['after', '']])
  await log.close()
  expect(keys).toEqual(['before', 'during', 'after'])
})

it('lets other tasks run while it applies one large batch', async () => {
  await using server = await startKafka({ topics: [{ name: 'state', configs: { 'cleanup.policy': 'compact' } }] })
  await using kafka = new Kafka({ brokers: server.brokers })
  const records = Array.from({ length: 5000 }, () => ({ key: 'k', value: 'v' }))
  await kafka.producer().sendBatch('state', records)
  let applied = 0
  let appliedInFirstTurn = Infinity
  const apply = (): void => {
    LoopBudget.of(kafka.engine.world.clock).spend(10_000)
    if (applied++ === 0) setImmediate(() => (appliedInFirstTurn = applied))
  }
  await TopicLog.open(kafka, { topic: 'state', apply })
  expect(applied).toBe(5000)
  expect(appliedInFirstTurn).toBeLessThan(1000)
})

it('keeps its total order after a partition is added, and applies what others write there', async () => {
  await using server = await startKafka()
  await using kafka = new Kafka({ brokers: server.brokers })
  const keys: string[] = []
  const log = await TopicLog.open(kafka, { topic: 'state', apply: (key) => keys.push(key) })
  await kafka.admin().topics.addPartitions('state', 4)
  await kafka.producer().send('state', { partition: 3, key: 'foreign', value: '' })
  await log.catchUp()
  await log.append('abcdefgh'.split('').map((key) => [key, '']))
  expect(keys).toEqual(['foreign', ...'abcdefgh'.split('')])
})

it('after an unclean election, readers reload the topic, or fail if they cannot discard their state', async () => {
  await using server = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const topic = await createLossyTopic(server, kafka, 'state', { 'cleanup.policy': 'compact' })
  const followed = new Set<string>()
  const polled = new Set<string>()
  const log = await TopicLog.open(kafka, {
    topic: 'state',
    apply: (key) => followed.add(key),
    reset: () => followed.clear(),
  })
  const withoutReset = await TopicLog.open(kafka, { topic: 'state', apply: () => {} })
  const reader = new TopicReader(kafka.engine, {
    topic: 'state',
    apply: ({ key }) => void polled.add(String(key)),
    reset: () => polled.clear(),
  })
  await log.append([['kept', '']])
  await topic.loseWritesOf(async () => {
    await log.append([['lost', '']])
    await Promise.all([withoutReset.catchUp(), reader.catchUp()])
  })
  // The log is as long as before, so only the leader epoch reveals the truncation.
  await kafka.producer().send('state', { key: 'new', value: '' })
  await Promise.all([log.catchUp(), reader.catchUp()])
  expect([...followed]).toEqual(['kept', 'new'])
  expect([...polled]).toEqual(['kept', 'new'])
  await expect(withoutReset.catchUp()).rejects.toThrow(/truncated.*Restart/)
})
