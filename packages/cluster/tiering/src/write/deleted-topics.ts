/**
 * Finds the remote segments of deleted topics. A partition's last leader deletes them immediately. If it has crashed,
 * the leader of their metadata partition takes over.
 */
import type { TieringContext } from '../context.ts'
import type { PartitionSegments } from '../metadata/remote-segments.ts'

/**
 * How long in ms a topic must be unknown. A broker may know the segments of a new topic before the topic itself, and a
 * controller that has just been replaced would confirm its old metadata.
 */
const GRACE_PERIOD_MS = 60_000

export class DeletedTopics {
  readonly #context: TieringContext
  readonly #ledPartitions = new WeakSet<PartitionSegments>()
  readonly #unknownSinceMs = new WeakMap<PartitionSegments, number>()

  constructor(context: TieringContext) {
    this.#context = context
  }

  /** Call it while the partition exists. */
  setLeader(segments: PartitionSegments, isLeader: boolean): void {
    if (isLeader) this.#ledPartitions.add(segments)
    else this.#ledPartitions.delete(segments)
  }

  /** True if the topic is deleted, and this broker should delete the segments. */
  isDue(segments: PartitionSegments): boolean {
    const { broker, topic } = this.#context
    const { partition } = segments
    if (broker.metadata.newest.topics.topicById(partition.topicId) !== undefined) {
      this.#unknownSinceMs.delete(segments)
      return false
    }
    if (!topic.isLoaded(partition)) return false
    if (segments.all.length === 0) topic.segments.forget(partition)
    const nowMs = broker.clock.monotonic()
    if (!this.#unknownSinceMs.has(segments)) this.#unknownSinceMs.set(segments, nowMs)
    return (
      this.#ledPartitions.has(segments) ||
      (topic.isLeaderFor(partition) && nowMs >= this.#unknownSinceMs.get(segments)! + GRACE_PERIOD_MS)
    )
  }
}
