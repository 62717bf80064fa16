/** Tombstones and markers expire without an absent replica, which is rebuilt if it has missed one. */
import { checkHealth } from '@ottla/platform'
import { expect, it } from 'vitest'
import { metricFamilies } from '../observability/prometheus.ts'
import { Scene } from './clients/scene.test-support.ts'

const TOPIC = 'accounts'
const CONFIGS = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '1000',
  'segment.ms': '300',
  'min.cleanable.dirty.ratio': '0.00001',
}
const IDS = [1, 2, 3]
/** Each exceeds a fetch, so that a throttled replica copies one in ten seconds. */
const LARGE_KEYS = [1, 2, 3, 4, 5, 6].map((number) => `large ${number}`)

async function setUp(replicas = [3, 1, 2]) {
  const {
    cluster,
    clock,
    outside: kafka,
  } = await Scene.start(3, {
    'log.cleaner.backoff.ms': '300',
    'transaction.state.log.replication.factor': '3',
    'auto.leader.rebalance.enable': 'false',
    'min.insync.replicas': String(replicas.length - 1),
    'offsets.topic.replication.factor': '3',
    'transactional.id.expiration.ms': '20000',
    'transaction.remove.expired.transaction.cleanup.interval.ms': '1000',
    'producer.id.expiration.ms': '10000',
    'producer.id.expiration.check.interval.ms': '1000',
    'replica.fetch.max.bytes': '10000',
  })
  const admin = kafka.admin()
  await clock.drive(
    admin.topics.create({
      name: TOPIC,
      assignments: [replicas],
      configs: { ...CONFIGS, 'follower.replication.throttled.replicas': '*' },
    }),
  )
  const producer = kafka.producer()
  const send = (key: string, value: string | null) => clock.drive(producer.send(TOPIC, { key, value }))
  const churn = async (): Promise<void> => {
    for (let round = 0; round < 20; round++) {
      await send('busy', 'new')
      await clock.runFor(400)
    }
  }
  /** The committed records on the leader, except for the busy and large keys. */
  const read = async (): Promise<string[]> => {
    const last = await send('busy', 'new')
    const consumer = kafka.consumer({ topics: [TOPIC], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' })
    const records: string[] = []
    let hasReachedEnd = false
    void consumer.run(({ key, value, offset }) => {
      if (!['busy', ...LARGE_KEYS].includes(String(key))) records.push(`${String(key)}=${String(value)}`)
      hasReachedEnd = offset === last.offset
    })
    await clock.runFor(2000)
    await clock.drive(consumer.close())
    return hasReachedEnd ? records : [...records, 'blocked']
  }
  const electThird = async (): Promise<void> => {
    await cluster.until(() => cluster.isInSync(TOPIC))
    await clock.runFor(3000)
    await clock.drive(admin.replicas.electLeaders('preferred'))
    await cluster.until(() => cluster.leaderOf(TOPIC) === 3)
  }
  const begin = async (key: string) => {
    const transaction = await clock.drive(kafka.producer({ transactionalId: key }).beginTransaction())
    await clock.drive(transaction.send(TOPIC, { key, value: 'old' }))
    return transaction
  }
  const sendLarge = async (): Promise<void> => {
    for (const key of LARGE_KEYS) await send(key, 'x'.repeat(50_000))
    await setRate(5000)
  }
  const setRate = (rate: number) =>
    clock.drive(
      admin.configs.change(
        { type: 'broker', name: '3' },
        { set: { 'follower.replication.throttled.rate': String(rate) } },
      ),
    )
  /** The names of the partitions that broker 3 has set aside, once for each copy. */
  const strays = async (): Promise<string[]> =>
    (await clock.drive(cluster.disk(3).list('/kafka'))).flatMap(({ name }) => /^(.+)\.\w+-stray$/.exec(name)?.[1] ?? [])
  const rebuilding = () =>
    metricFamilies(cluster.metrics(3))
      .get('ottla_replication_replicas')
      ?.points.find(({ labels }) => labels['condition'] === 'rebuilding')?.value
  /** Broker 3 has `kept` and `deleted`, and misses the tombstone of the latter. */
  const outdateThird = async (): Promise<void> => {
    await send('kept', 'old')
    await send('deleted', 'old')
    await cluster.stop(3)
    await send('deleted', null)
    await churn()
  }
  /** Broker 3 returns, and copies the log up to the first large record. */
  const beginRebuild = async (): Promise<void> => {
    await clock.drive(cluster.start(3))
    await cluster.until(() => rebuilding() === 1)
    const log = () => cluster.node(3).broker.replicas.logs.get(TOPIC, 0)
    await cluster.until(() => log() !== null && log()!.purgeOffset > 0 && log()!.sizeInBytes > 50_000)
    expect(rebuilding()).toBe(1)
  }
  const expectOnThird = async (records: string[]): Promise<void> => {
    await setRate(1e9)
    await electThird()
    expect(await read()).toEqual(records)
    await clock.runFor(70_000)
    expect([await strays(), await clock.drive(checkHealth(kafka.engine, admin))]).toEqual([[], []])
  }
  const helpers = { send, sendLarge, begin, churn, read, strays, outdateThird, beginRebuild, expectOnThird }
  return { cluster, clock, kafka, admin, ...helpers }
}

it('removes tombstones while a replica is absent', async () => {
  const { read, outdateThird } = await setUp()
  await outdateThird()
  expect(await read()).toEqual(['kept=old'])
})

it.for(['runs on', 'crashes'])(
  'a replica that %s gets back the keys that it has compacted in favor of lost records',
  async (event) => {
    const { cluster, clock, admin, send, churn, read } = await setUp([3, 1])
    await send('account', 'old')
    await send('kept', 'old')
    await cluster.stop(1)
    await send('account', 'lost')
    await churn()
    expect(await read()).toEqual(['kept=old', 'account=lost'])
    cluster.kill(3)
    await clock.drive(cluster.start(1))
    await clock.runFor(15_000)
    await clock.drive(admin.replicas.electLeaders('unclean', [{ topic: TOPIC, partition: 0 }]))
    if (event === 'crashes') {
      let hasDiverged = false
      cluster.logger = {
        enabled: () => true,
        log: (_, message) => void (hasDiverged ||= message.startsWith('the leader does not have')),
        child: () => cluster.logger,
      }
      void cluster.start(3).catch(() => {})
      while (!hasDiverged) await clock.runFor(0.1)
      cluster.kill(3)
    }
    await clock.drive(cluster.start(3))
    await cluster.until(() => cluster.isInSync(TOPIC))
    await clock.runFor(3000)
    await clock.drive(admin.replicas.electLeaders('preferred'))
    await cluster.until(() => cluster.leaderOf(TOPIC) === 3)
    expect(await read()).toEqual(['account=old', 'kept=old'])
  },
)

it.for(['the leader', 'a former follower', 'a restarted leader', 'a leader that was itself rebuilt'])(
  'a replica that returns late and copies from %s serves no deleted or aborted record',
  async (source) => {
    const { cluster, clock, admin, send, begin, churn, expectOnThird } = await setUp()
    await send('kept', 'old')
    await send('deleted', 'old')
    const aborted = await begin('aborted')
    const superseded = await begin('busy')
    await cluster.stop(3)
    await clock.drive(Promise.all([aborted.abort(), superseded.commit()]))
    await send('deleted', null)
    await churn()
    if (source === 'a restarted leader') {
      for (const id of [1, 2]) cluster.kill(id)
      await clock.drive(Promise.all([cluster.start(1), cluster.start(2)]))
    } else if (source === 'a leader that was itself rebuilt') {
      // Its own cleaner never runs, so only its source can have told it about the tombstones.
      cluster.properties.set(2, { 'log.cleaner.backoff.ms': '3600000' })
      const reassign = (replicas: number[]) =>
        clock.drive(admin.replicas.reassign({ topic: TOPIC, partition: 0, replicas }))
      await cluster.stop(2)
      await clock.drive(cluster.start(2))
      await reassign([3, 1])
      await clock.runFor(5000)
      await reassign([3, 1, 2])
      await clock.runFor(5000)
    }
    const isLeaderReplaced = source === 'a former follower' || source === 'a leader that was itself rebuilt'
    if (isLeaderReplaced) await cluster.stop(1)
    await clock.drive(cluster.start(3))
    if (isLeaderReplaced) {
      await clock.runFor(20_000)
      await clock.drive(cluster.start(1))
    }
    await expectOnThird(['kept=old'])
  },
)

it('continues the log of a replica that has missed no removed tombstone', async () => {
  const { cluster, clock, send, churn, strays } = await setUp()
  await send('deleted', 'old')
  await send('deleted', null)
  await cluster.stop(3)
  await churn()
  await clock.drive(cluster.start(3))
  await cluster.until(() => cluster.isInSync(TOPIC))
  expect(await strays()).toEqual([])
})

it.for(['a crash', 'a leader change', 'a restart of every broker'])(
  'resumes a rebuild after %s',
  { tags: 'long' },
  async (event) => {
    const { cluster, clock, sendLarge, strays, outdateThird, beginRebuild, expectOnThird } = await setUp()
    await sendLarge()
    await outdateThird()
    await beginRebuild()
    const restarted = { 'a crash': [3], 'a leader change': [1] }[event] ?? IDS
    for (const id of restarted) {
      if (event === 'a leader change') await cluster.stop(id)
      else cluster.kill(id)
    }
    await clock.drive(Promise.all(restarted.map((id) => cluster.start(id))))
    await clock.runFor(15_000)
    expect(await strays()).toEqual([`${TOPIC}-0`])
    await expectOnThird(['kept=old'])
  },
)

it('rebuilds again if a key that it has copied is deleted during a second absence', { tags: 'long' }, async () => {
  const { cluster, clock, send, sendLarge, churn, outdateThird, beginRebuild, expectOnThird } = await setUp()
  await send('deleted later', 'old')
  await sendLarge()
  await outdateThird()
  await beginRebuild()
  cluster.kill(3)
  await send('deleted later', null)
  await churn()
  await clock.drive(cluster.start(3))
  await expectOnThird(['kept=old'])
})

it('rebuilds again if the marker of a transaction that it has copied is removed during a second absence', {
  tags: 'long',
}, async () => {
  const { cluster, clock, send, sendLarge, begin, churn, outdateThird, beginRebuild, expectOnThird } = await setUp()
  const transaction = await begin('superseded')
  await sendLarge()
  await clock.drive(transaction.commit())
  await outdateThird()
  await beginRebuild()
  // The leader epoch and the process stay the same.
  cluster.pause(3)
  await send('superseded', 'new')
  await churn()
  await churn()
  cluster.resume(3)
  await expectOnThird(['kept=old', 'superseded=new'])
})

it('rebuilds a replica that was removed and added again during its absence', async () => {
  const { cluster, clock, admin, outdateThird, expectOnThird } = await setUp()
  await outdateThird()
  for (const replicas of [
    [1, 2],
    [3, 1, 2],
  ]) {
    await clock.drive(admin.replicas.reassign({ topic: TOPIC, partition: 0, replicas }))
    await clock.runFor(2000)
  }
  await clock.drive(cluster.start(3))
  await expectOnThird(['kept=old'])
})

it('keeps the log of an outdated replica while there is no leader to copy from', async () => {
  const { cluster, clock, strays, outdateThird } = await setUp([3, 1])
  await outdateThird()
  await cluster.stop(1)
  await clock.drive(cluster.start(3))
  await clock.runFor(30_000)
  expect(await strays()).toEqual([])
  expect(cluster.disk(3).peek(`/kafka/${TOPIC}-0/00000000000000000000.log`)?.includes('kept')).toBe(true)
})

it('finishes a rebuild whose broker crashes at any step', { tags: 'long' }, async () => {
  const { cluster, clock, send, churn, strays, expectOnThird } = await setUp()
  await send('kept', 'old')
  const steps = ['rename', 'makeDir', 'open', 'write', 'sync', 'syncDir'] as const
  for (const operation of steps) {
    await send('deleted', 'old')
    await cluster.stop(3)
    await send('deleted', null)
    await churn()
    await clock.drive(cluster.start(3))
    // The operation hangs, so that the crash comes just before it.
    const path = operation === 'rename' || operation === 'makeDir' ? /accounts-0$/ : /ottla-purge-offset|accounts-0$/
    const heal = cluster.disk(3).faults.add({ operation: [operation], path, delayMs: 60_000, times: 1 })
    await clock.runFor(3000)
    cluster.kill(3)
    heal()
    await clock.drive(cluster.start(3))
    await cluster.until(() => cluster.isInSync(TOPIC))
    expect(await strays()).toContain(`${TOPIC}-0`)
    await expectOnThird(['kept=old'])
  }
})

it('brings back neither a deleted group nor an expired transactional id', async () => {
  const { cluster, clock, kafka, admin, send, begin, strays } = await setUp()
  const commit = (group: string) => clock.drive(admin.groups.commit(group, [{ topic: TOPIC, partition: 0, offset: 0 }]))
  await send('kept', 'old')
  await commit('deleted')
  await clock.drive((await begin('expired')).commit())
  const topics = ['__consumer_offsets', '__transaction_state']
  for (const topic of topics) {
    await clock.drive(admin.configs.change({ type: 'topic', name: topic }, { set: CONFIGS }))
    await clock.drive(admin.replicas.reassign({ topic, partition: 0, replicas: [3, 1, 2] }))
  }
  await cluster.stop(3)
  await clock.drive(admin.groups.delete('deleted'))
  const producer = kafka.producer({ transactionalId: 'busy' })
  for (let round = 0; round < 30; round++) {
    await commit('busy')
    const transaction = await clock.drive(producer.beginTransaction())
    await clock.drive(transaction.send(TOPIC, { key: 'busy', value: 'new' }))
    await clock.drive(transaction.commit())
    await clock.runFor(1000)
  }
  await clock.drive(cluster.start(3))
  await cluster.until(() => topics.every((topic) => cluster.isInSync(topic)))
  const rebuilt = await strays()
  await clock.runFor(3000)
  await clock.drive(admin.replicas.electLeaders('preferred'))
  await cluster.until(() => topics.every((topic) => cluster.leaderOf(topic) === 3))
  expect(await clock.drive(admin.groups.list())).toMatchObject([{ groupId: 'busy' }])
  expect(await clock.drive(admin.transactions.list())).toMatchObject([{ transactionalId: 'busy' }])
  expect(rebuilt).toEqual(expect.arrayContaining(topics.map((topic) => `${topic}-0`)))
})

it('finishes a rebuild on a disk that cannot hold both copies', { tags: 'long' }, async () => {
  const { cluster, clock, send, outdateThird, expectOnThird } = await setUp()
  for (const key of LARGE_KEYS) await send(key, 'x'.repeat(300_000))
  await outdateThird()
  cluster.disk(3).capacityBytes = cluster.disk(3).usedBytes + 1_000_000
  await clock.drive(cluster.start(3))
  await clock.runFor(60_000)
  await expectOnThird(['kept=old'])
})
