/**
 * Handles the remote segments of partitions that the cluster metadata lacks. Metadata that was recovered or restored
 * can lack live topics, so only a RemoveTopicRecord proves a deletion. Snapshots drop that record, and a broker that
 * has replayed it therefore marks all segments as DELETE_STARTED. Unmarked segments are strays, which are kept.
 *
 * A partition's last leader marks and deletes immediately. If it has crashed, any broker marks the segments, and the
 * leader of their metadata partition deletes them.
 */
import type { Uuid } from '@ottla/base'
import type { TieringContext } from '../context.ts'
import { type PartitionSegments, type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'

/** How long the other brokers leave the work to the last leader. */
const TAKEOVER_DELAY_MS = 60_000
/** Leaves time for a takeover, and for a broker that knows the segments of a new topic before the topic itself. */
const STRAY_DELAY_MS = 2 * TAKEOVER_DELAY_MS

export class DeletedTopics {
  readonly #context: TieringContext
  readonly #removedTopicIds: ReadonlySet<Uuid>
  readonly #ledPartitions = new WeakSet<PartitionSegments>()
  readonly #unknownSinceMs = new WeakMap<PartitionSegments, number>()

  constructor(context: TieringContext, removedTopicIds: ReadonlySet<Uuid>) {
    this.#context = context
    this.#removedTopicIds = removedTopicIds
  }

  /** Call it while the partition exists. */
  setLeader(segments: PartitionSegments, isLeader: boolean): void {
    if (isLeader) this.#ledPartitions.add(segments)
    else this.#ledPartitions.delete(segments)
  }

  /** The segments that this broker should mark as DELETE_STARTED. */
  toMark(segments: PartitionSegments): RemoteSegment[] {
    if (!this.#removedTopicIds.has(segments.partition.topicId) || !this.#isDue(segments)) return []
    return segments.all.filter((segment) => !isMarked(segment))
  }

  /** The segments whose objects this broker should delete. */
  toDelete(segments: PartitionSegments): RemoteSegment[] {
    if (!this.#isDue(segments)) return []
    const isResponsible = this.#ledPartitions.has(segments) || this.#context.topic.isLeaderFor(segments.partition)
    return isResponsible ? segments.all.filter(isMarked) : []
  }

  /** True if the partition is unknown, and nothing shows that it was deleted. */
  isStray(segments: PartitionSegments): boolean {
    return (
      this.#isUnknownFor(segments, STRAY_DELAY_MS) &&
      !this.#removedTopicIds.has(segments.partition.topicId) &&
      !segments.all.every(isMarked)
    )
  }

  #isDue(segments: PartitionSegments): boolean {
    return this.#isUnknownFor(segments, this.#ledPartitions.has(segments) ? 0 : TAKEOVER_DELAY_MS)
  }

  #isUnknownFor(segments: PartitionSegments, durationMs: number): boolean {
    const { broker, topic } = this.#context
    const { partition } = segments
    if (broker.metadata.newest.topics.partition(partition.topicId, partition.index) !== undefined) {
      this.#unknownSinceMs.delete(segments)
      return false
    }
    if (!topic.isLoaded(partition)) return false
    if (segments.all.length === 0) topic.segments.forget(partition)
    const nowMs = broker.clock.monotonic()
    if (!this.#unknownSinceMs.has(segments)) this.#unknownSinceMs.set(segments, nowMs)
    return nowMs >= this.#unknownSinceMs.get(segments)! + durationMs
  }
}

function isMarked({ state }: RemoteSegment): boolean {
  return state === SegmentState.DELETE_STARTED
}
