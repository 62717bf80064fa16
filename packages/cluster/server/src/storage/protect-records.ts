/** Keeps topic configs that may be stale from deleting records. */
import { isCompactedSystemTopic } from '@ottla/base/system-topics'
import { ConfigResourceType, isFlagSet, type MetadataImage } from '@ottla/metadata'
import { createConfigRecord, type MetadataRecord, metadataRecord, RETENTION_SUSPENDED_CONFIG } from '@ottla/protocol'

const INT64_MAX = '9223372036854775807'

export interface ConfigOverride {
  readonly topic: string
  readonly name: string
  readonly value: string
  /** Undefined if the topic used the default. */
  readonly previous: string | undefined
}

/**
 * A lost change may have extended a retention, ended compaction or enabled tiering again, also as a default.
 * The brokers' static defaults are unknown here, so a topic without its own policy may have either one.
 */
export function protectRecords(image: MetadataImage, topic: string): ConfigOverride[] {
  const configs = image.configs.of(ConfigResourceType.TOPIC, topic)
  const policy = configs.get('cleanup.policy') ?? 'compact,delete'
  const values = new Map<string, string>()
  if (policy.includes('delete')) values.set('retention.ms', '-1').set('retention.bytes', '-1')
  // Services check that their topics have cleanup.policy=compact, so compaction is delayed instead.
  if (policy.includes('compact') && !isCompactedSystemTopic(topic)) {
    values.set('min.compaction.lag.ms', INT64_MAX)
    if (configs.has('max.compaction.lag.ms')) values.set('max.compaction.lag.ms', INT64_MAX)
  }
  if (isFlagSet(configs, 'remote.log.delete.on.disable')) values.set('remote.log.delete.on.disable', 'false')
  // Without uploads, the local retention must equal the total one.
  if (isFlagSet(configs, 'remote.log.copy.disable')) {
    values.set('local.retention.ms', '-2').set('local.retention.bytes', '-2')
  }
  return [...values]
    .map(([name, value]) => ({ topic, name, value, previous: configs.get(name) }))
    .filter(({ value, previous }) => value !== previous)
}

export function topicConfigRecord({ topic, name, value }: Omit<ConfigOverride, 'previous'>): MetadataRecord {
  const record = createConfigRecord({ resourceType: ConfigResourceType.TOPIC, resourceName: topic, name, value })
  return metadataRecord('ConfigRecord', 0, record)
}

/** The records that apply the overrides. They also declare the suspension, so that the health check can report it. */
export function suspensionRecords(overrides: readonly ConfigOverride[]): MetadataRecord[] {
  if (overrides.length === 0) return []
  const flag = {
    resourceType: ConfigResourceType.BROKER,
    resourceName: '',
    name: RETENTION_SUSPENDED_CONFIG,
    value: 'true',
  }
  return [...overrides.map(topicConfigRecord), metadataRecord('ConfigRecord', 0, createConfigRecord(flag))]
}
