/**
 * For tests of ShareFetch and ShareAcknowledge: a broker with the topic `orders`, and members of the group `workers`.
 */
import type { ConnectionContext } from '@ottla/dispatch'
import * as protocol from '@ottla/protocol'
import { CONNECTION, TestNode } from '../handler.test-support.ts'
import { shareFetchHandler } from '../handlers/078-share-fetch.ts'
import { shareAcknowledgeHandler } from '../handlers/079-share-acknowledge.ts'
import { initializeShareGroupStateHandler } from '../handlers/083-initialize-share-group-state.ts'
import { makeTopic } from '../topics.test-support.ts'

const GROUP_CONFIG = 32
const LATEST = 2

export type Configs = Readonly<Record<string, string>>

export async function startShareGroup(configs: Configs = {}, startOffset = -1, partitions = 1): Promise<TestNode> {
  const node = await TestNode.start({
    'share.coordinator.state.topic.replication.factor': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.state.topic.min.isr': '1',
  })
  await allowShareGroups(node)
  await configure(node, { 'share.auto.offset.reset': 'earliest', ...configs })
  await makeTopic(node, 'orders', { partitions })
  await initialize(node, startOffset)
  return node
}

/** Level 2 has dead letter queues. */
export async function allowShareGroups(node: TestNode, featureLevel = 1): Promise<void> {
  const record = protocol.createFeatureLevelRecord({ name: 'share.version', featureLevel })
  await node.replay({ type: 'FeatureLevelRecord', version: 0, record })
}

export async function configure(node: TestNode, configs: Configs): Promise<void> {
  for (const [name, value] of Object.entries(configs)) {
    const record = protocol.createConfigRecord({ resourceType: GROUP_CONFIG, resourceName: 'workers', name, value })
    await node.replay({ type: 'ConfigRecord', version: 0, record })
  }
}

/** What the group coordinator does when a group begins with a topic, and when an administrator sets its offsets. */
export async function initialize(node: TestNode, startOffset: number, stateEpoch = 0): Promise<void> {
  await node.clock.drive(node.broker.autoTopics.create(['__share_group_state']))
  await node.settle()
  const partitions = Array.from(node.broker.metadata.image.topics.topic('orders')!.partitions.keys(), (partition) =>
    protocol.createInitializeShareGroupStateRequestPartitionData({ partition, startOffset, stateEpoch }),
  )
  const topics = [
    protocol.createInitializeShareGroupStateRequestInitializeStateData({ topicId: topicIdOf(node), partitions }),
  ]
  const request = protocol.createInitializeShareGroupStateRequest({ groupId: 'workers', topics })
  const { results } = await node.ask<typeof request, protocol.InitializeShareGroupStateResponse>(
    initializeShareGroupStateHandler,
    request,
    0,
  )
  const { errorCode } = results[0]!.partitions[0]!
  if (errorCode !== 0) throw new Error(`the state of the group cannot be initialized: ${errorCode}`)
}

function topicIdOf(node: TestNode): string {
  return node.broker.metadata.image.topics.topic('orders')!.id
}

/** Acknowledged offsets, as in `{ '0-4': [1] }`. */
export type Acknowledgements = Readonly<Record<string, readonly number[]>>

export class Member {
  readonly connection: ConnectionContext = { ...CONNECTION }
  epoch = 0
  readonly #node: TestNode
  readonly #id: string

  constructor(node: TestNode, id: string) {
    this.#node = node
    this.#id = id
  }

  /** Returns the response, and the acquired records as `0-4 x1`. */
  async fetch(
    changes: Partial<protocol.ShareFetchRequest> = {},
    acknowledgements: Acknowledgements = {},
    version: number = LATEST,
  ): Promise<[string, protocol.ShareFetchResponse]> {
    const partition = protocol.createShareFetchRequestFetchPartition({
      acknowledgementBatches: batchesOf(acknowledgements, protocol.createShareFetchRequestAcknowledgementBatch),
    })
    const topic = protocol.createShareFetchRequestFetchTopic({
      topicId: topicIdOf(this.#node),
      partitions: [partition],
    })
    const request = protocol.createShareFetchRequest({
      groupId: 'workers',
      memberId: this.#id,
      shareSessionEpoch: this.epoch++,
      maxWaitMs: 500,
      minBytes: 1,
      maxBytes: 1 << 20,
      maxRecords: 500,
      batchSize: 500,
      topics: [topic],
      ...changes,
    })
    const response = await this.#node.ask<protocol.ShareFetchRequest, protocol.ShareFetchResponse>(
      shareFetchHandler,
      request,
      version,
      this.connection,
    )
    const acquired = response.responses.flatMap(({ partitions }) => partitions.flatMap((one) => one.acquiredRecords))
    return [acquired.map((one) => `${one.firstOffset}-${one.lastOffset} x${one.deliveryCount}`).join(', '), response]
  }

  /** Begins a session with all partitions of the topic. */
  async subscribe(): Promise<void> {
    const { id: topicId, partitions: all } = this.#node.broker.metadata.image.topics.topic('orders')!
    const partitions = Array.from(all.keys(), (partitionIndex) =>
      protocol.createShareFetchRequestFetchPartition({ partitionIndex }),
    )
    await this.fetch({ topics: [protocol.createShareFetchRequestFetchTopic({ topicId, partitions })] })
  }

  /** Returns the error of the partition, or of the whole request. */
  async acknowledge(
    acknowledgements: Acknowledgements,
    changes: Partial<protocol.ShareAcknowledgeRequest> = {},
  ): Promise<number> {
    const partition = protocol.createShareAcknowledgeRequestAcknowledgePartition({
      acknowledgementBatches: batchesOf(acknowledgements, protocol.createShareAcknowledgeRequestAcknowledgementBatch),
    })
    const topic = protocol.createShareAcknowledgeRequestAcknowledgeTopic({
      topicId: topicIdOf(this.#node),
      partitions: [partition],
    })
    const request = protocol.createShareAcknowledgeRequest({
      groupId: 'workers',
      memberId: this.#id,
      shareSessionEpoch: this.epoch++,
      topics: [topic],
      ...changes,
    })
    const { errorCode, responses } = await this.#node.ask<
      protocol.ShareAcknowledgeRequest,
      protocol.ShareAcknowledgeResponse
    >(shareAcknowledgeHandler, request, LATEST, this.connection)
    return errorCode === 0 ? (responses[0]?.partitions[0]?.errorCode ?? 0) : errorCode
  }

  async disconnect(): Promise<void> {
    this.connection.onClosed?.()
    await this.#node.settle()
  }
}

function batchesOf<B>(
  acknowledgements: Acknowledgements,
  create: (init: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }) => B,
): B[] {
  return Object.entries(acknowledgements).map(([range, types]) => {
    const [firstOffset, lastOffset] = range.split('-').map(Number) as [number, number]
    return create({ firstOffset, lastOffset, acknowledgeTypes: [...types] })
  })
}
