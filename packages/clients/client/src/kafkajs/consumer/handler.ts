import { type Clock, drained, Mutex } from '@ottla/base'
import type { AssignedPartition } from '../../consumer/assigned-partition.ts'
import type { Batch as EngineBatch, RecordBatch } from '../../consumer/batch.ts'
import { isNotMember, type OffsetAndMetadata } from '../../consumer/group/group-offsets.ts'
import type { ConsumerRecord } from '../../consumer/record.ts'
import type { Spans } from '../../tracing/spans.ts'
import type { Logger } from '../types/client.ts'
import type { ConsumerEvents, ConsumerRunConfig } from '../types/consumer.ts'
import { batchOf, messageOf } from './batch.ts'
import { isUncommitted, offsetsOf, type PartitionProgress, type Progress } from './progress.ts'

type Batch = EngineBatch<ConsumerRecord>

/** The consumer operations that message handlers depend on. */
export interface HandlerContext {
  readonly progress: Progress
  readonly spans: Spans
  readonly clock: Clock
  readonly logger: Logger
  isRunning(): boolean
  /** True if a batch of another partition is ready to be processed. */
  hasWaitingBatch(): boolean
  /** Makes a rebalance or `stop` wait for the partition until the returned function is called. */
  retain(partition: AssignedPartition): () => void
  emit(event: keyof ConsumerEvents, payload: object): void
  /** Pauses a partition. Returns the function that resumes it. */
  pause(topic: string, partition: number): () => void
  commit(offsets: readonly OffsetAndMetadata[]): Promise<unknown>
  /** Commits offsets that the application has chosen. */
  commitExplicitly(offsets: readonly OffsetAndMetadata[]): Promise<void>
}

/**
 * Passes records of this client's consumer to `eachMessage` or `eachBatch`, and commits according to the options of
 * `run`.
 *
 * As in KafkaJS, a batch is committed before the next batch of its partition begins. Other partitions do not wait for
 * that commit, and share the next one. Otherwise each fetch would cost one round trip per partition.
 */
export class Handler {
  readonly #context: HandlerContext
  readonly #config: ConsumerRunConfig
  readonly #backgroundCommits = new Mutex()
  /** The progress of finished batches, queued for the next background commit. */
  readonly #queued: { readonly track: PartitionProgress; readonly release: () => void }[] = []

  constructor(config: ConsumerRunConfig, context: HandlerContext) {
    this.#context = context
    this.#config = config
  }

  async handle(recordBatch: RecordBatch): Promise<void> {
    const batch = recordBatch as Batch
    const { topic, partition, records } = batch
    const track = this.#context.progress.track(batch.from)
    if (this.#config.autoCommit !== false && isUncommitted(track)) {
      await this.#commit()
      if (batch.isStale) return
    }
    const kafkaJsBatch = batchOf(batch)
    const event = {
      topic,
      partition,
      highWatermark: kafkaJsBatch.highWatermark,
      offsetLag: kafkaJsBatch.offsetLag(),
      offsetLagLow: kafkaJsBatch.offsetLagLow(),
      batchSize: records.length,
      firstOffset: kafkaJsBatch.firstOffset(),
      lastOffset: kafkaJsBatch.lastOffset(),
    }
    const startedAt = this.#context.clock.now()
    this.#context.emit('START_BATCH_PROCESS', event)
    try {
      if (this.#config.eachMessage) {
        await this.#eachMessage(batch, track)
      } else {
        const span = this.#context.spans.processBatch(records)
        await (span === null ? this.#eachBatch(batch, track) : span.around(() => this.#eachBatch(batch, track)))
      }
    } catch (error) {
      const offset = String(records.find((record) => record.offset > batch.resolvedOffset)?.offset ?? event.lastOffset)
      const fields = { topic, partition, offset, stack: (error as Error | null)?.stack, error }
      const name = this.#config.eachMessage ? 'eachMessage' : 'eachBatch'
      this.#context.logger.namespace('Runner').error(`Error when calling ${name}`, fields)
      // The messages before the failed one are done. The next owner of the partition must not get them again.
      if (this.#config.autoCommit !== false) await this.#commit()
      throw error
    }
    this.#context.emit('END_BATCH_PROCESS', { ...event, duration: this.#context.clock.now() - startedAt })
    const last = records.at(-1)!.offset
    if (!batch.isInvalidated && batch.resolvedOffset === last && batch.from.position > last + 1) {
      reportSkipped(batch.from, last + 1, (name, payload) => this.#context.emit(name, payload))
    }
    if (this.#config.autoCommit === false) return
    if (this.#context.hasWaitingBatch()) this.#commitInBackground(track)
    else await this.#commit()
  }

  async #eachMessage(batch: Batch, track: PartitionProgress): Promise<void> {
    const { topic, partition, records } = batch
    const common = {
      topic,
      partition,
      heartbeat: createHeartbeat(batch),
      pause: () => this.#context.pause(topic, partition),
    }
    for (const record of records) {
      if (batch.isStale) return
      const payload = { ...common, message: messageOf(record) }
      const span = this.#context.spans.process(record)
      await (span === null ? this.#config.eachMessage!(payload) : span.around(() => this.#config.eachMessage!(payload)))
      this.#resolve(batch, track, record)
      await this.#commitIfNecessary()
    }
  }

  async #eachBatch(batch: Batch, track: PartitionProgress): Promise<void> {
    const { topic, partition, records } = batch
    let next = 0
    await this.#config.eachBatch!({
      batch: batchOf(batch),
      resolveOffset: (offset) => {
        const upTo = Number(offset)
        if (next > 0 && records[next - 1]!.offset > upTo) next = 0
        while (next < records.length && records[next]!.offset <= upTo) next++
        if (next > 0) this.#resolve(batch, track, records[next - 1]!)
      },
      heartbeat: createHeartbeat(batch),
      pause: () => this.#context.pause(topic, partition),
      commitOffsetsIfNecessary: async (offsets) => {
        if (offsets === undefined) return await this.#commitIfNecessary()
        await this.#context.commitExplicitly(flattenOffsets(offsets.topics))
      },
      uncommittedOffsets: () => offsetsOf(this.#context.progress.uncommitted().map(positionOf)),
      isRunning: () => this.#context.isRunning(),
      isStale: () => batch.isStale,
    })
    // `isStale` is also true after a pause and during a rebalance, when the rest of the batch must be redelivered.
    if (this.#config.eachBatchAutoResolve !== false && !batch.wasSeenStale) this.#resolve(batch, track, records.at(-1)!)
  }

  #resolve(batch: Batch, track: PartitionProgress, record: ConsumerRecord): void {
    batch.resolve(record)
    this.#context.progress.resolve(track, record.offset)
  }

  async #commitIfNecessary(): Promise<void> {
    const { autoCommit = true, autoCommitThreshold = null, autoCommitInterval = null } = this.#config
    if (autoCommit && this.#context.progress.isDue(autoCommitThreshold, autoCommitInterval)) await this.#commit()
  }

  /**
   * Commits finished batches only: a running `eachBatch` may resolve offsets before it has stored its results. The
   * partition is retained meanwhile, because a late commit would overwrite the final one of a rebalance or `stop`.
   */
  #commitInBackground(track: PartitionProgress): void {
    if (!isUncommitted(track)) return
    this.#queued.push({ track, release: this.#context.retain(track.assigned) })
    if (this.#queued.length === 1) void this.#backgroundCommits.runExclusive(() => this.#commitQueued())
  }

  async #commitQueued(): Promise<void> {
    const queued = this.#queued.splice(0)
    const tracks = new Set(queued.map(({ track }) => track).filter(isUncommitted))
    // A consumer that stops commits by itself. After a failure, the offsets stay uncommitted, so the next awaited
    // commit repeats them and reports the error.
    if (this.#context.isRunning()) await this.#sendCommit([...tracks]).catch(() => {})
    for (const { release } of queued) release()
  }

  async #commit(): Promise<void> {
    await drained(this.#backgroundCommits)
    // A consumer that stops commits by itself.
    if (!this.#context.isRunning()) return
    const { progress } = this.#context
    if (await this.#sendCommit(progress.uncommitted())) progress.resetDue()
  }

  /** Returns true if offsets were committed. */
  async #sendCommit(tracks: readonly PartitionProgress[]): Promise<boolean> {
    if (tracks.length === 0) return false
    const positions = tracks.map(positionOf)
    try {
      await this.#context.commit(positions)
    } catch (error) {
      // Ignore this error: the next owner of the partitions begins at the last commit.
      if (!isNotMember(error)) throw error
      this.#context.logger.warn('Offsets were not committed, because the group is rebalancing')
      return false
    }
    this.#context.progress.committed(tracks.map((track, index) => ({ track, offset: positions[index]!.offset })))
    return true
  }
}

/** KafkaJS reports transaction markers and aborted messages as an empty batch. Programs wait for its lag of 0. */
export function reportSkipped(
  { topic, partition, highWatermark, position }: AssignedPartition,
  firstOffset: number,
  emit: HandlerContext['emit'],
): void {
  const event = {
    topic,
    partition,
    highWatermark: String(highWatermark),
    offsetLag: String(Math.max(0, highWatermark - position)),
    offsetLagLow: '0',
    batchSize: 0,
    firstOffset: String(firstOffset),
    lastOffset: String(position - 1),
  }
  emit('START_BATCH_PROCESS', event)
  emit('END_BATCH_PROCESS', { ...event, duration: 0 })
}

/** Heartbeats are automatic, so this function only signals that the handler is still active. */
function createHeartbeat(batch: Batch): () => Promise<void> {
  return async () => batch.touch()
}

function positionOf({ assigned: { topic, partition }, next }: PartitionProgress): {
  topic: string
  partition: number
  offset: number
} {
  return { topic, partition, offset: next }
}

function flattenOffsets(
  topics: readonly { readonly topic: string; readonly partitions: readonly { partition: number; offset: string }[] }[],
): OffsetAndMetadata[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, offset }) => ({ topic, partition: Number(partition), offset: Number(offset) })),
  )
}
