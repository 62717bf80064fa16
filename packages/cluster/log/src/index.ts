export { DEFAULT_TAIL_BYTES, TailBudget } from './append/tail-budget.ts'
export type { UnwrittenBudget } from './append/unwritten-budget.ts'
export type { CleanerSettings } from './cleaner/log-cleaner.ts'
export {
  type EpochEntry,
  formatEpochCheckpoint,
  formatOffsetCheckpoint,
  parseEpochCheckpoint,
  parseOffsetCheckpoint,
} from './directory/checkpoint-file.ts'
export { findStrayDirectories, type StrayDirectory } from './directory/dir-scan.ts'
export { type CheckpointName, LogDir, type LogDirOptions } from './directory/log-dir.ts'
export type { FormerLoss, LossEntry } from './directory/loss-ledger.ts'
export {
  type CleanShutdownMarker,
  type MetaProperties,
  readMetaProperties,
  writeMetaProperties,
} from './directory/meta-properties.ts'
export type { MovedLog, StoredBatch } from './directory/moved-log.ts'
export { isNoSpace } from './directory/no-space.ts'
export { formatPartitionMetadata, parsePartitionMetadata } from './directory/partition-metadata.ts'
export { decodeVersionedFile, encodeVersionedFile, UnsupportedFormatError } from './directory/versioned-file.ts'
export type { LogManagerOptions } from './manager/context.ts'
export { LogManager } from './manager/log-manager.ts'
export { MoveMarkers } from './manager/move-markers.ts'
export { PartitionLog } from './partition-log.ts'
export { MAX_PRODUCER_IDS_KEY } from './producer/producer-budget.ts'
export {
  decodeProducerSnapshot,
  encodeProducerSnapshot,
  type ProducerSnapshotEntry,
} from './producer/producer-snapshot.ts'
export { recordLosses } from './recovery/actions.ts'
export { decideRecovery, type RecoveryAction } from './recovery/decision.ts'
export { DuplicateLogError } from './recovery/duplicate-logs.ts'
export { type FoundLogs, findLogs } from './recovery/find-logs.ts'
export { visitIntactBatches } from './recovery/intact-batches.ts'
export { checkForLosses } from './recovery/offline-check.ts'
export { CorruptLogError } from './recovery/partition-files.ts'
export type { QuarantinedLog } from './recovery/quarantined-log.ts'
export type { LocalSegment, SegmentFiles } from './remote/local-segments.ts'
export {
  type RemoteFetch,
  type RemoteHistory,
  type RemoteLog,
  RemoteLogError,
  type RemoteRecords,
  type RemoteStart,
} from './remote/remote-log.ts'
export { emptyReadResult, successfulRead } from './results.ts'
export { offsetOfFileName, parsePartitionDir, segmentFileName } from './segment/format.ts'
export { OffsetIndex } from './segment/offset-index.ts'
export { scanBatches, scanOptionsFrom, validBatches } from './segment/scan.ts'
export { isBatchOfEntry } from './segment/segment-indexes.ts'
export { TimeIndex } from './segment/time-index.ts'
export { decodeAborted, encodeAborted } from './segment/transaction-index.ts'
export {
  type AbortedTransaction,
  type ActiveProducer,
  type AppendOptions,
  type AppendOrigin,
  type AppendResult,
  type CheckpointEntry,
  DEFAULT_LOG_CONFIG,
  type Durability,
  type EndTxnMarkerAppend,
  type LogConfig,
  type LogState,
  type LogWorld,
  MAX_CONCURRENT_FLUSHES,
  type OpenLogOptions,
  type ReadOptions,
  type ReadResult,
  type RecordError,
  type Retainer,
  type SharedLimits,
  type TimestampOffset,
} from './types.ts'
export { parseMarkerFileName, WAL_DIR } from './wal/format.ts'
export type { WalLimits } from './wal/limits.ts'
