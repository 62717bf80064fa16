/**
 * Copies a share group's undeliverable records to its dead letter queue (KIP-1191), an ordinary topic named in the
 * group config. Headers give each record's origin and the cause.
 *
 * As in Apache Kafka, a failed copy is logged and the group continues. The original record stays in its topic.
 */

import { LoopBudget } from '@ottla/base'
import { type ControlResources, isControlTopic } from '@ottla/base/system-topics'
import type { ActiveController } from '@ottla/controller'
import { ConfigResourceType } from '@ottla/metadata'
import {
  BatchBuilder,
  CreateTopicsRequestType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createCreateTopicsRequestCreatableTopicConfig,
  ErrorCode,
  errorInfo,
  type RecordHeader,
} from '@ottla/protocol'
import { topicDefaults } from '../cluster/auto-topics.ts'
import { type TopicWriter, writeToTopic } from '../produce/write-to-topic.ts'
import type { Partition } from '../replication/partition.ts'
import type { StateBatch } from './share-partition-state.ts'
import type { ShareSettings } from './share-settings.ts'
import { readSourceRecords, type SourceRecord, type SourceRecords } from './source-records.ts'

const CREATE_TIMEOUT_MS = 30_000
const DLQ_ENABLE_CONFIG = 'errors.deadletterqueue.group.enable'
/** Not part of KIP-1191. It distinguishes a copy that lacks its payload from the copy of a tombstone. */
const OMITTED_HEADER = '__dlq.errors.payload.omitted'

export interface DeadLetterQueueOptions extends TopicWriter {
  readonly controller: ActiveController
  readonly controlResources: ControlResources
}

export class DeadLetterQueue {
  readonly #options: DeadLetterQueueOptions

  constructor(options: DeadLetterQueueOptions) {
    this.#options = options
  }

  /** Resolves when the records are copied, or cannot be copied. */
  async add(
    groupId: string,
    source: Partition,
    batches: readonly StateBatch[],
    settings: ShareSettings,
  ): Promise<void> {
    const topic = settings.deadLetterTopic
    try {
      const problem = await this.#ensureTopic(topic)
      if (problem !== null) throw new Error(problem)
      for (const batch of batches) await this.#copy(groupId, source, batch, settings)
    } catch (error) {
      const fields = { group: groupId, topic: source.topic, partition: source.index, queue: topic, error }
      this.#options.logger.log(
        'error',
        'a share group archived records without copying them to its dead letter queue',
        fields,
      )
    }
  }

  /**
   * Creates the topic if it is missing and the config allows that. Resolves to the reason if the topic cannot be used.
   */
  async #ensureTopic(topic: string): Promise<string | null> {
    const { metadata, controller } = this.#options
    const brokerValue = (name: string): string | null => metadata.configs.brokerValue(name)
    const prefix = brokerValue('errors.deadletterqueue.topic.name.prefix') ?? ''
    if (topic.startsWith('__')) return `${topic} is the name of an internal topic`
    if (isControlTopic(topic, this.#options.controlResources)) return `${topic} is a control topic`
    if (!topic.startsWith(prefix)) return `the name of topic ${topic} must begin with ${prefix}`
    if (metadata.image.topics.topic(topic) !== undefined) {
      const overrides = metadata.newest.configs.of(ConfigResourceType.TOPIC, topic)
      return metadata.configs.topicValue(overrides, DLQ_ENABLE_CONFIG) === 'true'
        ? null
        : `set ${DLQ_ENABLE_CONFIG}=true for topic ${topic}`
    }
    const autoCreate = 'errors.deadletterqueue.auto.create.topics.enable'
    if (brokerValue(autoCreate) !== 'true') return `create topic ${topic}, or set ${autoCreate}=true`
    const configs = Object.entries({ [DLQ_ENABLE_CONFIG]: 'true', 'message.timestamp.type': 'CreateTime' }).map(
      ([name, value]) => createCreateTopicsRequestCreatableTopicConfig({ name, value }),
    )
    const newTopic = createCreateTopicsRequestCreatableTopic({
      name: topic,
      ...topicDefaults(metadata),
      configs,
    })
    const request = createCreateTopicsRequest({ topics: [newTopic], timeoutMs: CREATE_TIMEOUT_MS })
    const { errorCode, errorMessage } = (await controller.send(CreateTopicsRequestType, request)).topics[0]!
    await metadata.caughtUp()
    const exists = errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS
    return exists ? null : `topic ${topic} cannot be created: ${errorMessage ?? errorInfo(errorCode).text}`
  }

  async #copy(
    groupId: string,
    source: Partition,
    { first, last, deliveryCount }: StateBatch,
    { deadLetterTopic, copiesDeadLetters, maxDeliveryCount }: ShareSettings,
  ): Promise<void> {
    const { clock, logger, metadata } = this.#options
    const isExhausted = deliveryCount >= maxDeliveryCount
    const headersOf = (offset: number): RecordHeader[] =>
      Object.entries({
        '__dlq.errors.topic': source.topic,
        '__dlq.errors.partition': String(source.index),
        '__dlq.errors.offset': String(offset),
        '__dlq.errors.group': groupId,
        '__dlq.errors.delivery.count': String(deliveryCount),
        '__dlq.errors.message': isExhausted
          ? 'Offset delivery count exceeded the threshold.'
          : 'Offset rejected by client.',
      }).map(([key, value]) => ({ key, value: Buffer.from(value) }))
    const { maxMessageBytes } = metadata.topicConfig(deadLetterTopic).log
    let builder = new BatchBuilder()
    const flush = async (): Promise<void> => {
      const batch = builder.build()
      builder = new BatchBuilder()
      await writeToTopic(this.#options, deadLetterTopic, source.index, batch)
    }
    const omissions = new Set<string>()
    for (let offset = first; offset <= last;) {
      const originals = copiesDeadLetters
        ? await readSourceRecords(source.log!, offset, last, LoopBudget.of(clock))
        : null
      for (const end = originals?.end ?? last; offset <= end; offset++) {
        const headers = headersOf(offset)
        const { key, value, omitted } = payloadOf(originals, offset, headers, maxMessageBytes / 2)
        if (omitted !== undefined) {
          headers.push({ key: OMITTED_HEADER, value: Buffer.from(omitted) })
          omissions.add(omitted)
        }
        const size = BatchBuilder.sizeUpperBound(key, value, headers)
        if (builder.recordCount > 0 && builder.sizeInBytes + size > maxMessageBytes) await flush()
        builder.append(clock.now(), key, value, headers)
      }
    }
    await flush()
    for (const reason of omissions) {
      const fields = { group: groupId, topic: source.topic, partition: source.index, first, last, reason }
      logger.log('warn', 'dead letters were written without their key and value', fields)
    }
  }
}

/** The key and value of a dead letter, or the reason to omit them. `originals` is null if copying is disabled. */
function payloadOf(
  originals: SourceRecords | null,
  offset: number,
  headers: readonly RecordHeader[],
  maxBytes: number,
): SourceRecord & { readonly omitted?: string } {
  const empty = { key: null, value: null }
  if (originals === null) return empty
  const original = originals.records.get(offset)
  if (original === undefined) return { ...empty, omitted: originals.missingReason }
  const isTooLarge = BatchBuilder.sizeUpperBound(original.key, original.value, headers) > maxBytes
  return isTooLarge ? { ...empty, omitted: 'the record exceeds half of max.message.bytes' } : original
}
