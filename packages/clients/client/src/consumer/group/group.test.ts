import { silentLogger } from '@ottla/base'
import { ErrorCode, LeaveGroupRequestType } from '@ottla/protocol'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import {
  type AssignorName,
  type Consumer,
  type ConsumerOptions,
  type ConsumerRecord,
  json,
  Kafka,
  KafkaError,
  type TopicPartition,
  topic,
} from '../../index.ts'
import { groupCoordinator } from '../../internal.ts'

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

async function until(isTrue: () => boolean): Promise<void> {
  await expect.poll(isTrue, { interval: 5 }).toBe(true)
}

describe('a group', () => {
  let server: RunningKafka
  let kafka: Kafka
  beforeAll(async () => {
    server = await startKafka()
    kafka = new Kafka({ brokers: server.brokers, missingTopicTimeoutMs: 500, logger: silentLogger })
  })
  afterAll(async () => {
    await kafka.close()
    await server.stop()
  })
  const member = (topic: string | RegExp, options: ConsumerOptions<string | RegExp> = {}): Consumer =>
    kafka.consumer({
      groupId: `group-of-${String(topic)}`,
      topics: [topic],
      autoOffsetReset: 'earliest',
      heartbeatIntervalMs: 20,
      ...options,
    })
  const send = async (topic: string, count: number, partitions: number, from = 0): Promise<void> => {
    const producer = kafka.producer()
    const sends = Array.from({ length: count }, (_, i) =>
      producer.send(topic, { value: `${from + i}`, partition: i % partitions }),
    )
    await Promise.all(sends)
    await producer.close()
  }

  /** What an administrator can do, or the group after the session of the member has run out. */
  const removeFromGroup = async (consumer: Consumer): Promise<void> => {
    const { groupId, memberId } = consumer.groupMetadata
    const members = [{ memberId, groupInstanceId: null, reason: null, unknownTags: null }]
    const request = LeaveGroupRequestType.create({ groupId, members })
    await kafka.engine.call(LeaveGroupRequestType, request, groupCoordinator(groupId))
  }

  it.each([
    ['classic', ['JoinGroupRequest', 'SyncGroupRequest']],
    ['consumer', ['ConsumerGroupHeartbeatRequest']],
  ] as const)('keeps a member while its coordinator is missing among the brokers: %s', async (groupProtocol, names) => {
    const name = `fenced-${groupProtocol}`
    await server.createTopics({ name, partitions: 1 })
    await send(name, 1, 1)
    const failing = new Set<string>(names)
    const attempt = kafka.engine.attempt.bind(kafka.engine)
    const spy = vi.spyOn(kafka.engine, 'attempt').mockImplementation(async (type, ...rest) => {
      if (!failing.delete(type.name)) return await attempt(type, ...rest)
      const errorCode = ErrorCode.BROKER_NOT_AVAILABLE
      throw new KafkaError('BROKER_NOT_AVAILABLE', 'broker 1 is not in the current cluster metadata', {
        errorCode,
        retriable: true,
      })
    })
    onTestFinished(() => spy.mockRestore())
    await using consumer = member(name, { groupProtocol })
    const values: string[] = []
    for await (const { value } of consumer) {
      values.push(String(value))
      break
    }
    expect([values, failing.size]).toEqual([['0'], 0])
  })

  it.each<AssignorName[]>([
    ['cooperative-sticky'],
    ['range'],
    ['roundrobin'],
    ['sticky'],
    ['RoundRobinAssigner'],
    ['range', 'cooperative-sticky'],
  ])('delivers every record exactly once while members join and leave: %s %s', async (...names) => {
    const topic = `moves-${names.join('-')}`
    await server.createTopics({ name: topic, partitions: 6 })
    const seen: string[] = []
    const start = (): { consumer: Consumer; done: Promise<void> } => {
      const consumer = member(topic, { partitionAssignors: names.filter((name) => name !== undefined) })
      const eachRecord = async ({ value }: ConsumerRecord): Promise<void> => {
        await sleep(1)
        seen.push(String(value))
      }
      return { consumer, done: consumer.run({ eachRecord, concurrency: 3 }) }
    }
    const first = start()
    await send(topic, 300, 6)
    await until(() => seen.length > 20)
    const second = start()
    const third = start()
    const all = [first, second, third]
    await until(() => all.every(({ consumer }) => consumer.assignment.length === 2))
    await send(topic, 300, 6, 300)
    await first.consumer.close()
    await first.done
    await until(() => second.consumer.assignment.length === 3 && third.consumer.assignment.length === 3)
    await until(() => seen.length >= 600)
    await Promise.all([second.consumer.close(), third.consumer.close()])
    expect(seen.map(Number).sort((a, b) => a - b)).toEqual(Array.from({ length: 600 }, (_, i) => i))
  })

  it('continues at its committed offsets, and stores metadata with manual commits', async () => {
    await server.createTopics({ name: 'byhand', partitions: 1 })
    await send('byhand', 10, 1)
    const at: TopicPartition = { topic: 'byhand', partition: 0 }
    {
      await using consumer = member('byhand', { autoCommit: false })
      for await (const record of consumer) {
        if (String(record.value) === '3') await consumer.commit(record)
        if (String(record.value) === '6') break
      }
      expect(await consumer.committed()).toEqual([{ ...at, offset: 4, leaderEpoch: 0, metadata: '' }])
      await consumer.commit([{ ...at, offset: 5, metadata: 'mine' }])
    }
    await using consumer = member('byhand')
    for await (const record of consumer) {
      expect(record.offset).toBe(5)
      break
    }
    expect(await consumer.committed([at])).toMatchObject([{ offset: 5, metadata: 'mine' }])
  })

  it('allows `seek` before the first record, and reports removed partitions', async () => {
    await server.createTopics({ name: 'hooks', partitions: 2 })
    await send('hooks', 20, 2)
    const told: string[] = []
    const consumer = member('hooks', {
      onPartitionsAssigned: async (partitions) => {
        await sleep(5)
        told.push(`+${partitions.length}`)
        for (const partition of partitions) consumer.seek(partition, 9)
      },
      onPartitionsRevoked: (partitions) => told.push(`-${partitions.length}`),
      onPartitionsLost: (partitions) => told.push(`lost ${partitions.length}`),
    })
    const seen: string[] = []
    const done = consumer.run({ eachRecord: ({ value }) => seen.push(String(value)) })
    await until(() => seen.length === 2)
    expect(seen.sort()).toEqual(['18', '19'])
    await removeFromGroup(consumer)
    await until(() => told.length === 3)
    await consumer.close()
    await done
    expect(told).toEqual(['+2', 'lost 2', '+2', '-2'])
  })

  it.each(['consumer', 'classic'] as const)(
    'does not process a record twice in transactions if the group removes it meanwhile (%s)',
    async (groupProtocol) => {
      const name = `once-${groupProtocol}`
      await server.createTopics({ name, partitions: 1 })
      await send(name, 1, 1)
      let assigned = 0
      const consumer = member(name, {
        groupProtocol,
        autoCommit: false,
        onPartitionsAssigned: () => {
          assigned++
        },
      })
      const results: string[] = []
      const eachRecord = async ({ topic, partition, offset }: ConsumerRecord): Promise<void> => {
        if (assigned === 1) {
          await removeFromGroup(consumer)
          await until(() => assigned === 2)
        }
        await using producer = kafka.producer({ transactionalId: name })
        const next = { topic, partition, offset: offset + 1 }
        const work = producer.transact((transaction) => transaction.sendOffsets(consumer.groupMetadata, [next]))
        results.push(
          await work.then(
            () => 'succeeded',
            (error: KafkaError) => error.code,
          ),
        )
      }
      const done = consumer.run({ eachRecord })
      await until(() => results.length === 2)
      expect(results).toEqual([expect.stringMatching(/MEMBER|GENERATION/), 'succeeded'])
      await consumer.close()
      await done
    },
  )

  it('returns its partitions to a static member after a restart, without a rebalance', async () => {
    await server.createTopics({ name: 'static', partitions: 2 })
    const told: string[] = []
    const other = member('static', { groupInstanceId: 'b', onPartitionsRevoked: () => told.push('revoked') })
    const first = member('static', { groupInstanceId: 'a' })
    void other.run({ eachRecord: () => {} })
    void first.run({ eachRecord: () => {} })
    await until(() => first.assignment.length === 1 && other.assignment.length === 1)
    told.length = 0
    const before = first.assignment
    const { generationId } = other.groupMetadata
    await first.close()
    await using again = member('static', { groupInstanceId: 'a' })
    void again.run({ eachRecord: () => {} })
    await until(() => again.assignment.length === 1)
    expect(again.assignment).toEqual(before)
    expect(other.groupMetadata.generationId).toBe(generationId)
    expect(told).toEqual([])
    await other.close()
  })

  it.each([0, 12, 21, 27, 36])(
    'can be closed %i ms after a rebalance began, and commits all records',
    async (delayMs) => {
      const stops = `stops-${delayMs}`
      await server.createTopics({ name: stops, partitions: 4 })
      await send(stops, 2000, 4)
      const seen: string[] = []
      let stopped = false
      const eachRecord = async ({ value }: ConsumerRecord): Promise<void> => {
        expect(stopped).toBe(false)
        seen.push(String(value))
        await sleep(0)
      }
      const first = member(stops)
      const done = first.run({ eachRecord })
      await until(() => seen.length > 10)
      const others = [member(stops), member(stops)]
      const runs = others.map((consumer) => consumer.run({ eachRecord }))
      await sleep(delayMs)
      for (const consumer of [first, ...others]) consumer.stop()
      stopped = true
      await Promise.all([done, ...runs])
      await Promise.all([first, ...others].map((consumer) => consumer.close()))
      const committed = await member(stops).committed([0, 1, 2, 3].map((partition) => ({ topic: stops, partition })))
      expect(committed.reduce((sum, one) => sum + (one?.offset ?? 0), 0)).toBe(seen.length)
    },
  )

  it.each(['consumer', 'classic'] as const)(
    'gives its partitions away while its code hangs, and rejoins after that: %s',
    async (groupProtocol) => {
      const hangs = `hangs-${groupProtocol}`
      await server.createTopics({ name: hangs, partitions: 1 })
      await send(hangs, 2, 1)
      const calls: string[] = []
      let end = (): void => {}
      const hanging = new Promise<void>((resolve) => (end = resolve))
      const options = { groupProtocol, rebalanceTimeoutMs: 500 }
      const first = member(hangs, { ...options, maxPollIntervalMs: 100 })
      const runs = [
        first.run({
          eachRecord: async ({ value }) => {
            calls.push(`first ${String(value)}`)
            await hanging
          },
        }),
      ]
      await until(() => calls.length === 1)
      const second = member(hangs, options)
      runs.push(second.run({ eachRecord: ({ value }) => calls.push(`second ${String(value)}`) }))
      await until(() => calls.length === 3)
      expect(calls).toEqual(['first 0', 'second 0', 'second 1'])
      await second.close()
      expect(first.assignment).toEqual([])
      end()
      await until(() => first.assignment.length === 1)
      await first.close()
      await Promise.all(runs)
    },
  )

  it('finds topics by a pattern, and knows its lag', async () => {
    await server.createTopics({ name: 'logs-a', partitions: 1 }, { name: 'logs-b', partitions: 1 })
    await send('logs-a', 5, 1)
    await send('logs-b', 5, 1)
    await using consumer = member(/^logs-/)
    let left = 0
    for await (const _ of consumer) {
      if (++left < 8) continue
      const lag = consumer.lag().reduce((sum, { records }) => sum + records!, 0)
      // The current record is not processed yet.
      expect(lag).toBe(3)
      break
    }
  })

  it('explains why it cannot join', async () => {
    await server.createTopics({ name: 'refused', partitions: 1 })
    const first = member('refused', { partitionAssignors: ['range'] })
    void first.run({ eachRecord: () => {} })
    await until(() => first.assignment.length === 1)
    await using other = member('refused', { partitionAssignors: ['sticky'] })
    await expect(other.run({ eachRecord: () => {} })).rejects.toThrow(/`RoundRobinAssigner` for KafkaJS/)
    await first.close()
  })

  it('moves failed records to retry topics, and at last to a dead letter topic', async () => {
    await server.createTopics({ name: 'work', partitions: 1 }, { name: 'dead', partitions: 1 })
    const producer = kafka.producer()
    const values = ['1', '{', '"always"', '"once"', '5']
    await producer.sendBatch(
      'work',
      values.map((value) => ({ key: 'k', value, headers: { mine: 'x' } })),
    )
    const work = topic('work', { value: json<string | number>() })
    const consumer = kafka.consumer({
      groupId: 'workers',
      topics: [work],
      autoOffsetReset: 'earliest',
      retry: { attempts: 2, delaysMs: [50, 100], deadLetterTopic: 'dead' },
    })
    const seen: string[] = []
    const done = consumer.run({
      eachRecord: (record) => {
        const { topic: name, offset, value } = record
        seen.push(`${name} ${offset} ${value}`)
        const before = seen.filter((one) => one.endsWith(` ${value}`)).length
        if (value === 'always' || (value === 'once' && before < 3)) throw new Error('no luck')
      },
    })
    const dead = kafka.consumer({ topics: ['dead'], autoOffsetReset: 'earliest' })[Symbol.asyncIterator]()
    const first = (await dead.next()).value!
    const second = (await dead.next()).value!
    expect([first.value, second.value].map(String)).toEqual(['{', '"always"'])
    expect(Object.fromEntries(Object.entries(second.headers).map(([name, value]) => [name, String(value)]))).toEqual({
      mine: 'x',
      '__dlq.errors.timestamp': expect.stringMatching(/^\d{13}$/) as string,
      '__dlq.errors.topic': 'work',
      '__dlq.errors.partition': '0',
      '__dlq.errors.offset': '2',
      '__dlq.errors.group': 'workers',
      '__dlq.errors.delivery.count': '6',
      '__dlq.errors.message': 'no luck',
    })
    await consumer.close()
    await done
    expect(seen.filter((one) => one === 'work 3 once').length).toBe(3)
    expect(seen.filter((one) => one === 'work 2 always').length).toBe(6)
    expect(seen.indexOf('work 4 5')).toBeLessThan(seen.lastIndexOf('work 2 always'))
  })
})
