import { sleep } from '@ottla/base'
import {
  type ConsumerRecord,
  type Kafka,
  type PartitionOffset,
  type ReadOptions,
  readRanges,
  type TopicPartition,
} from '@ottla/client'
import { StreamsError } from '../errors.ts'
import type { InputRecord } from '../record.ts'
import { type GlobalOptions, GlobalStore } from '../runtime/global-store.ts'
import type { StateStore } from '../state/store.ts'
import { partitionKey } from '../watermarks/progress.ts'

const POLL_INTERVAL_MS = 10

type Isolation = Required<Pick<ReadOptions, 'isolationLevel'>>

/** The stores of global tables. They consume all partitions of their topics, independently of the tasks. */
export class GlobalStores {
  readonly stores: Map<string, StateStore> = new Map()
  readonly #kafka: Kafka
  /** By partition, the offset before which all records are applied. */
  readonly #positions = new Map<string, number>()
  readonly #topics: readonly string[]
  readonly #byTopic = new Map<string, GlobalStore>()
  readonly #stop = new AbortController()
  #following: Promise<void> = Promise.resolve()
  #error: StreamsError | null = null

  private constructor(kafka: Kafka, options: GlobalOptions) {
    this.#kafka = kafka
    this.#topics = [...options.topology.globalStores.keys()]
    for (const topic of this.#topics) {
      const global = new GlobalStore(topic, options)
      this.stores.set(global.name, global.store)
      this.#byTopic.set(topic, global)
    }
  }

  /** Resolves when the stores have caught up with their topics. */
  static async open(kafka: Kafka, options: GlobalOptions, isolation: Isolation): Promise<GlobalStores> {
    const globals = new GlobalStores(kafka, options)
    for (const { codecs } of globals.#byTopic.values()) await codecs.prepare()
    if (globals.#topics.length > 0) await globals.#restoreAndFollow(kafka, isolation)
    return globals
  }

  /** Throws if the topics cannot be read any more. */
  check(): void {
    if (this.#error !== null) throw this.#error
  }

  /** Resolves when the stores have all records that are committed now, or on abort. */
  async untilCurrent(signal: AbortSignal): Promise<void> {
    const ends = await this.#kafka.admin().offsets.list(this.#topics, 'end', { isolation: 'committed', signal })
    await Promise.all(ends.map((end) => this.#untilApplied(end, signal)))
  }

  async #untilApplied(end: PartitionOffset, signal: AbortSignal): Promise<void> {
    const { engine } = this.#kafka
    const position = (): number => this.#positions.get(partitionKey(end)) ?? 0
    for (let from = position(); from < end.offset && !signal.aborted; from = position()) {
      await sleep(engine.world.clock, POLL_INTERVAL_MS)
      this.check()
      // Transaction markers and aborted records never reach the store.
      if (position() === from && !(await this.#hasRecords(end, from))) this.#advance(end, end.offset)
    }
  }

  async #hasRecords({ topic, partition, offset: to }: PartitionOffset, from: number): Promise<boolean> {
    let hasRecords = false
    const stopAtFirst = async ([first]: readonly ConsumerRecord[]): Promise<ConsumerRecord> => {
      hasRecords = true
      return first!
    }
    await readRanges(this.#kafka, [{ topic, partition, from, to }], stopAtFirst, { isolationLevel: 'read_committed' })
    return hasRecords
  }

  #advance(partition: TopicPartition, offset: number): void {
    const key = partitionKey(partition)
    this.#positions.set(key, Math.max(offset, this.#positions.get(key) ?? 0))
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await this.#following
  }

  async #restoreAndFollow(kafka: Kafka, isolation: Isolation): Promise<void> {
    const infos = await kafka.engine.currentTopics(this.#topics)
    const partitions = infos.flatMap(({ name, partitions }) =>
      Array.from(partitions, (_, partition) => ({ topic: name, partition })),
    )
    const { offsets } = kafka.admin()
    const [starts, ends] = await Promise.all([
      offsets.list(partitions, 'start'),
      offsets.listEnds(partitions, { isolation: 'committed' }),
    ])
    const apply = async (records: readonly InputRecord[]): Promise<null> => {
      await this.#byTopic.get(records[0]!.topic)!.apply(records)
      this.#advance(records[0]!, records.at(-1)!.offset + 1)
      return null
    }
    const restoreRanges = ends.map(({ topic, partition, offset }, index) => ({
      topic,
      partition,
      from: starts[index]!.offset,
      to: offset,
    }))
    const topicIds = ends.map(({ topic }) => kafka.engine.metadata.topic(topic)?.id)
    await readRanges(kafka, restoreRanges, apply, isolation)
    for (const end of ends) this.#advance(end, end.offset)
    const followRanges = restoreRanges.map((range, index) => ({
      ...range,
      from: range.to,
      to: null,
      observedEpoch: ends[index]!.leaderEpoch,
      topicId: topicIds[index],
    }))
    const options = { ...isolation, signal: this.#stop.signal, includesNewPartitions: true, requiresSameLog: true }
    this.#following = readRanges(kafka, followRanges, apply, options).catch((error: Error) => {
      this.#error = new StreamsError('RESTORE_FAILED', `failed to update the global tables: ${error.message}`)
    })
  }
}
