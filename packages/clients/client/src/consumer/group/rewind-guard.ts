import type { AssignedPartition } from '../assigned-partition.ts'
import type { OffsetAndMetadata } from './group-offsets.ts'

export const SKIPPED_REWIND_MESSAGE =
  'skipping the commit of a handler that has lost its partition, because the group is further ahead'

/**
 * Keeps a handler that has outlived a restart or a rebalance from rewinding the group. The broker cannot fence its
 * commit, which carries the consumer's current generation.
 *
 * A commit does not identify its caller, and may rewind on purpose. An offset is therefore skipped only if it lies in
 * the records of such a handler and the group is already past it. Async context would misidentify callers: a timer or
 * pooled connection keeps the context of the handler that created it.
 */
export class RewindGuard {
  readonly #onSkipped: (offset: OffsetAndMetadata) => void
  #abandoned: AssignedPartition[] = []

  constructor(onSkipped: (offset: OffsetAndMetadata) => void) {
    this.#onSkipped = onSkipped
  }

  /** Guards the removed partitions for as long as a handler still has their records. */
  watch(removed: readonly AssignedPartition[]): void {
    this.#abandoned = [...this.#abandoned, ...removed].filter(({ progress }) => progress.isInUse)
  }

  /** Returns the offsets that such a handler may have chosen. */
  suspectsAmong(offsets: readonly OffsetAndMetadata[]): OffsetAndMetadata[] {
    this.watch([])
    return offsets.filter((offset) => this.#abandoned.some((partition) => covers(partition, offset)))
  }

  /** Reports and returns the suspects that the group has passed. `committed` has its offset for each. */
  rewindsAmong(
    suspects: readonly OffsetAndMetadata[],
    committed: readonly (OffsetAndMetadata | null)[],
  ): OffsetAndMetadata[] {
    const rewinds = suspects.filter(({ offset }, index) => offset < (committed[index]?.offset ?? -1))
    for (const offset of rewinds) this.#onSkipped(offset)
    return rewinds
  }
}

function covers({ topic, partition, progress }: AssignedPartition, commit: OffsetAndMetadata): boolean {
  if (commit.topic !== topic || commit.partition !== partition) return false
  return commit.offset >= progress.latestBatch.startOffset && commit.offset <= progress.latestBatch.endOffset
}
