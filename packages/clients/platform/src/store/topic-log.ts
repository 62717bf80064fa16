import { sleep } from '@ottla/base'
import { type Consumer, type Kafka, KafkaError, type Producer } from '@ottla/client'
import { retryOnUnknownTopic, TopicReader, type TopicReaderOptions } from '@ottla/client/internal'
import { fetchTopicRights } from '../topic-rights.ts'
import { type CompactedTopic, prepareCompacted } from './compacted-topic.ts'

export interface TopicLogOptions extends CompactedTopic, Pick<TopicReaderOptions, 'reset' | 'failsIfRecreated'> {
  /** Receives each record that has a key, in partition order. If it throws, the record is skipped with a warning. */
  readonly apply: (
    key: string,
    value: string | null,
    position: { readonly offset: number; readonly timestamp: number },
  ) => void
  /**
   * An alternative to `reset` for state that is read without `catchUp`. After a truncation, the old state stays until
   * the whole topic is fetched again. This function must then discard the state and call `replay`, which applies all
   * records synchronously, so a partial state is never visible. A recreated topic remains an error.
   */
  readonly replace?: (replay: () => void) => void
}

type Entry = Parameters<TopicLogOptions['apply']>

const DENIAL_BACKOFF_MS = 1000
const RELOAD_BACKOFF_MS = 500

/**
 * Keeps the state of an application in a compacted topic: follows the topic from its start, and writes to it. Several
 * programs can share one topic, as the workers of Kafka Connect do.
 */
export class TopicLog {
  readonly #topic: string
  /** Without `partitions`, the state depends on a total order, which must survive a partition added by mistake. */
  readonly #target: { readonly partition?: number }
  readonly #reader: TopicReader
  #consumer: Consumer | null = null
  readonly #closed = new AbortController()
  #hasStopped = false
  readonly #producer: Producer
  readonly #world: Kafka['engine']['world']
  readonly #options: TopicLogOptions
  /** The records that are waiting for `replace`. null unless the topic is being reloaded. */
  #staged: Entry[] | null = null

  private constructor(kafka: Kafka, options: TopicLogOptions) {
    const { topic, partitions, apply, reset, replace, failsIfRecreated } = options
    this.#world = kafka.engine.world
    this.#options = options
    this.#target = partitions === undefined ? { partition: 0 } : {}
    this.#topic = topic
    this.#reader = new TopicReader(kafka.engine, {
      topic,
      reset: replace === undefined ? reset : () => void this.#reloadInBackground(),
      failsIfRecreated: failsIfRecreated ?? replace !== undefined,
      apply: ({ key, value, offset, timestamp }) => {
        if (key === null) return
        const entry: Entry = [String(key), value === null ? null : String(value), { offset, timestamp }]
        if (this.#staged === null) apply(...entry)
        else this.#staged.push(entry)
      },
    })
    this.#producer = kafka.producer({ traced: 'none' })
  }

  /** Creates the topic if it is missing. Resolves when all its records were applied. */
  static async open(kafka: Kafka, options: TopicLogOptions): Promise<TopicLog> {
    await prepareCompacted(kafka, options)
    await retryOnUnknownTopic(kafka.engine, () => kafka.admin().topics.describe(options.topic))
    const log = new TopicLog(kafka, options)
    void log.#follow(kafka)
    // This does not wait for the open transaction of another application, which may take a minute.
    await retryOnUnknownTopic(kafka.engine, () => log.#reader.catchUp())
    await log.#completeReload()
    return log
  }

  /** Resolves when all records that the topic has now were applied. Waits for the end of open transactions. */
  async catchUp(): Promise<void> {
    await this.#reader.catchUp({ isolation: 'uncommitted' })
    await this.#completeReload()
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
    await this.#completeReload()
  }

  async close(): Promise<void> {
    this.#closed.abort()
    await this.#consumer?.close()
    await this.#producer.close()
  }

  /** Why the state no longer follows the topic, or null. */
  get problem(): string | null {
    return this.#reader.problem
  }

  /** Outlasts the loss of a permission, as when ACLs are replaced. Other failures of a consumer are final. */
  async #follow(kafka: Kafka): Promise<void> {
    const { signal } = this.#closed
    const mayRead = (): Promise<boolean> =>
      fetchTopicRights(kafka, this.#topic).then(
        (rights) => rights.mayRead,
        () => true,
      )
    while (!signal.aborted && !kafka.engine.closed) {
      this.#consumer = kafka.consumer({
        topics: [this.#topic],
        autoOffsetReset: 'earliest',
        onPositionReset: (reset) => this.#reader.onPositionReset(reset),
        isTraced: false,
        isolationLevel: 'read_committed',
        // Otherwise one oversized batch would permanently stop every reader of the topic.
        onOversizedBatch: (batch) => kafka.engine.world.logger.log('warn', 'skipped an oversized batch', batch),
      })
      const error = await this.#reader.follow(this.#consumer)
      if (!(error instanceof KafkaError && error.code === 'TOPIC_AUTHORIZATION_FAILED')) break
      await this.#consumer.close()
      do await sleep(this.#world.clock, DENIAL_BACKOFF_MS, signal)
      while (!signal.aborted && !(await mayRead()))
    }
    this.#hasStopped = true
  }

  async #reloadInBackground(): Promise<void> {
    const staged: Entry[] = []
    this.#staged = staged
    while (this.#staged === staged && !this.#hasStopped) {
      // Callers of `catchUp` and `append` receive a persistent error themselves.
      await this.#completeReload().catch(() => sleep(this.#world.clock, RELOAD_BACKOFF_MS))
    }
  }

  async #completeReload(): Promise<void> {
    while (this.#staged !== null) {
      const staged = this.#staged
      await this.#reader.catchUp()
      if (this.#staged !== staged) continue
      this.#staged = null
      this.#options.replace!(() => this.#replay(staged))
    }
  }

  #replay(entries: readonly Entry[]): void {
    let count = 0
    for (const entry of entries) {
      try {
        this.#options.apply(...entry)
      } catch {
        count++
      }
    }
    if (count > 0) this.#world.logger.log('warn', 'skipped invalid records', { topic: this.#topic, count })
  }
}
