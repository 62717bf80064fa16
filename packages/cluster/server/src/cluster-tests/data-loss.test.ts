/** A loss that no replica can repair is reported until an operator accepts it, and service then resumes. */
import { checkHealth, reportedLosses } from '@ottla/platform'
import { describe, expect, it } from 'vitest'
import { metricFamilies } from '../observability/prometheus.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const SEGMENT = '/kafka/orders-0/00000000000000000000.log'
const OFFSETS = [0, 1, 2, 3, 4]

/** Broker 1 leads `orders`, which has one batch for each of OFFSETS. Node 9 is the controller. */
async function start(replicas: number[], properties: Record<string, string> = {}) {
  const roles = new Map<number, Roles>([[9, 'controller'], ...replicas.map((id) => [id, 'broker'] as const)])
  const cluster = await SimCluster.format(1, roles, { 'offsets.topic.num.partitions': '1', ...properties })
  const { clock } = cluster
  await cluster.startAll()
  await clock.drive(
    cluster
      .client()
      .admin()
      .topics.create({ name: 'orders', assignments: [replicas] }),
  )
  const write = async (value: string) =>
    (await clock.drive(cluster.client().producer().send('orders', { value }))).offset
  for (const offset of OFFSETS) await write(`order ${offset}`)
  const reports = async () => {
    const dirs = await clock.drive(cluster.client().admin().cluster.logDirectories())
    return reportedLosses(dirs)
  }
  return {
    cluster,
    clock,
    write,
    reports,
    async restart(...ids: number[]): Promise<void> {
      await clock.drive(Promise.all(ids.map((id) => cluster.start(id))))
      await clock.runFor(1000)
    },
    damage(id: number, text: string, path = SEGMENT): void {
      cluster.disk(id).flipBit(path, 8 * cluster.disk(id).peek(path)!.indexOf(text))
    },
    deleteAll(id: number, pattern: RegExp): void {
      const disk = cluster.disk(id)
      for (const path of disk.paths().filter((path) => pattern.test(path))) disk.deleteAtRest(path)
    },
    health() {
      const kafka = cluster.client()
      return clock.drive(checkHealth(kafka.engine, kafka.admin()))
    },
    async acceptAll(): Promise<void> {
      for (const { brokerId, id } of await reports()) {
        await clock.drive(cluster.client().admin().cluster.acceptDataLoss(brokerId, id))
      }
      await clock.runFor(5000)
    },
    /** Appends a record, and returns the offsets that a consumer receives up to it. */
    async readAll(): Promise<number[]> {
      const last = await write('last')
      const offsets: number[] = []
      const consumer = cluster.client().consumer({ topics: ['orders'], autoOffsetReset: 'earliest' })
      await Promise.race([
        consumer.run(({ offset }) => void offsets.push(offset)),
        cluster.until(() => offsets.includes(last!)),
      ])
      await clock.drive(consumer.close())
      return offsets
    },
  }
}

describe('a sole replica', () => {
  it.for([
    ['at startup', '4096'],
    ['by the scrub', '1'],
  ] as const)('reports damage that is found %s across restarts, until it is accepted', async ([, indexInterval]) => {
    const t = await start([1], { 'log.index.interval.bytes': indexInterval })
    await t.cluster.stop(1)
    t.damage(1, 'order 1')
    await t.restart(1)
    await t.clock.runFor(35_000)
    const [outdated] = await t.reports()
    const { points } = metricFamilies(t.cluster.metrics(1)).get('ottla_repair_dataloss')!
    expect(points).toMatchObject([{ labels: { topic: 'orders', partition: '0', lost: 'offset 1' } }])
    await t.cluster.stop(1)
    await t.restart(1)
    expect(await t.health()).toContainEqual(
      expect.objectContaining({
        subject: 'orders-0',
        problem: 'data loss',
        details: expect.stringMatching(/offset 1\b/) as string,
      }),
    )
    await expect(t.clock.drive(t.cluster.client().admin().cluster.acceptDataLoss(1, outdated!.id))).rejects.toThrow(
      'has changed',
    )
    await t.acceptAll()
    expect(await t.readAll()).toEqual([0, 2, 3, 4, 5])
    t.cluster.kill(1)
    await t.restart(1)
    expect(await t.health()).toEqual([])
  })

  it('withdraws the report if the operator restores the files instead', async () => {
    const t = await start([1])
    await t.cluster.stop(1)
    const disk = t.cluster.disk(1)
    await t.clock.drive(disk.rename('/kafka/orders-0', '/elsewhere'))
    await t.restart(1)
    expect(await t.reports()).toMatchObject([{ ranges: [{ from: 0, to: 5 }] }])
    await t.cluster.stop(1)
    await t.clock.drive(disk.removeDir('/kafka/orders-0').then(() => disk.rename('/elsewhere', '/kafka/orders-0')))
    await t.restart(1)
    expect([await t.health(), await t.readAll()]).toEqual([[], [...OFFSETS, 5]])
  })

  it('reports a replaced disk, but not for a recreated topic', async () => {
    const t = await start([1])
    t.cluster.kill(1)
    await t.cluster.replaceDisk(1)
    await t.restart(1)
    expect(await t.reports()).toMatchObject([{ ranges: [{ from: 0, to: null }] }])
    const { topics } = t.cluster.client().admin()
    await t.clock.drive(topics.delete('orders').then(() => topics.create({ name: 'orders', assignments: [[1]] })))
    expect(await t.health()).toEqual([])
  })

  it('does not pass its damaged log to a topic that was recreated while the broker was down', async () => {
    const t = await start([1])
    await t.cluster.add(2, 'broker')
    await t.restart(2)
    t.cluster.kill(1)
    t.deleteAll(1, /orders-0\/.*\.(log|wal-marker)$/)
    const { topics } = t.cluster.client().admin()
    await t.clock.drive(topics.delete('orders'))
    await t.clock.drive(topics.create({ name: 'orders', assignments: [[1]] }))
    await t.clock.runFor(10_000)
    await t.restart(1)
    expect(await t.reports()).toEqual([])
    expect(await t.readAll()).toEqual([0])
  })

  it('reports a missing log even if the checkpoints are gone too', async () => {
    const t = await start([1])
    await t.cluster.stop(1)
    t.deleteAll(1, /orders-0|offset-checkpoint/)
    await t.restart(1)
    expect(await t.reports()).toMatchObject([{ ranges: [{ from: 0, to: null }] }])
  })

  it.for([
    ['directory', /orders-0/],
    ['only segment and its WAL marker', /orders-0\/.*\.(log|wal-marker)$/],
  ] as const)('reports the loss of its %s after a crash in its first second', async ([, pattern]) => {
    const t = await start([1])
    t.cluster.kill(1)
    expect(String(t.cluster.disk(1).peek('/kafka/recovery-point-offset-checkpoint'))).not.toContain('orders 0 5')
    t.deleteAll(1, pattern)
    await t.restart(1)
    expect(await t.reports()).toMatchObject([{ ranges: [{ from: 0, to: null }] }])
    await t.acceptAll()
    expect(await t.health()).toEqual([])
  })

  it('reports nothing if an empty log is deleted after a clean stop', async () => {
    const t = await start([1])
    const { topics } = t.cluster.client().admin()
    await t.clock.drive(topics.create({ name: 'empty', assignments: [[1]] }))
    await t.cluster.stop(1)
    t.deleteAll(1, /empty-0/)
    await t.restart(1)
    expect(await t.health()).toEqual([])
  })

  it('of the offsets topic serves the intact commits again', async () => {
    const t = await start([1])
    const { groups } = t.cluster.client().admin()
    for (const group of ['audit', 'billing']) {
      await t.clock.drive(groups.commit(group, [{ topic: 'orders', partition: 0, offset: 3 }]))
    }
    await t.cluster.stop(1)
    t.damage(1, 'audit', SEGMENT.replace('orders', '__consumer_offsets'))
    await t.restart(1)
    await t.acceptAll()
    expect(await t.clock.drive(groups.list())).toMatchObject([{ groupId: 'billing' }])
  })
})

describe('the report of a replica that moves to another broker', () => {
  async function moved() {
    const t = await start([1])
    await t.cluster.add(2, 'broker')
    t.cluster.kill(1)
    await t.cluster.replaceDisk(1)
    await t.restart(1, 2)
    const move = async (...replicas: number[]): Promise<void> => {
      await t.clock.drive(
        t.cluster
          .client()
          .admin()
          .replicas.reassign([{ topic: 'orders', partition: 0, replicas }]),
      )
      await t.clock.runFor(5000)
    }
    return { ...t, move }
  }
  const REPORT = { topic: 'orders', partition: 0, brokerId: 1, ranges: [{ from: 0, to: null }] }

  it('survives the move, a restart and a move back, until it is accepted', async () => {
    const t = await moved()
    await t.move(2)
    expect([t.cluster.leaderOf('orders'), await t.reports()]).toMatchObject([2, [REPORT]])
    t.cluster.kill(1)
    await t.restart(1)
    expect(await t.health()).toMatchObject([{ subject: 'orders-0', problem: 'data loss' }])
    expect(metricFamilies(t.cluster.metrics(1)).get('ottla_repair_dataloss')!.points).toHaveLength(1)
    await t.move(1)
    expect(await t.reports()).toMatchObject([REPORT])
    await t.acceptAll()
    expect([await t.health(), t.cluster.disk(1).peek('/kafka/ottla-data-loss')]).toEqual([[], null])
  })

  it('survives a move while the broker is down', async () => {
    const t = await moved()
    await t.move(2, 1)
    await t.cluster.stop(1)
    await t.move(2)
    await t.restart(1)
    expect(await t.reports()).toMatchObject([REPORT])
  })

  it.for(['runs', 'is down'])('ends if the topic is recreated while the broker %s', async (state) => {
    const t = await moved()
    await t.move(2)
    if (state === 'is down') await t.cluster.stop(1)
    const { topics } = t.cluster.client().admin()
    await t.clock.drive(topics.delete('orders').then(() => topics.create({ name: 'orders', assignments: [[2]] })))
    if (state === 'is down') await t.restart(1)
    expect(await t.health()).toEqual([])
  })
})

describe('a replicated partition', () => {
  it.for(['damaged', 'replaced'])('reports nothing if a %s replica is repaired', async (harm) => {
    const t = await start([1, 2, 3], { 'min.insync.replicas': '2' })
    for (const id of [3, 2, 1]) await t.cluster.stop(id)
    if (harm === 'damaged') t.damage(1, 'order 1')
    else await t.cluster.replaceDisk(1)
    await t.restart(1)
    await t.clock.runFor(60_000)
    expect(await t.reports()).toEqual([])
    await t.restart(2, 3)
    await t.clock.runFor(5000)
    expect([await t.health(), t.cluster.disk(1).peek('/kafka/ottla-data-loss')]).toEqual([[], null])
  })

  it('leaves the choice between a damaged log and a stale one to the operator', async () => {
    const t = await start([1, 2])
    await t.cluster.stop(2)
    await t.write('only on broker 1')
    await t.write('also only there')
    await t.cluster.stop(1)
    t.damage(1, 'only on')
    await t.restart(1, 2)
    expect(await t.reports()).toEqual([])
    await t.clock.runFor(60_000)
    expect(await t.reports()).toMatchObject([{ brokerId: 1, ranges: [{ from: 5, to: 6 }] }])
    await t.acceptAll()
    expect([await t.health(), await t.readAll()]).toEqual([[], [...OFFSETS, 6, 7]])
  })

  it('gets back the salvaged offsets that a stale replica still has', async () => {
    const t = await start([1, 2])
    await t.cluster.stop(2)
    await t.write('only on broker 1')
    await t.write('also only there')
    await t.cluster.stop(1)
    for (const text of ['order 3', 'order 4', 'only on']) t.damage(1, text)
    await t.restart(1, 2)
    await t.clock.runFor(60_000)
    await t.acceptAll()
    expect([await t.health(), await t.readAll()]).toEqual([[], [...OFFSETS, 6, 7]])
    await t.cluster.stop(2)
    expect(await t.readAll()).toEqual([...OFFSETS, 6, 7, 8])
  })

  it('reports a possible loss if a stale replica replaces a lost one', async () => {
    const t = await start([1, 2])
    await t.cluster.stop(2)
    await t.write('only on broker 1')
    t.cluster.kill(1)
    await t.cluster.replaceDisk(1)
    await t.restart(1, 2)
    expect(await t.reports()).toMatchObject([{ brokerId: 2, ranges: [{ from: 5, to: null }] }])
    await t.acceptAll()
    expect(await t.health()).toEqual([])
  })

  it.for([2, 3])('reports a segment that %i of three replicas lack only if none has it', async (count) => {
    const t = await start([1, 2, 3], { 'log.roll.ms': '1000' })
    await t.clock.runFor(2000)
    await t.write('in the second segment')
    for (const id of [1, 2, 3]) await t.cluster.stop(id)
    for (const id of [1, 2, 3].slice(0, count)) t.deleteAll(id, /orders-0\/0{20}\./)
    await t.restart(1, 2, 3)
    await t.clock.runFor(60_000)
    expect((await t.reports())[0]?.ranges).toEqual(count === 3 ? [{ from: 0, to: 5 }] : undefined)
    await t.acceptAll()
    expect(await t.health()).toEqual([])
  })

  it.for(['batch', 'segment'])('loses nothing if each replica lacks a different %s', async (unit) => {
    const t = await start([1, 2, 3], { 'log.roll.ms': '1000', 'log.index.interval.bytes': '1' })
    const laterOffsets = [5, 6, 7, 8]
    for (const offset of laterOffsets) {
      await t.clock.runFor(2000)
      await t.write(`order ${offset}`)
    }
    for (const id of [1, 2, 3]) {
      await t.cluster.stop(id)
      if (unit === 'batch') t.damage(id, `order ${id}`)
      else t.deleteAll(id, new RegExp(`orders-0/0+${4 + id}\\.`))
    }
    await t.restart(1, 2, 3)
    await t.clock.runFor(60_000)
    expect(await t.health()).toEqual([])
    expect(await t.readAll()).toEqual([...OFFSETS, ...laterOffsets, 9])
  })

  it('does not copy a gap from the leader while the only intact replica is down', async () => {
    const t = await start([1, 2, 3], { 'log.roll.ms': '1000' })
    await t.clock.runFor(2000)
    await t.write('in the second segment')
    for (const id of [3, 2, 1]) await t.cluster.stop(id)
    for (const id of [1, 2]) t.deleteAll(id, /orders-0\/0{20}\./)
    await t.restart(1, 2)
    await t.clock.runFor(60_000)
    await t.restart(3)
    await t.clock.runFor(10_000)
    expect([await t.health(), await t.readAll()]).toEqual([[], [...OFFSETS, 5, 6]])
  })

  it('does not keep diverging records from quarantined files', async () => {
    const t = await start([1, 2], { 'unclean.leader.election.enable': 'true' })
    await t.cluster.stop(2)
    await t.write('diverging')
    await t.cluster.stop(1)
    await t.restart(2)
    await t.write('current')
    t.damage(1, 'order 1')
    t.damage(2, 'order 3')
    await t.restart(1)
    await t.clock.runFor(20_000)
    for (const id of [1, 2]) {
      await t.cluster.stop(id)
      const values = String(t.cluster.disk(id).peek(SEGMENT)).match(/order \d|diverging|current/g)
      expect(values).toEqual([...OFFSETS.map((offset) => `order ${offset}`), 'current'])
    }
  })

  it('reports the loss of all its disks', async () => {
    const t = await start([1, 2])
    for (const id of [1, 2]) t.cluster.kill(id)
    for (const id of [1, 2]) await t.cluster.replaceDisk(id)
    await t.restart(1, 2)
    expect(await t.reports()).toMatchObject([{ ranges: [{ from: 0, to: null }] }])
  })

  it('reports the committed records that an unclean election has removed', async () => {
    const t = await start([1, 2])
    await t.cluster.stop(2)
    await t.write('only on broker 1')
    await t.cluster.stop(1)
    await t.restart(2)
    await t.clock.drive(
      t.cluster
        .client()
        .admin()
        .replicas.electLeaders('unclean', [{ topic: 'orders', partition: 0 }]),
    )
    await t.clock.runFor(1000)
    const estimate = { brokerId: 2, ranges: [{ from: 5, to: null }] }
    expect(await t.reports()).toMatchObject([estimate])
    await t.restart(1)
    expect(await t.reports()).toMatchObject([{ brokerId: 1, ranges: [{ from: 5, to: 6 }] }, estimate])
  })
})

it.for(['start', 'end'])('a sole controller refuses to start if the %s of its metadata log is zeroed', async (part) => {
  const t = await start([1])
  for (const id of [1, 9]) await t.cluster.stop(id)
  const path = SEGMENT.replace('orders', '__cluster_metadata')
  t.cluster.disk(9).corrupt(path, (bytes) => (part === 'start' ? bytes.fill(0, 0, 512) : bytes.fill(0, 512)))
  await expect(t.restart(9)).rejects.toThrow('is damaged')
})

it('a broker replicates its damaged metadata log again while the controller stays in the same epoch', async () => {
  const t = await start([1])
  await t.cluster.stop(1)
  t.cluster.disk(1).corrupt(SEGMENT.replace('orders', '__cluster_metadata'), (bytes) => bytes.fill(0, 0, 512))
  let isReady = false
  void t.cluster.start(1).then(() => (isReady = true))
  await t.cluster.until(() => isReady)
  expect(await t.readAll()).toEqual([...OFFSETS, 5])
})
