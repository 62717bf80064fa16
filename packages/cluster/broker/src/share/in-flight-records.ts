/**
 * A share partition's in-flight records, as contiguous offset ranges. All records of a range have the same state.
 * Operations split ranges as needed.
 */
import type { RecordState } from './record-state.ts'

export interface OffsetRange {
  readonly first: number
  readonly last: number
}

/** A state transition that awaits the share coordinator. It blocks other changes to its records. */
export interface PendingTransition {
  /** Identifies the operation. */
  readonly change: object
  readonly state: RecordState
}

export interface InFlightRange {
  first: number
  last: number
  state: RecordState
  deliveryCount: number
  /** The member that holds the acquisition lock, or empty. */
  memberId: string
  /** When the acquisition lock expires. */
  lockedUntil: number
  /** The size of the group in which these records were first delivered. */
  firstDeliverySize: number
  pending: PendingTransition | null
}

export class InFlightRecords {
  /** The share-partition start offset: the first record that is not in a terminal state. */
  #start: number
  /** The first offset that has never been delivered. */
  #end: number
  readonly #ranges: InFlightRange[] = []

  constructor(start: number) {
    this.#start = start
    this.#end = start
  }

  get start(): number {
    return this.#start
  }

  get end(): number {
    return this.#end
  }

  get ranges(): readonly InFlightRange[] {
    return this.#ranges
  }

  /** The range that contains the offset. The offset must be between `start` and `end`. */
  at(offset: number): InFlightRange {
    return this.#ranges[this.#indexOf(offset)]!
  }

  /** Adds the offsets from `end` to `last`. */
  extend(last: number, state: RecordState, deliveryCount: number): void {
    this.#ranges.push({
      first: this.#end,
      last,
      state,
      deliveryCount,
      memberId: '',
      lockedUntil: 0,
      firstDeliverySize: last - this.#end + 1,
      pending: null,
    })
    this.#end = last + 1
  }

  /** Returns a range with exactly these offsets. They must be inside one range. */
  isolate(first: number, last: number): InFlightRange {
    this.#splitBefore(first)
    this.#splitBefore(last + 1)
    return this.at(first)
  }

  removeBelow(offset: number): void {
    if (offset <= this.#start) return
    this.#splitBefore(offset)
    const firstRetained = this.#ranges.findIndex(({ first }) => first >= offset)
    this.#ranges.splice(0, firstRetained < 0 ? this.#ranges.length : firstRetained)
    this.#start = offset
    this.#end = Math.max(this.#end, offset)
  }

  #splitBefore(offset: number): void {
    if (offset <= this.#start || offset >= this.#end) return
    const index = this.#indexOf(offset)
    const range = this.#ranges[index]!
    if (range.first === offset) return
    this.#ranges.splice(index + 1, 0, { ...range, first: offset })
    range.last = offset - 1
  }

  #indexOf(offset: number): number {
    let low = 0
    let high = this.#ranges.length - 1
    while (low < high) {
      const middle = (low + high + 1) >>> 1
      if (this.#ranges[middle]!.first <= offset) low = middle
      else high = middle - 1
    }
    return low
  }
}
