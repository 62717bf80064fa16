/**
 * Refuses records that break a rule of their topic. The rules are in the topic of the schema registry, and every broker
 * follows that topic.
 *
 * - The broker may know less than the client, which has just registered a schema. So it reads the topic to its end
 *   before it refuses anything.
 * - After a start, all records wait until the rules are known, but not for long: one topic without a leader must not
 *   stop all others. Then only the topics that had a check before refuse their records, until the rules are known.
 */

import { backoffMs, type Clock, type Logger, LoopBudget, settledWithin, sleep } from '@ottla/base'
import type { TopicImage } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import { OperationError } from '@ottla/state-machine'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import type { MetadataView } from '../cluster/metadata-view.ts'
import { checkBatch, type Refusal, refusalOf } from './batch-check.ts'
import type { CheckedTopics } from './checked-topics.ts'
import { FairQueue } from './fair-queue.ts'
import type { BatchCheck, RecordRules, RecordRulesSource } from './rules.ts'
import { EARLIEST, LATEST, offsetOf, type ReadResult, readFrom } from './topic-reader.ts'

/** The maximum time in ms that records wait after the start of a broker. */
const FIRST_READ_MS = 5_000
const CATCH_UP_MS = 5_000
/** The leader of the topic answers earlier if there is a new record. */
const MAX_WAIT_MS = 5_000
/** Parsing a record of the registry takes this many times as long as decompressing it. */
const APPLY_COST = 16
const RETRY_MS = 50
const MAX_RETRY_MS = 1_000

export interface WrittenBatch {
  readonly topic: string
  readonly records: Buffer
  readonly principal: string
  /** True if the client has the permission ALTER_CONFIGS for this topic. */
  readonly mayConfigure: (topic: string) => boolean
}

export type Refusals = ReadonlyMap<Buffer, Refusal>

/** Producers send the records again after this error. */
const TRY_AGAIN: Refusal = {
  errorCode: ErrorCode.REQUEST_TIMED_OUT,
  errorMessage: 'This broker cannot read the newest schemas now, so it cannot check the records. Try again',
  recordErrors: [],
}

const CHECK_FAILED: Refusal = {
  ...TRY_AGAIN,
  errorMessage: 'This broker has failed to check the records against their contract. Its log says why. Try again',
}

export interface RecordChecksOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly metadata: MetadataView
  readonly peers: BrokerPeers
}

export class RecordChecks {
  readonly #options: RecordChecksOptions
  readonly #source: RecordRulesSource | null
  readonly #budget: LoopBudget
  readonly #checked: CheckedTopics | null
  readonly #fairQueue = new FairQueue()
  /** null: no topic has a rule. */
  #rules: RecordRules | null = null
  /** The rules that get the records. They replace `#rules` when they have read the whole topic. */
  #reading: RecordRules | null = null
  #topicId: string | null = null
  /** null: the next read begins with the first record. */
  #next: number | null = null
  #isRunning = false
  #isClosed = false
  /** False from the start until the topic has been read to its end. */
  #isKnown = true
  /** null: records no longer wait for the rules. */
  #firstRead: Promise<void> | null = null
  #firstReadDone: () => void = () => {}
  #progress: (() => void)[] = []

  constructor(options: RecordChecksOptions, source: RecordRulesSource | null, checked: CheckedTopics | null) {
    this.#checked = checked
    this.#options = options
    this.#source = source
    this.#budget = LoopBudget.of(options.clock)
  }

  /** Call this when clients can see a new image. */
  onMetadataUpdate(): void {
    if (this.#source === null || this.#isRunning || this.#isClosed) return
    if (this.#topic() === undefined) {
      this.#checked?.clear()
      return
    }
    this.#isRunning = true
    this.#isKnown = false
    const { clock, logger } = this.#options
    const read = new Promise<void>((resolve) => {
      this.#firstReadDone = resolve
    })
    this.#firstRead = settledWithin(clock, FIRST_READ_MS, read).then(() => {
      if (this.#firstRead === null || this.#isClosed) return
      this.#firstRead = null
      const fields = { topic: this.#source!.topic }
      logger.log(
        'warn',
        'the topic of the schemas cannot be read, so topics that may have a check refuse records',
        fields,
      )
    })
    void this.#follow()
  }

  /** False if all topics may have their batches now. Otherwise ask `refusals`. */
  isInDoubt(batches: () => readonly WrittenBatch[]): boolean {
    if (!this.#isRunning) return false
    if (this.#firstRead !== null && batches().some(({ topic }) => topic !== this.#source?.topic)) return true
    return batches().some((batch) => {
      if (this.#mustWait(batch)) return true
      const check = this.#checkOf(batch)
      // A check that pauses has no result yet, so its value is not null either.
      return check !== null && (check.rest !== null || this.#check(batch, check).next().value !== null)
    })
  }

  /** Resolves to the batches that their topics must not get. */
  async refusals(batches: readonly WrittenBatch[]): Promise<Refusals> {
    if (this.#firstRead !== null) await this.#firstRead
    if (this.#isClosed) return new Map(batches.map(({ records }) => [records, TRY_AGAIN]))
    const [readUntil, wasKnown] = [this.#next, this.#isKnown]
    const refused = await this.#refusals(batches)
    if (refused.size === 0 || !this.#isKnown) return refused
    const { clock, logger } = this.#options
    let isCurrent = false
    const catchUp = this.#catchUp().then(
      () => {
        isCurrent = true
      },
      (error: unknown) => logger.log('debug', 'the newest schemas cannot be read', { error }),
    )
    await settledWithin(clock, CATCH_UP_MS, catchUp)
    if (!isCurrent) return new Map([...refused.keys()].map((records) => [records, TRY_AGAIN]))
    return wasKnown && this.#next === readUntil ? refused : await this.#refusals(batches)
  }

  close(): void {
    this.#isClosed = true
    this.#firstReadDone()
    this.#moved()
  }

  /**
   * Checks one batch at a time for all connections, so that few decompressed batches wait in memory. Batches that need
   * the thread have their own queue.
   */
  async #refusals(batches: readonly WrittenBatch[]): Promise<Refusals> {
    const refusals = new Map<Buffer, Refusal>()
    for (const batch of batches) {
      if (this.#mustWait(batch)) refusals.set(batch.records, TRY_AGAIN)
      const check = this.#checkOf(batch)
      if (check === null) continue
      const path = [check.rest === null ? 'loop' : 'thread', batch.principal, batch.topic]
      const refusal = await this.#fairQueue.run(path, () => this.#refusalOf(batch, check))
      if (refusal !== null) refusals.set(batch.records, refusal)
    }
    return refusals
  }

  async #refusalOf(batch: WrittenBatch, check: BatchCheck): Promise<Refusal | null> {
    const steps = this.#check(batch, check)
    let step = steps.next()
    for (; step.done !== true; step = steps.next()) await this.#budget.refilled()
    if (step.value !== null || check.rest === null) return step.value
    try {
      return refusalOf(await check.rest())
    } catch (error) {
      this.#options.logger.log('error', 'records cannot be checked against a contract', { topic: batch.topic, error })
      return CHECK_FAILED
    }
  }

  #mustWait({ topic }: WrittenBatch): boolean {
    return !this.#isKnown && topic !== this.#source?.topic && this.#checked?.mayHave(topic) !== false
  }

  /** A rule can stop all producers of a topic, so WRITE for the topic of the registry is not enough to change one. */
  #checkOf({ topic, mayConfigure }: WrittenBatch): BatchCheck | null {
    if (topic !== this.#source?.topic) return this.#rules?.checkOf(topic) ?? null
    const { configuredBy } = this.#source
    const known = new Map<string, boolean>()
    const hasRule = (name: string): boolean => {
      if (!known.has(name)) known.set(name, this.#rules?.hasRule(name) === true)
      return known.get(name)!
    }
    const check: BatchCheck['check'] = ({ key, value }) => {
      const configured = key === null ? null : configuredBy(key, value, hasRule)
      if (configured === null || mayConfigure(configured)) return null
      return `this record of ${topic} needs the permission ALTER_CONFIGS for the topic ${configured}`
    }
    return { check, rest: null }
  }

  #check({ topic, records }: WrittenBatch, check: BatchCheck): Generator<void, Refusal | null> {
    const { maxRecordBytes } = this.#options.metadata.topicConfig(topic).log
    return checkBatch(records, check, maxRecordBytes, this.#budget)
  }

  #topic(): TopicImage | undefined {
    return this.#options.metadata.image.topics.topic(this.#source!.topic)
  }

  async #catchUp(): Promise<void> {
    const topic = this.#topic()
    if (topic === undefined) return
    const end = await offsetOf(this.#options.peers, topic, LATEST)
    while (!this.#isClosed && (this.#next ?? 0) < end) {
      await new Promise<void>((resolve) => this.#progress.push(resolve))
    }
    if (this.#isClosed) throw new Error('this broker stops')
  }

  #moved(): void {
    const waiting = this.#progress
    this.#progress = []
    for (const resolve of waiting) resolve()
  }

  /** Reads the topic as long as it exists. Never rejects. */
  async #follow(): Promise<void> {
    const { clock, logger } = this.#options
    let retries = 0
    for (let topic = this.#topic(); topic !== undefined && !this.#isClosed; topic = this.#topic()) {
      try {
        await this.#read(topic)
        retries = 0
      } catch (error) {
        if (this.#isClosed) return
        logger.log('debug', 'the topic of the schemas cannot be read; trying again', { topic: topic.name, error })
        await sleep(clock, backoffMs(retries++, RETRY_MS, MAX_RETRY_MS))
      }
    }
    if (this.#isClosed) return
    this.#isRunning = false
    this.#topicId = null
    this.#known(null)
  }

  async #read(topic: TopicImage): Promise<void> {
    const { id } = topic
    if (id !== this.#topicId) {
      this.#topicId = id
      this.#next = null
    }
    if (this.#next === null) {
      this.#reading = null
      this.#next = await offsetOf(this.#options.peers, topic, EARLIEST)
    }
    const isWaiting = this.#firstRead === null && this.#reading === this.#rules
    let result: ReadResult
    try {
      result = await readFrom(this.#options.peers, topic, this.#next, isWaiting ? MAX_WAIT_MS : 0, this.#budget)
    } catch (error) {
      // The leader may have lost or deleted the records at this place.
      if (error instanceof OperationError && error.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) this.#next = null
      throw error
    }
    if (result.error !== null) {
      const fields = { topic: topic.name, offset: result.next - 1, reason: result.error }
      this.#options.logger.log('warn', 'a batch of the schemas cannot be read and is skipped', fields)
    }
    const { marker, open } = this.#source!
    if (this.#reading === null && result.records.some(({ value }) => value?.includes(marker) === true)) {
      this.#reading = await open()
      this.#next = await offsetOf(this.#options.peers, topic, EARLIEST)
      return
    }
    await this.#apply(topic, result)
    this.#next = result.next
    if (result.isAtEnd) this.#known(this.#reading)
    this.#moved()
  }

  /** Logs one line for all invalid records, because a small batch can have a million of them. */
  async #apply(topic: TopicImage, { records }: ReadResult): Promise<void> {
    let invalid: { count: number; readonly offset: number; readonly error: unknown } | null = null
    for (const { key, value, timestamp, offset } of records) {
      if (key === null) continue
      while (this.#budget.isSpent) await this.#budget.refilled()
      this.#budget.spend(APPLY_COST * (key.length + (value?.length ?? 0)))
      try {
        this.#budget.timed(() => this.#reading?.apply(String(key), value === null ? null : String(value), timestamp))
      } catch (error) {
        invalid ??= { count: 0, offset, error }
        invalid.count++
      }
    }
    if (invalid === null) return
    this.#options.logger.log('warn', 'a record of the schemas is not valid', { topic: topic.name, ...invalid })
  }

  #known(rules: RecordRules | null): void {
    this.#rules = rules
    this.#isKnown = true
    if (!this.#isClosed) this.#checked?.set(rules?.checkedTopics() ?? [])
    this.#firstRead = null
    this.#firstReadDone()
  }
}
