/** The rules for the configs of a topic with tiered storage (KIP-405, KIP-950, KIP-1241). */
import { REMOTE_LOG_METADATA_TOPIC } from '@ottla/base/system-topics'
import { ConfigError } from './definition.ts'
import type { ConfigResolver } from './resolver.ts'

const ENABLE_CONFIG = 'remote.storage.enable'
const UNLIMITED = -1
/** The local retention equals the total retention. */
const SAME_AS_TOTAL = -2

type Configs = ReadonlyMap<string, string>

/** True if the topic explicitly sets this boolean config to true. */
export function isFlagSet(configs: Configs, name: string): boolean {
  return configs.get(name)?.trim().toLowerCase() === 'true'
}

/** Checks a change of the topic's own configs. The defaults come from `resolver`. Throws ConfigError. */
export function validateRemoteStorage(topic: string, before: Configs, after: Configs, resolver: ConfigResolver): void {
  const isCompacted = resolver.topicValue(after, 'cleanup.policy')?.includes('compact') === true
  if (topic === REMOTE_LOG_METADATA_TOPIC && isCompacted) {
    throw new ConfigError(
      `${topic} requires cleanup.policy=delete. Its records have no keys, so compaction would lose all remote segments.`,
    )
  }
  if (!isFlagSet(after, ENABLE_CONFIG)) {
    if (!isFlagSet(before, ENABLE_CONFIG) || isFlagSet(after, 'remote.log.delete.on.disable')) return
    throw new ConfigError(
      'It is invalid to disable remote storage without deleting remote data. If you want to keep the remote data and turn to read only, please set `remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote storage and delete all remote data, please set `remote.storage.enable=false,remote.log.delete.on.disable=true`.',
    )
  }
  if (resolver.brokerValue('remote.log.storage.system.enable') !== 'true') {
    throw new ConfigError(
      `Tiered Storage functionality is disabled in the broker. Topic ${topic} cannot be configured with remote log storage. Set ottla.remote.storage on all brokers and controllers.`,
    )
  }
  if (topic === REMOTE_LOG_METADATA_TOPIC) {
    throw new ConfigError(`${topic} stores the remote segment metadata, so it must stay local.`)
  }
  if (isCompacted) {
    throw new ConfigError(
      'Remote log storage only supports topics with cleanup.policy=delete or an empty cleanup.policy.',
    )
  }
  for (const unit of ['ms', 'bytes']) {
    const totalName = `retention.${unit}`
    const localName = `local.retention.${unit}`
    const lagName = `remote.copy.lag.${unit}`
    const value = (name: string): number => Number(resolver.topicValue(after, name))
    const total = value(totalName)
    const local = value(localName) === SAME_AS_TOTAL ? total : value(localName)
    if (total > UNLIMITED && (local === UNLIMITED || local > total)) {
      throw ConfigError.invalid(localName, local, `Value must not be more than ${totalName} property value: ${total}`)
    }
    if (local !== total && isFlagSet(after, 'remote.log.copy.disable')) {
      throw new ConfigError(
        `When \`remote.log.copy.disable\` is set to true, the \`${localName}\` and \`${totalName}\` must be set to the identical value because there will be no more logs copied to the remote storage.`,
      )
    }
    if (local > UNLIMITED && value(lagName) > local) {
      throw ConfigError.invalid(lagName, value(lagName), `Value must not exceed the local retention, ${local}.`)
    }
  }
}
