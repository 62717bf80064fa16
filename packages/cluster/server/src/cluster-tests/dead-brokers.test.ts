/** How soon a cluster notices that a broker is dead, and that it does not take a living broker for dead. */
import type { Transport } from '@ottla/base'
import { describe, expect, it } from 'vitest'
import { hostOf, type Roles, SimCluster } from './cluster.test-support.ts'

/** broker.session.timeout.ms */
const SESSION_MS = 9000
const CONTROLLERS: readonly [number, Roles][] = [1, 2, 3].map((id) => [id, 'controller'])

/** Three controllers, and brokers with the ids from 4 on. */
async function clusterOf(brokers: number, properties: Readonly<Record<string, string>> = {}): Promise<SimCluster> {
  const ids = Array.from({ length: brokers }, (_, at) => 4 + at)
  const cluster = await SimCluster.format(1, new Map([...CONTROLLERS, ...ids.map((id) => [id, 'broker'] as const)]))
  for (const id of ids) cluster.properties.set(id, properties)
  await cluster.startAll()
  await cluster.clock.runFor(3000)
  return cluster
}

/** Whether the broker is fenced, as a node sees it. */
function isFenced(cluster: SimCluster, id: number, seenBy: number): boolean {
  return cluster.node(seenBy).broker.metadata.image.cluster.broker(id)!.fenced
}

/** The ms until the broker is fenced; at most `limitMs`. */
async function fencedAfter(cluster: SimCluster, id: number, seenBy: number, limitMs = 10_000): Promise<number> {
  for (let ms = 0; ms < limitMs; ms += 50) {
    if (isFenced(cluster, id, seenBy)) return ms
    await cluster.clock.runFor(50)
  }
  return limitMs
}

describe('a dead broker', () => {
  it('is fenced long before its session expires', async () => {
    const cluster = await clusterOf(2)
    cluster.kill(4)
    expect(await fencedAfter(cluster, 4, 5)).toBeLessThan(500)
    // It does not wait for the end of its old session when it starts again.
    const restartedAt = cluster.clock.monotonic()
    await cluster.clock.drive(cluster.start(4))
    expect(cluster.clock.monotonic() - restartedAt).toBeLessThan(2000)
    await cluster.stopAll()
  })

  it('is found by the next active controller too', async () => {
    const cluster = await clusterOf(2)
    const active = await cluster.elected()
    cluster.kill(4)
    cluster.kill(active)
    expect(await fencedAfter(cluster, 4, 5)).toBeLessThan(2000)
    await cluster.stopAll()
  })

  it('is found if it ran the active controller', async () => {
    const cluster = await SimCluster.format(2, new Map([1, 2, 3].map((id) => [id, 'broker,controller'])))
    await cluster.startAll()
    await cluster.clock.runFor(3000)
    const active = await cluster.elected()
    cluster.kill(active)
    expect(await fencedAfter(cluster, active, active === 1 ? 2 : 1)).toBeLessThan(1000)
    await cluster.stopAll()
  })

  it('keeps its session if half of the brokers are fenced early already', async () => {
    const cluster = await clusterOf(4)
    for (const id of [4, 5, 6]) cluster.kill(id)
    await cluster.clock.runFor(2000)
    expect([4, 5, 6].filter((id) => isFenced(cluster, id, 7))).toHaveLength(2)
    await cluster.clock.runFor(SESSION_MS)
    expect([4, 5, 6].filter((id) => isFenced(cluster, id, 7))).toHaveLength(3)
    await cluster.stopAll()
  })

  it('keeps its session if no listener of it was ever reachable', async () => {
    const cluster = await clusterOf(2, { 'advertised.listeners': 'PLAINTEXT://nowhere:1' })
    cluster.kill(4)
    expect(await fencedAfter(cluster, 4, 5)).toBeGreaterThan(SESSION_MS - 2500)
    await cluster.stopAll()
  })
})

describe('a living broker is not fenced', () => {
  it('if its event loop is blocked for 2 s', async () => {
    const cluster = await clusterOf(2)
    cluster.pause(4)
    expect(await fencedAfter(cluster, 4, 5, 2000)).toBe(2000)
    cluster.resume(4)
    expect(await fencedAfter(cluster, 4, 5)).toBe(10_000)
    await cluster.stopAll()
  })

  it('if it lost all connections while its event loop was blocked', async () => {
    const cluster = await clusterOf(2)
    cluster.pause(4)
    for (const id of [1, 2, 3]) cluster.network.reset(hostOf(id), hostOf(4))
    expect(await fencedAfter(cluster, 4, 5, 2000)).toBe(2000)
    cluster.resume(4)
    expect(await fencedAfter(cluster, 4, 5)).toBe(10_000)
    await cluster.stopAll()
  })

  it('if a proxy before its listeners is restarted', async () => {
    const cluster = await SimCluster.format(3, new Map([...CONTROLLERS, [4, 'broker'], [5, 'broker']]))
    cluster.properties.set(4, { 'advertised.listeners': 'PLAINTEXT://proxy:9092' })
    await startProxy(cluster)
    await cluster.startAll()
    await cluster.clock.runFor(3000)

    // The broker's own connections do not use the proxy.
    cluster.network.host('proxy').kill()
    expect(await fencedAfter(cluster, 4, 5, 5000)).toBe(5000)
    await startProxy(cluster)

    // The broker's own connections break too, and it cannot reach the controllers until the proxy is back.
    await cluster.clock.runFor(1000)
    cluster.network.host('proxy').kill()
    for (const id of [1, 2, 3]) cluster.network.reset(hostOf(id), hostOf(4))
    const heal = cluster.network.partition((from) => from === hostOf(4))
    await cluster.clock.runFor(100)
    heal()
    await startProxy(cluster)
    expect(await fencedAfter(cluster, 4, 5)).toBe(10_000)
    await cluster.stopAll()
  })

  it.each([
    ['the controllers hear nothing from it', (from: string) => from === hostOf(4)],
    ['it hears nothing from the controllers', (_: string, to: string) => to === hostOf(4)],
  ])('if for 5 s %s', async (_name, cut) => {
    const cluster = await clusterOf(2)
    const heal = cluster.network.partition(cut)
    for (const id of [1, 2, 3]) cluster.network.reset(hostOf(id), hostOf(4))
    expect(await fencedAfter(cluster, 4, 5, 5000)).toBe(5000)
    heal()
    expect(await fencedAfter(cluster, 4, 5)).toBe(10_000)
    await cluster.stopAll()
  })
})

/** Passes connections on to broker 4. */
async function startProxy({ network }: SimCluster): Promise<void> {
  const proxy = network.host('proxy')
  await proxy.listen({ host: '', port: 9092 }, (client) => {
    void proxy.connect({ host: hostOf(4), port: 9092 }).then((broker) => {
      pipe(client, broker)
      pipe(broker, client)
    })
  })
}

function pipe(from: Transport, to: Transport): void {
  const buffer = Buffer.alloc(64 * 1024)
  from.start({
    readTarget: () => buffer,
    onRead: (length) => to.write([Buffer.from(buffer.subarray(0, length))]),
    onDrain: () => {},
    onClose: () => to.end(),
  })
}
