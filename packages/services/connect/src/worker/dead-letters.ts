/** Keeps the records that a sink could not process. */
import { type ConsumerRecord, type Kafka, KafkaError, type Producer } from '@ottla/client'
import type { SinkConfig } from './connector-config.ts'
import type { StageError } from './tolerance.ts'

const PREFIX = '__connect.errors.'

export class DeadLetters {
  readonly #kafka: Kafka
  readonly #config: SinkConfig
  readonly #task: number
  readonly #producer: Producer
  #prepared: Promise<void> | null = null

  private constructor(kafka: Kafka, config: SinkConfig, task: number) {
    this.#kafka = kafka
    this.#config = config
    this.#task = task
    this.#producer = kafka.producer()
  }

  /** null if the connector has no dead letter queue. */
  static of(kafka: Kafka, config: SinkConfig, task: number): DeadLetters | null {
    return config['errors.deadletterqueue.topic.name'] === '' ? null : new DeadLetters(kafka, config, task)
  }

  /** Resolves when the record is stored. */
  async add(record: ConsumerRecord, error: StageError): Promise<void> {
    this.#prepared ??= this.#prepare()
    await this.#prepared
    const { key, value, timestamp } = record
    const context = this.#config['errors.deadletterqueue.context.headers.enable'] ? this.#context(record, error) : {}
    const headers = { ...record.headers, ...context }
    await this.#producer.send(this.#config['errors.deadletterqueue.topic.name'], { key, value, timestamp, headers })
  }

  async close(): Promise<void> {
    await this.#producer.close()
  }

  #context({ topic, partition, offset }: ConsumerRecord, { stage, reason }: StageError): Record<string, string> {
    const details = {
      topic,
      partition,
      offset,
      'connector.name': this.#config.name,
      'task.id': this.#task,
      stage,
      'class.name': reason.name,
      'exception.class.name': reason.name,
      'exception.message': reason.message,
      'exception.stacktrace': reason.stack ?? reason.message,
    }
    return Object.fromEntries(Object.entries(details).map(([name, detail]) => [PREFIX + name, String(detail)]))
  }

  /** A small cluster gets as many copies as it has brokers. */
  async #prepare(): Promise<void> {
    const { cluster, topics } = this.#kafka.admin()
    const { brokers } = await cluster.describe()
    const wanted = this.#config['errors.deadletterqueue.topic.replication.factor']
    const name = this.#config['errors.deadletterqueue.topic.name']
    try {
      await topics.create({ name, partitions: 1, replicationFactor: Math.min(wanted, brokers.length) })
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error
    }
  }
}
