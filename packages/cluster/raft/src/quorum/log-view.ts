/** The machine's view of the log on disk: offsets, epochs, snapshots and voters. */
import { assert } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import type { SnapshotId } from '../snapshot-file.ts'
import type { ControlEntry, EpochStart, SizedSnapshot, StoredQuorum, VoterSet } from './interface.ts'

/** The offset after the last record of an epoch. */
interface EpochEnd {
  readonly epoch: number
  readonly offset: number
}

/** The relation between a follower's log and the leader's. */
type OffsetValidation =
  | { readonly type: 'valid' }
  | { readonly type: 'diverging'; readonly end: EpochEnd }
  | { readonly type: 'snapshot'; readonly id: SnapshotId }

export class LogView {
  #startOffset: number
  #endOffset: number
  #flushedOffset: number
  #epochs: EpochStart[]
  #snapshots: readonly SizedSnapshot[]
  #controlEntries: ControlEntry[]
  readonly #staticVoters: VoterSet

  constructor(stored: StoredQuorum, staticVoters: VoterSet) {
    this.#startOffset = stored.startOffset
    this.#endOffset = stored.endOffset
    this.#flushedOffset = stored.endOffset
    this.#epochs = [...stored.epochs]
    this.#snapshots = stored.snapshots
    this.#controlEntries = [...stored.control]
    this.#staticVoters = staticVoters
  }

  get startOffset(): number {
    return this.#startOffset
  }

  get endOffset(): number {
    return this.#endOffset
  }

  /** Records below this offset survive a power loss. Only these may be sent to other nodes. */
  get flushedOffset(): number {
    return this.#flushedOffset
  }

  /** The epoch of the last record, or 0 in an empty log. */
  get lastEpoch(): number {
    return this.#epochs.at(-1)?.epoch ?? this.latestSnapshot?.epoch ?? 0
  }

  get latestSnapshot(): SizedSnapshot | null {
    return this.#snapshots.at(-1) ?? null
  }

  /** The latest voter set in the log. It takes effect when appended, even before it is committed. */
  get voters(): VoterSet {
    return this.#controlEntries.findLast(({ voters }) => voters !== null)?.voters ?? this.#staticVoters
  }

  /** The offset of `voters` in the log. null if the log has no voters. */
  get votersOffset(): number | null {
    return this.#controlEntries.findLast(({ voters }) => voters !== null)?.offset ?? null
  }

  get kraftVersion(): number {
    return this.#controlEntries.findLast(({ kraftVersion }) => kraftVersion !== null)?.kraftVersion ?? 0
  }

  snapshot({ offset, epoch }: SnapshotId): SizedSnapshot | null {
    return this.#snapshots.find((snapshot) => snapshot.offset === offset && snapshot.epoch === epoch) ?? null
  }

  append(endOffset: number, epoch: number, control: readonly ControlEntry[]): void {
    assert(endOffset > this.#endOffset, 'a log grows at its end')
    assert(epoch >= this.lastEpoch, 'epochs in a log never go back')
    if (this.#epochs.at(-1)?.epoch !== epoch) this.#epochs.push({ epoch, startOffset: this.#endOffset })
    pushAll(this.#controlEntries, control)
    this.#endOffset = endOffset
  }

  flushedTo(offset: number): void {
    // A late report may include records that were truncated in the meantime.
    this.#flushedOffset = Math.min(this.#endOffset, Math.max(this.#flushedOffset, offset))
  }

  truncate(offset: number): void {
    assert(offset <= this.#endOffset, 'a log is truncated below its end')
    this.#endOffset = offset
    this.#flushedOffset = Math.min(this.#flushedOffset, offset)
    this.#epochs = this.#epochs.filter(({ startOffset }) => startOffset < offset)
    this.#controlEntries = this.#controlEntries.filter((entry) => entry.offset < offset)
  }

  /** Restarts the log at the end of a snapshot from the leader. */
  resetToSnapshot(snapshot: SizedSnapshot, control: ControlEntry | null): void {
    this.#startOffset = snapshot.offset
    this.#endOffset = snapshot.offset
    this.#flushedOffset = snapshot.offset
    this.#epochs = []
    this.#snapshots = [snapshot]
    this.#controlEntries = control === null ? [] : [control]
  }

  /** Call this when snapshots were added or deleted. The log now begins at `startOffset`. */
  updateSnapshots(snapshots: readonly SizedSnapshot[], startOffset: number): void {
    this.#snapshots = snapshots
    this.#startOffset = startOffset
    const first = Math.max(
      0,
      this.#epochs.findLastIndex((epoch) => epoch.startOffset <= startOffset),
    )
    this.#epochs = this.#epochs
      .slice(first)
      .map((epoch) => ({ epoch: epoch.epoch, startOffset: Math.max(epoch.startOffset, startOffset) }))
  }

  /** Compares the end of a follower's log with this one. */
  validateOffsetAndEpoch(offset: number, epoch: number): OffsetValidation {
    const latest = this.latestSnapshot
    // The bootstrap snapshot has no records and is never sent.
    if (offset === 0 && latest !== null && latest.offset > 0) return { type: 'snapshot', id: latest }
    if (offset === 0 && this.#startOffset === 0) return { type: 'valid' }
    const [oldest] = this.#snapshots
    const isBelow = offset < this.#startOffset || (offset === this.#startOffset && epoch !== oldest?.epoch)
    if (oldest !== undefined && latest !== null && (isBelow || epoch < oldest.epoch)) {
      return { type: 'snapshot', id: latest }
    }
    const end = this.#endOffsetForEpoch(epoch)
    return end.epoch !== epoch || end.offset < offset ? { type: 'diverging', end } : { type: 'valid' }
  }

  /** The offset at which this log must be truncated, so that it has no records that the leader lacks. */
  truncationOffset(leaderEnd: EpochEnd): number {
    if (leaderEnd.epoch === 0) return Math.min(leaderEnd.offset, this.#endOffset)
    const end = this.#endOffsetForEpoch(leaderEnd.epoch)
    return end.epoch === leaderEnd.epoch ? Math.min(end.offset, leaderEnd.offset) : end.offset
  }

  /** The end of the epoch, or of the nearest one before it. */
  #endOffsetForEpoch(epoch: number): EpochEnd {
    if (epoch >= this.lastEpoch) return { epoch: this.lastEpoch, offset: this.#endOffset }
    const next = this.#epochs.findIndex((candidate) => candidate.epoch > epoch)
    const offset = this.#epochs[next]?.startOffset ?? this.#endOffset
    const [oldest] = this.#snapshots
    const before = next > 0 ? this.#epochs[next - 1]!.epoch : null
    if (before !== null) return { epoch: before, offset }
    // The log has no earlier records. Only the oldest snapshot can tell the epoch before them.
    return { epoch: oldest !== undefined && oldest.offset === offset ? oldest.epoch : epoch, offset }
  }
}
