/** A coordinator that has lost records never issues an epoch again, and leaves no transaction unreported. */

import { broker, transactionCoordinator } from '@ottla/client/internal'
import { checkHealth } from '@ottla/platform'
import {
  BatchBuilder,
  createProduceRequestTopicProduceData,
  InitProducerIdRequestType,
  ProduceRequestType,
} from '@ottla/protocol'
import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const STATE = { topic: '__transaction_state', partition: 0 }
const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
}
/** Hides the transactional id from everyone else. */
const OWNER_ACL = {
  resource: 'transactional-id',
  name: 'billing',
  principal: 'User:billing',
  operation: 'write',
} as const
const SEGMENT = '/kafka/__transaction_state-0/00000000000000000000.log'

/** Broker 3 holds `orders`. The transaction state is on `replicas`, and node 9 is the controller. */
async function start(replicas: number[], properties: Record<string, string> = {}) {
  const roles = new Map<number, Roles>([[9, 'controller'], ...[...replicas, 3].map((id) => [id, 'broker'] as const)])
  const cluster = await SimCluster.format(1, roles, properties)
  const { clock } = cluster
  await cluster.startAll()
  const admin = () => cluster.client().admin()
  await clock.drive(admin().topics.create({ name: 'orders', assignments: [[3]] }))
  await clock.drive(admin().topics.create({ name: STATE.topic, assignments: [replicas] }))
  const newProducer = () => cluster.client().producer({ transactionalId: 'billing' })
  const begin = async (value: string, producer = newProducer()) => {
    const transaction = await clock.drive(producer.beginTransaction())
    await clock.drive(transaction.send('orders', { value }))
    return transaction
  }
  const restart = async (id: number): Promise<void> => {
    await clock.drive(cluster.start(id))
    await clock.runFor(2000)
  }
  const acceptLoss = async (id: number): Promise<void> => {
    const [directory] = await clock.drive(admin().cluster.logDirectories(id))
    await clock.drive(admin().cluster.acceptDataLoss(id, directory!.replicas[0]!.dataLosses![0]!.id))
    await clock.runFor(5000)
  }
  return {
    cluster,
    clock,
    admin,
    newProducer,
    begin,
    restart,
    acceptLoss,
    async commit(value: string, producer = newProducer()): Promise<void> {
      await clock.drive((await begin(value, producer)).commit())
      await clock.runFor(1000)
    },
    /** Loses whatever `work` adds to the transaction state, and restores service as an operator would. */
    async loseStateOf(work: () => Promise<unknown>): Promise<void> {
      await cluster.stop(replicas.at(-1)!)
      const size = cluster.disk(1).peek(SEGMENT)!.length
      if (replicas.length === 1) await restart(1)
      await work()
      await cluster.stop(1)
      if (replicas.length === 1) {
        cluster.disk(1).corrupt(SEGMENT, (bytes) => bytes.fill(0, size))
      } else {
        await restart(2)
        await clock.drive(admin().replicas.electLeaders('unclean', [STATE]))
      }
      await restart(1)
      for (const id of replicas) await acceptLoss(id)
    },
    async abortOpen(options = {}): Promise<void> {
      const { transactions } = admin()
      const producers = await clock.drive(transactions.producers('orders'))
      await clock.drive(transactions.abort(producers.find(({ openSince }) => openSince !== null)!, options))
    },
    health() {
      const kafka = cluster.client()
      return clock.drive(checkHealth(kafka.engine, kafka.admin()))
    },
    async readCommitted(): Promise<string[]> {
      await clock.drive(cluster.client().producer().send('orders', { value: 'end' }))
      const values: string[] = []
      const consumer = cluster
        .client()
        .consumer({ topics: ['orders'], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' })
      await Promise.race([
        consumer.run(({ value }) => void values.push(String(value))),
        cluster.until(() => values.includes('end')),
      ])
      await clock.drive(consumer.close())
      return values.slice(0, -1)
    },
  }
}

const LOSSES = [
  { cause: 'a salvage', replicas: [1] },
  { cause: 'an unclean election', replicas: [1, 2] },
]

it.for(LOSSES)('a new batch is not taken for a duplicate after $cause', async ({ replicas }) => {
  const t = await start(replicas)
  await t.commit('first')
  await t.loseStateOf(() => t.begin('abandoned'))
  await t.commit('second')
  const problems = await t.health()
  const producers = await t.clock.drive(t.admin().transactions.producers('orders'))
  const hanging = producers.find(({ openSince }) => openSince !== null)
  expect(await t.clock.drive(t.admin().transactions.findHanging())).toMatchObject([
    { topic: 'orders', producerId: hanging?.producerId, isVerified: true },
  ])
  if (hanging !== undefined) await t.clock.drive(t.admin().transactions.abort(hanging))
  expect(await t.readCommitted()).toEqual(['first', 'second'])
  expect(problems).toMatchObject([{ subject: 'orders-0', problem: 'hanging transaction' }])
  expect(problems[0]!.details).toContain(`ottla txn abort orders -p 0 --producer ${hanging!.producerId}`)
  expect(await t.health()).toEqual([])
})

it.for(LOSSES)('a zombie stays fenced after $cause, and its successor is fenced only once', async ({ replicas }) => {
  const t = await start(replicas)
  const [zombie, successor] = [t.newProducer(), t.newProducer()]
  await t.commit('a', zombie)
  await t.loseStateOf(async () => {
    for (const value of ['b', 'c']) await t.commit(value)
  })
  await expect(t.commit('zombie', zombie)).rejects.toThrow(/fenced|epoch/i)
  await t.commit('d', successor)
  for (const id of replicas) {
    t.cluster.kill(id)
    await t.restart(id)
  }
  await t.commit('e', successor)
  expect(await t.readCommitted()).toEqual(['a', 'b', 'c', 'd', 'e'])
})

it.for(LOSSES)('a transaction that appears ongoing after $cause is aborted in any epoch', async ({ replicas }) => {
  const t = await start(replicas)
  const transaction = await t.begin('first')
  await t.loseStateOf(async () => {
    await t.clock.drive(transaction.commit())
    await t.begin('abandoned')
  })
  await t.commit('second')
  expect([await t.health(), await t.readCommitted()]).toEqual([[], ['first', 'second']])
})

it('a loss in a crash fences the producers at once, and not again when it is accepted', async () => {
  const t = await start([1])
  const successor = t.newProducer()
  await t.commit('a')
  await t.cluster.stop(1)
  await t.restart(1)
  await t.begin('abandoned')
  t.cluster.kill(1)
  const disk = t.cluster.disk(1)
  for (const path of disk.paths().filter((path) => path.endsWith('.wal'))) disk.deleteAtRest(path)
  await t.restart(1)
  await t.commit('b', successor)
  await t.acceptLoss(1)
  await t.cluster.stop(1)
  await t.restart(1)
  await t.commit('c', successor)
  expect(await t.health()).toMatchObject([{ problem: 'hanging transaction' }])
})

it('damage that another replica repairs fences nobody', async () => {
  const t = await start([1, 2], { 'min.insync.replicas': '2' })
  const transaction = await t.begin('first')
  for (const id of [2, 1]) await t.cluster.stop(id)
  t.cluster.disk(1).corrupt(SEGMENT, (bytes) => bytes.fill(0))
  for (const id of [1, 2]) await t.restart(id)
  await t.clock.drive(t.admin().replicas.electLeaders('preferred', [STATE]))
  expect(await t.health()).toEqual([])
  await t.clock.drive(transaction.commit())
  expect(await t.readCommitted()).toEqual(['first'])
})

it('a transaction whose marker is lost is reported', async () => {
  const t = await start([1])
  await t.commit('first')
  await t.cluster.stop(3)
  t.cluster.disk(3).corrupt(SEGMENT.replace(STATE.topic, 'orders'), (bytes) => bytes.fill(1, bytes.length - 4))
  await t.restart(3)
  await t.acceptLoss(3)
  expect(await t.health()).toMatchObject([{ subject: 'orders-0', problem: 'hanging transaction' }])
})

it('a transaction whose coordinator is offline cannot be aborted', async () => {
  const t = await start([1])
  const transaction = await t.begin('open')
  await t.cluster.stop(1)
  expect(await t.clock.drive(t.admin().transactions.findHanging())).toMatchObject([{ isVerified: false }])
  await expect(t.abortOpen()).rejects.toThrow('may still be live')
  await expect(t.abortOpen({ force: true })).rejects.toThrow('force')
  await t.restart(1)
  await t.clock.drive(transaction.commit())
  expect(await t.readCommitted()).toEqual(['open'])
})

it('a hanging transaction is aborted only once its producer can no longer write to it', async () => {
  const t = await start([1], { ...AUTHORIZER, 'transaction.partition.verification.enable': 'false' })
  const { engine } = t.cluster.client()
  const transactionalId = 'billing'
  const init = InitProducerIdRequestType.create({ transactionalId, transactionTimeoutMs: 60_000 })
  const { producerId, producerEpoch } = await t.clock.drive(
    engine.call(InitProducerIdRequestType, init, transactionCoordinator(transactionalId)),
  )
  const builder = new BatchBuilder({ producerId, producerEpoch, baseSequence: 0, transactional: true })
  builder.append(t.clock.now(), null, Buffer.from('late'))
  const records = builder.build()
  const topicData = [
    createProduceRequestTopicProduceData({ name: 'orders', partitionData: [{ index: 0, records, unknownTags: null }] }),
  ]
  const produce = ProduceRequestType.create({ transactionalId, acks: -1, timeoutMs: 5000, topicData })
  // Later versions would add the partition to the transaction.
  await t.clock.drive(engine.call({ ...ProduceRequestType, maxVersion: 11 }, produce, broker(3)))
  await t.clock.drive(t.admin().acls.create(OWNER_ACL))
  await t.clock.runFor(1000)
  await expect(t.abortOpen()).rejects.toThrow('that you may not describe can still write')
  await t.clock.drive(t.admin().acls.delete(OWNER_ACL))
  await t.clock.runFor(1000)
  await expect(t.abortOpen()).rejects.toThrow('First fence that producer')
  await t.clock.drive(t.admin().transactions.terminate(transactionalId))
  await t.abortOpen()
  expect(await t.readCommitted()).toEqual([])
})

it('a transaction that the caller may not describe is not reported as hanging', async () => {
  const t = await start([1], AUTHORIZER)
  await t.begin('open')
  await t.clock.drive(t.admin().acls.create(OWNER_ACL))
  await t.clock.runFor(1000)
  expect(await t.health()).toEqual([])
  await expect(t.abortOpen()).rejects.toThrow('is not hanging')
  const onCluster = { resource: 'cluster', name: 'kafka-cluster', principal: 'User:ANONYMOUS' } as const
  await t.clock.drive(t.admin().acls.create({ ...onCluster, operation: 'cluster-action' }))
  await t.clock.runFor(1000)
  await expect(t.abortOpen()).rejects.toThrow('may still be live')
})
