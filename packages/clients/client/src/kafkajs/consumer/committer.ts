import type { AssignedPartition } from '../../consumer/assigned-partition.ts'
import type { Consumer } from '../../consumer/consumer.ts'
import type { SendOffsets } from '../../consumer/group/commit-queue.ts'
import { isNotMember, type OffsetAndMetadata } from '../../consumer/group/group-offsets.ts'
import type { OffsetToCommit } from '../../producer/transactions.ts'
import type { Logger } from '../types/client.ts'
import type { ConsumerRunConfig } from '../types/consumer.ts'
import { isUncommitted, type PartitionProgress, type Progress, positionOf } from './progress.ts'

/** Why a partition has a new position. A reset counts as a seek. */
type PositionCause = 'assigned' | 'assignedAtEnd' | 'seek'

interface CommitterContext {
  readonly consumer: Consumer
  readonly progress: Progress
  readonly logger: Logger
  /** Throws if the run has ended. */
  assertRunning(): void
  /** Emits COMMIT_OFFSETS. */
  onCommitted(offsets: readonly OffsetAndMetadata[]): void
}

/**
 * Chooses the offsets of one run, for the native consumer's commit queue. The native automatic commits are off, because
 * their timer and their final commit would overwrite offsets that the application has committed itself.
 */
export class Committer {
  readonly #context: CommitterContext
  readonly #config: ConsumerRunConfig
  /** The progress of finished batches, queued for the next background commit. */
  readonly #queued: PartitionProgress[] = []
  /** Partitions whose new position has not been recorded yet. */
  readonly #repositioned = new Map<AssignedPartition, PositionCause>()
  /**
   * After an assignment or a committed seek, KafkaJS takes the position from the committed offset when it first fetches
   * the partition, so an explicit commit moves a partition that has been paused since. The value is the first fetch
   * cycle after the repositioning. KafkaJS applies a seek only then, so the seek overrides earlier commits.
   */
  readonly #unfetched = new Map<AssignedPartition, number>()
  #fetchCycle = 0

  constructor(config: ConsumerRunConfig, context: CommitterContext) {
    this.#config = config
    this.#context = context
  }

  /** Records positions that result from an assignment, a seek or a reset as soon as they are known, even if paused. */
  repositioned(
    partitions: readonly AssignedPartition[],
    causeOf: (partition: AssignedPartition) => PositionCause = () => 'seek',
  ): void {
    for (const partition of partitions) {
      this.#repositioned.set(partition, causeOf(partition))
      this.#unfetched.delete(partition)
    }
    this.recordPositions(partitions)
    const unknown = partitions.filter(({ start }) => start !== null)
    if (unknown.length === 0) return
    // After a failure, the fetcher repeats the lookup, and the first batch records the position.
    this.#whileRetained(unknown, async () => {
      await this.#context.consumer.resolvePositions(unknown)
      this.recordPositions(unknown)
    })
  }

  /** Call when the fetcher looks up offsets, which it does for positions that are out of range. */
  watchResets(): void {
    const { unpositioned } = this.#context.consumer
    this.repositioned(
      [...unpositioned].filter((partition) => partition.outOfRange >= 0 && !this.#repositioned.has(partition)),
    )
  }

  /** As in KafkaJS, the commit of a new position emits no event. */
  recordPositions(partitions: readonly AssignedPartition[]): void {
    const { consumer, progress } = this.#context
    const tracks: PartitionProgress[] = []
    for (const partition of partitions) {
      const cause = this.#repositioned.get(partition)
      if (cause === undefined || partition.start !== null) continue
      this.#repositioned.delete(partition)
      const track = progress.track(partition)
      if (cause !== 'seek' || this.#config.autoCommit) this.#unfetched.set(partition, this.#fetchCycle + 1)
      if (cause !== 'assigned' && this.#config.autoCommit) tracks.push(track)
    }
    if (tracks.length === 0) return
    const offsets = tracks.map(positionOf)
    for (const track of tracks) progress.committed(track, track.next)
    const commit = async (): Promise<void> => {
      await consumer.commitOffsets(offsets).catch(() => {
        for (const track of tracks) progress.commitFailed(track)
      })
    }
    this.#whileRetained(partitions, commit)
  }

  fetchBegan(): void {
    this.#fetchCycle++
    for (const partition of this.#unfetched.keys()) {
      if (!partition.paused) this.pinPosition(partition)
    }
  }

  /** Call when a partition is read or an offset is resolved. Explicit commits then no longer move its position. */
  pinPosition(partition: AssignedPartition): void {
    this.#unfetched.delete(partition)
  }

  /** Commits the resolved offsets of all partitions. */
  async commit(): Promise<void> {
    await this.#commitInTurn(() => this.#context.progress.uncommitted())
    this.#context.progress.restartInterval()
  }

  async commitIfDue(): Promise<void> {
    const { autoCommitThreshold = null, autoCommitInterval = null } = this.#config
    if (this.#context.progress.isDue(autoCommitThreshold, autoCommitInterval)) await this.commit()
  }

  /** Commits offsets that the application has chosen. */
  async commitExplicitly(offsets: readonly OffsetAndMetadata[]): Promise<void> {
    this.#context.assertRunning()
    const fetchCycle = this.#fetchCycle
    const sent = await this.#context.consumer.commitOffsets(offsets)
    if (sent.length > 0) this.#context.onCommitted(sent)
    this.committedExplicitly(sent, fetchCycle)
    this.#context.progress.restartInterval()
  }

  /** Records offsets that the application has committed, directly or in a transaction. */
  committedExplicitly(offsets: readonly OffsetToCommit[], fetchCycle: number = this.#fetchCycle): void {
    const { consumer, progress } = this.#context
    for (const position of offsets) {
      if (position.offset < 0 || !consumer.isAssigned(position)) continue
      const partition = consumer.assigned(position)
      if (fetchCycle < (this.#unfetched.get(partition) ?? Infinity)) continue
      consumer.seek(partition, Number(position.offset))
      progress.track(partition)
    }
    progress.committedExplicitly(offsets)
  }

  /**
   * Commits finished batches only: a running `eachBatch` may resolve offsets before it has stored its results. After a
   * failure, the offsets stay uncommitted, so the next awaited commit repeats them and reports the error.
   */
  commitInBackground(track: PartitionProgress): void {
    if (!isUncommitted(track)) return
    this.#queued.push(track)
    const takeQueued = (): PartitionProgress[] => [...new Set(this.#queued.splice(0))].filter(isUncommitted)
    this.#whileRetained([track.assigned], () => this.#commitInTurn(takeQueued))
  }

  /** A rebalance commits all resolved offsets. `stop` commits only what a failed commit or a handler left behind. */
  async commitOutstanding(isRebalance: boolean): Promise<void> {
    if (!this.#config.autoCommit) return
    const { progress, logger } = this.#context
    await this.#commitInTurn(() =>
      progress.uncommitted().filter(({ awaitsCommit }) => isRebalance || awaitsCommit),
    ).catch((error: unknown) =>
      logger.warn('Failed to commit offsets, so some messages will be processed again', { error: String(error) }),
    )
  }

  /** Call when the assignment ends. */
  reset(): void {
    this.#repositioned.clear()
    this.#unfetched.clear()
  }

  /** Makes a rebalance or `stop` wait, because a late commit would overwrite those of the next owner. */
  #whileRetained(partitions: readonly AssignedPartition[], work: () => Promise<void>): void {
    const releases = partitions.map((partition) => this.#context.consumer.retain(partition))
    const releaseAll = (): void => {
      for (const release of releases) release()
    }
    work().then(releaseAll, releaseAll)
  }

  #commitInTurn(select: () => readonly PartitionProgress[]): Promise<void> {
    return this.#context.consumer.commitInTurn((send) => this.#send(select(), send))
  }

  async #send(tracks: readonly PartitionProgress[], send: SendOffsets): Promise<void> {
    if (tracks.length === 0) return
    this.#context.assertRunning()
    const positions = tracks.map(positionOf)
    try {
      await send(positions)
    } catch (error) {
      // The next owner of the partitions begins at the last commit.
      if (!isNotMember(error)) throw error
      this.#context.logger.warn('Offsets were not committed, because the group is rebalancing')
      return
    }
    this.#context.onCommitted(positions)
    for (const [index, track] of tracks.entries()) this.#context.progress.committed(track, positions[index]!.offset)
  }
}
