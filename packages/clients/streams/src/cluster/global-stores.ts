import { type Kafka, type ReadOptions, readRanges } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import type { InputRecord } from '../record.ts'
import { type GlobalOptions, GlobalStore } from '../runtime/global-store.ts'
import type { StateStore } from '../state/store.ts'

type Isolation = Required<Pick<ReadOptions, 'isolationLevel'>>

/** The stores of global tables. They consume all partitions of their topics, independently of the tasks. */
export class GlobalStores {
  readonly stores: Map<string, StateStore> = new Map()
  readonly #topics: readonly string[]
  readonly #byTopic = new Map<string, GlobalStore>()
  readonly #stop = new AbortController()
  #following: Promise<void> = Promise.resolve()
  #error: StreamsError | null = null

  private constructor(options: GlobalOptions) {
    this.#topics = [...options.topology.globalStores.keys()]
    for (const topic of this.#topics) {
      const global = new GlobalStore(topic, options)
      this.stores.set(global.name, global.store)
      this.#byTopic.set(topic, global)
    }
  }

  /** Resolves when the stores have caught up with their topics. */
  static async open(kafka: Kafka, options: GlobalOptions, isolation: Isolation): Promise<GlobalStores> {
    const globals = new GlobalStores(options)
    for (const { codecs } of globals.#byTopic.values()) await codecs.prepare()
    if (globals.#topics.length > 0) await globals.#restoreAndFollow(kafka, isolation)
    return globals
  }

  /** Throws if the topics cannot be read any more. */
  check(): void {
    if (this.#error !== null) throw this.#error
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
