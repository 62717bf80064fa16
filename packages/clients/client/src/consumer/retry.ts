import { backoffMs, type OptionRules, option, sleep } from '@ottla/base'
import { fetchCommittedOffsets } from '../admin/committed.ts'
import { partial } from '../admin/partial.ts'
import { Topics } from '../admin/topics.ts'
import { checkOptions } from '../check-options.ts'
import { abbreviateError, HEADER, redriveTopicOf } from '../dead-letters/headers.ts'
import { createParkingTopic, writeParked } from '../dead-letters/parking.ts'
import type { Engine } from '../engine/engine.ts'
import { isNonRetriable, KafkaError, toError } from '../errors.ts'
import { Producer } from '../producer/producer.ts'
import type { AddressedRecord } from '../producer/record.ts'
import type { DecryptedTopics } from '../tracing/decrypted-topics.ts'
import type { OpenSpan, Spans } from '../tracing/spans.ts'
import { type ConsumerOptions, type FetchOptions, includesTopic, type Subscription } from './options.ts'
import type { ConsumerRecord } from './record.ts'

/** The handling of a record whose processing fails. The consumer continues with the next record. */
export interface RetryOptions {
  /** The number of attempts before the record is moved. The following records wait during that time. Default 1. */
  readonly attempts?: number
  /**
   * The delays of subsequent retries, in ms. The record waits in a retry topic while later records are processed, and
   * each further failure uses the next delay. There is one topic per group and delay, for example
   * `billing.retry.60000`. After you change the delays, the group still reads its earlier retry topics until you delete
   * them.
   */
  readonly delaysMs?: readonly number[]
  /**
   * Receives a record, with its key, value and headers, after the last attempt. If unset, `run` rejects instead.
   * Setting it also subscribes to `GROUP.retry.0`, where redrives arrive in transactions, and therefore implies
   * `read_committed`.
   */
  readonly deadLetterTopic?: string
}

/** The result for a record whose remaining attempts were cut short by a pause, a rebalance or a shutdown. */
export const INTERRUPTED: unique symbol = Symbol('interrupted')

const TOPIC_NAME = /^[\w.-]{1,249}$/
const RETRY_BACKOFF_MS = 100
const MAX_RETRY_BACKOFF_MS = 5000

const RETRY_OPTIONS: OptionRules<RetryOptions> = {
  attempts: option.knownAs(option.number, 'retries'),
  delaysMs: {
    expected: 'an array of distinct numbers in ms, for example [1000, 60_000]',
    accepts: (value) =>
      Array.isArray(value) &&
      new Set(value).size === value.length &&
      value.every((ms) => Number.isFinite(ms) && ms >= 0),
  },
  deadLetterTopic: { ...option.string, expected: 'the name of a topic' },
}

/** An attempt to process a record. */
interface Failure {
  readonly error: unknown
  /** If false, another attempt is useless, so the record goes to the dead letter topic. */
  readonly isRetriable: boolean
  /** The record stays in the trace of this span. */
  readonly span: OpenSpan | null
  /** These two are absent if the record never reached the handler. */
  readonly attempt?: number
  readonly decrypted?: DecryptedTopics
}

/** Stores a record for a retry or dead letter topic, or adds it to a transaction. */
export type Park = (record: AddressedRecord) => unknown

/** Moves failed records to retry topics and to the dead letter topic. */
export class RetryPolicy {
  readonly #engine: Engine
  readonly #groupId: string
  readonly #options: RetryOptions
  subscription: readonly Subscription[]
  readonly #producer: Producer
  /** The delay of each retry topic, by topic name. */
  readonly #delayByTopic: ReadonlyMap<string, number>
  /** The same for delays that an earlier or later deployment of the group uses. */
  readonly #otherDelayByTopic = new Map<string, number>()
  /** null if there is no dead letter topic. */
  readonly #redriveTopic: string | null
  readonly #createsTopics: boolean
  /** The subscribed topics, whose records the retry topics must fit. */
  #sources: readonly string[] = []
  #hasWarned = false

  constructor(
    engine: Engine,
    groupId: string,
    options: RetryOptions,
    subscription: readonly Subscription[],
    createsTopics: boolean,
  ) {
    this.#createsTopics = createsTopics
    this.#engine = engine
    this.#groupId = groupId
    this.#options = options
    this.subscription = subscription
    this.#producer = new Producer(engine, { traced: 'adopted' })
    this.#delayByTopic = new Map((options.delaysMs ?? []).map((delayMs) => [retryTopicOf(groupId, delayMs), delayMs]))
    this.#redriveTopic = options.deadLetterTopic === undefined ? null : redriveTopicOf(groupId)
  }

  /** The retry topics of `delaysMs`. */
  get topics(): string[] {
    return [...this.#delayByTopic.keys()]
  }

  /** True for this group's retry topics. */
  owns(topic: string): boolean {
    return this.#delayByTopic.has(topic) || this.#otherDelayByTopic.has(topic) || topic === this.#redriveTopic
  }

  isDeadLetterTopic(topic: string): boolean {
    return topic === this.#options.deadLetterTopic
  }

  /** Returns the retry topics to read along with `sources`, and creates those that are missing. */
  async resolveTopics(sources: readonly string[]): Promise<string[]> {
    this.#sources = sources.filter((topic) => !this.owns(topic))
    for (const topic of this.topics) await this.#createIfMissing(topic, this.#sources)
    return [...this.topics, ...(await this.#otherTopics()), ...(await this.#redriveTopics())]
  }

  /** After a failure, the broker may still create the topic on first use, and otherwise that use reports the error. */
  async #createIfMissing(topic: string, sources: readonly string[]): Promise<void> {
    if (!this.#createsTopics || this.#engine.metadata.topic(topic) !== null) return
    await createParkingTopic(this.#engine, topic, sources).catch(() => {})
  }

  /** The existing retry topics that the group has read with other `delaysMs`. Records may still be waiting there. */
  async #otherTopics(): Promise<string[]> {
    const prefix = `${this.#groupId}.retry.`
    for (const { topic } of await fetchCommittedOffsets(this.#engine, this.#groupId, {})) {
      const delay = topic.startsWith(prefix) ? topic.slice(prefix.length) : ''
      if (/^[1-9]\d*$/.test(delay) && !this.owns(topic)) this.#otherDelayByTopic.set(topic, Number(delay))
    }
    const names = [...this.#otherDelayByTopic.keys()]
    if (names.length === 0) return []
    const { failed } = await partial(new Topics(this.#engine).describe(names))
    return names.filter((name) => !failed.has(name))
  }

  #topicAfter(topic: string): string | undefined {
    const stages = this.topics
    const otherDelayMs = this.#otherDelayByTopic.get(topic)
    if (otherDelayMs === undefined) return stages[stages.indexOf(topic) + 1]
    return stages.find((stage) => this.#delayByTopic.get(stage)! > otherDelayMs)
  }

  /** Adjusts the user's options so that retry topics neither lose nor duplicate records. */
  fetchOptions(options: FetchOptions): FetchOptions {
    const { autoOffsetReset: reset = 'latest' } = options
    return {
      ...options,
      autoOffsetReset: (topic) => (this.owns(topic) ? 'earliest' : typeof reset === 'function' ? reset(topic) : reset),
      ...(this.#redriveTopic === null ? {} : { isolationLevel: 'read_committed' }),
    }
  }

  /**
   * Returns the topic for redriven records. Returns nothing if it cannot be used: the group can still work, and a
   * redrive rejects its dead letters.
   */
  async #redriveTopics(): Promise<string[]> {
    const name = this.#redriveTopic
    if (name === null) return []
    const problem = this.#createsTopics
      ? await createParkingTopic(this.#engine, name, this.#sources)
      : ((await partial(new Topics(this.#engine).describe(name))).failed.get(name) ?? null)
    if (problem === null) return [name]
    const remedy = TOPIC_NAME.test(name)
      ? `Create topic "${name}", and allow the group to read it`
      : `Choose another \`groupId\`, because "${name}" is not a valid topic name`
    const message = `dead letters cannot be redriven to this group. ${remedy}`
    if (!this.#hasWarned) {
      this.#engine.world.logger.log('warn', message, { groupId: this.#groupId, reason: problem.message })
    }
    this.#hasWarned = true
    return []
  }

  /** Returns when the record becomes due, in ms since the epoch. */
  dueAt({ topic, timestamp }: ConsumerRecord): number {
    const delayMs = this.#delayByTopic.get(topic) ?? this.#otherDelayByTopic.get(topic) ?? 0
    // Ignore the timestamp for a zero delay, because the producer's clock may be ahead.
    return delayMs === 0 ? 0 : timestamp + delayMs
  }

  /** Returns a record of a retry topic with its original position and timestamp, and with its attempt. */
  original(record: ConsumerRecord): ConsumerRecord {
    if (!this.owns(record.topic)) return record
    const { [HEADER.topic]: topic, [HEADER.partition]: partition, [HEADER.offset]: offset } = record.headers
    if (topic === undefined || partition === undefined || offset === undefined) return record
    const count = Number(record.headers[HEADER.count])
    const attempt = Number.isSafeInteger(count) && count > 0 ? count + 1 : 2
    const stored = Number(record.headers[HEADER.timestamp] ?? NaN)
    const timestamp = Number.isSafeInteger(stored) ? stored : record.timestamp
    return { ...record, timestamp, topic: String(topic), partition: Number(partition), offset: Number(offset), attempt }
  }

  /**
   * Whoever may write to one dead letter topic can forge the group and the origin of a record there. Returns an error
   * for a redriven record that cannot have failed in this group.
   */
  validateRedriven(raw: ConsumerRecord): KafkaError | null {
    const from = raw.headers[HEADER.redrivenFrom]
    if (from === undefined || raw.topic !== this.#redriveTopic) return null
    const { topic } = this.original(raw)
    if (String(from) !== this.#options.deadLetterTopic) {
      return new KafkaError(
        'INVALID_RECORD',
        `it was redriven from "${String(from)}", which is not the dead letter topic of this group`,
      )
    }
    if (includesTopic(this.subscription, topic)) return null
    return new KafkaError('INVALID_RECORD', `it names topic "${topic}", which this group does not read`)
  }

  /**
   * Call for a record whose original topic has no serde. Returns an error if the handler only expects typed records,
   * which happens when a topic was removed from the subscription while its records were waiting for a retry.
   */
  validateUntyped(raw: ConsumerRecord): KafkaError | null {
    if (!this.owns(raw.topic) || this.subscription.length === 0) return null
    if (this.subscription.some((topic) => typeof topic === 'string' || topic instanceof RegExp)) return null
    const { topic } = this.original(raw)
    const message =
      `a record in "${raw.topic}" originates from topic "${topic}", for which this consumer has no serde. ` +
      'Subscribe to that topic until its retries are done'
    return new KafkaError('INVALID_RECORD', message, { topic })
  }

  /** Processes a record. After the last failed attempt, moves it to another topic, or throws if there is none. */
  async process<R extends ConsumerRecord<unknown, unknown>>(
    raw: ConsumerRecord,
    record: R,
    call: (record: R) => unknown,
    spans: Spans,
    isStale: () => boolean,
    park: Park,
  ): Promise<typeof INTERRUPTED | null> {
    const { attempts = 1 } = this.#options
    for (let failed = 0; ; failed++) {
      const attempt = record.attempt + failed
      const delivered = failed === 0 ? record : { ...record, attempt }
      const span = spans.process(delivered)
      try {
        await (span === null ? call(delivered) : span.around(() => call(delivered)))
        return null
      } catch (error) {
        const isRetriable = !isNonRetriable(error)
        if (!isRetriable || failed + 1 >= attempts) {
          await this.routeFailure(raw, { error, isRetriable, span, attempt, decrypted: spans.decrypted }, park)
          return null
        }
        if (isStale()) return INTERRUPTED
        await sleep(this.#engine.world.clock, backoffMs(failed, RETRY_BACKOFF_MS, MAX_RETRY_BACKOFF_MS))
      }
    }
  }

  /** Moves a record to the next retry topic, or to the dead letter topic. Throws its error if there is none. */
  async routeFailure(raw: ConsumerRecord, failure: Failure, park: Park): Promise<AddressedRecord> {
    const { error, isRetriable, span, attempt, decrypted } = failure
    const next = isRetriable ? this.#topicAfter(raw.topic) : undefined
    const to = next ?? this.#options.deadLetterTopic
    if (to === undefined) throw error
    const { topic, partition, offset, timestamp, attempt: first } = this.original(raw)
    const reported = decrypted?.redact(topic, error) ?? error
    const reason = abbreviateError(toError(reported).message)
    const { [HEADER.redrivenFrom]: _, ...otherHeaders } = raw.headers
    const headers = {
      ...otherHeaders,
      [HEADER.topic]: topic,
      [HEADER.partition]: String(partition),
      [HEADER.offset]: String(offset),
      [HEADER.timestamp]: String(timestamp),
      [HEADER.group]: this.#groupId,
      [HEADER.count]: String(attempt ?? first),
      [HEADER.message]: reason,
    }
    const record = { key: raw.key, value: raw.value, headers }
    span?.adopt(record)
    await this.#createIfMissing(to, this.#sources.length > 0 ? this.#sources : [raw.topic])
    const parked = { topic: to, record }
    await park(parked)
    this.#engine.world.logger.log('warn', 'failed to process a record', { topic, partition, offset, to, reason })
    return parked
  }

  /** The `Park` of a consumer without transactions. */
  readonly write: Park = (parked) =>
    writeParked(this.#engine, [parked], (compression) =>
      this.#producer.send(parked.topic, parked.record, { compression }),
    )

  close(): Promise<void> {
    return this.#producer.close()
  }
}

function retryTopicOf(groupId: string, delayMs: number): string {
  return `${groupId}.retry.${delayMs}`
}

export function retryPolicyOf(engine: Engine, options: ConsumerOptions<Subscription>): RetryPolicy | null {
  const { retry, groupId, autoCommit = true, topics = [] } = options
  if (retry === undefined) return null
  checkOptions('`retry`', retry, RETRY_OPTIONS)
  if (groupId === undefined || !autoCommit) {
    const message =
      '`retry` requires a `groupId`, and commits offsets itself: omit `autoCommit: false`. For transactions, set `exactlyOnce`'
    throw new KafkaError('INVALID_ARGUMENT', message)
  }
  if (retry.deadLetterTopic !== undefined && options.isolationLevel === 'read_uncommitted') {
    const message =
      '`retry.deadLetterTopic` requires `read_committed`, or an interrupted redrive could deliver records twice: omit `isolationLevel`'
    throw new KafkaError('INVALID_ARGUMENT', message)
  }
  const invalidTopic = retry.delaysMs
    ?.map((delayMs) => retryTopicOf(groupId, delayMs))
    .find((name) => !TOPIC_NAME.test(name))
  if (invalidTopic !== undefined) {
    const message =
      `\`retry.delaysMs\` needs the topic "${invalidTopic}", but a topic name allows at most 249 ASCII letters, digits, ` +
      '".", "_" and "-". Choose another `groupId`'
    throw new KafkaError('INVALID_ARGUMENT', message)
  }
  return new RetryPolicy(engine, groupId, retry, topics, options.allowAutoTopicCreation ?? true)
}
