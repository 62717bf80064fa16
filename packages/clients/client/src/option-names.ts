/** Node runs TypeScript without checking it. So nothing else would report an option with a wrong name. */
import type { Logger } from '@ottla/base'
import type { ConsumerOptions } from './consumer/options.ts'
import type { EngineOptions } from './engine/options.ts'
import type { KafkaOptions } from './kafka.ts'
import type { ProducerOptions } from './producer/options.ts'

/** The compiler checks that no name is missing. Internal options are false: a warning does not list them. */
type Names<Options> = Readonly<Record<keyof Options, boolean>>

const NAMES = {
  client: {
    brokers: true,
    registry: true,
    clientId: true,
    tls: true,
    sasl: true,
    logger: true,
    tracing: true,
    requestTimeoutMs: true,
    connectTimeoutMs: true,
    callTimeoutMs: true,
    metadataMaxAgeMs: true,
    missingTopicTimeoutMs: true,
    world: false,
    authenticate: false,
    onExchange: false,
    openChannel: false,
  } satisfies Names<KafkaOptions & EngineOptions>,
  producer: {
    acks: true,
    idempotent: true,
    compression: true,
    lingerMs: true,
    batchBytes: true,
    bufferBytes: true,
    deliveryTimeoutMs: true,
    transactionalId: true,
    transactionTimeoutMs: true,
    allowAutoTopicCreation: true,
    traced: false,
  } satisfies Names<ProducerOptions>,
  consumer: {
    groupId: true,
    topics: true,
    autoOffsetReset: true,
    retry: true,
    isolationLevel: true,
    autoCommit: true,
    autoCommitIntervalMs: true,
    allowAutoTopicCreation: true,
    signal: true,
    groupProtocol: true,
    groupInstanceId: true,
    sessionTimeoutMs: true,
    heartbeatIntervalMs: true,
    rebalanceTimeoutMs: true,
    maxPollIntervalMs: true,
    partitionAssignors: true,
    onPartitionsAssigned: true,
    onPartitionsRevoked: true,
    onPartitionsLost: true,
    clientRack: true,
    fetchMinBytes: true,
    fetchMaxWaitMs: true,
    fetchMaxBytes: true,
    maxPartitionFetchBytes: true,
    bufferBytes: true,
    checkCrcs: true,
    maxHeaders: true,
    onOversizedBatch: true,
    streamsGroup: false,
    onUnsubscribedTopics: false,
    isTraced: false,
    onSkipped: false,
  } satisfies Names<ConsumerOptions>,
}

/** It only warns, as Kafka's Java client does, because a program may pass one object to several clients. */
export function warnOfUnknownOptions(owner: 'client' | 'producer' | 'consumer', options: object, logger: Logger): void {
  const names = NAMES[owner]
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || Object.hasOwn(names, name)) continue
    const known = Object.entries(names).flatMap(([one, isPublic]) => (isPublic ? [one] : []))
    logger.log('warn', `the ${owner} has no option \`${name}\`, and ignores it. The options are ${known.join(', ')}`)
  }
}
