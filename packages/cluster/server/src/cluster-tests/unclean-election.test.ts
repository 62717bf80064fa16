import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const INTERVAL_MS = 5000

it.for([
  { type: 'topic', name: 'orders' },
  { type: 'broker', name: '' },
] as const)('elects a stale replica once a $type config allows it for an offline partition', async (resource) => {
  const roles = new Map<number, Roles>([
    [1, 'broker'],
    [2, 'broker'],
    [9, 'controller'],
  ])
  const cluster = await SimCluster.format(1, roles, { 'unclean.leader.election.interval.ms': String(INTERVAL_MS) })
  const { clock } = cluster
  await cluster.startAll()
  const admin = cluster.client().admin()
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [[1, 2]] }))
  await cluster.stop(1)
  await cluster.stop(2)
  await clock.drive(cluster.start(1))
  await clock.runFor(4 * INTERVAL_MS)
  expect(cluster.leaderOf('orders')).toBe(-1)
  await clock.drive(admin.configs.change(resource, { set: { 'unclean.leader.election.enable': 'true' } }))
  await cluster.until(() => cluster.leaderOf('orders') === 1)
})
