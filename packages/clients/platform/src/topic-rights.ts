import { shellQuote } from '@ottla/base/escape'
import { UNMASK_PREFIX } from '@ottla/base/system-topics'
import { type ConsumerRecord, type Kafka, KafkaError, type TopicInfo } from '@ottla/client'
import { anyBroker, sampleTopic } from '@ottla/client/internal'
import {
  AclOperation,
  createMetadataRequestTopic,
  ErrorCode,
  type MetadataRequest,
  MetadataRequestType,
} from '@ottla/protocol'

/** The first version of Metadata that contains permissions. */
const FIRST_VERSION_WITH_PERMISSIONS = 8
const DESCRIBE_TIMEOUT_MS = 5000
/** The last version of Metadata that contains the permissions for the cluster. */
const LAST_VERSION_WITH_CLUSTER_PERMISSIONS = 10
const { READ, WRITE, ALTER, ALTER_CONFIGS, DESCRIBE_CONFIGS } = AclOperation

/** ACLs apply to names, so the topic need not exist. */
export interface TopicRights {
  readonly mayRead: boolean
  readonly mayWrite: boolean
  readonly mayAlterConfigs: boolean
  readonly mayDescribeConfigs: boolean
  /** True if the topic does not exist and the user is authorized to know that. */
  readonly isMissing: boolean
}

/** Fetches the user's authorized operations on a topic. Rejects with a KafkaError. */
export async function fetchTopicRights(kafka: Kafka, topic: string): Promise<TopicRights> {
  return (await rightsOfTopics(kafka, [topic]))[0]!
}

/** Fetches the user's authorized operations on each topic, in input order. */
export async function rightsOfTopics(kafka: Kafka, names: readonly string[]): Promise<TopicRights[]> {
  const body = MetadataRequestType.create({
    topics: names.map((name) => createMetadataRequestTopic({ name })),
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  })
  const { topics } = await kafka.engine.attempt(
    { ...MetadataRequestType, minVersion: FIRST_VERSION_WITH_PERMISSIONS },
    body,
    anyBroker,
  )
  const byName = new Map(topics.map((topic) => [topic.name, topic]))
  return names.map((name) => {
    const found = byName.get(name)
    const has = (operation: number): boolean =>
      (Math.max(0, found?.topicAuthorizedOperations ?? 0) & (1 << operation)) !== 0
    const isMissing = found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    return {
      mayRead: has(READ),
      mayWrite: has(WRITE),
      mayAlterConfigs: has(ALTER_CONFIGS),
      mayDescribeConfigs: has(DESCRIBE_CONFIGS),
      isMissing,
    }
  })
}

interface ReadableTopic {
  readonly partitions: TopicInfo['partitions']
  readonly mayDescribeConfigs: boolean
}

interface ReadableSample {
  readonly partitionCount: number
  readonly mayDescribeConfigs: boolean
  /** The oldest and newest records of the partitions that have a leader. Throws KafkaError. */
  readonly records: AsyncIterable<ConsumerRecord>
}

/**
 * Resolves to null if the topic is missing, or if the user may not read it. Attempting the read instead would put a
 * denial into the broker's audit log for every user who may only write. Rejects with a KafkaError.
 */
export async function describeIfReadable(kafka: Kafka, topic: string): Promise<ReadableTopic | null> {
  const rights = await fetchTopicRights(kafka, topic).catch((error: unknown) => {
    if (error instanceof KafkaError) return null
    throw error
  })
  // A broker that reports no permission at all may still allow the read.
  if (rights !== null && (rights.isMissing || (rights.mayWrite && !rights.mayRead))) return null
  const options = { totalTimeoutMs: DESCRIBE_TIMEOUT_MS }
  const described = await kafka.admin().topics.describe(topic, options).catch(ignoreInaccessible)
  return described && { partitions: described[0]!.partitions, mayDescribeConfigs: rights?.mayDescribeConfigs === true }
}

/** Resolves to null if `describeIfReadable` does. */
export async function sampleIfReadable(kafka: Kafka, topic: string): Promise<ReadableSample | null> {
  const described = await describeIfReadable(kafka, topic)
  if (described === null) return null
  const { partitions, mayDescribeConfigs } = described
  const online = partitions.flatMap(({ index, leader }) => (leader < 0 ? [] : { topic, partition: index }))
  async function* records(): AsyncGenerator<ConsumerRecord> {
    let isEmpty = true
    try {
      for await (const record of sampleTopic(kafka.engine, online)) {
        isEmpty = false
        yield record
      }
    } catch (error) {
      ignoreInaccessible(error)
      return
    }
    if (isEmpty && online.length < partitions.length) {
      throw new KafkaError('LEADER_NOT_AVAILABLE', `some partitions of ${topic} have no leader`, { topic })
    }
  }
  return {
    partitionCount: partitions.length,
    mayDescribeConfigs,
    records: records(),
  }
}

export function ignoreInaccessible(error: unknown): null {
  const codes = ['UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_TOPIC_EXCEPTION', 'TOPIC_AUTHORIZATION_FAILED']
  if (error instanceof KafkaError && codes.includes(error.code)) return null
  throw error
}

/** Whether the user has ALTER for the cluster (KIP-430). null if the broker is too old to report it. */
export function mayAlterCluster(kafka: Kafka): Promise<boolean | null> {
  return isAllowedOnCluster(kafka, ALTER)
}

/** Like `mayAlterCluster`, for any `AclOperation`. */
export async function isAllowedOnCluster(kafka: Kafka, operation: number): Promise<boolean | null> {
  const body = (version: number): MetadataRequest =>
    MetadataRequestType.create({
      topics: [],
      includeClusterAuthorizedOperations: version >= FIRST_VERSION_WITH_PERMISSIONS,
    })
  const response = await kafka.engine.call(MetadataRequestType, body, anyBroker, {
    maxVersion: LAST_VERSION_WITH_CLUSTER_PERMISSIONS,
  })
  const operations = response.clusterAuthorizedOperations
  return operations < 0 ? null : (operations & (1 << operation)) !== 0
}

/**
 * Resolves to null if the user may see the classified fields of a topic, and otherwise to the reason. The permission is
 * ALTER_CONFIGS for a name that no topic has. Kafka's tools can grant it, it allows nothing else, and READ for all
 * topics does not include it. Rejects with a KafkaError.
 */
export async function unmaskRefusal(kafka: Kafka, topic: string, user: string | null = null): Promise<string | null> {
  const name = UNMASK_PREFIX + topic
  if ((await fetchTopicRights(kafka, name)).mayAlterConfigs) return null
  const command = `ottla acl add alter-configs --user ${shellQuote(user ?? 'NAME')} --topic ${shellQuote(name)}`
  return `this operation requires ALTER_CONFIGS permission on topic ${name}. An administrator can grant it with \`${command}\``
}
