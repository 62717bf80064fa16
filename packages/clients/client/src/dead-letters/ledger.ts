/**
 * Remembers which dead letters are redriven, in the compacted topic `TOPIC.redriven`. The committed offsets of a group
 * could not do that: they expire, and they cannot omit the records of other groups.
 *
 * The key of an entry is `TOPIC-ID/PARTITION/FIRST-OFFSET`, and its value is a JSON list of spans. A topic that is
 * recreated has another id, so old entries do not count for it. A mirror has another id too, but the entries of its
 * source count.
 */
import type { BatchLimits } from '@ottla/protocol'
import { Mirrors } from '../admin/mirrors/mirrors.ts'
import { type AdminCallOptions, partial } from '../admin/partial.ts'
import { Topics } from '../admin/topics.ts'
import type { Engine } from '../engine/engine.ts'
import type { TopicInfo } from '../engine/metadata.ts'
import { KafkaError } from '../errors.ts'
import type { ProducerRecord } from '../producer/record.ts'
import type { Range } from '../store/committed-records.ts'
import { TopicReader } from '../store/topic-reader.ts'
import { ledgerTopicOf } from './headers.ts'

/** The first offset, and the offset after the last one. */
export type Span = readonly [from: number, to: number]

/** Bounds the time for which one hostile batch can block the console. */
export const SMALL_BATCH_LIMITS: BatchLimits = { bytes: 2 * 1024 * 1024, objects: 100_000 }
const MAX_SPANS = 2_000_000

export class Ledger {
  readonly #engine: Engine
  readonly #topicInfo: TopicInfo
  readonly #options: AdminCallOptions
  readonly name: string
  /** Sorted, non-adjacent spans by partition. */
  readonly #spans = new Map<number, Span[]>()
  /** The partition and the last offset of each entry, by its key. */
  readonly #entries = new Map<string, { readonly partition: number; readonly to: number }>()
  #spanCount = 0
  /** The id of the topic that this one mirrors. undefined until an entry has an unknown id. */
  #sourceId: string | null | undefined
  #hasUnknownId = false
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
  waitingIn(range: Range): Range[] {
    const waiting: Range[] = []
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
    spans: readonly Span[],
  ): ProducerRecord {
    const key = `${this.#topicInfo.id}/${partition}/${offset}`
    return { partition: 0, key, value: JSON.stringify(mergeSpans(spans)) }
  }

  /** Returns up to 1000 tombstones for entries whose dead letters have been deleted. */
  tombstones(logRanges: readonly Range[]): ProducerRecord[] {
    const starts = new Map(logRanges.map(({ partition, from }) => [partition, from]))
    const old = [...this.#entries].filter(([, { partition, to }]) => to <= (starts.get(partition) ?? 0))
    return old.slice(0, 1000).map(([key]) => ({ partition: 0, key, value: null }))
  }

  /** Creates the ledger topic if missing, with the replication factor of the dead letter topic. */
  async create(): Promise<void> {
    if (this.#exists) return
    const replicationFactor = this.#topicInfo.partitions[0]!.replicas.length
    const configs = { 'cleanup.policy': 'compact', 'compression.type': 'uncompressed' }
    const requested = { name: this.name, partitions: 1, replicationFactor, configs }
    const { failed } = await partial(new Topics(this.#engine).create(requested, this.#options))
    for (const error of failed.values()) if (error.code !== 'TOPIC_ALREADY_EXISTS') throw error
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
    if (this.#hasUnknownId && this.#sourceId === undefined) {
      this.#sourceId = await this.#findSourceId()
      const end = this.#reader.position(0)
      if (this.#sourceId !== null) this.#reader.rewind()
      await this.readTo(end)
    }
    for (const [partition, spans] of this.#spans) this.#spans.set(partition, mergeSpans(spans))
  }

  async #findSourceId(): Promise<string | null> {
    const { id, name } = this.#topicInfo
    try {
      const topicState = (await new Mirrors(this.#engine).stored(this.#options)).topicStates.get(name)
      return topicState !== undefined && (topicState.writableTopicId ?? id) === id ? topicState.sourceTopicId : null
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== 'CLUSTER_AUTHORIZATION_FAILED') throw error
      const message =
        `"${this.name}" has entries for another topic id, so it is unknown which records are redriven. If "${name}" was a mirror, ` +
        `you need DESCRIBE_CONFIGS on the cluster. If it was created again, delete "${this.name}"`
      throw new KafkaError(error.code, message, { topic: this.name, cause: error })
    }
  }

  #add(key: string, value: Buffer | null): void {
    const [id, number] = key.split('/')
    if (id !== this.#topicInfo.id && id !== this.#sourceId) return void (this.#hasUnknownId = true)
    if (value === null) return void this.#entries.delete(key)
    const spans: unknown = JSON.parse(String(value))
    if (!isSpanList(spans)) throw this.#invalidEntryError()
    this.#spanCount += spans.length
    if (this.#spanCount > MAX_SPANS) throw this.#invalidEntryError()
    const partition = Number(number)
    const known = this.#spans.get(partition) ?? []
    for (const span of spans) known.push(span)
    this.#spans.set(partition, known)
    this.#entries.set(key, { partition, to: spans.at(-1)![1] })
  }

  #invalidEntryError(): KafkaError {
    const message =
      `the topic "${this.name}" has a record at or after offset ${this.#reader.position(0)} that no redrive has written. ` +
      `So it is unknown which records of "${this.#topicInfo.name}" are redriven. If you delete "${this.name}", all of them wait again`
    return new KafkaError('CORRUPT_MESSAGE', message, { topic: this.name })
  }
}

function isSpanList(json: unknown): json is Span[] {
  const isSpan = (one: unknown): boolean => Array.isArray(one) && one.length === 2 && one.every(Number.isSafeInteger)
  return Array.isArray(json) && json.length > 0 && json.every(isSpan)
}

function mergeSpans(spans: readonly Span[]): Span[] {
  const all: [number, number][] = []
  for (const [from, to] of spans.toSorted((a, b) => a[0] - b[0])) {
    const last = all.at(-1)
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], to)
    else all.push([from, to])
  }
  return all
}
