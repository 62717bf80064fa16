import type { ConsumerOptions } from '../../consumer/options.ts'
import type { Engine } from '../../engine/engine.ts'
import { PartitionAssigners } from '../assigners.ts'
import type { Logger } from '../types/client.ts'
import type { ConsumerConfig, ConsumerRunConfig } from '../types/consumer.ts'
import { assignorOf } from './assignor.ts'
import type { Subscriptions } from './subscriptions.ts'

/** Converts the options of KafkaJS, with its defaults, to options for this client's consumer. */
export function engineOptions(
  options: ConsumerConfig,
  run: ConsumerRunConfig,
  subscriptions: Subscriptions,
  engine: Engine,
  logger: Logger,
): ConsumerOptions<string | RegExp> {
  const { groupId, partitionAssigners = [PartitionAssigners.roundRobin] } = options
  const { names, topics } = subscriptions
  return {
    topics,
    groupId,
    partitionAssignors: partitionAssigners.map((create) => assignorOf(create, engine, groupId, names, logger)),
    sessionTimeoutMs: options.sessionTimeout ?? 30_000,
    rebalanceTimeoutMs: options.rebalanceTimeout ?? 60_000,
    heartbeatIntervalMs: options.heartbeatInterval ?? 3000,
    allowAutoTopicCreation: options.allowAutoTopicCreation ?? true,
    isolationLevel: options.readUncommitted === true ? 'read_uncommitted' : 'read_committed',
    clientRack: options.rackId ?? '',
    fetchMinBytes: options.minBytes ?? 1,
    fetchMaxWaitMs: options.maxWaitTimeInMs ?? 5000,
    fetchMaxBytes: options.maxBytes ?? 10 * 1024 * 1024,
    maxPartitionFetchBytes: options.maxBytesPerPartition ?? 1024 * 1024,
    autoOffsetReset: (topic) => subscriptions.startOf(topic),
    autoCommit: run.autoCommit ?? true,
    // Batches are committed as they finish, so the periodic commit only covers offsets set by `seek`.
    autoCommitIntervalMs: run.autoCommitInterval ?? 5000,
  }
}
