/** Moves between the log directories of one broker, and what the controller learns about them. */
import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

/** Broker 1 leads `orders` from `/kafka`, and has an empty second directory. */
async function start() {
  const roles = new Map<number, Roles>([
    [1, 'broker'],
    [2, 'broker,controller'],
  ])
  const cluster = await SimCluster.format(1, roles)
  await cluster.startAll()
  await cluster.addLogDir(1, '/second')
  const { clock } = cluster
  const kafka = cluster.client()
  await clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: [[1, 2]] }))
  const write = () => clock.drive(kafka.producer().send('orders', { value: 'order' }))
  await write()
  return {
    cluster,
    write,
    throttle: (bytesPerSecond: number) => {
      const set = { 'replica.alter.log.dirs.io.max.bytes.per.second': String(bytesPerSecond) }
      return clock.drive(kafka.admin().configs.change({ type: 'broker', name: '1' }, { set }))
    },
    move: () => clock.drive(kafka.admin().replicas.moveToDirectory(1, '/second', [{ topic: 'orders', partition: 0 }])),
    has: (pattern: RegExp) =>
      cluster
        .disk(1)
        .paths()
        .some((path) => pattern.test(path)),
  }
}

it('keeps the marker of a move until the controller knows the new directory', async () => {
  const { cluster, move, has } = await start()
  await move()
  cluster.pause(2)
  await cluster.clock.runFor(1000)
  expect([has(/^\/kafka\/orders-0\//), has(/-moved$/)]).toEqual([false, true])
  cluster.resume(2)
  await cluster.clock.runFor(1000)
  expect(has(/-moved$/)).toBe(false)
})

it('elects another leader if the target fails during the switch', async () => {
  const { cluster, move, write } = await start()
  cluster.disk(1).faults.add({ operation: 'rename', path: /-future$/, code: 'EIO' })
  await move()
  await cluster.clock.runFor(10_000)
  expect(cluster.leaderOf('orders')).toBe(2)
  await write()
})

it('stops waiting for a follower as soon as its failed directory removes it from the ISR', async () => {
  const { cluster, move, write } = await start()
  const { clock } = cluster
  const { replicas } = cluster.client().admin()
  const partition = { topic: 'orders', partition: 0 }
  await move()
  await clock.drive(replicas.reassign({ ...partition, replicas: [2, 1] }))
  await clock.runFor(3000)
  await clock.drive(replicas.electLeaders('preferred', [partition]))
  await clock.runFor(3000)
  await write()
  cluster.disk(1).faults.add({ operation: 'write', path: /^\/second\//, code: 'EIO', times: Infinity })
  const failedAtMs = clock.monotonic()
  await write()
  // This is virtual time, and replica.lag.time.max.ms is 30 s.
  expect(clock.monotonic() - failedAtMs).toBeLessThan(5000)
})

/** At one byte per second, the move would take about half an hour. */
async function startThrottledMove() {
  const fixture = await start()
  for (let count = 0; count < 25; count++) await fixture.write()
  // A restart writes the records from the write-ahead log to their segment.
  await fixture.cluster.stop(1)
  await fixture.cluster.clock.drive(fixture.cluster.start(1))
  await fixture.throttle(1)
  await fixture.move()
  await fixture.cluster.clock.runFor(5000)
  expect(fixture.has(/-future\//)).toBe(true)
  return fixture
}

it('resumes a throttled move when its limit is raised', async () => {
  const { cluster, throttle, has } = await startThrottledMove()
  await throttle(1_000_000)
  await cluster.until(() => has(/^\/second\/orders-0\//))
})

it('stops during a throttled move', async () => {
  const { cluster } = await startThrottledMove()
  let isStopped = false
  void cluster
    .node(1)
    .stop()
    .then(() => (isStopped = true))
  await cluster.until(() => isStopped)
})
