/** The limits of one write-ahead log. Together they bound its memory, its size on disk and the time to replay it. */
export interface WalLimits {
  /** A partition with at least this many pending bytes bypasses the WAL, so large batches are written only once. */
  readonly directWriteBytes: number
  /** A group commit takes no further partition once it has this size. */
  readonly commitBytes: number
  /** A segment is written back when this many of its bytes are deferred. */
  readonly writeBackBytes: number
  /** The deferred bytes of all segments. Write-back starts at half of this, and the WAL is bypassed above it. */
  readonly deferredBytes: number
  /** A file is rolled at this size, which starts a checkpoint. Smaller on a disk with little free space. */
  readonly fileBytes: number
  /** The WAL is bypassed while this many rolled files await their checkpoint. */
  readonly rolledFiles: number
  /** A file that contains entries is rolled after this time, whatever its size. */
  readonly checkpointIntervalMs: number
}

const KIB = 1024
const MIB = 1024 * KIB

export const DEFAULT_WAL_LIMITS: WalLimits = {
  directWriteBytes: 64 * KIB,
  commitBytes: 4 * MIB,
  writeBackBytes: 256 * KIB,
  deferredBytes: 48 * MIB,
  fileBytes: 64 * MIB,
  rolledFiles: 8,
  checkpointIntervalMs: 30_000,
}
