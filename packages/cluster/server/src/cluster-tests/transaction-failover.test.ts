/** Transactions go on when brokers die: three whole nodes in the simulated world, and Ottla's own client. */
import { expect, it } from 'vitest'
import { createTopics } from '../lifecycle/create-topics.ts'
import { SimCluster } from './cluster.test-support.ts'

const TRANSACTION_TOPIC = '__transaction_state'
const GROUP_TOPIC = '__consumer_offsets'
const THREE_COPIES = {
  'default.replication.factor': '3',
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.replication.factor': '3',
  'transaction.state.log.min.isr': '2',
  'transaction.state.log.num.partitions': '1',
}

it.each([
  ['the transaction coordinator', TRANSACTION_TOPIC],
  ['the group coordinator', GROUP_TOPIC],
  ['the leader of the records', 'out'],
])('each transaction ends as the producer decided, although %s dies', async (_name, victim) => {
  const ids = [1, 2, 3]
  const cluster = await SimCluster.format(7, new Map(ids.map((id) => [id, 'broker,controller'])), THREE_COPIES)
  await cluster.startAll()
  const { clock } = cluster
  await clock.drive(createTopics(cluster.node(1).broker, [{ name: 'in' }, { name: 'out' }]))
  const kafka = cluster.client()
  const producer = kafka.producer({ transactionalId: 'mover' })
  const committedOffset = async (): Promise<unknown> =>
    (await clock.drive(kafka.admin().groups.committed('movers')))[0]?.offset
  const kill = async (): Promise<void> => {
    const killed = cluster.leaderOf(victim)
    cluster.kill(killed)
    await clock.runFor(20)
    await clock.drive(cluster.start(killed))
  }

  const kept: string[] = []
  for (let round = 0; round < 8; round++) {
    const open = await clock.drive(producer.beginTransaction())
    await clock.drive(open.send('out', { value: `${round}` }))
    const offset = { topic: 'in', partition: 0, offset: round + 1 }
    await clock.drive(open.sendOffsets({ groupId: 'movers' }, [offset]))
    // In half of the rounds the broker dies before the end of the transaction, in the others while the markers are on
    // their way.
    if (round % 4 < 2) await kill()
    const isCommitted = round % 2 === 0
    await clock.drive(isCommitted ? open.commit() : open.abort())
    if (round % 4 >= 2) await kill()
    if (isCommitted) kept.push(`${round}`)
  }
  await clock.runFor(10_000)

  const consumer = kafka.consumer({
    topics: ['out'],
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_committed',
  })
  await clock.drive(kafka.producer().send('out', { value: 'end' }))
  const values: string[] = []
  const reading = (async () => {
    for await (const { value } of consumer) {
      values.push(String(value))
      if (String(value) === 'end') break
    }
  })()
  await clock.drive(reading)
  expect(values).toEqual([...kept, 'end'])
  expect(await committedOffset()).toBe(7)
  await clock.drive(kafka.close())
  await cluster.stopAll()
})
