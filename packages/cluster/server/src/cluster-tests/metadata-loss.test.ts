/** Controllers lose their metadata, or a part of it. The copies that remain are never overwritten. */
import { expect, it } from 'vitest'
import { complaints } from '../complaints.test-support.ts'
import { createTopics } from '../lifecycle/create-topics.ts'
import { hostOf, SimCluster } from './cluster.test-support.ts'

const IDS = [1, 2, 3]
const SEGMENT = '/kafka/__cluster_metadata-0/00000000000000000000.log'

async function startCluster(seed: number, isStatic: boolean): Promise<SimCluster> {
  const voters = IDS.map((id) => `${id}@${hostOf(id)}:9093`).join()
  const roles = new Map(IDS.map((id) => [id, 'broker,controller'] as const))
  const cluster = await SimCluster.format(seed, roles, isStatic ? { 'controller.quorum.voters': voters } : {})
  if (isStatic) {
    for (const id of IDS) await cluster.add(id, 'broker,controller')
  }
  await cluster.startAll()
  await cluster.clock.drive(createTopics(cluster.node(1).broker, [{ name: 'orders', partitions: 3 }]))
  await cluster.clock.runFor(2000)
  return cluster
}

// The seeds give the second cluster the same leader or another one. With time, its log becomes the longer one.
it.for([1, 2, 3, 4, 5, 6])('two empty static voters do not erase the metadata of the third (%i)', async (seed) => {
  const cluster = await startCluster(seed, true)
  const leader = await cluster.elected()
  const whole = IDS.find((id) => id !== leader)!
  const lost = IDS.filter((id) => id !== whole)
  for (const id of IDS) cluster.kill(id)
  const before = Buffer.from(cluster.disk(whole).peek(SEGMENT)!)
  for (const id of lost) await cluster.add(id, 'broker,controller')
  await cluster.clock.drive(Promise.all(lost.map((id) => cluster.start(id))))
  if (seed % 2 === 0) {
    await cluster.clock.drive(createTopics(cluster.node(lost[0]!).broker, [{ name: 'other', partitions: 30 }]))
  }
  await expect(cluster.clock.drive(cluster.start(whole))).rejects.toThrow('ottla storage recover-quorum')
  expect(cluster.disk(whole).peek(SEGMENT)!.subarray(0, before.length)).toEqual(before)
  expect(cluster.disk(whole).paths().join()).not.toContain('-stray')
})

it.for([true, false])(
  'a node with a corrupt metadata log recovers, and does not vote until then (static: %s)',
  async (isStatic) => {
    const cluster = await startCluster(7, isStatic)
    for (const id of IDS) cluster.kill(id)
    cluster
      .disk(3)
      .corrupt(SEGMENT, (bytes) => Buffer.from(bytes.toString('latin1').replace('orders', 'Orders'), 'latin1'))
    const { lines, logger } = complaints()
    cluster.logger = logger
    cluster.start(3).catch(() => {})
    await cluster.clock.runFor(1000)
    expect(lines.join()).toContain('the metadata log is damaged')
    // The node must remember this.
    cluster.kill(3)
    const starts = [cluster.start(3), cluster.start(2)]
    await cluster.clock.runFor(10_000)
    expect(cluster.activeController).toBeNull()
    await cluster.clock.drive(Promise.all([...starts, cluster.start(1)]))
    await cluster.clock.runFor(2000)
    expect(cluster.node(3).metadataImage.topics.topic('orders')).toBeTruthy()
    const leader = await cluster.elected()
    cluster.kill(leader === 3 ? 1 : leader)
    await cluster.clock.runFor(10_000)
    expect(cluster.activeController).not.toBeNull()
  },
)
