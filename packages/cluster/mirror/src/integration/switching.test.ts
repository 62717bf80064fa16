import { beginReverse, comparePartition, Mirrors, planReverse } from '@ottla/platform'
import { describe, expect, it } from 'vitest'
import { addressOf, TwoClusters } from './mirror.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }

async function mirrored(options: Parameters<typeof TwoClusters.start>[0] = {}) {
  const two = await TwoClusters.start(options)
  await two.run(two.a.admin().topics.create({ name: 'orders', partitions: 2 }))
  await two.write(two.a, 'orders', 'a', 'b')
  await two.mirror({ groups: '.*' })
  return two
}

describe('a promotion', () => {
  it('waits for the producers of the source, and loses no record and no offset', async () => {
    const two = await mirrored()
    const waits = new Set<string | null>()
    const promoted = new Mirrors(two.b).promote('dr', { onStatus: ({ waitingFor }) => waits.add(waitingFor) })
    for (const value of ['c', 'd', 'e', 'f']) {
      await two.source.clock.runFor(2000)
      await two.write(two.a, 'orders', value)
    }
    await two.run(two.a.admin().groups.commit('billing', { ...ORDERS, offset: 6 }))
    expect(await two.run(promoted)).toMatchObject({ state: 'stopped', lag: 0, abortedTransactions: 0 })
    expect(waits).toContain('the source is still receiving writes, for example in orders-0. Stop its producers')
    await two.write(two.b, 'orders', 'g')
    expect(await two.read(two.b, 'orders')).toEqual(['0:a', '1:b', '2:c', '3:d', '4:e', '5:f', '6:g'])
    await two.run(two.a.admin().groups.commit('billing', { ...ORDERS, offset: 1 }))
    await two.source.clock.runFor(10_000)
    expect(await two.run(two.b.admin().groups.committed('billing'))).toMatchObject([{ offset: 6 }])
  })

  it('does not rewind a group that has already moved, unless the source commits again', async () => {
    const two = await mirrored()
    const commit = async (kafka: typeof two.a, group: string, offset: number): Promise<void> => {
      await two.run(kafka.admin().groups.commit(group, { ...ORDERS, offset }))
      await two.source.clock.runFor(3000)
    }
    for (const group of ['moved', 'reset']) {
      await commit(two.a, group, 1)
      await commit(two.b, group, 2)
    }
    await commit(two.a, 'reset', 0)
    await two.run(new Mirrors(two.b).promote('dr'))
    expect(await two.run(two.b.admin().groups.committed('moved'))).toMatchObject([{ offset: 2 }])
    expect(await two.run(two.b.admin().groups.committed('reset'))).toMatchObject([{ offset: 0 }])
  })

  it('does not complete while the source is unreachable', async () => {
    const two = await mirrored()
    two.source.kill(1)
    const promoted = new Mirrors(two.b).promote('dr')
    promoted.catch(() => {})
    await two.until(({ waitingFor }) => waitingFor?.startsWith('the source node1:9092') === true)
    await two.run(new Mirrors(two.b).resume('dr'))
    await expect(two.run(promoted)).rejects.toThrow('was canceled')
  })
})

describe('a failover', () => {
  it.for([0, 30, 80, 150, 250])('aborts open transactions, also if all brokers crash after %i ms', async (ms) => {
    const two = await mirrored({ targetNodes: 3 })
    const producer = two.a.producer({ transactionalId: 't' })
    const open = producer.transact((one) =>
      one.send('orders', { partition: 0, value: 'open' }).then(() => new Promise(() => {})),
    )
    open.catch(() => {})
    await two.caughtUp()
    two.source.kill(1)
    const failover = new Mirrors(two.b).failover('dr')
    await two.source.clock.runFor(ms)
    for (const id of [11, 12, 13]) two.target.kill(id)
    await two.target.startAll()
    expect(await two.run(failover)).toMatchObject({ state: 'stopped', lag: 0, abortedTransactions: 1 })
    await two.write(two.b, 'orders', 'c')
    expect(await two.read(two.b, 'orders')).toEqual(['0:a', '1:b', '4:c'])
  })

  it("does not mistake a local producer's batch for a duplicate of a mirrored one", async () => {
    const two = await TwoClusters.start()
    await two.run(two.b.admin().topics.create('local'))
    const older = two.b.producer()
    await two.run(older.send('local', { value: 'takes the producer id 0' }))
    await two.run(two.a.admin().topics.create('orders'))
    for (const value of ['a', 'b']) await two.write(two.a, 'orders', value)
    await two.mirror()
    await two.run(new Mirrors(two.b).failover('dr'))
    await two.run(older.send('orders', { value: 'older' }))
    await two.write(two.b, 'orders', 'newer')
    expect(await two.read(two.b, 'orders')).toEqual(['0:a', '1:b', '2:older', '3:newer'])
    const producers = await two.run(two.b.admin().transactions.producers(ORDERS))
    expect(Math.max(...producers.map(({ producerId }) => Number(producerId)))).toBeGreaterThanOrEqual(2 ** 40)
  })
})

describe('a failback', () => {
  it('removes what only the old source has, on all its replicas, and allows the next switch', async () => {
    const two = await mirrored({ sourceNodes: 3 })
    await two.run(new Mirrors(two.b).failover('dr'))
    await two.write(two.a, 'orders', 'only old', 'only old')
    await two.write(two.b, 'orders', 'c', 'd', 'e')
    const plan = await two.run(planReverse(two.b, two.a, 'dr'))
    expect(plan.extra).toEqual([{ ...ORDERS, from: 2, to: 4 }])
    await two.run(beginReverse(two.a, 'dr', plan, { from: addressOf(11) }))
    await expect(two.write(two.a, 'orders', 'x')).rejects.toMatchObject({ code: 'POLICY_VIOLATION' })
    await two.source.clock.runFor(3000)
    expect(await two.read(two.a, 'orders')).toHaveLength(4)
    const follower = [1, 2, 3].find((id) => id !== two.source.leaderOf('orders'))!
    two.source.kill(follower)
    await two.run(new Mirrors(two.a).resume('dr'))
    await two.until(({ waitingFor }) => waitingFor?.includes(`${follower} are not truncated`) === true, two.a)
    await two.run(two.source.start(follower))
    await two.caughtUp(two.a)
    await two.source.until(() => two.source.isInSync('orders'))
    // Idle brokers move their records from the write-ahead log to the segments.
    await two.source.clock.runFor(3000)
    const files = [1, 2, 3].map((id) => two.source.disk(id).peek('/kafka/orders-0/00000000000000000000.log'))
    expect(files[0]).not.toHaveLength(0)
    expect(files).toEqual([files[0], files[0], files[0]])
    const clients = { source: two.b, mirror: two.a }
    const compared = await two.run(comparePartition(clients, { ...ORDERS, from: 0, to: 5, isCompacted: false }))
    expect(compared).toEqual({ equal: 5, compacted: 0, difference: null })

    await two.run(new Mirrors(two.a).promote('dr'))
    await two.write(two.a, 'orders', 'f')
    await two.run(beginReverse(two.b, 'dr', await two.run(planReverse(two.a, two.b, 'dr')), { from: addressOf(1) }))
    await two.run(new Mirrors(two.b).resume('dr'))
    await two.caughtUp()
    expect(await two.read(two.b, 'orders')).toEqual(['0:a', '1:b', '2:c', '3:d', '4:e', '5:f'])
  })
})

it('a group config that the target rejects is left behind, and blocks neither the others nor a promotion', async () => {
  const two = await TwoClusters.start({ targetProperties: { 'group.share.max.record.lock.duration.ms': '40000' } })
  const group = { type: 'group', name: 'workers' } as const
  const set = { 'share.record.lock.duration.ms': '50000', 'share.isolation.level': 'read_committed' }
  await two.run(two.a.admin().topics.create('orders'))
  await two.run(two.a.admin().configs.change(group, { set }))
  expect((await two.mirror({ groups: '.*' })).problems).toEqual([])
  const { leftBehind } = await two.run(new Mirrors(two.b).promote('dr'))
  expect(leftBehind.join()).toContain('share.record.lock.duration.ms of group workers')
  const [described] = await two.run(two.b.admin().configs.describe(group))
  expect(described!.entries.filter(({ source }) => source === 'group')).toMatchObject([{ value: 'read_committed' }])
})

it('the brokers do not promote over a gap that appears after the client has stopped waiting', async () => {
  const two = await TwoClusters.start()
  const mirrors = new Mirrors(two.b)
  await two.run(two.a.admin().topics.create('orders'))
  await two.write(two.a, 'orders', 'a')
  await two.mirror()
  await two.run(mirrors.pause('dr'))
  await two.write(two.a, 'orders', 'missed', 'b')
  await two.run(two.a.admin().topics.deleteRecords({ topic: 'orders', partition: 0, offset: 2 }))
  await two.source.stop(1)
  const abort = new AbortController()
  const promotion = mirrors.promote('dr', { signal: abort.signal, onStatus: () => abort.abort() })
  await expect(two.run(promotion)).rejects.toMatchObject({ code: 'ABORTED' })
  await two.run(two.source.start(1))
  await two.source.clock.runFor(60_000)
  expect((await two.run(mirrors.describe('dr'))).waitingFor).toContain('--accept-gaps')
  expect(await two.run(mirrors.promote('dr', { acceptGaps: true }))).toMatchObject({ state: 'stopped' })
})

it('promotes partitions that are empty, purged or end with a marker', async () => {
  const two = await TwoClusters.start({ targetNodes: 3 })
  await two.run(two.a.admin().topics.create(['empty', 'purged', 'marked']))
  await two.write(two.a, 'purged', 'a', 'b')
  await two.run(two.a.admin().topics.deleteRecords({ topic: 'purged', partition: 0, offset: 2 }))
  await two.mirror()
  const producer = two.a.producer({ transactionalId: 'last' })
  await two.run(producer.transact((transaction) => transaction.send('marked', { value: '' })))
  const { partitions } = await two.run(new Mirrors(two.b).promote('dr'))
  expect(Object.fromEntries(partitions.map(({ topic, end }) => [topic, end]))).toEqual({
    empty: 0,
    purged: 2,
    marked: 2,
  })
})
