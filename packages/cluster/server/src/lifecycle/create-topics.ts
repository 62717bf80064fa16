/** Creates a node's initial topics. */
import type { Broker } from '@ottla/broker'
import {
  CreateTopicsRequestType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'

export interface TopicSpec {
  readonly name: string
  /** Default: `num.partitions`. */
  readonly partitions?: number
  /** Default: `default.replication.factor`. */
  readonly replicationFactor?: number
  readonly configs?: Readonly<Record<string, string>>
}

/** Resolves when clients can see the topics. Existing topics do not change. Throws TopicError with Kafka's message. */
export async function createTopics(broker: Broker, topics: readonly TopicSpec[]): Promise<void> {
  if (topics.length === 0) return
  const request = createCreateTopicsRequest({
    topics: topics.map(({ name, partitions = -1, replicationFactor = -1, configs = {} }) =>
      createCreateTopicsRequestCreatableTopic({
        name,
        numPartitions: partitions,
        replicationFactor,
        configs: Object.entries(configs).map(([key, value]) => ({ name: key, value, unknownTags: null })),
      }),
    ),
    timeoutMs: 30_000,
  })
  const response = await broker.controller.send(CreateTopicsRequestType, request)
  for (const { name, errorCode, errorMessage } of response.topics) {
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue
    throw new TopicError(`topic ${name}: ${errorMessage ?? errorInfo(errorCode).text}`)
  }
  await broker.metadata.caughtUp()
}

/** The controller refused to create a topic. */
export class TopicError extends Error {
  override name = 'TopicError'
}
