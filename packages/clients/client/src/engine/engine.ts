import { type Address, type CpuQuota, formatAddress, NetworkError, type Timer, ZERO_UUID } from '@ottla/base'
import { type Channel, type ChannelRequestOptions, type PeerConnection, UnsupportedRequestError } from '@ottla/net'
import {
  ErrorCode,
  errorInfo,
  FindCoordinatorRequestType,
  type FindCoordinatorResponse,
  MetadataRequestType,
  type RequestType,
} from '@ottla/protocol'
import { callProvider } from '../callbacks.ts'
import { brokerError, isOutage, KafkaError, toKafkaError, withNote } from '../errors.ts'
import type { ClientMetrics } from '../metrics.ts'
import type { ClientWorld } from '../world.ts'
import { Channels, parseAddress } from './channels.ts'
import { Deadline, throwIfAborted } from './deadline.ts'
import { anyBroker, type CoordinatorType, type Destination } from './destination.ts'
import { type BrokerInfo, Metadata, type TopicInfo, topicInfo } from './metadata.ts'
import {
  DEFAULT_CALL_TIMEOUT_MS,
  DEFAULT_METADATA_MAX_AGE_MS,
  DEFAULT_MISSING_TOPIC_TIMEOUT_MS,
  DEFAULT_PARTITION_DISCOVERY_MS,
  DEFAULT_REQUEST_TIMEOUT_MS,
  type EngineOptions,
} from './options.ts'

export interface CallOptions<R> extends ChannelRequestOptions {
  /** The maximum time for the call with all its retries, in ms. Default: `callTimeoutMs` of the engine. */
  readonly totalTimeoutMs?: number
  /**
   * Returns the error code of a response. If it is not 0, the engine retries or throws. Default: the field `errorCode`
   * of the response. With `() => 0`, the engine returns every response.
   */
  readonly errorOf?: (response: R) => number
  /** A connection lane for requests that may block on the broker. See `Channel`. */
  readonly lane?: string
}

/** After these errors, another broker may have taken over. */
const BROKER_FAILURE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.NETWORK_EXCEPTION,
  ErrorCode.REQUEST_TIMED_OUT,
  ErrorCode.BROKER_NOT_AVAILABLE,
])

/** After this many requests for the same metadata, the next one goes to another broker. */
const MAX_REFRESHES_PER_BROKER = 5

/** Routes the requests of producers, consumers and admins to brokers. Owns the cluster metadata and the connections. */
export class Engine {
  readonly world: ClientWorld
  readonly options: EngineOptions
  readonly metadata: Metadata = new Metadata()
  /** Set by a service whose users share a process. Consumers decompress and decode batches within this quota. */
  cpu: CpuQuota | null = null
  readonly #channels: Channels
  readonly #coordinators = new Map<string, Promise<number>>()
  #bootstrap: readonly Address[] = []
  /** The call of the `brokers` function that is in progress. */
  #discovery: Promise<void> | null = null
  /** Why the `brokers` function has not returned any addresses yet. */
  #discoveryError: Error | null = null
  /** The last error code of each coordinator lookup in progress, which explains why a waiting call times out. */
  readonly #lookupErrors = new Map<string, number>()
  readonly #closing = new AbortController()
  /** The topics for the next metadata request. */
  #pendingRefresh: PendingRefresh | null = null
  #refreshing: Promise<void> = Promise.resolve()
  #refreshTimer: Timer | null = null
  /** The broker that supplied the last metadata, and its count of consecutive refreshes of known topics. */
  #metadataSource: { readonly address: Address; repeats: number } | null = null
  #closed = false

  constructor(options: EngineOptions, world: ClientWorld) {
    this.options = options
    this.world = world
    if (typeof options.brokers !== 'function') this.#bootstrap = addressesOf(options.brokers, options)
    this.#channels = new Channels(options, world)
    // Attach the clock to the brokers now, because records are timestamped before the first connection.
    for (const address of this.#bootstrap) world.clock.follow?.(address)
  }

  get closed(): boolean {
    return this.#closed
  }

  /**
   * Sends a request to the destination `to`, and resolves to the response. `body` can be a function. It gets the
   * version that the broker supports. After retriable errors, refreshes the metadata or the coordinator, and retries.
   *
   * Throws a KafkaError.
   */
  async call<Q, R>(
    type: RequestType<Q, R>,
    body: Q | ((version: number) => Q),
    to: Destination,
    options: CallOptions<R> = {},
  ): Promise<R> {
    const deadline = this.deadline(options.totalTimeoutMs, options.signal)
    return await this.#withRetries(to, deadline, async () =>
      deadline.within(this.attempt(type, body, to, options), () => this.problem(nameOf(type)) ?? this.#lookupError(to)),
    )
  }

  #lookupError(to: Destination): KafkaError | null {
    const errorCode = to.kind === 'coordinator' ? this.#lookupErrors.get(`${to.type}:${to.key}`) : undefined
    return errorCode ? brokerError(errorCode, null, { request: 'FindCoordinator' }) : null
  }

  /**
   * Returns an open connection, for example to inspect the broker's features. Retries like `call`. Throws a KafkaError.
   */
  async connect(to: Destination): Promise<PeerConnection> {
    const deadline = this.deadline(undefined)
    return await this.#withRetries(to, deadline, async () => {
      let channel: Channel | null = null
      try {
        channel = await deadline.within(this.channelTo(to), () => this.problem('the connection'))
        return await deadline.within(channel.connect(), () => this.problem('the connection'))
      } catch (error) {
        throw this.#toClientError(error, to, 'the connection', channel)
      }
    })
  }

  async #withRetries<T>(to: Destination, deadline: Deadline, attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await attempt()
      } catch (error) {
        if (!(error instanceof KafkaError) || this.#closed) throw error
        if (!error.retriable && error.errorCode !== ErrorCode.REBOOTSTRAP_REQUIRED) throw error
        this.forget(to, error.errorCode)
        if (!(await deadline.backOff(error))) throw error
      }
    }
  }

  /**
   * Like `call`, but with only one attempt. After an error, call `forget` so that the next attempt looks for the broker
   * again.
   */
  async attempt<Q, R>(
    type: RequestType<Q, R>,
    body: Q | ((version: number) => Q),
    to: Destination,
    options: CallOptions<R> = {},
  ): Promise<R> {
    const request = nameOf(type)
    const errorOf = options.errorOf ?? (topLevelError as (response: R) => number)
    let channel: Channel | null = null
    let response: R
    try {
      channel = await this.channelTo(to, options.lane)
      response = await channel.request(type, body, options)
    } catch (error) {
      throwIfAborted(options.signal)
      // Deprioritize unreachable brokers too, or they would always rank above slow ones.
      if (to.kind === 'any' && channel !== null && channel.failures > 0) this.avoid(channel.address)
      throw this.#toClientError(error, to, request, channel)
    }
    if (type.key === MetadataRequestType.key && this.#metadataSource?.address !== channel.address) {
      this.#metadataSource = { address: channel.address, repeats: 0 }
    }
    const errorCode = errorOf(response)
    if (errorCode === ErrorCode.NONE) return response
    if (errorCode === ErrorCode.REQUEST_TIMED_OUT) this.avoid(channel.address)
    const { errorMessage = null } = response as { readonly errorMessage?: string | null }
    throw brokerError(errorCode, errorMessage, { request, address: formatAddress(channel.address), ...topicOf(to) })
  }

  /** Returns the time limit for a call. Default of `timeoutMs`: `callTimeoutMs`. */
  deadline(timeoutMs: number | undefined, signal?: AbortSignal): Deadline {
    return new Deadline(
      this.world,
      timeoutMs ?? this.options.callTimeoutMs ?? DEFAULT_CALL_TIMEOUT_MS,
      signal,
      this.options.retryPolicy,
    )
  }

  /**
   * Returns the channel to the destination `to`. This is for callers that repeat their requests themselves (Produce,
   * Fetch). Throws a retriable KafkaError if there is currently no such broker.
   */
  async channelTo(to: Destination, lane?: string): Promise<Channel> {
    if (this.#closed) throw new KafkaError('CLOSED', 'cannot send the request: this client was closed')
    switch (to.kind) {
      case 'any':
        return await this.#leastLoaded(lane)
      case 'broker':
        return this.channel(await this.#brokerInfo(to.id), lane)
      case 'controller': {
        if (!this.metadata.brokers.has(this.metadata.controllerId)) await this.refresh()
        const controller = this.metadata.brokers.get(this.metadata.controllerId)
        return controller === undefined ? await this.#leastLoaded(lane) : this.channel(controller, lane)
      }
      case 'leader': {
        const [topic] = await this.topics([to.topic])
        const leader = topic!.partitions[to.partition]?.leader ?? -1
        if (leader >= 0) return this.channel(await this.#brokerInfo(leader), lane)
        const missing = to.partition >= topic!.partitions.length
        throw brokerError(
          missing ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.LEADER_NOT_AVAILABLE,
          null,
          topicOf(to),
        )
      }
      case 'coordinator':
        return this.channel(await this.#brokerInfo(await this.#coordinator(to.type, to.key)), lane)
    }
  }

  channel(broker: { readonly host: string; readonly port: number }, lane?: string): Channel {
    return this.#channels.to(broker, lane)
  }

  /**
   * Call when a broker may be partitioned from the cluster, for example after REQUEST_TIMED_OUT or NOT_ENOUGH_REPLICAS.
   * Its metadata would be stale, so the engine then asks another broker.
   */
  avoid(address: Address): void {
    this.#channels.avoid(address)
  }

  /** Returns the reason why brokers cannot be reached. null if there is no known problem. */
  problem(request: string): Error | null {
    return this.#discoveryError ?? this.#channels.problem(request)
  }

  metrics(): ClientMetrics {
    return this.#channels.metrics()
  }

  closeLane(lane: string): void {
    this.#channels.closeLane(lane)
  }

  /** Invalidates the cached metadata or coordinator if the error shows that it is stale. */
  forget(to: Destination, errorCode: number): void {
    const { refresh } = errorInfo(errorCode)
    const broken = BROKER_FAILURE_ERRORS.has(errorCode)
    if (to.kind === 'coordinator' && (broken || refresh === 'refresh')) {
      this.#coordinators.delete(`${to.type}:${to.key}`)
    } else if (errorCode === ErrorCode.REBOOTSTRAP_REQUIRED) {
      this.metadata.forgetBrokers()
    } else if (to.kind !== 'any' && (broken || refresh === 'metadata' || errorCode === ErrorCode.NOT_CONTROLLER)) {
      if (to.kind === 'leader') void this.refresh([to.topic]).catch(() => {})
      else void this.refresh().catch(() => {})
    }
  }

  /**
   * Returns the metadata of topics, and requests it if it is unknown. Throws UNKNOWN_TOPIC_OR_PARTITION if a topic is
   * still missing after `missingTopicTimeoutMs`. Also throws other KafkaErrors about a topic.
   */
  async topics(
    names: readonly string[],
    options: { readonly signal?: AbortSignal; readonly totalTimeoutMs?: number; readonly create?: boolean } = {},
  ): Promise<TopicInfo[]> {
    const infos = names.map((name) => this.metadata.topic(name))
    if (!infos.includes(null)) return infos as TopicInfo[]
    const deadline = this.deadline(options.totalTimeoutMs, options.signal)
    const { missingTopicTimeoutMs = DEFAULT_MISSING_TOPIC_TIMEOUT_MS } = this.options
    const missingTopicDeadline = this.world.clock.monotonic() + missingTopicTimeoutMs
    for (;;) {
      const unknown = names.filter((name) => this.metadata.topic(name) === null)
      if (unknown.length === 0) return names.map((name) => this.metadata.topic(name)!)
      await deadline.within(this.refresh(unknown, options.create), () => this.problem('Metadata'))
      const unresolved = unknown.find((name) => this.metadata.topic(name) === null)
      if (unresolved === undefined) continue
      const errorCode = this.metadata.topicError(unresolved)
      const failure = brokerError(errorCode, null, { request: 'Metadata', topic: unresolved })
      const missing = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      if (!failure.retriable || (missing && this.world.clock.monotonic() >= missingTopicDeadline)) throw failure
      if (!(await deadline.backOff())) throw failure
    }
  }

  /** Like `topics`, but bypasses the cache. Use it wherever a result must cover all partitions of a topic. */
  async currentTopics(
    names: readonly string[],
    options: { readonly signal?: AbortSignal; readonly totalTimeoutMs?: number } = {},
  ): Promise<TopicInfo[]> {
    if (names.some((name) => this.metadata.topic(name) !== null)) {
      const deadline = this.deadline(options.totalTimeoutMs, options.signal)
      await deadline.within(this.refresh(names), () => this.problem('Metadata'))
    }
    return await this.topics(names, options)
  }

  /** Returns all topics that this user is authorized to describe. Does not store their metadata. */
  async allTopics(options: { readonly signal?: AbortSignal } = {}): Promise<TopicInfo[]> {
    const body = MetadataRequestType.create({ topics: null })
    const response = await this.call(MetadataRequestType, body, anyBroker, options)
    return response.topics.filter((topic) => topic.errorCode === ErrorCode.NONE).map((topic) => topicInfo(topic))
  }

  /**
   * Requests the metadata of these topics, or of all topics in use. Calls at the same time share a request. `create`
   * lets the broker create missing topics, if its configuration allows that.
   */
  refresh(names?: readonly string[], create = false): Promise<void> {
    let requested = this.#pendingRefresh
    if (requested === null) {
      requested = { names: new Set(), create: false, done: this.#refreshing.then(() => this.#fetchMetadata()) }
      this.#pendingRefresh = requested
      this.#refreshing = requested.done.catch(() => {})
    }
    requested.create ||= create
    for (const name of names ?? this.metadata.names()) requested.names.add(name)
    return requested.done
  }

  /** Closes all connections. In-flight requests are rejected. */
  close(): void {
    this.#closed = true
    this.#closing.abort()
    this.#refreshTimer?.cancel()
    this.#channels.close()
  }

  async #fetchMetadata(): Promise<void> {
    const { names, create } = this.#pendingRefresh!
    this.#pendingRefresh = null
    const topics = Array.from(names, (name) => ({ topicId: ZERO_UUID, name, unknownTags: null }))
    const body = MetadataRequestType.create({ topics, allowAutoTopicCreation: create })
    const isRepeat = this.metadata.names().some((name) => names.has(name))
    if (isRepeat && this.#metadataSource !== null && ++this.#metadataSource.repeats > MAX_REFRESHES_PER_BROKER) {
      this.#rotateMetadataSource()
    }
    const response = await this.call(MetadataRequestType, body, anyBroker)
    if (this.metadata.learn(response) === 'stale') this.#rotateMetadataSource()
    // A refresh of some topics must not postpone the periodic refresh of the others.
    if (this.#refreshTimer === null) this.#scheduleRefresh(this.world.clock.monotonic())
  }

  /** Looks for new partitions at short intervals. Only a full refresh evicts topics and asks another broker. */
  #scheduleRefresh(lastFullRefreshMs: number): void {
    if (this.#closed) return
    const { clock } = this.world
    const { metadataMaxAgeMs } = this.options
    this.#refreshTimer = clock.schedule(metadataMaxAgeMs ?? DEFAULT_PARTITION_DISCOVERY_MS, () => {
      const nowMs = clock.monotonic()
      const isFull = metadataMaxAgeMs !== undefined || nowMs - lastFullRefreshMs >= DEFAULT_METADATA_MAX_AGE_MS
      if (isFull) {
        this.metadata.dropUnused()
        this.#rotateMetadataSource()
      }
      const names = isFull ? this.metadata.names() : this.metadata.accessibleNames()
      const scheduleNext = (): void => this.#scheduleRefresh(isFull ? nowMs : lastFullRefreshMs)
      if (isFull || names.length > 0) this.refresh(names).then(scheduleNext, scheduleNext)
      else scheduleNext()
    })
  }

  /** Rotates the metadata source, because a partitioned broker serves stale metadata without any error. */
  #rotateMetadataSource(): void {
    if (this.#metadataSource !== null) this.avoid(this.#metadataSource.address)
    this.#metadataSource = null
  }

  async #brokerInfo(id: number): Promise<BrokerInfo> {
    if (!this.metadata.brokers.has(id)) await this.refresh()
    const info = this.metadata.brokers.get(id)
    if (info !== undefined) return info
    throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${id} is not in the current cluster metadata`, {
      errorCode: ErrorCode.BROKER_NOT_AVAILABLE,
      retriable: true,
    })
  }

  /** Returns a channel to a known broker. If none can be reached, uses the configured addresses again (KIP-899). */
  async #leastLoaded(lane: string | undefined): Promise<Channel> {
    const known = [...this.metadata.brokers.values()].map((info) => this.channel(info, lane))
    const usable = known.filter((channel) => !channel.failing)
    if (usable.some(({ failures }) => failures === 0)) return this.#channels.best(usable)
    if (typeof this.options.brokers === 'function') {
      this.#discovery ??= this.#discoverBrokers(this.options.brokers).finally(() => {
        this.#discovery = null
      })
      await this.#discovery
    }
    const bootstrapChannels = this.#bootstrap.map((address) => this.channel(address, lane))
    const ready = [...usable, ...bootstrapChannels.filter((channel) => !channel.failing)]
    return this.#channels.best(ready.length > 0 ? ready : bootstrapChannels)
  }

  /** Keeps the previous addresses while service discovery is unavailable, or finds no healthy broker. */
  async #discoverBrokers(provide: () => readonly string[] | Promise<readonly string[]>): Promise<void> {
    const deadline = this.deadline(this.options.requestTimeoutMs ?? DEFAULT_REQUEST_TIMEOUT_MS, this.#closing.signal)
    const timeoutError = (): Error => new NetworkError('the `brokers` function timed out', 'ETIMEDOUT')
    const hasFallback = this.#bootstrap.length > 0
    try {
      const brokers = await deadline.within(callProvider('brokers', provide), timeoutError)
      if (!hasFallback || brokers?.length !== 0) this.#bootstrap = addressesOf(brokers, this.options)
      this.#discoveryError = null
    } catch (thrown) {
      if (this.#closed) throw new KafkaError('CLOSED', 'cannot send the request: this client was closed')
      const error = toKafkaError(thrown, { request: 'broker discovery' })
      if (!hasFallback) this.#discoveryError = error
      if (!hasFallback || !isOutage(error)) throw error
      this.world.logger.log('warn', 'broker discovery failed; using the previous addresses', {
        reason: error.message,
      })
    }
  }

  #coordinator(type: CoordinatorType, key: string): Promise<number> {
    const name = `${type}:${key}`
    let found = this.#coordinators.get(name)
    if (found === undefined) {
      found = this.#findCoordinator(type, key)
      this.#coordinators.set(name, found)
      found.catch(() => this.#coordinators.delete(name))
    }
    return found
  }

  async #findCoordinator(type: CoordinatorType, key: string): Promise<number> {
    const name = `${type}:${key}`
    const errorOf = (found: FindCoordinatorResponse): number => {
      const { errorCode } = coordinatorOf(found)
      this.#lookupErrors.set(name, errorCode)
      return errorCode
    }
    const response = await this.call(
      FindCoordinatorRequestType,
      (version) =>
        FindCoordinatorRequestType.create(
          version < 4 ? { key, keyType: type } : { coordinatorKeys: [key], keyType: type },
        ),
      anyBroker,
      { errorOf },
    ).finally(() => this.#lookupErrors.delete(name))
    const { nodeId } = coordinatorOf(response)
    // The metadata may not have this broker yet.
    if (!this.metadata.brokers.has(nodeId)) await this.refresh()
    return nodeId
  }

  /** Turns an error of the network or the protocol into a KafkaError with advice for the user. */
  #toClientError(error: unknown, to: Destination, request: string, channel: Channel | null): Error {
    const address = channel === null ? undefined : formatAddress(channel.address)
    const failure = toKafkaError(error, { request, address, ...topicOf(to) })
    const advertised = channel !== null && this.metadata.brokers.size > 0 && channel.lastError === error
    if (!advertised || !(failure instanceof KafkaError) || error instanceof UnsupportedRequestError) return failure
    if (this.#bootstrap.some((seed) => formatAddress(seed) === address)) return failure
    return withNote(
      failure,
      'The cluster is reachable, but advertises this address for its broker. If the address is wrong for this machine, change `advertised.listeners` of the broker.',
      error,
    )
  }
}

function nameOf(type: { readonly name: string }): string {
  return type.name.replace(/Request$/, '')
}

interface PendingRefresh {
  readonly names: Set<string>
  create: boolean
  readonly done: Promise<void>
}

function topLevelError(response: { readonly errorCode?: number }): number {
  return response.errorCode ?? ErrorCode.NONE
}

function coordinatorOf(response: FindCoordinatorResponse): { readonly nodeId: number; readonly errorCode: number } {
  return response.coordinators[0] ?? response
}

function topicOf(to: Destination): { topic?: string; partition?: number } {
  return to.kind === 'leader' ? { topic: to.topic, partition: to.partition } : {}
}

function addressesOf(brokers: readonly string[], { isPlaintext }: EngineOptions): Address[] {
  if (!Array.isArray(brokers as unknown)) {
    const message = `\`brokers\` must be an array such as ['localhost:9092'], but has type ${typeof brokers}`
    throw new KafkaError('INVALID_ARGUMENT', message)
  }
  if (brokers.length === 0) {
    throw new KafkaError(
      'INVALID_ARGUMENT',
      '`brokers` is empty. Specify at least one address, for example localhost:9092.',
    )
  }
  const addresses = brokers.flatMap((text) => text.split(','))
  const tlsAddress = addresses.find((text) => /(?:\b|_)(?:SSL|TLS):\/\//.test(text))
  if (isPlaintext === true && tlsAddress !== undefined) {
    throw new KafkaError(
      'INVALID_ARGUMENT',
      `"${tlsAddress}" names a TLS listener, but TLS is not enabled. Set \`tls\` (\`ssl\` in KafkaJS, security.protocol in client properties).`,
    )
  }
  return addresses.map(parseAddress)
}
