/** An operator removes a hanging disk from `log.dirs`, and puts it back after the broker has run without it. */
import { checkHealth, reportedLosses } from '@ottla/platform'
import { describe, expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const ALL_LOST = { ranges: [{ from: 0, to: null }] }
const AWAITED = { problem: 'no leader', details: expect.stringContaining('put it back into log.dirs') as string }

/** Broker 1 has run without /second, which holds `orders-1` with the record "before". */
async function withoutDirectory(replicas: number[], end: 'stop' | 'kill' = 'stop') {
  const roles = new Map<number, Roles>([[9, 'controller'], ...replicas.map((id) => [id, 'broker'] as const)])
  const cluster = await SimCluster.format(1, roles, { 'offsets.topic.num.partitions': '1' })
  const { clock } = cluster
  const admin = () => cluster.client().admin()
  const create = () => clock.drive(admin().topics.create({ name: 'orders', assignments: [replicas, replicas] }))
  const write = (value: string) => clock.drive(cluster.client().producer().send('orders', { partition: 1, value }))
  const restartWith = async (logDirs: string): Promise<void> => {
    await cluster[end](1)
    cluster.properties.set(1, { ...cluster.properties.get(1), 'log.dirs': logDirs })
    await clock.drive(cluster.start(1))
    await clock.runFor(20_000)
  }
  await cluster.startAll()
  await cluster.addLogDir(1, '/second')
  await create()
  await write('before')
  await clock.runFor(2000)
  expect(cluster.disk(1).paths()).toContain('/second/orders-1/partition.metadata')
  await restartWith('/kafka')
  return {
    cluster,
    write,
    restartWith,
    electUnclean: () => clock.drive(admin().replicas.electLeaders('unclean', [{ topic: 'orders', partition: 1 }])),
    recreate: () => clock.drive(admin().topics.delete('orders')).then(create),
    losses: async () => reportedLosses(await clock.drive(admin().cluster.logDirectories())),
    health() {
      const kafka = cluster.client()
      return clock.drive(checkHealth(kafka.engine, kafka.admin()))
    },
    /** The values in broker 1's replica, and in its strays. */
    async stored(): Promise<string[][]> {
      await cluster.stop(1)
      const disk = cluster.disk(1)
      return [/orders-1\/\d+\.log$/, /-stray\/\d+\.log$/].map((pattern) =>
        disk.paths().flatMap((path) => (pattern.test(path) && String(disk.peek(path)).match(/before|after/g)) || []),
      )
    },
  }
}

it.for(['stop', 'kill'] as const)('deletes the outdated copy of a replicated partition after a %s', async (end) => {
  const t = await withoutDirectory([1, 2, 3], end)
  await t.write('after')
  await t.restartWith('/kafka,/second')
  expect(await t.health()).toEqual([])
  expect(await t.stored()).toEqual([['before', 'after'], []])
})

it.for(['stop', 'kill'] as const)('returns to the records of a sole replica after a %s', async (end) => {
  const t = await withoutDirectory([1], end)
  expect(await t.health()).toMatchObject([AWAITED])
  await t.restartWith('/kafka,/second')
  expect(await t.health()).toEqual([])
  expect(await t.write('after')).toMatchObject({ offset: 1 })
  await t.restartWith('/kafka,/second')
  expect(await t.stored()).toEqual([['before', 'after'], []])
})

it.for(['stop', 'kill'] as const)('keeps both histories of a sole replica after a %s', async (end) => {
  const t = await withoutDirectory([1], end)
  await t.electUnclean()
  await t.write('after')
  await t.restartWith('/kafka,/second')
  expect(await t.losses()).toMatchObject([
    { ...ALL_LOST, reason: expect.stringContaining('is kept in /second') as string },
  ])
  expect(await t.stored()).toEqual([['after'], ['before']])
})

describe('a partition whose directory was removed from all three brokers', { tags: 'long' }, () => {
  const IDS = [1, 2, 3]

  /** Broker 1 stops first, and lacks the record "last". Broker 3 stops last. */
  async function withoutDirectories(end: 'stop' | 'kill', configs: Record<string, string> = {}, affected = IDS) {
    const roles = new Map<number, Roles>([[9, 'controller'], ...IDS.map((id) => [id, 'broker'] as const)])
    const cluster = await SimCluster.format(1, roles, { 'offsets.topic.num.partitions': '1' })
    const { clock } = cluster
    const admin = () => cluster.client().admin()
    const write = (value: string) => clock.drive(cluster.client().producer().send('orders', { partition: 1, value }))
    const startWith = async (logDirs: string, changed: readonly number[], ids = changed): Promise<void> => {
      for (const id of changed) cluster.properties.set(id, { ...cluster.properties.get(id), 'log.dirs': logDirs })
      await clock.drive(Promise.all(ids.map((id) => cluster.start(id))))
      await clock.runFor(60_000)
    }
    await cluster.startAll()
    for (const id of IDS) await cluster.addLogDir(id, '/second')
    await clock.drive(admin().topics.create({ name: 'orders', assignments: [IDS, IDS], configs }))
    await write('first')
    await cluster.stop(1)
    await write('last')
    await clock.runFor(2000)
    for (const id of [2, 3]) await cluster[end](id)
    await startWith('/kafka', affected, IDS)
    return {
      async restartAll(): Promise<void> {
        for (const id of IDS) await cluster[end](id)
        await startWith('/kafka,/second', IDS)
      },
      write,
      async restartWith(logDirs: string, id: number): Promise<void> {
        await cluster[end](id)
        await startWith(logDirs, [id])
      },
      leader: async () => (await clock.drive(admin().topics.describe('orders')))[0]!.partitions[1]!.leader,
      electUnclean: () => clock.drive(admin().replicas.electLeaders('unclean', [{ topic: 'orders', partition: 1 }])),
      losses: async () => reportedLosses(await clock.drive(admin().cluster.logDirectories())),
      health() {
        const kafka = cluster.client()
        return clock.drive(checkHealth(kafka.engine, kafka.admin()))
      },
    }
  }

  it.for([
    ['stop', [1, 2, 3]],
    ['stop', [3, 2, 1]],
    ['kill', [1, 2, 3]],
    ['kill', [3, 2, 1]],
  ] as const)('waits for it, and has all records after a %s and its return on %j', async ([end, order]) => {
    const t = await withoutDirectories(end)
    await t.restartWith('/kafka', 3)
    expect(await t.health()).toMatchObject([AWAITED])
    for (const id of order) await t.restartWith('/kafka,/second', id)
    expect(await t.health()).toEqual([])
    expect(await t.write('after')).toMatchObject({ offset: 2 })
  })

  it.for([
    ['stop', [1, 2, 3]],
    ['stop', [2, 3]],
    ['kill', [2, 3]],
  ] as const)('elects no stale replica after a %s without it on %j, and reports no loss', async ([end, affected]) => {
    const t = await withoutDirectories(end, { 'min.insync.replicas': '2' }, [...affected])
    expect(await t.leader()).toBe(-1)
    await t.restartAll()
    expect(await t.health()).toEqual([])
    expect(await t.write('after')).toMatchObject({ offset: 2 })
  })

  it('continues with the longest log that has returned, if an operator gives up on the last leader', async () => {
    const t = await withoutDirectories('stop')
    for (const id of [1, 2]) await t.restartWith('/kafka,/second', id)
    expect(await t.leader()).toBe(-1)
    await t.electUnclean()
    expect(await t.write('after')).toMatchObject({ offset: 2 })
    expect(await t.losses()).toMatchObject([{ ranges: [{ from: 2, to: null }] }])
  })

  it('restarts empty and reports the loss, if an operator gives up on all of them', async () => {
    const t = await withoutDirectories('stop')
    await t.electUnclean()
    expect(await t.write('after')).toMatchObject({ offset: 0 })
    expect(await t.losses()).toMatchObject([ALL_LOST, ALL_LOST])
  })

  it('does not wait if its topic allows unclean elections', async () => {
    const t = await withoutDirectories('stop', { 'unclean.leader.election.enable': 'true' })
    expect(await t.write('after')).toMatchObject({ offset: 0 })
    expect(await t.losses()).toMatchObject([ALL_LOST])
  })
})

it('elects empty and unaffected replicas cleanly when a directory returns', async () => {
  const roles = new Map<number, Roles>([[9, 'controller'], ...[1, 2, 3].map((id) => [id, 'broker'] as const)])
  const cluster = await SimCluster.format(1, roles, { 'offsets.topic.num.partitions': '1' })
  const { clock } = cluster
  const restartWith = async (logDirs: string): Promise<void> => {
    for (const id of [3, 1, 2]) await cluster.stop(id)
    for (const id of [3, 2, 1]) {
      cluster.properties.set(id, { ...cluster.properties.get(id), 'log.dirs': logDirs })
      await clock.drive(cluster.start(id))
      await clock.runFor(5000)
    }
  }
  await cluster.startAll()
  for (const id of [1, 2, 3]) await cluster.addLogDir(id, '/second')
  const empty = { name: 'empty', partitions: 6, replicationFactor: 2, configs: { 'min.insync.replicas': '2' } }
  await clock.drive(cluster.client().admin().topics.create(empty))
  await clock.runFor(2000)
  await restartWith('/kafka')
  const orders = { name: 'orders', assignments: [[1, 2, 3]], configs: { 'min.insync.replicas': '2' } }
  await clock.drive(cluster.client().admin().topics.create(orders))
  await clock.drive(cluster.client().producer().send('orders', { value: 'a' }))
  await restartWith('/kafka,/second')
  const kafka = cluster.client()
  expect(await clock.drive(checkHealth(kafka.engine, kafka.admin()))).toEqual([])
})

it('does not return to the records of a deleted topic', async () => {
  const t = await withoutDirectory([1])
  await t.recreate()
  await t.restartWith('/kafka,/second')
  expect(await t.health()).toEqual([])
  expect(await t.stored()).toEqual([[], ['before']])
})

it('refuses an order of log.dirs that would abandon the metadata log', async () => {
  const t = await withoutDirectory([1])
  await expect(t.restartWith('/second,/kafka')).rejects.toThrow('Set metadata.log.dir=/kafka')
})
