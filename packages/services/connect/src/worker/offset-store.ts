/** How far each source has read, from a compacted topic that all workers share. */
import { parseJson } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { TopicLog } from '@ottla/client/internal'
import { type Fields, isFields } from '../data/values.ts'
import type { WorkerConfig } from './settings.ts'

/**
 * A part of a source, such as a file or a table, and the place where the next record begins. Connectors choose the
 * fields.
 */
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

  private constructor(topic: string) {
    this.topic = topic
  }

  static async open(kafka: Kafka, config: WorkerConfig): Promise<OffsetStore> {
    const store = new OffsetStore(config['offset.storage.topic'])
    store.#log = await TopicLog.open(kafka, {
      topic: store.topic,
      partitions: config['offset.storage.partitions'],
      replicationFactor: config['offset.storage.replication.factor'],
      apply: (key, value) => store.#apply(key, value),
    })
    return store
  }

  /** null if nothing of this part was read yet. */
  offset(connector: string, partition: Fields): Fields | null {
    return this.#offsets.get(sortedText([connector, partition]))?.offset ?? null
  }

  offsetsOf(connector: string): SourceOffset[] {
    return [...this.#offsets.values()].filter((one) => one.connector === connector && one.offset !== null)
  }

  /** The records that store these offsets. */
  records(connector: string, offsets: readonly SourceOffset[]): (readonly [key: string, value: string | null])[] {
    return offsets.map(({ partition, offset }) => {
      const known = this.#offsets.get(sortedText([connector, partition]))
      return [known?.key ?? JSON.stringify([connector, partition]), offset === null ? null : JSON.stringify(offset)]
    })
  }

  async write(connector: string, offsets: readonly SourceOffset[]): Promise<void> {
    await this.#log!.append(this.records(connector, offsets))
  }

  /** Resolves when this store has all offsets that any worker has written. */
  async catchUp(): Promise<void> {
    await this.#log!.catchUp()
  }

  async close(): Promise<void> {
    await this.#log?.close()
  }

  #apply(key: string, value: string | null): void {
    const [connector, partition] = parseJson(key) as [string, Fields]
    if (typeof connector !== 'string' || !isFields(partition))
      throw new Error('the key is not a connector with a partition')
    const offset = value === null ? null : (parseJson(value) as Fields)
    this.#offsets.set(sortedText([connector, partition]), { key, connector, partition, offset })
  }
}

/** The same text for the same fields, in any order. */
function sortedText(value: unknown): string {
  return JSON.stringify(value, (_key, one: unknown) => {
    if (typeof one === 'bigint') return String(one)
    return isFields(one) ? Object.fromEntries(Object.entries(one).sort(([a], [b]) => (a < b ? -1 : 1))) : one
  })
}
