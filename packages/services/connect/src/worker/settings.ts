/** The settings of a worker: Kafka's `connect-distributed.properties`. */
import {
  CONNECT_CONFIG_TOPIC,
  CONNECT_GROUP,
  CONNECT_OFFSETS_TOPIC,
  CONNECT_STATUS_TOPIC,
} from '@ottla/base/system-topics'
import { boolean, type ConfigKey, className, int, list, long, string } from '../config/key.ts'
import { implemented, noEffect, type OtherSettings, refused } from '../config/other-settings.ts'
import { type ConfigDefOf, type Props, withPrefix } from '../config/read.ts'
import { TUNING_SETTINGS } from './client-settings.ts'

const replicationFactorSetting = (topic: string): ConfigKey<number> =>
  int(`The replication factor of ${topic}. -1: the cluster default.`, { default: -1, importance: 'LOW' })

const OVERRIDE_POLICY_PATTERN =
  /^(org\.apache\.kafka\.connect\.connector\.policy\.)?(All|None|Principal|Allowlist)(ConnectorClientConfigOverridePolicy)?$/

export interface WorkerConfig {
  readonly 'group.id': string
  readonly 'session.timeout.ms': number
  readonly 'heartbeat.interval.ms': number
  readonly 'rebalance.timeout.ms': number
  readonly 'config.storage.topic': string
  readonly 'config.storage.replication.factor': number
  readonly 'offset.storage.topic': string
  readonly 'offset.storage.partitions': number
  readonly 'offset.storage.replication.factor': number
  readonly 'status.storage.topic': string
  readonly 'status.storage.partitions': number
  readonly 'status.storage.replication.factor': number
  readonly 'key.converter': string
  readonly 'value.converter': string
  readonly 'header.converter': string
  readonly 'offset.flush.interval.ms': number
  readonly 'task.shutdown.graceful.timeout.ms': number
  readonly 'topic.tracking.enable': boolean
  readonly 'topic.tracking.allow.reset': boolean
  readonly 'topic.creation.enable': boolean
  readonly 'connector.client.config.override.policy': string
  readonly 'connector.client.config.override.allowlist': readonly string[]
  readonly 'exactly.once.source.support': string
  readonly 'ottla.connector.allowed.paths': readonly string[] | null
  readonly 'ottla.connector.allowed.addresses': readonly string[] | null
  readonly 'ottla.connector.allowed.token.urls': readonly string[]
  readonly 'ottla.connector.allowed.iam.brokers': readonly string[]
  readonly 'ottla.connector.allowed.iam.identities': readonly string[]
}

export const workerConfig: ConfigDefOf<WorkerConfig> = {
  'group.id': string('Workers with the same group share the connectors.', { default: CONNECT_GROUP }),
  'session.timeout.ms': int('The group replaces a worker after this time without a heartbeat.', { default: 10_000 }),
  'heartbeat.interval.ms': int('The heartbeat interval.', { default: 3000 }),
  'rebalance.timeout.ms': int('How long workers may take to stop their tasks during a rebalance.', { default: 60_000 }),
  'config.storage.topic': string('The topic that stores connector configurations.', {
    default: CONNECT_CONFIG_TOPIC,
  }),
  'config.storage.replication.factor': replicationFactorSetting('the config topic'),
  'offset.storage.topic': string('The topic that stores source offsets.', {
    default: CONNECT_OFFSETS_TOPIC,
  }),
  'offset.storage.partitions': int('The partition count of the offsets topic.', { default: 25, importance: 'LOW' }),
  'offset.storage.replication.factor': replicationFactorSetting('the offsets topic'),
  'status.storage.topic': string('The topic that stores connector and task statuses.', {
    default: CONNECT_STATUS_TOPIC,
  }),
  'status.storage.partitions': int('The partition count of the status topic.', { default: 5, importance: 'LOW' }),
  'status.storage.replication.factor': replicationFactorSetting('the status topic'),
  'key.converter': className('The default converter for keys.', {
    default: 'org.apache.kafka.connect.json.JsonConverter',
  }),
  'value.converter': className('The default converter for values.', {
    default: 'org.apache.kafka.connect.json.JsonConverter',
  }),
  'header.converter': className('The default converter for headers.', {
    default: 'org.apache.kafka.connect.storage.SimpleHeaderConverter',
  }),
  'offset.flush.interval.ms': long(
    'The interval between offset commits. Until a commit, the records that a sink has processed count as lag. Unless it is set, sinks that buffer nothing commit every second.',
    { default: 60_000, importance: 'LOW' },
  ),
  'task.shutdown.graceful.timeout.ms': long('How long to wait for tasks to stop gracefully.', {
    default: 5000,
    importance: 'LOW',
  }),
  'topic.tracking.enable': boolean('Whether the worker tracks which topics a connector uses.', { default: true }),
  'topic.tracking.allow.reset': boolean('Whether users may reset the tracked topics.', { default: true }),
  'topic.creation.enable': boolean('Whether sources create their topics.', { default: true }),
  'connector.client.config.override.policy': className(
    'Which client settings connectors may override: `All`, `None`, only credentials (`Principal`), or an `Allowlist`.',
    {
      default: 'All',
      check: (name: string) =>
        OVERRIDE_POLICY_PATTERN.test(name) ? null : 'The policies are All, None, Principal and Allowlist',
    },
  ),
  'connector.client.config.override.allowlist': list(
    'The settings that the `Allowlist` policy permits, such as `linger.ms`.',
    {
      default: [],
    },
  ),
  'exactly.once.source.support': string('Whether sources write each record exactly once.', {
    default: 'disabled',
    oneOf: ['disabled', 'preparing', 'enabled'],
  }),
  'ottla.connector.allowed.paths': list(
    'The files and directories that connectors may use. Default: none with authentication, otherwise all.',
    { default: null },
  ),
  'ottla.connector.allowed.addresses': list(
    'Where connectors may connect: HOST, HOST:PORT, *.DOMAIN or *. Default: nowhere with authentication, otherwise *.',
    { default: null },
  ),
  'ottla.connector.allowed.token.urls': list('The exact OAuth token endpoints that mirror connectors may use.', {
    default: [],
  }),
  'ottla.connector.allowed.iam.brokers': list(
    'The bootstrap servers, as HOST:PORT, at which mirror connectors may log in with MSK IAM.',
    { default: [] },
  ),
  'ottla.connector.allowed.iam.identities': list(
    "The AWS identities for MSK IAM logins: `default` for the worker's own, `profile:NAME`, or a role's ARN.",
    { default: ['default'] },
  ),
}

export const otherWorkerSettings: readonly OtherSettings[] = [
  implemented('Cluster connection settings, which are the same for all commands.', [
    'bootstrap.servers',
    'security.protocol',
    'sasl.*',
    'ssl.*',
    'client.id',
    'request.timeout.ms',
    'connections.max.idle.ms',
    'https.ca.*',
  ]),
  implemented('The address of the REST API, and the name of the worker. Connector statuses show that name.', [
    'listeners',
    'rest.advertised.host.name',
    'rest.advertised.port',
  ]),
  implemented('[Config providers](../integrate/connect.md#keep-passwords-and-other-credentials-secret).', [
    'config.providers',
    'config.providers.*',
  ]),
  implemented('Topic configs for these topics, if the worker creates them. They are always compacted.', [
    'config.storage.*',
    'offset.storage.*',
    'status.storage.*',
  ]),
  TUNING_SETTINGS,
  refused('The worker cannot run Java classes.', ['security.providers']),
  noEffect('The worker runs no Java classes. `--connector` loads custom connectors.', [
    'plugin.path',
    'plugin.discovery',
    '*.plugin.version',
  ]),
  noEffect("The worker's internal topics always use JSON.", ['internal.key.converter*', 'internal.value.converter*']),
  noEffect('A task waits until its offsets are stored.', ['offset.flush.timeout.ms']),
  noEffect('These settings tune rebalances and requests between Apache Kafka workers.', [
    'connect.protocol',
    'scheduled.rebalance.max.delay.ms',
    'worker.sync.timeout.ms',
    'worker.unsync.backoff.ms',
    'inter.worker.*',
  ]),
  noEffect('The worker has one listener, and its certificate comes from `--certificate`.', [
    'rest.advertised.listener',
    'listeners.https.*',
  ]),
  noEffect('The worker adds no headers, so browsers cannot call it from other origins. Use a proxy to add headers.', [
    'access.control.allow.origin',
    'access.control.allow.methods',
    'response.http.headers.config',
  ]),
  refused('Users log in with a password. List them with --users.', ['rest.extension.classes']),
  refused('Users log in with a password. List them with --users.', ['listeners.https.ssl.client.auth'], ['none']),
  refused('`/admin` shares its port and users with the rest of the API.', ['admin.listeners']),
  refused('There is no standalone mode. Offsets are stored in `offset.storage.topic`.', [
    'offset.storage.file.filename',
  ]),
  refused(
    'The worker creates its topics if they are missing.',
    ['internal.topics.automatic.creation.enable'],
    ['true'],
  ),
]

/** The topic configs in settings such as `offset.storage.segment.bytes` (KIP-605). */
export function topicConfigsOf(props: Props, store: 'config' | 'offset' | 'status'): Props {
  const all = Object.entries(withPrefix(props, `${store}.storage.`))
  return Object.fromEntries(
    all.filter(([name]) => !/^(topic|partitions|replication\.factor|file\.filename)$/.test(name)),
  )
}
