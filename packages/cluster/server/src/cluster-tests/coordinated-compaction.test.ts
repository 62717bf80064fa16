/** Tombstones and transaction markers outlive `delete.retention.ms` until every replica has compacted past them. */
import { checkHealth } from '@ottla/platform'
import { expect, it } from 'vitest'
import { Scene } from './clients/scene.test-support.ts'

const TOPIC = 'accounts'
const CONFIGS = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '1000',
  'segment.ms': '300',
  'min.cleanable.dirty.ratio': '0.001',
}

async function setUp() {
  const {
    cluster,
    clock,
    outside: kafka,
  } = await Scene.start(3, {
    'log.cleaner.backoff.ms': '300',
    'transaction.state.log.replication.factor': '3',
    'auto.leader.rebalance.enable': 'false',
  })
  const admin = kafka.admin()
  await clock.drive(admin.topics.create({ name: TOPIC, assignments: [[3, 1, 2]], configs: CONFIGS }))
  const producer = kafka.producer()
  const send = (key: string, value: string | null) => clock.drive(producer.send(TOPIC, { key, value }))
  const churn = async (): Promise<void> => {
    for (let round = 0; round < 20; round++) {
      await send('busy', 'new')
      await clock.runFor(400)
    }
  }
  /** The committed records on the leader, except for the busy key. */
  const read = async (): Promise<string[]> => {
    const last = await send('busy', 'new')
    const consumer = kafka.consumer({ topics: [TOPIC], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' })
    const records: string[] = []
    let hasReachedEnd = false
    void consumer.run(({ key, value, offset }) => {
      if (String(key) !== 'busy') records.push(`${String(key)}=${String(value)}`)
      hasReachedEnd = offset === last.offset
    })
    await clock.runFor(2000)
    await clock.drive(consumer.close())
    return hasReachedEnd ? records : [...records, 'blocked']
  }
  const electThird = async (): Promise<void> => {
    await cluster.until(() => cluster.isInSync(TOPIC))
    await clock.drive(admin.replicas.electLeaders('preferred'))
    await cluster.until(() => cluster.leaderOf(TOPIC) === 3)
  }
  return { cluster, clock, kafka, admin, send, churn, read, electThird }
}

it.for(['the leader', 'a former follower'])(
  'a replica that returns late and copies from %s serves no deleted or aborted record',
  async (source) => {
    const { cluster, clock, kafka, send, churn, read, electThird } = await setUp()
    const begin = async (key: string) => {
      const transaction = await clock.drive(kafka.producer({ transactionalId: key }).beginTransaction())
      await clock.drive(transaction.send(TOPIC, { key, value: 'old' }))
      return transaction
    }
    await send('kept', 'old')
    await send('deleted', 'old')
    const aborted = await begin('aborted')
    const superseded = await begin('busy')
    await cluster.stop(3)
    await clock.drive(Promise.all([aborted.abort(), superseded.commit()]))
    await send('deleted', null)
    await churn()
    const duringAbsence = await read()
    if (source === 'a former follower') cluster.kill(1)
    await clock.drive(cluster.start(3))
    if (source === 'a former follower') {
      await clock.runFor(20_000)
      await clock.drive(cluster.start(1))
    }
    await electThird()
    await churn()
    expect(await read()).toEqual(['kept=old'])
    expect(duringAbsence).toEqual(['kept=old', 'deleted=null'])
    // Followers have resumed the removal as well.
    await cluster.stop(3)
    expect(await read()).toEqual(['kept=old'])
  },
)

it('keeps a tombstone while an in-sync replica, from which a new one could copy, has the old value', async () => {
  const { clock, admin, send, churn, read } = await setUp()
  await clock.drive(admin.configs.change({ type: 'broker', name: '2' }, { set: { 'log.cleaner.backoff.ms': '30000' } }))
  await clock.runFor(1000)
  await send('deleted', 'old')
  await send('deleted', null)
  await churn()
  expect(await read()).toEqual(['deleted=null'])
  await clock.runFor(30_000)
  await churn()
  expect(await read()).toEqual([])
})

it('reports the absent replica for which expired tombstones are kept, until it has returned', async () => {
  const { cluster, clock, kafka, admin, send, churn } = await setUp()
  const reported = async () =>
    (await clock.drive(checkHealth(kafka.engine, admin))).filter(({ problem }) => problem === 'tombstones kept')
  await cluster.stop(3)
  await churn()
  expect(await reported()).toEqual([])
  await send('deleted', null)
  await churn()
  const problems = await reported()
  expect(problems).toMatchObject([{ subject: `${TOPIC}-0` }])
  expect(problems[0]!.details).toContain('for broker 3')
  await clock.drive(cluster.start(3))
  await cluster.until(() => cluster.isInSync(TOPIC))
  expect(await reported()).toEqual([])
})

it('resumes the removal once the absent replica is reassigned, and copies it afresh when it is added again', async () => {
  const { cluster, clock, admin, send, churn, read, electThird } = await setUp()
  const reassign = async (replicas: number[]): Promise<void> => {
    await clock.drive(admin.replicas.reassign({ topic: TOPIC, partition: 0, replicas }))
    await clock.runFor(2000)
  }
  await send('deleted', 'old')
  await cluster.stop(3)
  await send('deleted', null)
  await reassign([1, 2])
  await churn()
  expect(await read()).toEqual([])
  // Its broker would continue the old log, which has the deleted value.
  await expect(reassign([3, 1, 2])).rejects.toThrow(/Start broker 3 first/)
  await clock.drive(cluster.start(3))
  await reassign([3, 1, 2])
  await electThird()
  expect(await read()).toEqual([])
})
