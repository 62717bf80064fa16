/** For tests of handlers: creates topics, and appends records. */
import {
  createConfigRecord,
  createPartitionChangeRecord,
  createPartitionRecord,
  createTopicRecord,
  type MetadataRecord,
} from '@ottla/protocol'
import { BROKER_ID, type TestNode } from './handler.test-support.ts'
import { ACKS_ALL, type Partition } from './replication/partition.ts'

const TOPIC_CONFIG = 2

/** Creates a topic like a controller, with any leader epoch. `leader` may be another broker. */
export async function makeTopic(
  node: TestNode,
  name: string,
  options: {
    readonly leaderEpoch?: number
    readonly leader?: number
    readonly partitions?: number
    readonly configs?: Readonly<Record<string, string>>
  } = {},
): Promise<void> {
  const { leaderEpoch = 0, leader = BROKER_ID, partitions = 1, configs = {} } = options
  const topicId = node.random.bytes(16).toString('base64url')
  const records: MetadataRecord[] = [{ type: 'TopicRecord', version: 0, record: createTopicRecord({ name, topicId }) }]
  for (let partitionId = 0; partitionId < partitions; partitionId++) {
    const record = createPartitionRecord({
      partitionId,
      topicId,
      replicas: [leader],
      isr: [leader],
      leader,
      leaderEpoch,
    })
    records.push({ type: 'PartitionRecord', version: 0, record })
  }
  for (const [key, value] of Object.entries(configs)) {
    const record = createConfigRecord({ resourceType: TOPIC_CONFIG, resourceName: name, name: key, value })
    records.push({ type: 'ConfigRecord', version: 0, record })
  }
  await node.replay(...records)
}

/** Begins a new leader epoch with the same leader. */
export async function bumpEpoch(node: TestNode, name: string): Promise<void> {
  const topicId = node.broker.metadata.image.topics.topic(name)!.id
  const record = createPartitionChangeRecord({ partitionId: 0, topicId, leader: BROKER_ID })
  await node.replay({ type: 'PartitionChangeRecord', version: 0, record })
}

export function partitionOf(node: TestNode, name: string, index = 0): Partition {
  return node.broker.replicas.get(node.broker.metadata.image.topics.topic(name)!.id, index)!
}

/** Appends a batch and waits until it is below the high watermark. Returns the first offset. */
export async function append(node: TestNode, name: string, batch: Buffer, index = 0): Promise<number> {
  const result = partitionOf(node, name, index).append(batch, ACKS_ALL, null)
  if (typeof result === 'number') throw new Error(`append refused: ${result}`)
  if (result.errorCode !== 0) throw new Error(`append refused: ${result.errorCode} ${result.errorMessage}`)
  await node.settle()
  return result.baseOffset
}
