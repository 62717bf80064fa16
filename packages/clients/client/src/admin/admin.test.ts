import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Admin, Kafka, type KafkaError, partial } from '../index.ts'

describe('the admin with a real node', () => {
  let server: RunningKafka
  let kafka: Kafka
  let admin: Admin
  beforeAll(async () => {
    server = await startKafka()
    kafka = new Kafka({ brokers: server.brokers, missingTopicTimeoutMs: 500 })
    admin = kafka.admin()
  })
  afterAll(async () => {
    await kafka.close()
    await server.stop()
  })
  const fill = async (topic: string, count: number, partition = 0): Promise<void> => {
    const records = Array.from({ length: count }, (_, i) => ({ value: `${i}`, partition, timestamp: 1000 + i }))
    await kafka.producer().sendBatch(topic, records)
  }

  it('creates, lists, describes, grows and deletes topics', async () => {
    const created = await admin.topics.create([{ name: 'b', partitions: 2, configs: { 'retention.ms': '5000' } }, 'a'])
    expect(created).toMatchObject([
      { name: 'b', partitions: 2, replicationFactor: 1 },
      { name: 'a', partitions: 1 },
    ])
    expect((await admin.topics.list()).map(({ name }) => name)).toEqual(['a', 'b'])
    await admin.topics.addPartitions('b', 3)
    const [b] = await admin.topics.describe('b')
    expect(b).toMatchObject({ id: created[0]!.id, partitions: [{ leader: 1, isr: [1] }, {}, { replicas: [1] }] })
    expect(await admin.topics.delete(['a', 'b'])).toEqual(['a', 'b'])
    expect(await admin.topics.list()).toEqual([])
  })

  it('reports which topics succeeded and which failed', async () => {
    await admin.topics.create('here')
    const { succeeded, failed } = await partial(admin.topics.describe(['gone', 'here']))
    expect(succeeded.map(({ name }) => name)).toEqual(['here'])
    expect([...failed.entries()]).toMatchObject([['gone', { code: 'UNKNOWN_TOPIC_OR_PARTITION', topic: 'gone' }]])
    await expect(admin.topics.create(['here', 'new', 'a/b'])).rejects.toMatchObject({
      code: 'TOPIC_ALREADY_EXISTS',
      topic: 'here',
      succeeded: [{ name: 'new' }],
      message: expect.stringContaining('1 more failed: a/b.') as string,
    })
    await admin.topics.create({ name: 'only-a-check' }, { validateOnly: true })
    expect((await admin.topics.list()).map(({ name }) => name)).toEqual(['here', 'new'])
  })

  it('reads and changes configs, and does not change the other keys', async () => {
    await admin.topics.create({ name: 'configured', configs: { 'retention.ms': '5000' } })
    const resource = { type: 'topic', name: 'configured' } as const
    const read = async (): Promise<Record<string, string | null>> => {
      const [described] = await admin.configs.describe(resource)
      const own = described!.entries.filter(({ source }) => source === 'topic')
      return Object.fromEntries(own.map(({ name, value }) => [name, value]))
    }
    await admin.configs.change(resource, { set: { 'segment.bytes': '2000000' } })
    expect(await read()).toEqual({ 'retention.ms': '5000', 'segment.bytes': '2000000' })
    await admin.configs.change(resource, { reset: ['retention.ms'] }, { validateOnly: true })
    await admin.configs.change(resource, { reset: ['segment.bytes'], append: { 'cleanup.policy': 'compact' } })
    expect(await read()).toEqual({ 'retention.ms': '5000', 'cleanup.policy': 'delete,compact' })
    await expect(admin.configs.change(resource, { set: { 'retention.mss': '1' } })).rejects.toMatchObject({
      code: 'INVALID_CONFIG',
      topic: 'configured',
    })
    const [broker] = await admin.configs.describe({ type: 'broker', name: '1' }, { keys: ['node.id'] })
    expect(broker!.entries).toMatchObject([{ name: 'node.id', value: '1', source: 'static-broker', isReadOnly: true }])
  })

  it('finds offsets by position and by time, and deletes records', async () => {
    await admin.topics.create({ name: 'timed', partitions: 2 })
    await fill('timed', 10)
    const offsets = async (position: Parameters<typeof admin.offsets.list>[1]): Promise<number[]> =>
      (await admin.offsets.list('timed', position)).map(({ offset }) => offset)
    expect(await offsets('start')).toEqual([0, 0])
    expect(await offsets('end')).toEqual([10, 0])
    expect(await offsets(new Date(1004))).toEqual([4, 0])
    expect(await offsets(5000)).toEqual([10, 0])
    expect(await admin.offsets.list({ topic: 'timed', partition: 0 }, 'max-timestamp')).toMatchObject([
      { offset: 9, timestamp: 1009 },
    ])
    expect(await admin.topics.deleteRecords({ topic: 'timed', partition: 0, offset: 3 })).toMatchObject([{ offset: 3 }])
    expect(await offsets('start')).toEqual([3, 0])
    const missing = { topic: 'timed', partition: 7 }
    const { succeeded, failed } = await partial(admin.offsets.list([{ topic: 'timed', partition: 0 }, missing], 'end'))
    expect([succeeded.length, [...failed.keys()]]).toEqual([1, ['timed-7']])
  })

  it('shows the lag of a group in records and in time, plans a reset, and applies it', async () => {
    await admin.topics.create({ name: 'read', partitions: 2 })
    await fill('read', 10)
    await admin.groups.commit('billing', [
      { topic: 'read', partition: 0, offset: 4, metadata: 'hello' },
      { topic: 'read', partition: 1, offset: 0 },
    ])
    expect(await admin.groups.list()).toMatchObject([{ groupId: 'billing', state: 'Empty', coordinator: 1 }])
    expect(await admin.groups.committed('billing')).toMatchObject([{ offset: 4, metadata: 'hello' }, { offset: 0 }])
    const [first, second] = await admin.groups.lag('billing', { time: true })
    expect(first).toMatchObject({ committed: 4, start: 0, end: 10, lag: 6, member: null })
    expect(Math.abs(Date.now() - 1004 - first!.lagMs!)).toBeLessThan(60_000)
    expect(second).toMatchObject({ lag: 0, lagMs: 0 })

    const plan = await admin.groups.planReset('billing', 'read', { to: new Date(1002) })
    expect(plan.map(({ before, offset }) => [before, offset])).toEqual([
      [4, 2],
      [0, 0],
    ])
    expect(await admin.groups.committed('billing')).toMatchObject([{ offset: 4 }, {}])
    await admin.groups.commit('billing', plan)
    expect(await admin.groups.committed('billing')).toMatchObject([{ offset: 2 }, {}])
    const shifted = await admin.groups.planReset('billing', 'read', { shift: 100 })
    expect(shifted.map(({ offset }) => offset)).toEqual([10, 0])

    await admin.groups.deleteOffsets('billing', { topic: 'read', partition: 1 })
    expect((await admin.groups.committed('billing')).length).toBe(1)
    const { succeeded, failed } = await partial(admin.groups.delete(['billing', 'missing']))
    expect([succeeded, failed.get('missing')?.code]).toEqual([['billing'], 'GROUP_ID_NOT_FOUND'])
    const error = (await admin.groups.describe('billing').catch((caught: unknown) => caught)) as KafkaError
    expect(error.code).toBe('GROUP_ID_NOT_FOUND')
  })

  it('does not decompress a huge batch for the lag in time', async () => {
    await admin.topics.create('huge')
    const producer = kafka.producer({ compression: 'zstd', batchBytes: 4_000_000 })
    const hour = 3_600_000
    const value = Buffer.alloc(600_000)
    await producer.sendBatch(
      'huge',
      [2, 1].map((hours) => ({ value, timestamp: Date.now() - hours * hour })),
    )
    await admin.groups.commit('archive', { topic: 'huge', partition: 0, offset: 1 })
    const [lag] = await admin.groups.lag('archive', { time: true })
    expect(Math.round(lag!.lagMs! / hour)).toBe(2)
    await admin.groups.delete('archive')
  })

  it('counts the records behind an open transaction as lag', async () => {
    await admin.topics.create('blocked')
    const transaction = await kafka.producer({ transactionalId: 'slow' }).beginTransaction()
    await transaction.send('blocked', { value: 'a', timestamp: Date.now() - 60_000 })
    await fill('blocked', 2)
    await admin.groups.commit('audit', { topic: 'blocked', partition: 0, offset: 0 })
    const [lag] = await admin.groups.lag('audit', { time: true })
    await transaction.abort()
    await admin.groups.delete('audit')
    expect(lag).toMatchObject({ end: 3, lag: 3 })
    expect(lag!.lagMs).toBeGreaterThanOrEqual(60_000)
  })

  it('shows the members of a group, and protects their offsets', async () => {
    await admin.topics.create('live')
    await fill('live', 3)
    const consumer = kafka.consumer({ topics: ['live'], groupId: 'live', autoOffsetReset: 'earliest' })
    for await (const { offset } of consumer) {
      if (offset < 2) continue
      const [group] = await admin.groups.describe('live')
      expect(group).toMatchObject({
        type: 'consumer',
        state: 'Stable',
        assignor: 'uniform',
        members: [{ clientId: 'ottla', instanceId: null, assignment: [{ topic: 'live', partition: 0 }] }],
      })
      const [lag] = await admin.groups.lag('live')
      expect(lag).toMatchObject({ end: 3, member: { memberId: group!.members[0]!.memberId }, lagMs: null })
      const change = admin.groups.commit('live', { topic: 'live', partition: 0, offset: 0 })
      await expect(change).rejects.toThrow('Stop its consumers first')
      await expect(admin.groups.delete('live')).rejects.toMatchObject({ code: 'NON_EMPTY_GROUP' })
      break
    }
    await consumer.close()
    expect(await admin.groups.delete('live')).toEqual(['live'])
  })
})
