import {
  type Kafka,
  KafkaError,
  type Producer,
  type ProducerRecord,
  type RecordMetadata,
  type Transaction,
} from '@ottla/client'
import { redriveTopicOf } from '@ottla/client/dead-letter-headers'
import { createParkingTopic, makeRoomFor, writeParked } from '@ottla/client/internal'
import type { OutputRecord } from '../record.ts'
import type { Topology } from '../topology/topology.ts'

/** The dead letter topic of an application, which must fit every record that its inputs have accepted. */
export class DeadLetterTopic {
  readonly name: string
  readonly #kafka: Kafka
  readonly #inputs: readonly string[]

  constructor(kafka: Kafka, name: string, { nodes, internalTopics }: Topology) {
    this.name = name
    this.#kafka = kafka
    this.#inputs = [...nodes.values()]
      .flatMap((node) => (node.type === 'source' ? node.topics : []))
      .filter((topic) => !internalTopics.has(topic))
  }

  /** After a failure, the broker may still create the topic on first use, and otherwise that use reports the error. */
  async create(): Promise<void> {
    await createParkingTopic(this.#kafka.engine, this.name, this.#inputs).catch(() => {})
  }

  /** Resolves to the error if the topic cannot be used. */
  createRedriveTopic(applicationId: string): Promise<KafkaError | null> {
    return createParkingTopic(this.#kafka.engine, redriveTopicOf(applicationId), [this.name])
  }

  /**
   * A rejected record ends its transaction. So if one is too large, this raises the topic's limit, and rejects with an
   * error after which the thread resumes from its last commit.
   */
  async send(producer: Producer, transaction: Transaction | null, letter: OutputRecord): Promise<RecordMetadata> {
    const { engine } = this.#kafka
    const { topic } = letter
    const record = letter as ProducerRecord
    const parked = [{ topic, record }]
    if (transaction === null) {
      return await writeParked(engine, parked, (compression) => producer.send(topic, record, { compression }))
    }
    try {
      return await transaction.send(topic, record, { compression: 'gzip' })
    } catch (cause) {
      if (!(cause instanceof KafkaError) || cause.code !== 'MESSAGE_TOO_LARGE' || cause.topic !== topic) throw cause
      await makeRoomFor(engine, parked)
      throw new KafkaError('TRANSACTION_ABORTABLE', `a dead letter was too large for topic "${topic}"`, { cause })
    }
  }
}
