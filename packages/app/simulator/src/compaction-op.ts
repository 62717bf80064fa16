/** A number, or null if the key was deleted. */
export type CompactedValue = number | null

/** The compacted topic at the end. */
export interface CompactedOp {
  readonly kind: 'compacted'
  /** By key: the last acknowledged value, and later values that may be stored. */
  readonly last: ReadonlyMap<string, readonly CompactedValue[]>
  /** By key: all values that a consumer with `read_committed` has read, in order. */
  readonly read: ReadonlyMap<string, readonly CompactedValue[]>
}
