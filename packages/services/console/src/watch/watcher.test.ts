import { type Roles, SimCluster } from '@ottla/server/test-support'
import { expect, it, onTestFinished, vi } from 'vitest'
import { findingsOf } from './alerts.ts'
import { timeLagOf } from './group-status.ts'
import { Watcher } from './watcher.ts'

const GROUP_COUNT = 20

async function watchStoppedGroups(firstAgeMs = 3_600_000) {
  const roles = new Map<number, Roles>([[1, 'broker,controller']])
  const settings = { 'offsets.topic.num.partitions': '1', 'offsets.topic.replication.factor': '1' }
  const cluster = await SimCluster.format(1, roles, settings)
  await cluster.startAll()
  const { clock } = cluster
  const kafka = cluster.client()
  const admin = kafka.admin()
  const fill = async (ageMs: number): Promise<void> => {
    await admin.topics.create({ name: 'orders', assignments: [[1]] })
    await kafka.producer().send('orders', { value: 'a', timestamp: clock.now() - ageMs })
    for (let index = 0; index < GROUP_COUNT; index++) {
      await admin.groups.commit(`group-${index}`, [{ topic: 'orders', partition: 0, offset: 0 }])
    }
  }
  await clock.drive(fill(firstAgeMs))
  const watcher = new Watcher(cluster.client(), clock)
  onTestFinished(() => watcher.close())
  const readGroup = async () => (await clock.drive(watcher.latest())).groups.get('group-0')!
  await readGroup()
  const requestsPerPoll = async (request: string): Promise<number> => {
    const id = { group: 'kafka.network', type: 'RequestMetrics', name: 'TotalTimeMs', tags: { request } }
    const before = cluster.metrics(1).sample(id)!.value
    await clock.drive(watcher.refresh())
    return cluster.metrics(1).sample(id)!.value - before
  }
  return { cluster, clock, admin, watcher, fill, readGroup, requestsPerPoll }
}

it('groups share their offset lookups, and unread records are fetched once', async () => {
  const { requestsPerPoll } = await watchStoppedGroups()
  expect(await requestsPerPoll('ListOffsets')).toBeLessThan(GROUP_COUNT)
  expect(await requestsPerPoll('FetchConsumer')).toBe(0)
  expect(await requestsPerPoll('DescribeGroups')).toBe(0)
})

it('does not reuse the timestamps of a deleted topic', async () => {
  const { clock, admin, watcher, fill, readGroup } = await watchStoppedGroups()
  await clock.drive(admin.topics.delete('orders').then(() => fill(0)))
  watcher.invalidate()
  expect(timeLagOf(await readGroup())).toBeLessThan(60_000)
})

it('reports groups that stopped before the first poll, also without readers', async () => {
  const { clock, watcher } = await watchStoppedGroups()
  const stopped = () => findingsOf(watcher).filter(({ kind }) => kind === 'stopped')
  expect(stopped()[0]!.text).toBe(
    'Group group-0 has no active members and a lag of 1 record, the oldest from 60 min ago.',
  )
  clock.jumpWall(3_600_000)
  await clock.drive(watcher.refresh())
  expect(stopped()).toHaveLength(GROUP_COUNT)
})

it('reports a group whose next record has a timestamp in the future', async () => {
  const { clock, watcher, readGroup } = await watchStoppedGroups(-1_800_000)
  expect(timeLagOf(await readGroup())).toBeNull()
  await clock.runFor(20_000)
  expect(findingsOf(watcher).filter(({ kind }) => kind === 'stopped')).toHaveLength(GROUP_COUNT)
  expect(Math.round(timeLagOf(await readGroup())! / 10_000)).toBe(2)
})

it('serves the concurrent requests of the first page with one poll', async () => {
  const { cluster, clock } = await watchStoppedGroups()
  const onPoll = vi.fn()
  const watcher = new Watcher(cluster.client(), clock, onPoll)
  onTestFinished(() => watcher.close())
  const first = watcher.latest()
  await clock.runFor(1)
  expect(onPoll).not.toHaveBeenCalled()
  await clock.drive(Promise.all([first, watcher.latest()]))
  expect(onPoll).toHaveBeenCalledOnce()
})

it('gives a fresh snapshot to every concurrent request after an idle period', async () => {
  const { clock, admin, watcher } = await watchStoppedGroups()
  await clock.runFor(45_000)
  await clock.drive(admin.topics.create({ name: 'returns', assignments: [[1]] }))
  expect(watcher.snapshot!.topics.has('returns')).toBe(false)
  const snapshots = await clock.drive(Promise.all([watcher.latest(), watcher.latest()]))
  expect(snapshots.map(({ topics }) => topics.has('returns'))).toEqual([true, true])
})
