/** Tests clusters of several complete nodes in the simulated world. */
import { describe, expect, it } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const THREE_AND_ONE: ReadonlyMap<number, Roles> = new Map([
  [1, 'controller'],
  [2, 'controller'],
  [3, 'controller'],
  [4, 'broker'],
])

describe('a cluster of several nodes', () => {
  it('loses no acknowledged topic when its active controller is killed many times', async () => {
    const cluster = await SimCluster.format(1, THREE_AND_ONE)
    await cluster.startAll()
    const { broker } = cluster.node(4)
    const names: string[] = []
    const tookMs: number[] = []
    for (let round = 0; round < 6; round++) {
      const killed = await cluster.elected()
      // The request may reach the old controller, no controller, or the next one.
      const name = `topic-${round}`
      const created = createTopics(broker, [{ name }])
      await cluster.clock.runFor(round)
      cluster.kill(killed)
      const killedAt = cluster.clock.monotonic()
      const next = await cluster.elected()
      tookMs.push(cluster.clock.monotonic() - killedAt)
      expect(next).not.toBe(killed)
      await cluster.clock.drive(created)
      names.push(name)
      await cluster.clock.drive(cluster.start(killed))
      expect(names.filter((one) => broker.metadata.image.topics.topic(one) === undefined)).toEqual([])
    }
    // In Kafka, followers need at least 2 s to notice that the leader has failed.
    expect(Math.max(...tookMs)).toBeLessThan(2000)
    await cluster.stopAll()
  })

  it('works with nodes that have both roles', async () => {
    const cluster = await SimCluster.format(2, new Map([1, 2, 3].map((id) => [id, 'broker,controller'])))
    await cluster.startAll()
    for (const id of [1, 2, 3]) {
      await cluster.clock.drive(createTopics(cluster.node(id).broker, [{ name: `from-${id}` }]))
    }
    await cluster.clock.runFor(1000)
    for (const id of [1, 2, 3]) {
      const { image } = cluster.node(id).broker.metadata
      expect([...image.cluster.brokers.values()].map(({ fenced }) => fenced)).toEqual([false, false, false])
      expect([1, 2, 3].every((from) => image.topics.topic(`from-${from}`) !== undefined)).toBe(true)
    }
    await cluster.stopAll()
  })
})
