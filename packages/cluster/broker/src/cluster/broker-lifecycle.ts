/**
 * A broker's registration with the controller, and the heartbeats that keep it (KIP-631):
 *
 *     registered, fenced --(it has read its own registration)--> unfenced --(wantShutDown)--> stopped
 *                ^                                                  |
 *                +--------------(the session has expired)-----------+
 *
 * If the process is suspended for too long, the broker is fenced. When the process continues, the broker sends
 * heartbeats again and is unfenced with the same epoch.
 */
import { type Random, randomUuid, settledWithin, sleep, type Timer, type Uuid } from '@ottla/base'
import { CORDONED_DIRECTORIES_SINCE, directoryGenerationTags } from '@ottla/metadata'
import {
  BrokerHeartbeatRequestType,
  BrokerRegistrationRequestType,
  createBrokerHeartbeatRequest,
  createBrokerRegistrationRequest,
  createBrokerRegistrationRequestFeature,
  createBrokerRegistrationRequestListener,
  ErrorCode,
  encodeRecoveryReport,
  errorInfo,
  type Machine,
  machineTags,
  type RecoveryReport,
  SAFE_SHUTDOWN_FIELD,
  supportedFeatures,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'

/** A listener as advertised to the controller and to clients. */
export interface AdvertisedListener {
  readonly name: string
  readonly host: string
  readonly port: number
  /** Code of the security protocol: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number
}

export interface BrokerLifecycleOptions {
  readonly broker: Pick<
    Broker,
    'id' | 'clusterId' | 'config' | 'clock' | 'logger' | 'controller' | 'metadata' | 'brokerEpoch'
  >
  readonly random: Random
  readonly listeners: readonly AdvertisedListener[]
  /** Ids of the log directories that are online. */
  readonly logDirs: readonly Uuid[]
  /** The last broker epoch, if the broker has lost no acknowledged record since. Otherwise -1. */
  readonly previousBrokerEpoch: number
  readonly machine?: Machine | undefined
  /** Limits an unclean restart to the replicas in which recovery has found damage. */
  readonly recovery?: RecoveryReport | null
  /** Runs after the broker has read its registration, while it is still fenced. Must not reject. */
  readonly registered?: () => Promise<void>
  /** The ids of directories that went offline since startup. */
  readonly offlineLogDirs: () => readonly Uuid[]
  /** The ids of directories that should get no new replicas. */
  readonly cordonedLogDirs: () => readonly Uuid[]
  /** See `DIRECTORY_GENERATION_TAG`. 0 if unknown. */
  readonly directoryGeneration?: () => number
  /** True while this broker is unhealthy, so that the controller moves its leaderships elsewhere. */
  readonly wantFence?: () => boolean
  /** Resolves to true if too few controllers are running to elect a leader. */
  readonly isQuorumLost: () => Promise<boolean>
}

/** The backoff between registration attempts, and between heartbeats during controlled shutdown. */
const RETRY_BACKOFF_MS = 50
/** After this timeout, the broker stops without the controller's approval. */
const SHUTDOWN_TIMEOUT_MS = 10_000
/** How often a broker checks for a quorum during controlled shutdown. */
const QUORUM_CHECK_INTERVAL_MS = 250
/** A deferred shutdown proceeds after this long without a controller, which outlasts an election. */
const CONTROLLER_LOSS_TIMEOUT_MS = 30_000
const PROGRESS_LOG_INTERVAL_MS = 30_000

/** Explanations of registration errors for the operator. */
const REGISTRATION_ERROR_HINTS: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.DUPLICATE_BROKER_REGISTRATION,
    'because another broker with this node.id is running, or was until a moment ago',
  ],
  [ErrorCode.INCONSISTENT_CLUSTER_ID, 'because its directories belong to another cluster'],
  [ErrorCode.INVALID_REGISTRATION, 'perhaps because its meta.properties was copied from another broker'],
  [ErrorCode.UNSUPPORTED_VERSION, 'because the cluster uses features that this broker does not support'],
  [ErrorCode.KAFKA_STORAGE_ERROR, 'because the controller cannot write to its metadata log'],
])

/** Retriable registration errors, with the condition that the broker waits for. */
const RETRIABLE_ERRORS: ReadonlyMap<number, string> = new Map([
  // The duplicate is often a previous incarnation of this broker.
  [ErrorCode.DUPLICATE_BROKER_REGISTRATION, 'the end of its session'],
  [ErrorCode.KAFKA_STORAGE_ERROR, 'room on its disk, or for another controller'],
])

/** The controller rejected this broker's registration. */
export class RegistrationError extends Error {
  override name = 'RegistrationError'
}

export class BrokerLifecycle {
  readonly #options: BrokerLifecycleOptions
  readonly #incarnationId: Uuid
  /** null during startup, and while a heartbeat is in flight. */
  #timer: Timer | null = null
  #heartbeat: Promise<void> = Promise.resolve()
  #sentCordonedDirs: readonly Uuid[] = []
  #fenced = true
  #lastContactMs = -Infinity
  #wantsSafeShutdown = false
  #stopping = false
  #closed = false

  constructor(options: BrokerLifecycleOptions) {
    this.#options = options
    this.#incarnationId = randomUuid(options.random)
  }

  get fenced(): boolean {
    return this.#fenced
  }

  /** When the controller last accepted a heartbeat, in monotonic ms. */
  get lastContactMs(): number {
    return this.#lastContactMs
  }

  /**
   * Registers the broker, waits until it has read its registration, and then until it is unfenced. Throws
   * RegistrationError.
   */
  async start(): Promise<void> {
    const { broker } = this.#options
    const deadline = broker.clock.monotonic() + broker.config.number('initial.broker.registration.timeout.ms')
    broker.brokerEpoch = await this.#register(deadline)
    // The epoch is the offset of the registration. The controller unfences a broker that has read it.
    do await broker.metadata.reached(broker.brokerEpoch)
    while (broker.metadata.appliedOffset < broker.brokerEpoch && this.#checkCanWait(deadline))
    if (!this.#closed) await this.#options.registered?.()
    while (!this.#closed) {
      await this.#sendHeartbeat(false)
      if (!this.#fenced || !this.#checkCanWait(deadline)) break
      await sleep(broker.clock, RETRY_BACKOFF_MS)
    }
    // Clients see only unfenced brokers, so wait until this one is visible before serving requests.
    await broker.metadata.caughtUp()
    this.#scheduleHeartbeat()
  }

  /**
   * Asks for a controlled shutdown that keeps every partition at `min.insync.replicas`. Resolves when it has begun, no
   * controller is left to begin it, or `timeoutMs` has passed. Call `shutDown` afterwards. Never throws.
   */
  async awaitSafeShutdown(timeoutMs: number): Promise<void> {
    const { clock, config, logger } = this.#options.broker
    const heartbeatTimeoutMs = 2 * config.number('broker.heartbeat.interval.ms')
    const deadline = clock.monotonic() + timeoutMs
    // Even a healthy cluster takes two heartbeats to grant the shutdown.
    let nextLogMs = clock.monotonic() + 2 * heartbeatTimeoutMs
    this.#wantsSafeShutdown = true
    while (this.#isActive()) {
      const now = clock.monotonic()
      const silenceMs = now - this.#lastContactMs
      if (
        silenceMs > heartbeatTimeoutMs &&
        (silenceMs > CONTROLLER_LOSS_TIMEOUT_MS || (await this.#options.isQuorumLost()))
      ) {
        return
      }
      if (now >= deadline) {
        logger.log(
          'warn',
          'the other replicas have not caught up in time; stopping may take partitions below min.insync.replicas',
        )
        return
      }
      if (now >= nextLogMs) {
        nextLogMs = now + PROGRESS_LOG_INTERVAL_MS
        const message =
          'delaying the shutdown until other replicas catch up, to preserve min.insync.replicas and the controller quorum. See `ottla cluster health`'
        logger.log('info', message, { remainingMs: Math.round(deadline - now) })
      }
      await sleep(clock, QUORUM_CHECK_INTERVAL_MS)
    }
  }

  /**
   * Controlled shutdown: the controller chooses other leaders and then allows the broker to stop. Never throws, and
   * ends after SHUTDOWN_TIMEOUT_MS at the latest.
   */
  async shutDown(): Promise<void> {
    const { broker, isQuorumLost } = this.#options
    if (this.#stopping || broker.brokerEpoch < 0) return
    this.#stopping = true
    this.#timer?.cancel()
    let isShutDown = false
    const shutdown = this.#controlledShutdown().then(() => {
      isShutDown = true
    })
    const deadline = broker.clock.monotonic() + SHUTDOWN_TIMEOUT_MS
    while (broker.clock.monotonic() < deadline) {
      await settledWithin(broker.clock, QUORUM_CHECK_INTERVAL_MS, shutdown)
      if (isShutDown) return
      // When the whole cluster shuts down, the last brokers have no active controller.
      if (await isQuorumLost()) return
    }
    broker.logger.log('warn', 'the controller did not finish the controlled shutdown in time; stopping anyway')
  }

  /** Sends the next heartbeat early if `cordoned.log.dirs` has changed, so that the next placement respects it. */
  reportCordonedDirs(): void {
    if (this.#timer === null || !this.#hasCordonChanged()) return
    this.#timer.cancel()
    this.#scheduleHeartbeat()
  }

  /** Stops the heartbeats. Idempotent. */
  close(): void {
    this.#closed = true
    this.#timer?.cancel()
  }

  #isActive(): boolean {
    const { id, metadata } = this.#options.broker
    return (
      !this.#stopping &&
      !this.#closed &&
      !this.#fenced &&
      metadata.newest.cluster.broker(id)?.inControlledShutdown === false
    )
  }

  /** Throws RegistrationError after the deadline. */
  #checkCanWait(deadline: number): boolean {
    if (this.#options.broker.clock.monotonic() < deadline) return !this.#closed
    throw new RegistrationError('timed out waiting for the controller to unfence this broker')
  }

  async #controlledShutdown(): Promise<void> {
    const { broker } = this.#options
    await this.#heartbeat
    for (let attempt = 0; !this.#closed && !(await this.#sendHeartbeat(true)); attempt++) {
      // The second heartbeat tells the controller that this broker knows the new leaders.
      if (attempt === 0) await broker.metadata.caughtUp()
      else await sleep(broker.clock, RETRY_BACKOFF_MS)
    }
    if (!this.#closed) await broker.metadata.caughtUp()
  }

  async #register(deadline: number): Promise<number> {
    const { broker } = this.#options
    const warned = new Set<number>()
    for (;;) {
      const response = await broker.controller.send(BrokerRegistrationRequestType, this.#registration())
      if (response.errorCode === ErrorCode.NONE) return response.brokerEpoch
      const waitCondition = RETRIABLE_ERRORS.get(response.errorCode)
      const isRetriable = waitCondition !== undefined || response.errorCode === ErrorCode.NOT_CONTROLLER
      if (!isRetriable || broker.clock.monotonic() >= deadline || this.#closed) {
        throw new RegistrationError(this.#describeError(response.errorCode))
      }
      if (waitCondition !== undefined && !warned.has(response.errorCode)) {
        warned.add(response.errorCode)
        broker.logger.log('warn', `${this.#describeError(response.errorCode)}. Waiting for ${waitCondition}`)
      }
      await sleep(broker.clock, RETRY_BACKOFF_MS)
    }
  }

  #describeError(errorCode: number): string {
    const { broker } = this.#options
    const hint = REGISTRATION_ERROR_HINTS.get(errorCode)
    return `the controller rejected broker ${broker.id}: ${errorInfo(errorCode).name}${hint === undefined ? '' : `, ${hint}`}`
  }

  #registration(): ReturnType<typeof createBrokerRegistrationRequest> {
    const { broker, listeners, logDirs, previousBrokerEpoch, recovery = null, machine } = this.#options
    const tags = [...(recovery === null ? [] : [encodeRecoveryReport(recovery)]), ...machineTags(machine)]
    return createBrokerRegistrationRequest({
      brokerId: broker.id,
      clusterId: broker.clusterId,
      incarnationId: this.#incarnationId,
      listeners: listeners.map((listener) => createBrokerRegistrationRequestListener(listener)),
      features: supportedFeatures
        .filter(({ listener }) => listener === 'broker')
        .map(({ name, min, max }) =>
          createBrokerRegistrationRequestFeature({ name, minSupportedVersion: min, maxSupportedVersion: max }),
        ),
      rack: broker.config.text('broker.rack'),
      logDirs: [...logDirs],
      previousBrokerEpoch,
      unknownTags: tags.length === 0 ? null : tags,
    })
  }

  #hasCordonChanged(): boolean {
    return this.#options.cordonedLogDirs().join() !== this.#sentCordonedDirs.join()
  }

  #scheduleHeartbeat(): void {
    if (this.#stopping || this.#closed) return
    const { broker } = this.#options
    const delayMs = this.#hasCordonChanged() ? 0 : broker.config.number('broker.heartbeat.interval.ms')
    this.#timer = broker.clock.schedule(delayMs, () => {
      this.#timer = null
      this.#heartbeat = this.#sendHeartbeat(this.#wantsSafeShutdown).then(() => this.#scheduleHeartbeat())
    })
  }

  /**
   * Sends one heartbeat. Returns true if the controller lets the broker stop. Errors are logged, and the next heartbeat
   * retries.
   */
  async #sendHeartbeat(wantShutDown: boolean): Promise<boolean> {
    const { broker, offlineLogDirs, cordonedLogDirs } = this.#options
    const wantFence = this.#options.wantFence?.() ?? false
    this.#sentCordonedDirs = cordonedLogDirs()
    // The heartbeats of older controllers lack this field.
    const supportsCordons = (broker.metadata.newest.features.metadataVersion ?? 0) >= CORDONED_DIRECTORIES_SINCE
    try {
      const response = await broker.controller.send(
        BrokerHeartbeatRequestType,
        createBrokerHeartbeatRequest({
          brokerId: broker.id,
          brokerEpoch: broker.brokerEpoch,
          currentMetadataOffset: broker.metadata.appliedOffset,
          wantFence,
          wantShutDown,
          offlineLogDirs: [...offlineLogDirs()],
          cordonedLogDirs: supportsCordons ? [...this.#sentCordonedDirs] : null,
          unknownTags: [
            ...(wantShutDown && !this.#stopping ? [SAFE_SHUTDOWN_FIELD] : []),
            ...(directoryGenerationTags(this.#options.directoryGeneration?.() ?? 0) ?? []),
          ],
        }),
      )
      if (response.errorCode !== ErrorCode.NONE) {
        broker.logger.log('warn', 'the controller rejected a broker heartbeat', {
          error: errorInfo(response.errorCode).name,
        })
        // The controller does not know this broker, so there is nothing to shut down.
        return (
          response.errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED ||
          response.errorCode === ErrorCode.STALE_BROKER_EPOCH
        )
      }
      if (response.isFenced && !this.#fenced && !wantShutDown && !wantFence) {
        broker.logger.log('warn', 'the broker is fenced because its session has expired')
      }
      this.#fenced = response.isFenced
      this.#lastContactMs = broker.clock.monotonic()
      return response.shouldShutDown
    } catch (error) {
      broker.logger.log('error', 'failed to send a heartbeat to the controller', { error })
      return false
    }
  }
}
