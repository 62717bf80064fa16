/**
 * The voter sets and kraft.versions in the log, by offset (KIP-853). A set takes effect when appended, so a truncation
 * restores the previous set.
 */
import { batchBaseOffset, type VotersRecord } from '@ottla/protocol'
import { type DynamicQuorum, newControlState, readControlBatch } from './control-batches.ts'

export interface VoterHistoryEntry {
  /** The offset of the batch with these voters. -1 for the voters from formatting, because they are not in the log. */
  readonly offset: number
  readonly kraftVersion: number
  /** null with kraft.version 0. Then the voters are in `controller.quorum.voters`. */
  readonly voters: VotersRecord | null
}

export class VoterHistory {
  /** Oldest first, never empty. */
  #entries: VoterHistoryEntry[]

  constructor(first: VoterHistoryEntry) {
    this.#entries = [first]
  }

  get all(): readonly VoterHistoryEntry[] {
    return this.#entries
  }

  get latest(): VoterHistoryEntry {
    return this.#entries.at(-1)!
  }

  /** The content for a snapshot that ends at `endOffset` (exclusive). null with kraft.version 0. */
  before(endOffset: number): DynamicQuorum | null {
    const { kraftVersion, voters } = this.#entries.findLast(({ offset }) => offset < endOffset) ?? this.#entries[0]!
    return voters === null ? null : { kraftVersion, voters }
  }

  /** Adds the control batch at `position`. Throws DamagedMetadataError with `source` in its message. */
  read(buffer: Buffer, position: number, source: string): void {
    const { kraftVersion, voters } = this.latest
    const state = { ...newControlState(), kraftVersion, voters }
    readControlBatch(state, buffer, position, source)
    if (state.voters === voters && state.kraftVersion === kraftVersion) return
    this.#entries.push({
      offset: batchBaseOffset(buffer, position),
      kraftVersion: state.kraftVersion,
      voters: state.voters,
    })
  }

  truncateTo(offset: number): void {
    this.#entries = this.#entries.filter((entry, index) => index === 0 || entry.offset < offset)
  }
}
