import { settledWithin } from '@ottla/base'
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { createMetadataRequestTopic, ErrorCode, MetadataRequestType } from '@ottla/protocol'
import { anyBroker } from './destination.ts'
import type { Engine } from './engine.ts'

/** The first version of Metadata that contains permissions. */
const WITH_PERMISSIONS = 8
const TIMEOUT_MS = 1000
/** The bits of Kafka's operations. */
const READ = 1 << 3
const WRITE = 1 << 4
const ALTER_CONFIGS = 1 << 11

/** ACLs apply to names, so the topic need not exist. */
export interface TopicRights {
  readonly mayRead: boolean
  readonly mayWrite: boolean
  readonly mayAlterConfigs: boolean
  /** True if the user may know that the topic does not exist. */
  readonly isMissing: boolean
}

/** Asks a broker what the user of this client may do with a topic. Rejects with a KafkaError. */
export async function topicRights(engine: Engine, topic: string): Promise<TopicRights> {
  return (await rightsOfTopics(engine, [topic]))[0]!
}

/** The same for several topics. The result has their order. */
export async function rightsOfTopics(engine: Engine, names: readonly string[]): Promise<TopicRights[]> {
  const body = MetadataRequestType.create({
    topics: names.map((name) => createMetadataRequestTopic({ name })),
    allowAutoTopicCreation: false,
    includeTopicAuthorizedOperations: true,
  })
  const { topics } = await engine.attempt({ ...MetadataRequestType, minVersion: WITH_PERMISSIONS }, body, anyBroker)
  const byName = new Map(topics.map((one) => [one.name, one]))
  return names.map((name) => {
    const found = byName.get(name)
    const has = (bit: number): boolean => (Math.max(0, found?.topicAuthorizedOperations ?? 0) & bit) !== 0
    const isMissing = found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    return { mayRead: has(READ), mayWrite: has(WRITE), mayAlterConfigs: has(ALTER_CONFIGS), isMissing }
  })
}

/**
 * Resolves to null if the user may see the tagged fields of a topic, and otherwise to the reason. The permission is
 * ALTER_CONFIGS for a name that no topic has. Kafka's tools can grant it, it allows nothing else, and READ for all
 * topics does not include it. Rejects with a KafkaError.
 */
export async function unmaskRefusal(engine: Engine, topic: string, user: string | null = null): Promise<string | null> {
  const name = `_unmask.${topic}`
  if ((await topicRights(engine, name)).mayAlterConfigs) return null
  const command = `ottla acl add alter-configs --user ${user ?? 'NAME'} --topic ${name}`
  return `that needs the permission ALTER_CONFIGS for the topic name ${name}. An administrator grants it with \`${command}\``
}

/** True if the user can see that no schema registry has used this cluster. False if no broker says so soon. */
export async function hasNoSchemas(engine: Engine): Promise<boolean> {
  let isMissing = false
  const asking = topicRights(engine, SCHEMAS_TOPIC).then((rights) => (isMissing = rights.isMissing))
  await settledWithin(engine.world.clock, TIMEOUT_MS, asking)
  return isMissing
}
