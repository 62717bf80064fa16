/**
 * The topics that the platform creates, and how each tool treats them. Clusters store data under these names, so they
 * must not change. This module has no imports, because the console also loads it in the browser.
 */

export const GROUP_TOPIC = '__consumer_offsets'
export const TRANSACTION_TOPIC = '__transaction_state'
export const SHARE_STATE_TOPIC = '__share_group_state'
export const REMOTE_LOG_METADATA_TOPIC = '__remote_log_metadata'
/** A default broker config that the brokers set: the id of the marker in the store that holds those segments. */
export const REMOTE_STORE_ID_CONFIG = 'ottla.remote.storage.id'
export const SCHEMAS_TOPIC = '_schemas'
export const DATA_KEY_TOPIC = '_dek_registry_keys'
export const PERSON_KEY_TOPIC = '_ottla_person_keys'
/** The three Connect names are defaults, which a worker can override. */
export const CONNECT_CONFIG_TOPIC = 'connect-configs'
export const CONNECT_OFFSETS_TOPIC = 'connect-offsets'
export const CONNECT_STATUS_TOPIC = 'connect-status'
/** Compacted. The descriptors of captured tables, keyed by their topics. */
export const TABLES_TOPIC = '_ottla_tables'
export const SQL_COMMANDS_TOPIC = '_sql-commands'
/** Begins the application id of every persistent query, and so the names of its internal topics. */
export const SQL_PREFIX = 'sql-'
/**
 * `delete.retention.ms` for captured tables and SQL tables. With Kafka's default of a day, a sink or query that is down
 * for a weekend would keep deleted rows forever.
 */
export const TABLE_TOMBSTONE_RETENTION_MS: number = 30 * 86_400_000
/** Compacted. Brokers report the progress of mirrors here. */
export const MIRROR_STATUS_TOPIC = '_ottla_mirrors'
/** Compacted. Keyed by the URL of a backup. */
export const BACKUPS_TOPIC = '_ottla_backups'
/** Catalog entries as JSON, keyed by `topic/NAME`. */
export const CATALOG_TOPIC = '_ottla_catalog'
/** Compacted. Stores shared filters. */
export const CONSOLE_TOPIC = '_ottla-console'
/** The value of `ottla.audit.topic` in development. Other clusters choose their own name. */
export const DEV_AUDIT_TOPIC = '_ottla_audit'
/** ALTER_CONFIGS for this prefix plus a topic's name allows unmasking that topic. No such topic exists. */
export const UNMASK_PREFIX = '_unmask.'

/** The default group ids of the registries and of the Connect workers. */
export const REGISTRY_GROUP = 'schema-registry'
export const CONNECT_GROUP = 'connect-cluster'

/**
 * The order in which a backup reads end offsets. Committed offsets come first, so that the cut contains everything that
 * was written before their commit. Schemas come last, so that it contains the schema of every record.
 */
export const CUT_PHASES = ['offsets', 'possible-offsets', 'data', 'schemas'] as const

export interface TopicPolicy {
  /** The feature that creates the topic. null if the name does not identify one. */
  readonly owner:
    | 'brokers'
    | 'Schema Registry'
    | 'Kafka Connect'
    | 'MirrorMaker'
    | 'the SQL server'
    | 'Streams'
    | 'consumers'
    | 'mirroring'
    | 'backup'
    | 'catalog'
    | 'console'
    | null
  /** The records may contain credentials, keys or audit events. MCP neither reads nor writes them. */
  readonly isSecret: boolean
  /**
   * The owner acts on the records with its own permissions, so a writer controls the owner. Wildcard and prefixed ACLs
   * do not allow changes, and services never write to the topic on behalf of a user.
   */
  readonly isControl: boolean
  /** A control topic that wildcard and prefixed ACLs do not open for reading either. */
  readonly isReadRestricted: boolean
  /** The console and SHOW TOPICS treat the topic as internal, even if Kafka does not. */
  readonly isHidden: boolean
  /** The owner deletes records as soon as it has processed them. */
  readonly isPurged: boolean
  /** True if it is named like the changelog of a state store. */
  readonly isChangelog: boolean
  /**
   * - `by-pattern`: the mirror's `topics` and `exclude` decide.
   * - `opt-in`: likewise, but the default `exclude` matches, because the owner would start the source's workload.
   * - `with-schemas`: only the mirror's `schemas` setting decides.
   */
  readonly mirror: 'by-pattern' | 'opt-in' | 'with-schemas' | 'never'
  /** `keyring`: stored separately, so that keys can be erased. `never`: also ignored in the target of a restore. */
  readonly backup: 'records' | 'keyring' | 'never'
  readonly cutPhase: (typeof CUT_PHASES)[number]
  /** What `ottla apply --prune` does if the project file does not declare the topic. */
  readonly prune: 'delete' | 'keep'
  /** How `ottla erase` treats a person's records. `report`: only the owner can delete them. `skip`: not searched. */
  readonly erase: 'tombstone' | 'report' | 'skip'
}

interface PolicyRow extends Partial<TopicPolicy> {
  /** Exact names, or patterns. Patterns of `opt-in` rows must be valid RE2 and match the whole name. */
  readonly topics: readonly (string | RegExp)[]
}

const USER_TOPIC: TopicPolicy = {
  owner: null,
  isSecret: false,
  isControl: false,
  isReadRestricted: false,
  isHidden: false,
  isPurged: false,
  isChangelog: false,
  mirror: 'by-pattern',
  backup: 'records',
  cutPhase: 'data',
  prune: 'delete',
  erase: 'tombstone',
}

/** State that describes one cluster and would be wrong in any other. */
const CLUSTER_LOCAL = { mirror: 'never', backup: 'never' } as const
/** The state of a service, which is never keyed by a person's id. */
const SERVICE_STATE = { isHidden: true, erase: 'skip' } as const
const KEY_TOPIC_POLICY = { owner: 'Schema Registry', isSecret: true, ...SERVICE_STATE, backup: 'keyring' } as const
const CONNECT_TOPIC_POLICY = { owner: 'Kafka Connect', ...SERVICE_STATE, mirror: 'opt-in', prune: 'keep' } as const
const REDRIVE_HELPER = /\.(retry\.\d+|redriven)$/

const KEY_TOPIC_VARIANTS = [/^_dek_registry_keys_/, /^_ottla_person_keys_/]

/** The application id, `sql-SINK-CHECKSUM`, ends at the last checksum, because a sink's name can contain one too. */
const SQL_INTERNAL_TOPIC =
  /^(sql-.{1,249}-[\da-f]{8})-(?:.{1,249}-(?:changelog|repartition|topic)|topology-(?:reports|manifest))$/
const SQL_GROUP = /^sql-.{1,249}-[\da-f]{8}$/
/** Streams appends its process id and the number of the thread. */
const SQL_TRANSACTIONAL_ID = /^sql-.{1,249}-[\da-f]{8}-[\w-]{22}-\d{1,10}$/

const CONTROL_ROWS: readonly PolicyRow[] = [
  { topics: [GROUP_TOPIC, TRANSACTION_TOPIC, SHARE_STATE_TOPIC, REMOTE_LOG_METADATA_TOPIC], isControl: true },
  { topics: [SCHEMAS_TOPIC, DATA_KEY_TOPIC, PERSON_KEY_TOPIC, ...KEY_TOPIC_VARIANTS], isControl: true },
  { topics: [CONNECT_OFFSETS_TOPIC, CONNECT_STATUS_TOPIC, TABLES_TOPIC], isControl: true },
  { topics: [MIRROR_STATUS_TOPIC, BACKUPS_TOPIC], isControl: true },
  {
    topics: [
      CONNECT_CONFIG_TOPIC,
      /^mm2-configs\..*\.internal$/,
      SQL_COMMANDS_TOPIC,
      SQL_INTERNAL_TOPIC,
      DEV_AUDIT_TOPIC,
    ],
    isControl: true,
    isReadRestricted: true,
  },
]

/** Every matching row applies, and later rows override earlier ones. */
const POLICY_TABLE: readonly PolicyRow[] = [
  // Names derived from an application id, a group or a dead letter topic. They are copied like user topics.
  { topics: [/-changelog$/], owner: 'Streams', isChangelog: true, prune: 'keep', erase: 'report' },
  {
    topics: [
      /-(repartition|topology-reports|topology-manifest)$/,
      /-subscription-(registration|response)(-.*)?-topic$/i,
    ],
    owner: 'Streams',
    prune: 'keep',
  },
  { topics: [/-repartition$/], isPurged: true },
  { topics: [/-topology-manifest$/], erase: 'skip' },
  { topics: [REDRIVE_HELPER], owner: 'consumers', prune: 'keep' },

  // Naming conventions, which cover configurable names and other vendors' topics. User topics can match too, so these
  // rows never exclude a topic from a backup, and a mirror warns when it skips a topic that has no owner.
  { topics: [/^_/], isSecret: true, prune: 'keep' },
  { topics: [/^__/], owner: null, mirror: 'never', erase: 'skip' },
  {
    topics: [/connect.*[-_.](configs?|offsets?|status(es)?)$/, /^mm2-/, /\.internal$/, /\.retry\.\w+$/],
    prune: 'keep',
  },
  { topics: [/connect.*configs?$/i, /^mm2-configs\./i], isSecret: true },
  { topics: [/offsets/], cutPhase: 'possible-offsets' },

  { topics: [GROUP_TOPIC], owner: 'brokers', mirror: 'never', cutPhase: 'offsets' },
  { topics: [TRANSACTION_TOPIC, SHARE_STATE_TOPIC, REMOTE_LOG_METADATA_TOPIC], owner: 'brokers', ...CLUSTER_LOCAL },
  { topics: [DEV_AUDIT_TOPIC], owner: 'brokers', isSecret: true, erase: 'skip' },
  { topics: [MIRROR_STATUS_TOPIC], owner: 'mirroring', ...SERVICE_STATE, ...CLUSTER_LOCAL },
  { topics: [BACKUPS_TOPIC], owner: 'backup', ...SERVICE_STATE, ...CLUSTER_LOCAL },
  { topics: [CATALOG_TOPIC], owner: 'catalog', ...SERVICE_STATE },
  { topics: [CONSOLE_TOPIC], owner: 'console', ...SERVICE_STATE },
  { topics: [SCHEMAS_TOPIC], owner: 'Schema Registry', ...SERVICE_STATE, mirror: 'with-schemas', cutPhase: 'schemas' },
  // Without the keys, the encrypted fields of mirrored records would be unreadable.
  { topics: [DATA_KEY_TOPIC, PERSON_KEY_TOPIC], ...KEY_TOPIC_POLICY, mirror: 'with-schemas' },
  // A registry with a custom schema topic appends that topic's name.
  { topics: KEY_TOPIC_VARIANTS, ...KEY_TOPIC_POLICY },
  { topics: [CONNECT_CONFIG_TOPIC], ...CONNECT_TOPIC_POLICY, isSecret: true },
  { topics: [CONNECT_OFFSETS_TOPIC], ...CONNECT_TOPIC_POLICY, cutPhase: 'offsets' },
  { topics: [CONNECT_STATUS_TOPIC], ...CONNECT_TOPIC_POLICY },
  { topics: [TABLES_TOPIC], owner: 'Kafka Connect', ...SERVICE_STATE },
  { topics: [/^mm2-.*\.internal$/], owner: 'MirrorMaker', mirror: 'opt-in' },
  { topics: [/^heartbeats$/, /\.checkpoints\.internal$/], owner: 'MirrorMaker', prune: 'keep' },
  { topics: [SQL_COMMANDS_TOPIC], owner: 'the SQL server', ...SERVICE_STATE, mirror: 'opt-in' },
  ...CONTROL_ROWS,
]

/** The default `exclude` pattern of a mirror, in RE2 syntax. */
export const DEFAULT_MIRROR_EXCLUDE: string = POLICY_TABLE.filter(({ mirror }) => mirror === 'opt-in')
  .flatMap(({ topics }) => topics.map((topic) => (typeof topic === 'string' ? topic : topic.source)))
  .join('|')

export function topicPolicy(name: string): TopicPolicy {
  const policy = { ...USER_TOPIC }
  for (const row of POLICY_TABLE) {
    if (!matches(row, name)) continue
    const { topics: _, ...overrides } = row
    Object.assign(policy, overrides)
  }
  return policy
}

/** True for the exact names in the table. Its patterns do not count, because anyone can choose a name that matches. */
export function isSystemTopicName(name: string): boolean {
  return POLICY_TABLE.some(({ topics }) => topics.includes(name))
}

function matches({ topics }: PolicyRow, name: string): boolean {
  return topics.some((topic) => (typeof topic === 'string' ? topic === name : topic.test(name)))
}

/** The application id of the persistent query that owns an internal topic, or null for any other topic. */
export function sqlApplicationOf(topic: string): string | null {
  return SQL_INTERNAL_TOPIC.exec(topic)?.[1] ?? null
}

/** True for the group of a persistent query. */
export function isSqlGroup(groupId: string): boolean {
  return SQL_GROUP.test(groupId)
}

/** True for the transactional ids of a persistent query. */
export function isSqlTransactionalId(transactionalId: string): boolean {
  return SQL_TRANSACTIONAL_ID.test(transactionalId)
}

/** The control topics and groups with custom names. Those with default names are always included. */
export interface ControlResources {
  readonly topics: ReadonlySet<string>
  readonly groups: ReadonlySet<string>
}

export const DEFAULT_CONTROL_RESOURCES: ControlResources = { topics: new Set(), groups: new Set() }

/** Extends `isControl` of the topic's policy to custom names, and is fast enough for every request. */
export function isControlTopic(name: string, custom: ControlResources): boolean {
  return custom.topics.has(name) || CONTROL_ROWS.some((row) => matches(row, name))
}

/** True for the groups in which services elect a leader and divide their work. */
export function isControlGroup(groupId: string, custom: ControlResources): boolean {
  return groupId === REGISTRY_GROUP || groupId === CONNECT_GROUP || custom.groups.has(groupId)
}

/** True if a service or library manages the topic, so that a project file is not expected to declare it. */
export function isManagedTopic(name: string): boolean {
  return topicPolicy(name).prune === 'keep'
}

/** True if the topic stores the keys of encrypted fields. */
export function isKeyTopic(name: string): boolean {
  return topicPolicy(name).backup === 'keyring'
}

/** True for retry topics and redrive ledgers, whose names or records resemble those of dead letter topics. */
export function isRedriveHelper(name: string): boolean {
  return REDRIVE_HELPER.test(name)
}

/** True for the platform's topics that are always created with `cleanup.policy=compact`. */
export function isCompactedSystemTopic(name: string): boolean {
  return (
    isKeyTopic(name) ||
    [
      GROUP_TOPIC,
      TRANSACTION_TOPIC,
      SCHEMAS_TOPIC,
      CONNECT_CONFIG_TOPIC,
      CONNECT_OFFSETS_TOPIC,
      CONNECT_STATUS_TOPIC,
      TABLES_TOPIC,
      MIRROR_STATUS_TOPIC,
      BACKUPS_TOPIC,
      CATALOG_TOPIC,
      CONSOLE_TOPIC,
    ].includes(name)
  )
}
