/** An operator removes a hanging disk from `log.dirs`, and puts it back after the broker has run without it. */
import { checkHealth, reportedLosses } from '@ottla/platform'
import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const ALL_LOST = { ranges: [{ from: 0, to: null }] }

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
  expect(await t.losses()).toMatchObject([ALL_LOST])
  await t.restartWith('/kafka,/second')
  expect(await t.health()).toEqual([])
  expect(await t.write('after')).toMatchObject({ offset: 1 })
  await t.restartWith('/kafka,/second')
  expect(await t.stored()).toEqual([['before', 'after'], []])
})

it.for(['stop', 'kill'] as const)('keeps both histories of a sole replica after a %s', async (end) => {
  const t = await withoutDirectory([1], end)
  await t.write('after')
  await t.restartWith('/kafka,/second')
  expect(await t.losses()).toMatchObject([
    { ...ALL_LOST, reason: expect.stringContaining('is kept in /second') as string },
  ])
  expect(await t.stored()).toEqual([['after'], ['before']])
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
