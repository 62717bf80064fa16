/** The API's response types, shared with the browser application. This file must not import anything. */

/** A 64-bit integer as text, because JavaScript's numbers lose digits from 2^53 on. */
export type Int64 = string

export type Role = 'viewer' | 'editor' | 'admin'

/** What an operation requires. `write` and `administer` change something. */
export type Permission = 'read' | 'write' | 'read-sensitive' | 'administer'

/** The console's own restrictions, which apply in addition to the cluster's ACLs. */
export interface Access {
  /** null if no roles apply to this user. */
  readonly role: Role | null
  readonly isReadOnly: boolean
}

export interface Overview {
  readonly time: number
  readonly clusterId: string
  /** The bootstrap address for clients. */
  readonly bootstrap: string
  /** How the user invokes the CLI, such as `npx ottla`. */
  readonly command: string
  /** The logged-in principal, such as `User:alice`. null without authentication. */
  readonly user: string | null
  /** The user's name at the identity provider. Users can often edit it, so it is only for display. */
  readonly displayName: string | null
  readonly access: Access
  readonly isDemoRunning: boolean
  readonly brokers: number
  readonly topics: number
  readonly partitions: number
  readonly groups: number
  /** False if groups may be missing, because a broker does not respond. */
  readonly hasAllGroups: boolean
  /** True if a group may be behind without appearing in `problems`. */
  readonly hasUnknownLag: boolean
  /** True if ACLs hide topics from this user. The counts and problems then cover only the others. */
  readonly hasHiddenTopics: boolean
  /** True if the user has no DESCRIBE permission on the cluster. Whether ACLs hide topics is then unknown. */
  readonly isClusterDenied: boolean
  /** Most severe first. */
  readonly problems: readonly Problem[]
  /** The checks that could not run, each with its reason. `problems` is complete only if there are none. */
  readonly unchecked: readonly string[]
  /** The number of active alerts without a delay. It includes those that cannot be checked at present. */
  readonly activeAlerts: number
  /** The groups that are furthest behind. */
  readonly readers: readonly GroupRow[]
  /** Newest first. */
  readonly events: readonly ClusterEvent[]
  readonly load: Load
  /** Ids of brokers that are unresponsive but not fenced. Their data is missing from the totals. */
  readonly silent: readonly number[]
  /** null while the cluster is reachable. Otherwise all other fields date from `since`. */
  readonly outage: Outage | null
}

export interface Outage {
  readonly since: number
  readonly message: string
}

export type ProblemKind =
  | 'offline'
  | 'broker'
  | 'controller'
  | 'directory'
  | 'disk'
  | 'replicas'
  | 'behind'
  | 'stopped'
  | 'out-of-range'
  | 'failed-records'
  | 'data-loss'
  | 'damage'
  | 'tiering'
  | 'uploads'
  | 'hanging-transaction'
  | 'long-transaction'
  | 'hot-partition'
  | 'mirror-failed'
  | 'mirror-waiting'
  | 'mirror-lag'
  | 'mirror-contact'
  | 'connector'
  | 'worker'

export interface Problem {
  readonly kind: ProblemKind
  readonly isBad: boolean
  /** A topic, a group, a connector, a mirror or the id of a broker. */
  readonly subject: string
  readonly text: string
  /** When the cluster says that it began, or else when the console first saw it. */
  readonly since: number
}

export interface ClusterEvent {
  readonly time: number
  readonly kind: 'topic' | 'group' | 'broker'
  /** The name of the topic or group, or the id of the broker. */
  readonly subject: string
  /** What happened to it: `created`. */
  readonly text: string
}

/** The last ten minutes in 30 equal buckets, newest last. null means unknown. */
export type TimeSeries = readonly (number | null)[]

export interface Load {
  /** Records per second. */
  readonly written: TimeSeries
  readonly read: TimeSeries
  /** The total consumer lag, in records. */
  readonly unread: TimeSeries
  /** Bytes of all replicas. */
  readonly stored: TimeSeries
  /** How full the fullest disk is, from 0 to 1. */
  readonly disk: TimeSeries
  /** The round-trip time of a small request, in ms. */
  readonly latencyMs: TimeSeries
}

export interface TopicRow {
  readonly name: string
  readonly isInternal: boolean
  /** True for a dead letter topic. */
  readonly isDeadLetter: boolean
  /** The name of the mirror that makes it read-only. null if there is none, or if the user may not see mirrors. */
  readonly mirror: string | null
  readonly partitions: number
  readonly replicas: number
  /**
   * Offsets between the start and the end. Compaction and transactions leave gaps, so there may be fewer records. null
   * if unknown.
   */
  readonly records: Int64 | null
  /** The size without replication. */
  readonly bytes: Int64 | null
  /** Records per second. */
  readonly written: number | null
  readonly recent: TimeSeries
  /** When the console last saw an end offset advance. Until it has, the newest record timestamp. */
  readonly lastWrite: number | null
  /** `delete`, `compact` or both. */
  readonly cleanup: string | null
  readonly retentionMs: Int64 | null
  readonly retentionBytes: Int64 | null
  /** null if the console does not know all groups, because a broker does not respond. */
  readonly groups: number | null
  /** The largest time lag among its groups. */
  readonly lagMs: number | null
  readonly health: 'ok' | 'missing replicas' | 'offline'
}

export interface TopicList {
  readonly time: number
  readonly topics: readonly TopicRow[]
}

/**
 * `not late yet`: the lag grows, but it is still below the limit of the group. `no commits`: the group has never
 * committed. `unknown`: what is known of the lag shows no problem, but the rest might.
 */
export type GroupStatus =
  | 'keeps up'
  | 'not late yet'
  | 'behind'
  | 'stopped'
  | 'out of range'
  | 'no members'
  | 'rebalancing'
  | 'no commits'
  | 'unknown'

export interface GroupRow {
  readonly id: string
  /** Classic, Consumer, Share or Streams. */
  readonly type: string
  readonly status: GroupStatus
  readonly members: number
  readonly topics: readonly string[]
  readonly unread: Int64 | null
  /** The age of the oldest unread record. null if unknown. */
  readonly lagMs: number | null
  /** True if the lag of a partition is unknown. `unread` and `lagMs` are then null, or lower bounds. */
  readonly isPartial: boolean
  /** The time lag at which the group counts as behind. It is higher for groups that commit infrequently. */
  readonly lateMs: number
  /** The direction of the lag. null until there are enough samples. */
  readonly trend: 'grows' | 'shrinks' | 'steady' | null
  /** Time lag in seconds. */
  readonly recent: TimeSeries
}

export interface GroupList {
  readonly time: number
  readonly groups: readonly GroupRow[]
}

export interface ApiFailure {
  readonly error: {
    readonly code: string
    readonly message: string
    /** For invalid SQL: the character offset in the submitted statements. */
    readonly offset?: number
  }
}

export interface TopicPage {
  readonly time: number
  /** Distinguishes the topic from an earlier one with the same name. */
  readonly topicId: string
  readonly topic: TopicRow
  readonly parts: readonly PartitionRow[]
  /** How far each group is behind in this topic. */
  readonly readers: readonly GroupRow[]
  readonly load: TopicLoad
  /** The latest backup that contains this topic. null if the user can read no such backup report. */
  readonly backup: LastBackup | null
}

export interface LastBackup {
  readonly url: string
  /** The point in time that the backup captures, in ms since 1970. */
  readonly atMs: number
}

/** A topic's produce and consume rates. */
export interface TopicLoad {
  /** Records per second over the last ten minutes, in 120 buckets. `read` sums the commits of all groups. */
  readonly written: TimeSeries
  readonly read: TimeSeries
  /** The records appended to each partition since `since`. null if its leader did not respond. */
  readonly byPartition: readonly (number | null)[]
  readonly since: number
}

export interface PartitionRow {
  readonly partition: number
  /** The id of a broker. null if the partition is offline. */
  readonly leader: number | null
  readonly replicas: readonly number[]
  /** The in-sync replicas (ISR). */
  readonly inSync: readonly number[]
  /** The other replicas, or all if there is no leader. */
  readonly outOfSync: readonly {
    readonly brokerId: number
    /** `down` if the broker does not run. null if it has declared no condition, as with Apache Kafka. */
    readonly condition:
      | 'lagging'
      | 'slow'
      | 'unverified'
      | 'rebuilding'
      | 'full'
      | 'damaged'
      | 'offline'
      | 'down'
      | null
  }[]
  /** The first offset, and the offset of the next record. null if the leader does not respond. */
  readonly start: Int64 | null
  readonly end: Int64 | null
  /** The size on the broker's local disk. */
  readonly bytes: Int64 | null
  /**
   * The bytes in the object store, and the records that are not there yet. null without tiered storage, or without READ
   * on `__remote_log_metadata`.
   */
  readonly remoteBytes: Int64 | null
  readonly uploadLag: Int64 | null
}

export interface Settings {
  readonly entries: readonly Setting[]
}

export interface Setting {
  readonly name: string
  /** null for secrets, and if there is no value. */
  readonly value: string | null
  /** Where the value comes from: `topic`, `connector`, `dynamic-broker`, `static-broker`, `default` and so on. */
  readonly origin: string
  readonly isReadOnly: boolean
  readonly isSecret: boolean
  readonly explanation: string | null
  /** Only for a setting of a connector that has no effect. */
  readonly warning?: string
}

export interface GroupPage {
  readonly time: number
  readonly group: GroupRow
  /** The group state as Kafka reports it. */
  readonly state: string
  readonly assignor: string
  /** The broker id of the group coordinator. */
  readonly coordinator: number
  readonly members: readonly MemberRow[]
  readonly parts: readonly GroupPartition[]
  /** The topic for records that a share group could not process. null if it has none. */
  readonly deadLetters: string | null
  /** For a share group, the lowest count first. null if unknown: only the leaders of the partitions know it. */
  readonly deliveries: readonly Deliveries[] | null
  /** True if the group is an application of `ottla/streams` that reports its steps. */
  readonly hasTopology: boolean
  /** The estimated time until the lag is zero. null if the lag is not shrinking. */
  readonly caughtUpInMs: number | null
  /** When retention removes the oldest unread record, in ms from now. null if never, or unknown. */
  readonly expiresInMs: number | null
  /** True if retention is known to remove none of the unread records. */
  readonly neverExpires: boolean
  /** Set if a committed offset is outside its log: `has missed up to 90 deleted records of orders-0.` */
  readonly outOfRange: string | null
  /** The last ten minutes in 120 buckets. */
  readonly behind: TimeSeries
  readonly written: TimeSeries
  readonly read: TimeSeries
}

/** The processor nodes of a Streams application, with metrics summed over its threads. */
export interface Topology {
  /** 0 if the application is not running, in which case `steps` comes from its last report. */
  readonly threads: number
  readonly tasks: number
  /** Parents come before their children. */
  readonly steps: readonly Step[]
}

export interface Step {
  readonly name: string
  readonly type: 'source' | 'processor' | 'sink'
  readonly subTopology: number
  /** The names of the steps before it. */
  readonly parents: readonly string[]
  /** What a source reads, or a sink writes. */
  readonly topics: readonly string[]
  readonly stores: readonly string[]
  /** Records received since the threads started. `rate` is per second. */
  readonly records: number
  readonly rate: number
  /** Late or failed records. */
  readonly dropped: number
  /**
   * For a source, the records in its topics that are not processed. For other steps, the records that wait for an async
   * function.
   */
  readonly lag: number
  /** True if the real lag may be higher, because no broker has recently confirmed the end of a partition. */
  readonly isLagStale: boolean
}

export interface MemberRow {
  readonly id: string
  readonly clientId: string
  readonly host: string
  /** The `group.instance.id`. */
  readonly instanceId: string | null
  readonly partitions: number
  readonly assigned: readonly AssignedPartitions[]
}

export interface AssignedPartitions {
  readonly topic: string
  readonly partitions: readonly number[]
}

/** The rebalances of a group that this console has seen. Brokers keep no such list. */
export interface RebalanceList {
  readonly time: number
  /** The start of the observed period. null if the coordinator has not described the group yet. */
  readonly since: number | null
  /** Newest first. */
  readonly rebalances: readonly Rebalance[]
}

export interface Rebalance {
  /** When the console saw it first. */
  readonly time: number
  readonly isOver: boolean
  /** The console polls, so it knows only bounds on the duration. `atMostMs` is null unless it observed both ends. */
  readonly atLeastMs: number
  readonly atMostMs: number | null
  readonly joined: MemberSample
  readonly left: MemberSample
  /** The number of members after the rebalance. */
  readonly members: number
  /** The number of reassigned partitions. null unless the console observed both ends. */
  readonly moved: number | null
}

export interface MemberSample {
  readonly count: number
  /** The first few members, identified by `group.instance.id` or else by client id. */
  readonly names: readonly string[]
}

export interface GroupPartition {
  readonly topic: string
  readonly partition: number
  /** The offset of the next record for the group. null if it has committed none. */
  readonly committed: Int64 | null
  /** null if the leader does not respond. */
  readonly end: Int64 | null
  /** null without `end`, if the committed offset is beyond it, and if the partition has records but no commit. */
  readonly unread: Int64 | null
  readonly lagMs: number | null
  /** Records that share group members have acquired but not acknowledged. null if unknown. */
  readonly inFlight: number | null
  /** The member that reads the partition. */
  readonly memberId: string | null
}

/** What a reset would change. */
export interface ResetPlan {
  readonly offsets: readonly PlannedPosition[]
}

export interface PlannedPosition {
  readonly topic: string
  readonly partition: number
  readonly before: Int64 | null
  readonly offset: Int64
}

export interface ClusterPage {
  readonly time: number
  readonly clusterId: string
  readonly brokers: readonly BrokerRow[]
  /** The log directories of the responsive brokers. Empty if the user is not authorized. */
  readonly directories: readonly DirectoryRow[]
  /** null for clusters with ZooKeeper, without the permission, or if the controllers do not respond. */
  readonly quorum: QuorumState | null
  /** Why the controllers did not respond. null if they did. */
  readonly quorumFailure: string | null
  readonly features: readonly FeatureRow[]
}

export interface BrokerRow {
  readonly id: number
  /** null for a dead broker of Kafka 3, which does not list fenced brokers. */
  readonly address: string | null
  readonly rack: string | null
  /** False if the controller has fenced it. */
  readonly isAlive: boolean
  /** True if it does not respond, although the controller has not fenced it. */
  readonly isSilent: boolean
  readonly leads: number
  readonly replicas: number
  /** null if unknown. */
  readonly bytes: Int64 | null
  /**
   * How much more it stores than the average broker: 0.2 is 20 % more, and -0.2 is 20 % less. null if there is nothing
   * to compare.
   */
  readonly skew: number | null
  /** How full its fullest disk is, from 0 to 1. */
  readonly disk: number | null
  /** The paths of offline log directories. */
  readonly broken: readonly string[]
}

export interface DirectoryRow {
  readonly broker: number
  readonly path: string
  /** For example KAFKA_STORAGE_ERROR. null if the directory works. */
  readonly error: string | null
  readonly replicas: number
  /** The size of its replicas. */
  readonly bytes: Int64
  /** The disk's free bytes, and its usage from 0 to 1. null if the broker does not report them. */
  readonly freeBytes: Int64 | null
  readonly disk: number | null
}

export interface QuorumState {
  readonly leader: number
  readonly epoch: number
  readonly nodes: readonly QuorumNode[]
}

export interface QuorumNode {
  readonly id: number
  readonly isVoter: boolean
  /** The node's lag in the metadata log, in records. */
  readonly missing: Int64
  /** The time since the node was last caught up. null if unknown. */
  readonly caughtUpMs: number | null
  readonly isCaughtUp: boolean
}

export interface FeatureRow {
  readonly name: string
  readonly level: number
  readonly highest: number
}

/** Broker-local state that the Kafka protocol does not expose. */
export interface BrokerLocalState {
  readonly broker: number
  readonly clusterId: string
  readonly connections: readonly OpenConnection[]
  readonly inFlight: readonly InFlight[]
}

export interface OpenConnection {
  /** The `client.id`. */
  readonly id: string
  readonly software: string
  readonly version: string
  readonly host: string
  readonly principal: string
  /** When it was opened. */
  readonly since: number
  /** Names of the topics that it has written. */
  readonly writes: readonly string[]
  /** The average rates since the previous request. null if that was over 30 s ago, or if the connection is new. */
  readonly rates: readonly WriteRate[] | null
  /** Measured like `rates`. */
  readonly traffic: ClientTraffic | null
  /** True if a quota has delayed it in the last 30 s. */
  readonly isThrottled: boolean
}

/** Rates per second. The bytes are those of whole requests and responses. */
export interface ClientTraffic {
  readonly requests: number
  readonly bytesIn: number
  readonly bytesOut: number
}

export interface WriteRate {
  readonly topic: string
  /** Records produced per second. */
  readonly perSecond: number
}

/** The records of a partition that a share group has acquired but not acknowledged. */
export interface InFlight {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly deliveries: readonly Deliveries[]
}

/** A share group's unacknowledged records with the same delivery count. */
export interface Deliveries {
  readonly deliveryCount: number
  /** Currently acquired by a member. */
  readonly acquired: number
  /** Awaiting redelivery. */
  readonly waiting: number
}

export interface ConnectorList {
  readonly time: number
  readonly connectors: readonly ConnectorRow[]
  /** One message for each Connect cluster that could not be queried. */
  readonly errors: readonly string[]
}

export type ConnectorStatusWord = 'running' | 'retrying' | 'paused' | 'stopped' | 'failed' | 'starting'

/** A connector of Kafka Connect. */
export interface ConnectorRow {
  /** Outside the default Connect cluster, `CLUSTER:NAME`. */
  readonly name: string
  readonly type: 'source' | 'sink' | 'unknown'
  /** The short name of its class, such as JdbcSource. */
  readonly kind: string
  readonly status: ConnectorStatusWord
  readonly tasks: number
  readonly failedTasks: number
  /** Why it has failed, or is retrying. */
  readonly reason: string | null
  readonly topics: readonly string[]
  /** The consumer group of a sink. */
  readonly group: string | null
  /** Records per second. */
  readonly perSecond: number | null
  /** Records that a sink has not read yet. */
  readonly unread: Int64 | null
  /** The age of the oldest record that a sink has not read. */
  readonly lagMs: number | null
}

export interface ConnectorPage {
  readonly time: number
  readonly connector: ConnectorRow
  readonly parts: readonly ConnectorTaskRow[]
  /** The source offsets. null for sinks, and if the worker does not report them. */
  readonly positions: readonly ConnectorPosition[] | null
  readonly slot: ConnectorSlot | null
  readonly warnings: readonly string[]
}

/** A source connector, and the queries, applications and sinks that its records reach. */
export interface Pipeline {
  readonly parts: readonly PipelinePartRow[]
}

export interface PipelinePartRow {
  readonly name: string
  readonly type: 'source' | 'query' | 'application' | 'sink'
  readonly inputs: readonly string[]
  readonly outputs: readonly string[]
  /** Why the part is stopped or waiting. null if it is running. */
  readonly problem: string | null
  /** The age of the oldest record that has not passed this part. null if it is unknown. */
  readonly delayMs: number | null
}

/** A PostgreSQL replication slot. */
export interface ConnectorSlot {
  readonly name: string
  readonly database: string
  /** The SQL statements that release it. */
  readonly cleanup: readonly string[]
  readonly retainedBytes: number | null
}

/** The connector itself, or one of its tasks. */
export interface ConnectorTaskRow {
  /** null for the connector itself. */
  readonly id: number | null
  readonly state: string
  /** The address of the worker that runs it. */
  readonly worker: string
  readonly reason: string | null
  readonly trace: string | null
}

export interface ConnectorPosition {
  /** The source partition, such as a table. */
  readonly part: string
  readonly position: string
}

export interface ConnectorKinds {
  readonly kinds: readonly ConnectorKind[]
  /** One message for each Connect cluster that could not be queried. */
  readonly errors: readonly string[]
}

export interface ConnectorKind {
  /** Outside the default Connect cluster, `CLUSTER:CLASS`. */
  readonly class: string
  readonly name: string
  readonly type: 'source' | 'sink'
}

/** The fields of a new connector, with their validation errors. */
export interface ConnectorForm {
  readonly fields: readonly FormField[]
}

export interface FormField {
  readonly name: string
  readonly type: 'text' | 'boolean' | 'password'
  readonly isRequired: boolean
  readonly isImportant: boolean
  readonly byDefault: string | null
  readonly explanation: string
  /** The allowed values. Empty if unrestricted. */
  readonly choices: readonly string[]
  readonly errors: readonly string[]
  /** Why the setting has no effect. null if the worker knows it. */
  readonly warning: string | null
}

/** The clients that are connected to the brokers. */
export interface ClientList {
  readonly time: number
  /** null if the console is not embedded in a broker, or the user is not authorized. Kafka has no API for this. */
  readonly clients: readonly ClientRow[] | null
  /** Ids of brokers that did not report their clients. */
  readonly silent: readonly number[]
}

/** The connections of one client. */
export interface ClientRow {
  /** The `client.id`. */
  readonly id: string
  /** The name and version of the client library. Empty if it reports none. */
  readonly software: string
  readonly host: string
  readonly principal: string
  readonly connections: number
  /** Ids of the brokers that it is connected to. */
  readonly brokers: readonly number[]
  readonly since: number
  readonly writes: readonly string[]
  /** One entry per topic and connection. null until a rate has been measured: poll again after a second. */
  readonly rates: readonly WriteRate[] | null
  /** The sum over its connections. null until a rate has been measured. */
  readonly traffic: ClientTraffic | null
  /** True if a quota has delayed it in the last 30 s. */
  readonly isThrottled: boolean
  /** The groups in which it is a member. */
  readonly groups: readonly string[]
}

/** Where records go: from applications to topics, and from there to consumer groups. */
export interface Flow {
  readonly time: number
  readonly topics: readonly FlowTopic[]
  readonly groups: readonly FlowGroup[]
  /** Source connectors, and the clients whose records no group or connector accounts for. */
  readonly producers: readonly FlowProducer[]
  /** False if the console is not inside a broker, or the user may not see clients. Then `producers` has no clients. */
  readonly hasClients: boolean
  /** The names of the connectors that have failed, or have a failed task. */
  readonly failedConnectors: readonly string[]
  /** Warnings about data that is currently missing from the flow. */
  readonly gaps: readonly string[]
}

export interface FlowTopic {
  readonly name: string
  readonly perSecond: number | null
}

export interface FlowGroup {
  readonly id: string
  /** `sink` is a connector, and `sql` a `create` of `ottla sql`. */
  readonly kind: 'consumer' | 'sink' | 'streams' | 'sql'
  readonly status: GroupStatus
  readonly lagMs: number | null
  readonly reads: readonly string[]
  /** The name of the sink connector that reads with this group. */
  readonly connector: string | null
  /** Its retry and dead letter topics, the sinks of its topology, and the topics of a client with the group's name. */
  readonly writes: readonly string[]
}

export interface FlowProducer {
  /** A client id, or the name of a connector. */
  readonly id: string
  readonly kind: 'client' | 'connector'
  readonly writes: readonly string[]
}

/** The cluster's ACLs. */
export interface AclList {
  /** null if the cluster has no authorizer, so that everybody may do everything. */
  readonly acls: readonly AclRow[] | null
}

/** An ACL binding. */
export interface AclRow {
  /** `User:*` means all users. */
  readonly principal: string
  /** The address of the client. `*` means all. */
  readonly host: string
  readonly permission: 'allow' | 'deny'
  readonly operation: string
  readonly resource: string
  /** With `prefixed`, the rule is for all names that begin with `name`. */
  readonly pattern: 'literal' | 'prefixed'
  /** `*` means all names. */
  readonly name: string
}

export interface AccessResponse {
  readonly isAllowed: boolean
  readonly reason: 'rule' | 'no rule' | 'no literal rule' | 'no rules for the resource' | 'super user' | 'no authorizer'
  /** The rule that decides. */
  readonly rule: AclRow | null
  /** The addresses and networks within the requested ones that get the opposite result. */
  readonly exceptions: readonly HostVerdict[]
  /** False if the console cannot know the super users, who may do everything. */
  readonly knowsSuperUsers: boolean
}

/** Who may use one topic. */
export interface TopicAccess {
  /** The ACLs that apply to the topic. null if the cluster has no authorizer, so everything is allowed. */
  readonly rules: readonly AclRow[] | null
  /** The super users, the users that the rules name, and last `User:*` for all others. */
  readonly users: readonly UserAccess[]
  /** False if the console cannot know the super users, and whether a topic without rules is open for everybody. */
  readonly knowsSuperUsers: boolean
}

export interface UserAccess {
  readonly principal: string
  /** The address of the client. `*` means all addresses that have no entry of their own. */
  readonly host: string
  readonly read: Verdict
  readonly write: Verdict
  readonly changeSettings: Verdict
  readonly addPartitions: Verdict
  /** Covers deleting the topic and deleting its records. */
  readonly delete: Verdict
}

export interface Verdict {
  readonly isAllowed: boolean
  readonly reason: 'rule' | 'no rule' | 'no literal rule' | 'no rules for the resource' | 'super user'
  /** The rule that decides. */
  readonly rule: AclRow | null
}

export interface HostVerdict extends Verdict {
  readonly host: string
}

export interface UserList {
  readonly users: readonly UserRow[]
}

export interface UserRow {
  readonly name: string
  /** SCRAM-SHA-256 and SCRAM-SHA-512. */
  readonly mechanisms: readonly string[]
}

export interface MoveList {
  readonly time: number
  readonly moves: readonly MovingPartition[]
  /** The latest reassignment started through this console. */
  readonly job: MoveJob | null
  /** null if automatic balancing is off, or its state is unavailable. */
  readonly balancer: BalancerState | null
}

export interface BalancerState {
  readonly state: 'paused' | 'waiting' | 'moving' | 'blocked' | 'balanced'
  readonly detail: string
  /** The number of running and planned moves. */
  readonly moves: number
  readonly remainingBytes: Int64
  readonly problems: readonly string[]
}

export interface MovingPartition {
  readonly topic: string
  readonly partition: number
  /** Ids of brokers. */
  readonly from: readonly number[]
  readonly to: readonly number[]
  /** The fraction copied, from 0 to 1. null if there is nothing to copy. */
  readonly share: number | null
}

export interface MoveJob {
  readonly partitions: number
  readonly bytes: Int64
  readonly copied: Int64
  /** True while the new replicas are not catching up. */
  readonly isStalled: boolean
  readonly state: 'runs' | 'done' | 'stopped' | 'failed'
  readonly error: string | null
}

export interface MovePlan {
  /** What the plan cannot achieve, and why. */
  readonly problems: readonly string[]
  readonly moves: readonly PlannedMove[]
  /** Bytes that brokers copy. */
  readonly bytes: Int64
  readonly brokers: readonly PlannedBroker[]
}

export interface PlannedMove {
  readonly topic: string
  readonly partition: number
  /** The broker that leads now. null if there is none. */
  readonly leader: number | null
  /** The current replicas. `target` lists the new ones, with the future leader first. */
  readonly replicas: readonly number[]
  /** The target of a reassignment that is already in progress. */
  readonly movingTo?: readonly number[]
  readonly target: readonly number[]
}

export interface PlannedBroker {
  readonly id: number
  readonly rack: string | null
  readonly before: BrokerLoad
  readonly after: BrokerLoad
}

export interface BrokerLoad {
  readonly leads: number
  readonly replicas: number
  readonly bytes: Int64
}
