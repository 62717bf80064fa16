import type { ConsumerOptions } from '../../consumer/options.ts'
import type { Engine } from '../../engine/engine.ts'
import { PartitionAssigners } from '../assigners.ts'
import { coerceFlag, coerceInteger } from '../loose-values.ts'
import type { Logger } from '../types/client.ts'
import type { ConsumerConfig, ConsumerRunConfig } from '../types/consumer.ts'
import { adaptAssigner } from './assignor.ts'
import type { Subscriptions } from './subscriptions.ts'

/** Converts the options of KafkaJS, with its defaults, to options for this client's consumer. */
export function engineOptions(
  options: ConsumerConfig,
  subscriptions: Subscriptions,
  engine: Engine,
  logger: Logger,
): ConsumerOptions<string | RegExp> {
  const { groupId, partitionAssigners = [PartitionAssigners.roundRobin] } = options
  const { names, topics } = subscriptions
  const integer = (name: keyof ConsumerConfig): number | undefined => coerceInteger(name, options[name])
  const sessionTimeoutMs = integer('sessionTimeout') ?? 30_000
  return {
    topics,
    groupId,
    partitionAssignors: partitionAssigners.map((create) => adaptAssigner(create, engine, groupId, names, logger)),
    sessionTimeoutMs,
    // KafkaJS applications raise the session timeout to allow for slow handlers.
    maxPollIntervalMs: Math.max(sessionTimeoutMs, 300_000),
    rebalanceTimeoutMs: integer('rebalanceTimeout') ?? 60_000,
    heartbeatIntervalMs: integer('heartbeatInterval') ?? 3000,
    allowAutoTopicCreation: coerceFlag(options.allowAutoTopicCreation, true),
    isolationLevel: options.readUncommitted ? 'read_uncommitted' : 'read_committed',
    clientRack: options.rackId ?? '',
    fetchMinBytes: integer('minBytes') ?? 1,
    fetchMaxWaitMs: integer('maxWaitTimeInMs') ?? 5000,
    fetchMaxBytes: integer('maxBytes') ?? 10 * 1024 * 1024,
    maxPartitionFetchBytes: integer('maxBytesPerPartition') ?? 1024 * 1024,
    autoOffsetReset: (topic) => subscriptions.startOf(topic),
    autoCommit: false,
    commitStartOffsets: false,
    checksRetryTopics: false,
  }
}

/** Coerces the argument of `run` as KafkaJS does. */
export function runOptions(run: ConsumerRunConfig): ConsumerRunConfig {
  const integer = (name: keyof ConsumerRunConfig): number | undefined => coerceInteger(name, run[name])
  const { eachMessage, eachBatch } = run
  return {
    ...(eachMessage && { eachMessage }),
    ...(eachBatch && { eachBatch }),
    autoCommit: coerceFlag(run.autoCommit, true),
    eachBatchAutoResolve: coerceFlag(run.eachBatchAutoResolve, true),
    autoCommitInterval: integer('autoCommitInterval') ?? null,
    autoCommitThreshold: integer('autoCommitThreshold') ?? null,
    partitionsConsumedConcurrently: integer('partitionsConsumedConcurrently') ?? 1,
  }
}
