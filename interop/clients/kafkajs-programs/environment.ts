// What a program runs in: a shared broker, names of its own, and a trace of its observations.
import { KafkaError, Kafka as NativeKafka } from '@ottla/client'
import { groupCoordinator } from '@ottla/client/internal'
import type { Admin, Consumer, Kafka, Producer } from '@ottla/client/kafkajs'
import { LeaveGroupRequestType } from '@ottla/protocol'
import { type RunningKafka, startKafka } from '@ottla/testing'
import * as fc from 'fast-check'
import { type Library, original } from '../kafkajs-behavior/scenario.ts'

const CLIENT_CONFIG = { logLevel: 0, connectionTimeout: 30_000, authenticationTimeout: 30_000 } as const
const FIXTURE_RETRY = { retries: 1000, initialRetryTime: 5, maxRetryTime: 50 }
export const MAX_MESSAGE_BYTES = 4096

/** Nobody may use names that begin with `denied`. The topic `describe-only` can be neither read nor written. */
export async function startBroker(): Promise<RunningKafka> {
  const server = await startKafka({
    topics: ['describe-only', 'warm-up'],
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': true,
      // Programs mix old and current timestamps, and a fetch ends with its segment.
      'log.roll.ms': Number.MAX_SAFE_INTEGER,
      'log.retention.ms': -1,
      'auto.create.topics.enable': false,
    },
  })
  await using environment = new Environment(server, original)
  const { TOPIC, GROUP, TRANSACTIONAL_ID } = original.AclResourceTypes
  const { ALLOW, DENY } = original.AclPermissionTypes
  const { ALL, DESCRIBE } = original.AclOperationTypes
  const everyone = { principal: 'User:*', host: '*', resourcePatternType: original.ResourcePatternTypes.PREFIXED }
  const denial = { ...everyone, resourceName: 'denied', operation: ALL, permissionType: DENY }
  await environment.inspector.createAcls({
    acl: [
      ...[TOPIC, GROUP, TRANSACTIONAL_ID].map((resourceType) => ({ ...denial, resourceType })),
      { ...everyone, resourceType: TOPIC, resourceName: 'describe-only', operation: DESCRIBE, permissionType: ALLOW },
    ],
  })
  // Loads both coordinators, which would otherwise use up the retries of the first programs.
  await environment.read('warm-up', 1)
  await (await environment.fixtureProducer({ transactionalId: 'warm-up' })).transaction()
  return server
}

let nextRunId = 0

export class Environment {
  readonly library: Library
  readonly trace: string[] = []
  /** Prepares and inspects the broker. Like all fixtures, it always uses KafkaJS. */
  readonly inspector: Admin
  readonly #server: RunningKafka
  readonly #fixtures: Kafka
  readonly #prefix = `run${String(nextRunId++).padStart(7, '0')}-`
  readonly #clients: (Admin | Consumer | Producer)[] = []
  #native: NativeKafka | undefined

  constructor(server: RunningKafka, library: Library) {
    this.#server = server
    this.library = library
    this.#fixtures = new original.Kafka({ ...CLIENT_CONFIG, brokers: server.brokers, retry: FIXTURE_RETRY })
    this.inspector = this.own(this.#fixtures.admin())
  }

  /** Replaces the `$` in names such as `$orders` by the prefix of this run. */
  resolve<T>(value: T): T {
    return JSON.parse(JSON.stringify(value).replaceAll('$', this.#prefix)) as T
  }

  kafka(config: object): Kafka {
    return new this.library.Kafka({ ...CLIENT_CONFIG, brokers: this.#server.brokers, ...config })
  }

  /** Disconnects the client when the program ends. */
  own<T extends Admin | Consumer | Producer>(client: T): T {
    this.#clients.push(client)
    return client
  }

  async createTopic(name: string, partitions: number): Promise<string> {
    const topic = this.resolve(name)
    await this.#server.createTopics({ name: topic, partitions, configs: { 'max.message.bytes': MAX_MESSAGE_BYTES } })
    await this.inspector.fetchTopicOffsets(topic)
    return topic
  }

  async fixtureProducer(options: object = {}): Promise<Producer> {
    const producer = this.own(this.#fixtures.producer(options))
    await producer.connect()
    return producer
  }

  /** Returns the committed records by partition. A sentinel marks the end of each. */
  async read(topic: string, partitions: number): Promise<unknown[][]> {
    const stored = Array.from({ length: partitions }, (): unknown[] => [])
    const messages = stored.map((_, partition) => ({ partition, value: 'sentinel' }))
    await (await this.fixtureProducer()).send({ topic, messages })
    const consumer = this.own(this.#fixtures.consumer({ groupId: `${topic}-reader`, maxWaitTimeInMs: 20 }))
    await consumer.subscribe({ topic, fromBeginning: true })
    const done = Promise.withResolvers<void>()
    let remaining = partitions
    await consumer.run({
      autoCommit: false,
      eachMessage: async ({ partition, message: { key, value, headers, timestamp } }) => {
        const time = Number(timestamp) > Date.now() - 3_600_000 ? 'now' : timestamp
        if (String(value) !== 'sentinel') stored[partition]!.push({ key, value, headers, time })
        else if (--remaining === 0) done.resolve()
      },
    })
    await done.promise
    await consumer.disconnect()
    return stored
  }

  /** The coordinator acknowledges the end of a transaction before it writes the markers. */
  async awaitMarkers({ transactionalId }: { transactionalId?: string }): Promise<void> {
    if (transactionalId === undefined) return
    this.#native ??= new NativeKafka({ brokers: this.#server.brokers })
    for (;;) {
      const all = await this.#native.admin().transactions.list()
      if (!all.some((entry) => entry.transactionalId === transactionalId && entry.state.startsWith('Prepare'))) return
    }
  }

  /** Removes a member without its knowledge, like the expiry of its session. */
  async evict(groupId: string, memberId: string): Promise<void> {
    this.#native ??= new NativeKafka({ brokers: this.#server.brokers })
    const members = [{ memberId, groupInstanceId: null, reason: null, unknownTags: null }]
    const request = LeaveGroupRequestType.create({ groupId, members })
    await this.#native.engine.call(LeaveGroupRequestType, request, groupCoordinator(groupId))
  }

  async recordCommitted(): Promise<void> {
    this.record('committed', await this.inspector.fetchOffsets({ groupId: this.resolve('$group') }))
  }

  record(label: string, value: unknown): void {
    this.trace.push(`${label}: ${JSON.stringify(normalize(value))}`.replaceAll(this.#prefix, '$'))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#clients.map((client) => client.disconnect()))
    await this.#native?.close()
  }
}

/** A method and its arguments, which may be invalid. */
export type Call = readonly [method: string, ...args: unknown[]]

export function call(method: string, ...args: fc.Arbitrary<unknown>[]): fc.Arbitrary<Call> {
  return fc.tuple(fc.constant(method), ...args)
}

/** An object in which each property is either missing or has one of the listed values. */
export function options(choices: Record<string, readonly unknown[]>): fc.Arbitrary<Record<string, unknown>> {
  const model = Object.entries(choices).map(([name, values]) => [name, fc.constantFrom(undefined, ...values)] as const)
  return fc.record(Object.fromEntries(model))
}

export function weighted<T>(...choices: (readonly [number, fc.Arbitrary<T>])[]): fc.Arbitrary<T> {
  return fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })))
}

/** Distinguishes a synchronous exception from a rejection. */
export async function invoke(
  target: object,
  [method, ...args]: Call,
): Promise<{ value?: unknown; rejected?: unknown; threw?: unknown }> {
  try {
    const result = (target as Record<string, (...args: unknown[]) => unknown>)[method]!(...args)
    return await Promise.resolve(result).then(
      (value) => ({ value }),
      (rejected: unknown) => ({ rejected }),
    )
  } catch (threw) {
    return { threw }
  }
}

/** Only the types of these fields are compared. */
const VOLATILE_FIELDS = new Set(['duration', 'memberId', 'leaderId', 'groupGenerationId', 'retryTime'])
/** Lists whose order is up to the broker. */
const UNORDERED_FIELDS = new Set(['partitions', 'topics'])
const ERROR_FIELDS = ['name', 'message', 'type', 'code', 'retriable', 'retryCount', 'cause', 'errors', 'groups']

function normalize(value: unknown, field = ''): unknown {
  if (VOLATILE_FIELDS.has(field) || typeof value === 'function') return typeof value
  if (typeof value === 'bigint') return `${value}n`
  if (typeof value !== 'object' || value === null) return value
  if (Buffer.isBuffer(value)) return `<${value.toString('latin1')}>`
  // The replacement attaches its native error as an additional cause.
  if (field === 'cause' && value instanceof KafkaError) return undefined
  if (Array.isArray(value)) {
    const items = value.map((item) => normalize(item))
    return UNORDERED_FIELDS.has(field) ? sorted(items) : items
  }
  const names = value instanceof Error ? ERROR_FIELDS : Object.keys(value).sort()
  return Object.fromEntries(names.map((name) => [name, normalize(Reflect.get(value, name), name)]))
}

export function sorted<T>(items: readonly T[]): T[] {
  return items.toSorted((a, b) => JSON.stringify(a).localeCompare(JSON.stringify(b)))
}
