/** Nodes that run but cannot work. They fence themselves, log the reason, and recover unaided. */
import { sleep } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { describe, expect, it } from 'vitest'
import { hostOf, type Roles, SimCluster } from './cluster.test-support.ts'

const IDS = [1, 2, 3]
const COMBINED: ReadonlyMap<number, Roles> = new Map(IDS.map((id) => [id, 'broker,controller']))
const THREE_REPLICAS = {
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
}

/** The first broker of `replicas` leads the topic `orders`, which has one record. */
async function createOrders(cluster: SimCluster, replicas: number[]): Promise<Kafka> {
  const kafka = cluster.client()
  await cluster.clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: [replicas] }))
  await cluster.clock.drive(kafka.producer().send('orders', { value: 'before' }))
  return kafka
}

async function start(roles: ReadonlyMap<number, Roles>, properties = THREE_REPLICAS): Promise<SimCluster> {
  const cluster = await SimCluster.format(1, roles, properties)
  await cluster.startAll()
  return cluster
}

function consume(kafka: Kafka): string[] {
  const values: string[] = []
  const consumer = kafka.consumer({ topics: ['orders'], autoOffsetReset: 'earliest' })
  void consumer.run({ eachRecord: ({ value }) => void values.push(String(value)) })
  return values
}

const probes = (cluster: SimCluster, id: number) => [cluster.node(id).notHealthy(), cluster.node(id).notReady()]
const othersOf = (id: number): number[] => IDS.filter((other) => other !== id)
const HANGS = expect.stringMatching(
  /^the disk is unresponsive: \w+ of \/kafka\S* has taken more than 20000 ms$/,
) as unknown

describe('a disk that hangs', () => {
  it.for(['the active controller', 'another node'])('on %s: the others take over until it works again', async (who) => {
    const cluster = await start(COMBINED)
    const active = await cluster.elected()
    const sick = who === 'another node' ? othersOf(active)[0]! : active
    const kafka = await createOrders(cluster, [sick, ...othersOf(sick)])
    const release = cluster.disk(sick).faults.hang()
    await cluster.clock.drive(kafka.producer({ deliveryTimeoutMs: 45_000 }).send('orders', { value: 'during' }))
    expect(probes(cluster, sick)).toEqual([HANGS, HANGS])
    expect(cluster.activeController).not.toBe(sick)
    release()
    await cluster.until(() => cluster.node(sick).notReady() === null && cluster.isInSync('orders'))
    expect(IDS.flatMap((id) => probes(cluster, id))).toEqual(Array(6).fill(null))
  })

  it('only for segments, while the write-ahead log still commits: the broker asks to be fenced', async () => {
    const cluster = await start(COMBINED)
    const kafka = await createOrders(cluster, IDS)
    cluster.disk(1).faults.hang(/orders/)
    await cluster.clock.drive(kafka.producer().send('orders', { value: 'during' }))
    await cluster.until(() => cluster.node(2).metadataImage.cluster.broker(1)!.fenced)
  })

  it('only for some files: the broker asks to be fenced', async () => {
    const cluster = await start(COMBINED)
    const kafka = await createOrders(cluster, IDS)
    cluster.disk(1).faults.hang(/orders|ottla\.wal/)
    await cluster.clock.drive(kafka.producer({ deliveryTimeoutMs: 45_000 }).send('orders', { value: 'during' }))
    expect(cluster.node(2).metadataImage.cluster.broker(1)!.fenced).toBe(true)
  })

  it('on a single node: is reported, reads continue, and no write is lost', async () => {
    const cluster = await start(new Map([[1, 'broker,controller']]))
    const kafka = await createOrders(cluster, [1])
    const release = cluster.disk(1).faults.hang()
    const sent = kafka.producer().send('orders', { value: 'during' })
    await cluster.clock.runFor(25_000)
    const values = consume(cluster.client())
    await cluster.until(() => values.length > 0)
    expect(probes(cluster, 1)).toEqual([HANGS, HANGS])
    release()
    await cluster.clock.drive(sent)
    await cluster.until(() => values.length > 1 && cluster.node(1).notReady() === null)
    expect(values).toEqual(['before', 'during'])
  })

  it('is not confused with a slow disk or a suspended process', async () => {
    const cluster = await start(new Map([[1, 'broker,controller']]))
    const kafka = await createOrders(cluster, [1])
    cluster.disk(1).faults.add({ operation: 'sync', delayMs: 15_000, times: Infinity })
    void kafka
      .producer()
      .send('orders', { value: 'slow' })
      .catch(() => {})
    await cluster.clock.runFor(1000)
    cluster.pause(1)
    cluster.disk(1).pause()
    await cluster.clock.runFor(60_000)
    cluster.resume(1)
    for (let second = 0; second < 40; second++) {
      await cluster.clock.runFor(1000)
      cluster.disk(1).resume()
      expect(cluster.node(1).notHealthy()).toBe(null)
    }
  })
})

describe('a leader without a controller', () => {
  const SEPARATE: ReadonlyMap<number, Roles> = new Map([
    ...IDS.map((id): [number, Roles] => [id, 'broker']),
    [4, 'controller'],
  ])

  it.for([
    ['all other nodes', COMBINED, [2, 3]],
    ['the controller only', SEPARATE, [4]],
  ] as const)('is cut off from %s: its consumers move to the new leader', async ([, roles, others]) => {
    const cluster = await start(roles)
    const values = consume(await createOrders(cluster, IDS))
    await cluster.until(() => values.length === 1)
    const far = others.map(hostOf)
    const heal = cluster.network.partition(
      (from, to) => (from === hostOf(1) && far.includes(to)) || (to === hostOf(1) && far.includes(from)),
    )
    await cluster.clock.runFor(20_000)
    expect(probes(cluster, 1)).toEqual([null, expect.stringMatching(/^no contact with the active controller .*, and /)])
    await cluster.clock.drive(cluster.client().producer({ deliveryTimeoutMs: 5000 }).send('orders', { value: 'after' }))
    await cluster.until(() => values.length === 2)
    heal()
    await cluster.until(() => cluster.node(1).notReady() === null && cluster.isInSync('orders'))
  })

  it('continues while the quorum is down, even if a minority of the brokers is silent', async () => {
    const cluster = await start(SEPARATE)
    await createOrders(cluster, [1, 2])
    cluster.pause(4)
    cluster.pause(3)
    await cluster.clock.runFor(30_000)
    expect(probes(cluster, 1)).toEqual([null, 'no contact with the active controller for more than 9000 ms'])
    await cluster.clock.drive(cluster.client().producer().send('orders', { value: 'without a controller' }))
  })

  it('serves reads if the processes of all other nodes have ended', async () => {
    const cluster = await start(COMBINED)
    await createOrders(cluster, IDS)
    for (const id of [2, 3]) cluster.kill(id)
    await cluster.clock.runFor(30_000)
    const values = consume(cluster.client())
    await cluster.until(() => values.length === 1)
  })

  it('comes back without a controller when it reaches the other brokers again', async () => {
    const cluster = await start(SEPARATE)
    await createOrders(cluster, IDS)
    cluster.kill(4)
    const heal = cluster.network.partition((from, to) => from !== to)
    await cluster.clock.runFor(20_000)
    expect(cluster.node(1).notReady()).toMatch(/2 of the other brokers are not responding$/)
    heal()
    await cluster.clock.drive(cluster.client().producer().send('orders', { value: 'without a controller' }))
  })
})

it('a new consumer reads the other partitions while one is offline, and this one when it is back', async () => {
  const cluster = await start(COMBINED)
  const kafka = cluster.client()
  await cluster.clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: [[1], [3]] }))
  for (const partition of [0, 1]) {
    await cluster.clock.drive(kafka.producer().send('orders', { partition, value: `${partition}` }))
  }
  await cluster.stop(3)
  const values = consume(cluster.client())
  await cluster.clock.runFor(5000)
  expect(values).toEqual(['0'])
  await cluster.clock.drive(cluster.start(3))
  await cluster.until(() => values.length === 2)
})

describe('host names that temporarily resolve to the wrong nodes', () => {
  const rotated = (name: string): string => name.replace(/^node(\d)$/, (_, id) => hostOf((Number(id) % 3) + 1))

  it('the controllers elect a leader when the names are right', async () => {
    const cluster = await SimCluster.format(1, COMBINED)
    cluster.network.resolve = rotated
    void sleep(cluster.clock, 10_000).then(() => (cluster.network.resolve = (name) => name))
    await cluster.clock.drive(Promise.all(IDS.map((id) => cluster.start(id))), 30_000)
  })

  it.for(['brokers', 'clients'])('the %s find the leader when the names are right', async (who) => {
    const cluster = await start(COMBINED)
    const isMisled = (from: string): boolean => (from === 'client') === (who === 'clients')
    cluster.network.resolve = (name, from) => (isMisled(from) ? rotated(name) : name)
    const kafka = cluster.client()
    await cluster.clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: [IDS] }))
    const sent = kafka.producer({ deliveryTimeoutMs: 15_000 }).send('orders', { value: 'one' })
    await cluster.clock.runFor(5000)
    cluster.network.resolve = (name) => name
    await cluster.clock.drive(sent)
  })

  it('the markers of a transaction reach the leaders when the names are right', async () => {
    const cluster = await start(COMBINED)
    const kafka = cluster.client()
    await cluster.clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: IDS.map((id) => [id]) }))
    const values = consume(kafka)
    const committed = kafka.producer({ transactionalId: 'billing' }).transact(async (transaction) => {
      for (const id of IDS) await transaction.send('orders', { partition: id - 1, value: 'one' })
      cluster.network.resolve = (name, from) => (from === 'client' ? name : rotated(name))
    })
    await cluster.clock.drive(committed)
    await cluster.clock.runFor(5000)
    cluster.network.resolve = (name) => name
    const isOpen = (id: number): boolean =>
      [...cluster.node(id).broker.replicas.all()].some(({ log }) => log!.lastStableOffset < log!.highWatermark)
    expect(IDS.some(isOpen)).toBe(true)
    await cluster.until(() => !IDS.some(isOpen) && values.length === 3)
  })
})
