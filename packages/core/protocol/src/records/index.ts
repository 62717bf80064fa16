export { AbortedBatches, type AbortedTransaction } from './aborted-batches.ts'
export { isHeaderComplete, lastOffsetOf, leaderEpochOf, maxTimestampOf, minBatchSize } from './any-magic.ts'
export * from './batch.ts'
export { BatchBuilder, type BatchOptions, endTxnMarkerBatch, type RecordHeader } from './batch-builder.ts'
export { type BatchLimits, produceLimits, READ_LIMITS } from './batch-limits.ts'
export {
  ControlRecordType,
  controlRecordKey,
  endTxnMarkerValue,
  readControlRecordType,
  readCoordinatorEpoch,
} from './control-record.ts'
export {
  isMessageLogAppendTime,
  type LegacyRecord,
  type LegacyResult,
  messageCodec,
  messageCrc,
  messageTimestamp,
  messageTimestampExact,
  readLegacyRecords,
} from './legacy.ts'
export { type BatchRecord, type RecordsResult, readHeaders, readRecords } from './read-records.ts'
export { type Compression, recompress } from './recompress.ts'
export { RecordCursor } from './record-cursor.ts'
export {
  needsRecompression,
  type RecordSummarizer,
  type RecordSummary,
  type SummaryRules,
  summarizeRecords,
} from './record-summary.ts'
