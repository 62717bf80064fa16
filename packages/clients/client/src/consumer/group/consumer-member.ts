import { backoffMs, randomUuid, sleep, type Uuid, untilAborted } from '@ottla/base'
import { ErrorCode, errorInfo } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import { groupCoordinator } from '../../engine/destination.ts'
import type { Engine } from '../../engine/engine.ts'
import { brokerError, KafkaError, toError } from '../../errors.ts'
import { keyOf } from '../assigned-partition.ts'
import { ConsumerHeartbeats } from './consumer-heartbeats.ts'
import type { HeartbeatResult, Heartbeats, SendToCoordinator } from './heartbeats.ts'
import type { Assignee, ConsumerGroupMetadata, Membership, MembershipOptions } from './membership.ts'

/**
 * A member of a group with the protocol of KIP-848 or KIP-1071. The broker assigns the partitions. The responses to
 * heartbeats tell each member its partitions. Members never wait for each other.
 */
export class ConsumerMember implements Membership {
  isStable = false
  readonly #engine: Engine
  readonly #options: MembershipOptions
  readonly #assignee: Assignee
  readonly #heartbeats: Heartbeats
  readonly #memberId: Uuid
  #topics: readonly string[]
  /** The member epoch. 0 before the broker has accepted this member. */
  #epoch = 0
  #mayBeMember = false
  #target: readonly TopicPartition[] = []
  #isReconciling = false
  #reconciled: Promise<void> = Promise.resolve()
  /** The broker's reason for the last error. */
  #errorMessage: string | null = null
  #loop: Promise<void> = Promise.resolve()
  #hasLeft = false
  /** Ends the wait for a coordinator or for metadata, which use shared connections. */
  readonly #leaving = new AbortController()
  /** An error from reconciliation: a rebalance callback or the offset fetch failed. */
  #failure: Error | null = null
  #wakeup: AbortController | null = null

  constructor(
    engine: Engine,
    options: MembershipOptions,
    topics: readonly string[],
    assignee: Assignee,
    heartbeats: Heartbeats = new ConsumerHeartbeats(engine, options),
  ) {
    this.#heartbeats = heartbeats
    this.#engine = engine
    this.#options = options
    this.#topics = topics
    this.#assignee = assignee
    this.#memberId = randomUuid(engine.world.random)
  }

  get identity(): ConsumerGroupMetadata {
    const { groupId, groupInstanceId } = this.#options
    return { groupId, memberId: this.#memberId, generationId: this.#epoch, groupInstanceId }
  }

  start(): void {
    this.#loop = this.#heartbeatLoop()
  }

  subscribe(topics: readonly string[]): void {
    this.#topics = topics
    this.#wakeup?.abort()
  }

  async leave(): Promise<void> {
    if (this.#hasLeft) return
    this.#hasLeft = true
    this.#wakeup?.abort()
    this.#leaving.abort()
    this.#engine.closeLane(this.#options.lane)
    await this.#loop
    await this.#reconciled
    try {
      await this.#assignee.revoked(this.#assignee.owned)
    } finally {
      await this.#sendLeave()
    }
  }

  async #sendLeave(): Promise<void> {
    if (!this.#mayBeMember) return
    const { groupId, groupInstanceId } = this.#options
    const identity = { ...this.identity, generationId: groupInstanceId === null ? LEAVE_EPOCH : STATIC_LEAVE_EPOCH }
    const sendRequest: SendToCoordinator = (type, request) =>
      this.#engine.call(type, request, groupCoordinator(groupId), { totalTimeoutMs: LEAVE_TIMEOUT_MS })
    // Best effort: on failure, the member is removed when its session expires.
    await this.#heartbeats.leave(identity, sendRequest).catch(() => {})
  }

  async #heartbeatLoop(): Promise<void> {
    const startedAt = this.#engine.world.clock.monotonic()
    let retries = 0
    try {
      while (!this.#hasLeft) {
        if (this.#failure !== null) throw this.#failure
        const errorCode = await this.#heartbeat()
        if (errorCode === ErrorCode.NONE) {
          retries = 0
          continue
        }
        this.isStable = false
        if (this.#hasLeft) return
        const to = groupCoordinator(this.#options.groupId)
        this.#heartbeats.reset()
        if (FENCED_ERRORS.has(errorCode)) {
          await this.#handleFenced()
          continue
        }
        // If a member crashes, its instance id stays in use until its session expires.
        const waited = this.#engine.world.clock.monotonic() - startedAt
        const isInstanceIdInUse =
          errorCode === ErrorCode.UNRELEASED_INSTANCE_ID && waited < UNRELEASED_INSTANCE_TIMEOUT_MS
        // A fenced coordinator is absent from the metadata.
        const retriable = errorInfo(errorCode).retriable || errorCode === ErrorCode.BROKER_NOT_AVAILABLE
        if (!retriable && !isInstanceIdInUse) throw this.#toError(errorCode)
        this.#engine.forget(to, errorCode)
        await this.#pause(backoffMs(retries++, RETRY_BACKOFF_MS, MAX_RETRY_BACKOFF_MS))
      }
    } catch (error) {
      this.#hasLeft = true
      await this.#reconciled
      await this.#assignee.lost(this.#assignee.owned, toError(error))
      await this.#sendLeave()
      this.#assignee.failed(toError(error))
    }
  }

  /** Sends a heartbeat, and waits until the next one is due. Returns the error code of the response. */
  async #heartbeat(): Promise<number> {
    const { groupId, lane } = this.#options
    const { owned } = this.#assignee
    const topics = this.#topics
    const { signal } = this.#leaving
    const sendRequest: SendToCoordinator = async (type, request) => {
      const response = await this.#engine.attempt(type, request, groupCoordinator(groupId), {
        lane,
        signal,
        errorOf: () => ErrorCode.NONE,
      })
      // Commits need the new epoch immediately, but the names of the assigned topics may need another request.
      const { errorCode, memberEpoch } = response as Pick<HeartbeatResult, 'errorCode' | 'memberEpoch'>
      if (errorCode === ErrorCode.NONE) this.#epoch = memberEpoch
      return response
    }
    let response: HeartbeatResult
    this.#errorMessage = null
    // Even without a response, the broker may have accepted this member.
    this.#mayBeMember = true
    try {
      response = await untilAborted(
        this.#heartbeats.send({ identity: this.identity, topics, owned }, sendRequest),
        signal,
      )
    } catch (error) {
      if (this.#hasLeft) return ErrorCode.NETWORK_EXCEPTION
      if (!(error instanceof KafkaError) || !error.retriable) throw error
      return error.errorCode
    }
    this.#errorMessage = response.errorMessage
    if (response.errorCode !== ErrorCode.NONE) return response.errorCode
    this.isStable = true
    if (response.target !== null) {
      this.#target = response.target
      if (!this.#isReconciling) this.#reconciled = this.#reconcile()
    }
    const changed = this.#topics !== topics || JSON.stringify(this.#assignee.owned) !== JSON.stringify(owned)
    if (!this.#hasLeft && !changed && this.#failure === null) await this.#pause(response.heartbeatIntervalMs)
    return ErrorCode.NONE
  }

  /** Revokes and adds partitions until the owned set matches the target assignment. Heartbeats continue meanwhile. */
  async #reconcile(): Promise<void> {
    this.#isReconciling = true
    try {
      while (!this.#hasLeft) {
        const { owned } = this.#assignee
        const targetKeys = new Set(this.#target.map(({ topic, partition }) => keyOf(topic, partition)))
        const ownedKeys = new Set(owned.map(({ topic, partition }) => keyOf(topic, partition)))
        const revoked = owned.filter(({ topic, partition }) => !targetKeys.has(keyOf(topic, partition)))
        const added = this.#target.filter(({ topic, partition }) => !ownedKeys.has(keyOf(topic, partition)))
        if (revoked.length > 0) await this.#assignee.revoked(revoked)
        else if (added.length > 0) await this.#assignee.assigned(added)
        else return
        // Send a heartbeat now, because the broker waits for the new list of partitions.
        this.#wakeup?.abort()
      }
    } catch (error) {
      this.#failure = toError(error)
      this.#wakeup?.abort()
    } finally {
      this.#isReconciling = false
    }
  }

  async #handleFenced(): Promise<void> {
    this.#target = []
    const { owned } = this.#assignee
    await this.#assignee.lost(owned)
    await this.#reconciled
    this.#epoch = 0
    this.#mayBeMember = false
  }

  #toError(errorCode: number): KafkaError {
    return brokerError(errorCode, this.#errorMessage, {
      request: `${this.#heartbeats.name} of group "${this.#options.groupId}"`,
    })
  }

  #pause(delayMs: number): Promise<void> {
    this.#wakeup = new AbortController()
    return sleep(this.#engine.world.clock, delayMs, this.#wakeup.signal)
  }
}

const LEAVE_EPOCH = -1
/** The epoch with which a static member leaves temporarily. */
const STATIC_LEAVE_EPOCH = -2
const RETRY_BACKOFF_MS = 100
const MAX_RETRY_BACKOFF_MS = 1000
const UNRELEASED_INSTANCE_TIMEOUT_MS = 90_000
const LEAVE_TIMEOUT_MS = 2000
/** After these errors, the broker has removed this member. It must rejoin. */
const FENCED_ERRORS: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH])
