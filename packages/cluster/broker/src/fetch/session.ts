/**
 * Incremental fetch sessions (KIP-227). A client lists its partitions once. Later requests contain only changes, and
 * responses only partitions with data, an error, or a new high watermark or log start.
 *
 * | session id, epoch in the request | meaning |
 * | --- | --- |
 * | any, -1 | close the session, and answer this request without a session |
 * | 0, 0 (or id, 0) | close the old session, open a new one with the partitions of this request |
 * | id, n | the n-th incremental request: change the session, then fetch all its partitions |
 */
import type { Metrics, Random, Uuid } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'

export const FINAL_EPOCH = -1
export const INITIAL_EPOCH = 0

const SHARDS = 8
const SHARD_IDS = Math.floor(0x7fffffff / SHARDS)

/** Sessions that are unused for this many ms may be evicted. */
const EVICTION_AFTER_MS = 120_000

/**
 * One partition in a fetch. In a session with topic ids, the name is the one that the topic had when the partition was
 * added.
 */
export interface FetchTarget {
  readonly topicId: Uuid
  /** null if the topic id is unknown. */
  readonly topic: string | null
  readonly partition: number
  readonly currentLeaderEpoch: number
  readonly fetchOffset: number
  readonly lastFetchedEpoch: number
  readonly logStartOffset: number
  readonly maxBytes: number
}

/** The parts of a partition's result that a session compares. */
export interface TargetOutcome {
  readonly errorCode: number
  readonly highWatermark: number
  readonly logStartOffset: number
  readonly hasRecords: boolean
  /** True if there is a diverging epoch or a preferred replica. These must be sent even if nothing else changed. */
  readonly hasNotice: boolean
}

interface CachedPartition {
  target: FetchTarget
  highWatermark: number
  logStartOffset: number
}

class FetchSession {
  readonly id: number
  readonly usesTopicIds: boolean
  /** True for sessions of followers. They are kept longer than those of consumers. */
  readonly privileged: boolean
  readonly principal: string
  /** In the order in which they are read. Partitions that had data move to the end. */
  readonly partitions = new Map<string, CachedPartition>()
  epoch = 1
  lastUsedMs: number
  readonly createdMs: number

  constructor(id: number, usesTopicIds: boolean, privileged: boolean, principal: string, now: number) {
    this.id = id
    this.usesTopicIds = usesTopicIds
    this.privileged = privileged
    this.principal = principal
    this.createdMs = now
    this.lastUsedMs = now
  }
}

export interface SessionRequest {
  readonly sessionId: number
  readonly sessionEpoch: number
  readonly usesTopicIds: boolean
  readonly isFollower: boolean
  readonly principal: string
  readonly targets: readonly FetchTarget[]
  readonly forgotten: readonly { readonly topicId: Uuid; readonly topic: string | null; readonly partition: number }[]
  /** Finds the name for partitions whose topic id was unknown when they were added. */
  readonly nameOf: (topicId: Uuid) => string | null
}

/** The partitions to read for a request, and the function that writes its response. */
export interface FetchContext {
  readonly targets: readonly FetchTarget[]
  /**
   * Call this once with the outcomes in the order of `targets`. Returns the session id and the outcomes for the
   * response. If another request has used the session in the meantime, the result is an error.
   */
  answer(outcomes: readonly TargetOutcome[], now: number): FetchAnswer
  /** Call this instead of `answer` if the client gets nothing now, because it is above its quota. */
  answerNothing(): FetchAnswer
}

export interface FetchAnswer {
  readonly errorCode: number
  readonly sessionId: number
  /** Indexes in `targets`. */
  readonly include: readonly number[]
}

/**
 * The maximum number of partitions in all sessions together. Each takes about half a kilobyte. Kafka limits only the
 * number of sessions, so each can grow without a limit. Above this limit, a client gets no session or its session ends.
 * Then it sends fetches with all partitions.
 */
export const MAX_CACHED_PARTITIONS = 500_000

export class FetchSessionCache {
  #cachedPartitions = 0
  readonly #sessions = new Map<number, FetchSession>()
  readonly #maxSessions: number
  readonly #random: Random
  readonly #evictions: { mark(count: number): void }

  constructor(maxSessions: number, random: Random, metrics: Metrics) {
    this.#maxSessions = maxSessions
    this.#random = random
    const id = (name: string): { group: string; type: string; name: string } => ({
      group: 'kafka.server',
      type: 'FetchSessionCache',
      name,
    })
    this.#evictions = metrics.meter(id('IncrementalFetchSessionEvictionsPerSec'))
    metrics.gauge(id('NumIncrementalFetchSessions'), () => this.#sessions.size)
    metrics.gauge(id('NumIncrementalFetchPartitionsCached'), () => this.#cachedPartitions)
  }

  /** The context of a request, or an error code for the whole response. */
  open(request: SessionRequest, now: number): FetchContext | { readonly errorCode: number } {
    if (!isInShards(request.sessionId)) return { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }
    if (request.sessionEpoch === FINAL_EPOCH || request.sessionEpoch === INITIAL_EPOCH) {
      if (request.sessionId !== 0) this.#removeOwned(request.sessionId, request.principal)
      return request.sessionEpoch === FINAL_EPOCH ? sessionless(request.targets) : this.#full(request)
    }
    const session = this.#sessions.get(request.sessionId)
    // If a client guesses the id of another user's session, answer as if it did not exist.
    if (session === undefined || session.principal !== request.principal) {
      return { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND }
    }
    if (session.epoch !== request.sessionEpoch) return { errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH }
    if (session.usesTopicIds !== request.usesTopicIds) return { errorCode: ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR }
    if (this.#cachedPartitions + request.targets.length > MAX_CACHED_PARTITIONS) {
      this.#remove(session)
      return { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND }
    }
    const before = session.partitions.size
    this.#update(session, request)
    this.#cachedPartitions += session.partitions.size - before
    if (session.partitions.size === 0) {
      this.#remove(session)
      return sessionless([])
    }
    session.epoch = nextEpoch(session.epoch)
    session.lastUsedMs = now
    return this.#incremental(session)
  }

  #update(session: FetchSession, request: SessionRequest): void {
    for (const target of request.targets) {
      const key = keyOf(session.usesTopicIds, target)
      const cached = session.partitions.get(key)
      if (cached === undefined) session.partitions.set(key, { target, highWatermark: -1, logStartOffset: -1 })
      else cached.target = target.topic === null ? { ...target, topic: cached.target.topic } : target
    }
    for (const gone of request.forgotten) session.partitions.delete(keyOf(session.usesTopicIds, gone))
    for (const cached of session.partitions.values()) {
      if (cached.target.topic !== null) continue
      const topic = request.nameOf(cached.target.topicId)
      if (topic !== null) cached.target = { ...cached.target, topic }
    }
  }

  #full(request: SessionRequest): FetchContext {
    return {
      targets: request.targets,
      answer: (outcomes, now) => ({
        errorCode: ErrorCode.NONE,
        sessionId: this.#maybeCreate(request, outcomes, now),
        include: outcomes.map((_, index) => index),
      }),
      answerNothing: () => NOTHING,
    }
  }

  #incremental(session: FetchSession): FetchContext {
    const entries = [...session.partitions]
    const expected = session.epoch
    const outdated = { errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH, sessionId: session.id, include: [] }
    return {
      targets: entries.map(([, cached]) => cached.target),
      answer: (outcomes) => {
        if (session.epoch !== expected) return outdated
        const include: number[] = []
        for (const [index, [key, cached]] of entries.entries()) {
          const outcome = outcomes[index]!
          const isNew = remember(cached, outcome)
          if (!isNew && !(session.privileged && startsTooEarly(cached.target, outcome))) continue
          include.push(index)
          // Move partitions with data to the end, so that with a byte limit all partitions get their turn.
          if (outcome.hasRecords && session.partitions.get(key) === cached) {
            session.partitions.delete(key)
            session.partitions.set(key, cached)
          }
        }
        return { errorCode: ErrorCode.NONE, sessionId: session.id, include }
      },
      answerNothing: () => (session.epoch === expected ? { ...NOTHING, sessionId: session.id } : outdated),
    }
  }

  /** Returns 0 if the cache is full. Then the client continues without a session. */
  #maybeCreate(request: SessionRequest, outcomes: readonly TargetOutcome[], now: number): number {
    if (this.#cachedPartitions + request.targets.length > MAX_CACHED_PARTITIONS) return 0
    if (this.#sessions.size >= this.#maxSessions && !this.#evictFor(request, now)) return 0
    const session = new FetchSession(this.#freshId(), request.usesTopicIds, request.isFollower, request.principal, now)
    for (const [index, target] of request.targets.entries()) {
      const cached: CachedPartition = { target, highWatermark: -1, logStartOffset: -1 }
      remember(cached, outcomes[index]!)
      session.partitions.set(keyOf(request.usesTopicIds, target), cached)
    }
    this.#sessions.set(session.id, session)
    this.#cachedPartitions += session.partitions.size
    return session.id
  }

  /**
   * Evicts the session that was idle for the longest time, or a less valuable one than the new session. Returns false
   * if there is none.
   */
  #evictFor(request: SessionRequest, now: number): boolean {
    const sessions = [...this.#sessions.values()]
    const idle = sessions
      .filter(({ lastUsedMs }) => now - lastUsedMs > EVICTION_AFTER_MS)
      .sort((a, b) => a.lastUsedMs - b.lastUsedMs)
    const victim = idle[0] ?? sessions.filter((session) => isEvictable(session, request, now)).sort(byWorth)[0]
    if (victim === undefined) return false
    const newcomer = { privileged: request.isFollower, partitions: { size: request.targets.length } }
    if (idle.length === 0 && byWorth(victim, newcomer) >= 0) return false
    this.#remove(victim)
    this.#evictions.mark(1)
    return true
  }

  #freshId(): number {
    for (;;) {
      const id = 1 + this.#random.below(0x7ffffffe)
      if (!this.#sessions.has(id)) return id
    }
  }

  #removeOwned(id: number, principal: string): void {
    const session = this.#sessions.get(id)
    if (session?.principal === principal) this.#remove(session)
  }

  #remove(session: FetchSession): void {
    this.#sessions.delete(session.id)
    this.#cachedPartitions -= session.partitions.size
  }
}

/**
 * Kafka divides sessions into eight groups by ranges of ids, and fails for an id outside of them. A fetch without
 * partitions and without a session is answered before that.
 */
function isInShards(id: number): boolean {
  return id > -SHARD_IDS && id < SHARDS * SHARD_IDS
}

/** A new session cannot be replaced by a session of the same kind. But followers can always replace consumers. */
function isEvictable(session: FetchSession, { isFollower }: SessionRequest, now: number): boolean {
  if (isFollower && !session.privileged) return true
  return now - session.createdMs > EVICTION_AFTER_MS
}

interface Worth {
  readonly privileged: boolean
  readonly partitions: { readonly size: number }
}

/** Followers' sessions are more valuable than consumers', and large ones more than small ones. */
function byWorth(a: Worth, b: Worth): number {
  return Number(a.privileged) - Number(b.privileged) || a.partitions.size - b.partitions.size
}

const NOTHING: FetchAnswer = { errorCode: ErrorCode.NONE, sessionId: 0, include: [] }

function sessionless(targets: readonly FetchTarget[]): FetchContext {
  return {
    targets,
    answer: (outcomes) => ({ errorCode: ErrorCode.NONE, sessionId: 0, include: outcomes.map((_, index) => index) }),
    answerNothing: () => NOTHING,
  }
}

/**
 * A follower drops a response if the leader epoch changes meanwhile. It must still learn the log start, because it
 * cannot join the ISR before.
 */
function startsTooEarly({ logStartOffset }: FetchTarget, outcome: TargetOutcome): boolean {
  return logStartOffset >= 0 && logStartOffset < outcome.logStartOffset
}

/** Records the values that the client will know after this response. Returns false if it already knows them. */
function remember(cached: CachedPartition, outcome: TargetOutcome): boolean {
  let tell = outcome.hasRecords || outcome.hasNotice
  if (cached.highWatermark !== outcome.highWatermark) {
    tell = true
    cached.highWatermark = outcome.highWatermark
  }
  if (cached.logStartOffset !== outcome.logStartOffset) {
    tell = true
    cached.logStartOffset = outcome.logStartOffset
  }
  if (outcome.errorCode !== ErrorCode.NONE) {
    // An error is repeated in every response until it is gone. After that the high watermark is sent again.
    cached.highWatermark = -1
    tell = true
  }
  // A follower that must truncate ignores the rest of this answer. So it gets the high watermark and the log start
  // again.
  if (outcome.hasNotice) cached.highWatermark = -1
  return tell
}

function keyOf(byId: boolean, target: { topicId: Uuid; topic: string | null; partition: number }): string {
  return `${byId ? target.topicId : target.topic}/${target.partition}`
}

/** The epoch after 2^31-1 is 1, because 0 and -1 have special meanings. */
export function nextEpoch(epoch: number): number {
  return epoch === 0x7fffffff ? 1 : epoch + 1
}
