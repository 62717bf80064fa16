// When runs are combined with each other, and when they are merged into the base.

/** Tests lower these, to reach every path with little data. */
export interface MergeLimits {
  /** A directory up to this size merges each write at once, so that reads see only the base. */
  readonly smallDirBytes: number
  /** A merge that rewrites no more than this is never put off. */
  readonly cheapMergeBytes: number
  /**
   * The most rows that one transaction merges into the base. Its duration is quadratic in the free pages that it
   * reuses, and it blocks the event loop.
   */
  readonly transactionRows: number
}

export const DEFAULT_LIMITS: MergeLimits = {
  smallDirBytes: 128 * 1024 * 1024,
  cheapMergeBytes: 256 * 1024,
  transactionRows: 5000,
}

/** Runs wait until merging them rewrites at most this many bytes of the base for each of theirs. */
export const MERGE_AMPLIFICATION = 5
/** A range reads a block of each run, so this many are merged whatever it costs. */
export const MAX_RUNS = 32
/** Combining runs multiplies their size by at least this, so that a row is seldom rewritten. */
const GROWTH_FACTOR = 5
/** Runs are combined in one transaction. */
const MAX_COMBINED_BYTES = 40 * 1024 * 1024

/** Returns the index of the first run to combine with a new one, or the number of runs if there is none. */
export function firstToCombine(runs: readonly { bytes: number; isMerging: boolean }[], newBytes: number): number {
  let first = runs.length
  let [total, largest] = [newBytes, 0]
  for (let index = runs.length - 1; index >= 0; index--) {
    const { bytes, isMerging } = runs[index]!
    total += bytes
    largest = Math.max(largest, bytes)
    if (isMerging || total > MAX_COMBINED_BYTES) break
    // Runs of the same number of writes differ a little in size.
    if (total >= largest * (GROWTH_FACTOR - 0.5)) first = index
  }
  return first
}
