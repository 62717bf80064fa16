/** Selects the rows of a table's copy, and stops it if it can no longer equal its topic. See docs/design/tables.md. */
import { type ConsumerRecord, type Kafka, readRanges } from '@ottla/client'
import type { SinkRecord } from '../connector.ts'
import { ConfigError, DataError } from '../errors.ts'
import type { SinkConfig } from './connector-config.ts'
import { SupersededRows, type TopicReader } from './superseded-rows.ts'

interface CopyContext {
  readonly kafka: Kafka
  readonly groupId: string
  readonly signal: AbortSignal
  readonly rowOf: TopicReader['rowOf']
  /** Reports progress during a long read. */
  readonly touch: () => void
}

export interface Delivery {
  readonly original: ConsumerRecord
  readonly record: SinkRecord
}

export class TableCopy {
  readonly #topic: string
  readonly #context: CopyContext
  readonly #superseded: SupersededRows
  /** Empty until the first batch, unless it is configured. */
  #topicId: string
  #hasWrittenRows = false

  /** Returns null for other sinks. Throws a ConfigError. */
  static of(config: SinkConfig, context: CopyContext): TableCopy | null {
    if (!config['ottla.table.copy']) {
      if (config['ottla.topic.id'] !== '') throw new ConfigError('ottla.topic.id requires ottla.table.copy=true')
      return null
    }
    if (config.topics.length !== 1) throw new ConfigError('ottla.table.copy=true requires exactly one name in topics')
    return new TableCopy(config, context)
  }

  private constructor(config: SinkConfig, context: CopyContext) {
    this.#topic = config.topics[0]!
    this.#topicId = config['ottla.topic.id']
    this.#context = context
    this.#superseded = new SupersededRows(topicReader(this.#topic, context))
  }

  /** Omits superseded rows with outdated column types. Rejects with a KafkaError if the topic cannot be read. */
  async select(batch: readonly Delivery[]): Promise<Delivery[]> {
    const superseded = this.#superseded
    const selected: Delivery[] = []
    for (const delivery of batch) {
      const { value, valueSchema: schema } = delivery.record
      const mayBeOutdated = value !== null && schema !== null && !superseded.isCurrent(schema)
      if (!mayBeOutdated || !(await superseded.includes(delivery.original, schema))) selected.push(delivery)
    }
    if (batch.length > 0) superseded.release(batch.at(-1)!.original)
    return selected
  }

  forgetOffsets(): void {
    this.#superseded.reset()
  }

  /** Adds the remedy to the error for a row that the target cannot store. */
  withRemedy(error: Error): Error {
    if (!(error instanceof DataError)) return error
    return new DataError(
      `${error.message}. If a column has changed its type, drop the target, and repeat \`ottla connect create\` to copy all rows again`,
      { cause: error },
    )
  }

  /** Throws a ConfigError if `id` belongs to another topic of the same name. */
  checkTopicId(id: string): void {
    this.#topicId ||= id
    if (id === this.#topicId) return
    throw new ConfigError(
      `topic ${this.#topic} was recreated, so its copy may contain rows that no longer exist. Delete this connector, drop its target, and repeat \`ottla connect create\`. If the topic has the same rows, as after a restore, set ottla.topic.id=${id} instead`,
    )
  }

  /** An empty topic delivers no batch that would reveal its id. */
  checkIdleTopic(): void {
    const topic = this.#context.kafka.engine.metadata.topic(this.#topic)
    if (topic && topic.partitions.length > 0) this.checkTopicId(topic.id)
  }

  markWritten(records: readonly SinkRecord[]): void {
    this.#hasWrittenRows ||= records.some(({ value }) => value !== null)
  }

  /** Rejects with a ConfigError if a target that is created now would lack earlier rows. */
  async confirmNewTarget(target: string): Promise<void> {
    if (!this.#hasWrittenRows && !(await this.#hasCommittedRows())) return
    throw new ConfigError(
      `${target} was dropped, and a new one would lack the earlier rows of topic ${this.#topic}. Repeat \`ottla connect create\` with the target's address to copy all rows again`,
    )
  }

  /** Committed offsets alone prove nothing, because deletes and skipped rows do not create a target. */
  async #hasCommittedRows(): Promise<boolean> {
    const { kafka, groupId, signal, rowOf } = this.#context
    const committed = (await kafka.admin().groups.committed(groupId)).filter(({ topic }) => topic === this.#topic)
    if (committed.length === 0) return false
    const offsets = new Map(committed.map(({ partition, offset }) => [partition, offset]))
    const ranges = (await kafka.admin().offsets.ranges(this.#topic)).map((range) => ({
      ...range,
      to: Math.min(range.to ?? Infinity, offsets.get(range.partition) ?? range.from),
    }))
    let hasRows = false
    const findRow = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
      for (const record of records) {
        const row = await rowOf(record)
        if (row === null) continue
        hasRows ||= row.valueSchema === null || !(await this.#superseded.includes(record, row.valueSchema))
        if (hasRows) return record
      }
      return null
    }
    await readRanges(kafka, ranges, findRow, { signal, isolationLevel: 'read_committed' })
    signal.throwIfAborted()
    return hasRows
  }
}

function topicReader(topic: string, { kafka, signal, rowOf, touch }: CopyContext): TopicReader {
  return {
    rowOf,
    ranges: () => kafka.admin().offsets.ranges(topic),
    read: async (ranges, each) => {
      const visit = async (records: readonly ConsumerRecord[]): Promise<null> => {
        touch()
        await each(records)
        return null
      }
      await readRanges(kafka, ranges, visit, { signal, isolationLevel: 'read_committed' })
      signal.throwIfAborted()
    },
  }
}
