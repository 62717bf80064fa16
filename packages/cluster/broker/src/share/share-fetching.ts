/** Reads the partitions of a member's session and gives it records. `FetchWait` decides when. */
import { ErrorCode, type ShareFetchRequest } from '@ottla/protocol'
import { type FetchLimits, type FetchRead, isAbsent, lookAt } from '../fetch/read.ts'
import type { FetchTarget } from '../fetch/session.ts'
import type { FetchWork } from '../fetch/wait.ts'
import type { Parked, Waiter } from '../fetch/waiters.ts'
import type { Call } from '../handler.ts'
import type { Partition } from '../replication/partition.ts'
import type { FindPartition } from './member-request.ts'
import { batchesOf, bytesBetween } from './read-batches.ts'
import type { SharePartition } from './share-partition.ts'
import type { StateBatch } from './share-partition-state.ts'
import type { SessionPartition } from './share-sessions.ts'

/** Values of `ShareAcquireMode`. The other one is 0: whole batches. */
const RECORD_LIMIT = 1
/** The maximum time in ms that a fetch waits. */
export const MAX_WAIT_MS = 300_000

/** What a member gets from one partition. */
export interface SharedRecords extends SessionPartition {
  readonly errorCode: number
  readonly records: readonly Buffer[]
  readonly acquired: readonly StateBatch[]
}

interface SharedTarget extends FetchTarget {
  readonly shared: SharePartition
}

export class ShareFetching implements FetchWork<readonly SharedRecords[]> {
  readonly #request: ShareFetchRequest
  readonly #call: Call
  readonly #partitions: readonly SessionPartition[]
  readonly #find: FindPartition
  readonly #limits: FetchLimits
  readonly #beganMs: number
  #targets: readonly SharedTarget[] = []
  #failed: readonly SharedRecords[] = []
  /** The partitions whose changes can end the wait. */
  #watched: readonly (Partition | SharePartition)[] = []
  #given: { readonly look: FetchRead; readonly results: readonly SharedRecords[] } | null = null

  constructor(request: ShareFetchRequest, call: Call, partitions: readonly SessionPartition[], find: FindPartition) {
    this.#request = request
    this.#call = call
    this.#find = find
    // Each fetch begins with another partition, so that all partitions get their turn if there are more records than
    // `maxRecords`.
    const first = partitions.length === 0 ? 0 : request.shareSessionEpoch % partitions.length
    this.#partitions = [...partitions.slice(first), ...partitions.slice(0, first)]
    this.#beganMs = call.clock.monotonic()
    const { config, shares } = call.broker
    this.#limits = {
      maxBytes: Math.min(request.maxBytes, config.number('fetch.max.bytes')),
      memory: call.broker.fetchMemory.of(call),
      readCommitted: shares.partitions.settingsOf(request.groupId!).readCommitted,
      toLogEnd: false,
      fromFollowers: false,
      isHeldBack: () => false,
      preferredReplica: () => null,
    }
  }

  look(): FetchRead | Promise<FetchRead> {
    this.#prepare()
    const targets = this.#targets
    return lookAt(targets, this.#limits, (target) => (target as SharedTarget).shared.partition)
  }

  isEnough(look: FetchRead): boolean {
    const { maxWaitMs, maxRecords } = this.#request
    if (look.urgent || maxWaitMs <= 0 || maxRecords <= 0) return true
    const isAlone = this.#failed.length === this.#partitions.length
    if (isAlone || this.#failed.some(({ errorCode }) => !isAbsent(errorCode))) return true
    if (look.bytes < Math.min(this.#request.minBytes, this.#limits.maxBytes)) return false
    if (this.#give(look).some(({ acquired }) => acquired.length > 0)) return true
    // The group must not see any of these records. There may be more behind them, so look again as soon as this fetch
    // is parked.
    if (look.bytes > 0) void Promise.resolve().then(() => this.#wake())
    return false
  }

  answer(look: FetchRead): readonly SharedRecords[] {
    this.#call.onSent(() => look.release())
    return [...this.#failed, ...this.#give(look)]
  }

  park(_partitions: readonly Partition[], waiter: Waiter): Parked {
    const { broker, clock } = this.#call
    const waited = clock.monotonic() - this.#beganMs
    const delayMs = Math.max(0, Math.min(this.#request.maxWaitMs, MAX_WAIT_MS) - waited)
    return broker.shares.waiters.park(this.#watched, delayMs, waiter)
  }

  #wake(): void {
    for (const one of this.#watched) this.#call.broker.shares.waiters.wake(one)
  }

  /** Finds the partitions that have records for the member. */
  #prepare(): void {
    const { partitions } = this.#call.broker.shares
    const failed: SharedRecords[] = []
    const watched: (Partition | SharePartition)[] = []
    const ready: { readonly shared: SharePartition; readonly fetchOffset: number }[] = []
    for (const one of this.#partitions) {
      const found = this.#find(one)
      const shared = typeof found === 'number' ? null : partitions.open(this.#request.groupId!, found)
      const errorCode = typeof found === 'number' ? found : shared!.errorCode
      if (shared === null || errorCode !== ErrorCode.NONE) {
        failed.push({ ...one, errorCode, records: [], acquired: [] })
        if (shared !== null) partitions.forget(shared)
        continue
      }
      watched.push(shared.partition, shared)
      const fetchOffset = shared.nextFetchOffset()
      if (fetchOffset !== null) ready.push({ shared, fetchOffset })
    }
    const maxBytes = Math.max(1, Math.floor(this.#limits.maxBytes / Math.max(1, ready.length)))
    this.#failed = failed
    this.#watched = watched
    this.#targets = ready.map(({ shared, fetchOffset }) => ({
      shared,
      topicId: shared.partition.topicId,
      topic: shared.partition.topic,
      partition: shared.partition.index,
      currentLeaderEpoch: -1,
      fetchOffset,
      lastFetchedEpoch: -1,
      logStartOffset: -1,
      maxBytes,
    }))
  }

  /** Gives the records to the member. A second call for the same look returns the same records. */
  #give(look: FetchRead): readonly SharedRecords[] {
    if (this.#given?.look === look) return this.#given.results
    const { memberId, maxRecords, batchSize, shareAcquireMode } = this.#request
    let left = maxRecords
    const results = look.outcomes.map((outcome, index): SharedRecords => {
      const { shared, fetchOffset, topicId, partition } = this.#targets[index]!
      const { errorCode, records, abortedTransactions } = outcome
      const result = { topicId, partition, errorCode, records: [], acquired: [] }
      if (records === null || left <= 0) return result
      const batches = batchesOf(records.chunks, abortedTransactions ?? [])
      const isExact = shareAcquireMode === RECORD_LIMIT
      const acquired = shared.acquire({
        memberId: memberId!,
        fetchOffset,
        batches,
        maxRecords: left,
        batchSize,
        isExact,
      })
      if (acquired.length === 0) return result
      for (const { first, last } of acquired) left -= last - first + 1
      return { ...result, records: bytesBetween(batches, acquired[0]!.first, acquired.at(-1)!.last), acquired }
    })
    this.#given = { look, results }
    return results
  }
}
