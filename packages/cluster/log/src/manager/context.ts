/** The options of a `LogManager`, and what it shares with its parts. */
import type { Uuid } from '@ottla/base'
import type { CleanerSettings } from '../cleaner/log-cleaner.ts'
import type { FlushMarkers } from '../directory/flush-markers.ts'
import type { LogDir } from '../directory/log-dir.ts'
import type { OffsetCheckpoints } from '../directory/offset-checkpoints.ts'
import type { LogConfig, LogWorld } from '../types.ts'
import type { WalLimits } from '../wal/limits.ts'
import type { CurrentLogs, PartitionName } from './current-logs.ts'
import type { DataLosses } from './data-losses.ts'
import type { DirResources } from './dir-resources.ts'
import type { MoveMarkers } from './move-markers.ts'

export interface LogManagerOptions {
  /** Opened by the caller, who needs their ids first. */
  readonly dirs: readonly LogDir[]
  /** The settings of a topic, including defaults. */
  readonly configFor: (topic: string) => LogConfig
  /** See `OpenLogOptions.isTiered`. Used at startup, before `configFor` knows the topics. */
  readonly isTiered?: (topic: string) => boolean
  /** Describes a partition that the metadata assigns to this broker at startup. null for any other. */
  readonly assignmentOf?: (
    partition: PartitionName,
  ) => { readonly topicId: Uuid; readonly isSoleReplica: boolean } | null
  /** The epoch of the broker's last registration, according to the metadata at startup. */
  readonly registeredEpoch?: number | undefined
  /** The ids of the directories in that registration. */
  readonly registeredDirs?: readonly Uuid[] | undefined
  /** True if loading this log can be deferred to `openLater`. Only consulted after a clean shutdown. Default: false. */
  readonly mayOpenLater?: (partition: PartitionName) => boolean
  readonly world: LogWorld
  /** The memory for the newest records, which is also the budget for unwritten ones. */
  readonly tailBytes?: number
  /** See `ProducerBudget`. Default: no limit. */
  readonly maxProducerIds?: number
  /** Overrides limits of the write-ahead logs, so that tests reach them with little data. */
  readonly walLimits?: Partial<WalLimits> | undefined
  /** `log.retention.check.interval.ms` and the checkpoint intervals; Kafka's defaults. */
  readonly retentionCheckIntervalMs?: number
  readonly recoveryPointCheckpointIntervalMs?: number
  readonly logStartCheckpointIntervalMs?: number
  readonly highWatermarkCheckpointIntervalMs?: number
  /** The current configs of the cleaner. Default: Kafka's. */
  readonly cleaner?: () => CleanerSettings
  /** True if the directory should get no new logs (`cordoned.log.dirs`). Default: always false. */
  readonly isCordoned?: (dir: LogDir) => boolean
  /** The current `ottla.balancer.max.disk.percent`, as a fraction. See `directoriesWithSpace`. */
  readonly maxDiskUsage?: () => number
  /** Called when a directory went offline. Its logs are `failed`. */
  readonly onDirFailure?: (dir: LogDir, error: Error) => void
  /** The limit for moves between directories, in bytes per second. Default: no limit. */
  readonly moveBytesPerSecond?: () => number
  /** Called when a log has moved to another directory, is found damaged, or its disk is full or has space again. */
  readonly onChanged?: (partition: PartitionName) => void
  /** How fast the logs are read in the background to find damage. Default: 0, which means never. */
  readonly scrubBytesPerSecond?: number
}

export interface ManagerContext {
  readonly options: LogManagerOptions
  readonly logs: CurrentLogs
  readonly checkpoints: OffsetCheckpoints
  readonly resources: DirResources
  readonly flushMarkers: FlushMarkers
  readonly moveMarkers: MoveMarkers
  readonly losses: DataLosses
  /** Takes the directory offline. */
  readonly onFailure: (dir: LogDir, error: Error) => void
}
