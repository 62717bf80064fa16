/** The parsed configs of a topic, so that they are not parsed for every request. */
import { DEFAULT_LOG_CONFIG, type Durability, type LogConfig } from '@ottla/log'
import type { TopicMirror } from './topic-mirror.ts'

export interface TopicConfig {
  /** The settings for the logs of the topic's partitions. */
  readonly log: LogConfig
  /** `min.insync.replicas` */
  readonly minInsyncReplicas: number
  /** `unclean.leader.election.enable` */
  readonly allowsUncleanElection: boolean
  /** `leader.` and `follower.replication.throttled.replicas`: entries `partition:broker`, or `*` for all. */
  readonly throttledReplicas: { readonly leader: ReadonlySet<string>; readonly follower: ReadonlySet<string> }
  readonly remote: RemoteConfig
  /** null if the topic never was a mirror. */
  readonly mirror: TopicMirror | null
}

/** Upload settings for tiered storage. */
export interface RemoteConfig {
  readonly copyDisabled: boolean
  /** A segment is uploaded once it reaches this age, or `copyLagBytes` follow it (KIP-1241). -1 means never. */
  readonly copyLagMs: number
  readonly copyLagBytes: number
}

/** `values` are the configs of the topic as strings, from `ConfigResolver.topicValues`. */
export function topicConfigOf(
  values: ReadonlyMap<string, string | null>,
  durability: Durability,
  producerIdExpirationMs: number,
  mirror: TopicMirror | null = null,
): TopicConfig {
  const log = logConfigOf(values, durability, producerIdExpirationMs)
  const lag = (name: string, retention: number): number =>
    Number(values.get(name)) === -1 ? retention : Number(values.get(name))
  return {
    mirror,
    log,
    remote: {
      copyDisabled: isTrue(values.get('remote.log.copy.disable')),
      copyLagMs: lag('remote.copy.lag.ms', log.localRetentionMs),
      copyLagBytes: lag('remote.copy.lag.bytes', log.localRetentionBytes),
    },
    minInsyncReplicas: Number(values.get('min.insync.replicas')),
    allowsUncleanElection: isTrue(values.get('unclean.leader.election.enable')),
    throttledReplicas: {
      leader: parseReplicaList(values.get('leader.replication.throttled.replicas')),
      follower: parseReplicaList(values.get('follower.replication.throttled.replicas')),
    },
  }
}

function isTrue(text: string | null | undefined): boolean {
  return text?.trim().toLowerCase() === 'true'
}

function parseReplicaList(list: string | null | undefined): Set<string> {
  const entries = (list ?? '').split(',').map((entry) => entry.trim())
  return new Set(entries.filter((entry) => entry !== ''))
}

function logConfigOf(
  values: ReadonlyMap<string, string | null>,
  durability: Durability,
  producerIdExpirationMs: number,
): LogConfig {
  const text = (name: string): string => values.get(name) ?? ''
  const number = (name: string): number => Number(text(name))
  const local = (name: string, total: string): number => number(number(name) === -2 ? total : name)
  const remoteStorage = isTrue(values.get('remote.storage.enable'))
  const policies = text('cleanup.policy')
    .split(',')
    .map((policy) => policy.trim())
  return {
    ...DEFAULT_LOG_CONFIG,
    // Tests use the internal config to get below the minimum of 1 MiB.
    segmentBytes: number(number('internal.segment.bytes') > 0 ? 'internal.segment.bytes' : 'segment.bytes'),
    segmentMs: number('segment.ms'),
    segmentJitterMs: number('segment.jitter.ms'),
    segmentIndexBytes: number('segment.index.bytes'),
    indexIntervalBytes: number('index.interval.bytes'),
    retentionBytes: number('retention.bytes'),
    retentionMs: number('retention.ms'),
    remoteStorage,
    localRetentionBytes: local('local.retention.bytes', 'retention.bytes'),
    localRetentionMs: local('local.retention.ms', 'retention.ms'),
    fileDeleteDelayMs: number('file.delete.delay.ms'),
    flushMessages: number('flush.messages'),
    flushMs: number('flush.ms'),
    maxMessageBytes: number('max.message.bytes'),
    maxRecordBytes: number('max.decompressed.message.bytes'),
    // The cluster default may have changed. A tombstone must stay while remote storage holds the older value.
    cleanupCompact: policies.includes('compact') && !remoteStorage,
    cleanupDelete: policies.includes('delete'),
    minCleanableDirtyRatio: number('min.cleanable.dirty.ratio'),
    minCompactionLagMs: number('min.compaction.lag.ms'),
    maxCompactionLagMs: number('max.compaction.lag.ms'),
    deleteRetentionMs: number('delete.retention.ms'),
    compressionType: text('compression.type') as LogConfig['compressionType'],
    compressionGzipLevel: number('compression.gzip.level'),
    compressionLz4Level: number('compression.lz4.level'),
    compressionZstdLevel: number('compression.zstd.level'),
    timestampType: text('message.timestamp.type') as LogConfig['timestampType'],
    timestampBeforeMaxMs: number('message.timestamp.before.max.ms'),
    timestampAfterMaxMs: number('message.timestamp.after.max.ms'),
    producerIdExpirationMs,
    durability,
  }
}
