import type { Consumer } from '../consumer/consumer.ts'
import type { Kafka } from '../kafka.ts'
import type { Producer } from '../producer/producer.ts'
import { type CompactedTopic, prepareCompacted, retryOnUnknownTopic } from './compacted-topic.ts'
import { TopicReader, type TopicReaderOptions } from './topic-reader.ts'

export interface TopicLogOptions extends CompactedTopic, Pick<TopicReaderOptions, 'reset'> {
  /** Receives each record that has a key, in partition order. If it throws, the record is skipped with a warning. */
  readonly apply: (
    key: string,
    value: string | null,
    at: { readonly offset: number; readonly timestamp: number },
  ) => void
}

/**
 * Keeps the state of an application in a compacted topic: follows the topic from its start, and writes to it. Several
 * programs can share one topic, as the workers of Kafka Connect do.
 */
export class TopicLog {
  readonly #topic: string
  /** Without `partitions`, the state depends on a total order, which must survive a partition added by mistake. */
  readonly #target: { readonly partition?: number }
  readonly #reader: TopicReader
  readonly #consumer: Consumer
  readonly #producer: Producer

  private constructor(kafka: Kafka, { topic, partitions, apply, reset }: TopicLogOptions) {
    this.#target = partitions === undefined ? { partition: 0 } : {}
    this.#topic = topic
    this.#reader = new TopicReader(kafka.engine, {
      topic,
      reset,
      apply: ({ key, value, offset, timestamp }) => {
        if (key !== null) apply(String(key), value === null ? null : String(value), { offset, timestamp })
      },
    })
    this.#consumer = kafka.consumer({
      topics: [topic],
      autoOffsetReset: 'earliest',
      onPositionReset: (reset) => this.#reader.onPositionReset(reset),
      isTraced: false,
      isolationLevel: 'read_committed',
      // Otherwise one oversized batch would permanently stop every reader of the topic.
      onOversizedBatch: (batch) => kafka.engine.world.logger.log('warn', 'an oversized batch is skipped', batch),
    })
    this.#producer = kafka.producer({ traced: 'none' })
  }

  /** Creates the topic if it is missing. Resolves when all its records were applied. */
  static async open(kafka: Kafka, options: TopicLogOptions): Promise<TopicLog> {
    await prepareCompacted(kafka.engine, options)
    await retryOnUnknownTopic(kafka.engine, () => kafka.admin().topics.describe(options.topic))
    const log = new TopicLog(kafka, options)
    log.#reader.follow(log.#consumer)
    // This does not wait for the open transaction of another application, which may take a minute.
    await log.#reader.catchUp()
    return log
  }

  /** Resolves when all records that the topic has now were applied. Waits for the end of open transactions. */
  async catchUp(): Promise<void> {
    await this.#reader.catchUp({ isolation: 'uncommitted' })
  }

  /** Writes records in this order. Resolves when they were applied. */
  async append(records: readonly (readonly [key: string, value: string | null])[]): Promise<void> {
    if (records.length === 0) return
    this.#reader.checkTopicId()
    const stored = await this.#producer.sendBatch(
      this.#topic,
      records.map(([key, value]) => ({ key, value, ...this.#target })),
    )
    for (const { partition, offset } of stored) await this.#reader.readTo(partition, offset! + 1)
  }

  async close(): Promise<void> {
    await this.#consumer.close()
    await this.#producer.close()
  }
}
