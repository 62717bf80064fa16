/** Persistently slow disks, on combined nodes whose data directory also holds the metadata log. */
import { silentLogger } from '@ottla/base'
import { directoryProblems } from '@ottla/platform'
import {
  CreateTopicsRequestType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
} from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { metricFamilies } from '../observability/prometheus.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const IDS = [1, 2, 3]

/** Each broker leads one partition of `orders`. `victim` is the active controller. */
async function start(properties: Record<string, string> = {}) {
  const cluster = await SimCluster.format(1, new Map(IDS.map((id): [number, Roles] => [id, 'broker,controller'])), {
    'min.insync.replicas': '2',
    'leader.imbalance.check.interval.seconds': '10',
    ...properties,
  })
  const messages: string[] = []
  cluster.logger = { ...silentLogger, log: (_, message) => void messages.push(message), child: () => cluster.logger }
  await cluster.startAll()
  const { clock } = cluster
  const victim = await cluster.elected()
  const [witness, third] = IDS.filter((id) => id !== victim) as [number, number]
  const kafka = cluster.client()
  const producer = kafka.producer()
  const assignments = [
    [victim, witness, third],
    [witness, third, victim],
    [third, victim, witness],
  ]
  for (const name of ['orders', 'empty']) await clock.drive(kafka.admin().topics.create({ name, assignments }))
  const partitions = (topic = 'orders') => [
    ...cluster.node(witness).metadataImage.topics.topic(topic)!.partitions.values(),
  ]
  const send = (partition: number) => producer.send('orders', { partition, value: 'order' })
  const write = () => clock.drive(Promise.all([0, 1, 2].map(send)))
  await write()
  return {
    cluster,
    victim,
    witness,
    third,
    messages,
    partitions,
    send,
    write,
    isrSizes: () => partitions().map(({ isr }) => isr.length),
    epochs: () => [...partitions(), ...partitions('empty')].map(({ partitionEpoch }) => partitionEpoch),
    slowDown: (id: number, delayMs: number, path = /./) =>
      cluster.disk(id).faults.add({ operation: ['sync', 'syncDir'], path, delayMs, times: Infinity }),
    writeFor: async (durationMs: number) => {
      for (const endMs = clock.monotonic() + durationMs; clock.monotonic() < endMs; await clock.runFor(1000)) {
        await write()
      }
    },
    reported: async () => {
      const problems = directoryProblems(await clock.drive(kafka.admin().cluster.logDirectories()))
      return problems.filter(({ problem }) => problem === 'slow disk').map(({ subject }) => subject)
    },
  }
}

describe('one slow disk', () => {
  it.for([700, 3000])('with %i ms flushes is reported and demoted until it recovers', async (delayMs) => {
    const { cluster, victim, messages, partitions, isrSizes, epochs, slowDown, writeFor, reported } = await start()
    const metric = (name: string) => metricFamilies(cluster.metrics(victim)).get(name)!.points[0]!.value
    const heal = slowDown(victim, delayMs)
    await writeFor(60_000)
    expect(partitions().flatMap(({ isr }) => isr)).not.toContain(victim)
    expect(await cluster.elected()).not.toBe(victim)
    expect(await reported()).toEqual([`broker ${victim}`])
    expect(['ottla_disk_slow', 'ottla_disk_demotedreplicacount'].map(metric)).toEqual([1, 3])

    // Neither catching up, idleness nor preferred leader elections bring it back.
    const demotedEpochs = epochs()
    await writeFor(20_000)
    await cluster.clock.runFor(100_000)
    const ends = IDS.map((id) => cluster.node(id).broker.replicas.logs.get('orders', 0)!.endOffset)
    expect(new Set(ends).size).toBe(1)
    heal()
    await cluster.clock.runFor(45_000)
    expect(epochs()).toEqual(demotedEpochs)

    await cluster.clock.runFor(100_000)
    expect(isrSizes()).toEqual([3, 3, 3])
    expect(partitions()[0]!.leader).toBe(victim)
    expect(await reported()).toEqual([])
    expect(messages.filter((message) => message.startsWith('slow disk'))).toHaveLength(1)
  })

  it('loses the active controller even if its flushes outlast the sessions of the other brokers', async () => {
    const { cluster, victim, slowDown, writeFor } = await start({
      'broker.heartbeat.interval.ms': '300',
      'broker.session.timeout.ms': '1500',
    })
    slowDown(victim, 3000)
    await writeFor(60_000)
    expect(await cluster.elected()).not.toBe(victim)
  })

  it('applies a backlog of topic creations together, instead of flushing for each', async () => {
    const { cluster, witness, third, slowDown } = await start()
    const { clock } = cluster
    const { metadata } = cluster.node(third).broker
    const { controller } = cluster.node(witness).broker
    slowDown(third, 3000, /^(?!.*__cluster_metadata)/)
    const publish = vi.spyOn(metadata, 'publish')
    for (let index = 0; index < 20; index++) {
      const topic = createCreateTopicsRequestCreatableTopic({
        name: `new-${index}`,
        numPartitions: 3,
        replicationFactor: 3,
      })
      await clock.drive(controller.send(CreateTopicsRequestType, createCreateTopicsRequest({ topics: [topic] })))
      await clock.runFor(100)
    }
    await clock.runFor(120_000)
    const topicCounts = new Set(publish.mock.calls.map(([image]) => image.topics.topicsById.size))
    expect(Math.max(...topicCounts)).toBe(22)
    expect(topicCounts.size).toBeLessThan(5)
  })

  it('rejoins the ISR when another broker dies', async () => {
    const { cluster, victim, third, partitions, isrSizes, slowDown, write, writeFor } = await start()
    slowDown(victim, 700)
    await writeFor(60_000)
    expect(isrSizes()).toEqual([2, 2, 2])
    cluster.kill(third)
    await write()
    for (const { isr } of partitions()) expect(isr).toContain(victim)
  })

  it("does not delay the replicas on the broker's other disk", async () => {
    const { cluster, victim, witness, third, isrSizes, slowDown, send, writeFor } = await start()
    const { clock } = cluster
    await cluster.addLogDir(victim, '/fast')
    const kafka = cluster.client()
    await clock.drive(kafka.admin().topics.create({ name: 'other', assignments: [[witness, victim, third]] }))
    const producer = kafka.producer()
    await clock.drive(producer.send('other', { value: 'before' }))
    slowDown(victim, 3000, /^\/kafka/)
    await writeFor(60_000)
    await clock.runFor(20_000)
    expect(isrSizes()).toEqual([2, 2, 2])
    await clock.drive(send(1))
    await clock.drive(producer.send('other', { value: 'after' }))
    const slowLog = cluster.node(victim).broker.replicas.logs.get('orders', 1)!
    expect(slowLog.storedOffset).toBeLessThan(slowLog.endOffset)
    expect(cluster.isInSync('other')).toBe(true)
  })
})

describe('no replica is demoted', () => {
  it.for([
    ['if all disks are slow', [800, 800, 800], {}, 3],
    ['if all disks are slow to different degrees', [3000, 600, 600], {}, 3],
    ['if two of three disks are slow', [800, 800, 0], {}, 2],
    ['if the other disks are almost as slow', [600, 300, 300], {}, 1],
    ['if min.insync.replicas needs all of them', [800, 0, 0], { 'min.insync.replicas': '3' }, 1],
    ['if the detection is disabled', [800, 0, 0], { 'ottla.disk.slow.ms': '0' }, 0],
  ] as const)('%s', async ([, delaysMs, properties, slowCount]) => {
    const { epochs, slowDown, writeFor, reported } = await start(properties)
    const before = epochs()
    for (const id of IDS) slowDown(id, delaysMs[id - 1]!)
    await writeFor(60_000)
    expect(epochs()).toEqual(before)
    expect(await reported()).toHaveLength(slowCount)
  })

  it('if an overloaded event loop delays the completion of fast flushes', async () => {
    const { cluster, third, messages, send } = await start()
    for (let turn = 0; turn < 100; turn++) {
      void send(2)
      cluster.pause(third)
      cluster.disk(third).pause()
      await cluster.clock.runFor(700)
      cluster.resume(third)
      cluster.disk(third).resume()
      await cluster.clock.runFor(0.1)
    }
    expect(messages.filter((message) => message.includes('slow disk'))).toEqual([])
  })
})

it('a dedicated controller with a slow disk resigns, but only once if all are slow', async () => {
  const roles = new Map(IDS.map((id): [number, Roles] => [id, 'controller'])).set(4, 'broker')
  const cluster = await SimCluster.format(1, roles)
  await cluster.startAll()
  const { clock } = cluster
  const admin = cluster.client().admin()
  const slowDown = async (ids: number[]): Promise<void> => {
    for (const id of ids) cluster.disk(id).faults.add({ operation: 'sync', delayMs: 550, times: Infinity })
    await clock.drive(admin.topics.create({ name: `topic-${ids.length}` }))
    await clock.runFor(120_000)
  }
  const victim = await cluster.elected()
  await slowDown([victim])
  expect(await cluster.elected()).not.toBe(victim)
  await slowDown(IDS)
  const { leaderEpoch } = await clock.drive(admin.cluster.quorum())
  await clock.runFor(60_000)
  expect(await clock.drive(admin.cluster.quorum())).toMatchObject({ leaderEpoch })
})

it('a slow topic deletion does not delay a leader change, or affect a recreated topic', async () => {
  const { cluster, victim, witness, third } = await start()
  const { clock } = cluster
  const admin = cluster.client().admin()
  cluster.disk(witness).faults.add({ operation: 'rename', path: /orders-/, delayMs: 5000, times: 3 })
  const deletion = admin.topics.delete('orders')
  await clock.runFor(500)
  const move = admin.replicas.reassign({ topic: 'empty', partition: 0, replicas: [witness, third] })
  await clock.runFor(3000)
  const leaderCount = (id: number) =>
    metricFamilies(cluster.metrics(id)).get('kafka_server_replicamanager_leadercount')!.points[0]!.value
  expect([victim, witness].map(leaderCount)).toEqual([0, 2])
  await clock.drive(Promise.all([deletion, move]))
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [[witness], [witness], [witness]] }))
  await clock.drive(cluster.client().producer().send('orders', { partition: 2, value: 'new' }))
  await clock.runFor(20_000)
  await cluster.stop(witness)
  await clock.drive(cluster.start(witness))
  expect((await clock.drive(admin.offsets.list('orders', 'end'))).map(({ offset }) => offset)).toEqual([0, 0, 1])
})
