/**
 * The partitions of one Fetch request: which of them to read, and which results belong in the response. A request reads
 * once when it arrives, and again after each wake-up. Every read covers only the pending partitions (see `Watchlist`).
 */
import type { PartitionLog } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'
import type { Partition } from '../replication/partition.ts'
import type { FetchTarget, PartitionOutcome } from './read.ts'
import type { Parked, Waiter, Waiters } from './waiters.ts'
import { Watchlist, type WatchlistEntry } from './watchlist.ts'

/** Consumers watch a partition. Followers watch its log, which also signals records above the high watermark. */
export type FetchKey = Partition | PartitionLog

export interface FetchedPartition {
  readonly target: FetchTarget
  readonly outcome: PartitionOutcome
}

export interface FetchResult {
  readonly errorCode: number
  readonly sessionId: number
  readonly partitions: readonly FetchedPartition[]
}

/** Indexes and outcomes refer to the targets of the latest `beginRead`. */
export interface FetchContext {
  /** The number of partitions, including idle ones. */
  readonly size: number
  /** Returns the partitions that need reading. */
  beginRead(): readonly FetchTarget[]
  /** Call this before reading a partition. */
  watch(index: number, key: FetchKey): void
  /**
   * The client has all records of this partition. Unless the outcome has other news, the partition is skipped until it
   * changes. Then `onIdleEnd` gets the monotonic time of the session's latest request.
   */
  caughtUp(index: number, outcome: PartitionOutcome, onIdleEnd?: (lastFetchMs: number) => void): void
  park(delayMs: number, waiter: Waiter): Parked
  /** Selects the partitions of the response. Fails if another request has used the session in the meantime. */
  complete(outcomes: readonly PartitionOutcome[], now: number): FetchResult
  /** Replaces `complete` for a client above its quota. Its next request finds the same news. */
  throttle(): FetchResult
  /** Call this when the request ends, with or without a response. */
  close(): void
}

interface RequestedPartition {
  readonly target: FetchTarget
  /** Null until the partition is idle, or the response is built. */
  outcome: PartitionOutcome | null
}

/** Returns the id of the new session, or 0 for none. */
type CreateSession = (partitions: readonly FetchedPartition[], now: number) => number

/** A request that lists all its partitions, and gets all of them in the response. */
export class FullFetchContext implements FetchContext {
  readonly #partitions: readonly RequestedPartition[]
  readonly #watchlist: Watchlist<FetchKey, RequestedPartition>
  readonly #createSession: CreateSession
  #reading: readonly WatchlistEntry<FetchKey, RequestedPartition>[] = []

  constructor(targets: readonly FetchTarget[], waiters: Waiters<FetchKey>, createSession: CreateSession = () => 0) {
    this.#partitions = targets.map((target) => ({ target, outcome: null }))
    this.#watchlist = new Watchlist(waiters)
    this.#createSession = createSession
    for (const partition of this.#partitions) this.#watchlist.add(partition)
  }

  get size(): number {
    return this.#watchlist.size
  }

  beginRead(): readonly FetchTarget[] {
    this.#reading = this.#watchlist.beginRead()
    return this.#reading.map(({ value }) => value.target)
  }

  watch(index: number, key: FetchKey): void {
    // A read from files continues after the client has disconnected.
    if (this.size > 0) this.#watchlist.watch(this.#reading[index]!, key)
  }

  caughtUp(index: number, outcome: PartitionOutcome): void {
    const entry = this.#reading[index]!
    entry.value.outcome = outcome
    this.#watchlist.markIdle(entry)
  }

  park(delayMs: number, waiter: Waiter): Parked {
    return this.#watchlist.park(delayMs, waiter)
  }

  complete(outcomes: readonly PartitionOutcome[], now: number): FetchResult {
    for (let index = 0; index < outcomes.length; index++) this.#reading[index]!.value.outcome = outcomes[index]!
    // Every partition was either idle or part of this read, so each has an outcome.
    const partitions = this.#partitions as readonly FetchedPartition[]
    return { errorCode: ErrorCode.NONE, sessionId: this.#createSession(partitions, now), partitions }
  }

  throttle(): FetchResult {
    return { errorCode: ErrorCode.NONE, sessionId: 0, partitions: [] }
  }

  close(): void {
    this.#watchlist.clear()
  }
}
