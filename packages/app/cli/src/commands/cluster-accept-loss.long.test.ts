import { Kafka } from '@ottla/client'
import { reportedLosses } from '@ottla/platform'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { output, run } from '../commands.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }

async function write(kafka: Kafka, count: number): Promise<void> {
  await using producer = kafka.producer()
  for (let index = 0; index < count; index++) await producer.send('orders', { value: 'order' })
}

/** Commits with the leader epoch, which an admin client does not know. */
async function readUpTo(kafka: Kafka, groupId: string, end: number): Promise<void> {
  await using consumer = kafka.consumer({ groupId, topics: ['orders'], autoOffsetReset: 'earliest', autoCommit: false })
  for await (const record of consumer) {
    if (record.offset + 1 === end) return await consumer.commit(record)
  }
}

async function offsetsOf(kafka: Kafka, groupIds: readonly string[]): Promise<unknown[]> {
  return await Promise.all(groupIds.map(async (id) => (await kafka.admin().groups.committed(id))[0]?.offset))
}

it('moves back the groups that would skip the records at reused offsets', async () => {
  await using cluster = await startKafka({ brokers: 5, config: { 'min.insync.replicas': '1' } })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  const { topics, groups, replicas } = kafka.admin()
  const offsets = (): Promise<unknown[]> => offsetsOf(kafka, ['behind', 'ahead', 'manual', 'later'])

  await topics.create({ name: 'orders', assignments: [[4, 5]] })
  await write(kafka, 2)
  await cluster.broker(5).stop()
  await write(kafka, 2)
  await Promise.all([
    readUpTo(kafka, 'behind', 1),
    readUpTo(kafka, 'ahead', 4),
    groups.commit('manual', { ...ORDERS, offset: 3 }),
  ])
  await cluster.broker(4).stop()
  await cluster.broker(5).start()
  await replicas.electLeaders('unclean', [ORDERS])
  await write(kafka, 3)
  await readUpTo(kafka, 'later', 5)

  await cluster.broker(4).start()
  const drain = await run('cluster', 'drain', '5', '--yes', '-b', cluster.broker(1).address)
  expect(drain.err).toContain('broker 5 is drained, but only it knows that orders-0 has lost records')

  const command = ['cluster', 'accept-loss', '-b', cluster.broker(1).address]
  expect(await output(...command, '--dry-run')).toMatch(/ahead +orders-0 +4 +2\n.*manual +orders-0 +3 +2\n/)
  expect(await offsets()).toEqual([1, 4, 3, 5])

  const member = kafka.consumer({ groupId: 'manual', topics: ['orders'], autoCommit: false })
  const records = member[Symbol.asyncIterator]()
  await records.next()
  expect((await run(...command, '--yes')).err).toMatch(/some losses could not be accepted:\n +orders-0: .*manual/)
  await records.return?.(undefined)
  await member.close()
  await output(...command, '--yes')
  expect(await offsets()).toEqual([1, 2, 2, 5])
  expect((await run(...command)).err).toContain('No running broker reports a loss')
}, 120_000)

it('names a stopped group that has read records of which no broker knows any more', async () => {
  await using cluster = await startKafka({ brokers: 5, config: { 'min.insync.replicas': '1' } })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  const { topics, groups, replicas } = kafka.admin()
  const client = ['-b', cluster.broker(1).address]
  await topics.create({ name: 'orders', assignments: [[4, 5]] })
  await write(kafka, 2)
  await readUpTo(kafka, 'behind', 2)
  await cluster.broker(5).stop()
  await write(kafka, 2)
  await readUpTo(kafka, 'ahead', 4)
  await groups.commit('arbitrary', { ...ORDERS, offset: 1000 })
  await cluster.broker(4).stop()
  await cluster.broker(5).start()
  await replicas.electLeaders('unclean', [ORDERS])
  await write(kafka, 3)
  await cluster.broker(4).start()
  const health = async (): Promise<string[]> => {
    // Only the groups remain as witnesses.
    for (const { brokerId, id } of reportedLosses(await kafka.admin().cluster.logDirectories())) {
      await kafka.admin().cluster.acceptDataLoss(brokerId, id)
    }
    return (await run('cluster', 'health', ...client)).out.trim().split('\n').slice(1)
  }
  await expect
    .poll(health, { timeout: 60_000 })
    .toEqual([expect.stringMatching(/orders-0 +group ahead +lacks offsets 2-3, which group ahead has read/)])
  await output('cluster', 'accept-loss', '--yes', ...client)
  expect(await offsetsOf(kafka, ['behind', 'ahead', 'arbitrary'])).toEqual([2, 2, 1000])
  await output('cluster', 'health', ...client)
}, 120_000)
