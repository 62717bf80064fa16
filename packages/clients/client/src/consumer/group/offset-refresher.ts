import type { Clock, Timer } from '@ottla/base'
import type { AssignedPartition } from '../assigned-partition.ts'
import { COMMIT_TIMEOUT_MS, type CommitQueue, processedOffsetOf, type SendOffsets } from './commit-queue.ts'
import type { OffsetAndMetadata } from './group-offsets.ts'

interface RefresherHost {
  readonly clock: Clock
  readonly partitions: ReadonlyMap<string, AssignedPartition>
  readonly commits: CommitQueue
  /** True if processed records may belong to a transaction that is still open. */
  readonly mayUseTransactions: boolean
  committed(partitions: readonly AssignedPartition[], timeoutMs: number): Promise<(OffsetAndMetadata | null)[]>
  onError(error: unknown): void
  onReleased(): void
}

const REFRESH_INTERVAL_MS = 10 * 60_000
const REFRESH_TIMEOUT_MS = 2000

/**
 * Commits the stored offsets of quiet partitions again. Unless a group uses the classic protocol, Apache Kafka counts
 * `offsets.retention.minutes` from the last commit, so it could expire them during a short restart.
 *
 * A refresh must not overwrite a newer commit. The queue ensures that, except for a transaction that names the group
 * without `groupMetadata`. A refresh therefore holds back the records of its partitions, and skips a partition whose
 * delivered records a transaction may still commit.
 */
export class OffsetRefresher {
  readonly #host: RefresherHost
  /** Each partition's `activity` at the previous check. */
  readonly #activity = new WeakMap<AssignedPartition, number>()
  #timer: Timer | null = null

  constructor(host: RefresherHost) {
    this.#host = host
  }

  /** Idempotent. */
  start(): void {
    this.#timer ??= this.#host.clock.schedule(REFRESH_INTERVAL_MS, () => {
      this.#timer = null
      this.start()
      const all = [...this.#host.partitions.values()]
      void this.refresh(all.filter((partition) => partition.progress.activity === (this.#activity.get(partition) ?? 0)))
      for (const partition of all) this.#activity.set(partition, partition.progress.activity)
    })
  }

  stop(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  /** Never rejects. */
  async refresh(partitions: readonly AssignedPartition[]): Promise<void> {
    const quiet = partitions.filter(({ progress }) => !progress.isInUse)
    if (quiet.length === 0) return
    const { commits, mayUseTransactions } = this.#host
    const recommit = async (send: SendOffsets): Promise<void> => {
      const stored = await this.#host.committed(quiet, REFRESH_TIMEOUT_MS)
      const offsets = quiet.flatMap(({ progress }, index) => {
        const commit = stored[index] ?? null
        if (commit === null || progress.isRevoked) return []
        return mayUseTransactions && commit.offset <= progress.latestBatch.lastOffset ? [] : commit
      })
      await send(offsets)
    }
    await this.#whileHeld(quiet, () =>
      commits.inTurn(recommit, { timeoutMs: REFRESH_TIMEOUT_MS, isRefresh: true }),
    ).catch((error: unknown) => this.#host.onError(error))
  }

  /**
   * Commits the start positions of new partitions, once `lookup` has resolved them, unless the group has an offset by
   * then. Call it before their first delivery.
   */
  initialize(partitions: readonly AssignedPartition[], lookup: Promise<unknown>): Promise<void> {
    const commitStarts = async (send: SendOffsets): Promise<void> => {
      const stored = await this.#host.committed(partitions, COMMIT_TIMEOUT_MS)
      await send(
        partitions.filter(({ progress }, i) => stored[i] === null && progress.needsCommit).map(processedOffsetOf),
      )
    }
    return this.#whileHeld(this.#host.mayUseTransactions ? partitions : [], async () => {
      // One partition without a leader must not leave the others without an offset.
      await lookup.catch(() => {})
      await this.#host.commits.inTurn(commitStarts, { timeoutMs: COMMIT_TIMEOUT_MS })
      await lookup
    })
  }

  async #whileHeld(partitions: readonly AssignedPartition[], work: () => Promise<void>): Promise<void> {
    const releases = partitions.map(({ progress }) => progress.hold())
    try {
      await work()
    } finally {
      for (const release of releases) release()
      this.#host.onReleased()
    }
  }
}
