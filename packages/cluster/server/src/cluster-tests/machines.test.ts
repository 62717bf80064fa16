/** Brokers that declare their machine. */

import { type NewTopic } from '@ottla/client'
import { fetchLayout, type PlanGoals, planMoves } from '@ottla/client/moves'
import { brokerRegistrationOf, registerBrokerRecordOf } from '@ottla/metadata'
import { prepareCompacted } from '@ottla/platform'
import { expect, it } from 'vitest'
import { replicationAdvice } from '../config/replication-advice.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const OPT_OUT = 'ottla.machine.allow.shared.replicas'

/** Each letter is the machine of a broker. Ids begin at 1. */
async function startOn(machines: string, properties: Record<string, string> = {}, racks = '') {
  const ids = Array.from(machines, (_, index) => index + 1)
  const roles = new Map<number, Roles>(ids.map((id) => [id, id === 1 ? 'broker,controller' : 'broker']))
  const cluster = await SimCluster.format(1, roles)
  for (const id of ids) {
    const rack = racks !== '' && { 'broker.rack': racks[id - 1]! }
    cluster.properties.set(id, { ...properties, ...rack, 'ottla.machine.name': machines[id - 1]! })
  }
  await cluster.startAll()
  const { clock } = cluster
  const kafka = cluster.client()
  const admin = kafka.admin()
  const replicasOf = (topic: string) =>
    [...cluster.node(1).metadataImage.topics.topic(topic)!.partitions.values()].map(({ replicas }) => replicas)
  const lettersOf = (replicas: readonly number[], letters = machines) =>
    replicas
      .map((id) => letters[id - 1]!)
      .sort()
      .join('')
  const create = async (topic: Omit<NewTopic, 'name'>) => {
    await clock.drive(admin.topics.create({ name: 'orders', ...topic }))
    await clock.runFor(100)
  }
  const plan = async (goals: PlanGoals) => planMoves(await clock.drive(fetchLayout(admin)), goals).moves
  return { cluster, clock, kafka, admin, replicasOf, lettersOf, create, plan }
}

it('places new and added partitions on different machines, and evenly', async () => {
  const { clock, admin, replicasOf, lettersOf, create } = await startOn('aabbcc')
  await create({ partitions: 12, replicationFactor: 3 })
  await clock.drive(admin.topics.addPartitions('orders', 24))
  await clock.runFor(100)
  expect(replicasOf('orders').map((replicas) => lettersOf(replicas))).toEqual(Array(24).fill('abc'))
  const counts = [...Map.groupBy(replicasOf('orders').flat(), (id) => id).values()].map(({ length }) => length)
  expect(counts).toEqual(Array(6).fill(12))
})

it('uses every rack, and different machines within a rack', async () => {
  const racks = 'xxxxyy'
  const { replicasOf, lettersOf, create } = await startOn('aabbcc', {}, racks)
  await create({ partitions: 12, replicationFactor: 3 })
  for (const replicas of replicasOf('orders')) {
    expect([lettersOf(replicas), lettersOf(replicas, racks)]).toEqual(['abc', 'xxy'])
  }
})

it('refuses too few machines, explicit assignments and reassignments, and names the opt-out', async () => {
  const { clock, admin, create } = await startOn('aab')
  await expect(create({ replicationFactor: 3 })).rejects.toThrow(/only 2 machine.*allow.shared.replicas=true/)
  await expect(create({ assignments: [[1, 2]] })).rejects.toThrow(/Brokers 1 and 2 .* machine a.*shared.replicas/)
  await create({ assignments: [[1, 3]] })
  const move = (replicas: number[]) =>
    clock.drive(admin.replicas.reassign([{ topic: 'orders', partition: 0, replicas }]))
  await expect(move([1, 2])).rejects.toThrow(OPT_OUT)
  await move([2, 3])
})

it('plans a drain within the machine, and refuses one that would join replicas', async () => {
  const { lettersOf, create, plan } = await startOn('aabbcc')
  await create({ partitions: 6, replicationFactor: 3 })
  expect((await plan({ drain: [6] })).map(({ target }) => lettersOf(target))).toEqual(['abc', 'abc', 'abc'])
  await expect(plan({ drain: [5, 6] })).rejects.toThrow(OPT_OUT)
  await expect(plan({ replicationFactors: new Map([['orders', 4]]) })).rejects.toThrow(OPT_OUT)
})

it('still spreads replicas that may share a machine, and keeps them movable when that ends', async () => {
  const { cluster, clock, admin, replicasOf, lettersOf, create } = await startOn('aaabbb', { [OPT_OUT]: 'true' })
  await create({ partitions: 6, replicationFactor: 4 })
  expect(replicasOf('orders').map((replicas) => lettersOf(replicas))).toEqual(Array(6).fill('aabb'))
  for (const id of [4, 5, 6]) {
    await cluster.stop(id)
    cluster.properties.set(id, { 'ottla.machine.name': 'b' })
    await clock.drive(cluster.start(id))
  }
  const replicas = replicasOf('orders')[0]!.toReversed()
  await clock.drive(admin.replicas.reassign([{ topic: 'orders', partition: 0, replicas }]))
})

it('counts a single machine as one broker for the topics of services and coordinators', async () => {
  const { cluster, clock, kafka, replicasOf } = await startOn('aaa', { 'offsets.topic.replication.factor': '3' })
  await clock.drive(prepareCompacted(kafka, { topic: 'state' }))
  await clock.runFor(100)
  expect(replicasOf('state')[0]).toHaveLength(1)
  const { config, metadata } = cluster.node(1).broker
  expect(replicationAdvice(config, metadata.image)[0]).toMatch(/1 machine.*replication.factor=1.*shared.replicas/)
})

it('lets the balancer replace a dead broker only within its machine', async () => {
  const { cluster, clock, replicasOf, lettersOf, create } = await startOn('aabbcc', {
    'ottla.balancer.mode': 'on',
    'ottla.balancer.interval.ms': '5000',
    'ottla.balancer.dead.broker.timeout.ms': '30000',
  })
  await create({ partitions: 4, replicationFactor: 3 })
  for (const id of [4, 5, 6]) await cluster.stop(id)
  await clock.runFor(120_000)
  expect(replicasOf('orders').map((replicas) => lettersOf(replicas))).toEqual(Array(4).fill('abc'))
  expect(replicasOf('orders').flat()).not.toContain(4)
})

it('keeps the machine in a snapshot of the metadata', async () => {
  const { cluster } = await startOn('a')
  const snapshot = registerBrokerRecordOf(cluster.node(1).metadataImage.cluster.broker(1)!, 30)
  expect(brokerRegistrationOf(snapshot).machine).toEqual({ name: 'a', allowsSharedReplicas: false })
})
