import { NodeClock } from '@ottla/io-node'
import { createAdmin } from './admin/admin.ts'
import { checkTlsIsNotIgnored } from './check-tls.ts'
import { type ClusterView, clusterViews } from './cluster-view.ts'
import type { CommitListeners } from './commit-listeners.ts'
import { logLevel } from './constants.ts'
import { createConsumer } from './consumer/consumer.ts'
import { consoleLogCreator, readEnvironmentVariable } from './environment.ts'
import { createLogger } from './logger.ts'
import { createProducer } from './producer.ts'
import type { Admin, AdminConfig } from './types/admin.ts'
import type { KafkaConfig, Logger } from './types/client.ts'
import type { Consumer, ConsumerConfig } from './types/consumer.ts'
import type { Producer, ProducerConfig } from './types/producer.ts'

let hasWarnedAboutPartitioner = false

/** The `Kafka` class of KafkaJS. Each producer, consumer and admin has its own connections. */
export class Kafka {
  readonly #config: KafkaConfig
  readonly #logger: Logger
  readonly #commitListeners: CommitListeners = new Set()

  constructor(config: KafkaConfig) {
    checkTlsIsNotIgnored(config)
    this.#config = config
    const { logLevel: level = logLevel.INFO, logCreator = consoleLogCreator } = config
    this.#logger = createLogger(new NodeClock(), level, logCreator)
  }

  /** @internal For the files of `@ottla/kafkajs` that APM agents instrument. */
  static clusterOf(client: Producer | Consumer): ClusterView | undefined {
    return clusterViews.get(client)
  }

  producer(config: ProducerConfig = {}): Producer {
    if (!config.createPartitioner) this.#warnAboutPartitioner()
    return createProducer(this.#config, this.#logger, config, !isInstrumented(this, 'producer'), this.#commitListeners)
  }

  consumer(config: ConsumerConfig): Consumer {
    return createConsumer(this.#config, this.#logger, config, !isInstrumented(this, 'consumer'), this.#commitListeners)
  }

  admin(config: AdminConfig = {}): Admin {
    return createAdmin(this.#config, this.#logger, config)
  }

  logger(): Logger {
    return this.#logger
  }

  /** Like KafkaJS 2, because an override can put this package under a library that was written for KafkaJS 1. */
  #warnAboutPartitioner(): void {
    if (hasWarnedAboutPartitioner || readEnvironmentVariable('KAFKAJS_NO_PARTITIONER_WARNING') !== undefined) return
    hasWarnedAboutPartitioner = true
    this.#logger.warn(
      'Keys are partitioned as in KafkaJS 2. If this code used KafkaJS 1, they now move to other partitions: set ' +
        '`createPartitioner: Partitioners.LegacyPartitioner` to prevent that. KAFKAJS_NO_PARTITIONER_WARNING=1 hides this warning',
    )
  }
}

/**
 * True if an agent creates the spans. OpenTelemetry's instrumentation marks the methods that it wraps, dd-trace adds
 * `_brokers`, and New Relic replaces the methods on the instance.
 */
function isInstrumented(kafka: Kafka, method: 'producer' | 'consumer'): boolean {
  return '__wrapped' in kafka[method] || '_brokers' in kafka || Object.hasOwn(kafka, method)
}
