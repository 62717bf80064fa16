/** The part of streams groups that needs a broker. The package coordinator tests the behavior of groups. */
import {
  createConsumerGroupHeartbeatRequest,
  createFeatureLevelRecord,
  createStreamsGroupHeartbeatRequest,
  createStreamsGroupHeartbeatRequestKeyValue,
  createStreamsGroupHeartbeatRequestSubtopology,
  createStreamsGroupHeartbeatRequestTopicInfo,
  createStreamsGroupHeartbeatRequestTopology,
  ErrorCode,
  type StreamsGroupHeartbeatRequest,
  type StreamsGroupHeartbeatResponse,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { makeTopic } from '../topics.test-support.ts'
import { consumerGroupHeartbeatHandler } from './068-consumer-group-heartbeat.ts'
import { streamsGroupHeartbeatHandler } from './088-streams-group-heartbeat.ts'

async function start(streamsVersion = 1, configs: Record<string, string> = {}): Promise<TestNode> {
  const node = await TestNode.start({
    'group.streams.initial.rebalance.delay.ms': '0',
    'group.streams.assignment.interval.ms': '0',
    ...configs,
  })
  const record = createFeatureLevelRecord({ name: 'streams.version', featureLevel: streamsVersion })
  await node.replay({ type: 'FeatureLevelRecord', version: 0, record })
  await makeTopic(node, 'orders')
  await makeTopic(node, '__consumer_offsets')
  await node.settle()
  return node
}

/** An application that counts orders. Its state is in the topic `counts`. */
async function join(node: TestNode, sourceTopics = ['orders'], replicationFactor = 1) {
  const topicConfigs = [createStreamsGroupHeartbeatRequestKeyValue({ key: 'cleanup.policy', value: 'compact' })]
  const counts = createStreamsGroupHeartbeatRequestTopicInfo({ name: 'counts', replicationFactor, topicConfigs })
  const stateChangelogTopics = [counts]
  const subtopologies = [
    createStreamsGroupHeartbeatRequestSubtopology({ subtopologyId: '0', sourceTopics, stateChangelogTopics }),
  ]
  const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] }
  const topology = createStreamsGroupHeartbeatRequestTopology({ subtopologies })
  return await beat(node, { memberEpoch: 0, rebalanceTimeoutMs: 1000, processId: 'p', topology, ...tasks })
}

async function beat(
  node: TestNode,
  body: Partial<StreamsGroupHeartbeatRequest>,
): Promise<StreamsGroupHeartbeatResponse> {
  const request = createStreamsGroupHeartbeatRequest({ groupId: 'app', memberId: 'm', ...body })
  return await node.ask(streamsGroupHeartbeatHandler, request, 1)
}

describe('StreamsGroupHeartbeat', () => {
  it('creates the internal topics of the application with its configs', async () => {
    const node = await start()
    const { status, memberEpoch } = await join(node)
    expect(status).toMatchObject([{ statusDetail: 'Internal topics are missing: counts' }])
    await node.settle()
    expect(node.events).toEqual(['created counts 1 automatically'])
    const topic = node.broker.metadata.image.topics.topic('counts')
    expect(topic?.partitions.size).toBe(1)
    expect(node.broker.metadata.image.configs.of(2, 'counts').get('cleanup.policy')).toBe('compact')
    expect((await beat(node, { memberEpoch })).activeTasks).toMatchObject([{ subtopologyId: '0', partitions: [0] }])
  })

  it('explains why the topics cannot be created', async () => {
    const node = await start()
    const { memberEpoch } = await join(node, ['orders'], 3)
    await node.settle()
    const { status } = await beat(node, { memberEpoch })
    expect(status![0]!.statusDetail).toMatch(/^Internal topics are missing: counts; Creation failed: counts \(.+\)\.$/)
    const readOnly = await start()
    readOnly.authorizer = {
      authorize: (_client, operation, _kind, names) => new Set(operation === 'CREATE' ? [] : names),
      authorizeAny: () => true,
    }
    expect((await join(readOnly)).status).toMatchObject([
      { statusDetail: 'Internal topics are missing: counts; Unauthorized to CREATE on topics counts.' },
    ])
  })

  it('rejects topologies with impossible topics, and clusters without the feature', async () => {
    const node = await start()
    expect(await join(node, ['__consumer_offsets'])).toMatchObject({ errorCode: ErrorCode.STREAMS_INVALID_TOPOLOGY })
    expect(await join(node, ['a b'])).toMatchObject({ errorCode: ErrorCode.STREAMS_INVALID_TOPOLOGY })
    const old = await start(0)
    expect(await join(old)).toMatchObject({ errorCode: ErrorCode.UNSUPPORTED_VERSION })
    expect(old.notServed).toMatchObject([{ feature: 'the streams group protocol' }])
  })
})

it('refuses the protocols that group.coordinator.rebalance.protocols omits', async () => {
  const node = await start(1, { 'group.coordinator.rebalance.protocols': 'classic' })
  const record = createFeatureLevelRecord({ name: 'group.version', featureLevel: 1 })
  await node.replay({ type: 'FeatureLevelRecord', version: 0, record })
  const refused = { errorCode: ErrorCode.UNSUPPORTED_VERSION }
  expect(await join(node)).toMatchObject(refused)
  expect(await node.ask(consumerGroupHeartbeatHandler, createConsumerGroupHeartbeatRequest(), 1)).toMatchObject(refused)
})
