import type { Kafka } from '@ottla/client'
import { TopicReader } from '@ottla/client/internal'
import { comparePartition, Mirrors, planReverse, TopicLog } from '@ottla/platform'
import { expect, it } from 'vitest'
import { TwoClusters } from './mirror.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }

async function mirrorOrders(sourceNodes = 1): Promise<TwoClusters> {
  const two = await TwoClusters.start({ sourceNodes })
  await two.run(two.a.admin().topics.create('orders'))
  await two.write(two.a, 'orders', 'a', 'b')
  await two.mirror({ groups: 'workers' })
  return two
}

async function diverge(two: TwoClusters): Promise<void> {
  await two.run(new Mirrors(two.b).failover('dr'))
  await two.write(two.a, 'orders', 'lost')
  await two.write(two.b, 'orders', 'c', 'd')
}

it.each([1, 3])('a reader that was idle during a failback of %i brokers detects the truncation', async (nodes) => {
  const two = await mirrorOrders(nodes)
  await diverge(two)
  const values: string[] = []
  const reader = new TopicReader(two.a.engine, {
    topic: 'orders',
    apply: ({ value }) => void values.push(String(value)),
    reset: () => void values.splice(0),
  })
  await two.run(reader.catchUp())
  await two.reverse()
  await two.run(reader.catchUp())
  expect(values).toEqual(['a', 'b', 'c', 'd'])
})

it('a follower replaces its state in one step, but keeps it if the topic is recreated', async () => {
  const two = await TwoClusters.start()
  const keys = new Set<string>()
  const sizesAfterReload: number[] = []
  const replace = (replay: () => void): void => {
    keys.clear()
    replay()
    sizesAfterReload.push(keys.size)
  }
  const log = await two.run(TopicLog.open(two.a, { topic: 'state', apply: (key) => keys.add(key), replace }))
  await two.run(log.append(Array.from({ length: 500 }, (_, n) => [`key-${n}`, ''])))
  await two.mirror()
  await two.run(new Mirrors(two.b).failover('dr'))
  await two.run(log.append([['lost', '']]))
  await two.reverse()
  expect(sizesAfterReload).toEqual([500])

  await two.run(new Mirrors(two.a).delete('dr'))
  await two.run(two.a.admin().topics.delete('state'))
  await two.run(two.a.admin().topics.create('state'))
  await two.source.clock.runFor(3000)
  await expect(two.run(log.catchUp())).rejects.toThrow('recreated')
  expect(keys.size).toBe(500)
})

it('a failback rewinds the groups that have read removed records, once they have stopped', async () => {
  const two = await mirrorOrders()
  const { groups } = two.a.admin()
  await diverge(two)
  await two.run(groups.commit('slow', { ...ORDERS, offset: 1 }))
  await two.run(two.a.admin().groups.commit('queue', [{ ...ORDERS, offset: 3 }], { isShareGroup: true }))
  const consumer = two.a.consumer({ groupId: 'archive', topics: ['orders'], autoOffsetReset: 'earliest' })
  void consumer.run({ eachRecord: () => {} })
  await two.source.clock.runFor(10_000)
  await expect(two.reverse()).rejects.toThrow('"archive"')
  await two.run(consumer.close())
  await two.reverse()
  for (const [group, offset] of Object.entries({ archive: 2, queue: 2, slow: 1 })) {
    expect(await two.run(groups.committed(group))).toMatchObject([{ offset }])
  }
})

it('a failback fails an open transaction, and reports one that only the old source has committed', async () => {
  const two = await mirrorOrders()
  const begin = async (transactionalId: string) => {
    const gate = Promise.withResolvers<void>()
    const ended = two.a
      .producer({ transactionalId })
      .transact((transaction) => transaction.send('orders', { value: '' }).then(() => gate.promise))
    await two.caughtUp()
    return () => {
      gate.resolve()
      return two.run(ended)
    }
  }
  const commitEarly = await begin('early')
  await two.write(two.a, 'orders', 'plain')
  await two.caughtUp()
  const commitLate = await begin('late')
  await diverge(two)
  await commitEarly()
  expect(await two.run(planReverse(two.b, two.a, 'dr'))).toMatchObject({
    aborted: [
      { from: 2, to: 3 },
      { from: 4, to: 5 },
    ],
    transactions: ['late'],
  })
  await two.reverse()
  await expect(commitLate()).rejects.toMatchObject({ code: 'PRODUCER_FENCED' })
  expect(await two.read(two.a, 'orders')).toEqual(await two.read(two.b, 'orders'))
})

it('a share group keeps its configs and its progress', async () => {
  const two = await mirrorOrders()
  const group = { type: 'group', name: 'workers' } as const
  const set = { 'share.auto.offset.reset': 'earliest', 'share.isolation.level': 'read_committed' }
  await two.run(
    two.a.admin().configs.change(group, { set: { ...set, 'errors.deadletterqueue.topic.name': 'dlq.private' } }),
  )
  const work = async (kafka: Kafka): Promise<string[]> => {
    const values: string[] = []
    const consumer = kafka.shareConsumer({ groupId: 'workers', topics: ['orders'] })
    void consumer.run({ eachRecord: ({ value }) => void values.push(String(value)) })
    await two.source.clock.runFor(15_000)
    await two.run(consumer.close())
    return values
  }
  await two.run(new Mirrors(two.b).pause('dr'))
  expect(await work(two.a)).toEqual(['a', 'b'])
  const aborted = two.a.producer({ transactionalId: 't' }).transact(async (transaction) => {
    await transaction.send('orders', { value: 'aborted' })
    throw new Error('abort')
  })
  await expect(two.run(aborted)).rejects.toThrow('abort')
  await two.write(two.a, 'orders', 'waiting')
  const { leftBehind } = await two.run(new Mirrors(two.b).promote('dr'))
  expect(await work(two.b)).toEqual(['waiting'])
  expect(leftBehind.join()).toContain('dlq.private is not mirrored')
})

it('a failback keeps the group configs that were left behind, and removes those that it has copied', async () => {
  const two = await mirrorOrders()
  const group = { type: 'group', name: 'workers' } as const
  const configure = async (kafka: Kafka, change: { set?: Record<string, string>; reset?: string[] }) => {
    await two.run(kafka.admin().configs.change(group, change))
    await two.source.clock.runFor(5000)
  }
  await two.run(two.a.admin().groups.commit('workers', [{ ...ORDERS, offset: 0 }], { isShareGroup: true }))
  await configure(two.a, {
    set: { 'errors.deadletterqueue.topic.name': 'dlq.private', 'share.auto.offset.reset': 'earliest' },
  })
  await two.run(new Mirrors(two.b).promote('dr'))
  await two.reverse()
  await configure(two.b, { reset: ['share.auto.offset.reset'] })
  const [described] = await two.run(two.a.admin().configs.describe(group))
  expect(described!.entries.filter(({ source }) => source === 'group')).toMatchObject([{ value: 'dlq.private' }])
  expect((await two.caughtUp(two.a)).warnings.join()).toContain('keeps errors.deadletterqueue.topic.name')
})

it("the source cannot redirect the dead letters of the target's own group before it starts", async () => {
  const two = await mirrorOrders()
  const group = { type: 'group', name: 'workers' } as const
  const name = 'errors.deadletterqueue.topic.name'
  await two.run(two.a.admin().topics.create('dlq.eve'))
  await two.run(two.b.admin().configs.change(group, { set: { [name]: 'dlq.payroll' } }))
  await two.run(two.a.admin().configs.change(group, { set: { [name]: 'dlq.eve' } }))
  await two.source.clock.runFor(5000)
  const [described] = await two.run(two.b.admin().configs.describe(group))
  expect(described!.entries.find((entry) => entry.name === name)?.value).toBe('dlq.payroll')
})

it('remembers what is left behind after the source has gone', async () => {
  const two = await mirrorOrders()
  await two.run(two.a.admin().topics.create('__private'))
  await two.run(two.a.admin().groups.commit('archive', { ...ORDERS, offset: 1 }))
  await two.source.clock.runFor(5000)
  two.source.kill(1)
  const { leftBehind } = await two.until(({ problems }) => problems.length > 0)
  expect(leftBehind.join()).toMatch(/topic __private.*group archive.*ACLs/)
})

it.each([
  ['a missed tombstone', null],
  ['ordinary compaction', 'user'],
])('compares the keys after %s', async (_, value) => {
  const two = await TwoClusters.start()
  const mirrors = new Mirrors(two.b)
  const configs = {
    'cleanup.policy': 'compact',
    'delete.retention.ms': '3000',
    'segment.ms': '200',
    'min.cleanable.dirty.ratio': '0.01',
  }
  await two.run(two.a.admin().topics.create({ name: 'users', configs }))
  const producer = two.a.producer()
  await two.run(producer.send('users', { key: 'ada', value: 'admin' }))
  await two.mirror()
  await two.run(mirrors.pause('dr'))
  await two.run(producer.send('users', { key: 'ada', value }))
  for (let round = 0; round < 4; round++) {
    await two.source.clock.runFor(20_000)
    await two.run(producer.send('users', { key: 'filler', value: '' }))
  }
  const compare = (to: number) =>
    two.run(
      comparePartition(
        { source: two.a, mirror: two.b },
        { topic: 'users', partition: 0, from: 0, to, isCompacted: true },
      ),
    )
  const difference = value === null ? { offset: 0 } : null
  expect(await compare(1)).toMatchObject({ compacted: 1, difference })
  await expect(two.run(mirrors.promote('dr'))).rejects.toThrow('tombstones')
  expect(await two.caughtUp()).toMatchObject({ state: 'mirroring' })
  expect(await compare(6)).toMatchObject({ difference })
  expect(await two.run(mirrors.promote('dr', { acceptGaps: true }))).toMatchObject({ state: 'stopped' })
})

it.each(['ahead of its topic', 'created after the failover'])(
  'a ledger that is %s hides no new dead letter',
  async (kind) => {
    const two = await TwoClusters.start()
    await two.run(two.a.admin().topics.create(['dead', 'billing.retry.0']))
    const fail = (kafka: Kafka) =>
      two.run(kafka.producer().send('dead', { value: '', headers: { '__dlq.errors.group': 'billing' } }))
    const redrive = async (kafka: Kafka, dryRun = false) =>
      (await two.run(kafka.admin().deadLetters.redrive('dead', { dryRun }))).redriven
    const isAhead = kind === 'ahead of its topic'
    await fail(two.a)
    if (isAhead) {
      // The entry also covers a second dead letter, which the mirror never receives.
      const [dead] = await two.run(two.a.admin().topics.describe('dead'))
      await two.run(two.a.producer().send('dead.redriven', { key: `${dead!.id}/0/0`, value: '[[0,2]]' }))
    }
    await two.mirror({ topics: 'dead|billing.*' })
    await two.run(new Mirrors(two.b).failover('dr'))
    await fail(two.a)
    await redrive(two.a)
    await fail(two.b)
    expect(await redrive(two.b, true)).toBe(isAhead ? 1 : 2)
    await two.reverse()
    await two.run(new Mirrors(two.a).promote('dr'))
    expect(await redrive(two.a)).toBe(1)
    expect(await redrive(two.a)).toBe(0)
  },
)

it.each(['mirrored', 'not mirrored'])('a topic that is only named like a ledger stays unchanged (%s)', async (kind) => {
  const two = await TwoClusters.start()
  await two.run(two.a.admin().topics.create(['orders', 'orders.redriven']))
  await two.write(two.a, 'orders.redriven', 'mine')
  await two.mirror(kind === 'mirrored' ? {} : { exclude: 'orders.redriven' })
  await two.run(new Mirrors(two.b).promote('dr'))
  await two.reverse()
  expect(await two.read(two.a, 'orders.redriven')).toEqual(['0:mine'])
})
