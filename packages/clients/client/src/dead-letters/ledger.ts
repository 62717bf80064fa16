/**
 * Remembers which dead letters are redriven, in the compacted topic `TOPIC.redriven`. The committed offsets of a group
 * could not do that: they expire, and they cannot omit the records of other groups.
 *
 * The key of an entry is `TOPIC-ID/PARTITION/FIRST-OFFSET`, and its value is a JSON list of spans. A topic that is
 * recreated has another id, so old entries do not count for it. A mirrored or restored topic has another id too, and
 * inherits the entries of its source up to the offsets that were copied (`LedgerHandover`).
 */

import { type MirrorTopicState, mirrorConfigsOf } from '@ottla/protocol'
import { Configs } from '../admin/configs.ts'
import type { OffsetRange } from '../admin/offsets.ts'
import { type AdminCallOptions, partial } from '../admin/partial.ts'
import { Topics } from '../admin/topics.ts'
import type { Engine } from '../engine/engine.ts'
import type { TopicInfo } from '../engine/metadata.ts'
import { KafkaError } from '../errors.ts'
import type { ProducerRecord } from '../producer/record.ts'
import { SMALL_BATCH_LIMITS } from '../read/committed-records.ts'
import { TopicReader } from '../read/topic-reader.ts'
import { LEDGER_HANDOVER_PREFIX, type LedgerHandover } from './handover.ts'
import { ledgerTopicOf } from './headers.ts'

/** The first offset, and the offset after the last one. */
export type OffsetSpan = readonly [from: number, to: number]

/** The key of an entry or of a handover. */
export const LEDGER_KEY: RegExp = /^(?:[\w-]{22}\/\d+\/\d+|handover\/[\w-]{16,22})$/
/** A topic that begins with this many other keys is not a ledger. It gets no handover, so redrives must refuse it. */
export const SAMPLE_RECORDS = 1000
const MAX_SPANS = 2_000_000
const MAX_KEY_LENGTH = 100
/** Each handover visits all spans, so forged ones could otherwise take quadratic time. */
const MAX_HANDOVER_WORK = 10 * MAX_SPANS

interface Entry {
  readonly topicId: string
  readonly partition: number
  readonly spans: readonly OffsetSpan[]
}

export class Ledger {
  readonly #engine: Engine
  readonly #topicInfo: TopicInfo
  readonly #options: AdminCallOptions
  readonly name: string
  /** Sorted, non-adjacent spans by partition. */
  readonly #spans = new Map<number, OffsetSpan[]>()
  /** The entries of all topic ids, by key. */
  readonly #entries = new Map<string, Entry>()
  #spanCount = 0
  /** null once a ledger key has been read. */
  #leadingForeignKeys: number | null = 0
  #handoverWork = 0
  #hasChanged = false
  /** Identifies the source of a topic that has no handover yet. null unless an entry has another topic id. */
  #source: MirrorTopicState | null = null
  #exists = false
  readonly #reader: TopicReader

  constructor(engine: Engine, info: TopicInfo, options: AdminCallOptions) {
    this.#engine = engine
    this.#topicInfo = info
    this.#options = options
    this.name = ledgerTopicOf(info.name)
    this.#reader = new TopicReader(engine, {
      topic: this.name,
      // A skipped entry would redrive its records twice.
      isStrict: true,
      batchLimits: SMALL_BATCH_LIMITS,
      apply: ({ key, value }) => this.#add(String(key), value),
      reset: () => {
        this.#entries.clear()
        this.#spanCount = 0
        this.#leadingForeignKeys = 0
        this.#handoverWork = 0
        this.#hasChanged = true
      },
    })
  }

  has({ partition, offset }: { readonly partition: number; readonly offset: number }): boolean {
    const spans = this.#spans.get(partition) ?? []
    let [low, high] = [0, spans.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (spans[middle]![1] <= offset) low = middle + 1
      else high = middle
    }
    return low < spans.length && spans[low]![0] <= offset
  }

  /** The parts of a range that are not redriven. */
  waitingIn(range: OffsetRange): OffsetRange[] {
    const waiting: OffsetRange[] = []
    let { from } = range
    for (const [first, end] of [...(this.#spans.get(range.partition) ?? []), [range.to, range.to] as const]) {
      const to = Math.min(first, range.to)
      if (from < to) waiting.push({ ...range, from, to })
      from = Math.max(from, end)
    }
    return waiting
  }

  /** Builds the entry that marks the spans as redriven, keyed by its first dead letter, which is unique to it. */
  entryOf(
    { partition, offset }: { readonly partition: number; readonly offset: number },
    spans: readonly OffsetSpan[],
  ): ProducerRecord {
    const key = `${this.#topicInfo.id}/${partition}/${offset}`
    return { partition: 0, key, value: JSON.stringify(mergeSpans(spans)) }
  }

  /** Returns up to 1000 tombstones for entries whose dead letters have been deleted. */
  tombstones(logRanges: readonly OffsetRange[]): ProducerRecord[] {
    const starts = new Map(logRanges.map(({ partition, from }) => [partition, from]))
    const old = [...this.#entries].filter(
      ([, entry]) => (this.#validSpans(entry).at(-1)?.[1] ?? Infinity) <= (starts.get(entry.partition) ?? 0),
    )
    return old.slice(0, 1000).map(([key]) => ({ partition: 0, key, value: null }))
  }

  /** Creates the ledger topic if missing, with the replication factor of the dead letter topic. */
  async create(): Promise<void> {
    if (this.#exists) return
    const replicationFactor = this.#topicInfo.partitions[0]!.replicas.length
    const configs = { 'cleanup.policy': 'compact', 'compression.type': 'uncompressed' }
    const requested = { name: this.name, partitions: 1, replicationFactor, configs }
    const { failed } = await partial(new Topics(this.#engine).create(requested, this.#options))
    for (const error of failed.values()) {
      if (error.code !== 'TOPIC_ALREADY_EXISTS') throw error
    }
    this.#exists = true
  }

  /** Reads the entries that were committed since the last call. */
  async refresh(): Promise<void> {
    await this.#read(async () => {
      this.#exists = await this.#reader.catchUpIfExists(this.#options)
    })
  }

  /** Waits until the transactions before `to` have ended. */
  async readTo(to: number): Promise<void> {
    await this.#read(() => this.#reader.readTo(0, to, this.#options))
  }

  async #read(advance: () => Promise<void>): Promise<void> {
    await advance().catch((error: unknown) => {
      throw error instanceof KafkaError && error.code === 'CORRUPT_MESSAGE' ? this.#invalidEntryError() : error
    })
    const hasOtherId = [...this.#entries.values()].some(({ topicId }) => topicId !== this.#topicInfo.id)
    if (!this.#hasChanged && !hasOtherId) return
    this.#source = hasOtherId ? await this.#findSource() : null
    this.#hasChanged = false
    this.#spans.clear()
    for (const [partition, entries] of Map.groupBy([...this.#entries.values()], (entry) => entry.partition)) {
      this.#spans.set(partition, mergeSpans(entries.flatMap((entry) => this.#validSpans(entry))))
    }
  }

  #validSpans({ topicId, partition, spans }: Entry): readonly OffsetSpan[] {
    if (topicId === this.#topicInfo.id) return spans
    if (topicId !== this.#source?.sourceTopicId) return []
    const { stoppedAt } = this.#source
    return stoppedAt === undefined ? spans : spansBelow(spans, stoppedAt[partition] ?? 0)
  }

  async #findSource(): Promise<MirrorTopicState | null> {
    const { id, name } = this.#topicInfo
    try {
      const [defaults] = await new Configs(this.#engine).describe({ type: 'broker', name: '' }, this.#options)
      const { topicStates } = mirrorConfigsOf(defaults!.entries.map((entry) => [entry.name, entry.value ?? '']))
      const topicState = topicStates.get(name)
      return topicState !== undefined && (topicState.writableTopicId ?? id) === id ? topicState : null
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== 'CLUSTER_AUTHORIZATION_FAILED') throw error
      const message =
        `"${this.name}" has entries for another topic id, so it is unknown which records are redriven. If "${name}" was a mirror, ` +
        `you need DESCRIBE_CONFIGS on the cluster. If it was recreated, delete "${this.name}"`
      throw new KafkaError(error.code, message, { topic: this.name, cause: error })
    }
  }

  #add(key: string, value: Buffer | null): void {
    this.#hasChanged = true
    if (this.#leadingForeignKeys !== null) {
      if (LEDGER_KEY.test(key)) this.#leadingForeignKeys = null
      else if (++this.#leadingForeignKeys >= SAMPLE_RECORDS) throw this.#invalidEntryError()
    }
    if (value === null) return void this.#entries.delete(key)
    if (key.startsWith(LEDGER_HANDOVER_PREFIX)) return this.#handOver(JSON.parse(String(value)) as LedgerHandover)
    const [topicId, partition] = key.split('/')
    if (partition === undefined || key.length > MAX_KEY_LENGTH) return
    const spans: unknown = JSON.parse(String(value))
    if (!isSpanList(spans)) throw this.#invalidEntryError()
    this.#spanCount += spans.length
    if (this.#spanCount > MAX_SPANS) throw this.#invalidEntryError()
    this.#entries.set(key, { topicId: topicId!, partition: Number(partition), spans })
  }

  /** Topics are copied independently, so an entry can cover offsets that were lost and now hold other dead letters. */
  #handOver({ from, to, ends }: LedgerHandover): void {
    this.#handoverWork += this.#spanCount
    if (this.#handoverWork > MAX_HANDOVER_WORK || !ends.every(Number.isSafeInteger)) throw this.#invalidEntryError()
    for (const [key, { topicId, partition, spans }] of this.#entries) {
      if (topicId === from) {
        this.#entries.set(key, { topicId: to, partition, spans: spansBelow(spans, ends[partition] ?? 0) })
      }
    }
  }

  #invalidEntryError(): KafkaError {
    const message =
      `topic "${this.name}" contains a record at or after offset ${this.#reader.position(0)} that is not a valid redrive entry. ` +
      `The redrive status of the records in "${this.#topicInfo.name}" is therefore unknown. Deleting "${this.name}" marks all of them as pending`
    return new KafkaError('CORRUPT_MESSAGE', message, { topic: this.name })
  }
}

function isSpanList(json: unknown): json is OffsetSpan[] {
  const isSpan = (span: unknown): boolean =>
    Array.isArray(span) && span.length === 2 && span.every(Number.isSafeInteger)
  return Array.isArray(json) && json.length > 0 && json.every(isSpan)
}

function spansBelow(spans: readonly OffsetSpan[], end: number): OffsetSpan[] {
  return spans.filter(([from]) => from < end).map(([from, to]) => [from, Math.min(to, end)])
}

function mergeSpans(spans: readonly OffsetSpan[]): OffsetSpan[] {
  const all: [number, number][] = []
  for (const [from, to] of spans.toSorted((a, b) => a[0] - b[0])) {
    const last = all.at(-1)
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], to)
    else all.push([from, to])
  }
  return all
}
