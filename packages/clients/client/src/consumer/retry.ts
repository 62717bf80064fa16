import { backoffMs, sleep } from '@ottla/base'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import { Producer } from '../producer/producer.ts'
import type { ConsumerRecord, RecordHeaders } from './record.ts'

/** The handling of a record whose processing fails. The consumer continues with the next record. */
export interface RetryOptions {
  /** The number of attempts before the record is moved. The following records wait during that time. Default 1. */
  readonly attempts?: number
  /**
   * Then the record is moved to a retry topic, and delivered again after this time in ms. The following records are
   * processed meanwhile. After each further failure, the next time counts. There is a topic for each group and time,
   * for example `billing.retry.60000`.
   */
  readonly delaysMs?: readonly number[]
  /**
   * After the last failure, the record is moved to this topic, with its key, value and headers. Without it, `run`
   * rejects with the error.
   */
  readonly deadLetterTopic?: string
}

/** Kafka's dead letter queues use the same header names (KIP-1191). */
const HEADER = {
  topic: '__dlq.errors.topic',
  partition: '__dlq.errors.partition',
  offset: '__dlq.errors.offset',
  group: '__dlq.errors.group',
  count: '__dlq.errors.delivery.count',
  message: '__dlq.errors.message',
} as const

const RETRY_MS = 100
const MAX_RETRY_MS = 5000

/** Moves failed records to retry topics and to the dead letter topic. */
export class RetryPolicy {
  readonly #engine: Engine
  readonly #groupId: string
  readonly #options: RetryOptions
  readonly #producer: Producer
  /** The delay of each retry topic, by topic name. */
  readonly #stages: ReadonlyMap<string, number>

  constructor(engine: Engine, groupId: string, options: RetryOptions) {
    this.#engine = engine
    this.#groupId = groupId
    this.#options = options
    this.#producer = new Producer(engine)
    this.#stages = new Map((options.delaysMs ?? []).map((delayMs) => [`${groupId}.retry.${delayMs}`, delayMs]))
  }

  get topics(): string[] {
    return [...this.#stages.keys()]
  }

  /** Returns the time from which on a record can be processed, in ms since 1970. */
  dueAt({ topic, timestamp }: ConsumerRecord): number {
    return timestamp + (this.#stages.get(topic) ?? 0)
  }

  /** Returns a record of a retry topic with its original topic, partition and offset. */
  original(record: ConsumerRecord): ConsumerRecord {
    if (!this.#stages.has(record.topic)) return record
    const { [HEADER.topic]: topic, [HEADER.partition]: partition, [HEADER.offset]: offset } = record.headers
    if (topic === undefined || partition === undefined || offset === undefined) return record
    return { ...record, topic: String(topic), partition: Number(partition), offset: Number(offset) }
  }

  /** Processes a record. After the last failed attempt, moves it to another topic, or throws if there is none. */
  async process(raw: ConsumerRecord, call: () => unknown, isStale: () => boolean): Promise<void> {
    const { attempts = 1 } = this.#options
    for (let attempt = 1; ; attempt++) {
      try {
        await call()
        return
      } catch (error) {
        if (attempt >= attempts || isStale()) return await this.putAside(raw, error, true)
        await sleep(this.#engine.world.clock, backoffMs(attempt - 1, RETRY_MS, MAX_RETRY_MS))
      }
    }
  }

  /**
   * Moves a record to the next retry topic, or to the dead letter topic. If `again` is false, another attempt is
   * useless, so the record goes to the dead letter topic. Throws the error if there is no such topic.
   */
  async putAside(raw: ConsumerRecord, error: unknown, again: boolean): Promise<void> {
    const stages = this.topics
    const next = again ? stages[stages.indexOf(raw.topic) + 1] : undefined
    const to = next ?? this.#options.deadLetterTopic
    if (to === undefined) throw error
    const at = this.original(raw)
    const count = Number(raw.headers[HEADER.count] ?? 0) + (this.#options.attempts ?? 1)
    const message = error instanceof Error ? error.message : String(error)
    const headers: RecordHeaders = Object.assign(Object.create(null) as object, raw.headers, {
      [HEADER.topic]: Buffer.from(at.topic),
      [HEADER.partition]: Buffer.from(String(at.partition)),
      [HEADER.offset]: Buffer.from(String(at.offset)),
      [HEADER.group]: Buffer.from(this.#groupId),
      [HEADER.count]: Buffer.from(String(count)),
      [HEADER.message]: Buffer.from(message),
    })
    await this.#producer.send(to, { key: raw.key, value: raw.value, headers })
    const { topic, partition, offset } = at
    this.#engine.world.logger.log('warn', 'a record could not be processed', {
      topic,
      partition,
      offset,
      to,
      reason: message,
    })
  }

  close(): Promise<void> {
    return this.#producer.close()
  }
}

export function retryPolicyOf(
  engine: Engine,
  groupId: string | undefined,
  autoCommit: boolean,
  options: RetryOptions | undefined,
): RetryPolicy | null {
  if (options === undefined) return null
  if (groupId !== undefined && autoCommit) return new RetryPolicy(engine, groupId, options)
  throw new KafkaError(
    'INVALID_ARGUMENT',
    '`retry` needs a `groupId`, and commits offsets itself: leave out `autoCommit: false`',
  )
}
