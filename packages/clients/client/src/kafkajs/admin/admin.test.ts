import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  type Admin,
  ConfigResourceTypes,
  Kafka,
  KafkaJSAggregateError,
  type LogEntry,
  logLevel,
  Partitioners,
} from '../../kafkajs.ts'

describe('the admin of KafkaJS with a real node', () => {
  let server: RunningKafka
  let admin: Admin
  let kafka: Kafka
  const warnings: string[] = []
  beforeAll(async () => {
    server = await startKafka()
    const logCreator = (): ((entry: LogEntry) => void) => (entry) => warnings.push(entry.log.message)
    kafka = new Kafka({ brokers: server.brokers, logLevel: logLevel.WARN, logCreator })
    admin = kafka.admin()
  })
  afterAll(async () => {
    await admin.disconnect()
    await server.stop()
  })

  it('creates, describes, grows and deletes topics', async () => {
    const topics = [{ topic: 'a', numPartitions: 2, configEntries: [{ name: 'retention.ms', value: '5000' }] }]
    expect(await admin.createTopics({ topics })).toBe(true)
    expect(await admin.createTopics({ topics })).toBe(false)
    const bad = admin.createTopics({ topics: [{ topic: 'a/b' }] })
    await expect(bad).rejects.toBeInstanceOf(KafkaJSAggregateError)
    await expect(bad).rejects.toMatchObject({ errors: [{ type: 'INVALID_TOPIC_EXCEPTION', topic: 'a/b' }] })
    expect(await admin.createPartitions({ topicPartitions: [{ topic: 'a', count: 3 }] })).toBe(true)
    const {
      topics: [described],
    } = await admin.fetchTopicMetadata({ topics: ['a'] })
    expect(described).toMatchObject({ name: 'a', partitions: [{ partitionId: 0, leader: 1, isr: [1] }, {}, {}] })
    expect(await admin.listTopics()).toEqual(['a'])
    await admin.deleteTopics({ topics: ['a'] })
    expect(await admin.listTopics()).toEqual([])
    expect(await admin.describeCluster()).toMatchObject({ brokers: [{ nodeId: 1 }], controller: 1 })
  })

  it('reads and replaces configs', async () => {
    await admin.createTopics({ topics: [{ topic: 'configured' }] })
    const resource = { type: ConfigResourceTypes.TOPIC, name: 'configured' }
    const configEntries = [{ name: 'retention.ms', value: '7000' }]
    await admin.alterConfigs({ validateOnly: false, resources: [{ ...resource, configEntries }] })
    const query = { ...resource, configNames: ['retention.ms', 'segment.bytes'] }
    const { resources } = await admin.describeConfigs({ resources: [query], includeSynonyms: false })
    expect(resources[0]!.configEntries).toMatchObject([
      { configName: 'retention.ms', configValue: '7000', isDefault: false, configSource: 1 },
      { configName: 'segment.bytes', isDefault: true },
    ])
  })

  it('returns the offsets of topics and groups, and sets those of groups', async () => {
    const topic = 'read'
    // Otherwise, the first producer of the process warns about its partitioner.
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
    await producer.connect()
    const messages = [1000, 2000, 3000].map((time) => ({ value: `${time}`, timestamp: `${time}` }))
    await producer.send({ topic, messages })
    await producer.disconnect()
    expect(await admin.fetchTopicOffsets(topic)).toEqual([{ partition: 0, offset: '3', high: '3', low: '0' }])
    expect(await admin.fetchTopicOffsetsByTimestamp(topic, 1500)).toEqual([{ partition: 0, offset: '1' }])
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '1' }] })
    expect(warnings).toEqual([])
    await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '0' }] })
    expect(warnings).toEqual([expect.stringContaining('no records will be deleted')])
    const groupId = 'billing'
    const committed = async (): Promise<unknown> => await admin.fetchOffsets({ groupId, topics: [topic] })
    expect(await committed()).toEqual([{ topic, partitions: [{ partition: 0, offset: '-1', metadata: null }] }])
    await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '2' }] })
    expect(await committed()).toMatchObject([{ partitions: [{ offset: '2' }] }])
    await admin.resetOffsets({ groupId, topic, earliest: true })
    expect(await committed()).toMatchObject([{ partitions: [{ offset: '1' }] }])
    expect(await admin.listGroups()).toEqual({ groups: [{ groupId, protocolType: '' }] })
    expect(await admin.describeGroups([groupId])).toMatchObject({ groups: [{ groupId, state: 'Empty', members: [] }] })
    expect(await admin.deleteGroups([groupId])).toEqual([{ groupId, errorCode: 0 }])
    const again = admin.deleteGroups([groupId])
    await expect(again).rejects.toMatchObject({
      name: 'KafkaJSDeleteGroupsError',
      groups: [{ groupId, errorCode: 69 }],
    })
  })
})
