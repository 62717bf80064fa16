/** The settings of a worker: Kafka's `connect-distributed.properties`. */
import { boolean, type ConfigKey, className, int, list, long, string } from '../config/key.ts'
import { implemented, type OtherSettings } from '../config/other-settings.ts'
import type { ConfigDefOf } from '../config/read.ts'

const replicas = (topic: string): ConfigKey<number> =>
  int(`The replication factor of ${topic}. -1: the default of the cluster.`, { default: -1, importance: 'LOW' })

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
  readonly 'exactly.once.source.support': string
  readonly 'ottla.trust.group.members': boolean
  readonly 'ottla.connector.allowed.paths': readonly string[] | null
  readonly 'ottla.connector.allowed.addresses': readonly string[] | null
}

export const workerConfig: ConfigDefOf<WorkerConfig> = {
  'group.id': string('Workers with the same group share the connectors.', { default: 'connect-cluster' }),
  'session.timeout.ms': int('The group replaces a worker after this time without a sign of life.', { default: 10_000 }),
  'heartbeat.interval.ms': int('The time between two signs of life.', { default: 3000 }),
  'rebalance.timeout.ms': int('The time that workers have to stop tasks when the group changes.', { default: 60_000 }),
  'config.storage.topic': string('The topic with the configurations of the connectors.', {
    default: 'connect-configs',
  }),
  'config.storage.replication.factor': replicas('this topic'),
  'offset.storage.topic': string('The topic that says how far each source has read.', { default: 'connect-offsets' }),
  'offset.storage.partitions': int('The partitions of this topic.', { default: 25, importance: 'LOW' }),
  'offset.storage.replication.factor': replicas('this topic'),
  'status.storage.topic': string('The topic with the states of connectors and tasks.', { default: 'connect-status' }),
  'status.storage.partitions': int('The partitions of this topic.', { default: 5, importance: 'LOW' }),
  'status.storage.replication.factor': replicas('this topic'),
  'key.converter': className('The form of keys, if a connector has none of its own.', {
    default: 'org.apache.kafka.connect.json.JsonConverter',
  }),
  'value.converter': className('The form of values, if a connector has none of its own.', {
    default: 'org.apache.kafka.connect.json.JsonConverter',
  }),
  'header.converter': className('The form of headers, if a connector has none of its own.', {
    default: 'org.apache.kafka.connect.storage.SimpleHeaderConverter',
  }),
  'offset.flush.interval.ms': long('The time between two commits of offsets.', { default: 60_000, importance: 'LOW' }),
  'task.shutdown.graceful.timeout.ms': long('The time that tasks have to stop.', { default: 5000, importance: 'LOW' }),
  'topic.tracking.enable': boolean('Whether the worker remembers which topics a connector uses.', { default: true }),
  'exactly.once.source.support': string('Whether sources write each record exactly once.', {
    default: 'disabled',
    oneOf: ['disabled', 'preparing', 'enabled'],
  }),
  'ottla.trust.group.members': boolean(
    'With authentication: whether every member of the group counts as a worker. Workers of Apache Kafka need it.',
    { default: false },
  ),
  'ottla.connector.allowed.paths': list(
    'The files and directories that connectors may use. Default: none with authentication, otherwise all.',
    { default: null },
  ),
  'ottla.connector.allowed.addresses': list(
    'Where connectors may connect: HOST, HOST:PORT, *.DOMAIN or *. Default: nowhere with authentication, otherwise *.',
    { default: null },
  ),
}

export const otherWorkerSettings: readonly OtherSettings[] = [
  implemented('The connection to the cluster, as for all commands.', [
    'bootstrap.servers',
    'security.protocol',
    'sasl.*',
    'ssl.*',
    'client.id',
    'request.timeout.ms',
  ]),
  implemented('The address of the REST API, and the name of the worker.', ['listeners', 'rest.advertised.host.name']),
  implemented('[Config providers](connect.md#passwords).', ['config.providers', 'config.providers.*']),
]
