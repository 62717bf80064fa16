import { describe, expect, it } from 'vitest'
import { type Consumer, type ConsumerOptions, json, type Kafka, topic } from '../index.ts'
import { eventually, startClient } from '../service.test-support.ts'

const GROUP = { groupId: 'g', heartbeatIntervalMs: 50 }
const GROUPS: [string, ConsumerOptions][] = [
  ['the consumer protocol', { ...GROUP, groupProtocol: 'consumer' }],
  ['cooperative rebalances', { ...GROUP, groupProtocol: 'classic' }],
  ['eager rebalances', { ...GROUP, partitionAssignors: ['range'] }],
]
const PARTITIONS = 6

async function start(): Promise<Kafka> {
  const topics = ['a', 'b'].map((name) => ({ name, partitions: PARTITIONS }))
  const { kafka } = await startClient({ missingTopicTimeoutMs: 100 }, { brokers: 3, topics })
  for (const { name } of topics) await fill(kafka, name)
  return kafka
}

async function fill(kafka: Kafka, name: string): Promise<void> {
  await kafka.producer().sendBatch(
    name,
    Array.from({ length: 100 }, (_, i) => ({ key: `${i}`, value: `${i}` })),
  )
}

async function expectToRead(consumer: Consumer, name: string): Promise<void> {
  await eventually(() => consumer.lag()).toMatchObject(
    Array.from({ length: PARTITIONS }, () => ({ topic: name, records: 0 })),
  )
}

describe.each([...GROUPS, ['no group', {}]])('subscribe with %s', (_, options) => {
  it('stops delivering a removed topic at once, even from a handler', async () => {
    const consumer = (await start()).consumer({ ...options, topics: ['a'], autoOffsetReset: 'earliest' })
    const seen: string[] = []
    void consumer.run(async (record) => {
      if (seen.push(record.topic) === 3) await consumer.subscribe(['b'])
    })
    await expectToRead(consumer, 'b')
    expect(seen.join('')).toBe(`aaa${'b'.repeat(100)}`)
  })

  it('starts an added topic at autoOffsetReset, and a consumer without topics', async () => {
    const kafka = await start()
    const consumer = kafka.consumer(options)
    let count = 0
    void consumer.run(() => count++)
    for (const name of ['a', 'b']) {
      await consumer.subscribe([name])
      await expectToRead(consumer, name)
    }
    expect(count).toBe(0)
    await fill(kafka, 'b')
    await eventually(() => count).toBe(100)
  })

  it('applies the last valid one of concurrent calls, also while starting', async () => {
    const consumer = (await start()).consumer({ ...options, topics: ['a'] as string[], allowAutoTopicCreation: false })
    void consumer.run(() => {})
    const calls = [[], ['a', 'b'], ['b'], ['missing']].map((topics) => consumer.subscribe(topics))
    await expect(Promise.all(calls)).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    await expectToRead(consumer, 'b')
  })
})

it.each(GROUPS)('members with %s swap topics without losing or repeating a record', async (_, options) => {
  const kafka = await start()
  const seen: string[] = []
  const join = (name: string): Consumer => {
    const consumer = kafka.consumer({ ...options, topics: [name], autoOffsetReset: 'earliest' })
    void consumer.run((record) => seen.push(`${record.topic}/${record.partition}/${record.offset}`))
    return consumer
  }
  const [first, second] = [join('a'), join('b')]
  await eventually(() => seen.length).toBe(200)
  await first.subscribe([])
  await eventually(() => first.assignment).toEqual([])
  await Promise.all([fill(kafka, 'a'), fill(kafka, 'b'), first.subscribe([/^b$/]), second.subscribe(['a'])])
  await Promise.all([expectToRead(first, 'b'), expectToRead(second, 'a')])
  // A change that is undone before the rebalance.
  await Promise.all([second.subscribe([]), second.subscribe(['a']), fill(kafka, 'a')])
  await eventually(() => new Set(seen).size).toBe(500)
  expect(seen).toHaveLength(500)
})

it('deserializes an added typed topic, and cannot be mixed with assign', async () => {
  const typed = (name: string) => topic(name, { value: json<number>() })
  const consumer = (await start()).consumer({ topics: [typed('a')], autoOffsetReset: 'earliest' })
  await consumer.subscribe([typed('b')])
  expect((await consumer[Symbol.asyncIterator]().next()).value).toMatchObject({
    topic: 'b',
    value: expect.any(Number) as unknown,
  })
  expect(() => consumer.assign([])).toThrow('either `subscribe` or `assign`')
})

it('never passes the pending retry of a removed typed topic to the handler as bytes', async () => {
  const { server, kafka } = await startClient()
  const typed = (name: string) => topic(name, { value: json<number>() })
  const retry = { delaysMs: [1], deadLetterTopic: 'dead' }
  const options = { ...GROUP, autoOffsetReset: 'earliest', retry } as const
  await kafka.producer().send(typed('orders'), { value: 1 })
  const before = kafka.consumer({ ...options, topics: [typed('orders')] })
  await before.run(() => {
    before.stop()
    throw new Error('no database')
  })
  await before.close()
  const values: unknown[] = []
  void kafka.consumer({ ...options, topics: [typed('refunds')] }).run(({ value }) => values.push(value))
  expect(await server.waitForRecords('dead')).toHaveLength(1)
  expect(values).toEqual([])
})

it('delivers bytes once a typed topic is replaced by its name', async () => {
  const consumer = (await start()).consumer({ topics: [topic('a', { value: json() })], autoOffsetReset: 'earliest' })
  await consumer.subscribe(['a'])
  expect((await consumer[Symbol.asyncIterator]().next()).value?.value).toBeInstanceOf(Buffer)
})
