/**
 * The client settings of a task. The worker sets `producer.NAME`, and a connector overrides it with
 * `producer.override.NAME` (KIP-458). Likewise for `consumer` and `admin`.
 */
import { atLeast } from '@ottla/base/config-def'
import { boolean, type ConfigKey, int, list, long, password, string } from '../config/key.ts'
import { noEffect, type OtherSettings, refused } from '../config/other-settings.ts'
import type { Plugin } from '../config/plugin.ts'
import type { ConfigDef } from '../config/read.ts'

export type Role = 'producer' | 'consumer' | 'admin'

/** A setting that maps to an option of Ottla's client. A null value selects the default. */
export type ClientKey = ConfigKey<unknown> & { readonly option?: string }

const NO_DEFAULT = { default: null, importance: 'LOW' } as const
/** Most of these are 32-bit fields on the wire. */
const numericSetting = (option: string, doc: string, minimum = 0, type = int): ClientKey => ({
  ...type(doc, { ...NO_DEFAULT, check: atLeast(minimum) }),
  option,
})
const flagSetting = (option: string, doc: string): ClientKey => ({ ...boolean(doc, NO_DEFAULT), option })
const stringSetting = (option: string, doc: string): ClientKey => ({ ...string(doc, NO_DEFAULT), option })

function choiceSetting(option: string, doc: string, values: Readonly<Record<string, unknown>>): ClientKey {
  const key = string(doc, { ...NO_DEFAULT, oneOf: Object.keys(values) })
  return { ...key, option, read: (text) => values[key.read(text.trim().toLowerCase())!] }
}

const identityMapping = (...values: readonly string[]): Record<string, string> =>
  Object.fromEntries(values.map((v) => [v, v]))

const ASSIGNORS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    Range: 'range',
    RoundRobin: 'roundrobin',
    Sticky: 'sticky',
    CooperativeSticky: 'cooperative-sticky',
  }).map(([java, ours]) => [`org.apache.kafka.clients.consumer.${java}Assignor`, ours]),
)

const assignorsSetting = list('The assignors for the `classic` protocol.', {
  ...NO_DEFAULT,
  check: (names: readonly string[]) =>
    names.every((name) => ASSIGNORS.has(name)) ? null : `Valid assignors: ${[...ASSIGNORS.keys()].join(', ')}`,
})

/** Setting any of these gives the task its own connections. */
export const connectionConfig: Readonly<Record<string, ClientKey>> = {
  'client.id': stringSetting('clientId', 'The name of the client, for logs and quotas.'),
  'request.timeout.ms': numericSetting('requestTimeoutMs', 'The request timeout.', 1),
  'sasl.jaas.config': password(
    'A login module with `username` and `password`: the task acts as this user.',
    NO_DEFAULT,
  ),
  'sasl.mechanism': string("The SASL mechanism for the task's user. Default: the worker's mechanism.", {
    ...NO_DEFAULT,
    oneOf: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'],
  }),
  'security.protocol': string("Must match the worker's security protocol.", NO_DEFAULT),
  'bootstrap.servers': string("Must match the worker's bootstrap servers.", NO_DEFAULT),
}

export const producerConfig: Readonly<Record<string, ClientKey>> = {
  acks: choiceSetting('acks', 'The acknowledgements required for each write. Default: all.', {
    all: 'all',
    '-1': 'all',
    1: 1,
    0: 0,
  }),
  'enable.idempotence': flagSetting(
    'idempotent',
    'Whether retries preserve record order. Default: true with `acks=all`.',
  ),
  'compression.type': choiceSetting(
    'compression',
    'The compression codec for batches.',
    identityMapping('none', 'gzip', 'snappy', 'lz4', 'zstd'),
  ),
  'linger.ms': numericSetting('lingerMs', 'How long a batch waits for more records.', 0, long),
  'batch.size': numericSetting('batchBytes', 'The size at which a batch is sent, in bytes.'),
  'buffer.memory': numericSetting('bufferBytes', 'The memory available for unacknowledged records, in bytes.', 1, long),
  'delivery.timeout.ms': numericSetting(
    'deliveryTimeoutMs',
    'The maximum time to deliver a record before reporting a failure.',
    1,
  ),
  'transaction.timeout.ms': numericSetting('transactionTimeoutMs', 'The maximum duration of a transaction.', 1),
}

export const consumerConfig: Readonly<Record<string, ClientKey>> = {
  'group.id': stringSetting('groupId', 'The consumer group. Default: `connect-` followed by the connector name.'),
  'group.instance.id': stringSetting(
    'groupInstanceId',
    'Makes the task a static member. Only for connectors with one task.',
  ),
  'group.protocol': choiceSetting('groupProtocol', 'The group protocol.', identityMapping('classic', 'consumer')),
  'partition.assignment.strategy': {
    ...assignorsSetting,
    option: 'partitionAssignors',
    read: (text) => assignorsSetting.read(text)!.map((name) => ASSIGNORS.get(name)),
  },
  'auto.offset.reset': choiceSetting(
    'autoOffsetReset',
    'Where to start if no offset is committed. Default: earliest.',
    identityMapping('earliest', 'latest', 'none'),
  ),
  'isolation.level': choiceSetting(
    'isolationLevel',
    'Whether the sink receives records from aborted transactions. Default: read_committed.',
    identityMapping('read_committed', 'read_uncommitted'),
  ),
  'max.poll.records': int('The maximum number of records per call to the sink.', { ...NO_DEFAULT, check: atLeast(1) }),
  'max.poll.interval.ms': numericSetting('maxPollIntervalMs', 'The maximum time to process one batch of records.', 1),
  'session.timeout.ms': numericSetting(
    'sessionTimeoutMs',
    'The time without a heartbeat after which the consumer is removed from its group.',
    1,
  ),
  'heartbeat.interval.ms': numericSetting('heartbeatIntervalMs', 'The interval between heartbeats.', 1),
  'fetch.min.bytes': numericSetting(
    'fetchMinBytes',
    'The minimum number of bytes that the broker collects before responding to a fetch.',
  ),
  'fetch.max.wait.ms': numericSetting(
    'fetchMaxWaitMs',
    'The maximum time that the broker waits for `fetch.min.bytes`.',
  ),
  'fetch.max.bytes': numericSetting('fetchMaxBytes', 'The maximum size of a fetch response, in bytes.', 1),
  'max.partition.fetch.bytes': numericSetting(
    'maxPartitionFetchBytes',
    'The maximum number of bytes per partition in a fetch response.',
    1,
  ),
  'client.rack': stringSetting('clientRack', "The worker's rack, used to fetch from a nearby replica."),
  'check.crcs': flagSetting('checkCrcs', 'Whether to verify checksums.'),
  'allow.auto.create.topics': flagSetting('allowAutoTopicCreation', 'Whether the broker may create missing topics.'),
}

/** The worker also accepts these without a prefix. */
export const TUNING_SETTINGS: OtherSettings = noEffect(
  'The client manages buffers, retries and metrics automatically.',
  [
    'client.dns.lookup',
    'bootstrap.resolve.timeout.ms',
    'send.buffer.bytes',
    'receive.buffer.bytes',
    'socket.connection.setup.*',
    'reconnect.backoff.*',
    'retries',
    'retry.backoff.*',
    'default.api.timeout.ms',
    'metadata.*',
    'metrics.*',
    'metric.reporters',
    'enable.metrics.push',
  ],
)

const MONITORING_INTERCEPTOR_PREFIX = 'io.confluent.monitoring.clients.interceptor.Monitoring'
const BYTE_ARRAY_CLASS_PREFIX = 'org.apache.kafka.common.serialization.ByteArray'

function clientPlugin(role: Role, config: ConfigDef, others: readonly OtherSettings[]): Plugin {
  const shared = [
    TUNING_SETTINGS,
    noEffect("The worker's own setting applies.", ['connections.max.idle.ms']),
    refused('The worker cannot run Java classes.', ['security.providers']),
    noEffect('The worker runs no interceptors.', ['confluent.monitoring.interceptor.*']),
    noEffect("The worker's config providers resolve references.", ['config.providers']),
    refused("Tasks use the worker's TLS settings. The worker configuration may repeat them with the same values.", [
      'ssl.*',
    ]),
    refused('A task can override only `sasl.jaas.config` and `sasl.mechanism`.', ['sasl.*']),
  ]
  return { class: role, config: { ...config, ...connectionConfig }, otherSettings: [...others, ...shared] }
}

export const clientPlugins: Readonly<Record<Role, Plugin>> = {
  producer: clientPlugin('producer', producerConfig, [
    noEffect("The topic's size limit applies.", ['max.request.size']),
    noEffect('The producer manages these settings automatically, and preserves record order.', [
      'max.in.flight.requests.per.connection',
      'max.block.ms',
      'buffer.memory.allocation.strategy',
      'compression.*.level',
      'partitioner.adaptive.partitioning.enable',
      'partitioner.availability.timeout.ms',
      'partitioner.rack.aware',
      'client.rack',
    ]),
    refused("Records are partitioned by key, as with Apache Kafka's default partitioner.", ['partitioner.class']),
    refused('Remove the key with a transformation.', ['partitioner.ignore.keys'], ['false']),
    refused(
      'The worker cannot run Java classes.',
      ['interceptor.classes'],
      [`${MONITORING_INTERCEPTOR_PREFIX}ProducerInterceptor`],
    ),
    refused('Set a converter.', ['key.serializer', 'value.serializer'], [`${BYTE_ARRAY_CLASS_PREFIX}Serializer`]),
    refused('The worker manages transactions.', ['transactional.id', 'transaction.two.phase.commit.enable'], ['false']),
  ]),
  consumer: clientPlugin('consumer', consumerConfig, [
    noEffect('Sinks use neither auto-commit nor share groups.', ['auto.commit.interval.ms', 'share.*']),
    noEffect('The broker uses its default assignor.', ['group.remote.assignor']),
    refused('The worker commits when the sink has stored the records.', ['enable.auto.commit'], ['false']),
    refused('List the topic in `topics`.', ['exclude.internal.topics'], ['true']),
    refused(
      'The worker cannot run Java classes.',
      ['interceptor.classes'],
      [`${MONITORING_INTERCEPTOR_PREFIX}ConsumerInterceptor`],
    ),
    refused('Set a converter.', ['key.deserializer', 'value.deserializer'], [`${BYTE_ARRAY_CLASS_PREFIX}Deserializer`]),
  ]),
  admin: clientPlugin('admin', {}, [refused('A task uses the brokers of its worker.', ['bootstrap.controllers'])]),
}

export const ROLES: readonly Role[] = ['producer', 'consumer', 'admin']
