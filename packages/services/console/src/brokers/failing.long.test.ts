import { type Clock, silentLogger } from '@ottla/base'
import { Kafka, KafkaError } from '@ottla/client'
import { nodeWorld } from '@ottla/client/internal'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { ClusterPage, GroupList, MoveList, MovePlan, Overview, TopicPage } from '../api-types.ts'
import { serveConsole } from '../console.test-support.ts'
import type { FoundRecords } from '../record-types.ts'
import { Leaders } from '../records/leaders.ts'
import { merge } from '../records/merge.ts'
import { PartitionScan } from '../records/scan.ts'
import { walkOptions } from '../records/walk.test-support.ts'
import { POLL_OPTIONS, takeSnapshot } from '../watch/snapshot.ts'
import { FreezingNetwork } from './freezing-network.test-support.ts'
import { LivenessProbe } from './liveness-probe.ts'

const POLL = { timeout: 50_000 }

interface Scene {
  readonly server: RunningKafka
  readonly kafka: Kafka
  readonly url: string
  readonly get: <T>(path: string) => Promise<T>
  /** The console gets no response from broker 3 any more. The controller does not notice it. */
  readonly freeze: () => void
  readonly thaw: () => void
}

/** Each of three brokers has one partition of `single`, with one record. */
async function scene(): Promise<Scene> {
  const server = await startKafka({ brokers: 3, config: { 'offsets.topic.num.partitions': '3' } })
  const kafka = new Kafka({ brokers: server.brokers, logger: silentLogger })
  onTestFinished(async () => {
    await kafka.close()
    await server.stop()
  })
  await kafka.admin().topics.create({ name: 'single', assignments: [[1], [2], [3]] })
  for (const partition of [0, 1, 2]) await kafka.producer().send('single', { partition, value: 'a book' })
  const world = nodeWorld({ logger: silentLogger })
  const network = new FreezingNetwork(world.network)
  const url = await serveConsole(server.bootstrapServers, undefined, undefined, { ...world, network })
  return {
    server,
    kafka,
    url,
    get: async <T>(path: string) => (await (await fetch(`${url}/api${path}`)).json()) as T,
    freeze: () => network.freeze(Number(server.broker(3).address.split(':')[1])),
    thaw: () => network.thaw(),
  }
}

async function search(url: string): Promise<{ partitions: number[]; leftOut: FoundRecords['leftOut'] }> {
  const text = await (await fetch(`${url}/api/topics/single/records`)).text()
  const lines = text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as FoundRecords)
  const partitions = lines.flatMap(({ records }) => records.map(({ partition }) => partition))
  return { partitions: partitions.sort((a, b) => a - b), leftOut: lines.at(-1)!.leftOut }
}

it('searches the other partitions while a broker hangs, and exports them only on request', async () => {
  const { url, freeze, thaw } = await scene()
  freeze()
  expect(await search(url)).toEqual({
    partitions: [0, 1],
    leftOut: [{ partition: 2, reason: 'broker 3 is not responding' }],
  })
  const refused = await fetch(`${url}/api/topics/single/export`)
  expect(refused.status).toBe(503)
  expect(await refused.text()).toContain('Partition 2 cannot be read: broker 3 is not responding.')
  const accepted = await (await fetch(`${url}/api/topics/single/export?without=2`)).text()
  expect(accepted.match(/a book/g)).toHaveLength(2)
  thaw()
  await expect.poll(() => search(url), POLL).toEqual({ partitions: [0, 1, 2], leftOut: [] })
})

it('says why it cannot open a record while its broker hangs', async () => {
  const { get, freeze, thaw } = await scene()
  freeze()
  expect(await get('/topics/single/records/2/0')).toEqual({
    error: { code: 'PARTITIONS_UNAVAILABLE', message: 'Partition 2 cannot be read: broker 3 is not responding.' },
  })
  expect(await get('/topics/single/records/0/0')).toMatchObject({ offset: '0' })
  thaw()
  await expect.poll(() => get('/topics/single/records/2/0'), POLL).toMatchObject({ offset: '0' })
})

it('ends the scan of a partition that loses its leader', async () => {
  const { server, kafka } = await scene()
  const clock = kafka.engine.world.clock
  const leaders = new Leaders(kafka, new LivenessProbe(kafka.engine, clock))
  const options = walkOptions(kafka.engine, { leaders, topic: 'single' })
  const scans = [0, 1, 2].map((partition) => new PartitionScan(options, partition, 0, 1))
  await server.broker(3).kill()
  const lines: FoundRecords[] = []
  for await (const line of merge(scans, [], false, 10, clock)) lines.push(line)
  expect(lines.flatMap(({ records }) => records)).toHaveLength(2)
  expect(lines.at(-1)).toMatchObject({ leftOut: [{ partition: 2, reason: 'there is no leader' }], next: '' })
})

it('names a broker that hangs, and keeps the other numbers live', async () => {
  const { url, kafka, get, freeze, thaw } = await scene()
  const ids = ['a', 'b', 'c', 'd', 'e', 'f']
  for (const id of ids) {
    await kafka.admin().groups.commit(
      id,
      [0, 2].map((partition) => ({ topic: 'single', partition, offset: 0 })),
    )
  }
  const coordinators = (await kafka.admin().groups.list()).map(({ coordinator }) => coordinator)
  expect(coordinators).toContain(3)
  expect((await get<Overview>('/overview')).silent).toEqual([])
  freeze()
  await kafka.producer().send('single', { partition: 0, value: 'a pen' })
  await expect
    .poll(() => get('/overview'), POLL)
    .toMatchObject({ silent: [3], outage: null, problems: [{ kind: 'broker', subject: '3' }] })
  await expect
    .poll(async () => (await get<TopicPage>('/topics/single')).parts.map(({ end }) => end), POLL)
    .toEqual(['2', '1', null])
  const { groups } = await get<GroupList>('/groups')
  expect(ids.map((id) => groups.find((one) => one.id === id)?.unread)).toEqual(
    coordinators.map((id) => (id === 3 ? null : '2')),
  )
  expect((await get<Overview>('/overview')).load.unread.at(-1)).toBeNull()
  const { topic, readers } = await get<TopicPage>('/topics/single')
  expect([topic.groups, readers.length]).toEqual([ids.length, ids.length])
  const { brokers, directories } = await get<ClusterPage>('/cluster')
  expect(brokers[2]).toMatchObject({ isAlive: true, isSilent: true, bytes: null, skew: null })
  expect(brokers[0]!.skew).toBeGreaterThan(0)
  expect(directories.map(({ broker }) => broker)).toEqual([1, 2])
  expect((await fetch(`${url}/api/moves/plan`)).status).toBe(503)
  thaw()
  await expect.poll(() => get('/overview'), POLL).toMatchObject({ silent: [], problems: [] })
})

it('does not say that there are no groups if a broker hangs from the start', async () => {
  const { get, freeze, thaw } = await scene()
  freeze()
  const { hasAllGroups, load } = await get<Overview>('/overview')
  expect([hasAllGroups, load.unread.at(-1)]).toEqual([false, null])
  expect(await get('/topics/single')).toMatchObject({ topic: { groups: null } })
  expect(await get('/groups/billing')).toMatchObject({ error: { code: 'COORDINATOR_NOT_AVAILABLE' } })
  thaw()
  await expect.poll(() => get('/topics/single'), POLL).toMatchObject({ topic: { groups: 0 } })
})

it('keeps the groups and the other numbers if no list of groups comes in time', async () => {
  const { kafka } = await scene()
  const { clock } = kafka.engine.world
  await kafka.admin().groups.commit('billing', [{ topic: 'single', partition: 0, offset: 0 }])
  const probe = new LivenessProbe(kafka.engine, clock)
  const before = await takeSnapshot(kafka, probe, clock, null, false)
  const late = new KafkaError('REQUEST_TIMED_OUT', 'no response in time', { retriable: true })
  const admin = kafka.admin()
  vi.spyOn(kafka, 'admin').mockReturnValue(admin)
  const list = vi.spyOn(admin.groups, 'list').mockRejectedValue(late)
  // For the round, the call takes all of its time.
  const slowClock = {
    now: () => clock.now(),
    monotonic: () => clock.monotonic() + list.mock.calls.length * POLL_OPTIONS.totalTimeoutMs,
  } as Clock
  const { groups, topics, workMs } = await takeSnapshot(kafka, probe, slowClock, before, false)
  expect([...groups.values()]).toMatchObject([{ groupId: 'billing', topics: ['single'], lag: null }])
  expect(topics.get('single')!.ends.size).toBe(3)
  // Otherwise the watcher would take the cluster for a large one, and look less often.
  expect(workMs).toBeLessThan(POLL_OPTIONS.totalTimeoutMs)
})

it('plans moves with the present leader, and only for a broker that exists', async () => {
  const { url, get } = await scene()
  const { moves } = await get<MovePlan>('/moves/plan?drain=3')
  expect(moves).toMatchObject([{ topic: 'single', partition: 2, leader: 3 }])
  for (const id of ['abc', '9', '']) expect((await fetch(`${url}/api/moves/plan?drain=${id}`)).status).toBe(404)
})

it('lists the progress of a move to a dead broker, without waiting for the default timeout', async () => {
  const { server, kafka, get } = await scene()
  await server.broker(3).stop()
  await kafka.admin().replicas.reassign({ topic: 'single', partition: 0, replicas: [1, 2, 3] })
  await expect.poll(async () => (await get<MoveList>('/moves')).moves, POLL).toMatchObject([{ share: 0.5 }])
})
