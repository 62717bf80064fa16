import { compareStrings, type OptionRules, option, type Uuid, ZERO_UUID } from '@ottla/base'
import {
  CreatePartitionsRequestType,
  type CreateTopicsRequest,
  CreateTopicsRequestType,
  type CreateTopicsResponse,
  DeleteRecordsRequestType,
  DeleteTopicsRequestType,
  ErrorCode,
  MetadataRequestType,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import { callLeaders, type TopicPartition } from '../engine/call-leaders.ts'
import { anyBroker, broker, controller } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { type TopicInfo, topicInfo } from '../engine/metadata.ts'
import { KafkaError } from '../errors.ts'
import { type Topic } from '../topic.ts'
import { Configs } from './configs.ts'
import { CALL_OPTIONS, CHANGE_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, findNotControllerError, type OneOrMany, Outcomes, toArray } from './partial.ts'
import { partitionName } from './partitions.ts'

export interface NewTopic {
  readonly name: string
  /** Default: `num.partitions` of the broker. */
  readonly partitions?: number
  /** Default: `default.replication.factor` of the broker. */
  readonly replicationFactor?: number
  /** The brokers of each partition. Use it instead of `partitions` and `replicationFactor`. */
  readonly assignments?: readonly (readonly number[])[]
  readonly configs?: Readonly<Record<string, string>>
}

export interface CreatedTopic {
  readonly name: string
  /** The zero uuid if the broker is older than 2.8. */
  readonly id: Uuid
  /** The number of partitions. -1 if the broker is older than 2.4. The same is true for `replicationFactor`. */
  readonly partitions: number
  readonly replicationFactor: number
}

export interface ChangeOptions extends AdminCallOptions {
  /** Only checks whether the change is possible. The response is the same, but nothing changes. */
  readonly validateOnly?: boolean
}

/** The maximum time in ms that a broker waits for the controller. */
const SERVER_TIMEOUT_MS = 30_000

const NEW_TOPIC_FIELDS: OptionRules<NewTopic & Topic<unknown, unknown>> = {
  name: option.knownAs(option.required(option.string), 'topic'),
  partitions: option.knownAs(option.number, 'numPartitions'),
  replicationFactor: option.number,
  assignments: option.knownAs(option.array, 'replicaAssignment'),
  configs: option.knownAs(option.object, 'configEntries'),
  // The serdes of a typed topic.
  key: option.internal,
  value: option.internal,
}

/** `admin.topics`: lists, creates and deletes topics. */
export class Topics {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /**
   * Returns all topics that this user is authorized to describe, sorted by name. `internal` adds internal topics, such
   * as `__consumer_offsets`.
   */
  async list(options: AdminCallOptions & { readonly internal?: boolean } = {}): Promise<TopicInfo[]> {
    checkOptions('`topics.list`', options, { ...CALL_OPTIONS, internal: option.boolean })
    const topics = await this.#engine.allTopics(options)
    return topics
      .filter((topic) => options.internal === true || !topic.isInternal)
      .sort((a, b) => compareStrings(a.name, b.name))
  }

  /**
   * Returns the partitions of topics, with their current leaders and replicas. Does not create missing topics. Throws
   * PartialError, for example with UNKNOWN_TOPIC_OR_PARTITION.
   */
  async describe(names: OneOrMany<string>, options: AdminCallOptions = {}): Promise<TopicInfo[]> {
    checkOptions('`topics.describe`', options, CALL_OPTIONS)
    const topics = toArray(names).map((name) => ({ topicId: ZERO_UUID, name, unknownTags: null }))
    if (topics.length === 0) return []
    const body = MetadataRequestType.create({ topics, allowAutoTopicCreation: false })
    const response = await this.#engine.call(MetadataRequestType, body, anyBroker, options)
    const outcomes = new Outcomes<TopicInfo>()
    for (const topic of response.topics) {
      const name = topic.name ?? ''
      outcomes.take(name, topic, { request: 'Metadata', topic: name }, () => topicInfo(topic))
    }
    return outcomes.settle()
  }

  /**
   * Creates topics. Returns the partition count and replication factor of each one. Throws PartialError, for example
   * with TOPIC_ALREADY_EXISTS, INVALID_REPLICATION_FACTOR or INVALID_CONFIG.
   *
   * @example
   * await kafka.admin().topics.create({ name: 'customers', partitions: 6, configs: { 'cleanup.policy': 'compact' } })
   */
  async create(topics: OneOrMany<string | NewTopic>, options: ChangeOptions = {}): Promise<CreatedTopic[]> {
    checkOptions('`topics.create`', options, CHANGE_OPTIONS)
    for (const topic of toArray(topics)) {
      if (typeof topic !== 'string') checkOptions('a topic', topic, NEW_TOPIC_FIELDS)
    }
    const requested = toArray(topics).map(toCreatableTopic)
    let lacksDefaults = false
    const request = (list: CreatableTopic[]): Promise<CreateTopicsResponse> => {
      const body = (version: number): CreateTopicsRequest => {
        lacksDefaults = version < BROKER_DEFAULTS_VERSION && list.some(usesDefaults)
        return CreateTopicsRequestType.create({
          topics: lacksDefaults ? [] : list,
          timeoutMs: SERVER_TIMEOUT_MS,
          validateOnly: options.validateOnly === true,
        })
      }
      const errorOf = (found: CreateTopicsResponse): number => findNotControllerError(found.topics)
      return this.#engine.call(CreateTopicsRequestType, body, controller, { ...options, errorOf })
    }
    let response = await request(requested)
    if (lacksDefaults) response = await request(await this.#withDefaults(requested, options))
    const outcomes = new Outcomes<CreatedTopic>()
    for (const topic of response.topics) {
      const { name, topicId: id, numPartitions: partitions, replicationFactor } = topic
      const value = (): CreatedTopic => ({ name, id, partitions, replicationFactor })
      outcomes.take(name, topic, { request: 'CreateTopics', topic: name }, value)
    }
    return outcomes.settle()
  }

  /** Brokers before 2.4 do not use their own defaults for new topics. */
  async #withDefaults(topics: readonly CreatableTopic[], { signal }: AdminCallOptions): Promise<CreatableTopic[]> {
    const [brokerId] = this.#engine.metadata.brokers.keys()
    const keys = ['num.partitions', 'default.replication.factor']
    const options = { keys, ...(signal && { signal }) }
    const [described] = await new Configs(this.#engine).describe({ type: 'broker', name: `${brokerId}` }, options)
    const [partitions, replicas] = keys.map((key) => Number(described!.entries.find(({ name }) => name === key)!.value))
    return topics.map((topic) =>
      usesDefaults(topic)
        ? {
            ...topic,
            numPartitions: topic.numPartitions === -1 ? partitions! : topic.numPartitions,
            replicationFactor: topic.replicationFactor === -1 ? replicas! : topic.replicationFactor,
          }
        : topic,
    )
  }

  /**
   * Deletes topics with all their records. Returns their names. Throws PartialError, for example with
   * UNKNOWN_TOPIC_OR_PARTITION.
   */
  async delete(names: OneOrMany<string>, options: AdminCallOptions = {}): Promise<string[]> {
    checkOptions('`topics.delete`', options, CALL_OPTIONS)
    const topicNames = [...toArray(names)]
    const topics = topicNames.map((name) => ({ name, topicId: ZERO_UUID, unknownTags: null }))
    const response = await this.#engine.call(
      DeleteTopicsRequestType,
      (version) =>
        DeleteTopicsRequestType.create({
          ...(version < 6 ? { topicNames } : { topics }),
          timeoutMs: SERVER_TIMEOUT_MS,
        }),
      controller,
      { ...options, errorOf: (found) => findNotControllerError(found.responses) },
    )
    const outcomes = new Outcomes<string>()
    for (const result of response.responses) {
      const name = result.name ?? ''
      outcomes.take(name, result, { request: 'DeleteTopics', topic: name }, () => name)
    }
    return outcomes.settle()
  }

  /** @internal Resolves when no broker lists these topics any more. Throws a KafkaError after the call timeout. */
  async untilDeleted(names: readonly string[]): Promise<void> {
    await this.#untilListed(names, false, {})
  }

  /** @internal Resolves when every broker lists these topics. Throws a KafkaError after the timeout. */
  async untilCreated(names: readonly string[], options: AdminCallOptions): Promise<void> {
    await this.#untilListed(names, true, options)
  }

  async #untilListed(names: readonly string[], isListed: boolean, options: AdminCallOptions): Promise<void> {
    const topics = names.map((name) => ({ topicId: ZERO_UUID, name, unknownTags: null }))
    const body = MetadataRequestType.create({ topics, allowAutoTopicCreation: false })
    await this.#engine.refresh()
    const calls = Array.from(this.#engine.metadata.brokers.keys(), (id) =>
      this.#engine.call(MetadataRequestType, body, broker(id), {
        ...options,
        // A retriable code makes the engine ask again.
        errorOf: (response) =>
          response.topics.some(({ partitions }) => partitions.length > 0 !== isListed)
            ? ErrorCode.REQUEST_TIMED_OUT
            : ErrorCode.NONE,
      }),
    )
    await Promise.all(calls)
  }

  /**
   * Adds partitions until the topic has `total`. Existing records are not moved, so new records may be in another
   * partition than older records with the same key. Throws a KafkaError, for example INVALID_PARTITIONS if the topic
   * has that many already.
   */
  async addPartitions(name: string, total: number, options: ChangeOptions = {}): Promise<void> {
    checkOptions('`topics.addPartitions`', options, CHANGE_OPTIONS)
    const body = CreatePartitionsRequestType.create({
      topics: [{ name, count: total, assignments: null, unknownTags: null }],
      timeoutMs: SERVER_TIMEOUT_MS,
      validateOnly: options.validateOnly === true,
    })
    const response = await this.#engine.call(CreatePartitionsRequestType, body, controller, {
      ...options,
      errorOf: (found) => findNotControllerError(found.results),
    })
    const outcomes = new Outcomes<string>()
    for (const result of response.results) {
      outcomes.take(result.name, result, { request: 'CreatePartitions', topic: result.name }, () => result.name)
    }
    outcomes.settle()
  }

  /**
   * Deletes the records before an offset. -1 deletes all records that consumers can read now. Returns the new first
   * offset of each partition. Throws PartialError, for example with OFFSET_OUT_OF_RANGE.
   */
  async deleteRecords(
    before: OneOrMany<TopicPartition & { readonly offset: number }>,
    options: AdminCallOptions = {},
  ): Promise<(TopicPartition & { readonly offset: number })[]> {
    checkOptions('`topics.deleteRecords`', options, CALL_OPTIONS)
    const partitions = toArray(before)
    const results = await callLeaders(
      this.#engine,
      DeleteRecordsRequestType,
      partitions,
      {
        body: (topics) =>
          DeleteRecordsRequestType.create({
            topics: Array.from(topics, ([name, list]) => ({
              name,
              partitions: list.map(({ partition, offset }) => ({
                partitionIndex: partition,
                offset,
                unknownTags: null,
              })),
              unknownTags: null,
            })),
            timeoutMs: SERVER_TIMEOUT_MS,
          }),
        partitionResponses: (response) =>
          response.topics.flatMap(({ name, partitions: list }) =>
            list.map((entry) => ({ topic: name, partition: entry.partitionIndex, partitionResponse: entry })),
          ),
      },
      options,
    )
    const outcomes = new Outcomes<TopicPartition & { readonly offset: number }>()
    for (const [index, { topic, partition }] of partitions.entries()) {
      const result = results[index]!
      if (result instanceof KafkaError) outcomes.fail(partitionName({ topic, partition }), result)
      else outcomes.add({ topic, partition, offset: result.lowWatermark })
    }
    return outcomes.settle()
  }
}

type CreatableTopic = CreateTopicsRequest['topics'][number]

/** From this version on, a topic can have -1 partitions or replicas, and the broker takes its defaults. */
const BROKER_DEFAULTS_VERSION = 4

function usesDefaults({ assignments, numPartitions, replicationFactor }: CreatableTopic): boolean {
  return assignments.length === 0 && (numPartitions === -1 || replicationFactor === -1)
}

function toCreatableTopic(topic: string | NewTopic): CreatableTopic {
  const { name, partitions, replicationFactor, assignments, configs }: NewTopic =
    typeof topic === 'string' ? { name: topic } : topic
  return {
    name,
    numPartitions: assignments === undefined ? (partitions ?? -1) : -1,
    replicationFactor: assignments === undefined ? (replicationFactor ?? -1) : -1,
    assignments: (assignments ?? []).map((brokerIds, partitionIndex) => ({
      partitionIndex,
      brokerIds: [...brokerIds],
      unknownTags: null,
    })),
    configs: Object.entries(configs ?? {}).map(([key, value]) => ({ name: key, value, unknownTags: null })),
    unknownTags: null,
  }
}
