import { type Roles, SimCluster } from '@ottla/server/test-support'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Alerts } from './alerts.ts'
import { activeProblems, problem } from './checks.ts'
import { runChecks } from './problems.ts'
import { Watcher } from './watcher.ts'

const POLL_INTERVAL_MS = 5000

/** Broker 1 stays up, broker 2 coordinates the groups, and broker 3 stores the topic `orders`. */
async function watchThreeBrokers() {
  const roles = new Map<number, Roles>([
    [1, 'broker,controller'],
    [2, 'broker'],
    [3, 'broker'],
  ])
  const cluster = await SimCluster.format(1, roles, { 'offsets.topic.num.partitions': '1' })
  await cluster.startAll()
  const { clock } = cluster
  const kafka = cluster.client()
  const admin = kafka.admin()
  const configs = { 'cleanup.policy': 'compact' }
  await clock.drive(admin.topics.create({ name: '__consumer_offsets', assignments: [[2]], configs }))
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [[3], [1]] }))
  for (const value of ['first', 'second', 'third']) {
    await clock.drive(kafka.producer().send('orders', { value, partition: 0 }))
  }
  const alerts = new Alerts(cluster.client(), clock, POLL_INTERVAL_MS)
  onTestFinished(() => alerts.close())
  /** Polls for a minute, and returns the changes of the alerts of one kind. */
  const changesOf = async (kind: string): Promise<string[]> => {
    const changes = []
    for (let elapsedMs = 0; elapsedMs < 60_000; elapsedMs += POLL_INTERVAL_MS) {
      changes.push(...(await clock.drive(alerts.poll())).filter((alert) => alert.kind === kind))
      await clock.runFor(POLL_INTERVAL_MS)
    }
    return changes.map(({ subject, isOver }) => `${subject} ${isOver ? 'resolved' : 'fired'}`)
  }
  const commit = (offset: number) =>
    clock.drive(
      admin.groups.commit('billing', [
        { topic: 'orders', partition: 0, offset },
        { topic: 'orders', partition: 1, offset: 0 },
      ]),
    )
  return { cluster, clock, kafka, admin, changesOf, commit }
}

it('names the condition and the remedy of a replica that is out of sync', async () => {
  const { cluster, clock, kafka, admin } = await watchThreeBrokers()
  await clock.drive(admin.topics.create({ name: 'payments', assignments: [[1, 2, 3]] }))
  cluster.disk(2).capacityBytes = cluster.disk(2).usedBytes + 100_000
  await clock.drive(kafka.producer().send('payments', { value: 'x'.repeat(500_000) }))
  const alerts = new Alerts(cluster.client(), clock, POLL_INTERVAL_MS)
  onTestFinished(() => alerts.close())
  const texts = []
  for (let elapsedMs = 0; elapsedMs < 60_000; elapsedMs += POLL_INTERVAL_MS) {
    texts.push(...(await clock.drive(alerts.poll())).filter(({ kind }) => kind === 'replicas').map(({ text }) => text))
    await clock.runFor(POLL_INTERVAL_MS)
  }
  expect(texts).toEqual([expect.stringContaining('Full on broker 2: free disk space')])
})

describe('an alert stays active while its problem cannot be checked', () => {
  it.each([
    ['its coordinator', 2],
    ['the leader of its unread partition', 3],
  ])('for a stopped group that loses %s', async (_, brokerId) => {
    const { cluster, clock, changesOf, commit } = await watchThreeBrokers()
    await commit(0)
    expect(await changesOf('stopped')).toEqual(['billing fired'])
    await cluster.stop(brokerId)
    expect(await changesOf('stopped')).toEqual([])
    await clock.drive(cluster.start(brokerId))
    expect(await changesOf('stopped')).toEqual([])
    await commit(3)
    expect(await changesOf('stopped')).toEqual(['billing resolved'])
  })

  it('for a data loss on a broker that is down', async () => {
    const { cluster, clock, admin, changesOf } = await watchThreeBrokers()
    await cluster.stop(3)
    const segment = '/kafka/orders-0/00000000000000000000.log'
    cluster.disk(3).flipBit(segment, 8 * cluster.disk(3).peek(segment)!.indexOf('second'))
    await clock.drive(cluster.start(3))
    expect(await changesOf('data-loss')).toEqual(['orders fired'])
    await cluster.stop(3)
    expect(await changesOf('data-loss')).toEqual([])
    await clock.drive(admin.topics.delete('orders'))
    expect(await changesOf('data-loss')).toEqual(['orders resolved'])
  })

  it('for dead letters in an offline partition', async () => {
    const { cluster, clock, kafka, admin, changesOf } = await watchThreeBrokers()
    await clock.drive(admin.topics.create({ name: 'orders.dlq', assignments: [[3]] }))
    await clock.drive(kafka.producer().send('orders.dlq', { value: 'failed' }))
    expect(await changesOf('failed-records')).toEqual(['orders.dlq fired'])
    await cluster.stop(3)
    expect(await changesOf('failed-records')).toEqual([])
  })

  it('for a long transaction in an offline partition', async () => {
    const { cluster, clock, changesOf } = await watchThreeBrokers()
    const producer = cluster.client().producer({ transactionalId: 'billing', transactionTimeoutMs: 900_000 })
    const written = Promise.withResolvers<void>()
    void producer.transact(async (transaction) => {
      await transaction.send('orders', { value: 'uncommitted', partition: 0 })
      written.resolve()
      await new Promise(() => {})
    })
    await clock.drive(written.promise)
    expect([...(await changesOf('long-transaction')), ...(await changesOf('long-transaction'))]).toEqual([
      'orders fired',
    ])
    await cluster.stop(3)
    expect(await changesOf('long-transaction')).toEqual([])
  })

  it('for an under-replicated topic that goes offline', async () => {
    const { cluster, clock, admin, changesOf } = await watchThreeBrokers()
    await clock.drive(admin.topics.create({ name: 'payments', assignments: [[2, 3]] }))
    await cluster.stop(2)
    expect(await changesOf('replicas')).toEqual(['payments fired'])
    await cluster.stop(3)
    expect(await changesOf('replicas')).toEqual([])
  })
})

it('cannot rule out a superseded problem, or a full disk on a broker that is down', async () => {
  const { cluster, clock } = await watchThreeBrokers()
  const watcher = new Watcher(cluster.client(), clock)
  onTestFinished(() => watcher.close())
  await clock.drive(watcher.latest())
  const found = (kind: 'behind' | 'stopped' | 'disk', subject: string) =>
    problem({ kind, subject, isBad: false, text: '' })
  const before = activeProblems([], [found('behind', 'billing'), found('behind', 'shipping'), found('disk', '')], 0)
  const stopped = { ...found('stopped', 'billing'), supersedes: ['behind'] } as const
  const check = () =>
    activeProblems(before, [...runChecks(watcher.snapshot, watcher), stopped], 1)
      .filter(({ since }) => since === 0)
      .map(({ kind, state }) => `${kind} ${state}`)
  expect(check()).toEqual(['behind superseded'])
  await cluster.stop(3)
  await clock.drive(watcher.refresh())
  expect(check()).toEqual(['behind superseded', 'disk unknown'])
})

it('resolves the alert of a deleted group although an unrelated broker is down', async () => {
  const { cluster, clock, admin, changesOf, commit } = await watchThreeBrokers()
  await commit(0)
  expect(await changesOf('stopped')).toEqual(['billing fired'])
  await cluster.stop(3)
  await clock.drive(admin.groups.delete('billing'))
  expect(await changesOf('stopped')).toEqual(['billing resolved'])
})

it('reports a dead broker in a cluster that omits fenced brokers, as Kafka 3 does', async () => {
  const { cluster, clock } = await watchThreeBrokers()
  await cluster.stop(3)
  await clock.runFor(30_000)
  const watcher = new Watcher(cluster.client(), clock)
  onTestFinished(() => watcher.close())
  const snapshot = await clock.drive(watcher.latest())
  const brokers = snapshot.cluster.brokers.filter(({ isFenced }) => !isFenced)
  const results = runChecks({ ...snapshot, cluster: { ...snapshot.cluster, brokers } }, watcher)
  expect(results.filter((result) => result.status === 'problem' && result.kind === 'broker')).toMatchObject([
    { subject: '3' },
  ])
})
