import { expect, it } from 'vitest'
import { dynamicBrokerConfigs } from './definitions.ts'
import { withoutEffect } from './without-effect.ts'

/** The dynamic broker configs that the broker follows while it runs. */
const FOLLOWED = [
  'compression.gzip.level',
  'compression.lz4.level',
  'compression.type',
  'compression.zstd.level',
  'cordoned.log.dirs',
  'errors.deadletterqueue.auto.create.topics.enable',
  'errors.deadletterqueue.topic.name.prefix',
  'follower.replication.throttled.rate',
  'group.consumer.assignment.interval.ms',
  'group.share.assignment.interval.ms',
  'group.streams.assignment.interval.ms',
  'leader.replication.throttled.rate',
  'log.cleaner.backoff.ms',
  'log.cleaner.dedupe.buffer.size',
  'log.cleaner.delete.retention.ms',
  'log.cleaner.io.buffer.load.factor',
  'log.cleaner.io.buffer.size',
  'log.cleaner.io.max.bytes.per.second',
  'log.cleaner.max.compaction.lag.ms',
  'log.cleaner.min.cleanable.ratio',
  'log.cleaner.min.compaction.lag.ms',
  'log.cleanup.policy',
  'log.flush.interval.messages',
  'log.flush.interval.ms',
  'log.index.interval.bytes',
  'log.index.size.max.bytes',
  'log.message.timestamp.after.max.ms',
  'log.message.timestamp.before.max.ms',
  'log.message.timestamp.type',
  'log.retention.bytes',
  'log.retention.ms',
  'log.roll.jitter.ms',
  'log.roll.ms',
  'log.segment.bytes',
  'log.segment.delete.delay.ms',
  'max.connection.creation.rate',
  'max.connections',
  'max.connections.per.ip',
  'max.connections.per.ip.overrides',
  'max.decompressed.message.bytes',
  'message.max.bytes',
  'min.insync.replicas',
  'producer.id.expiration.ms',
  'replica.alter.log.dirs.io.max.bytes.per.second',
  'ssl.keystore.location',
  'ssl.truststore.location',
  'ssl.truststore.password',
  'transaction.partition.verification.enable',
  'unclean.leader.election.enable',
]

it('every dynamic broker config is either followed or has a reason why it has no effect', () => {
  const followed = [...dynamicBrokerConfigs.keys()].filter((name) => withoutEffect(name) === null)
  expect(followed.sort()).toEqual(FOLLOWED)
  expect(withoutEffect('listener.name.internal.ssl.cipher.suites')).toContain('server.properties')
  expect(withoutEffect('listener.name.internal.max.connections')).toBe(null)
})
