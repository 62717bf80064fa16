/** The last record in an image. The name of a snapshot file contains its offset and epoch. */
export interface MetadataProvenance {
  /** The offset of the last record in the image. -1 for the empty image. */
  readonly lastContainedOffset: number
  readonly lastContainedEpoch: number
  /** The wall clock time at which the controller wrote that record's batch, in milliseconds since the epoch. */
  readonly lastContainedLogTimeMs: number
  /** True if the last record is the last of its batch. Brokers may write snapshots only there. */
  readonly isOffsetBatchAligned: boolean
}

export const EMPTY_PROVENANCE: MetadataProvenance = {
  lastContainedOffset: -1,
  lastContainedEpoch: -1,
  lastContainedLogTimeMs: -1,
  isOffsetBatchAligned: true,
}
