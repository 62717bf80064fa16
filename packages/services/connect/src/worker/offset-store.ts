/** Source offsets, backed by a compacted topic that all workers share. */
import { parseJson, stringifyJson } from '@ottla/base'
import { TopicLog } from '@ottla/platform'
import type { Props } from '../config/read.ts'
import { type Fields, isFields } from '../data/values.ts'
import { topicConfigsOf } from './settings.ts'
import type { WorkerContext } from './task.ts'

/** A source partition, such as a file or table, and the offset to resume from. Connectors define the fields. */
export interface SourceOffset {
  readonly partition: Fields
  /** null: from the start. */
  readonly offset: Fields | null
}

interface StoredOffset extends SourceOffset {
  /** The key of the record. Compaction compares its bytes, and other programs may write the fields in another order. */
  readonly key: string
  readonly connector: string
}

export class OffsetStore {
  readonly topic: string
  readonly #offsets = new Map<string, StoredOffset>()
  #log: TopicLog | null = null

  /** The worker's global store, if this store is specific to a connector. */
  readonly #shared: OffsetStore | null

  private constructor(topic: string, shared: OffsetStore | null) {
    this.topic = topic
    this.#shared = shared
  }

  static open(cluster: WorkerContext): Promise<OffsetStore> {
    return new OffsetStore(cluster.worker['offset.storage.topic'], null).#open(cluster)
  }

  /**
   * Runs `work` with the store of a connector. If it has `offsets.storage.topic`, its offsets go to both topics, and
   * those in its own topic take precedence (KIP-618).
   */
  async using<T>(cluster: WorkerContext, props: Props, work: (store: OffsetStore) => T | Promise<T>): Promise<T> {
    const topic = props['offsets.storage.topic']?.trim() || this.topic
    if (topic === this.topic) return await work(this)
    const own = await new OffsetStore(topic, this).#open(cluster)
    try {
      return await work(own)
    } finally {
      await own.close()
    }
  }

  async #open({ kafka, worker: config, workerProps }: WorkerContext): Promise<this> {
    this.#log = await TopicLog.open(kafka, {
      topic: this.topic,
      partitions: config['offset.storage.partitions'],
      replicationFactor: config['offset.storage.replication.factor'],
      configs: topicConfigsOf(workerProps, 'offset'),
      apply: (key, value) => this.#apply(key, value),
      replace: (replay) => {
        this.#offsets.clear()
        replay()
      },
    })
    return this
  }

  /** null if the source partition has no committed offset. */
  offset(connector: string, partition: Fields): Fields | null {
    const own = this.#offsets.get(canonicalJson([connector, partition]))?.offset
    return own ?? this.#shared?.offset(connector, partition) ?? null
  }

  /** Omits the worker's own records about the connector, whose partitions have the field `ottla`. */
  offsetsOf(connector: string): SourceOffset[] {
    const own = [...this.#offsets.values()].filter(
      (stored) => stored.connector === connector && stored.offset !== null && !('ottla' in stored.partition),
    )
    const all = [...(this.#shared?.offsetsOf(connector) ?? []), ...own]
    return [...new Map(all.map((offset) => [canonicalJson(offset.partition), offset])).values()]
  }

  /** The records that store these offsets. */
  records(connector: string, offsets: readonly SourceOffset[]): (readonly [key: string, value: string | null])[] {
    return offsets.map(({ partition, offset }) => {
      const known = this.#offsets.get(canonicalJson([connector, partition]))
      return [known?.key ?? stringifyJson([connector, partition]), offset === null ? null : stringifyJson(offset)]
    })
  }

  async write(connector: string, offsets: readonly SourceOffset[]): Promise<void> {
    await this.#shared?.write(connector, offsets)
    await this.#log!.append(this.records(connector, offsets))
  }

  /** Reads to the end of the offsets topic. */
  async catchUp(): Promise<void> {
    await Promise.all([this.#log!.catchUp(), this.#shared?.catchUp()])
  }

  async close(): Promise<void> {
    await this.#log?.close()
  }

  #apply(key: string, value: string | null): void {
    const [connector, partition] = parseJson(key) as [string, Fields]
    if (typeof connector !== 'string' || !isFields(partition)) {
      throw new Error('the offset key does not consist of a connector name and a partition')
    }
    const offset = value === null ? null : (parseJson(value) as Fields)
    this.#offsets.set(canonicalJson([connector, partition]), { key, connector, partition, offset })
  }
}

/** A canonical serialization that is independent of field order. */
function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_key, item: unknown) => {
    if (typeof item === 'bigint') return String(item)
    return isFields(item) ? Object.fromEntries(Object.entries(item).sort(([a], [b]) => (a < b ? -1 : 1))) : item
  })
}
