/** The broker's settings for the state of share groups. Each comment has the key in `server.properties`. */
export interface ShareStateConfig {
  /** `share.coordinator.snapshot.update.records.per.snapshot` */
  readonly updatesPerSnapshot: number
  /** `share.coordinator.cold.partition.snapshot.interval.ms` */
  readonly coldSnapshotIntervalMs: number
  /** `share.coordinator.state.topic.prune.interval.ms` */
  readonly pruneIntervalMs: number
}

/** Kafka's defaults. */
export const defaultShareStateConfig: ShareStateConfig = {
  updatesPerSnapshot: 500,
  coldSnapshotIntervalMs: 300_000,
  pruneIntervalMs: 300_000,
}
