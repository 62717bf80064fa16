/**
 * Automatic topic creation. Metadata requests create topics if `auto.create.topics.enable` is set, and FindCoordinator
 * requests create internal topics. Both wait briefly for the result. Streams heartbeats create the application's
 * internal topics without waiting.
 */

import { type Clock, type Logger, LruCache, settledWithin } from '@ottla/base'
import { GROUP_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import type { ActiveController } from '@ottla/controller'
import type { BaseCall } from '@ottla/dispatch'
import type { BrokerConfig } from '@ottla/metadata'
import {
  type CreateTopicsRequest,
  CreateTopicsRequestType,
  type CreateTopicsResponse,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createCreateTopicsRequestCreatableTopicConfig,
  ErrorCode,
} from '@ottla/protocol'
import { INTERNAL_TOPICS } from '../coordinators/internal-topics.ts'
import type { BrokerEvents } from '../telemetry/events.ts'
import type { MetadataView } from './metadata-view.ts'

/** The maximum number of concurrent topic creations. Beyond it, clients must retry. */
const MAX_IN_FLIGHT = 10_000
/** The maximum number of topics in one request to the controller. */
const MAX_TOPICS_PER_REQUEST = 100
/** Every KRaft controller supports this version, which rejects topics above the quota. */
const CREATE_TOPICS_VERSION = 7
const CREATE_TIMEOUT_MS = 30_000
/** How long a request waits for its topics. It blocks later requests on the same connection. */
const MAX_REQUEST_WAIT_MS = 3000
/** Bounds the cache that ensures each failure is logged only once. */
const MAX_TRACKED_FAILURES = 1000
/** The backoff after a Streams internal topic could not be created. */
const RETRY_BACKOFF_MS = 10_000

type NewTopic = ReturnType<typeof createCreateTopicsRequestCreatableTopic>

/** The request that needs the topics. null for the broker's own topics. */
type TriggeringCall = Pick<BaseCall, 'createdTopic' | 'principal' | 'clientHost' | 'clientId'> | null

interface Failure {
  readonly reason: string
  /** In ms of the monotonic clock. */
  readonly failedAt: number
}

export interface AutoTopicsOptions {
  readonly config: BrokerConfig
  readonly clock: Clock
  readonly logger: Logger
  readonly controller: ActiveController
  readonly events: BrokerEvents
  readonly metadata: MetadataView
}

export class AutoTopics {
  readonly #options: AutoTopicsOptions
  /** The topics that are being created, by name. */
  readonly #inFlight = new Map<string, Promise<void>>()
  readonly #failures = new LruCache<string, Failure>({ maxSize: MAX_TRACKED_FAILURES })

  constructor(options: AutoTopicsOptions) {
    this.#options = options
  }

  /** Resolves when clients can see the topics, when creating them has failed, or after `MAX_REQUEST_WAIT_MS`. */
  async create(names: readonly string[], cause: TriggeringCall = null): Promise<void> {
    const describe = (name: string): NewTopic => this.#toCreatableTopic(name)
    // All clients wait for the same creation, so one client's quota must not delay an internal topic.
    const internalNames = names.filter((name) => INTERNAL_TOPICS.has(name))
    this.#start(internalNames, describe, null)
    this.#start(names, describe, cause)
    await settledWithin(
      this.#options.clock,
      MAX_REQUEST_WAIT_MS,
      Promise.all(names.flatMap((name) => this.#inFlight.get(name) ?? [])),
    )
  }

  /** Starts creating the topics without waiting. Returns descriptions of recent failures. */
  begin(topics: readonly NewTopic[], cause: TriggeringCall): string[] {
    const now = this.#options.clock.monotonic()
    const failed = topics.flatMap(({ name }) => {
      const failure = this.#failures.get(name)
      return failure === undefined || now - failure.failedAt > RETRY_BACKOFF_MS
        ? []
        : [{ name, reason: failure.reason }]
    })
    const toCreate = new Map(topics.map((topic) => [topic.name, topic]))
    for (const { name } of failed) toCreate.delete(name)
    this.#start([...toCreate.keys()], (name) => toCreate.get(name)!, cause)
    return failed.map(({ name, reason }) => `${name} (${reason})`)
  }

  isBeingCreated(name: string): boolean {
    return this.#inFlight.has(name)
  }

  #start(names: readonly string[], describe: (name: string) => NewTopic, cause: TriggeringCall): void {
    // Clients that have used up the limit must not delay the broker's own topics.
    const capacity = cause === null ? names.length : Math.max(0, MAX_IN_FLIGHT - this.#inFlight.size)
    const toCreate = names.filter((name) => !this.#inFlight.has(name)).slice(0, capacity)
    if (toCreate.length === 0) return
    const work = Promise.resolve().then(() => this.#createInBatches(toCreate, describe, cause))
    for (const name of toCreate) this.#inFlight.set(name, work)
  }

  /** A small request can name thousands of topics. Batching lets other requests run in between. */
  async #createInBatches(
    names: readonly string[],
    describe: (name: string) => NewTopic,
    cause: TriggeringCall,
  ): Promise<void> {
    for (let at = 0; at < names.length; at += MAX_TOPICS_PER_REQUEST) {
      await this.#createBatch(names.slice(at, at + MAX_TOPICS_PER_REQUEST), describe, cause)
    }
  }

  /** Never rejects. */
  async #createBatch(
    names: readonly string[],
    describe: (name: string) => NewTopic,
    cause: TriggeringCall,
  ): Promise<void> {
    const { events, logger } = this.#options
    try {
      const topics = names.map(describe)
      const request = createCreateTopicsRequest({ topics, timeoutMs: CREATE_TIMEOUT_MS })
      const response = await this.#send(request, cause)
      for (const { name, errorCode, errorMessage, numPartitions } of response.topics) {
        if (errorCode === ErrorCode.NONE) {
          this.#failures.delete(name)
          events.topicCreated?.({ name, partitions: numPartitions, automatic: true })
          cause?.createdTopic(name)
        } else if (errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS) {
          this.#recordFailure(name, errorCode, errorMessage)
        }
      }
      await this.#options.metadata.caughtUp()
    } catch (error) {
      logger.log('error', 'failed to auto-create topics', { topics: names, error })
    } finally {
      for (const name of names) this.#inFlight.delete(name)
    }
  }

  /** A client's topics are created in its name, so that they count against its mutation quota (KIP-599). */
  #send(request: CreateTopicsRequest, cause: TriggeringCall): Promise<CreateTopicsResponse> {
    const { controller } = this.#options
    if (cause === null) return controller.send(CreateTopicsRequestType, request)
    const { principal, clientHost, clientId } = cause
    return controller.forward(CreateTopicsRequestType, request, {
      principal,
      clientHost,
      clientId,
      apiVersion: CREATE_TOPICS_VERSION,
    })
  }

  #recordFailure(name: string, errorCode: number, errorMessage: string | null): void {
    const isReported = this.#failures.has(name)
    this.#failures.set(name, {
      reason: errorMessage ?? `error ${errorCode}`,
      failedAt: this.#options.clock.monotonic(),
    })
    if (isReported || errorCode === ErrorCode.THROTTLING_QUOTA_EXCEEDED) return
    const remedy =
      errorCode === ErrorCode.INVALID_REPLICATION_FACTOR
        ? `start more brokers, or lower ${REPLICATION_FACTOR_CONFIGS.get(name) ?? 'default.replication.factor'}`
        : undefined
    const fields = { topic: name, errorCode, errorMessage, ...(remedy === undefined ? {} : { remedy }) }
    this.#options.logger.log('warn', 'failed to auto-create a topic', fields)
  }

  #toCreatableTopic(name: string): NewTopic {
    if (!INTERNAL_TOPICS.has(name)) {
      return createCreateTopicsRequestCreatableTopic({ name, ...topicDefaults(this.#options.metadata) })
    }
    const { partitions, replicas, configs } = internalSettings(this.#options, name)
    return createCreateTopicsRequestCreatableTopic({
      name,
      numPartitions: partitions,
      replicationFactor: replicas,
      configs: Object.entries(configs).map(([key, value]) =>
        createCreateTopicsRequestCreatableTopicConfig({ name: key, value }),
      ),
    })
  }
}

/** The size of a topic that a broker creates. If its server.properties has no value, -1 selects the controller's. */
export function topicDefaults(metadata: MetadataView): Pick<NewTopic, 'numPartitions' | 'replicationFactor'> {
  const { staticBroker } = metadata.configLayers()
  return {
    numPartitions: Number(staticBroker.get('num.partitions') ?? -1),
    replicationFactor: Number(staticBroker.get('default.replication.factor') ?? -1),
  }
}

/** The replication factor config of each internal topic. */
const REPLICATION_FACTOR_CONFIGS: ReadonlyMap<string, string> = new Map([
  [GROUP_TOPIC, 'offsets.topic.replication.factor'],
  [TRANSACTION_TOPIC, 'transaction.state.log.replication.factor'],
  [SHARE_STATE_TOPIC, 'share.coordinator.state.topic.replication.factor'],
])

interface InternalSettings {
  readonly partitions: number
  readonly replicas: number
  readonly configs: Readonly<Record<string, string>>
}

function internalSettings({ config }: AutoTopicsOptions, name: string): InternalSettings {
  const number = (key: string): number => config.number(key)
  if (name === GROUP_TOPIC) {
    return {
      partitions: number('offsets.topic.num.partitions'),
      replicas: number('offsets.topic.replication.factor'),
      configs: {
        'cleanup.policy': 'compact',
        'segment.bytes': String(number('offsets.topic.segment.bytes')),
        'compression.type': 'producer',
      },
    }
  }
  if (name === TRANSACTION_TOPIC) {
    return {
      partitions: number('transaction.state.log.num.partitions'),
      replicas: number('transaction.state.log.replication.factor'),
      configs: {
        'cleanup.policy': 'compact',
        'segment.bytes': String(number('transaction.state.log.segment.bytes')),
        'compression.type': 'uncompressed',
        'min.insync.replicas': String(number('transaction.state.log.min.isr')),
        'unclean.leader.election.enable': 'false',
      },
    }
  }
  return {
    partitions: number('share.coordinator.state.topic.num.partitions'),
    replicas: number('share.coordinator.state.topic.replication.factor'),
    configs: {
      'cleanup.policy': 'delete',
      'retention.ms': '-1',
      'segment.bytes': String(number('share.coordinator.state.topic.segment.bytes')),
      'min.insync.replicas': String(number('share.coordinator.state.topic.min.isr')),
    },
  }
}
