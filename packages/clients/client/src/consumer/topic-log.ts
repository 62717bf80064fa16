import { sleep } from '@ottla/base'
import { KafkaError } from '../errors.ts'
import type { Kafka } from '../kafka.ts'
import type { Producer } from '../producer/producer.ts'
import type { Consumer } from './consumer.ts'
import type { ConsumerRecord } from './record.ts'

export interface TopicLogOptions {
  readonly topic: string
  /** For a new topic. Default 1. */
  readonly partitions?: number
  /** For a new topic. -1 means the default of the cluster. By default, up to 3 brokers have a copy. */
  readonly replicationFactor?: number
  /** For a new topic. It is always compacted. */
  readonly configs?: Readonly<Record<string, string>>
  /**
   * Called with each record that has a key. The records of a partition keep their order. If it throws, the record is
   * skipped with a warning: another program may have written it, and all other records must stay readable.
   */
  readonly apply: (
    key: string,
    value: string | null,
    at: { readonly offset: number; readonly timestamp: number },
  ) => void
}

/**
 * The last offsets of a partition may have no record that could show its end. So the positions are also checked
 * regularly.
 */
const CHECK_MS = 50
/** How often and after which time in ms a new topic is looked for again. */
const NEW_TOPIC_TRIES = 100
const NEW_TOPIC_PAUSE_MS = 100
const MAX_REPLICAS = 3

/**
 * Keeps the state of an application in a compacted topic: follows the topic from its start, and writes to it. Several
 * programs can share one topic, as the workers of Kafka Connect do.
 */
export class TopicLog {
  readonly #kafka: Kafka
  readonly #options: TopicLogOptions
  readonly #consumer: Consumer
  readonly #producer: Producer
  /** For each partition, the offset after the last record that was applied. */
  readonly #next = new Map<number, number>()
  readonly #waiting: (() => void)[] = []
  #failure: Error | null = null

  private constructor(kafka: Kafka, options: TopicLogOptions) {
    this.#kafka = kafka
    this.#options = options
    this.#consumer = kafka.consumer({
      isTraced: false,
      isolationLevel: 'read_committed',
      // Otherwise one such batch would stop every program that shares the topic, also after a restart.
      onOversizedBatch: (batch) => kafka.engine.world.logger.log('warn', 'an oversized batch is skipped', batch),
    })
    this.#producer = kafka.producer({ traced: 'none' })
  }

  /** Creates the topic if it is missing. Resolves when all its records were applied. */
  static async open(kafka: Kafka, options: TopicLogOptions): Promise<TopicLog> {
    const { topic } = options
    await prepareCompacted(kafka, options)
    const log = new TopicLog(kafka, options)
    const [described] = await untilKnown(kafka, () => kafka.admin().topics.describe(topic))
    const partitions = described!.partitions.map(({ index }) => index)
    log.#consumer.assign(partitions.map((partition) => ({ topic, partition, offset: 'earliest' })))
    log.#consumer.run({ eachBatch: ({ records }) => log.#applyAll(records) }).then(
      () => log.#fail(new Error('this application stops')),
      (error: unknown) => log.#fail(error as Error),
    )
    // Another application may have an open transaction. Its records are not valid yet, and it may stay open for a
    // minute.
    await log.#catchUpWith('committed')
    return log
  }

  /** Resolves when all records that the topic has now were applied. Waits for the end of open transactions. */
  async catchUp(): Promise<void> {
    await this.#catchUpWith('uncommitted')
  }

  async #catchUpWith(isolation: 'committed' | 'uncommitted'): Promise<void> {
    const ends = await this.#kafka.admin().offsets.list(this.#options.topic, 'end', { isolation })
    for (const { partition, offset } of ends) await this.#reach(partition, offset)
  }

  /** Writes records in this order. Resolves when they were applied. */
  async append(records: readonly (readonly [key: string, value: string | null])[]): Promise<void> {
    if (records.length === 0) return
    const { topic } = this.#options
    const placed = await this.#producer.sendBatch(
      topic,
      records.map(([key, value]) => ({ key, value })),
    )
    for (const { partition, offset } of placed) await this.#reach(partition, offset! + 1)
  }

  async close(): Promise<void> {
    await this.#consumer.close()
    await this.#producer.close()
  }

  #applyAll(records: readonly ConsumerRecord[]): void {
    const { topic, apply } = this.#options
    // One line for all, because a small batch can have very many invalid records.
    let invalid: { count: number; readonly offset: number; readonly error: string } | null = null
    for (const { key, value, offset, timestamp } of records) {
      try {
        if (key !== null) apply(String(key), value === null ? null : String(value), { offset, timestamp })
      } catch (error) {
        invalid ??= { count: 0, offset, error: String(error) }
        invalid.count++
      }
    }
    const { logger } = this.#kafka.engine.world
    if (invalid !== null) logger.log('warn', 'invalid records are skipped', { topic, ...invalid })
    const last = records.at(-1)!
    this.#next.set(last.partition, last.offset + 1)
    this.#wake()
  }

  async #reach(partition: number, offset: number): Promise<void> {
    const { topic } = this.#options
    while ((this.#next.get(partition) ?? 0) < offset) {
      if (this.#failure !== null) throw new Error(`the topic ${topic} cannot be read: ${this.#failure.message}`)
      const applied = new Promise<true>((resolve) => this.#waiting.push(() => resolve(true)))
      if ((await Promise.race([applied, sleep(this.#kafka.engine.world.clock, CHECK_MS)])) === true) continue
      // Nothing was applied meanwhile. If the consumer is further, it has passed offsets without a record.
      const position = this.#consumer.position({ topic, partition }) ?? 0
      if (position >= offset) this.#next.set(partition, offset)
    }
  }

  #fail(error: Error): void {
    this.#failure = error
    this.#wake()
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}

/** Creates a compacted topic if it is missing. Throws if it exists and is not compacted. */
export async function prepareCompacted(
  kafka: Kafka,
  { topic, partitions = 1, ...options }: Omit<TopicLogOptions, 'apply'>,
): Promise<void> {
  const { cluster, topics } = kafka.admin()
  const replicationFactor =
    options.replicationFactor ?? Math.min((await cluster.describe()).brokers.length, MAX_REPLICAS)
  try {
    const configs = { ...options.configs, 'cleanup.policy': 'compact' }
    await topics.create({ name: topic, partitions, replicationFactor, configs })
    return
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error
  }
  await checkCompacted(kafka, topic)
}

/** Throws if Kafka would delete old records of the topic. */
export async function checkCompacted(kafka: Kafka, topic: string): Promise<void> {
  if ((await cleanupPolicyOf(kafka, topic)) === 'compact') return
  throw new KafkaError(
    'INVALID_CONFIG',
    `Kafka would delete old records of ${topic}, because it is not compacted. Run: ottla topic config ${topic} --set cleanup.policy=compact`,
  )
}

async function cleanupPolicyOf(kafka: Kafka, topic: string): Promise<string | null> {
  const about = { type: 'topic', name: topic } as const
  const [described] = await untilKnown(kafka, () => kafka.admin().configs.describe(about, { keys: ['cleanup.policy'] }))
  return described!.entries[0]!.value
}

/** Repeats a question about a topic. The topic may be so new that the broker which answers does not know it yet. */
async function untilKnown<T>(kafka: Kafka, ask: () => Promise<T>): Promise<T> {
  for (let triesLeft = NEW_TOPIC_TRIES; ; triesLeft--) {
    try {
      return await ask()
    } catch (error) {
      const isNew = error instanceof KafkaError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION'
      if (!isNew || triesLeft === 0) throw error
      await sleep(kafka.engine.world.clock, NEW_TOPIC_PAUSE_MS)
    }
  }
}
