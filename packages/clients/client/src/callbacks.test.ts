/** Application callbacks that throw or reject. Vitest also fails this file on any unhandled rejection. */
import { runInNewContext } from 'node:vm'
import { LeaveGroupRequestType } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { rangeAssignor } from './consumer/group/range.ts'
import { groupCoordinator } from './engine/destination.ts'
import { type Consumer, type ConsumerOptions, type Kafka, string, topic } from './index.ts'
import { eventually, startClient } from './service.test-support.ts'

const bug = new Error('a bug in the application')
const throws = (): never => {
  throw bug
}
const rejects = (() => Promise.reject(bug)) as () => never
/** Like the promises of Bluebird, Prisma and Knex, it is not an `instanceof Promise`. */
const rejectsInOtherRealm = (): never => runInNewContext('Promise.reject(bug)', { bug }) as never

const GROUP = { groupId: 'g', topics: ['orders'], autoOffsetReset: 'earliest', heartbeatIntervalMs: 20 } as const
const ORDERS = { topic: 'orders', partition: 0 }

async function withRecords(): ReturnType<typeof startClient> {
  const started = await startClient()
  await started.kafka.producer().sendBatch('orders', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  return started
}

async function firstOffset(consumer: AsyncIterable<{ offset: number }>): Promise<number | null> {
  for await (const { offset } of consumer) return offset
  return null
}

async function memberCount(kafka: Kafka): Promise<number> {
  return (await kafka.admin().groups.describe('g'))[0]!.members.length
}

async function evict(kafka: Kafka, { groupMetadata: { groupId, memberId } }: Consumer): Promise<void> {
  const members = [{ memberId, groupInstanceId: null, reason: null, unknownTags: null }]
  await kafka.engine.call(
    LeaveGroupRequestType,
    LeaveGroupRequestType.create({ groupId, members }),
    groupCoordinator(groupId),
  )
}

describe.each(Object.entries({ throws, rejects, rejectsInOtherRealm }))('a callback that %s', (_, fail) => {
  const failOnce = () => vi.fn<() => void>().mockImplementationOnce(fail)

  it.each([{ eachRecord: fail }, { eachBatch: fail }, { eachRecord: fail, orderedBy: 'key' as const }])(
    'as a handler leaves its record unprocessed (%#)',
    async (handler) => {
      const consumer = (await withRecords()).kafka.consumer(GROUP)
      await expect(consumer.run(handler)).rejects.toBe(bug)
      expect(await firstOffset(consumer)).toBe(0)
    },
  )

  describe.each(['consumer', 'classic'] as const)('in a rebalance of the %s protocol', (groupProtocol) => {
    it('reports the first error, leaves the group and can run again', async () => {
      const { kafka } = await withRecords()
      const onPartitionsLost = () => Promise.reject(new Error('a later error'))
      const consumer = kafka.consumer({ ...GROUP, groupProtocol, onPartitionsAssigned: failOnce(), onPartitionsLost })
      await expect(consumer.run(() => {})).rejects.toBe(bug)
      expect(await memberCount(kafka)).toBe(0)
      expect(await firstOffset(consumer)).toBe(0)
    })

    it('still leaves the group on close', async () => {
      const { kafka } = await withRecords()
      const consumer = kafka.consumer({ ...GROUP, groupProtocol, onPartitionsRevoked: fail })
      await firstOffset(consumer)
      await expect(consumer.close()).rejects.toBe(bug)
      expect(await memberCount(kafka)).toBe(0)
    })

    it('still leaves the group after maxPollIntervalMs', async () => {
      const { kafka } = await withRecords()
      const consumer = kafka.consumer({ ...GROUP, groupProtocol, maxPollIntervalMs: 20, onPartitionsLost: fail })
      await expect(consumer.run(async () => await eventually(() => memberCount(kafka)).toBe(0))).rejects.toBe(bug)
    })
  })

  it('as onPartitionsLost after an eviction fails the run', async () => {
    const { kafka } = await withRecords()
    const consumer = kafka.consumer({ ...GROUP, groupProtocol: 'classic', onPartitionsLost: fail })
    await expect(consumer.run({ eachBatch: () => evict(kafka, consumer) })).rejects.toBe(bug)
  })

  it.each<[string, ConsumerOptions]>([
    ['autoOffsetReset', { autoOffsetReset: fail }],
    ['assign', { partitionAssignors: [{ ...rangeAssignor, assign: fail }] }],
    ['userData', { partitionAssignors: [{ ...rangeAssignor, userData: fail }] }],
    ['onAssignment', { partitionAssignors: [{ ...rangeAssignor, onAssignment: fail }] }],
  ])('as %s fails the run', async (name, options) => {
    const consumer = (await withRecords()).kafka.consumer({ ...GROUP, ...options })
    const isOwnError = fail === throws || name === 'assign'
    await expect(consumer.run(() => {})).rejects.toThrow(isOwnError ? bug : `\`${name}\` must not be async`)
  })

  it('as onPositionReset fails the run', async () => {
    const consumer = (await withRecords()).kafka.consumer({ onPositionReset: fail })
    consumer.assign([{ ...ORDERS, offset: 100 }])
    await expect(consumer.run(() => {})).rejects.toBe(bug)
  })

  it('as onOversizedBatch loses no earlier record', async () => {
    const { kafka } = await withRecords()
    await kafka.producer().send('orders', { value: 'oversized', headers: { a: '1', b: '2' } })
    await kafka.producer().send('orders', { value: 'last' })
    const consumer = kafka.consumer({ ...GROUP, maxHeaders: 1, onOversizedBatch: failOnce() })
    const offsets: number[] = []
    await expect(consumer.run(({ offset }) => offsets.push(offset))).rejects.toBe(bug)
    void consumer.run(({ offset }) => offsets.push(offset))
    await eventually(() => offsets).toEqual([0, 1, 2, 4])
  })

  it.each([{}, { retry: { attempts: 2 } }])('as a deserializer loses no record (%o)', async (options) => {
    const orders = topic('orders', { value: { serialize: String, deserialize: failOnce() } })
    const consumer = (await withRecords()).kafka.consumer({ ...GROUP, ...options, topics: [orders] })
    await expect(consumer.run(() => {})).rejects.toMatchObject({ code: 'INVALID_RECORD', cause: bug })
    expect(await firstOffset(consumer)).toBe(0)
  })

  it('as a logger does not disturb a reconnection', async () => {
    using stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
    const { server, kafka } = await startClient({ logger: { debug: fail, info: fail, warn: fail, error: fail } })
    await server.broker(1).kill()
    const sent = kafka.producer().send('orders', { value: 'a' })
    await eventually(() => stderr.mock.calls.join()).toMatch(/the logger failed.*cannot reach a node/)
    await server.broker(1).start()
    expect(await sent).toMatchObject({ offset: 0 })
  })

  it('as a serializer fails only its own call', async () => {
    const producer = (await startClient()).kafka.producer()
    const broken = topic('orders', { value: { ...string(), serialize: fail } })
    const sends = [producer.send(broken, { value: 'a' }), producer.send('orders', { value: 'b' })]
    expect(await Promise.allSettled(sends)).toMatchObject([{ reason: bug }, { value: { offset: 0 } }])
  })

  it('as a filter or progress listener fails the admin call', async () => {
    const { server, kafka } = await withRecords()
    const consumer = kafka.consumer({ ...GROUP, retry: { deadLetterTopic: 'dead' } })
    void consumer.run(fail)
    await server.waitForRecords('dead', { timeout: '1m' })
    await consumer.close()
    const { deadLetters, groups } = kafka.admin()
    const expected = fail === throws ? bug : 'must not be async'
    await expect(groups.lag('g', { only: fail })).rejects.toThrow(expected)
    await expect(deadLetters.redrive('dead', { filter: fail })).rejects.toThrow(expected)
    await expect(deadLetters.redrive('dead', { onProgress: fail })).rejects.toBe(bug)
  })
})

describe.each([null, undefined, Object.create(null)])('a rejection with %o', (reason) => {
  const fail = () => Promise.reject(reason)

  it('fails a send', async () => {
    const broken = topic('orders', { value: { ...string(), serialize: fail } })
    await expect((await startClient()).kafka.producer().send(broken, { value: 'a' })).rejects.toBeInstanceOf(Error)
  })

  it.each(['consumer', 'classic'] as const)('fails a rebalance of the %s protocol', async (groupProtocol) => {
    const consumer = (await startClient()).kafka.consumer({ ...GROUP, groupProtocol, onPartitionsAssigned: fail })
    await expect(consumer.run(() => {})).rejects.toBeInstanceOf(Error)
  })
})

it('accepts a shared record whose handler returns an unrelated value', async () => {
  const { kafka } = await withRecords()
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  const attempts: number[] = []
  const consumer = kafka.shareConsumer({ groupId: 'g', topics: ['orders'] })
  const running = consumer.run(({ deliveryCount }) => attempts.push(deliveryCount) as never)
  await eventually(() => attempts).toEqual([1, 1, 1])
  await consumer.close()
  await running
  await eventually(() => kafka.admin().groups.lag('g')).toMatchObject([{ lag: 0 }])
})

it('fails the run and keeps the record if a share handler returns a misspelled acknowledgement', async () => {
  const { kafka } = await withRecords()
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  const open = () => kafka.shareConsumer({ groupId: 'g', topics: ['orders'] })
  await expect(open().run(() => 'RELEASE' as never)).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' })
  const offsets: number[] = []
  void open().run(({ offset }) => void offsets.push(offset))
  await eventually(() => offsets).toEqual([0, 1, 2])
})

it('flushes earlier records although the serializer of a later one has failed', async () => {
  const { kafka } = await startClient()
  const serialize = async (value: string): Promise<string> => {
    if (value === 'bad') throw new Error('invalid')
    await kafka.health()
    return value
  }
  const orders = topic('orders', { value: { serialize, deserialize: String } })
  const producer = kafka.producer()
  const outcomes = Promise.allSettled(['good', 'bad'].map((value) => producer.send(orders, { value })))
  await producer.flush()
  expect(producer.metrics()['record-send-total']).toBe(1)
  expect(await outcomes).toMatchObject([{ status: 'fulfilled' }, { status: 'rejected' }])
})
