import { type Roles, SimCluster } from '@ottla/server/test-support'
import { expect, it, onTestFinished } from 'vitest'
import { buildOverview } from '../api/overview.ts'
import { AlertLog } from './alert-log.ts'
import { Watcher } from './watcher.ts'

const CONTEXT = {
  bootstrap: '',
  command: '',
  user: null,
  displayName: null,
  access: { role: null, isReadOnly: false },
  isDemoRunning: false,
}

/** Both partitions of `orders` have a record that is an hour old. Broker 2 stores only partition 0. */
async function watchOrders() {
  const roles = new Map<number, Roles>([
    [1, 'broker,controller'],
    [2, 'broker'],
  ])
  const cluster = await SimCluster.format(1, roles, { 'offsets.topic.num.partitions': '1' })
  await cluster.startAll()
  const { clock } = cluster
  const kafka = cluster.client()
  const { topics, groups } = kafka.admin()
  const configs = { 'cleanup.policy': 'compact' }
  await clock.drive(topics.create({ name: '__consumer_offsets', assignments: [[1]], configs }))
  await clock.drive(topics.create({ name: 'orders', assignments: [[2], [1]] }))
  const write = (partition: number, ageMs = 0) =>
    clock.drive(kafka.producer().send('orders', { value: 'a', partition, timestamp: clock.now() - ageMs }))
  for (const partition of [0, 1]) await write(partition, 3_600_000)
  const alerts = new AlertLog()
  const watcher: Watcher = new Watcher(cluster.client(), clock, () => alerts.update(watcher, clock.now()))
  onTestFinished(() => watcher.close())
  const commit = (...offsets: number[]) =>
    clock.drive(
      groups.commit(
        'billing',
        offsets.map((offset, partition) => ({ topic: 'orders', partition, offset })),
      ),
    )
  /** Starts a member that is stuck, and commits only on request. */
  const join = async () => {
    const consumer = cluster
      .client()
      .consumer({ groupId: 'billing', topics: ['orders'], autoOffsetReset: 'earliest', autoCommit: false })
    void consumer.run(() => {}).catch(() => {})
    await clock.runFor(10_000)
    return consumer
  }
  const lookAfter = async (ms: number) => {
    await clock.drive(watcher.latest())
    await clock.runFor(ms)
    return buildOverview(await clock.drive(watcher.latest()), watcher, CONTEXT)
  }
  const activeAlerts = (afterMs: number) =>
    alerts.list(afterMs, clock.now()).alerts.filter(({ until }) => until === null)
  return { cluster, clock, write, commit, join, lookAfter, activeAlerts }
}

it('does not know the lag of a partition without a leader', async () => {
  const { cluster, commit, join, lookAfter } = await watchOrders()
  await commit(0, 1)
  await join()
  await cluster.stop(2)
  const { readers, unchecked } = await lookAfter(20_000)
  expect(readers).toMatchObject([{ status: 'unknown', unread: null, lagMs: null }])
  expect(unchecked).toContainEqual(expect.stringMatching(/lag of billing.*leader/))
})

it('reports a group whose unread records are deleted, until its offsets are reset', async () => {
  const { cluster, clock, write, commit, lookAfter, activeAlerts } = await watchOrders()
  await write(0)
  await commit(0, 1)
  expect((await lookAfter(5000)).readers).toMatchObject([{ status: 'stopped', unread: '2' }])
  await clock.drive(
    cluster
      .client()
      .admin()
      .topics.deleteRecords([{ topic: 'orders', partition: 0, offset: 2 }]),
  )
  const { readers, problems } = await lookAfter(5000)
  expect(readers).toMatchObject([{ status: 'out of range' }])
  expect(problems).toMatchObject([{ kind: 'out-of-range', text: 'has missed up to 2 deleted records of orders-0.' }])
  expect(activeAlerts(0)).toContainEqual(expect.objectContaining({ kind: 'out-of-range' }))
  await commit(2, 1)
  expect((await lookAfter(5000)).problems).toEqual([])
})

it('reports a committed offset beyond the end of its partition', async () => {
  const { commit, lookAfter } = await watchOrders()
  await commit(5000, 1)
  const { readers, problems, unchecked } = await lookAfter(5000)
  expect(readers).toMatchObject([{ status: 'out of range', unread: null }])
  expect(problems).toMatchObject([{ text: 'has committed offset 5000 in orders-0, which ends at 1.' }])
  expect(unchecked).toEqual([])
})

it('does not know the lag of a partition without a commit', async () => {
  const { commit, join, lookAfter } = await watchOrders()
  await commit(1)
  await join()
  const { readers, problems, unchecked } = await lookAfter(4000)
  expect(problems).toEqual([])
  expect(readers).toMatchObject([{ status: 'unknown', unread: null, lagMs: null }])
  expect(unchecked).toEqual([expect.stringMatching(/lag of billing.*no committed offset/)])
})

it('has a status for a group that has never committed', async () => {
  const { join, lookAfter } = await watchOrders()
  await join()
  expect(await lookAfter(4000)).toMatchObject({ problems: [], readers: [{ status: 'no commits', unread: null }] })
})

it('reports and resolves a stall next to a partition that is never committed', async () => {
  const { clock, commit, join, lookAfter, activeAlerts } = await watchOrders()
  await commit(0)
  const consumer = await join()
  expect((await lookAfter(4000)).readers).toMatchObject([{ status: 'behind', unread: '1', isPartial: true }])
  await clock.drive(consumer.commit([{ topic: 'orders', partition: 0, offset: 1 }]))
  await lookAfter(4000)
  expect(activeAlerts(0)).toEqual([])
})

it('counts the delay of a stopped group from its stop, and lists one alert with the current lag', async () => {
  const { clock, write, commit, join, lookAfter, activeAlerts } = await watchOrders()
  await commit(0, 0)
  const consumer = await join()
  await lookAfter(120_000)
  await clock.drive(consumer.close())
  await write(0)
  const overview = await lookAfter(14_000)
  expect(clock.now() - overview.problems[0]!.since!).toBeLessThan(20_000)
  expect(activeAlerts(30_000).filter(({ kind }) => kind === 'stopped')).toEqual([])
  expect(activeAlerts(0)).toMatchObject([{ kind: 'stopped', text: expect.stringContaining('3 records') as string }])
  expect(overview.activeAlerts).toBe(1)
})
