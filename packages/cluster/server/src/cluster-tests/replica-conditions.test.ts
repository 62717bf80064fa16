/** The health check, the metrics and the controller's log agree on why a replica is out of sync. */
import { checkHealth } from '@ottla/platform'
import { expect, it } from 'vitest'
import { metricFamilies } from '../observability/prometheus.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const IDS = [1, 2, 3]
const SEGMENT = '/kafka/orders-0/00000000000000000000.log'
const THROTTLED = { 'leader.replication.throttled.replicas': '*', 'follower.replication.throttled.replicas': '*' }

/** Broker 1 leads `orders`, and node 9 is the controller. */
async function start() {
  const roles = new Map<number, Roles>([[9, 'controller'], ...IDS.map((id): [number, Roles] => [id, 'broker'])])
  const cluster = await SimCluster.format(1, roles, { 'min.insync.replicas': '1' })
  const reasons: unknown[] = []
  cluster.logger = {
    enabled: () => true,
    log: (_, message, fields) => {
      if (message === 'ISR shrank') reasons.push(fields?.['reason'])
    },
    child: () => cluster.logger,
  }
  await cluster.startAll()
  const { clock } = cluster
  const kafka = cluster.client()
  const admin = kafka.admin()
  const producer = kafka.producer()
  const write = (value = 'order') => clock.drive(producer.send('orders', { value }))
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [IDS], configs: THROTTLED }))
  await write()
  const problems = () => clock.drive(checkHealth(kafka.engine, admin))
  const counts = (id: number) =>
    Object.fromEntries(
      (metricFamilies(cluster.metrics(id)).get('ottla_replication_replicas')?.points ?? [])
        .filter(({ value }) => value !== 0)
        .map(({ labels, value }) => [labels['condition']!, value] as const),
    )
  return {
    cluster,
    clock,
    reasons,
    write,
    counts,
    details: async () => (await problems()).find(({ problem }) => /under-replicated|no leader/.test(problem))?.details,
    /** Leaves a backlog that broker 3 cannot copy before `unthrottle`. */
    throttle: async (): Promise<() => Promise<unknown>> => {
      const setRate = (rate: string) =>
        clock.drive(
          admin.configs.change({ type: 'broker', name: '3' }, { set: { 'follower.replication.throttled.rate': rate } }),
        )
      await setRate('1')
      await cluster.stop(3)
      for (let count = 0; count < 4; count++) await write('x'.repeat(900_000))
      return () => setRate('1000000000')
    },
    expectHealthy: async (): Promise<void> => {
      await cluster.until(() => cluster.isInSync('orders'))
      await clock.runFor(10_000)
      expect(await problems()).toEqual([])
      expect(IDS.map(counts)).toEqual(IDS.map(() => ({ healthy: 1 })))
    },
  }
}

it('names a full replica until its disk has space', async () => {
  const { cluster, clock, reasons, write, counts, details, expectHealthy } = await start()
  cluster.disk(3).capacityBytes = cluster.disk(3).usedBytes + 100_000
  await write('x'.repeat(500_000))
  await clock.runFor(5000)
  expect(await details()).toMatch(/In sync: 1,2\. Full on broker 3: free disk space.* includes delete$/)
  expect([counts(3), reasons]).toEqual([{ full: 1 }, ['the replica on broker 3 is full']])
  cluster.disk(3).capacityBytes = Infinity
  await expectHealthy()
})

it('names a slow replica until its disk recovers', async () => {
  const { cluster, clock, reasons, write, counts, details, expectHealthy } = await start()
  const heal = cluster.disk(3).faults.add({ operation: ['sync', 'syncDir'], path: /./, delayMs: 900, times: Infinity })
  for (let second = 0; second < 60; second++) await write().then(() => clock.runFor(1000))
  expect(await details()).toMatch(/Slow on broker 3: /)
  expect([counts(3), reasons]).toEqual([{ slow: 1 }, ['the replica on broker 3 is slow']])
  heal()
  await clock.runFor(150_000)
  await expectHealthy()
})

it.for(['lagging', 'rebuilding'] as const)('names a %s replica until it has caught up', async (condition) => {
  const { cluster, clock, counts, details, throttle, expectHealthy } = await start()
  const unthrottle = await throttle()
  if (condition === 'rebuilding') await cluster.replaceDisk(3)
  await clock.drive(cluster.start(3))
  await clock.runFor(3000)
  expect(await details()).toMatch(new RegExp(`${condition} on broker 3: `, 'i'))
  expect(counts(3)).toEqual({ [condition]: 1 })
  await unthrottle()
  await expectHealthy()
})

it('names an unverified replica while it waits for the others after a crash', async () => {
  const { cluster, clock, counts, details, expectHealthy } = await start()
  for (const id of IDS) cluster.kill(id)
  await clock.drive(cluster.start(3))
  await clock.runFor(1000)
  expect(await details()).toMatch(/Unverified on broker 3: /)
  expect(counts(3)).toEqual({ unverified: 1 })
  await clock.drive(Promise.all([cluster.start(1), cluster.start(2)]))
  await expectHealthy()
})

it('points to the other brokers if a lagging replica has no leader to copy from', async () => {
  const { cluster, clock, write, details } = await start()
  await cluster.stop(3)
  await write()
  for (const id of [2, 1]) await cluster.stop(id)
  await clock.drive(cluster.start(3))
  expect(await details()).toMatch(/Lagging on broker 3: .*start the other brokers.*elect-unclean/)
})

it('names a damaged replica while no other one can repair it', async () => {
  const { cluster, clock, counts, details, expectHealthy } = await start()
  for (const id of [3, 2, 1]) await cluster.stop(id)
  cluster.disk(3).flipBit(SEGMENT, 8 * cluster.disk(3).peek(SEGMENT)!.indexOf('order'))
  await clock.drive(cluster.start(3))
  await clock.runFor(3000)
  expect(await details()).toMatch(/Damaged on broker 3: /)
  expect(counts(3)).toEqual({ damaged: 1 })
  await clock.drive(Promise.all([cluster.start(1), cluster.start(2)]))
  await expectHealthy()
})

it('names an offline replica until its directory is repaired', async () => {
  const { cluster, clock, write, counts, details, expectHealthy } = await start()
  // The first directory has the metadata log, so the broker would not survive its failure.
  await cluster.addLogDir(3, '/second')
  await cluster.until(() => cluster.isInSync('orders'))
  const { replicas } = cluster.client().admin()
  await clock.drive(replicas.moveToDirectory(3, '/second', { topic: 'orders', partition: 0 }))
  await clock.runFor(5000)
  const heal = cluster
    .disk(3)
    .faults.add({ operation: ['write', 'sync'], path: /^\/second/, code: 'EIO', times: Infinity })
  await write()
  await clock.runFor(5000)
  expect(await details()).toMatch(/In sync: 1,2\. Offline on broker 3: repair or replace the log directory/)
  expect(counts(3)).toEqual({ offline: 1 })
  heal()
  await cluster.stop(3)
  await clock.drive(cluster.start(3))
  await expectHealthy()
})
