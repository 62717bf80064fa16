/**
 * The input of `decideRecovery`: what was observed, as plain data and without any judgment. Partitions are named
 * `topic-partition`, and all ends are exclusive.
 */
import type { Uuid } from '@ottla/base'
import type { LostOffsets } from '@ottla/protocol'
import type { ListedSegment } from '../directory/segment-inventory.ts'
import type { BadBytes, BatchFault } from '../segment/scan.ts'
import type { SalvagePlan } from './salvage.ts'

export type Evidence =
  | WalEvidence
  | ReplayEvidence
  | LogEvidence
  | MissingLogEvidence
  | UnlistedLogEvidence
  | AbsentReplicaEvidence
  | MoveEvidence
  | ReplicaEvidence

/** About a log that is already open. It can lead to a declared loss, but to no other action. */
export type ReplicaEvidence = DirectoryEvidence | AssessmentEvidence | ElectionEvidence | DivergenceEvidence

/** The write-ahead log of a directory, before any of it is replayed. */
export interface WalEvidence {
  readonly kind: 'wal'
  readonly path: string
  /** True if it lay beside the marker of a clean shutdown. */
  readonly isStale: boolean
  /** The partitions that have a marker, whether or not it is valid. */
  readonly markedPartitions: readonly string[]
  /** The segments whose markers are valid, so that their entries are replayed. */
  readonly segments: readonly JournaledSegmentEvidence[]
  /** The segments whose entries were only compared with them, because other records may be at the same positions. */
  readonly comparedSegments: readonly { readonly markerId: number; readonly partition: string }[]
  /** From oldest to newest. */
  readonly files: readonly WalFileEvidence[]
}

export interface JournaledSegmentEvidence {
  readonly markerId: number
  readonly partition: string
  /** Of its `.log` file. */
  readonly path: string
  readonly file: 'present' | 'set-aside' | 'missing'
  readonly isLast: boolean
  /** The position after its last valid entry. 0 if it has none. */
  readonly journaledSize: number
  /** The first position before an entry that neither the file nor an earlier entry fills. */
  readonly holePosition: number | null
}

export interface WalFileEvidence {
  readonly path: string
  /** Where the file goes if it is kept. */
  readonly keptPath: string
  /** The position after the last entry with a valid header. */
  readonly end: number
  /** The same position according to the name of the next file. null for the newest file. */
  readonly expectedEnd: number | null
  readonly lastCommitStart: number
  readonly faults: readonly WalFaultEvidence[]
  /** The compared segments that lack a batch of this file, which neither retention nor compaction has removed. */
  readonly unmatchedMarkerIds: readonly number[]
}

export interface WalFaultEvidence {
  readonly position: number
  readonly isIncomplete: boolean
  /** null if the header is unreadable too. It has its own checksum, so an intact one reliably names the segment. */
  readonly entry: { readonly markerId: number; readonly position: number; readonly length: number } | null
}

/** A segment that was read after the replay of a damaged write-ahead log. */
export interface ReplayEvidence {
  readonly kind: 'replay'
  readonly partition: string
  readonly path: string
  /** The position of its first invalid or missing batch. */
  readonly faultPosition: number | null
}

export interface Checkpoints {
  /** null if the checkpoint does not list the log. */
  readonly recoveryPoint: number | null
  readonly highWatermark: number
  readonly logStartOffset: number
  readonly cleanedOffset: number
}

/** The files of one log, and what the directory's checkpoints say about it. */
export interface LogEvidence extends Checkpoints {
  readonly kind: 'log'
  readonly partition: string
  readonly dir: string
  readonly cleanShutdown: boolean
  readonly isReplicated: boolean
  readonly isTiered: boolean
  /** False for the metadata log, which Raft compares with its snapshots. Its start and its gaps are not judged. */
  readonly hasCheckpoints: boolean
  /** True if `partition.metadata` is unreadable, and nothing else names the topic id. */
  readonly isTopicIdLost: boolean
  readonly hasEpochFile: boolean
  readonly firstEpochOffset: number | null
  readonly inventory: readonly ListedSegment[]
  /** The base offsets of the index files without a segment. */
  readonly orphanedOffsetIndexes: readonly number[]
  readonly orphanedTimeIndexes: readonly number[]
  /** The base offsets of all segments, in ascending order. */
  readonly baseOffsets: readonly number[]
  /** The sealed segments that reach beyond the log start. */
  readonly sealed: readonly SealedSegmentEvidence[]
  /** Reading stops at this batch. It is never one that a scan of the active segment has found: see `tail`. */
  readonly badBatch: { readonly baseOffset: number; readonly position: number; readonly fault: BatchFault } | null
  /** null if the log has no segment, or if `badBatch` ended the reading. */
  readonly active: ActiveSegmentEvidence | null
}

export interface SealedSegmentEvidence {
  readonly baseOffset: number
  readonly size: number
  readonly nextBaseOffset: number
  /** The offset after its last valid batch. */
  readonly endOffset: number
  /** What is wrong with the bytes after that batch. null if the file ends there. */
  readonly fault: BatchFault | null
  /** True if an index names an offset from `endOffset` to `nextBaseOffset`. */
  readonly isGapIndexed: boolean
}

export interface ActiveSegmentEvidence {
  readonly baseOffset: number
  /** The offset and the position after its last valid batch. */
  readonly endOffset: number
  readonly endPosition: number
  /** null if no batch of the current format was scanned. */
  readonly lastBatch: LastBatchEvidence | null
  /** The bytes that follow the last valid batch. */
  readonly tail: TailEvidence | null
}

/** The checksum covers neither the offset nor the epoch. In any other batch, the next one would contradict them. */
export interface LastBatchEvidence {
  readonly baseOffset: number
  /** The end of the previous batch, or the start of the segment. */
  readonly expectedOffset: number
  readonly epoch: number
  /** -1 if `leader-epoch-checkpoint` has none for this offset. */
  readonly checkpointedEpoch: number
}

export interface TailEvidence extends BadBytes {
  /** The result of the action `copy-tail`, once it has run. The metadata log keeps no copies. */
  readonly copy?: { readonly path: string } | 'no-space' | 'disabled'
}

/** A partition that the checkpoints of a directory list, and that has no segment in any directory. */
export interface MissingLogEvidence extends Checkpoints {
  readonly kind: 'missing-log'
  readonly partition: string
  readonly dir: string
  readonly hasCrashed: boolean
  /** The role of this broker according to the metadata, which a stopped node does not know. */
  readonly assignment: 'sole-replica' | 'replicated' | 'none' | 'unknown'
}

/** A sole replica that has no log, and of which no checkpoint knows any records. */
export interface UnlistedLogEvidence {
  readonly kind: 'unlisted-log'
  readonly partition: string
  readonly hasCrashed: boolean
  /** A log directory without a readable checkpoint of recovery points. */
  readonly dirWithoutCheckpoints: string | null
  /** True if the metadata has a registration of this broker. */
  readonly isRegistered: boolean
  /** True if this startup has set a log of the same name aside, because it belongs to another topic. */
  readonly replacesStray: boolean
}

/** One of several replicas. It could be elected, but has no log. */
export interface AbsentReplicaEvidence {
  readonly kind: 'absent-replica'
  readonly partition: string
  readonly hasCrashed: boolean
  /** True if a checkpoint of recovery points listed the partition at startup. */
  readonly isListed: boolean
  /** `LogDir.listedEpoch` of each log directory. */
  readonly listedEpochs: readonly number[]
  /** The epoch of this broker's last registration. null if the metadata has none. */
  readonly registeredEpoch: number | null
  /** True if a directory of that registration is gone, or was restored from a copy. */
  readonly hasLostDirectory: boolean
  /** True if this broker has reported the replica as lost or incomplete. */
  readonly isReportedOffline: boolean
}

/** The original of an interrupted move, whose target is in no log directory. It may have accepted more records. */
export interface MoveEvidence {
  readonly kind: 'missing-move-target'
  readonly partition: string
}

/** A replica whose log directory is not the one to which the broker last wrote it. */
export type DirectoryEvidence = ReplacedDirectoryEvidence | RestoredDirectoryEvidence

export interface ReplacedDirectoryEvidence {
  readonly kind: 'replaced-directory'
  readonly partition: string
  readonly directoryId?: Uuid
  /** True if no new directory has taken its place. */
  readonly mayReturn?: boolean
}

export interface RestoredDirectoryEvidence {
  readonly kind: 'restored-directory'
  readonly partition: string
  readonly dir: string
  readonly endOffset: number
  /** True if no other replica is known to have all committed records. */
  readonly isOnlyEligible: boolean
  /** True if another disk has held the only replica meanwhile, without this log's records. */
  readonly hadSoleSuccessor?: boolean
}

/** A damaged log that was read in full. */
export interface AssessmentEvidence {
  readonly kind: 'assessment'
  readonly partition: string
  readonly problem: string
  readonly ranges: readonly LostOffsets[]
  readonly salvage: SalvagePlan
  /** True if no other replica can repair it. A stopped node cannot know that. */
  readonly isBeyondRepair: boolean
}

/** This replica won an unclean election without the others. Any that is present would report a `divergence` itself. */
export interface ElectionEvidence {
  readonly kind: 'unclean-election'
  readonly partition: string
  readonly leaderEpoch: number
  readonly epochStartOffset: number
  readonly endOffset: number
  /** What became of the replicas that last had all committed records. */
  readonly predecessors: 'lost-log' | 'absent'
}

/** This follower has truncated records that its leader lacks. */
export interface DivergenceEvidence extends LostOffsets {
  readonly kind: 'divergence'
  readonly partition: string
  readonly wereCommitted: boolean
  readonly isMirror: boolean
  /** Where the records can still be found. */
  readonly copies: readonly string[]
}
