/** The consumer's options, with their names in KafkaJS, librdkafka and Java. */

import { type OptionRule, type OptionRules, option } from '@ottla/base'
import { AT_LEAST_ONE, AUTO_CREATION_RULE, CONCURRENCY_RULE, EACH_RECORD_RULE, TOPICS_RULE } from '../option-names.ts'
import type { ConsumerOptions } from './options.ts'
import type { StreamOptions } from './record-stream.ts'
import type { RunOptions } from './run.ts'

const { anyOf, arrayOf, knownAs, oneOf } = option

const TIMESTAMP_RULE: OptionRule = {
  expected: '{ timestamp: number }',
  accepts: (value) => option.number.accepts((value as { timestamp?: unknown } | null)?.timestamp),
}

export const CONSUMER_OPTIONS: OptionRules<ConsumerOptions> = {
  groupId: option.string,
  topics: TOPICS_RULE,
  autoOffsetReset: knownAs(
    anyOf(oneOf('earliest', 'latest', 'none'), TIMESTAMP_RULE, option.function),
    'fromBeginning',
  ),
  retry: option.object,
  exactlyOnce: knownAs(anyOf(option.boolean, option.object), 'transactionalId', 'processing.guarantee'),
  isolationLevel: knownAs(oneOf('read_committed', 'read_uncommitted'), 'readUncommitted'),
  autoCommit: knownAs(option.boolean, 'enable.auto.commit'),
  autoCommitIntervalMs: option.number,
  commitStartOffsets: option.boolean,
  allowAutoTopicCreation: AUTO_CREATION_RULE,
  signal: option.signal,
  groupProtocol: oneOf('auto', 'consumer', 'classic'),
  groupInstanceId: option.string,
  sessionTimeoutMs: option.number,
  heartbeatIntervalMs: option.number,
  rebalanceTimeoutMs: option.number,
  maxPollIntervalMs: option.number,
  partitionAssignors: knownAs(arrayOf(anyOf(option.string, option.object)), 'partition.assignment.strategy'),
  onPartitionsAssigned: knownAs(option.function, 'rebalance_cb'),
  onPartitionsRevoked: option.function,
  onPartitionsLost: option.function,
  clientRack: knownAs(option.string, 'rackId'),
  fetchMinBytes: knownAs(option.number, 'minBytes'),
  fetchMaxWaitMs: knownAs(option.number, 'maxWaitTimeInMs', 'fetch.wait.max.ms'),
  fetchMaxBytes: knownAs(option.number, 'maxBytes'),
  maxPartitionFetchBytes: knownAs(option.number, 'maxBytesPerPartition', 'fetch.message.max.bytes'),
  bufferBytes: knownAs(option.number, 'queued.max.messages.kbytes'),
  checkCrcs: option.boolean,
  maxHeaders: option.number,
  onPositionReset: anyOf(option.function, oneOf(null)),
  onOversizedBatch: anyOf(option.function, oneOf(null)),
  backsOffWhenIdle: option.internal,
  fetchesWhenFull: option.internal,
  streamsGroup: option.internal,
  onUnsubscribedTopics: option.internal,
  isTraced: option.internal,
  onSkipped: option.internal,
  checksRetryTopics: option.internal,
  rewindGuard: option.internal,
  responseBudget: option.internal,
}

export const RUN_OPTIONS: OptionRules<RunOptions<never>> = {
  eachRecord: EACH_RECORD_RULE,
  eachBatch: option.function,
  transform: option.function,
  maxBatchRecords: {
    expected: 'a positive integer',
    accepts: (value) => AT_LEAST_ONE.accepts(value) && (Number.isInteger(value) || value === Infinity),
    foreignNames: ['max.poll.records', 'batchSize', 'maxBatchSize'],
  },
  autoResolve: knownAs(option.boolean, 'eachBatchAutoResolve'),
  concurrency: CONCURRENCY_RULE,
  orderedBy: oneOf('partition', 'key'),
}

export const STREAM_OPTIONS: OptionRules<StreamOptions> = { maxUnacknowledged: AT_LEAST_ONE }
