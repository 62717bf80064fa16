export { readBootstrapRecords, writeBootstrapCheckpoint } from './bootstrap-checkpoint.ts'
export {
  DamagedMetadataError,
  DivergedMetadataError,
  NotFormattedError,
  NotVoterError,
  nullIfDamaged,
} from './errors.ts'
export { type FormatOptions, type FormattedDir, formatStorage } from './format.ts'
export { LeaderTerm } from './leader-term.ts'
export type { CommittedBatch } from './log-batches.ts'
export { METADATA_LOG_DIR } from './metadata-dir.ts'
export type { MetadataSink } from './metadata-follower.ts'
export { DEFAULT_METADATA_LOG_CONFIG, type MetadataLogConfig, type StoredLogOptions } from './options.ts'
export { KRAFT_VERSIONS } from './quorum/core.ts'
export type { QuorumWatcher, RaftApi, RaftRequest, RaftResponse, Voter, VoterSet } from './quorum/interface.ts'
export { KRaftQuorum, type KRaftQuorumOptions } from './quorum/kraft-quorum.ts'
export { fetchLatestEpoch } from './quorum/latest-epoch.ts'
export { failedResponse } from './quorum/responses.ts'
export { votersRecordOf } from './quorum/voter-set.ts'
export type { LeaderAndEpoch, Quorum, QuorumDescription, QuorumListener, ReplicaDescription } from './quorum.ts'
export { type QuorumState, readQuorumState, writeQuorumState } from './quorum-state.ts'
export { importMetadataLog, recoverQuorum } from './recover-quorum.ts'
export {
  type IntactMetadata,
  type MetadataCopy,
  type ReplacementSnapshot,
  readIntactMetadata,
  replaceMetadataLog,
} from './salvage.ts'
export { setAside } from './set-aside.ts'
export { decodeSnapshot, parseSnapshotId, type SnapshotId, snapshotFileName } from './snapshot-file.ts'
export { StoredLog, type StoredLogListener } from './stored-log.ts'
export { type ControllerEndpoint } from './voters.ts'
