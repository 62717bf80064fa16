import { forEachConcurrently, option } from '@ottla/base'
import { isRedriveHelper } from '@ottla/base/system-topics'
import { checkOptions } from '../check-options.ts'
import { isDeadLetterTopic, normalizeReason } from '../dead-letters/headers.ts'
import { Ledger } from '../dead-letters/ledger.ts'
import { beginsWithDeadLetter } from '../dead-letters/peek.ts'
import { type DeadLetter, type DeadLetterSource, readDeadLetters } from '../dead-letters/read.ts'
import { type RedriveOptions, type RedriveResult, redrive } from '../dead-letters/redrive.ts'
import { RedriveWriter } from '../dead-letters/writer.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import type { Groups } from './groups.ts'
import { Offsets } from './offsets.ts'
import { CALL_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, partial } from './partial.ts'
import { Topics } from './topics.ts'

/** The dead letters of a topic that have the same group, origin and kind of reason. */
export interface DeadLetterSummary {
  readonly group: string | null
  readonly origin: string | null
  /** The first line of the reason, with `…` for numbers and ids. */
  readonly reason: string | null
  readonly waiting: number
  readonly redriven: number
  /** The time of the newest record, in ms since the epoch. */
  readonly newest: number
}

export interface ReadDeadLettersOptions extends AdminCallOptions {
  /** @internal */
  readonly source?: DeadLetterSource
}

const PROBE_CONCURRENCY = 16
/** Bounds memory, because forged headers can contain any number of distinct reasons. */
const MAX_SUMMARIES = 10_000

/**
 * `admin.deadLetters`: finds, reads and redrives dead letters. A dead letter is *waiting* until it is redriven. It then
 * stays in its topic, and the redrive is recorded in the topic `TOPIC.redriven`.
 */
export class DeadLetters {
  readonly #engine: Engine
  readonly #groups: Groups

  /** @internal */
  constructor(engine: Engine, groups: Groups) {
    this.#engine = engine
    this.#groups = groups
  }

  /**
   * Returns the names of the dead letter topics: those with a name like `orders.dlq` or `orders.dead`, and those whose
   * oldest record has headers about a failure.
   */
  async topics(options: AdminCallOptions = {}): Promise<string[]> {
    checkOptions('`deadLetters.topics`', options, CALL_OPTIONS)
    const all = (await new Topics(this.#engine).list(options)).map(({ name }) => name)
    const others = all.filter((name) => !isDeadLetterTopic(name) && !isRedriveHelper(name))
    const found = new Set(all.filter(isDeadLetterTopic))
    const probe = async (name: string): Promise<void> => {
      try {
        const range = (await new Offsets(this.#engine).ranges(name, options)).find(({ from, to }) => from < to)
        if (range !== undefined && (await beginsWithDeadLetter(this.#engine, range, range.from, options))) {
          found.add(name)
        }
      } catch (error) {
        if (!(error instanceof KafkaError) || !INACCESSIBLE_TOPIC_ERRORS.has(error.code)) throw error
      }
    }
    await forEachConcurrently(others, PROBE_CONCURRENCY, probe)
    return all.filter((name) => found.has(name))
  }

  /**
   * Yields the committed records that the topic has now, partition by partition. Throws a KafkaError, for example
   * UNKNOWN_TOPIC_OR_PARTITION or TOPIC_AUTHORIZATION_FAILED.
   */
  async *read(
    topic: string,
    options: ReadDeadLettersOptions = {},
  ): AsyncGenerator<DeadLetter & { readonly isRedriven: boolean }> {
    checkOptions('`deadLetters.read`', options, { ...CALL_OPTIONS, source: option.internal })
    const { source, ...call } = options
    const ledger = await this.#ledgerOf(topic, call)
    for (const range of await new Offsets(this.#engine).ranges(topic, call)) {
      for await (const letters of source?.(range) ?? readDeadLetters(this.#engine, range, call)) {
        for (const letter of letters) yield { ...letter, isRedriven: ledger.has(letter) }
      }
    }
  }

  /** Summarizes the records of `read`, sorted by waiting count in descending order. */
  async summarize(topic: string, options: ReadDeadLettersOptions = {}): Promise<DeadLetterSummary[]> {
    checkOptions('`deadLetters.summarize`', options, { ...CALL_OPTIONS, source: option.internal })
    const all = new Map<string, { -readonly [K in keyof DeadLetterSummary]: DeadLetterSummary[K] }>()
    for await (const letter of this.read(topic, options)) {
      let kind = { group: letter.group, origin: letter.origin, reason: normalizeReason(letter) }
      if (all.size >= MAX_SUMMARIES && !all.has(JSON.stringify(kind))) kind = OVERFLOW_SUMMARY
      const name = JSON.stringify(kind)
      const summary = all.get(name) ?? { ...kind, waiting: 0, redriven: 0, newest: 0 }
      all.set(name, summary)
      summary[letter.isRedriven ? 'redriven' : 'waiting']++
      summary.newest = Math.max(summary.newest, letter.timestamp)
    }
    return [...all.values()].sort((a, b) => b.waiting - a.waiting)
  }

  /**
   * Delivers each waiting record again, only to the group that failed: it goes to the topic `GROUP.retry.0`. Each
   * record is redriven once, even if calls overlap or one is killed. If it fails again, it is a new dead letter.
   *
   * Check `skipped` in the result. Throws a KafkaError, for example TOPIC_AUTHORIZATION_FAILED or
   * TRANSACTIONAL_ID_AUTHORIZATION_FAILED. After an error, call it again for the rest.
   */
  async redrive(topic: string, options: RedriveOptions = {}): Promise<RedriveResult> {
    checkOptions('`deadLetters.redrive`', options, {
      ...CALL_OPTIONS,
      group: option.string,
      filter: option.function,
      toOriginal: option.string,
      perSecond: option.number,
      dryRun: option.knownAs(option.boolean, 'validateOnly'),
      onProgress: option.function,
      marksOnly: option.internal,
      source: option.internal,
    })
    const { signal, totalTimeoutMs } = options
    const call = { ...(signal && { signal }), ...(totalTimeoutMs === undefined ? {} : { totalTimeoutMs }) }
    const source = options.source ?? ((range) => readDeadLetters(this.#engine, range, call))
    return await redrive(this.#engine, topic, await this.#ledgerOf(topic, call), { ...options, source, call })
  }

  /**
   * Resolves to true if the record has been redriven, or marked as such. Rejects with a KafkaError, for example
   * UNKNOWN_TOPIC_OR_PARTITION or TOPIC_AUTHORIZATION_FAILED.
   */
  async isRedriven(
    topic: string,
    position: { readonly partition: number; readonly offset: number },
    options: AdminCallOptions = {},
  ): Promise<boolean> {
    checkOptions('`deadLetters.isRedriven`', options, CALL_OPTIONS)
    return (await this.#ledgerOf(topic, options)).has(position)
  }

  /** Counts one record as redriven without writing it, for example after you have sent a corrected copy. */
  async markRedriven(
    topic: string,
    { partition, offset }: { readonly partition: number; readonly offset: number },
    options: AdminCallOptions = {},
  ): Promise<void> {
    checkOptions('`deadLetters.markRedriven`', options, CALL_OPTIONS)
    const ledger = await this.#ledgerOf(topic, options)
    const present = await new Offsets(this.#engine).ranges(topic, options)
    if (
      !present.some(
        (candidate) => candidate.partition === partition && candidate.from <= offset && offset < candidate.to,
      )
    ) {
      throw new KafkaError('OFFSET_OUT_OF_RANGE', `record ${partition}:${offset} not found in topic "${topic}"`, {
        topic,
      })
    }
    await using writer = new RedriveWriter(this.#engine, ledger, present, options)
    await writer.commit([{ partition, offset, span: [offset, offset + 1], to: null }])
  }

  /**
   * Returns the groups that would get a record again if it is written to this original topic: those that read it, or
   * have offsets for it. It cannot name groups that this user may not describe, or consumers without a group.
   */
  async groupsOf(original: string, options: AdminCallOptions = {}): Promise<string[]> {
    checkOptions('`deadLetters.groupsOf`', options, CALL_OPTIONS)
    const listed = (await this.#groups.list(options)).filter(
      ({ protocolType }) => !NON_CONSUMER_PROTOCOLS.has(protocolType),
    )
    const found = new Set<string>()
    const probe = async ({ groupId }: { readonly groupId: string }): Promise<void> => {
      const only = ({ topic }: { readonly topic: string }): boolean => {
        if (topic === original) found.add(groupId)
        return false
      }
      // The group may have been deleted a moment ago.
      const { failed } = await partial(this.#groups.lag(groupId, { ...options, only }))
      for (const error of failed.values()) {
        if (error.code !== 'GROUP_ID_NOT_FOUND') throw error
      }
    }
    await forEachConcurrently(listed, PROBE_CONCURRENCY, probe)
    return [...found].sort()
  }

  async #ledgerOf(topic: string, options: AdminCallOptions): Promise<Ledger> {
    const [info] = await new Topics(this.#engine).describe(topic, options)
    const ledger = new Ledger(this.#engine, info!, options)
    await ledger.refresh()
    return ledger
  }
}

const OVERFLOW_SUMMARY = { group: null, origin: null, reason: 'other reasons' }
const INACCESSIBLE_TOPIC_ERRORS = new Set(['TOPIC_AUTHORIZATION_FAILED', 'UNKNOWN_TOPIC_OR_PARTITION'])
/** Protocol types of Schema Registry and Connect worker groups, which consume no records. */
const NON_CONSUMER_PROTOCOLS = new Set(['sr', 'connect'])
