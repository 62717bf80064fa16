import { backoffMs, sleep, untilAborted } from '@ottla/base'
import {
  ErrorCode,
  errorInfo,
  HeartbeatRequestType,
  type JoinGroupRequest,
  JoinGroupRequestType,
  type JoinGroupResponse,
  LeaveGroupRequestType,
  type RequestType,
  type SyncGroupRequest,
  SyncGroupRequestType,
} from '@ottla/protocol'
import { groupCoordinator } from '../../engine/destination.ts'
import type { Engine } from '../../engine/engine.ts'
import { brokerError, isOutage, KafkaError, toError } from '../../errors.ts'
import type { ConsumerGroupMetadata, MembershipOptions } from './membership.ts'

/** A member's rebalance callbacks. Heartbeats continue while they run. */
export interface RebalanceHandler {
  /** `consumer`, or `connect` for workers of Kafka Connect. All members of a group have the same type. */
  readonly protocolType: string
  /** Called before each rebalance. */
  prepare(): Promise<void>
  /** The supported protocols in order of preference, each with its metadata for the leader. */
  protocols(): JoinGroupRequest['protocols']
  /** Computes the assignment. Called only on the group leader. */
  assign(response: JoinGroupResponse): Promise<SyncGroupRequest['assignments']>
  /** Applies the assignment of this member. Resolves to true if another rebalance is needed. */
  take(assignment: Buffer): Promise<boolean>
  /** Stops all work, because the member leaves the group. */
  release(): Promise<void>
  /** Called when the member was evicted, or ends with `failure`. Its assignment may already have a new owner. */
  lost(failure?: Error): Promise<void>
  /** The membership has ended with a non-retriable error. */
  failed(error: Error): void
}

/** The outcome of a protocol step: a response, or an instruction to rejoin, possibly with a new member id. */
type StepOutcome<T> = { readonly response: T } | 'again' | 'as a new member'

/**
 * The member side of the classic group protocol. In each rebalance, all members send JoinGroup, the leader computes the
 * assignment, and SyncGroup distributes it. Members then heartbeat until the next rebalance.
 */
export class ClassicRebalancer {
  /** False during a rebalance, and while heartbeats fail. */
  isStable = false
  /** Resolves when the latest SyncGroup request has settled. */
  pendingSync: Promise<unknown> = Promise.resolve()
  readonly #engine: Engine
  readonly #options: MembershipOptions
  readonly #handler: RebalanceHandler
  #memberId = ''
  #generation = -1
  #protocol = ''
  #leaderId = ''
  #loop: Promise<void> = Promise.resolve()
  #hasLeft = false
  /** Ends the wait for a coordinator or for metadata, which use shared connections. */
  readonly #leaving = new AbortController()
  /** Interrupts the wait for the next heartbeat. */
  #wakeup: AbortController | null = null
  #needsRejoin = false
  /** When this member sent the last request that the group has accepted, in ms of the monotonic clock. */
  #lastContactMs = 0

  constructor(engine: Engine, options: MembershipOptions, work: RebalanceHandler) {
    this.#engine = engine
    this.#options = options
    this.#handler = work
  }

  get identity(): ConsumerGroupMetadata {
    const { groupId, groupInstanceId } = this.#options
    const generationInfo = { leaderId: this.#leaderId, assignor: this.#protocol }
    return { groupId, memberId: this.#memberId, generationId: this.#generation, groupInstanceId, ...generationInfo }
  }

  start(): void {
    this.#loop = this.#run()
  }

  async leave(reason = 'the member was closed'): Promise<void> {
    if (this.#hasLeft) return
    this.#hasLeft = true
    this.#wakeup?.abort()
    this.#leaving.abort()
    // This ends a JoinGroup request that waits for other members.
    this.#engine.closeLane(this.#options.lane)
    await this.#loop
    try {
      await this.#handler.release()
    } finally {
      await this.#sendLeaveGroup(reason)
    }
  }

  async #sendLeaveGroup(reason: string): Promise<void> {
    const { groupId, groupInstanceId } = this.#options
    if (this.#memberId === '' || groupInstanceId !== null) return
    const memberId = this.#memberId
    const body = (version: number) =>
      LeaveGroupRequestType.create(
        version < 3
          ? { groupId, memberId }
          : {
              groupId,
              members: [{ memberId, groupInstanceId: null, reason, unknownTags: null }],
            },
      )
    // Best effort: on failure, the member is removed when its session expires.
    await this.#engine
      .call(LeaveGroupRequestType, body, groupCoordinator(groupId), { totalTimeoutMs: LEAVE_TIMEOUT_MS })
      .catch(() => {})
  }

  /** Requests a rebalance. */
  rejoin(): void {
    this.#needsRejoin = true
    this.#wakeup?.abort()
  }

  async #run(): Promise<void> {
    try {
      while (!this.#hasLeft) {
        this.#needsRejoin = false
        this.isStable = false
        await this.#keepAlive(this.#handler.prepare())
        if (!this.#hasLeft && (await this.#join())) await this.#heartbeatLoop()
      }
    } catch (error) {
      this.#hasLeft = true
      await this.#handler.lost(toError(error))
      await this.#sendLeaveGroup('the member failed')
      this.#handler.failed(toError(error))
    }
  }

  /** Performs JoinGroup and SyncGroup. Returns false if the member must rejoin. */
  async #join(): Promise<boolean> {
    const lastContactMs = this.#lastContactMs
    const joined = await this.#sendToCoordinator(
      JoinGroupRequestType,
      (version) => this.#joinRequest(version),
      (response) => {
        if (response.errorCode !== ErrorCode.MEMBER_ID_REQUIRED) return response.errorCode
        this.#memberId = response.memberId
        return ErrorCode.REBALANCE_IN_PROGRESS
      },
    )
    if (!(await this.#handleOutcome(joined))) return false
    const { response } = joined as { response: JoinGroupResponse }
    if (this.#mayHaveBeenRemoved(response, lastContactMs)) {
      await this.#sendLeaveGroup('the session may have expired')
      return await this.#handleOutcome('as a new member')
    }
    this.#memberId = response.memberId
    this.#generation = response.generationId
    this.#protocol = response.protocolName ?? ''
    this.#leaderId = response.leader
    const assignments = response.leader === response.memberId ? await this.#assign(response) : []
    if (this.#hasLeft || assignments === null) return false
    const sync = this.#sendToCoordinator(
      SyncGroupRequestType,
      SyncGroupRequestType.create({
        ...this.identity,
        protocolType: this.#handler.protocolType,
        protocolName: this.#protocol,
        assignments,
      }),
      ({ errorCode }) => errorCode,
    )
    this.pendingSync = sync.catch(() => {})
    const synced = await sync
    if (!(await this.#handleOutcome(synced))) return false
    const { assignment } = (synced as { response: { assignment: Buffer } }).response
    let isIncomplete = false
    await this.#keepAlive(this.#handler.take(assignment).then((again) => void (isIncomplete = again)))
    if (isIncomplete) this.#needsRejoin = true
    return true
  }

  /** Returns null if the metadata for the assignment is unavailable, so that the member rejoins. */
  async #assign(response: JoinGroupResponse): Promise<SyncGroupRequest['assignments'] | null> {
    try {
      return await untilAborted(Promise.resolve(this.#handler.assign(response)), this.#leaving.signal)
    } catch (error) {
      if (this.#hasLeft) return null
      if (!isOutage(error)) throw error
      await this.#pause(RETRY_BACKOFF_MS)
      return null
    }
  }

  /**
   * A KIP-848 group silently readmits an evicted member on JoinGroup. The member could then commit, under the new
   * generation, work that another member has redone. Such a group has no leader and responds immediately.
   */
  #mayHaveBeenRemoved({ leader }: JoinGroupResponse, lastContactMs: number): boolean {
    const silentMs = this.#engine.world.clock.monotonic() - lastContactMs
    return leader === '' && this.#generation >= 0 && silentMs >= this.#options.sessionTimeoutMs
  }

  #noteResponse(errorCode: number, sentAtMs: number): void {
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.REBALANCE_IN_PROGRESS) this.#lastContactMs = sentAtMs
  }

  #joinRequest(version: number): JoinGroupRequest {
    const { groupId, groupInstanceId, sessionTimeoutMs, rebalanceTimeoutMs } = this.#options
    if (groupInstanceId !== null && version < FIRST_VERSION_WITH_STATIC_MEMBERS) {
      throw new KafkaError('UNSUPPORTED_VERSION', '`groupInstanceId` requires Apache Kafka 2.3 or later')
    }
    return JoinGroupRequestType.create({
      groupId,
      sessionTimeoutMs,
      rebalanceTimeoutMs,
      memberId: this.#memberId,
      groupInstanceId,
      protocolType: this.#handler.protocolType,
      protocols: this.#handler.protocols(),
    })
  }

  /** Sends heartbeats until the next rebalance begins. */
  async #heartbeatLoop(): Promise<void> {
    while (!this.#hasLeft && !this.#needsRejoin) {
      this.isStable = true
      await this.#pause(this.#options.heartbeatIntervalMs)
      if (this.#hasLeft || this.#needsRejoin) return
      const heartbeat = await this.#sendToCoordinator(
        HeartbeatRequestType,
        HeartbeatRequestType.create(this.identity),
        (response) => response.errorCode,
      )
      if (!(await this.#handleOutcome(heartbeat))) return
    }
  }

  /** Sends heartbeats while `work` runs, because the application may take longer than the session timeout. */
  async #keepAlive(work: Promise<void>): Promise<void> {
    const { clock } = this.#engine.world
    const { groupId, heartbeatIntervalMs, lane } = this.#options
    const heartbeat = (): void => {
      if (this.#generation < 0) return
      const request = HeartbeatRequestType.create(this.identity)
      const sentAtMs = clock.monotonic()
      this.#engine.attempt(HeartbeatRequestType, request, groupCoordinator(groupId), { lane }).then(
        () => this.#noteResponse(ErrorCode.NONE, sentAtMs),
        (error: unknown) => error instanceof KafkaError && this.#noteResponse(error.errorCode, sentAtMs),
      )
      timer = clock.schedule(heartbeatIntervalMs, heartbeat)
    }
    let timer = clock.schedule(heartbeatIntervalMs, heartbeat)
    await work.finally(() => timer.cancel())
  }

  /** Sends a request to the coordinator, and repeats it after retriable errors. Throws non-retriable errors. */
  async #sendToCoordinator<Q, R>(
    type: RequestType<Q, R>,
    body: Q | ((version: number) => Q),
    errorOf: (response: R) => number,
  ): Promise<StepOutcome<R>> {
    const { groupId, lane, rebalanceTimeoutMs } = this.#options
    const to = groupCoordinator(groupId)
    // JoinGroup and SyncGroup wait for the other members. A heartbeat must detect a dead connection within the session.
    const timeout =
      type.key === HeartbeatRequestType.key ? {} : { timeoutMs: rebalanceTimeoutMs + JOIN_TIMEOUT_MARGIN_MS }
    const { signal } = this.#leaving
    const options = { lane, signal, ...timeout, errorOf: () => ErrorCode.NONE }
    for (let retries = 0; ; retries++) {
      const sentAtMs = this.#engine.world.clock.monotonic()
      let errorCode: number
      // Some errors that Kafka does not classify as retriable are retried too, such as a fenced coordinator.
      let isRetriable = false
      try {
        const response = await untilAborted(this.#engine.attempt(type, body, to, options), signal)
        errorCode = errorOf(response)
        this.#noteResponse(errorCode, sentAtMs)
        if (errorCode === ErrorCode.NONE) return { response }
      } catch (error) {
        if (this.#hasLeft) return 'again'
        if (!(error instanceof KafkaError) || !error.retriable) throw error
        errorCode = error.errorCode
        isRetriable = true
      }
      if (this.#hasLeft || errorCode === ErrorCode.REBALANCE_IN_PROGRESS) return 'again'
      if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.ILLEGAL_GENERATION) {
        return 'as a new member'
      }
      if (!isRetriable && !errorInfo(errorCode).retriable) {
        throw this.#toError(errorCode, type.name.replace(/Request$/, ''))
      }
      this.isStable = false
      this.#engine.forget(to, errorCode)
      await this.#pause(backoffMs(retries, RETRY_BACKOFF_MS, MAX_RETRY_BACKOFF_MS))
      if (this.#hasLeft) return 'again'
    }
  }

  /** Returns false if the rebalance must begin again. If the group has removed this member, its work is lost. */
  async #handleOutcome(step: StepOutcome<unknown>): Promise<boolean> {
    if (typeof step === 'object') return true
    if (step === 'as a new member') {
      // Drop the assignment first, because the group would accept any commit without a member id.
      await this.#handler.lost()
      this.#memberId = ''
      this.#generation = -1
    }
    return false
  }

  #toError(errorCode: number, request: string): KafkaError {
    return brokerError(errorCode, ADVICE_BY_ERROR.get(errorCode) ?? null, {
      request: `${request} of group "${this.#options.groupId}"`,
    })
  }

  #pause(delayMs: number): Promise<void> {
    this.#wakeup = new AbortController()
    return sleep(this.#engine.world.clock, delayMs, this.#wakeup.signal)
  }
}

const FIRST_VERSION_WITH_STATIC_MEMBERS = 5
const RETRY_BACKOFF_MS = 100
const MAX_RETRY_BACKOFF_MS = 1000
const JOIN_TIMEOUT_MARGIN_MS = 5000
const LEAVE_TIMEOUT_MS = 2000

const ADVICE_BY_ERROR: ReadonlyMap<number, string> = new Map([
  [
    ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
    'the other members of the group use another assignor. Add one of theirs to `partitionAssignors`, for example ' +
      '`range` for Java clients, or `RoundRobinAssigner` for KafkaJS',
  ],
  [
    ErrorCode.FENCED_INSTANCE_ID,
    'another consumer with the same `groupInstanceId` has started. Give each consumer its own id',
  ],
  [
    ErrorCode.INVALID_SESSION_TIMEOUT,
    'the broker does not allow this `sessionTimeoutMs`. It must be between `group.min.session.timeout.ms` and `group.max.session.timeout.ms`',
  ],
])
