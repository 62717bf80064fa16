/** The broker's settings for groups. Each comment has the key in `server.properties`. */
export interface GroupConfig {
  /** `group.min.session.timeout.ms` */
  readonly minSessionTimeoutMs: number
  /** `group.max.session.timeout.ms` */
  readonly maxSessionTimeoutMs: number
  /** `group.initial.rebalance.delay.ms` */
  readonly initialRebalanceDelayMs: number
  /** `group.max.size`: the largest number of members in a classic group. */
  readonly maxSize: number
  readonly consumer: ConsumerGroupConfig
  readonly streams: StreamsGroupConfig
  readonly share: ShareGroupConfig
  /** `offset.metadata.max.bytes`. Like Kafka, it counts UTF-16 code units, in spite of its name. */
  readonly offsetMetadataMaxBytes: number
  /** `offsets.retention.minutes` in milliseconds. */
  readonly offsetsRetentionMs: number
  /** `offsets.retention.check.interval.ms` */
  readonly offsetsRetentionCheckIntervalMs: number
}

/** Settings for groups with the protocol of KIP-848. */
export interface ConsumerGroupConfig {
  /** The current settings of a group. An admin client can change them at any time. */
  readonly settings: (groupId: string) => MemberTimeouts
  /** `group.consumer.max.size` */
  readonly maxSize: number
  /**
   * `group.consumer.migration.policy`, in lower case: whether a group with members may change to this protocol, and
   * back.
   */
  readonly migrationPolicy: string
  /** `group.consumer.assignors`: names of assignors. The first one is the default. */
  readonly assignors: readonly string[]
  /** `group.consumer.regex.refresh.interval.ms`: how often patterns are resolved again, to follow ACL changes. */
  readonly regexRefreshIntervalMs: number
}

/** Settings for groups of Kafka Streams applications (KIP-1071). */
export interface StreamsGroupConfig {
  /** `group.streams.max.size` */
  readonly maxSize: number
  /** The current settings of a group. An admin client can change them at any time. */
  readonly settings: (groupId: string) => StreamsGroupSettings
}

/** Each of these is a config of the group. The broker's config `group.NAME` is its default. */
export interface StreamsGroupSettings {
  /** `streams.session.timeout.ms` */
  readonly sessionTimeoutMs: number
  /** `streams.heartbeat.interval.ms` */
  readonly heartbeatIntervalMs: number
  /** `streams.assignment.interval.ms`: the shortest time between two assignments. */
  readonly assignmentIntervalMs: number
  /** `streams.initial.rebalance.delay.ms`: how long a new group waits for more members before its first assignment. */
  readonly initialRebalanceDelayMs: number
  /** `streams.num.standby.replicas` */
  readonly standbyReplicas: number
  /** `streams.rack.aware.assignment.tags`: the tags that each client should have. */
  readonly rackAwareTags: readonly string[]
  /** `streams.task.offset.interval.ms`: how often clients report their task offsets. */
  readonly taskOffsetIntervalMs: number
  /** `streams.acceptable.recovery.lag`, which the broker passes on to clients. */
  readonly acceptableRecoveryLag: number
}

const DEFAULT_STREAMS_SETTINGS: StreamsGroupSettings = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5_000,
  assignmentIntervalMs: 1_000,
  initialRebalanceDelayMs: 3_000,
  standbyReplicas: 0,
  rackAwareTags: [],
  taskOffsetIntervalMs: 60_000,
  acceptableRecoveryLag: 10_000,
}

/** Settings for share groups (KIP-932). */
export interface ShareGroupConfig {
  /** `group.share.max.size` */
  readonly maxSize: number
  /** The current settings of a group. An admin client can change them at any time. */
  readonly settings: (groupId: string) => MemberTimeouts
}

/**
 * Configs of a consumer group or a share group, after `consumer.` or `share.`. The broker's config `group.NAME` is the
 * default of each.
 */
export interface MemberTimeouts {
  /** `session.timeout.ms` */
  readonly sessionTimeoutMs: number
  /** `heartbeat.interval.ms`, which the broker passes on to members. */
  readonly heartbeatIntervalMs: number
  /** `assignment.interval.ms`: the shortest time between two assignments. */
  readonly assignmentIntervalMs: number
}

const DEFAULT_TIMEOUTS: MemberTimeouts = {
  sessionTimeoutMs: 45_000,
  heartbeatIntervalMs: 5_000,
  assignmentIntervalMs: 1_000,
}

/** Kafka's defaults. */
export const defaultGroupConfig: GroupConfig = {
  minSessionTimeoutMs: 6_000,
  maxSessionTimeoutMs: 1_800_000,
  initialRebalanceDelayMs: 3_000,
  maxSize: 2_147_483_647,
  consumer: {
    settings: () => DEFAULT_TIMEOUTS,
    maxSize: 2_147_483_647,
    migrationPolicy: 'bidirectional',
    assignors: ['uniform', 'range'],
    regexRefreshIntervalMs: 600_000,
  },
  streams: { maxSize: 2_147_483_647, settings: () => DEFAULT_STREAMS_SETTINGS },
  share: { maxSize: 200, settings: () => DEFAULT_TIMEOUTS },
  offsetMetadataMaxBytes: 4_096,
  offsetsRetentionMs: 10_080 * 60_000,
  offsetsRetentionCheckIntervalMs: 600_000,
}

/**
 * The shortest time in ms that a new member waits for its first generation. It also applies if the session timeout is
 * shorter, because a first rebalance may take longer than a session.
 */
export const NEW_MEMBER_JOIN_TIMEOUT_MS: number = 5 * 60 * 1_000
