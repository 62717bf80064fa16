import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  type Consumer,
  type ConsumerConfig,
  Kafka,
  logLevel,
  type PartitionAssigner,
  PartitionAssigners,
} from '../../kafkajs.ts'

describe('the consumer of KafkaJS with a real node', () => {
  let server: RunningKafka
  let kafka: Kafka
  const open: Consumer[] = []
  beforeAll(async () => {
    server = await startKafka({ topics: [{ name: 'pairs', partitions: 2 }] })
    kafka = new Kafka({ brokers: server.brokers, logLevel: logLevel.NOTHING, retry: { initialRetryTime: 10 } })
  })
  afterAll(async () => {
    await Promise.all(open.map((consumer) => consumer.disconnect()))
    await server.stop()
  })
  const consumerOf = (groupId: string, options: Partial<ConsumerConfig> = {}): Consumer => {
    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 100, heartbeatInterval: 100, ...options })
    open.push(consumer)
    return consumer
  }
  const fill = async (topic: string, values: readonly string[]): Promise<void> => {
    const producer = kafka.producer()
    await producer.connect()
    await producer.send({ topic, messages: values.map((value) => ({ value, headers: { h: [value, 'b'] } })) })
    await producer.disconnect()
  }
  /** Returns the committed offset of partition 0. */
  const committed = async (groupId: string, topic: string): Promise<string> => {
    const admin = kafka.admin()
    const [found] = await admin.fetchOffsets({ groupId, topics: [topic] })
    await admin.disconnect()
    return found!.partitions[0]!.offset
  }
  /** A list that resolves `full` when `push` has added `count` items. */
  const collect = <T>(count: number): { readonly items: T[]; readonly full: Promise<void>; push(item: T): void } => {
    const items: T[] = []
    let done = (): void => {}
    const full = new Promise<void>((resolve) => (done = resolve))
    return {
      items,
      full,
      push: (item) => {
        if (items.push(item) >= count) done()
      },
    }
  }

  it('continues at the first record that is left, if a pattern has `fromBeginning`', async () => {
    await fill('trimmed', ['a', 'b', 'c', 'd'])
    const admin = kafka.admin()
    await admin.setOffsets({ groupId: 'trimmed', topic: 'trimmed', partitions: [{ partition: 0, offset: '1' }] })
    await admin.deleteTopicRecords({ topic: 'trimmed', partitions: [{ partition: 0, offset: '2' }] })
    await admin.disconnect()
    const consumer = consumerOf('trimmed')
    await consumer.subscribe({ topics: [/^trimm/], fromBeginning: true })
    const seen: string[] = []
    await consumer.run({ eachMessage: async ({ message }) => void seen.push(String(message.value)) })
    await expect.poll(() => committed('trimmed', 'trimmed'), { timeout: 60_000 }).toBe('4')
    expect(seen).toEqual(['c', 'd'])
  })

  it('runs the usual first example, also without `connect`', async () => {
    await fill('first', ['a', 'b'])
    const seen = collect<unknown>(2)
    const consumer = consumerOf('first')
    await consumer.subscribe({ topic: 'first', fromBeginning: true })
    await consumer.run({ eachMessage: async (payload) => seen.push(payload) })
    await seen.full
    expect(seen.items[1]).toMatchObject({
      topic: 'first',
      partition: 0,
      message: {
        key: null,
        value: Buffer.from('b'),
        offset: '1',
        headers: { h: [Buffer.from('b'), Buffer.from('b')] },
      },
    })
    await consumer.disconnect()
    expect(await committed('first', 'first')).toBe('2')
  })

  it('delivers batches, and commits only resolved messages', async () => {
    await fill('batches', ['0', '1', '2'])
    const consumer = consumerOf('batches')
    await consumer.subscribe({ topics: [/^batch/], fromBeginning: true })
    const seen = collect<unknown>(1)
    await consumer.run({
      eachBatchAutoResolve: false,
      eachBatch: async (payload) => {
        const { batch } = payload
        payload.resolveOffset('1')
        await payload.heartbeat()
        payload.pause()
        const uncommitted = payload.uncommittedOffsets()
        seen.push([uncommitted, batch.offsetLag(), batch.lastOffset(), batch.highWatermark, consumer.paused()])
        await payload.commitOffsetsIfNecessary(uncommitted)
      },
    })
    await seen.full
    const uncommitted = { topics: [{ topic: 'batches', partitions: [{ partition: '0', offset: '2' }] }] }
    expect(seen.items).toEqual([[uncommitted, '0', '2', '3', [{ topic: 'batches', partitions: [0] }]]])
    await consumer.disconnect()
    expect(await committed('batches', 'batches')).toBe('2')
  })

  it('commits the messages before a failed one', async () => {
    await fill('broken', ['0', '1', '2'])
    const consumer = consumerOf('broken')
    await consumer.subscribe({ topic: 'broken', fromBeginning: true })
    const attempts = collect<string>(2)
    await consumer.run({
      eachMessage: async ({ message: { offset } }) => {
        if (offset !== '2') return
        attempts.push(offset)
        throw new Error('not this one')
      },
    })
    await attempts.full
    expect(await committed('broken', 'broken')).toBe('2')
  })

  it('refuses a heartbeat interval that is as long as the session', () => {
    const options = { groupId: 'slow', heartbeatInterval: 10_000, sessionTimeout: 10_000 }
    expect(() => kafka.consumer(options)).toThrow('must be lower than sessionTimeout')
  })

  it('continues at the offset of `seek`, and stays paused until `resume`', async () => {
    await fill('places', ['0', '1', '2', '3'])
    const consumer = consumerOf('places')
    await consumer.subscribe({ topic: 'places' })
    expect(() => consumer.pause([{ topic: 'places' }])).toThrow('consumer#run must be called first')
    expect(consumer.paused()).toEqual([])
    const seen = collect<string>(2)
    consumer.on(consumer.events.GROUP_JOIN, () => {
      consumer.seek({ topic: 'places', partition: 0, offset: '2' })
      consumer.pause([{ topic: 'places' }])
    })
    await consumer.run({ eachMessage: async ({ message }) => seen.push(message.offset) })
    expect([seen.items, consumer.paused()]).toEqual([[], [{ topic: 'places', partitions: [0] }]])
    consumer.resume([{ topic: 'places', partitions: [0] }])
    await seen.full
    expect(seen.items).toEqual(['2', '3'])
  })

  it('retries a failed message, then crashes and restarts', async () => {
    await fill('fragile', ['a'])
    const consumer = consumerOf('fragile', { retry: { retries: 1, initialRetryTime: 10 } })
    await consumer.subscribe({ topic: 'fragile', fromBeginning: true })
    const events: string[] = []
    const { STOP, DISCONNECT, CRASH } = consumer.events
    for (const name of [STOP, DISCONNECT]) consumer.on(name, ({ type }) => events.push(type))
    consumer.on(CRASH, ({ payload }) => events.push(`${payload.error.name} ${payload.restart}`))
    const seen = collect<string>(3)
    await consumer.run({
      eachMessage: async ({ message }) => {
        seen.push(message.offset)
        if (seen.items.length < 3) throw new Error('not yet')
      },
    })
    await seen.full
    expect(events).toEqual([STOP, DISCONNECT, 'KafkaJSNumberOfRetriesExceeded true'])
  })

  it('assigns partitions with the assigner of the application', async () => {
    let calls = 0
    const own: PartitionAssigner = (config) => {
      const base = PartitionAssigners.roundRobin(config)
      const assign: typeof base.assign = async (group) => {
        calls++
        return await base.assign(group)
      }
      return { ...base, name: 'own', assign, protocol: (topics) => ({ ...base.protocol(topics), name: 'own' }) }
    }
    const assignments = new Map<string, number[]>()
    const both = collect<number>(2)
    for (const name of ['one', 'two']) {
      const consumer = consumerOf('pairs', { partitionAssigners: [own] })
      consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
        expect(payload.groupProtocol).toBe('own')
        assignments.set(name, payload.memberAssignment['pairs'] ?? [])
        if (assignments.size === 2 && [...assignments.values()].every(({ length }) => length === 1)) both.push(0)
        if (both.items.length === 1) both.push(0)
      })
      await consumer.subscribe({ topic: 'pairs' })
      await consumer.run({ eachMessage: async () => {} })
    }
    await both.full
    expect([...assignments.values()].flat().sort((a, b) => a - b)).toEqual([0, 1])
    expect(calls).toBeGreaterThan(0)
  })
})
