/** The parsed configs of a topic, so that they are not parsed for every request. */
import { DEFAULT_LOG_CONFIG, type Durability, type LogConfig } from '@ottla/log'
import type { TopicMirror } from './topic-mirror.ts'

export interface TopicConfig {
  /** The settings for the logs of the topic's partitions. */
  readonly log: LogConfig
  /** `min.insync.replicas` */
  readonly minInsyncReplicas: number
  /** `leader.` and `follower.replication.throttled.replicas`: entries `partition:broker`, or `*` for all. */
  readonly throttledReplicas: { readonly leader: ReadonlySet<string>; readonly follower: ReadonlySet<string> }
  /** null if the topic never was a mirror. */
  readonly mirror: TopicMirror | null
}

/** `values` are the configs of the topic as text, from `ConfigResolver.topicValues`. */
export function topicConfigOf(
  values: ReadonlyMap<string, string | null>,
  durability: Durability,
  producerIdExpirationMs: number,
  mirror: TopicMirror | null = null,
): TopicConfig {
  return {
    mirror,
    log: logConfigOf(values, durability, producerIdExpirationMs),
    minInsyncReplicas: Number(values.get('min.insync.replicas')),
    throttledReplicas: {
      leader: entriesOf(values.get('leader.replication.throttled.replicas')),
      follower: entriesOf(values.get('follower.replication.throttled.replicas')),
    },
  }
}

function entriesOf(list: string | null | undefined): Set<string> {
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
  const policies = text('cleanup.policy')
    .split(',')
    .map((policy) => policy.trim())
  return {
    ...DEFAULT_LOG_CONFIG,
    segmentBytes: number('segment.bytes'),
    segmentMs: number('segment.ms'),
    segmentJitterMs: number('segment.jitter.ms'),
    segmentIndexBytes: number('segment.index.bytes'),
    indexIntervalBytes: number('index.interval.bytes'),
    retentionBytes: number('retention.bytes'),
    retentionMs: number('retention.ms'),
    fileDeleteDelayMs: number('file.delete.delay.ms'),
    flushMessages: number('flush.messages'),
    flushMs: number('flush.ms'),
    maxMessageBytes: number('max.message.bytes'),
    maxRecordBytes: number('max.decompressed.message.bytes'),
    cleanupCompact: policies.includes('compact'),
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
