export {
  type EpochEntry,
  formatEpochCheckpoint,
  formatOffsetCheckpoint,
  parseEpochCheckpoint,
  parseOffsetCheckpoint,
} from './checkpoint-file.ts'
export type { CleanerSettings } from './cleaner/log-cleaner.ts'
export { findCorruptFiles } from './dir-scan.ts'
export { offsetOfFileName, parsePartitionDir, segmentFileName } from './format.ts'
export type { LocalSegment, SegmentFiles } from './local-segments.ts'
export { durabilityOf } from './log-core.ts'
export { type CheckpointName, LogDir, type LogDirOptions } from './log-dir.ts'
export { DuplicateLogError, LogManager, type LogManagerOptions } from './log-manager.ts'
export {
  type CleanShutdownMarker,
  type MetaProperties,
  readMetaProperties,
  writeMetaProperties,
} from './meta-properties.ts'
export { isNoSpace } from './no-space.ts'
export { OffsetIndex } from './offset-index.ts'
export { CorruptLogError } from './partition-files.ts'
export { PartitionLog } from './partition-log.ts'
export { formatPartitionMetadata, parsePartitionMetadata } from './partition-metadata.ts'
export {
  decodeProducerSnapshot,
  encodeProducerSnapshot,
  type ProducerSnapshotEntry,
} from './producer-snapshot.ts'
export {
  type RemoteFetch,
  type RemoteHistory,
  type RemoteLog,
  RemoteLogError,
  type RemoteRecords,
  type RemoteStart,
} from './remote-log.ts'
export { found, nothingAt } from './results.ts'
export { validBatches } from './scan.ts'
export { isBatchOfEntry } from './segment-indexes.ts'
export { DEFAULT_TAIL_BYTES, TailBudget } from './tail-budget.ts'
export { TimeIndex } from './time-index.ts'
export { decodeAborted, encodeAborted } from './transaction-index.ts'
export {
  type AbortedTransaction,
  type ActiveProducer,
  type AppendOptions,
  type AppendOrigin,
  type AppendResult,
  type CheckpointEntry,
  DEFAULT_CONCURRENT_FLUSHES,
  DEFAULT_LOG_CONFIG,
  type Durability,
  type EndTxnMarkerAppend,
  type LogConfig,
  type LogState,
  type LogWorld,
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
export { recoverWal } from './wal/recovery.ts'
