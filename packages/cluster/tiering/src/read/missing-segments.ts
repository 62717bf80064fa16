import type { Partition } from '@ottla/broker'
import { describeLostOffsets } from '@ottla/protocol'
import type { TieringContext } from '../context.ts'
import { type Gap, type Span, spanFrom } from '../metadata/lineage.ts'
import { type PartitionSegments, type RemoteSegment, SegmentState } from '../metadata/remote-segments.ts'

interface MissingSegmentsContext extends Pick<TieringContext, 'store'> {
  readonly broker: Pick<TieringContext['broker'], 'id'>
  readonly topic: Pick<TieringContext['topic'], 'catchUp' | 'segments'>
}

/**
 * A leader's check that the store holds all of a partition's segments. An incomplete copy of the store, an expiry rule
 * and a restored cluster all lack objects that consumers seldom read.
 */
export class MissingSegments {
  readonly #context: MissingSegmentsContext
  readonly #partition: Partition
  readonly #segments: PartitionSegments
  #startedInEpoch = -1
  /** The segments that were finished when the last check began. null unless that check has completed. */
  #checked: WeakSet<RemoteSegment> | null = null
  #reasons: ReadonlyMap<RemoteSegment, string> = new Map()

  constructor(context: MissingSegmentsContext, partition: Partition) {
    this.#context = context
    this.#partition = partition
    this.#segments = context.topic.segments.of(partition)
  }

  get isNewLeader(): boolean {
    return this.#partition.isLeader && this.#startedInEpoch !== this.#partition.leaderEpoch
  }

  get hasAny(): boolean {
    return this.#reasons.size > 0
  }

  get isCheckDue(): boolean {
    if (this.hasAny || this.isNewLeader) return true
    if (!this.#partition.isLeader) return false
    const checked = this.#checked
    // The last upload of a former leader, perhaps into another location, may become known after the check.
    const isUnchecked = (segment: RemoteSegment): boolean =>
      segment.state === SegmentState.COPY_FINISHED &&
      segment.brokerId !== this.#context.broker.id &&
      !checked?.has(segment)
    return checked === null || this.#segments.all.some(isUnchecked)
  }

  get problem(): string | null {
    const spans = this.#spansOf(this.#reasons.keys())
    if (spans.length === 0) return null
    const ranges: Gap[] = []
    for (const { from, to } of spans) {
      const last = ranges.at(-1)
      if (last === undefined || last.to < from) ranges.push({ from, to })
      else ranges[ranges.length - 1] = { from: last.from, to: Math.max(last.to, to) }
    }
    const problem = `${describeLostOffsets(ranges)} cannot be read from the object store: ${this.#reasons.get(spans[0]!.segment)}. Check the bucket, the prefix or the mount, and restore the objects`
    const { topic, index, log } = this.#partition
    // Records that are still on the disk need not be given up.
    const lost = ranges.findLast(({ from }) => from < log!.localStartOffset)
    if (lost === undefined) return problem
    return `${problem}. If they are lost, discard them and all earlier records with: ottla topic trim ${topic} -p ${index} --before ${Math.min(lost.to, log!.localStartOffset)}`
  }

  /** Rejects if the store cannot be examined, or lacks any segment. */
  async check(): Promise<void> {
    const { store, topic } = this.#context
    this.#startedInEpoch = this.#partition.leaderEpoch
    this.#checked = null
    // Chosen before the listing, so that an upload in flight is not expected in it.
    const finished = [...this.#segments.finishedAfter(0)]
    const needed = this.#spansOf(finished).map(({ segment }) => segment)
    const reasons = await store.findMissing(needed, this.#reasons)
    // A former leader may have begun a deletion that this broker has not read about yet.
    if ([...reasons.keys()].some((segment) => !this.#reasons.has(segment))) await topic.catchUp(this.#partition)
    this.#reasons = reasons
    this.#checked = new WeakSet(finished)
    const { problem } = this
    if (problem !== null) throw new Error(problem)
  }

  /** Omits the segments that no read would use: deleted, expired, superseded, or of another lineage. */
  #spansOf(segments: Iterable<RemoteSegment>): Span[] {
    const { isLeader, log } = this.#partition
    // A follower's log start and epochs may be stale.
    if (!isLeader) return []
    return [...segments].flatMap((segment) => {
      const span = spanFrom(log!, this.#segments, Math.max(segment.startOffset, log!.logStartOffset))
      return span?.segment === segment ? [span] : []
    })
  }
}
