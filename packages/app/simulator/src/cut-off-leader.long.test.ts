import { sleep } from '@ottla/base'
import { expect, it } from 'vitest'
import { ClientProcess } from './client/client-process.ts'
import { Cluster } from './cluster.ts'
import { hostOf } from './shapes.ts'
import { makeWorld } from './world.ts'

/**
 * The client waits this long for a response, and the leader waits as long for its followers. Either of them can give up
 * first.
 */
const TIMEOUT_MS = 30_000

it.each([
  ['the client', 0],
  ['the leader', 500],
])('a producer leaves a leader that is cut off from the other nodes, if %s gives up first', async (_, pauseMs) => {
  const world = makeWorld({ seed: 1, shape: '3', replicationFactor: 3, minIsr: 2, networkMs: 1, diskMs: 1 })
  const cluster = new Cluster(world)
  const run = async (): Promise<number> => {
    await cluster.format()
    await cluster.start()
    const client = new ClientProcess(world, 'client')
    // The client asks the first broker for metadata. This broker still names itself as the leader after the cut.
    await client.kafka.admin().topics.create({ name: 'orders', assignments: [[1, 2, 3]] })
    const producer = client.kafka.producer()
    await producer.send('orders', { value: 'before' })
    const heal = world.network.partition((from, to) => from === hostOf(1) && to !== 'client')
    const from = world.clock.monotonic()
    const sent = producer.send('orders', { value: 'after' })
    await sleep(world.clock, TIMEOUT_MS - 100)
    // After a pause, the client reads the response of the leader before its own timer runs.
    await client.pause(pauseMs)
    await sent
    const ms = world.clock.monotonic() - from
    heal()
    await client.kafka.close()
    await cluster.stop()
    return ms
  }
  expect(await world.clock.drive(run(), 600_000)).toBeLessThan(1.5 * TIMEOUT_MS)
})
