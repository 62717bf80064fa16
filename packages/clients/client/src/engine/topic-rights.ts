import { createMetadataRequestTopic, MetadataRequestType } from '@ottla/protocol'
import { anyBroker } from './destination.ts'
import type { Engine } from './engine.ts'

/** The first version of Metadata that contains permissions. */
const WITH_PERMISSIONS = 8
/** The bits of Kafka's operations. */
const READ = 1 << 3
const WRITE = 1 << 4

/**
 * Asks a broker what the user of this client may do with a topic. Both responses are false if the topic does not exist.
 * Rejects with a KafkaError.
 */
export async function topicRights(engine: Engine, topic: string): Promise<{ mayRead: boolean; mayWrite: boolean }> {
  const body = MetadataRequestType.create({
    topics: [createMetadataRequestTopic({ name: topic })],
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  })
  const { topics } = await engine.attempt({ ...MetadataRequestType, minVersion: WITH_PERMISSIONS }, body, anyBroker)
  const operations = Math.max(0, topics[0]?.topicAuthorizedOperations ?? 0)
  return { mayRead: (operations & READ) !== 0, mayWrite: (operations & WRITE) !== 0 }
}
