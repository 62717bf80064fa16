import { type Kafka, KafkaError } from '@ottla/client'
import { retryOnUnknownTopic } from '@ottla/client/internal'
import { createHostedTopic } from './hosted-topic.ts'
import { cappedReplicationFactor } from './replication-factor.ts'

export interface CompactedTopic {
  readonly topic: string
  /** For a new topic. Default 1. */
  readonly partitions?: number
  /** For a new topic. -1 means the default of the cluster. By default, up to 3 brokers have a copy. */
  readonly replicationFactor?: number
  /** For a new topic. It is always compacted. */
  readonly configs?: Readonly<Record<string, string>>
}

const MAX_REPLICAS = 3

/** Creates a compacted topic if it is missing. Throws if it exists and is not compacted. */
export async function prepareCompacted(
  kafka: Kafka,
  { topic, partitions = 1, ...options }: CompactedTopic,
): Promise<void> {
  const replicationFactor = options.replicationFactor ?? (await cappedReplicationFactor(kafka, topic, MAX_REPLICAS))
  try {
    const configs = { ...options.configs, 'cleanup.policy': 'compact' }
    await createHostedTopic(kafka, { name: topic, partitions, replicationFactor, configs })
    return
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error
  }
  await checkCompacted(kafka, topic)
}

/** Throws if Kafka would delete old records of the topic. */
export async function checkCompacted(kafka: Kafka, topic: string): Promise<void> {
  const [described] = await retryOnUnknownTopic(kafka.engine, () =>
    kafka.admin().configs.describe({ type: 'topic', name: topic }, { keys: ['cleanup.policy'] }),
  )
  if (described!.entries[0]!.value === 'compact') return
  throw new KafkaError(
    'INVALID_CONFIG',
    `topic ${topic} is not compacted, so retention would delete its state. Run: ottla topic config ${topic} --set cleanup.policy=compact`,
  )
}
