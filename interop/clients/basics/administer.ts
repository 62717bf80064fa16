// Topics, configurations, offsets and groups. `../admin.test.ts` tests every function of the admin with newer servers.

import { until } from '../../harness/process.ts'
import { expectPartial, refused } from '../admin/stage.ts'
import type { Server, ServerCheck } from './server.ts'

async function createdTopics({ kafka }: Server): Promise<void> {
  const { cluster, topics } = kafka.admin()
  expectPartial((await cluster.describe()).brokers, [{ id: 1 }])
  await topics.create({ name: 'orders', partitions: 2, configs: { 'retention.ms': '86400000' } })
  await refused(topics.create('orders'), 'TOPIC_ALREADY_EXISTS')
  await topics.addPartitions('orders', 3)
  // Apache Kafka answers before its brokers have applied a change.
  const partitionCount = async (): Promise<number> =>
    (await topics.list()).find(({ name }) => name === 'orders')?.partitions.length ?? 0
  await until('the topic has grown', 30_000, async () => (await partitionCount()) === 3 || undefined)
  expectPartial(await topics.describe('orders'), [
    { name: 'orders', partitions: [{ index: 0 }, { index: 1 }, { index: 2 }] },
  ])
  expectPartial(await topics.delete('orders'), ['orders'])
  await until('the topic is gone', 30_000, async () => (await partitionCount()) === 0 || undefined)
  await refused(topics.describe('orders'), 'UNKNOWN_TOPIC_OR_PARTITION')
}

async function changedConfigs({ kafka }: Server): Promise<void> {
  const { configs, topics } = kafka.admin()
  await topics.create({ name: 'kept', configs: { 'retention.ms': '86400000' } })
  const kept = { type: 'topic', name: 'kept' } as const
  await configs.change(kept, { set: { 'cleanup.policy': 'compact' } })
  // Apache Kafka answers before its brokers have applied the creation or the change.
  await until('the topic exists', 30_000, async () => (await topics.list()).find(({ name }) => name === 'kept'))
  await until('the topic has both settings', 30_000, async () => {
    const [described] = await configs.describe(kept)
    const own = described!.entries.filter(({ source }) => source === 'topic')
    const found = own.map(({ name, value }) => `${name}=${value}`).sort()
    return found.join() === 'cleanup.policy=compact,retention.ms=86400000' ? true : undefined
  })
}

async function offsetsAndGroups({ kafka }: Server): Promise<void> {
  const { groups, offsets, topics } = kafka.admin()
  await topics.create({ name: 'billed', partitions: 1 })
  const producer = kafka.producer()
  await producer.sendBatch(
    'billed',
    Array.from({ length: 10 }, () => ({ value: 'x' })),
  )
  await producer.close()
  await topics.deleteRecords({ topic: 'billed', partition: 0, offset: 2 })
  expectPartial(
    [await offsets.list('billed', 'start'), await offsets.list('billed', 'end')],
    [[{ offset: 2 }], [{ offset: 10 }]],
  )
  await groups.commit('billing', { topic: 'billed', partition: 0, offset: 7 })
  expectPartial(await groups.lag('billing'), [{ committed: 7, lag: 3 }])
  const plan = await groups.planReset('billing', 'billed', { to: 'start' })
  expectPartial(plan, [{ before: 7, offset: 2 }])
  await groups.commit('billing', plan)
  expectPartial(await groups.committed('billing'), [{ offset: 2 }])
  expectPartial(await groups.delete('billing'), ['billing'])
}

export const adminChecks: readonly ServerCheck[] = [
  { name: 'topics are created, grown and deleted', run: createdTopics },
  { name: 'configurations are changed', since: 2.3, run: changedConfigs },
  { name: 'offsets and groups', run: offsetsAndGroups },
]
