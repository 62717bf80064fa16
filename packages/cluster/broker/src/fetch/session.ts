/**
 * Incremental fetch sessions (KIP-227). A client lists its partitions once. Later requests contain only changes, and
 * responses only partitions with data, an error, or a new high watermark or log start.
 *
 * | session id, epoch in the request | meaning |
 * | --- | --- |
 * | any, -1 | close the session, and serve this request without a session |
 * | 0, 0 (or id, 0) | close the old session, open a new one with the partitions of this request |
 * | id, n | the n-th incremental request: change the session, then read its partitions that may have changed |
 */
import type { Metrics, Random, Uuid } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import {
  type FetchContext,
  type FetchedPartition,
  type FetchKey,
  type FetchResult,
  FullFetchContext,
} from './context.ts'
import type { DelayedOperation, ParkedOperation, Purgatory } from './purgatory.ts'
import type { FetchTarget, PartitionOutcome } from './read.ts'
import { TopicPartitionMap } from './topic-partition-map.ts'
import { Watchlist, type WatchlistEntry } from './watchlist.ts'

export const FINAL_EPOCH = -1
export const INITIAL_EPOCH = 0

const SHARD_COUNT = 8
const IDS_PER_SHARD = Math.floor(0x7fffffff / SHARD_COUNT)

/** Sessions that are unused for this many ms may be evicted. */
const EVICTION_AFTER_MS = 120_000
/** The default of `connections.max.idle.ms`. A client that returns later starts a new session. */
const ABANDONED_AFTER_MS = 600_000

/** A partition's fetch parameters, and the offsets last sent to the client. */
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
  readonly partitions = new TopicPartitionMap<WatchlistEntry<FetchKey, CachedPartition>>()
  readonly watchlist: Watchlist<FetchKey, CachedPartition>
  epoch = 1
  lastUsedMs: number
  readonly createdMs: number

  constructor(id: number, request: SessionRequest, purgatory: Purgatory<FetchKey>, now: number) {
    this.id = id
    this.usesTopicIds = request.usesTopicIds
    this.privileged = request.isFollower
    this.principal = request.principal
    this.watchlist = new Watchlist(purgatory)
    this.createdMs = now
    this.lastUsedMs = now
  }

  /** Adds or updates a partition. The next read includes it. */
  set(target: FetchTarget): CachedPartition {
    const topic = this.#topicKey(target)
    let entry = this.partitions.get(topic, target.partition)
    if (entry === undefined) {
      entry = this.watchlist.add({ target, highWatermark: -1, logStartOffset: -1 })
      this.partitions.set(topic, target.partition, entry)
    } else {
      // A follower drops a response if the leader epoch changes meanwhile, so it may lack the last high watermark.
      const isNewEpoch = target.currentLeaderEpoch !== entry.value.target.currentLeaderEpoch
      if (this.privileged && isNewEpoch) entry.value.highWatermark = -1
      entry.value.target = target.topic === null ? { ...target, topic: entry.value.target.topic } : target
      this.watchlist.markPending(entry)
    }
    return entry.value
  }

  update({ targets, forgotten, assumptions }: SessionRequest): void {
    for (const target of targets) this.set(target)
    for (const removed of forgotten) {
      const entry = this.partitions.delete(this.#topicKey(removed), removed.partition)
      if (entry !== undefined) this.watchlist.delete(entry)
    }
    this.watchlist.assume(assumptions)
  }

  #topicKey({ topicId, topic }: Pick<FetchTarget, 'topicId' | 'topic'>): string {
    return this.usesTopicIds ? topicId : topic!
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
  /** Every request reads all partitions that have an error, so a session may be no larger than a full request. */
  readonly maxPartitions: number
  /** See `Watchlist.assume`. */
  readonly assumptions: readonly unknown[]
  /** Finds the name for partitions whose topic id was unknown when they were added. */
  readonly nameOf: (topicId: Uuid) => string | null
}

/** A request in an existing session. Its response contains only the partitions that changed. */
class IncrementalFetchContext implements FetchContext {
  readonly #session: FetchSession
  readonly #epoch: number
  readonly #nameOf: SessionRequest['nameOf']
  #reading: readonly WatchlistEntry<FetchKey, CachedPartition>[] = []

  constructor(session: FetchSession, { nameOf }: SessionRequest) {
    this.#session = session
    this.#epoch = session.epoch
    this.#nameOf = nameOf
  }

  get size(): number {
    return this.#ownsSession() ? this.#session.watchlist.size : 0
  }

  beginRead(): readonly FetchTarget[] {
    this.#reading = this.#ownsSession() ? this.#session.watchlist.beginRead() : []
    return this.#reading.map(({ value: cached }) => {
      const { target } = cached
      if (target.topic === null) cached.target = { ...target, topic: this.#nameOf(target.topicId) }
      return cached.target
    })
  }

  watch(index: number, key: FetchKey): void {
    if (this.#ownsSession()) this.#session.watchlist.watch(this.#reading[index]!, key)
  }

  caughtUp(index: number, outcome: PartitionOutcome, onIdleEnd?: (lastFetchMs: number) => void): void {
    const session = this.#session
    const entry = this.#reading[index]!
    if (!this.#ownsSession() || this.#mustRespond(entry.value, outcome)) return
    session.watchlist.markIdle(entry, onIdleEnd === undefined ? null : () => onIdleEnd(session.lastUsedMs))
  }

  park(delayMs: number, waiter: DelayedOperation): ParkedOperation {
    return this.#session.watchlist.park(delayMs, waiter)
  }

  complete(outcomes: readonly PartitionOutcome[]): FetchResult {
    const { id: sessionId, epoch, watchlist } = this.#session
    const partitions: FetchedPartition[] = []
    if (epoch !== this.#epoch) return { errorCode: ErrorCode.INVALID_FETCH_SESSION_EPOCH, sessionId, partitions }
    for (let index = 0; index < outcomes.length; index++) {
      const entry = this.#reading[index]!
      const outcome = outcomes[index]!
      if (!this.#mustRespond(entry.value, outcome)) continue
      updateCachedOffsets(entry.value, outcome)
      partitions.push({ target: entry.value.target, outcome })
      if (outcome.hasRecords) watchlist.moveToEnd(entry)
    }
    return { errorCode: ErrorCode.NONE, sessionId, partitions }
  }

  throttle(): FetchResult {
    return this.complete([])
  }

  /** False once a newer request has arrived, or the session was evicted or closed. */
  #ownsSession(): boolean {
    return this.#session.epoch === this.#epoch && this.#session.watchlist.size > 0
  }

  /** An error is repeated in every response while it persists. */
  #mustRespond(cached: CachedPartition, outcome: PartitionOutcome): boolean {
    if (outcome.hasRecords || outcome.hasNotice || outcome.errorCode !== ErrorCode.NONE) return true
    if (cached.highWatermark !== outcome.highWatermark || cached.logStartOffset !== outcome.logStartOffset) return true
    return this.#session.privileged && hasStaleLogStart(cached.target, outcome)
  }
}

/**
 * The limit across all sessions, at under 1 KB per partition. Kafka limits only the number of sessions. Beyond this
 * limit, a client loses its session and falls back to full fetches.
 */
export const MAX_CACHED_PARTITIONS = 500_000

export class FetchSessionCache {
  #cachedPartitions = 0
  readonly #sessions = new Map<number, FetchSession>()
  readonly #maxSessions: number
  readonly #purgatory: Purgatory<FetchKey>
  readonly #random: Random
  readonly #evictions: { mark(count: number): void }

  constructor(maxSessions: number, purgatory: Purgatory<FetchKey>, random: Random, metrics: Metrics) {
    this.#maxSessions = maxSessions
    this.#purgatory = purgatory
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
      if (request.sessionEpoch === FINAL_EPOCH) return new FullFetchContext(request.targets, this.#purgatory)
      return new FullFetchContext(request.targets, this.#purgatory, (partitions, completedMs) =>
        this.#maybeCreate(request, partitions, completedMs),
      )
    }
    const session = this.#sessions.get(request.sessionId)
    // If a client guesses the id of another user's session, respond as if it did not exist.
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
    session.update(request)
    this.#cachedPartitions += session.partitions.size - before
    if (session.partitions.size > request.maxPartitions) {
      this.#remove(session)
      return { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND }
    }
    if (session.partitions.size === 0) {
      this.#remove(session)
      return new FullFetchContext([], this.#purgatory)
    }
    session.epoch = nextEpoch(session.epoch)
    session.lastUsedMs = now
    return new IncrementalFetchContext(session, request)
  }

  /** Returns 0 if the cache is full. Then the client continues without a session. */
  #maybeCreate(request: SessionRequest, partitions: readonly FetchedPartition[], now: number): number {
    this.#removeAbandoned(now)
    if (this.#cachedPartitions + request.targets.length > MAX_CACHED_PARTITIONS) return 0
    if (this.#sessions.size >= this.#maxSessions && !this.#evictFor(request, now)) return 0
    const session = new FetchSession(this.#newSessionId(), request, this.#purgatory, now)
    for (const { target, outcome } of partitions) updateCachedOffsets(session.set(target), outcome)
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
    const victim =
      idle[0] ?? sessions.filter((session) => isEvictable(session, request, now)).sort(compareEvictionKeys)[0]
    if (victim === undefined) return false
    const newcomer = { privileged: request.isFollower, partitions: { size: request.targets.length } }
    if (idle.length === 0 && compareEvictionKeys(victim, newcomer) >= 0) return false
    this.#remove(victim)
    this.#evictions.mark(1)
    return true
  }

  /** Many clients leave without closing their sessions, which would hold memory and watch partitions until evicted. */
  #removeAbandoned(now: number): void {
    for (const session of this.#sessions.values()) {
      if (now - session.lastUsedMs > ABANDONED_AFTER_MS) this.#remove(session)
    }
  }

  #newSessionId(): number {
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
    session.watchlist.clear()
  }
}

/**
 * Kafka splits its session cache into eight shards by id range, and fails for other ids. An empty sessionless fetch
 * returns before that check.
 */
function isInShards(id: number): boolean {
  return id > -IDS_PER_SHARD && id < SHARD_COUNT * IDS_PER_SHARD
}

/** A recently created session can be evicted only if it belongs to a consumer and a follower needs the slot. */
function isEvictable(session: FetchSession, { isFollower }: SessionRequest, now: number): boolean {
  if (isFollower && !session.privileged) return true
  return now - session.createdMs > EVICTION_AFTER_MS
}

interface EvictionKey {
  readonly privileged: boolean
  readonly partitions: { readonly size: number }
}

/** Followers' sessions are more valuable than consumers', and large ones more than small ones. */
function compareEvictionKeys(a: EvictionKey, b: EvictionKey): number {
  return Number(a.privileged) - Number(b.privileged) || a.partitions.size - b.partitions.size
}

/**
 * A follower drops a response if the leader epoch changes meanwhile. It must still learn the log start, because it
 * cannot join the ISR before.
 */
function hasStaleLogStart({ logStartOffset }: FetchTarget, outcome: PartitionOutcome): boolean {
  return logStartOffset >= 0 && logStartOffset < outcome.logStartOffset
}

/** Records the offsets that the client will know after this response. */
function updateCachedOffsets(cached: CachedPartition, outcome: PartitionOutcome): void {
  // Clients ignore the offsets that come with an error or a notice, so the next response repeats them.
  const isIgnored = outcome.errorCode !== ErrorCode.NONE || outcome.hasNotice
  cached.highWatermark = isIgnored ? -1 : outcome.highWatermark
  cached.logStartOffset = outcome.logStartOffset
}

/** The epoch after 2^31-1 is 1, because 0 and -1 have special meanings. */
export function nextEpoch(epoch: number): number {
  return epoch === 0x7fffffff ? 1 : epoch + 1
}
