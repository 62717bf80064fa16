/** An older copy of a directory is consistent in itself, so only another directory or node can reveal it. */
import { describe, expect, it } from 'vitest'
import { type Roles, SimCluster, takeSnapshot } from './cluster.test-support.ts'

async function format(ids: number[]): Promise<SimCluster> {
  return await SimCluster.format(1, new Map<number, Roles>(ids.map((id) => [id, 'broker,controller'])))
}

/** A stopped node with `orders-1` in /second, and snapshots from before its second record. */
async function singleNode() {
  const cluster = await format([1])
  const { clock } = cluster
  const reformat = takeSnapshot(cluster, 1, '/kafka')
  const write = () => clock.drive(cluster.client().producer().send('orders', { partition: 1, value: 'order' }))
  await cluster.startAll()
  await cluster.addLogDir(1, '/second')
  await clock.drive(cluster.client().admin().topics.create({ name: 'orders', partitions: 2 }))
  await write()
  await cluster.stop(1)
  const restoreMetadataDir = takeSnapshot(cluster, 1, '/kafka')
  const restoreSecondDir = takeSnapshot(cluster, 1, '/second')
  const restorePartition = takeSnapshot(cluster, 1, '/second/orders-1')
  await cluster.startAll()
  await write()
  await cluster.stop(1)
  const losses = async () => {
    await cluster.startAll()
    const dirs = await clock.drive(cluster.client().admin().cluster.logDirectories())
    return dirs.flatMap(({ replicas }) => replicas.flatMap(({ dataLosses = [] }) => dataLosses[0]?.ranges[0] ?? []))
  }
  return { cluster, reformat, restoreMetadataDir, restoreSecondDir, restorePartition, write, losses }
}

it('a controller keeps its committed metadata if a restored node and a stale one have formed a majority', async () => {
  const cluster = await format([1, 2, 3])
  const { clock } = cluster
  await cluster.startAll()
  const restore = takeSnapshot(cluster, 3, '/kafka')
  await cluster.stop(2)
  await clock.drive(
    cluster
      .client()
      .admin()
      .topics.create({ name: 'orders', assignments: [[1, 3]] }),
  )
  await clock.runFor(1000)
  for (const id of [1, 3]) cluster.kill(id)
  await restore()
  // Several elections give the stale majority a higher epoch.
  for (let round = 0; round < 3; round++) {
    for (const id of [2, 3]) cluster.kill(id)
    await clock.drive(Promise.all([cluster.start(2), cluster.start(3)]))
  }
  await expect(clock.drive(cluster.start(1))).rejects.toThrow('ottla storage recover-quorum')
})

it('a stale node that has seen a later state of a restored one waits for the intact node', async () => {
  const cluster = await format([1, 2, 3])
  const { clock } = cluster
  const write = () => clock.drive(cluster.client().producer().send('orders', { value: 'order' }))
  await cluster.startAll()
  await clock.drive(
    cluster
      .client()
      .admin()
      .topics.create({ name: 'orders', assignments: [[2, 3, 1]] }),
  )
  const [stale, restored] = [1, 2, 3].filter((id) => id !== cluster.activeController) as [number, number]
  const intact = cluster.activeController!
  const restore = takeSnapshot(cluster, restored, '/kafka')
  await clock.runFor(3000)
  cluster.kill(stale)
  await clock.runFor(15_000)
  await write()
  for (const id of [intact, restored]) cluster.kill(id)
  await restore()
  const starting = [cluster.start(stale), cluster.start(restored)]
  await clock.runFor(45_000)
  await clock.drive(Promise.all([...starting, cluster.start(intact)]))
  await cluster.until(() => cluster.isInSync('orders'))
  expect(await write()).toMatchObject({ offset: 1 })
})

it('an intact node prevails over two restored ones, even if it starts a few seconds after them', async () => {
  const cluster = await format([1, 2, 3])
  const { clock } = cluster
  const createTopic = (name: string) =>
    clock.drive(
      cluster
        .client()
        .admin()
        .topics.create({ name, assignments: [[2, 3, 1]] }),
    )
  const write = () => clock.drive(cluster.client().producer().send('orders', { value: 'order' }))
  await cluster.startAll()
  await createTopic('orders')
  await write()
  const restores = [2, 3].map((id) => takeSnapshot(cluster, id, '/kafka'))
  await createTopic('payments')
  await write()
  await clock.runFor(1000)
  for (const id of [1, 2, 3]) cluster.kill(id)
  for (const restore of restores) await restore()
  const starting = [cluster.start(2), cluster.start(3)]
  await clock.runFor(6000)
  // Its recovery also takes longer.
  cluster.disk(1).faults.add({ operation: 'sync', path: /orders-0.*\.log$/, delayMs: 2000 })
  await clock.drive(Promise.all([...starting, cluster.start(1)]))
  await cluster.until(() => cluster.isInSync('orders') && cluster.isInSync('payments'))
  expect(await write()).toMatchObject({ offset: 2 })
})

it.for(['/kafka', '/second'])('a single node notices that %s was restored from a live snapshot', async (dir) => {
  const { cluster, write, losses } = await singleNode()
  await cluster.startAll()
  const restore = takeSnapshot(cluster, 1, dir)
  await write()
  await cluster.clock.drive(cluster.client().admin().topics.create({ name: 'payments' }))
  await cluster.clock.runFor(11_000)
  cluster.kill(1)
  await restore()
  if (dir === '/kafka') await expect(losses()).rejects.toThrow('ottla storage accept-loss')
  else expect(await losses()).toContainEqual({ from: 2, to: null })
})

it('a directory that was offline for a while does not count as restored', async () => {
  const { cluster, losses } = await singleNode()
  await cluster.startAll()
  cluster.disk(1).faults.add({ operation: 'sync', path: /^\/second/, code: 'EIO', times: Infinity })
  await cluster.clock.runFor(30_000)
  cluster.kill(1)
  cluster.disk(1).faults.clear()
  expect(await losses()).toEqual([])
})

it.for(['restored', 'formatted again'])('a single node refuses a metadata directory that was %s', async (harm) => {
  const { cluster, reformat, restoreMetadataDir } = await singleNode()
  if (harm === 'restored') {
    await restoreMetadataDir()
  } else {
    await cluster.startAll()
    cluster.kill(1)
    await reformat()
  }
  for (let attempt = 0; attempt < 2; attempt++) {
    await expect(cluster.startAll()).rejects.toThrow('ottla storage accept-loss')
    cluster.kill(1)
  }
})

it('a single node reports the partitions of a directory that is older than the others', async () => {
  const { restoreSecondDir, losses } = await singleNode()
  await restoreSecondDir()
  expect(await losses()).toEqual([{ from: 1, to: null }])
})

it('reports a partition that was replaced by one of a deleted topic', async () => {
  const { cluster, restorePartition, losses } = await singleNode()
  await cluster.startAll()
  const { topics } = cluster.client().admin()
  await cluster.clock.drive(topics.delete('orders').then(() => topics.create({ name: 'orders', partitions: 2 })))
  await cluster.clock.drive(cluster.client().producer().send('orders', { partition: 1, value: 'new order' }))
  await cluster.stop(1)
  await restorePartition()
  expect(await losses()).toEqual([{ from: 0, to: null }])
})

it('reports a loss if the operator keeps the older of two copies of a partition', async () => {
  const { cluster, restorePartition, losses } = await singleNode()
  await restorePartition('/kafka/orders-1')
  await expect(cluster.startAll()).rejects.toThrow('the current copy cannot be determined')
  cluster.kill(1)
  await cluster.clock.drive(cluster.disk(1).removeDir('/second/orders-1'))
  expect(await losses()).toMatchObject([{ from: 1 }])
})

it('a node stops accepting metadata changes once its metadata log is deleted', async () => {
  const cluster = await format([1])
  const { clock } = cluster
  await cluster.startAll()
  const { topics } = cluster.client().admin()
  await clock.drive(cluster.disk(1).removeDir('/kafka/__cluster_metadata-0'))
  await clock.drive(topics.create({ name: 'orders' }).catch(() => {}))
  await expect(clock.drive(topics.create({ name: 'payments' }))).rejects.toThrow()
})

it('a longer replica replaces the only eligible one, which reports that it was restored', async () => {
  const roles = new Map<number, Roles>([
    [9, 'controller'],
    [1, 'broker'],
    [2, 'broker'],
  ])
  const cluster = await SimCluster.format(1, roles, { 'min.insync.replicas': '1' })
  const { clock } = cluster
  const write = () => clock.drive(cluster.client().producer().send('orders', { value: 'order' }))
  await cluster.startAll()
  await clock.drive(
    cluster
      .client()
      .admin()
      .topics.create({ name: 'orders', assignments: [[1, 2]] }),
  )
  await write()
  await clock.runFor(6000)
  const restore = takeSnapshot(cluster, 1, '/kafka')
  await write()
  cluster.kill(2)
  await clock.runFor(15_000)
  cluster.kill(1)
  await restore()
  await clock.drive(Promise.all([cluster.start(1), cluster.start(2)]))
  await cluster.until(() => cluster.isInSync('orders'))
  await clock.runFor(1000)
  const dirs = await clock.drive(cluster.client().admin().cluster.logDirectories())
  const losses = dirs.flatMap(({ replicas }) => replicas.flatMap(({ dataLosses = [] }) => dataLosses))
  expect([losses.flatMap(({ ranges }) => ranges), (await write()).offset]).toEqual([[{ from: 1, to: null }], 2])
})

it('a replica that was restored from before its topic existed does not lead with an empty log', async () => {
  const cluster = await format([1, 2, 3])
  const { clock } = cluster
  await cluster.startAll()
  const restore = takeSnapshot(cluster, 1, '/kafka')
  const kafka = cluster.client()
  await clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: [[1, 2, 3]] }))
  await clock.drive(kafka.producer().send('orders', { value: 'first' }))
  for (const id of [1, 2, 3]) cluster.kill(id)
  await restore()
  await cluster.startAll()
  await cluster.until(() => cluster.isInSync('orders'))
  expect(await clock.drive(cluster.client().producer().send('orders', { value: 'second' }))).toMatchObject({
    offset: 1,
  })
})

describe('a node that the controller has seen in a later state', () => {
  /** Three combined nodes and broker 4, with one record in `orders`. */
  async function start(replicas: number[]) {
    const roles = new Map<number, Roles>([1, 2, 3].map((id) => [id, 'broker,controller'])).set(4, 'broker')
    const cluster = await SimCluster.format(1, roles, { 'min.insync.replicas': '1' })
    const { clock } = cluster
    const create = (name: string) =>
      clock.drive(
        cluster
          .client()
          .admin()
          .topics.create({ name, assignments: [replicas] }),
      )
    const write = (topic = 'orders') => clock.drive(cluster.client().producer().send(topic, { value: 'order' }))
    const losses = async () => {
      await clock.runFor(40_000)
      const dirs = await clock.drive(cluster.client().admin().cluster.logDirectories())
      return dirs.flatMap(({ replicas }) =>
        replicas.flatMap(({ topic, dataLosses = [] }) => dataLosses.map(({ ranges }) => `${topic} ${ranges[0]?.from}`)),
      )
    }
    await cluster.startAll()
    await create('orders')
    await write()
    return { cluster, clock, create, write, losses }
  }

  it('reports its unreplicated partitions after the restore of a cold snapshot', async () => {
    const { cluster, clock, write, losses } = await start([1])
    await cluster.stop(1)
    const restore = takeSnapshot(cluster, 1, '/kafka')
    await clock.drive(cluster.start(1))
    await write()
    cluster.kill(1)
    await restore()
    await clock.drive(cluster.start(1))
    expect(await losses()).toEqual(['orders 1'])
  })

  it.for([[[1]], [[1, 2, 3]]])('reports them after a crash of nodes %j and a live snapshot', async ([crashed]) => {
    const { cluster, clock, create, write, losses } = await start([1])
    const restore = takeSnapshot(cluster, 1, '/kafka')
    await write()
    await create('payments')
    await write('payments')
    await clock.runFor(20_000)
    for (const id of crashed!) cluster.kill(id)
    await restore()
    await clock.drive(Promise.all(crashed!.map((id) => cluster.start(id))))
    expect((await losses()).toSorted()).toEqual(['orders 1', 'payments 0'])
  })

  it('reports the partitions in which it was the only eligible replica', async () => {
    const { cluster, clock, create, write, losses } = await start([1, 2])
    const restore = takeSnapshot(cluster, 1, '/kafka')
    await create('payments')
    await cluster.stop(2)
    await write()
    await write('payments')
    await clock.runFor(20_000)
    cluster.kill(1)
    await restore()
    await clock.drive(Promise.all([cluster.start(1), cluster.start(2)]))
    expect(new Set(await losses())).toEqual(new Set(['orders 1', 'payments 0']))
  })

  it('reports what it has written to a replacement, if the previous disk is restored', async () => {
    const { cluster, clock, write, losses } = await start([4])
    await cluster.stop(4)
    const restore = takeSnapshot(cluster, 4, '/kafka')
    await cluster.replaceDisk(4)
    await clock.drive(cluster.start(4))
    await write()
    await cluster.stop(4)
    await restore()
    await clock.drive(cluster.start(4))
    expect(await losses()).toEqual(['orders 1', 'orders 0'])
  })

  it('reports nothing that another replica restores', async () => {
    const { cluster, clock, create, write, losses } = await start([1, 2, 3])
    const restore = takeSnapshot(cluster, 1, '/kafka')
    await create('payments')
    await write()
    await write('payments')
    await clock.runFor(20_000)
    for (const id of [1, 2, 3]) cluster.kill(id)
    await restore()
    await clock.drive(Promise.all([1, 2, 3].map((id) => cluster.start(id))))
    expect([await losses(), cluster.isInSync('orders'), (await write()).offset]).toEqual([[], true, 2])
  })

  it('is not suspected after power cuts, or after the loss of the file that holds its generation', async () => {
    const { cluster, clock, losses } = await start([1])
    for (const harm of [() => {}, () => cluster.disk(1).deleteAtRest('/kafka/ottla-generations'), () => {}]) {
      await clock.runFor(20_000)
      cluster.kill(1)
      cluster.disk(1).powerCut({ writes: 'none' })
      harm()
      await clock.drive(cluster.start(1))
    }
    expect(await losses()).toEqual([])
  })
})
