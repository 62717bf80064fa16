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

const unset = { default: null, importance: 'LOW' } as const
/** Most of these are 32-bit fields on the wire. */
const numeric = (option: string, doc: string, minimum = 0, type = int): ClientKey => ({
  ...type(doc, { ...unset, check: atLeast(minimum) }),
  option,
})
const flag = (option: string, doc: string): ClientKey => ({ ...boolean(doc, unset), option })
const name = (option: string, doc: string): ClientKey => ({ ...string(doc, unset), option })

function choice(option: string, doc: string, values: Readonly<Record<string, unknown>>): ClientKey {
  const key = string(doc, { ...unset, oneOf: Object.keys(values) })
  return { ...key, option, read: (text) => values[key.read(text.trim().toLowerCase())!] }
}

const same = (...values: readonly string[]): Record<string, string> => Object.fromEntries(values.map((v) => [v, v]))

const ASSIGNORS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    Range: 'range',
    RoundRobin: 'roundrobin',
    Sticky: 'sticky',
    CooperativeSticky: 'cooperative-sticky',
  }).map(([java, ours]) => [`org.apache.kafka.clients.consumer.${java}Assignor`, ours]),
)

const assignors = list('The assignors for the protocol `classic`.', {
  ...unset,
  check: (names: readonly string[]) =>
    names.every((one) => ASSIGNORS.has(one)) ? null : `The assignors are ${[...ASSIGNORS.keys()].join(', ')}`,
})

/** Setting any of these gives the task its own connections. */
export const connectionConfig: Readonly<Record<string, ClientKey>> = {
  'client.id': name('clientId', 'The name of the client, for logs and quotas.'),
  'request.timeout.ms': numeric('requestTimeoutMs', 'The request timeout.', 1),
  'sasl.jaas.config': password('A login module with `username` and `password`: the task acts as this user.', unset),
  'sasl.mechanism': string('The mechanism for this user. Default: that of the worker.', {
    ...unset,
    oneOf: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'],
  }),
  'security.protocol': string('It must be that of the worker.', unset),
  'bootstrap.servers': string('They must be those of the worker.', unset),
}

export const producerConfig: Readonly<Record<string, ClientKey>> = {
  acks: choice('acks', 'The replicas that must have a record. Default: all.', { all: 'all', '-1': 'all', 1: 1, 0: 0 }),
  'enable.idempotence': flag('idempotent', 'Whether retries keep the order. Default: true with `acks=all`.'),
  'compression.type': choice(
    'compression',
    'The compression of batches.',
    same('none', 'gzip', 'snappy', 'lz4', 'zstd'),
  ),
  'linger.ms': numeric('lingerMs', 'The time that a batch waits for more records.', 0, long),
  'batch.size': numeric('batchBytes', 'The size at which a batch is sent, in bytes.'),
  'buffer.memory': numeric('bufferBytes', 'The memory for records that are not acknowledged yet, in bytes.', 1, long),
  'delivery.timeout.ms': numeric('deliveryTimeoutMs', 'The time after which a record fails.', 1),
  'transaction.timeout.ms': numeric('transactionTimeoutMs', 'The longest time for a transaction.', 1),
}

export const consumerConfig: Readonly<Record<string, ClientKey>> = {
  'group.id': name('groupId', 'The consumer group. Default: `connect-` and the name of the connector.'),
  'group.instance.id': name('groupInstanceId', 'Makes the task a static member. Only for connectors with one task.'),
  'group.protocol': choice('groupProtocol', 'The protocol of the group.', same('classic', 'consumer')),
  'partition.assignment.strategy': {
    ...assignors,
    option: 'partitionAssignors',
    read: (text) => assignors.read(text)!.map((one) => ASSIGNORS.get(one)),
  },
  'auto.offset.reset': choice(
    'autoOffsetReset',
    'The start without a committed offset. Default: earliest.',
    same('earliest', 'latest', 'none'),
  ),
  'isolation.level': choice(
    'isolationLevel',
    'Whether the sink gets records of aborted transactions. Default: read_committed.',
    same('read_committed', 'read_uncommitted'),
  ),
  'max.poll.records': int('The maximum number of records per call to the sink.', { ...unset, check: atLeast(1) }),
  'max.poll.interval.ms': numeric('maxPollIntervalMs', 'The longest time for one batch of records.', 1),
  'session.timeout.ms': numeric('sessionTimeoutMs', 'The time without a heartbeat that ends a membership.', 1),
  'heartbeat.interval.ms': numeric('heartbeatIntervalMs', 'The interval between heartbeats.', 1),
  'fetch.min.bytes': numeric('fetchMinBytes', 'The broker waits for this number of bytes.'),
  'fetch.max.wait.ms': numeric('fetchMaxWaitMs', 'The longest time that it waits for them.'),
  'fetch.max.bytes': numeric('fetchMaxBytes', 'The size of a response.', 1),
  'max.partition.fetch.bytes': numeric('maxPartitionFetchBytes', 'The size of one partition in a response.', 1),
  'client.rack': name('clientRack', 'The rack of the worker, to read from a replica nearby.'),
  'check.crcs': flag('checkCrcs', 'Whether checksums are checked.'),
  'allow.auto.create.topics': flag('allowAutoTopicCreation', 'Whether the broker may create missing topics.'),
}

/** The worker also accepts these without a prefix. */
export const TUNING: OtherSettings = noEffect('The client chooses buffers, retries and metrics itself.', [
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
])

const MONITORING = 'io.confluent.monitoring.clients.interceptor.Monitoring'
const BYTES = 'org.apache.kafka.common.serialization.ByteArray'

function client(role: Role, config: ConfigDef, others: readonly OtherSettings[]): Plugin {
  const shared = [
    TUNING,
    noEffect("The worker's own setting applies.", ['connections.max.idle.ms']),
    refused('The worker runs no Java classes.', ['security.providers']),
    noEffect('The worker runs no interceptors.', ['confluent.monitoring.interceptor.*']),
    noEffect('The providers of the worker resolve references.', ['config.providers']),
    refused('A task uses the TLS settings of its worker. In the file of the worker, a copy of them is accepted.', [
      'ssl.*',
    ]),
    refused('A task can only have its own `sasl.jaas.config` and `sasl.mechanism`.', ['sasl.*']),
  ]
  return { class: role, config: { ...config, ...connectionConfig }, otherSettings: [...others, ...shared] }
}

export const clients: Readonly<Record<Role, Plugin>> = {
  producer: client('producer', producerConfig, [
    noEffect('The limit of the topic applies.', ['max.request.size']),
    noEffect('The producer chooses these itself, and keeps the order of records.', [
      'max.in.flight.requests.per.connection',
      'max.block.ms',
      'buffer.memory.allocation.strategy',
      'compression.*.level',
      'partitioner.adaptive.partitioning.enable',
      'partitioner.availability.timeout.ms',
      'partitioner.rack.aware',
      'client.rack',
    ]),
    refused('The key decides the partition, as by default in Apache Kafka.', ['partitioner.class']),
    refused('Remove the key with a transformation.', ['partitioner.ignore.keys'], ['false']),
    refused('The worker runs no Java classes.', ['interceptor.classes'], [`${MONITORING}ProducerInterceptor`]),
    refused('Set a converter.', ['key.serializer', 'value.serializer'], [`${BYTES}Serializer`]),
    refused('The worker manages transactions.', ['transactional.id', 'transaction.two.phase.commit.enable'], ['false']),
  ]),
  consumer: client('consumer', consumerConfig, [
    noEffect('They are for commits and groups that sinks do not use.', ['auto.commit.interval.ms', 'share.*']),
    noEffect('The broker uses its default assignor.', ['group.remote.assignor']),
    refused('The worker commits when the sink has stored the records.', ['enable.auto.commit'], ['false']),
    refused('Name the topic in `topics`.', ['exclude.internal.topics'], ['true']),
    refused('The worker runs no Java classes.', ['interceptor.classes'], [`${MONITORING}ConsumerInterceptor`]),
    refused('Set a converter.', ['key.deserializer', 'value.deserializer'], [`${BYTES}Deserializer`]),
  ]),
  admin: client('admin', {}, [refused('A task uses the brokers of its worker.', ['bootstrap.controllers'])]),
}

export const ROLES: readonly Role[] = ['producer', 'consumer', 'admin']
