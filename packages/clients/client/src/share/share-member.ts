import { randomUuid, settledWithin, sleep, type Uuid, untilAborted } from '@ottla/base'
import { ErrorCode, ShareGroupHeartbeatRequestType } from '@ottla/protocol'
import { groupCoordinator } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'

export type ShareAssignment = readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[]

/** A member of a share group (KIP-932). It sends heartbeats, and their responses contain the partitions to read. */
export class ShareMember {
  readonly memberId: Uuid
  /** True if the last heartbeat succeeded. */
  isStable = false
  readonly #engine: Engine
  readonly #groupId: string
  #topics: readonly string[]
  /** The subscription that the coordinator is known to have. */
  #confirmedTopics: readonly string[] | null = null
  readonly #onAssigned: (assignment: ShareAssignment) => void
  #epoch = 0
  #hasLeft = false
  /** Ends the wait for a heartbeat, which uses shared connections. */
  readonly #leaving = new AbortController()
  #running: Promise<void> | null = null
  #wakeup: AbortController | null = null

  constructor(
    engine: Engine,
    groupId: string,
    topics: readonly string[],
    onAssigned: (assignment: ShareAssignment) => void,
  ) {
    this.#engine = engine
    this.#groupId = groupId
    this.#topics = topics
    this.#onAssigned = onAssigned
    this.memberId = randomUuid(engine.world.random)
  }

  /** Sends the new topics without waiting for the heartbeat interval. */
  subscribe(topics: readonly string[]): void {
    this.#topics = topics
    this.#wakeup?.abort()
  }

  /** Resolves after `leave`. Throws non-retriable errors. */
  run(): Promise<void> {
    this.#running = this.#run()
    return this.#running
  }

  async #run(): Promise<void> {
    const to = groupCoordinator(this.#groupId)
    while (!this.#hasLeft) {
      const topics = this.#topics
      // The coordinator admits no new member without topics.
      if (this.#epoch === 0 && topics.length === 0) {
        await this.#pause(IDLE_MS)
        continue
      }
      let errorCode: number
      try {
        const { signal } = this.#leaving
        const request = this.#request(this.#epoch, topics === this.#confirmedTopics ? null : [...topics])
        const heartbeat = this.#engine.attempt(ShareGroupHeartbeatRequestType, request, to, { signal })
        const response = await untilAborted(heartbeat, signal)
        this.#epoch = response.memberEpoch
        this.isStable = true
        this.#confirmedTopics = topics
        const { topicPartitions } = response.assignment ?? { topicPartitions: null }
        if (topicPartitions !== null) this.#onAssigned(topicPartitions)
        if (topics === this.#topics) await this.#pause(response.heartbeatIntervalMs)
        continue
      } catch (error) {
        this.isStable = false
        this.#confirmedTopics = null
        if (this.#leaving.signal.aborted) return
        if (!(error instanceof KafkaError)) throw error
        errorCode = error.errorCode
        if (!error.retriable && !FENCED_ERRORS.has(errorCode)) throw error
      }
      if (FENCED_ERRORS.has(errorCode)) {
        this.#epoch = 0
        continue
      }
      this.#engine.forget(to, errorCode)
      await this.#pause(RETRY_BACKOFF_MS)
    }
  }

  async leave(): Promise<void> {
    this.#hasLeft = true
    this.#wakeup?.abort()
    // Wait for a first heartbeat in flight, which may still add this member. `run` reports its errors.
    if (this.#epoch === 0 && this.#running !== null) {
      await settledWithin(this.#engine.world.clock, LEAVE_TIMEOUT_MS, this.#running)
    }
    this.#leaving.abort()
    if (this.#epoch === 0) return
    // Best effort: on failure, the member is removed when its session expires.
    await this.#engine
      .call(ShareGroupHeartbeatRequestType, this.#request(-1, null), groupCoordinator(this.#groupId), {
        totalTimeoutMs: LEAVE_TIMEOUT_MS,
      })
      .catch(() => {})
  }

  #request(memberEpoch: number, topics: string[] | null): ReturnType<typeof ShareGroupHeartbeatRequestType.create> {
    const { memberId } = this
    return ShareGroupHeartbeatRequestType.create({
      groupId: this.#groupId,
      memberId,
      memberEpoch,
      subscribedTopicNames: topics,
    })
  }

  #pause(delayMs: number): Promise<void> {
    if (this.#hasLeft) return Promise.resolve()
    this.#wakeup = new AbortController()
    return sleep(this.#engine.world.clock, delayMs, this.#wakeup.signal)
  }
}

const LEAVE_TIMEOUT_MS = 2000
const RETRY_BACKOFF_MS = 200
/** Arbitrary, because `subscribe` and `leave` end the wait. */
const IDLE_MS = 60_000
const FENCED_ERRORS: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_MEMBER_ID, ErrorCode.FENCED_MEMBER_EPOCH])
