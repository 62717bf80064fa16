export {
  type Applications,
  applicationsAmong,
  describeStopped,
  findApplications,
  type Impact,
  ownersOfInternalTopics,
} from './applications/applications.ts'
export {
  ADD_PARTITIONS_ADVICE,
  impactOfAddingPartitions,
  impactOfDeletingTopic,
  planOffsetChange,
  replayedTopics,
} from './applications/changes.ts'
export {
  applicationOfManifest,
  couldBeInternal,
  describePendingRebuild,
  inexactRecord,
  type Manifest,
  ManifestStore,
  memberHosts,
  partTopic,
  rebuildCommand,
  reportTopic,
  unlessUnreadable,
  writtenTopics,
} from './applications/manifest.ts'
export { executeRebuild } from './applications/rebuild.ts'
export { isStart, planRebuild, type RebuildPlan, type RebuildSubject, subjectOf } from './applications/rebuild-plan.ts'
export { followRebuild } from './applications/rebuild-progress.ts'
export { describeRepeatingGroups, findHarmedGroups, type RepeatingGroup } from './applications/repeating-groups.ts'
export { parseReport, type StreamsReport } from './applications/reports.ts'
export { type AuditQuery, findAuditTopic, type OffsetRange, readAudit, readUses } from './audit.ts'
export { type BackupReport, readBackups, reportBackup } from './backup-notes.ts'
export { CAPTURE_TIME_HEADER, decodeCaptureTime, encodeCaptureTime } from './capture-time.ts'
export {
  type CatalogEntry,
  deleteCatalogEntries,
  NO_ENTRY,
  normalizeEntry,
  readCatalog,
  TopicCatalog,
  writeCatalog,
} from './catalog.ts'
export { findDeclaredSubjects } from './declared-subjects.ts'
export {
  countBefore,
  countOf,
  type DeletionPlan,
  describeRecords,
  fetchPositions,
  planGroupDeletion,
  planTopicDeletion,
  planUserDeletion,
} from './deletions.ts'
/** @internal It calls an internal method of the client, which the published types omit. */
export { describeOutOfRange, type LagSummary, type MeasuredLag, measureLag, summarizeLag } from './group-lag.ts'
export {
  checkHealth,
  controllersAmong,
  directoryProblems,
  type HealthProblem,
  isCaughtUp,
  probeQuorum,
  probeTransactions,
  quorumProblems,
  type ReportedLoss,
  reportedLosses,
} from './health.ts'
export {
  aclKey,
  aclsByKey,
  aclText,
  createAclMatcher,
  indexAcls,
  isGrant,
  isKnownAcl,
  narrowAcls,
  parseAclReportEntry,
  toAclReport,
} from './mirrors/acl-sets.ts'
export { compareMirror, uncopiedProblems } from './mirrors/compare-mirror.ts'
export { type MirrorPromoteOptions, Mirrors, type MirrorWaitOptions, randomProducerIdFloor } from './mirrors/mirrors.ts'
export {
  type BrokerReport,
  brokerReportKey,
  type Checkpoint,
  checkpointKey,
  groupReportKey,
  type LinkReport,
  linkReportKey,
  MirrorReports,
  type PartitionReport,
  type ReportedState,
  reportedName,
  sharedGrantsKey,
} from './mirrors/reports.ts'
export { beginReverse, planReverse, type ReversePlan } from './mirrors/reverse.ts'
export { describeAclConflict, findRevocations } from './mirrors/revocations.ts'
export { matchesSourceBatch } from './mirrors/same-batch.ts'
export { type MirrorPartitionStatus, type MirrorSettings, type MirrorStatus } from './mirrors/status.ts'
export { comparePartition } from './mirrors/verify.ts'
export { wholeBatches } from './mirrors/whole-batches.ts'
export { OutOfSyncReplicas } from './out-of-sync.ts'
export { describePipeline, type PipelinePart } from './pipeline.ts'
export { RECORD_OVERHEAD_BYTES, sizeOfRecord, sizeOfRecords } from './record-size.ts'
/** @internal Its types would pull the whole schema package into those of `ottla/mirroring`. */
export { RegistryFallback } from './registry-fallback.ts'
export { type RemotePartition, RemoteUsage } from './remote-usage.ts'
export { fetchRetention, isExpired, type Retention } from './retention.ts'
export { prepareCompacted } from './store/compacted-topic.ts'
export { readOnlyReason } from './store/read-only.ts'
export { cappedReplicationFactor } from './store/replication-factor.ts'
export { TopicLog } from './store/topic-log.ts'
export { TopicStore } from './store/topic-store.ts'
export {
  type CheckedWrite,
  checkedWrite,
  findOrderConflict,
  findWriteConflict,
  inspectStoredRecords,
  type StoredRecords,
  type WriteConflict,
} from './stored-records.ts'
export {
  ledgerHandoverRecord,
  parseSchemaIdGap,
  type SwitchRecord,
  schemaIdGapRecord,
} from './switch-records.ts'
export {
  openTableDescriptors,
  readTableDescriptors,
  type SchemaReference,
  type TableDescriptor,
  type TableSchemas,
} from './table-descriptors.ts'
export { TimestampMerger } from './timestamp-merger.ts'
export { type ReaderGroup, readersOfTopics } from './topic-readers.ts'
export {
  fetchTopicRights,
  ignoreInaccessible,
  isAllowedOnCluster,
  mayAlterCluster,
  rightsOfTopics,
  type TopicRights,
  unmaskRefusal,
} from './topic-rights.ts'
