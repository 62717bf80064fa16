/** Writes the events of the audit log to a topic, as JSON. */

import { settledWithin } from '@ottla/base'
import type { ActiveController } from '@ottla/controller'
import type { AuditEvent } from '@ottla/dispatch'
import {
  BatchBuilder,
  CreateTopicsRequestType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import { topicDefaults } from '../cluster/auto-topics.ts'
import { type TopicWriter, writeToTopic } from '../produce/write-to-topic.ts'
import { AuditQueue } from './audit-queue.ts'

/** Half of the default of `max.message.bytes`, which leaves room for the event that exceeds it. */
const MAX_BATCH_BYTES = 512 * 1024
const CREATE_TIMEOUT_MS = 30_000

export interface AuditTopicOptions extends TopicWriter {
  readonly controller: ActiveController
}

export class AuditTopic {
  readonly name: string
  readonly #options: AuditTopicOptions
  readonly #queue = new AuditQueue()
  #isWriting = false
  #written: Promise<void> = Promise.resolve()

  constructor(options: AuditTopicOptions, topic: string) {
    this.#options = options
    this.name = topic
  }

  add(event: AuditEvent): void {
    this.#queue.add(event)
    if (!this.#isWriting) this.#written = this.#write()
  }

  /** Flushes at shutdown. Resolves when the queue is empty, or after `timeoutMs`. */
  async whenWritten(timeoutMs: number): Promise<void> {
    if (this.#isWriting) await settledWithin(this.#options.clock, timeoutMs, this.#written)
  }

  async #write(): Promise<void> {
    this.#isWriting = true
    while (!this.#queue.isEmpty) {
      const events = this.#queue.take(MAX_BATCH_BYTES)
      try {
        await this.#createTopic()
        const builder = new BatchBuilder()
        for (const { time, value } of events) builder.append(time, null, value)
        await writeToTopic(this.#options, this.name, this.#options.id, builder.build())
      } catch (error) {
        const fields = { topic: this.name, events: events.length, error }
        this.#options.logger.log('error', 'failed to write events to the audit topic', fields)
      }
    }
    this.#isWriting = false
  }

  async #createTopic(): Promise<void> {
    const { metadata, controller } = this.#options
    if (metadata.image.topics.topic(this.name) !== undefined) return
    const newTopic = createCreateTopicsRequestCreatableTopic({
      name: this.name,
      ...topicDefaults(metadata),
    })
    const request = createCreateTopicsRequest({ topics: [newTopic], timeoutMs: CREATE_TIMEOUT_MS })
    const { errorCode, errorMessage } = (await controller.send(CreateTopicsRequestType, request)).topics[0]!
    if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS) {
      throw new Error(errorMessage ?? errorInfo(errorCode).text)
    }
    await metadata.caughtUp()
  }
}
