/** The settings of the coordinators, from the configs of the broker and of each group. */

import { splitList } from '@ottla/base'
import type { GroupConfig, ShareCoordinator, TransactionConfig } from '@ottla/coordinator'
import { type BrokerConfig, ConfigError, ConfigResourceType } from '@ottla/metadata'
import { CODEC_NAMES, type CompressionCodec } from '@ottla/protocol'
import type { MetadataView } from '../cluster/metadata-view.ts'

export function transactionConfigOf(config: BrokerConfig): TransactionConfig {
  return {
    maxTimeoutMs: config.number('transaction.max.timeout.ms'),
    idExpirationMs: config.number('transactional.id.expiration.ms'),
    abortIntervalMs: config.number('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
    expiryIntervalMs: config.number('transaction.remove.expired.transaction.cleanup.interval.ms'),
  }
}

export function shareConfigOf(config: BrokerConfig): ConstructorParameters<typeof ShareCoordinator>[0]['config'] {
  return {
    updatesPerSnapshot: config.number('share.coordinator.snapshot.update.records.per.snapshot'),
    coldSnapshotIntervalMs: config.number('share.coordinator.cold.partition.snapshot.interval.ms'),
    pruneIntervalMs: config.number('share.coordinator.state.topic.prune.interval.ms'),
  }
}

export function groupConfigOf(config: BrokerConfig, metadata: MetadataView): GroupConfig {
  return {
    minSessionTimeoutMs: config.number('group.min.session.timeout.ms'),
    maxSessionTimeoutMs: config.number('group.max.session.timeout.ms'),
    initialRebalanceDelayMs: config.number('group.initial.rebalance.delay.ms'),
    maxSize: config.number('group.max.size'),
    consumer: {
      settings: memberTimeouts('consumer', metadata),
      maxSize: config.number('group.consumer.max.size'),
      migrationPolicy: config.text('group.consumer.migration.policy')!.toLowerCase(),
      assignors: config.consumerAssignors,
      regexRefreshIntervalMs: config.number('group.consumer.regex.refresh.interval.ms'),
    },
    share: { maxSize: config.number('group.share.max.size'), settings: memberTimeouts('share', metadata) },
    streams: streamsGroupConfig(config, metadata),
    offsetMetadataMaxBytes: config.number('offset.metadata.max.bytes'),
    offsetsRetentionMs: config.number('offsets.retention.minutes') * 60_000,
    offsetsRetentionCheckIntervalMs: config.number('offsets.retention.check.interval.ms'),
  }
}

/** Timeouts and intervals of consumer and share groups. Group configs override broker configs. */
function memberTimeouts(kind: 'consumer' | 'share', metadata: MetadataView): GroupConfig['share']['settings'] {
  return (groupId) => {
    const { configs, newest } = metadata
    const overrides = newest.configs.of(ConfigResourceType.GROUP, groupId)
    const value = (name: string): number => Number(configs.groupValue(overrides, `${kind}.${name}`))
    return {
      sessionTimeoutMs: value('session.timeout.ms'),
      heartbeatIntervalMs: value('heartbeat.interval.ms'),
      assignmentIntervalMs: value('assignment.interval.ms'),
    }
  }
}

/** The settings of streams groups. Group configs override broker configs. */
function streamsGroupConfig(config: BrokerConfig, metadata: MetadataView): GroupConfig['streams'] {
  return {
    maxSize: config.number('group.streams.max.size'),
    settings: (groupId) => {
      const { configs, newest } = metadata
      const overrides = newest.configs.of(ConfigResourceType.GROUP, groupId)
      const text = (name: string): string => configs.groupValue(overrides, `streams.${name}`) ?? ''
      const value = (name: string): number => Number(text(name))
      return {
        sessionTimeoutMs: value('session.timeout.ms'),
        heartbeatIntervalMs: value('heartbeat.interval.ms'),
        assignmentIntervalMs: value('assignment.interval.ms'),
        initialRebalanceDelayMs: value('initial.rebalance.delay.ms'),
        standbyReplicas: value('num.standby.replicas'),
        rackAwareTags: splitList(text('rack.aware.assignment.tags')),
        taskOffsetIntervalMs: value('task.offset.interval.ms'),
        acceptableRecoveryLag: value('acceptable.recovery.lag'),
      }
    },
  }
}

/** Reads a config that holds the numeric id of a codec. Throws ConfigError. */
export function compressionOf(config: BrokerConfig, key: string): CompressionCodec {
  const id = config.number(key)
  if (id in CODEC_NAMES) return id as CompressionCodec
  const choices = CODEC_NAMES.map((name, index) => `${index} (${name})`)
  throw ConfigError.invalid(key, String(id), `choose one of ${choices.join(', ')}`)
}
