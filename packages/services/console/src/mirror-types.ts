/** What the API returns about mirrors. Times are in ms since 1970. */

export interface MirrorList {
  readonly time: number
  /** null if the user may not see mirrors. Apache Kafka has none. */
  readonly mirrors: readonly MirrorRow[] | null
}

export interface MirrorProgress {
  /** In records. null if it is unknown. */
  readonly lag: number | null
  /** The time since the mirror was last caught up. null if it never was. */
  readonly lagMs: number | null
  /** When the source cluster last responded. */
  readonly lastContactMs: number | null
}

export interface MirrorRow extends MirrorProgress {
  readonly name: string
  /** The source cluster's bootstrap servers. */
  readonly from: string
  /** A regular expression. */
  readonly topics: string
  readonly state: 'mirroring' | 'paused' | 'promoting' | 'stopping' | 'stopped'
  /** Describes anything that the mirror should copy but cannot. */
  readonly problems: readonly string[]
  readonly warnings: readonly string[]
  /** What a promotion or a stop waits for. */
  readonly waitingFor: string | null
  readonly partitions: readonly MirrorPartitionRow[]
}

export interface MirrorPartitionRow extends MirrorProgress {
  readonly topic: string
  readonly partition: number
  readonly state: 'mirroring' | 'paused' | 'waiting' | 'failed' | 'truncating' | 'stopping' | 'stopped'
  readonly reason: string | null
  /** Describes records that the source has deleted before they were copied. */
  readonly gap: string | null
}
