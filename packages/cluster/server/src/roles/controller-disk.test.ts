/** The disk of the active controller is full or fails. */
import { describe, expect, it } from 'vitest'
import { type Roles, SimCluster } from '../cluster-tests/cluster.test-support.ts'
import { createTopics } from '../lifecycle/create-topics.ts'

const BROKER = 4
const THREE_AND_ONE: ReadonlyMap<number, Roles> = new Map([
  [1, 'controller'],
  [2, 'controller'],
  [3, 'controller'],
  [BROKER, 'broker'],
])

function fill(cluster: SimCluster, id: number): void {
  const disk = cluster.disk(id)
  disk.capacityBytes = disk.usedBytes
}

async function create(cluster: SimCluster, broker: number, name: string): Promise<void> {
  await cluster.clock.drive(createTopics(cluster.node(broker).broker, [{ name }]))
}

describe('another controller takes over', () => {
  it('if the disk is full, and the old one follows again when its disk has room', async () => {
    const cluster = await SimCluster.format(1, THREE_AND_ONE)
    await cluster.startAll()
    await create(cluster, BROKER, 'before')
    const full = await cluster.elected()
    fill(cluster, full)
    await create(cluster, BROKER, 'meanwhile')
    const next = await cluster.elected()
    expect(next).not.toBe(full)
    cluster.disk(full).capacityBytes = Infinity
    await cluster.clock.runFor(5000)
    // Without `next`, there is a majority only if the controller with the full disk works again.
    cluster.kill(next)
    await create(cluster, BROKER, 'after')
    const { topics } = cluster.node(BROKER).broker.metadata.image
    for (const name of ['before', 'meanwhile', 'after']) expect(topics.topic(name)).toBeDefined()
    await cluster.stopAll()
  })

  it('if the disk fails', async () => {
    const cluster = await SimCluster.format(2, THREE_AND_ONE)
    await cluster.startAll()
    const broken = await cluster.elected()
    cluster.disk(broken).faults.add({ operation: ['write', 'sync'], code: 'EIO', times: Infinity })
    await create(cluster, BROKER, 'meanwhile')
    expect(await cluster.elected()).not.toBe(broken)
    cluster.kill(broken)
    await cluster.stopAll()
  })
})

it('a single controller with a full disk serves reads, and accepts changes again when there is room', async () => {
  const cluster = await SimCluster.format(3, new Map([[1, 'broker,controller']]))
  await cluster.startAll()
  await create(cluster, 1, 'before')
  fill(cluster, 1)
  await expect(create(cluster, 1, 'refused')).rejects.toThrow('the disk with the metadata log is full')
  await cluster.clock.runFor(30_000)
  expect(cluster.activeController).toBe(1)
  const kafka = cluster.client()
  expect(await cluster.clock.drive(kafka.admin().topics.list())).toMatchObject([{ name: 'before' }])
  cluster.disk(1).capacityBytes = Infinity
  await cluster.clock.runFor(5000)
  await create(cluster, 1, 'after')
  await cluster.clock.drive(kafka.close())
  await cluster.stopAll()
})

it('a broker that starts while the disk of the controller is full registers when there is room', async () => {
  const cluster = await SimCluster.format(4, new Map([[1, 'controller']]))
  await cluster.startAll()
  await cluster.add(BROKER, 'broker')
  await cluster.clock.runFor(1000)
  fill(cluster, 1)
  cluster.clock.schedule(5000, () => {
    cluster.disk(1).capacityBytes = Infinity
  })
  await cluster.clock.drive(cluster.start(BROKER))
  expect(cluster.node(BROKER).metadataImage.cluster.brokers.get(BROKER)).toMatchObject({ fenced: false })
  await cluster.stopAll()
})
