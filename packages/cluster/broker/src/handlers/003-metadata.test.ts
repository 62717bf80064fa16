import { ZERO_UUID } from '@ottla/base'
import type { ConnectionContext } from '@ottla/dispatch'
import {
  type CreateTopicsResponse,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createDeleteTopicsRequest,
  createDeleteTopicsRequestDeleteTopicState,
  createMetadataRequest,
  createMetadataRequestTopic,
  createPartitionChangeRecord,
  ErrorCode,
  type MetadataRequest,
  type MetadataResponse,
} from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { CLUSTER_ID, TestNode } from '../handler.test-support.ts'
import { metadataHandler } from './003-metadata.ts'
import { createTopicsHandler } from './019-create-topics.ts'
import { deleteTopicsHandler } from './020-delete-topics.ts'

const NO_TOPIC_ID = 'zzzzzzzzzzzzzzzzzzzzzA'
const LEADER_AWAY = -1

async function createTopic(node: TestNode, name: string, numPartitions = 1): Promise<string> {
  const topics = [createCreateTopicsRequestCreatableTopic({ name, numPartitions, replicationFactor: 1 })]
  const request = createCreateTopicsRequest({ topics, timeoutMs: 1000 })
  const response = await node.ask<object, CreateTopicsResponse>(createTopicsHandler, request, 7)
  expect(response.topics[0]!).toMatchObject({ errorCode: 0, errorMessage: null })
  return response.topics[0]!.topicId
}

function ask(
  node: TestNode,
  version: number,
  topics: readonly string[] | null,
  changes: Partial<MetadataRequest> = {},
  connection: Partial<ConnectionContext> = {},
): Promise<MetadataResponse> {
  const named = topics === null ? null : topics.map((name) => createMetadataRequestTopic({ name }))
  return node.ask(metadataHandler, createMetadataRequest({ topics: named, ...changes }), version, connection)
}

function byId(node: TestNode, version: number, ...ids: readonly string[]): Promise<MetadataResponse> {
  const topics = ids.map((topicId) => createMetadataRequestTopic({ topicId, name: null }))
  return node.ask(metadataHandler, createMetadataRequest({ topics }), version)
}

const names = (response: MetadataResponse) => response.topics.map(({ name }) => name)

describe('Metadata', () => {
  it('responds in every version', async () => {
    const node = await TestNode.start()
    const id = await createTopic(node, 'events', 2)
    for (let version = 0; version <= 13; version++) {
      const response = await ask(node, version, ['events'])
      expect(response.topics[0], `v${version}`).toMatchObject({ errorCode: 0, name: 'events' })
      expect(response.topics[0]!.topicId).toBe(version >= 10 ? id : ZERO_UUID)
      expect(response.topics[0]!.partitions).toHaveLength(2)
      expect(response.topics[0]!.partitions[1]).toMatchObject({
        errorCode: 0,
        partitionIndex: 1,
        leaderId: 1,
        leaderEpoch: version >= 7 ? 0 : -1,
        replicaNodes: [1],
        isrNodes: [1],
        offlineReplicas: [],
      })
      expect(response.clusterId).toBe(version >= 2 ? CLUSTER_ID : null)
    }
  })

  it('returns the addresses for the listener that the client uses', async () => {
    const node = await TestNode.start({
      listeners: 'PLAINTEXT://:9092,EXTERNAL://:9094,CONTROLLER://:9093',
      'advertised.listeners': 'PLAINTEXT://broker-1.plaintext:9092,EXTERNAL://broker-1.external:9093',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT',
    })
    await node.join(1, { listeners: ['PLAINTEXT', 'EXTERNAL'] })
    await node.join(2, { listeners: ['PLAINTEXT'], rack: 'b' })
    const inside = await ask(node, 12, [])
    expect(inside.brokers).toMatchObject([
      { nodeId: 1, host: 'broker-1.plaintext', port: 9092, rack: null },
      { nodeId: 2, host: 'broker-2.plaintext', port: 9092, rack: 'b' },
    ])
    const outside = await ask(node, 12, [], {}, { listenerName: 'EXTERNAL' })
    expect(outside.brokers).toMatchObject([{ nodeId: 1, host: 'broker-1.external', port: 9093 }])
  })

  it('returns the address that the client used if none is advertised', async () => {
    const node = await TestNode.start()
    await node.join(2)
    const { brokers } = await ask(node, 9, [])
    expect(brokers).toMatchObject([
      { nodeId: 1, host: 'host.docker.internal', port: 19092 },
      { nodeId: 2, host: 'broker-2.plaintext', port: 9092 },
    ])
  })

  it('null is all topics and [] none, but in version 0 [] is all', async () => {
    const node = await TestNode.start()
    await createTopic(node, 'b')
    await createTopic(node, 'a')
    expect(names(await ask(node, 0, []))).toEqual(['a', 'b'])
    for (const version of [1, 8, 13]) {
      expect(names(await ask(node, version, null))).toEqual(['a', 'b'])
      expect(names(await ask(node, version, []))).toEqual([])
    }
  })

  it('creates no topic if the client forbids it', async () => {
    const node = await TestNode.start()
    const response = await ask(node, 4, ['events'], { allowAutoTopicCreation: false })
    expect(response.topics[0]!.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    await node.settle()
    expect(names(await ask(node, 4, null))).toEqual([])
  })

  it('creates no topic if the broker forbids it', async () => {
    const node = await TestNode.start({ 'auto.create.topics.enable': 'false' })
    expect((await ask(node, 9, ['events'])).topics[0]!.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    await node.settle()
    expect(names(await ask(node, 9, null))).toEqual([])
  })

  it('creates a requested topic, and waits for it before it responds', async () => {
    for (const version of [0, 3, 4, 13]) {
      const node = await TestNode.start({ 'num.partitions': '3' })
      const { topics } = await ask(node, version, ['events', 'bad name'])
      expect(topics.map(({ name, errorCode }) => [name, errorCode])).toEqual([
        ['events', ErrorCode.NONE],
        ['bad name', ErrorCode.INVALID_TOPIC_EXCEPTION],
      ])
      expect(topics[0]!.partitions.map(({ leaderId }) => leaderId)).toEqual([1, 1, 1])
      expect(node.events).toEqual(['created events 3 automatically'])
    }
  })

  it('returns LEADER_NOT_AVAILABLE if creating a topic takes long', async () => {
    const node = await TestNode.start()
    node.isStale = true
    const before = node.clock.monotonic()
    // KafkaJS asks again after this error. It gives up after UNKNOWN_TOPIC_OR_PARTITION.
    expect((await ask(node, 6, ['events'])).topics[0]!.errorCode).toBe(ErrorCode.LEADER_NOT_AVAILABLE)
    expect(node.clock.monotonic() - before).toBe(3000)
    node.isStale = false
    node.publish()
    expect((await ask(node, 6, ['events'])).topics[0]!.errorCode).toBe(ErrorCode.NONE)
  })

  it('does not wait for a topic that cannot be created', async () => {
    const node = await TestNode.start({ 'default.replication.factor': '3' })
    const before = node.clock.monotonic()
    expect((await ask(node, 6, ['events'])).topics[0]!.errorCode).toBe(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(node.clock.monotonic()).toBe(before)
  })

  it('creates an internal topic with its own configs when a client requests it', async () => {
    const node = await TestNode.start({ 'offsets.topic.num.partitions': '7' })
    await ask(node, 9, ['__consumer_offsets'])
    await node.settle()
    const { topics } = await ask(node, 9, ['__consumer_offsets'])
    expect(topics[0]!.partitions).toHaveLength(7)
    expect(node.broker.metadata.topicConfig('__consumer_offsets').log.cleanupCompact).toBe(true)
  })

  it('returns a random broker from the list as the controller', async () => {
    const node = await TestNode.start()
    await node.join(2)
    await node.join(3, { fenced: true })
    const seen = new Set<number>()
    for (let turn = 0; turn < 50; turn++) seen.add((await ask(node, 1, [])).controllerId)
    expect(seen).toEqual(new Set([1, 2]))
  })

  it('lists a fenced broker only if it responds, and no broker is running', async () => {
    const node = await TestNode.start()
    const { epoch } = node.broker.metadata.image.cluster.broker(1)!
    await node.join(2, { fenced: true })
    await node.heartbeat(1, epoch, true)
    expect(await ask(node, 12, [])).toMatchObject({ brokers: [{ nodeId: 1 }], controllerId: -1 })
    await node.join(3)
    expect(await ask(node, 12, [])).toMatchObject({ brokers: [{ nodeId: 3 }] })
  })

  it('returns the cluster id', async () => {
    const node = await TestNode.start()
    expect((await ask(node, 2, [])).clusterId).toBe(CLUSTER_ID)
  })

  it('lists partitions without a leader, and offline replicas', async () => {
    const node = await TestNode.start()
    const topicId = await createTopic(node, 'events')
    const changed = createPartitionChangeRecord({ topicId, partitionId: 0, leader: LEADER_AWAY, replicas: [1, 8] })
    await node.replay({ type: 'PartitionChangeRecord', record: changed, version: 0 } as never)
    for (const version of [1, 5, 12]) {
      const { topics } = await ask(node, version, ['events'])
      expect(topics[0]!.partitions[0]).toMatchObject({
        errorCode: ErrorCode.LEADER_NOT_AVAILABLE,
        leaderId: -1,
        replicaNodes: [1, 8],
        offlineReplicas: version >= 5 ? [8] : [],
      })
    }
    const { topics } = await ask(node, 0, ['events'])
    expect(topics[0]!.partitions[0]!.replicaNodes).toEqual([1])
  })

  it('since version 6, distinguishes an offline leader from a leader without the listener', async () => {
    const node = await TestNode.start()
    await createTopic(node, 'events')
    for (const [version, errorCode] of [
      [5, ErrorCode.LEADER_NOT_AVAILABLE],
      [6, ErrorCode.LISTENER_NOT_FOUND],
    ] as const) {
      const { topics } = await ask(node, version, ['events'], {}, { listenerName: 'EXTERNAL' })
      expect(topics[0]!.partitions[0]).toMatchObject({ errorCode, leaderId: -1, offlineReplicas: [1] })
    }
  })

  it('a topic that was deleted and recreated has a new id, and the old id is unknown', async () => {
    const node = await TestNode.start()
    const before = await createTopic(node, 'events')
    await node.ask(deleteTopicsHandler, createDeleteTopicsRequest({ topicNames: ['events'], timeoutMs: 1000 }), 1)
    const after = await createTopic(node, 'events')
    expect(after).not.toBe(before)
    expect((await byId(node, 12, before)).topics).toMatchObject([{ errorCode: ErrorCode.UNKNOWN_TOPIC_ID }])
    expect((await byId(node, 12, after)).topics).toMatchObject([{ errorCode: 0, name: 'events' }])
  })

  it('an unknown id comes back with its error and without a name', async () => {
    const node = await TestNode.start()
    const { topics } = await byId(node, 12, NO_TOPIC_ID)
    expect(topics).toMatchObject([{ errorCode: ErrorCode.UNKNOWN_TOPIC_ID, name: null, topicId: NO_TOPIC_ID }])
  })

  it('versions 10 and 11 reject ids for the whole request', async () => {
    const node = await TestNode.start()
    for (const version of [10, 11]) {
      const topics = [createMetadataRequestTopic({ name: 'events', topicId: NO_TOPIC_ID })]
      const response = await node.ask<MetadataRequest, MetadataResponse>(
        metadataHandler,
        createMetadataRequest({ topics }),
        version,
      )
      expect(response).toMatchObject({ brokers: [], clusterId: null, controllerId: -1 })
      expect(response.topics).toMatchObject([{ errorCode: ErrorCode.INVALID_REQUEST, name: 'events' }])
    }
  })

  it('responds to a topic without name and id like Kafka, and since version 13 also with an error at the top', async () => {
    const node = await TestNode.start()
    expect((await byId(node, 12, ZERO_UUID)).topics).toMatchObject([{ errorCode: -1, name: '' }])
    expect((await byId(node, 13, ZERO_UUID)).errorCode).toBe(-1)
  })

  it('marks internal topics', async () => {
    const node = await TestNode.start()
    for (const name of ['__consumer_offsets', '__transaction_state', '__share_group_state', '__other']) {
      await createTopic(node, name)
    }
    const { topics } = await ask(node, 1, null)
    expect(topics.map(({ name, isInternal }) => [name, isInternal])).toEqual([
      ['__consumer_offsets', true],
      ['__other', false],
      ['__share_group_state', true],
      ['__transaction_state', true],
    ])
  })

  it('accepts a name with 249 characters, but not a longer one', async () => {
    const node = await TestNode.start()
    await createTopic(node, 'x'.repeat(249))
    const { topics } = await ask(node, 9, ['x'.repeat(249), 'x'.repeat(250)])
    expect(topics.map(({ errorCode }) => errorCode)).toEqual([0, ErrorCode.INVALID_TOPIC_EXCEPTION])
  })

  it('responds to a repeated topic once', async () => {
    const node = await TestNode.start()
    await createTopic(node, 'events')
    expect(names(await ask(node, 12, ['events', 'events', 'no', 'no']))).toEqual(['events', 'no'])
  })

  it('returns authorized operations only on request', async () => {
    const node = await TestNode.start()
    await createTopic(node, 'events')
    const asking = { includeTopicAuthorizedOperations: true, includeClusterAuthorizedOperations: true }
    const asked = await ask(node, 8, ['events'], asking)
    expect(asked.topics[0]!.topicAuthorizedOperations).toBe(3576)
    expect(asked.clusterAuthorizedOperations).toBe(8096)
    const plain = await ask(node, 8, ['events'])
    expect(plain.topics[0]!.topicAuthorizedOperations).toBe(-2147483648)
    expect(plain.clusterAuthorizedOperations).toBe(-2147483648)
    const later = await ask(node, 11, ['events'], { includeTopicAuthorizedOperations: true })
    expect(later.topics[0]!.topicAuthorizedOperations).toBe(3576)
  })
})

describe('DeleteTopics', () => {
  it('a deleted topic is not listed any more', async () => {
    const node = await TestNode.start()
    const topicId = await createTopic(node, 'events')
    const topics = [createDeleteTopicsRequestDeleteTopicState({ topicId, name: null })]
    await node.ask(deleteTopicsHandler, createDeleteTopicsRequest({ topics, timeoutMs: 1000 }), 6)
    expect(names(await ask(node, 12, null))).toEqual([])
    expect(node.events).toEqual(['created events 1', 'deleted events'])
  })
})
