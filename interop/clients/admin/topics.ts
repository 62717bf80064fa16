// Topics, configs and offsets.
import type { DescribedConfigs } from '@ottla/client'
import { expectPartial, expectSoon, fill, refused, type StagedChecks } from './stage.ts'

export const topicChecks: StagedChecks = {
  'every broker learns that a topic was created and deleted': async ({ admin: { topics } }) => {
    const isListed = async () => (await topics.list()).some(({ name }) => name === 'awaited')
    await topics.create({ name: 'awaited', partitions: 1 })
    await topics.untilCreated(['awaited'], {})
    expectPartial({ isListed: await isListed() }, { isListed: true })
    await topics.delete('awaited')
    await topics.untilDeleted(['awaited'])
    expectPartial({ isListed: await isListed() }, { isListed: false })
  },
  'topics are created, described, grown and deleted': async ({ admin }) => {
    const { topics } = admin
    const created = await topics.create([
      { name: 'a', partitions: 2, configs: { 'retention.ms': '5000' } },
      { name: 'b', assignments: [[1], [1], [1]] },
    ])
    expectPartial(created.map(({ name, partitions }) => `${name} ${partitions}`).sort(), ['a 2', 'b 3'])
    await topics.create('c', { validateOnly: true })
    await expectSoon(async () => (await topics.list()).map(({ name }) => name), ['a', 'b'])
    await topics.addPartitions('a', 4)
    expectPartial(await topics.describe('a'), [{ name: 'a', isInternal: false }])
    await expectSoon(
      async () => (await topics.describe('a'))[0]!.partitions,
      [0, 1, 2, 3].map((index) => ({ index, leader: 1, replicas: [1], isr: [1], offline: [] })),
    )
    await refused(topics.create('a'), 'TOPIC_ALREADY_EXISTS')
    await refused(topics.create({ name: 'd', replicationFactor: 7 }), 'INVALID_REPLICATION_FACTOR')
    await refused(topics.addPartitions('a', 3), 'INVALID_PARTITIONS')
    await refused(topics.describe('nowhere'), 'UNKNOWN_TOPIC_OR_PARTITION')
    expectPartial((await topics.delete(['a', 'b'])).sort(), ['a', 'b'])
    await refused(topics.delete('a'), 'UNKNOWN_TOPIC_OR_PARTITION')
  },

  'readable ranges and truncated positions are found': async ({ kafka, admin: { offsets, topics } }) => {
    await topics.create({ name: 'ranged', partitions: 2 })
    await fill(kafka, 'ranged', 5)
    expectPartial(await offsets.ranges('ranged'), [
      { partition: 0, from: 0, to: 5 },
      { partition: 1, from: 0, to: 0 },
    ])
    expectPartial(await offsets.findTruncation('ranged', { partition: 0, offset: 5, leaderEpoch: 0 }), null)
    expectPartial(await offsets.findTruncation('ranged', { partition: 0, offset: 9, leaderEpoch: 0 }), 5)
  },

  'configs of topics, brokers and groups are read and changed': async ({ admin: { configs, topics } }) => {
    await topics.create('configured')
    const topic = { type: 'topic', name: 'configured' } as const
    const own = async (): Promise<string[]> => {
      const [described] = await configs.describe(topic)
      return described!.entries.filter(({ source }) => source === 'topic').map(({ name, value }) => `${name}=${value}`)
    }
    await configs.change(topic, { set: { 'retention.ms': '7000', 'segment.bytes': '2000000' } })
    await expectSoon(own, ['retention.ms=7000', 'segment.bytes=2000000'])
    await configs.change(topic, { append: { 'cleanup.policy': 'compact' }, reset: ['segment.bytes'] })
    await expectSoon(own, ['cleanup.policy=delete,compact', 'retention.ms=7000'])
    await configs.change(topic, { subtract: { 'cleanup.policy': 'delete' } }, { validateOnly: true })
    await configs.change(topic, { subtract: { 'cleanup.policy': 'delete' } })
    await expectSoon(own, ['cleanup.policy=compact', 'retention.ms=7000'])
    await refused(configs.change(topic, { set: { 'retention.ms': 'x' } }), 'INVALID_CONFIG')

    const [all, one] = [
      { type: 'broker', name: '' },
      { type: 'broker', name: '1' },
    ] as const
    await configs.change(all, { set: { 'log.cleaner.backoff.ms': '16000' } })
    await configs.change(one, { set: { 'log.cleaner.backoff.ms': '17000' } })
    const broker = async (): Promise<DescribedConfigs['entries']> =>
      (await configs.describe(one, { keys: ['log.cleaner.backoff.ms', 'node.id'], documentation: true }))[0]!.entries
    const nodeId = { name: 'node.id', value: '1', source: 'static-broker', isReadOnly: true }
    await expectSoon(broker, [{ value: '17000', source: 'dynamic-broker', isReadOnly: false }, nodeId])
    if (((await broker())[1]!.documentation ?? '').length < 20) throw new Error('there is no documentation')
    await configs.change(one, { reset: ['log.cleaner.backoff.ms'] })
    await expectSoon(broker, [{ value: '16000', source: 'dynamic-default-broker' }, nodeId])
    await configs.change(all, { reset: ['log.cleaner.backoff.ms'] })
  },

  'configs of groups, and the list of all resources': async ({ admin: { configs, topics } }) => {
    await topics.create('listed')
    const group = { type: 'group', name: 'configured-group' } as const
    await configs.change(group, { set: { 'consumer.session.timeout.ms': '50000' } })
    const described = async (): Promise<unknown> =>
      await configs.describe(group, { keys: ['consumer.session.timeout.ms'] })
    await expectSoon(described, [{ entries: [{ value: '50000', source: 'group' }] }])
    const found = (await configs.resources()).map(({ type, name }) => `${type} ${name}`)
    for (const name of ['topic listed', 'broker 1', 'group configured-group']) {
      if (!found.includes(name)) throw new Error(`${name} is not in ${found.join(', ')}`)
    }
  },

  'offsets are found by position and time, and records are deleted': async ({ admin, kafka }) => {
    const { offsets, topics } = admin
    await topics.create({ name: 'timed', partitions: 2 })
    await fill(kafka, 'timed', 10)
    const at = async (position: Parameters<typeof offsets.list>[1]): Promise<string> =>
      (await offsets.list('timed', position)).map(({ offset }) => offset).join()
    expectPartial([await at('start'), await at('end'), await at(new Date(1_000_004))], ['0,0', '10,0', '4,0'])
    expectPartial(await offsets.list({ topic: 'timed', partition: 0 }, 'max-timestamp'), [
      { offset: 9, timestamp: 1_000_009 },
    ])
    const before = [
      { topic: 'timed', partition: 0, offset: 6 },
      { topic: 'timed', partition: 1, offset: -1 },
    ]
    expectPartial(await topics.deleteRecords(before), [{ offset: 6 }, { offset: 0 }])
    expectPartial(await at('start'), '6,0')
    await refused(topics.deleteRecords({ topic: 'timed', partition: 0, offset: 11 }), 'OFFSET_OUT_OF_RANGE')
  },
}
