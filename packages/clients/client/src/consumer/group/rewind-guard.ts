import { Mutex } from '@ottla/base'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { AssignedPartition } from '../assigned-partition.ts'
import type { OffsetAndMetadata } from './group-offsets.ts'

interface Committer {
  committed(partitions: readonly TopicPartition[]): Promise<(OffsetAndMetadata | null)[]>
  send(offsets: readonly OffsetAndMetadata[]): Promise<void>
}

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
  /** Keeps other explicit commits from slipping in between a check and its commit. */
  readonly #commits = new Mutex()
  #guardedCommits = 0

  constructor(onSkipped: (offset: OffsetAndMetadata) => void) {
    this.#onSkipped = onSkipped
  }

  /** Guards the removed partitions for as long as a handler still has their records. */
  watch(removed: readonly AssignedPartition[]): void {
    this.#abandoned = [...this.#abandoned, ...removed].filter(({ isInUse }) => isInUse)
  }

  /** Sends the offsets that are safe to commit, and returns them. */
  async commit(offsets: readonly OffsetAndMetadata[], committer: Committer): Promise<readonly OffsetAndMetadata[]> {
    this.#abandoned = this.#abandoned.filter(({ isInUse }) => isInUse)
    const suspects = offsets.filter((offset) => this.#abandoned.some((partition) => covers(partition, offset)))
    if (suspects.length === 0 && this.#guardedCommits === 0) {
      await committer.send(offsets)
      return offsets
    }
    this.#guardedCommits++
    try {
      return await this.#commits.runExclusive(async () => {
        const committed = await committer.committed(suspects)
        const rewinds = suspects.filter(({ offset }, index) => offset < (committed[index]?.offset ?? -1))
        for (const offset of rewinds) this.#onSkipped(offset)
        const safe = offsets.filter((offset) => !rewinds.includes(offset))
        await committer.send(safe)
        return safe
      })
    } finally {
      this.#guardedCommits--
    }
  }
}

function covers({ topic, partition, delivered }: AssignedPartition, commit: OffsetAndMetadata): boolean {
  if (commit.topic !== topic || commit.partition !== partition) return false
  return commit.offset >= delivered.startOffset && commit.offset <= delivered.endOffset
}
