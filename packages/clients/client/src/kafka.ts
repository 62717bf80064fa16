import {
  type Logger,
  type LogLevel,
  type OptionRule,
  type OptionRules,
  option,
  type RuleDeadLetter,
  type SaslOptions,
} from '@ottla/base'
import type { ConnectionOptions as TlsOptions } from '@ottla/io-node'
import { Admin } from './admin/admin.ts'
import { clientAuthenticator } from './authenticator.ts'
import { checkOptions } from './check-options.ts'
import { Consumer } from './consumer/consumer.ts'
import { CONSUMER_OPTIONS } from './consumer/option-names.ts'
import type { ConsumerOptions, RecordOf, Subscription } from './consumer/options.ts'
import { Engine } from './engine/engine.ts'
import type { ConnectionOptions, EngineOptions } from './engine/options.ts'
import { KafkaError, kafkaJsUsageError } from './errors.ts'
import { type ConsumerHealth, type Health, HealthCheck, type HealthOptions, type StreamsHealth } from './health.ts'
import { isLevelLogger, type LevelLogger } from './logger.ts'
import type { ClientMetrics } from './metrics.ts'
import { nodeWorld } from './node-world.ts'
import { AT_LEAST_ONE } from './option-names.ts'
import { PRODUCER_OPTIONS, type ProducerOptions } from './producer/options.ts'
import { Producer } from './producer/producer.ts'
import { sampleTopic } from './read/sample-topic.ts'
import { type RegistryOptions, registryConnection } from './registry.ts'
import { checkSaslOptions, TLS_OPTIONS } from './security-options.ts'
import { SHARE_CONSUMER_OPTIONS, ShareConsumer, type ShareConsumerOptions } from './share/share-consumer.ts'
import type { ClientCertificate } from './tls-callbacks.ts'
import type { ClientWorld } from './world.ts'

export interface KafkaOptions extends ConnectionOptions {
  /**
   * Uses TLS for the connections to brokers. The value is true, or options for Node's `tls.connect`: for example `ca`
   * for your own certificate authority, or `cert` and `key` for a client certificate.
   */
  readonly tls?: boolean | TlsOptions
  /**
   * Provides the TLS client certificate for each new connection, so that it can be renewed without a restart. It needs
   * `tls`, and replaces its `cert`, `key` and `pfx`. Failures are retried, except for a `NonRetriableError`.
   */
  readonly clientCertificate?: () => ClientCertificate | Promise<ClientCertificate>
  /** The SASL mechanism and its credentials. By default, the client does not use SASL. */
  readonly sasl?: SaslOptions
  /**
   * The Schema Registry for the serdes of `ottla/schema`: its URL, or options with authentication and TLS. Producers,
   * consumers and Streams of this client use it. There is no default.
   */
  readonly registry?: string | URL | RegistryOptions | undefined
  /** A logger such as pino, winston or `console`, or a level at which to log to stderr. Default: `warn`. */
  readonly logger?: Logger | LevelLogger | LogLevel
  /** @internal The clock, random numbers and network for this client. By default, it uses those of the process. */
  readonly world?: ClientWorld
}

const { anyOf, arrayOf, knownAs, oneOf, required } = option

const LOGGER_RULE: OptionRule = {
  expected: 'a logger with the methods debug, info, warn and error, or with log, enabled and child',
  accepts: (value) => option.logger.accepts(value) || isLevelLogger(value),
}

const CLIENT_OPTIONS: OptionRules<KafkaOptions & EngineOptions> = {
  brokers: {
    ...required(anyOf(arrayOf(option.string), option.function)),
    expected: "an array such as ['localhost:9092'], or a function that returns one",
    foreignNames: ['bootstrap*', 'metadata.broker.list'],
  },
  registry: knownAs(anyOf(option.url, option.object), 'schema.registry*'),
  clientId: option.string,
  tls: knownAs(anyOf(option.boolean, option.object), 'ssl*', 'tls*', 'useSsl', 'useTls', 'secure', 'security.protocol'),
  clientCertificate: option.function,
  sasl: knownAs(option.object, 'sasl*', 'auth', 'username', 'password'),
  logger: knownAs(anyOf(oneOf('debug', 'info', 'warn', 'error'), LOGGER_RULE), 'logLevel', 'logCreator'),
  onConnectionEvent: option.function,
  tracing: option.boolean,
  requestTimeoutMs: knownAs(option.number, 'socket.timeout.ms'),
  connectTimeoutMs: knownAs(option.number, 'connectionTimeout', 'socket.connection.setup.timeout.ms'),
  connectionsMaxIdleMs: AT_LEAST_ONE,
  callTimeoutMs: knownAs(option.number, 'retry', 'retries', 'default.api.timeout.ms'),
  metadataMaxAgeMs: knownAs(option.number, 'topic.metadata.refresh.interval.ms'),
  missingTopicTimeoutMs: knownAs(option.number, 'topic.metadata.propagation.max.ms'),
  world: option.internal,
  authenticate: option.internal,
  isPlaintext: option.internal,
  onExchange: option.internal,
  openChannel: option.internal,
  retryPolicy: option.internal,
}

interface AnyConsumer {
  close(): Promise<void>
  health(): ConsumerHealth
}

interface StreamsApplication {
  close(options: { readonly timeoutMs?: number }): Promise<void>
  health(): StreamsHealth
}

/**
 * A client for one cluster. Its producers, consumers and admin share their connections. It connects when it sends the
 * first request.
 *
 *     await using kafka = new Kafka({ brokers: ['localhost:9092'] })
 *     await kafka.producer().send('orders', { key: 'a', value: 'hello' })
 */
export class Kafka {
  static {
    // Every KafkaJS program calls `connect` first, so this one error tells it that it has imported another API.
    const value = (): never => {
      throw kafkaJsUsageError('connect()', 'This client connects on first use, and `close()` replaces `disconnect()`')
    }
    for (const { prototype } of [Producer, Consumer, Admin]) {
      Object.defineProperty(prototype, 'connect', { value, writable: true, configurable: true })
    }
  }

  /** @internal For other packages of Ottla that send their own requests. */
  readonly engine: Engine
  readonly #producers = new Set<Producer>()
  readonly #consumers = new Set<AnyConsumer>()
  /** @internal The running Streams applications add and remove themselves. */
  readonly applications: Set<StreamsApplication> = new Set()
  readonly #healthCheck: HealthCheck

  /** Throws a KafkaError INVALID_ARGUMENT for an unknown option, or a value of the wrong type. */
  constructor(options: KafkaOptions) {
    checkOptions('the client', options, CLIENT_OPTIONS)
    const { logger, tls = false, clientCertificate, sasl, world, registry, ...engineOptions } = options
    if (typeof tls === 'object') checkOptions('`tls`', tls, TLS_OPTIONS)
    if (clientCertificate !== undefined && (tls === false || (tls !== true && tls.secureContext !== undefined))) {
      throw new KafkaError(
        'INVALID_ARGUMENT',
        '`clientCertificate` requires `tls`, and cannot be combined with `secureContext`',
      )
    }
    if (sasl !== undefined) checkSaslOptions(sasl)
    const clientWorld = world ?? nodeWorld({ tls, clientCertificate, logger })
    const authenticate = sasl === undefined ? {} : { authenticate: clientAuthenticator(sasl, clientWorld) }
    let deadLetters: Producer | undefined
    const sendDeadLetter = ({ topic, ...record }: RuleDeadLetter): Promise<unknown> => {
      deadLetters ??= this.producer()
      return deadLetters.send(topic, record)
    }
    const schemas =
      registry === undefined
        ? {}
        : {
            registry: {
              ...registryConnection(registry, tls),
              sendDeadLetter,
              sampleTopic: (topic: string) => sampleTopic(this.engine, topic),
              clock: clientWorld.clock,
            },
          }
    // A client derived from another one shares its network, and so inherits `isPlaintext` instead of receiving `tls`.
    this.engine = new Engine({ isPlaintext: tls === false, ...engineOptions, ...authenticate, ...schemas }, clientWorld)
    this.#healthCheck = new HealthCheck(this.engine, () => ({
      consumers: this.#ownConsumers().map((consumer) => consumer.health()),
      streams: Array.from(this.applications, (application) => application.health()),
    }))
  }

  /**
   * Creates a producer. Its records are idempotent and keep their order in each partition. Throws a KafkaError
   * INVALID_ARGUMENT if an option is wrong, or if the options contradict each other.
   *
   * @example
   * await using producer = kafka.producer({ compression: 'lz4' })
   */
  producer(options: ProducerOptions = {}): Producer {
    checkOptions('the producer', options, PRODUCER_OPTIONS)
    const producer = new Producer(this.engine, options)
    this.#producers.add(producer)
    return producer
  }

  /**
   * Creates a consumer for a share group, which works like a queue (KIP-932, Apache Kafka 4.2 and later).
   *
   * @example
   * await using worker = kafka.shareConsumer({ groupId: 'mailers', topics: ['emails'] })
   * await worker.run(({ value }) => sendEmail(value))
   */
  shareConsumer<const S extends Exclude<Subscription, RegExp> = string>(
    options: ShareConsumerOptions<S>,
  ): ShareConsumer<RecordOf<S>> {
    checkOptions('the share consumer', options, SHARE_CONSUMER_OPTIONS)
    const consumer = new ShareConsumer<RecordOf<S>>(this.engine, options, () => this.#consumers.delete(consumer))
    this.#consumers.add(consumer)
    return consumer
  }

  /**
   * Returns the Admin API. It uses the connections of this client, so you do not close it.
   *
   * @example
   * const topics = await kafka.admin().topics.list()
   */
  admin(): Admin
  admin(options: object = {}): Admin {
    // KafkaJS takes options here.
    checkOptions('`admin`', options, {})
    return new Admin(this.engine)
  }

  /**
   * Creates a consumer. The types of its records depend on `topics`. Throws a KafkaError INVALID_ARGUMENT if an option
   * is wrong, for example an empty `groupId`.
   *
   * @example
   * await using consumer = kafka.consumer({ groupId: 'billing', topics: ['orders'] })
   * for await (const { key, value } of consumer) console.log(key, value)
   */
  consumer<const S extends Subscription = string>(options: ConsumerOptions<S> = {}): Consumer<RecordOf<S>> {
    checkOptions('the consumer', options, CONSUMER_OPTIONS)
    const consumer = new Consumer<RecordOf<S>>(this.engine, options, () => this.#consumers.delete(consumer))
    this.#consumers.add(consumer)
    return consumer
  }

  /**
   * Sends a small request to every broker, connecting if necessary, and reports the results with the state of each
   * consumer and Streams application. It needs no ACLs, resolves within `timeoutMs`, and rejects only for an invalid
   * option.
   */
  async health(options: HealthOptions = {}): Promise<Health> {
    checkOptions('`health`', options, { timeoutMs: option.number })
    return await this.#healthCheck.run(options)
  }

  /** Returns the metrics of all connections. Producers and consumers have their own `metrics`. */
  metrics(): ClientMetrics {
    return this.engine.metrics()
  }

  /**
   * Closes all Streams applications and consumers, then the producers after they have sent their records, and then the
   * connections. If one of them fails, it closes the rest and rejects with the first error.
   *
   * During an outage, consumers try for 10 s to commit and for 2 s to leave, and producers for 30 s to send buffered
   * records. `timeoutMs` limits the whole call, including the wait for handlers. Unacknowledged records then fail with
   * CLOSED, and uncommitted ones are delivered again. Both cases log a warning.
   *
   * Consumers also wait 1 s to close their fetch sessions, and producers 30 s to abort a transaction. Pending admin
   * calls reject at once. Records in flight may still be stored. A DNS lookup or token request in progress is not
   * canceled, and can keep the process alive until its own timeout, as can a handler that never returns, for 80 % of
   * `rebalanceTimeoutMs`.
   */
  async close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    checkOptions('`close`', options, { timeoutMs: option.number })
    const deadline = options.timeoutMs === undefined ? null : this.engine.deadline(options.timeoutMs)
    const closing = this.#closeReaders(options)
    const consumers = await (deadline?.within(closing) ?? closing).catch(() => {
      const message = 'a consumer did not close in time, so its last records may be processed again'
      this.engine.world.logger.log('warn', message, options)
      return []
    })
    const remaining = deadline === null ? {} : { timeoutMs: deadline.leftMs }
    const producers = await Promise.allSettled(Array.from(this.#producers, (producer) => producer.close(remaining)))
    this.engine.close()
    for (const result of [...consumers, ...producers]) {
      if (result.status === 'rejected') throw result.reason
    }
  }

  /** An application needs its own consumers until its last commit, including those that have no group. */
  async #closeReaders(options: { readonly timeoutMs?: number }): Promise<PromiseSettledResult<void>[]> {
    const closeAll = (): Promise<void>[] => Array.from(this.#consumers, (consumer) => consumer.close())
    if (this.applications.size === 0) return await Promise.allSettled(closeAll())
    const others = this.#ownConsumers().filter((consumer) => consumer.health().groupId !== null)
    const first = await Promise.allSettled([
      ...Array.from(this.applications, (application) => application.close(options)),
      ...others.map((consumer) => consumer.close()),
    ])
    return [...first, ...(await Promise.allSettled(closeAll()))]
  }

  /** Omits the group members of applications, which report on them, and may recover from their failures. */
  #ownConsumers(): AnyConsumer[] {
    const groups = new Set<string | null>(Array.from(this.applications, (each) => each.health().applicationId))
    return [...this.#consumers].filter((consumer) => !groups.has(consumer.health().groupId))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}
