/** A node's channel to the active controller, and its means of catching up with the metadata log. */
import type { Clock, Logger } from '@ottla/base'
import { ClusterController, RemoteController } from '@ottla/controller'
import type { BrokerRegistration } from '@ottla/metadata'
import {
  createDescribeQuorumRequest,
  createDescribeQuorumRequestPartitionData,
  createDescribeQuorumRequestTopicData,
  DescribeQuorumRequestType,
} from '@ottla/protocol'
import type { NodeContext } from '../lifecycle/context.ts'
import type { NodeController } from './controller.ts'
import type { NodeMetadata } from './metadata.ts'

/** The maximum time in ms that a request waits for an active controller, and for the response of a controller. */
const CONTROLLER_TIMEOUT_MS = 30_000
/** The interval between progress log lines while startup is blocked. */
const PROGRESS_LOG_INTERVAL_MS = 10_000
/** How long a stopping controller waits for brokers that are also shutting down. */
const PEER_SHUTDOWN_TIMEOUT_MS = 2_000
/** How long a stopping broker waits for a controller election. */
const SHUTDOWN_ELECTION_WAIT_MS = 2_000

export class NodeCluster {
  readonly controller: ClusterController
  readonly #nodeId: number
  readonly #metadata: NodeMetadata
  readonly #terms: NodeController['terms']
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #waiters = new Set<() => void>()
  #closed = false

  constructor(
    { options, closers, toControllers }: NodeContext,
    metadata: NodeMetadata,
    { services, terms }: NodeController,
  ) {
    const { clock, random, logger } = options.world
    const { quorum, loader } = metadata
    this.#nodeId = services.nodeId
    this.#metadata = metadata
    this.#terms = terms
    this.#clock = clock
    this.#logger = logger.child('cluster')
    const remote = new RemoteController({
      ...toControllers,
      clock,
      random,
      logger: this.#logger,
      nodeId: services.nodeId,
      controllers: () => quorum.controllers,
      leader: () => (quorum.leader.leaderId < 0 ? null : quorum.leader.leaderId),
      requestTimeoutMs: CONTROLLER_TIMEOUT_MS,
      timeoutMs: CONTROLLER_TIMEOUT_MS,
    })
    this.controller = new ClusterController({
      services,
      remote,
      clock,
      changed: (timeoutMs) => this.#waitForChange(timeoutMs),
      timeoutMs: CONTROLLER_TIMEOUT_MS,
    })
    const wake = (): void => this.#wake()
    const publisher = { name: 'cluster', onMetadataUpdate: wake }
    loader.addPublisher(publisher)
    const unsubscribe = quorum.subscribe({
      leaderChanged: (_leader, term) => {
        remote.leaderChanged()
        // Wait until the controller has loaded its log. If that fails, its term ends, and this function is called
        // again.
        if (term !== null) terms.whenSettled().then(wake, wake)
        wake()
      },
    })
    closers.add('connections to controllers', () => {
      this.#closed = true
      unsubscribe()
      loader.removePublisher(publisher)
      this.controller.close()
      wake()
    })
  }

  /** Resolves when the image has caught up with the active controller, or the node stops. Has no timeout. */
  async caughtUp(): Promise<void> {
    const { loader, quorum } = this.#metadata
    let nextLogMs = this.#clock.monotonic() + PROGRESS_LOG_INTERVAL_MS
    let endOffset = 0
    while (!this.#closed) {
      if (endOffset === 0 && quorum.leader.leaderId >= 0) endOffset = await this.committedOffset()
      if (endOffset > 0 && loader.image.provenance.lastContainedOffset >= endOffset - 1) return
      await this.#waitForChange(Math.max(0, nextLogMs - this.#clock.monotonic()))
      if (this.#clock.monotonic() < nextLogMs) continue
      nextLogMs = this.#clock.monotonic() + PROGRESS_LOG_INTERVAL_MS
      if (endOffset > 0) this.#logger.log('info', 'still loading the cluster metadata', { endOffset })
      else this.#logger.log('warn', 'no controller is active yet; a majority of the controllers must be running')
    }
  }

  /** Resolves when `metadata.version` is at least `level`, or the node stops. */
  async whenMetadataVersion(level: number): Promise<void> {
    while (!this.#closed && (this.#metadata.loader.image.features.metadataVersion ?? 0) < level) {
      await this.#waitForChange(CONTROLLER_TIMEOUT_MS)
    }
  }

  /**
   * Resolves when no other broker is in controlled shutdown, or after two seconds. Controlled shutdown needs an active
   * controller, which the last brokers would lack when the whole cluster stops.
   */
  async whenOtherBrokersStopped(): Promise<void> {
    const { loader } = this.#metadata
    const deadline = this.#clock.monotonic() + PEER_SHUTDOWN_TIMEOUT_MS
    const isStopping = ({ id, fenced, inControlledShutdown }: BrokerRegistration): boolean =>
      id !== this.#nodeId && !fenced && inControlledShutdown
    while ([...loader.image.cluster.brokers.values()].some(isStopping)) {
      const remainingMs = deadline - this.#clock.monotonic()
      if (remainingMs <= 0) return
      await this.#waitForChange(remainingMs)
    }
  }

  /**
   * Resolves when no node has led the quorum for two seconds, for example because most controllers have stopped. Also
   * resolves when the node stops.
   */
  async whenLeaderless(): Promise<void> {
    const { quorum } = this.#metadata
    let lastSeenMs = this.#clock.monotonic()
    while (!this.#closed) {
      const remainingMs = lastSeenMs + SHUTDOWN_ELECTION_WAIT_MS - this.#clock.monotonic()
      if (remainingMs <= 0) return
      const hadLeader = quorum.leader.leaderId >= 0
      await this.#waitForChange(remainingMs)
      if (hadLeader) lastSeenMs = this.#clock.monotonic()
    }
  }

  /** The active controller's high watermark of the metadata log. 0 without an active controller. */
  async committedOffset(): Promise<number> {
    const { quorum, log } = this.#metadata
    if (quorum.term !== null) {
      await this.#terms.whenSettled().catch(() => {})
      if (quorum.term !== null && this.#terms.active !== null) return log.highWatermark
    }
    const partition = createDescribeQuorumRequestPartitionData({ partitionIndex: 0 })
    const topic = createDescribeQuorumRequestTopicData({ topicName: '__cluster_metadata', partitions: [partition] })
    const { topics } = await this.controller.send(
      DescribeQuorumRequestType,
      createDescribeQuorumRequest({ topics: [topic] }),
    )
    return Math.max(0, topics[0]?.partitions[0]?.highWatermark ?? 0)
  }

  /** Resolves at the next change of the leader, of this node's controller or of the image, or after `timeoutMs`. */
  #waitForChange(timeoutMs: number): Promise<void> {
    if (this.#closed) return Promise.resolve()
    return new Promise((resolve) => {
      const done = (): void => {
        timer.cancel()
        this.#waiters.delete(done)
        resolve()
      }
      const timer = this.#clock.schedule(timeoutMs, done)
      this.#waiters.add(done)
    })
  }

  #wake(): void {
    for (const done of this.#waiters) done()
  }
}
