import type { Clock, Timer } from '@ottla/base'
import type { AssignedPartition } from '../assigned-partition.ts'
import type { OffsetAndMetadata } from './group-offsets.ts'

interface RefresherHost {
  readonly clock: Clock
  readonly partitions: ReadonlyMap<string, AssignedPartition>
  /** True if the application may commit in transactions, which `exclude` does not see. */
  readonly mayUseTransactions: boolean
  committed(partitions: readonly AssignedPartition[]): Promise<(OffsetAndMetadata | null)[]>
  commit(offsets: readonly OffsetAndMetadata[]): Promise<void>
  onError(error: unknown): void
  onReleased(): void
}

const REFRESH_INTERVAL_MS = 10 * 60_000

/**
 * Commits the stored offsets of quiet partitions again. Unless a group uses the classic protocol, Apache Kafka counts
 * `offsets.retention.minutes` from the last commit, so it could expire them during a short restart.
 *
 * A refresh must not overwrite a newer commit, which may be part of a transaction. It therefore holds back the records
 * of its partitions, and skips a partition whose delivered records a transaction may still commit.
 */
export class OffsetRefresher {
  readonly #host: RefresherHost
  /** Each partition's `activity` at the previous check. */
  readonly #activity = new WeakMap<AssignedPartition, number>()
  #timer: Timer | null = null
  #refreshing: Promise<void> | null = null
  readonly #pendingCommits = new Set<Promise<void>>()

  constructor(host: RefresherHost) {
    this.#host = host
  }

  /** Idempotent. */
  start(): void {
    this.#timer ??= this.#host.clock.schedule(REFRESH_INTERVAL_MS, () => {
      this.#timer = null
      this.start()
      const all = [...this.#host.partitions.values()]
      void this.refresh(all.filter((partition) => partition.activity === (this.#activity.get(partition) ?? 0)))
      for (const partition of all) this.#activity.set(partition, partition.activity)
    })
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  /** Runs an ordinary commit, while no refresh is in progress. */
  async exclude(commit: () => Promise<void>): Promise<void> {
    while (this.#refreshing !== null) await this.#refreshing
    const pending = commit()
    this.#pendingCommits.add(pending)
    await pending.finally(() => this.#pendingCommits.delete(pending))
  }

  /** Never rejects. */
  async refresh(partitions: readonly AssignedPartition[]): Promise<void> {
    const quiet = partitions.filter(({ isInUse }) => !isInUse)
    if (quiet.length === 0 || this.#refreshing !== null) return
    await this.#whileHeld(quiet, () => this.#recommit(quiet)).catch((error: unknown) => this.#host.onError(error))
  }

  /**
   * Commits the start positions of new partitions, once `lookup` has resolved them, unless the group has an offset by
   * then. Call it before their first delivery.
   */
  initialize(partitions: readonly AssignedPartition[], lookup: Promise<unknown>): Promise<void> {
    // One partition without a leader must not leave the others without an offset.
    const lookedUp = lookup.catch(() => {})
    return this.#whileHeld(partitions, async () => {
      await lookedUp
      const stored = await this.#host.committed(partitions)
      const starts = partitions
        .filter(({ processed, removedAtVersion }, i) => stored[i] === null && processed >= 0 && removedAtVersion < 0)
        .map(({ topic, partition, processed }) => ({ topic, partition, offset: processed }))
      await this.#host.commit(starts)
      await lookup
    })
  }

  /** Holds back the records of `partitions` at once, and runs `work` while no other commit is in progress. */
  async #whileHeld(partitions: readonly AssignedPartition[], work: () => Promise<void>): Promise<void> {
    for (const partition of partitions) partition.hasActiveBatch = true
    while (this.#refreshing !== null) await this.#refreshing
    const result = Promise.allSettled(this.#pendingCommits).then(work)
    this.#refreshing = result.catch(() => {})
    await this.#refreshing
    this.#refreshing = null
    for (const partition of partitions) partition.hasActiveBatch = false
    this.#host.onReleased()
    await result
  }

  async #recommit(partitions: readonly AssignedPartition[]): Promise<void> {
    const stored = await this.#host.committed(partitions)
    const offsets = partitions.flatMap(({ delivered, removedAtVersion }, index) => {
      const commit = stored[index] ?? null
      if (commit === null || removedAtVersion >= 0) return []
      return this.#host.mayUseTransactions && commit.offset <= delivered.lastOffset ? [] : commit
    })
    await this.#host.commit(offsets)
  }
}
