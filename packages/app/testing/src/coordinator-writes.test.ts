/** Coordinator writes that exceed `message.max.bytes`. Random names keep compression from hiding a missing split. */
import { randomBytes } from 'node:crypto'
import { Kafka } from '@ottla/client'
import { expect, it, onTestFinished } from 'vitest'
import { startKafka } from './start-kafka.ts'

const randomNames = (count: number, length: number): string[] =>
  Array.from({ length: count }, () => randomBytes(length / 2).toString('hex'))

async function setUp(config: Record<string, number> = {}) {
  const topics = randomNames(30, 200)
  const lines: string[] = []
  const cluster = await startKafka({
    topics: topics.map((name) => ({ name, partitions: 1 })),
    config: {
      'message.max.bytes': 2000,
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.num.partitions': 1,
      ...config,
    },
    log: (line) => lines.push(line),
  })
  const kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await cluster.stop()
  })
  const offsets = topics.map((topic) => ({ topic, partition: 0, offset: 0 }))
  return { cluster, kafka, admin: kafka.admin(), topics, offsets, lines }
}

it.each(['expiry', 'DeleteGroups', 'OffsetDelete', 'DeleteTopics'])(
  '%s removes all offsets of a group',
  async (cause) => {
    const { cluster, admin, topics, offsets, lines } = await setUp()
    for (const offset of offsets) await admin.groups.commit('retired', [offset])
    if (cause === 'expiry') await cluster.clock.advance('8d')
    if (cause === 'DeleteGroups') await admin.groups.delete('retired')
    if (cause === 'OffsetDelete') await admin.groups.deleteOffsets('retired', offsets)
    if (cause === 'DeleteTopics') await admin.topics.delete(topics)
    expect(await admin.groups.committed('retired')).toEqual([])
    expect(lines.filter((line) => / (WARN|ERROR) /.test(line))).toEqual([])
  },
)

it('transactions time out together, and their ids expire together', async () => {
  const { cluster, kafka, admin, topics } = await setUp({
    'transaction.remove.expired.transaction.cleanup.interval.ms': 50,
  })
  const producers = randomNames(10, 600).map((transactionalId) => kafka.producer({ transactionalId }))
  for (const producer of producers) {
    const transaction = await producer.beginTransaction()
    await transaction.send(topics[0]!, { value: 'a' })
  }
  const states = async () => new Set((await admin.transactions.list()).map(({ state }) => state))
  await cluster.clock.advance('1h')
  expect(await states()).not.toContain('Ongoing')
  await expect.poll(states).toEqual(new Set(['CompleteAbort']))
  await cluster.clock.advance('8d')
  await expect.poll(states).toEqual(new Set())
  for (const producer of producers) await expect(producer.close()).rejects.toThrow('INVALID_PRODUCER_ID_MAPPING')
})

it('an atomic write is compressed to fit, and survives a restart', async () => {
  const { cluster, admin, offsets } = await setUp()
  const metadata = 'x'.repeat(4000)
  await admin.groups.commit('verbose', [{ ...offsets[0]!, metadata }])
  await cluster.broker(1).stop()
  await cluster.broker(1).start()
  expect(await admin.groups.committed('verbose')).toMatchObject([{ metadata }])
})

it('an atomic write that cannot fit stores nothing, and one warning names the group and the limit', async () => {
  const { admin, offsets, lines } = await setUp()
  for (let attempt = 0; attempt < 2; attempt++) {
    await expect(admin.groups.commit('wide', offsets)).rejects.toThrow('UNKNOWN_SERVER_ERROR')
  }
  expect(await admin.groups.committed('wide')).toEqual([])
  expect(lines.filter((line) => /WARN.*group wide.*2000.*max\.message\.bytes/.test(line))).toHaveLength(1)
})

it('offsets.topic.compression.codec applies to every write', async () => {
  const { admin, offsets } = await setUp({ 'offsets.topic.compression.codec': 1 })
  await admin.groups.commit('small', [{ ...offsets[0]!, metadata: 'x'.repeat(1000) }])
  const [directory] = await admin.cluster.logDirectories()
  expect(directory!.replicas.find(({ topic }) => topic === '__consumer_offsets')!.bytes).toBeLessThan(500)
})

it('an unknown codec prevents startup', async () => {
  await expect(startKafka({ config: { 'offsets.topic.compression.codec': 9 } })).rejects.toThrow('compression.codec')
})
