/**
 * Selects the rows of a table's copy, and stops it if it can no longer equal its topic. See docs/design/services.md.
 */
import type { Clock, Logger, Uuid } from '@ottla/base'
import { shellQuote } from '@ottla/base/escape'
import { type ConsumerRecord, type Kafka, KafkaError, type OffsetRange, readRanges } from '@ottla/client'
import type { LogIdentity } from '@ottla/client/log-position'
import type { CopyTarget, SinkRecord, TargetState } from '../connector.ts'
import { ConfigError, DataError } from '../errors.ts'
import type { SinkConfig } from './connector-config.ts'
import { readClaim, takenOverError, writeClaim } from './copy-claim.ts'
import { isTakenOver } from './copy-decision.ts'
import { CopyReceipts } from './copy-receipts.ts'
import { ResyncNeeded, writerOf } from './copy-resync.ts'
import type { CopyRequest } from './resync-requests.ts'
import { SupersededRows, type TopicReader } from './superseded-rows.ts'

/** Bounds the memory of a search for a current row. Ignoring further keys cannot cause a false alarm. */
const MAX_TRACKED_KEYS = 100_000
/** How long a running sink can keep writing to a target that was restored, or that another one has taken over. */
const MARK_CHECK_INTERVAL_MS = 2000

/** The topic is unknown if the record cannot be converted. */
export type CopiedRow = Pick<SinkRecord, 'valueSchema'> & { readonly topic?: string }

interface CopyContext {
  readonly connector: string
  readonly topicId: string
  readonly ownsTarget: boolean
  readonly kafka: Kafka
  readonly clock: Clock
  readonly logger: Logger
  readonly groupId: string
  readonly signal: AbortSignal
  /** Resolves to null unless the sink receives the record as a row. */
  readonly rowOf: (record: ConsumerRecord, log: LogIdentity) => Promise<CopiedRow | null>
  /** Reports progress during a long read. */
  readonly touch: () => void
  readonly requestResync: (cause: NonNullable<CopyRequest['cause']>) => Promise<void>
}

export interface Delivery {
  readonly original: ConsumerRecord
  readonly record: SinkRecord
}

export class TableCopy {
  readonly #topic: string
  readonly #context: CopyContext
  readonly #superseded: SupersededRows
  readonly #toleratesErrors: boolean
  readonly #mayMerge: boolean
  readonly #writer: string
  readonly #receipts: CopyReceipts
  #nextMarkCheckAtMs = 0
  /** An existing target that lacks this copy's claim. false once it has refused one. */
  #unclaimed: CopyTarget | null | false = null
  /** By partition: the offset after the records that this task has written. */
  readonly #written = new Map<number, number>()
  /** The group's offsets at some earlier time, by partition. Loaded on demand. */
  #committed: ReadonlyMap<number, number> | null = null
  /** By partition and target: an offset that no current row precedes. An empty table is thus searched only once. */
  readonly #searched = new Map<string, number>()

  constructor(config: SinkConfig, context: CopyContext) {
    this.#topic = config.topics[0]!
    this.#context = context
    this.#toleratesErrors = config['errors.tolerance'] === 'all'
    this.#mayMerge = config['ottla.table.merge']
    this.#writer = writerOf(config)
    this.#receipts = new CopyReceipts(this.#topic, (partition) => this.#logOf(partition))
    this.#superseded = new SupersededRows(topicReader(this.#topic, context, (record) => this.#rowOf(record)))
  }

  /** For the task's status. */
  get warning(): string | null {
    return this.#receipts.warning
  }

  /** Omits superseded rows with outdated column types. Rejects with a KafkaError if the topic cannot be read. */
  async select(batch: readonly Delivery[]): Promise<Delivery[]> {
    // Even a commit without a write must pass the receipts on.
    if (this.#committed === null) await this.#loadCommittedOffsets()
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
    this.#written.clear()
    this.#receipts.forget()
    this.#committed = null
    this.#searched.clear()
  }

  /** Adds the remedy to the error for a row that the target cannot store. */
  withRemedy(error: Error): Error {
    if (!(error instanceof DataError)) return error
    return new DataError(
      `${error.message}. If a column has changed its type, drop the target, and run ${this.#resyncAdvice}`,
      { cause: error },
    )
  }

  /** Throws ResyncNeeded if `id` belongs to another topic of the same name. */
  checkTopicId(id: string | undefined): void {
    if (id !== this.#context.topicId) throw new ResyncNeeded()
  }

  /** Runs the sink's `write` for the records of one partition, up to `last`. */
  async write({ partition, offset }: ConsumerRecord, write: () => void | Promise<void>): Promise<void> {
    await this.#receipts.track(partition, offset + 1, write)
    this.#written.set(partition, offset + 1)
  }

  /** The metadata for a partition's committed offset. */
  receiptOf(partition: number): string {
    return this.#receipts.metadataOf(partition)
  }

  /** Lets the next check cover what other tasks have written since the last one. */
  expireCommittedOffsets(): void {
    this.#committed = null
    this.#nextMarkCheckAtMs = 0
  }

  /** An idle task repeats a failed check silently, so a permanent error of Kafka must end it. */
  async checkTarget(target: CopyTarget): Promise<void> {
    try {
      await this.#checkTarget(target)
    } catch (error) {
      if (!(error instanceof KafkaError) || error.retriable) throw error
      throw new ConfigError(`cannot check ${target.name} against its topic: ${error.message}`, { cause: error })
    }
  }

  /** Other tasks keep writing, so the order matters: first the offsets, then the target, then the topic's end. */
  async #checkTarget(target: CopyTarget): Promise<void> {
    const { clock, requestResync } = this.#context
    const committed = this.#committed ?? (await this.#loadCommittedOffsets())
    const receipts = this.#receipts.of(target)
    const state = await target.inspect()
    const isDue = state !== 'missing' && clock.monotonic() >= this.#nextMarkCheckAtMs
    if (isDue) await this.#checkClaim(target)
    if (state !== 'populated') await this.#checkMayBeEmpty(target, state, committed)
    if (state === 'missing') return
    // A sink that stores its own offsets would overwrite the evidence with its next commit.
    if ((isDue || target.storedOffset !== undefined) && !(await this.#receipts.areConfirmed(target, receipts))) {
      await requestResync('restored target')
      throw new ResyncNeeded()
    }
    if (isDue) this.#nextMarkCheckAtMs = clock.monotonic() + MARK_CHECK_INTERVAL_MS
    await this.#receipts.advance(target)
  }

  /** Rejects if the latest record of some key is a row that the target has received. */
  async #checkMayBeEmpty(
    target: CopyTarget,
    state: TargetState,
    committed: ReadonlyMap<number, number>,
  ): Promise<void> {
    if (state === 'empty' && (this.#toleratesErrors || target.mayOmitRows === true)) return
    if (committed.size === 0 && this.#written.size === 0) return
    for (const range of await this.#context.kafka.admin().offsets.ranges(this.#topic)) {
      const { partition } = range
      const stored = target.storedOffset?.(this.#topic, this.#logOf(partition)) ?? this.#written.get(partition) ?? 0
      if (!(await this.#hasCurrentRow(target, range, Math.max(stored, committed.get(partition) ?? 0)))) continue
      this.checkTopicId(this.#context.kafka.engine.metadata.topic(this.#topic)?.id)
      if (state === 'empty' && target.ignoresReplay === true) {
        throw new ConfigError(
          `${target.name} was emptied, so the copy lacks earlier rows of topic ${this.#topic}. Drop it, and run ${this.#resyncAdvice}`,
        )
      }
      // The request outlasts the task, so whatever rows appear in the target, the copy cannot just continue.
      await this.#context.requestResync('lost rows')
      throw new ResyncNeeded()
    }
  }

  /** Call outside a write. The sink creates a missing target only with its first row, so it cannot claim it earlier. */
  async claimIfUnclaimed(): Promise<void> {
    if (!this.#unclaimed) return
    const { topicId, logger } = this.#context
    const isWritten = await writeClaim(this.#unclaimed, { name: this.#writer, topicId }, this.#mayMerge, logger)
    this.#unclaimed = isWritten ? null : false
  }

  async #checkClaim(target: CopyTarget): Promise<void> {
    if (target.claim === undefined) return
    const { connector, topicId, ownsTarget } = this.#context
    const mayMerge = this.#mayMerge
    const claim = await readClaim(target)
    if (isTakenOver(claim, { writer: this.#writer, topicId, mayMerge })) {
      throw takenOverError(connector, target.name, mayMerge)
    }
    const isListed = claim?.writers.some((writer) => writer.topicId === topicId) === true
    const lacksClaim = mayMerge ? !(isListed && claim.isShared) : claim === null && ownsTarget
    if (this.#unclaimed !== false) this.#unclaimed = lacksClaim ? target : null
  }

  get #resyncAdvice(): string {
    return `\`ottla connect resync ${shellQuote(this.#context.connector)}\` to copy all rows again`
  }

  async #loadCommittedOffsets(): Promise<ReadonlyMap<number, number>> {
    const { kafka, groupId } = this.#context
    const offsets = (await kafka.admin().groups.committed(groupId)).filter(({ topic }) => topic === this.#topic)
    this.#receipts.load(offsets)
    this.#committed = new Map(offsets.map(({ partition, offset }) => [partition, offset]))
    return this.#committed
  }

  /** Whether the latest record of some key is a row of the target, and precedes `position`. */
  async #hasCurrentRow(target: CopyTarget, range: OffsetRange, position: number): Promise<boolean> {
    const { kafka, signal, touch } = this.#context
    const searchKey = `${range.partition} ${target.name}`
    const from = Math.max(range.from, this.#searched.get(searchKey) ?? 0)
    if (from >= position) return false
    const keys = new Set<string>()
    const track = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
      touch()
      for (const record of records) {
        if (record.offset >= position && keys.size === 0) return record
        const key = record.key?.toString('latin1')
        if (key === undefined) continue
        keys.delete(key)
        if (record.value === null || record.offset >= position || keys.size === MAX_TRACKED_KEYS) continue
        const row = await this.#rowOf(record)
        if (row !== null && belongsTo(target, row)) keys.add(key)
      }
      return null
    }
    await readRanges(kafka, [{ ...range, from }], track, { signal, isolationLevel: 'read_committed' })
    signal.throwIfAborted()
    if (keys.size === 0) this.#searched.set(searchKey, position)
    return keys.size > 0
  }

  #rowOf(record: ConsumerRecord): Promise<CopiedRow | null> {
    return this.#context.rowOf(record, this.#logOf(record.partition))
  }

  #logOf(partition: number): LogIdentity {
    return {
      clusterId: this.#context.kafka.engine.metadata.clusterId,
      topicId: this.#context.topicId as Uuid,
      partition,
    }
  }
}

function belongsTo(target: CopyTarget, row: CopiedRow): boolean {
  return target.topic === undefined || row.topic === undefined || row.topic === target.topic
}

function topicReader(topic: string, { kafka, signal, touch }: CopyContext, rowOf: TopicReader['rowOf']): TopicReader {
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
