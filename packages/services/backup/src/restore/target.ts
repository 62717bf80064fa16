/** Checks the target of a restore, and creates its topics. */

import { forEachConcurrently, type Random } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import { type Kafka, type NewTopic, partial } from '@ottla/client'
import { topicConfigs } from '@ottla/metadata'
import { Mirrors } from '@ottla/platform'
import { maxReplicationFactor } from '@ottla/protocol'
import { BackupError, type TopicSettings } from '../format.ts'
import { listOffsets } from '../source.ts'
import { CONCURRENCY, partitionName } from '../work.ts'

const TIERED_STORAGE_CONFIGS = /^(remote\.|local\.retention\.)/
const TOPICS_PER_REQUEST = 50
const MAX_LISTED_NAMES = 5

export const formatNames = (names: readonly string[]): string =>
  names.slice(0, MAX_LISTED_NAMES).join(', ') +
  (names.length > MAX_LISTED_NAMES ? ` and ${names.length - MAX_LISTED_NAMES} more` : '')

/** The topics that have ever held records, except those matching `isKnown`. */
export async function listUsedTopics(kafka: Kafka, isKnown: (name: string) => boolean): Promise<string[]> {
  const topics = (await kafka.admin().topics.list()).filter(
    ({ name }) => topicPolicy(name).backup !== 'never' && !isKnown(name),
  )
  const partitions = topics.flatMap(({ name, partitions: all }) =>
    all.map((_, partition) => ({ topic: name, partition })),
  )
  const ends = await listOffsets(kafka, partitions, 'end')
  return [
    ...new Set(partitions.filter((partition) => ends.get(partitionName(partition))! > 0).map(({ topic }) => topic)),
  ]
}

/** A consumer or Connect worker would start before its offsets are restored. A schema registry is harmless. */
export async function checkIdle(kafka: Kafka): Promise<void> {
  const [mirror] = (await new Mirrors(kafka).stored()).links.keys()
  if (mirror !== undefined) {
    throw new BackupError(`cannot restore: this cluster has a mirror. Run: ottla mirror delete ${mirror}`)
  }
  const active = (await kafka.admin().groups.list()).filter(
    ({ protocolType, state }) => protocolType !== 'sr' && !/^(Empty|Dead)$/.test(state),
  )
  if (active.length === 0) return
  throw new BackupError(
    `cannot restore: these groups have active members: ${formatNames(active.map(({ groupId }) => groupId))}. Stop all consumers and Connect workers until the restore is complete`,
  )
}

/** Adapts replication factors and configs to what the target supports, without modifying the target. */
export async function adaptTopics(
  kafka: Kafka,
  random: Random,
  topics: readonly (TopicSettings & { readonly partitions: readonly unknown[] })[],
  retainsForever: boolean,
  warn: (text: string) => void,
): Promise<NewTopic[]> {
  const { brokers } = await kafka.admin().cluster.describe()
  const [brokerConfig] = await kafka
    .admin()
    .configs.describe({ type: 'broker', name: String(brokers[0]!.id) }, { keys: ['default.replication.factor'] })
  const tiered = topics.filter(({ configs }) => configs['remote.storage.enable'] === 'true').map(({ name }) => name)
  const hasStore = tiered.length === 0 || (await canTier(kafka, random))
  if (!hasStore) {
    warn(
      `this cluster has no tiered storage. These topics lose remote.* and local.retention.*, and keep all their records on the brokers' local disks: ${formatNames(tiered)}`,
    )
  }
  const maxFactor = maxReplicationFactor(brokers)
  const fewer = topics.filter(({ replicas }) => replicas > maxFactor).map(({ name }) => name)
  if (fewer.length > 0) {
    const lacking = maxFactor < brokers.length ? 'machines' : 'brokers'
    warn(`this cluster has too few ${lacking}, so these topics are restored with fewer replicas: ${formatNames(fewer)}`)
  }
  return topics.map(({ name, partitions, replicas, configs }) => {
    const supported = Object.entries(configs).filter(([key]) => {
      if (!topicConfigs.has(key)) warn(`Ottla does not support the topic config ${key}, so it is not restored`)
      return topicConfigs.has(key) && (hasStore || !TIERED_STORAGE_CONFIGS.test(key))
    })
    return {
      name,
      partitions: partitions.length,
      replicationFactor: Math.min(maxFactor, Math.max(replicas, Number(brokerConfig!.entries[0]?.value ?? 1))),
      configs: {
        ...Object.fromEntries(supported),
        ...(retainsForever && { 'retention.ms': '-1', 'retention.bytes': '-1' }),
      },
    }
  })
}

async function canTier(kafka: Kafka, random: Random): Promise<boolean> {
  const name = `probe-${random.bytes(8).toString('hex')}`
  const topic = {
    name,
    partitions: 1,
    replicationFactor: 1,
    configs: { 'remote.storage.enable': 'true', 'cleanup.policy': 'delete' },
  }
  const [error] = (await partial(kafka.admin().topics.create(topic, { validateOnly: true }))).failed.values()
  if (error !== undefined && error.code !== 'INVALID_CONFIG') throw error
  return error === undefined
}

/** Creates missing topics, and reconfigures existing ones, which are empty or belong to this restore. */
export async function createTopics(kafka: Kafka, newTopics: readonly NewTopic[], validateOnly: boolean): Promise<void> {
  const { topics, configs } = kafka.admin()
  const counts = new Map((await topics.list()).map(({ name, partitions }) => [name, partitions.length]))
  const mismatched = newTopics
    .filter(({ name, partitions }) => (counts.get(name) ?? partitions) !== partitions)
    .map(({ name }) => name)
  if (mismatched.length > 0) {
    throw new BackupError(
      `cannot restore: these empty topics have a different partition count than in the backup: ${formatNames(mismatched)}. Delete them`,
    )
  }
  const missing = newTopics.filter(({ name }) => !counts.has(name))
  for (let at = 0; at < missing.length; at += TOPICS_PER_REQUEST) {
    const { failed } = await partial(topics.create(missing.slice(at, at + TOPICS_PER_REQUEST), { validateOnly }))
    for (const [name, error] of failed) {
      throw new BackupError(`topic ${name} cannot be created: ${error.message}`, { cause: error })
    }
  }
  const existing = newTopics.filter(({ name }) => counts.has(name))
  await forEachConcurrently(existing, CONCURRENCY, async ({ name, configs: set = {} }) => {
    const [described] = await configs.describe({ type: 'topic', name })
    const reset = described!.entries
      .filter((entry) => entry.source === 'topic' && !(entry.name in set))
      .map((entry) => entry.name)
    await configs.change({ type: 'topic', name }, { set, reset }, { validateOnly })
  })
}
