import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { output, run } from '../commands.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }

it('moves back the groups that would skip the records at reused offsets', async () => {
  await using cluster = await startKafka({ brokers: 5, config: { 'min.insync.replicas': '1' } })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  const { topics, groups, replicas } = kafka.admin()
  const write = async (count: number): Promise<void> => {
    await using producer = kafka.producer()
    for (let index = 0; index < count; index++) await producer.send('orders', { value: 'order' })
  }
  /** Commits with the leader epoch, which an admin client does not know. */
  const readUpTo = async (groupId: string, end: number): Promise<void> => {
    await using consumer = kafka.consumer({
      groupId,
      topics: ['orders'],
      autoOffsetReset: 'earliest',
      autoCommit: false,
    })
    for await (const record of consumer) {
      if (record.offset + 1 === end) return await consumer.commit(record)
    }
  }
  const offsets = async (): Promise<unknown[]> =>
    await Promise.all(['behind', 'ahead', 'manual', 'later'].map(async (id) => (await groups.committed(id))[0]?.offset))

  await topics.create({ name: 'orders', assignments: [[4, 5]] })
  await write(2)
  await cluster.broker(5).stop()
  await write(2)
  await Promise.all([readUpTo('behind', 1), readUpTo('ahead', 4), groups.commit('manual', { ...ORDERS, offset: 3 })])
  await cluster.broker(4).stop()
  await cluster.broker(5).start()
  await replicas.electLeaders('unclean', [ORDERS])
  await write(3)
  await readUpTo('later', 5)

  const drain = await run('cluster', 'drain', '5', '--dry-run', '-b', cluster.broker(1).address)
  expect(drain.err).toContain('orders-0 has lost records')

  const command = ['cluster', 'accept-loss', '-b', cluster.broker(1).address]
  expect(await output(...command, '--dry-run')).toMatch(/ahead +orders-0 +4 +2\n.*manual +orders-0 +3 +2\n/)
  expect(await offsets()).toEqual([1, 4, 3, 5])

  const member = kafka.consumer({ groupId: 'manual', topics: ['orders'], autoCommit: false })
  await member[Symbol.asyncIterator]().next()
  expect((await run(...command, '--yes')).err).toMatch(/some losses could not be accepted:\n +orders-0: .*manual/)
  await member.close()
  await output(...command, '--yes')
  expect(await offsets()).toEqual([1, 2, 2, 5])
  expect((await run(...command)).err).toContain('No running broker reports a loss')
}, 120_000)
