import type { Clock } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { AssignedPartition } from '../../consumer/assigned-partition.ts'
import type { Batch as EngineBatch, RecordBatch } from '../../consumer/batch.ts'
import type { Consumer } from '../../consumer/consumer.ts'
import type { OffsetAndMetadata } from '../../consumer/group/group-offsets.ts'
import type { StartOffset } from '../../consumer/options.ts'
import type { ConsumerRecord } from '../../consumer/record.ts'
import type { Spans } from '../../tracing/spans.ts'
import type { KafkaJSProtocolError } from '../errors.ts'
import { protocolError } from '../protocol-errors.ts'
import type { Logger } from '../types/client.ts'
import type { ConsumerEvents, ConsumerRunConfig, Batch as KafkaJsBatch } from '../types/consumer.ts'
import { batchOf } from './batch.ts'
import type { Committer } from './committer.ts'
import { isCurrent, isUncommitted, offsetsOf, type PartitionProgress, type Progress, positionOf } from './progress.ts'

type Batch = EngineBatch<ConsumerRecord>

/** The consumer operations that message handlers depend on. */
interface HandlerContext {
  readonly consumer: Consumer
  readonly committer: Committer
  readonly progress: Progress
  readonly spans: Spans
  readonly clock: Clock
  readonly logger: Logger
  /** Resolves if the failed message is now a dead letter, and otherwise rejects. */
  park(partitionKey: string, record: ConsumerRecord, error: unknown): Promise<void>
  isRunning(): boolean
  emit(event: keyof ConsumerEvents, payload: object): void
  /** Pauses a partition. Returns the function that resumes it. */
  pause(topic: string, partition: number): () => void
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
  /** The partitions for which the application's handler is running. */
  readonly #active = new Map<AssignedPartition, PartitionProgress>()

  constructor(config: ConsumerRunConfig, context: HandlerContext) {
    this.#context = context
    this.#config = config
  }

  seek(assigned: AssignedPartition, start: StartOffset): void {
    const track = this.#active.get(assigned)
    if (track !== undefined) {
      track.pendingSeek = start
    } else if (!assigned.progress.isRevoked) {
      this.#context.consumer.seek(assigned, start)
      this.#context.committer.repositioned([assigned])
    }
  }

  async handle(recordBatch: RecordBatch): Promise<void> {
    const batch = recordBatch as Batch
    const { consumer, committer, clock } = this.#context
    const { autoCommit } = this.#config
    const track = this.#track(batch.from)
    if (autoCommit && track.awaitsCommit && isUncommitted(track)) {
      await committer.commit()
      if (batch.isStale) return
    }
    const converted = batchOf(
      batch.from,
      Math.min(batch.from.firstSkippedOffset, batch.records[0]!.offset),
      batch.records,
    )
    const event = eventOf(converted)
    const startedAt = clock.now()
    this.#active.set(batch.from, track)
    this.#context.emit('START_BATCH_PROCESS', event)
    try {
      await this.#process(batch, converted, track)
    } catch (error) {
      return await this.#handleFailure(track, error)
    } finally {
      this.#finish(batch, track)
    }
    this.#context.emit('END_BATCH_PROCESS', { ...event, duration: clock.now() - startedAt })
    if (!autoCommit) return
    if (consumer.hasDeliverable) committer.commitInBackground(track)
    else await committer.commit()
  }

  /** KafkaJS reports transaction markers and aborted messages as an empty batch. Programs wait for its lag of 0. */
  handleSkipped(assigned: AssignedPartition, firstOffset: number): void {
    const event = eventOf(batchOf(assigned, firstOffset, []))
    const track = this.#track(assigned)
    this.#context.progress.resolve(track, assigned.position - 1)
    track.awaitsCommit = true
    this.#context.emit('START_BATCH_PROCESS', event)
    this.#context.emit('END_BATCH_PROCESS', { ...event, duration: 0 })
    if (this.#config.autoCommit) this.#context.committer.commitInBackground(track)
  }

  #track(assigned: AssignedPartition): PartitionProgress {
    this.#context.committer.recordPositions([assigned])
    this.#context.committer.pinPosition(assigned)
    return this.#context.progress.track(assigned)
  }

  #process(batch: Batch, converted: KafkaJsBatch, track: PartitionProgress): unknown {
    if (this.#config.eachMessage) return this.#eachMessage(batch, converted, track)
    const span = this.#context.spans.processBatch(batch.records)
    const call = (): Promise<void> => this.#eachBatch(batch, converted, track)
    return span === null ? call() : span.around(call)
  }

  /** Rethrows the error, unless it only reports a rebalance. */
  async #handleFailure(track: PartitionProgress, error: unknown): Promise<void> {
    const type = (error as Partial<KafkaJSProtocolError> | null)?.type
    const isRebalance = type === 'REBALANCE_IN_PROGRESS' && this.#isRebalancing(track.assigned)
    if (!isRebalance) this.#logFailure(track, error)
    // The messages before the failed one are done. The next owner of the partition must not get them again.
    if (this.#config.autoCommit) await this.#context.committer.commit()
    if (!isRebalance) throw error
  }

  #finish(batch: Batch, track: PartitionProgress): void {
    const last = batch.records.at(-1)!
    this.#active.delete(batch.from)
    // `track` decides where to continue, so the native consumer must not requeue anything.
    if (!batch.isInvalidated) batch.resolve(last)
    // Trailing markers are no reason to discard prefetched records.
    const canContinue = track.next === last.offset + 1 && batch.from.hasRecords
    if (track.pendingSeek !== null) this.seek(batch.from, track.pendingSeek)
    else if (!canContinue) this.#continueAtResolved(track)
  }

  /** KafkaJS fetches from the resolved offset, even outside the batch. Unresolved messages return with new ones. */
  #continueAtResolved(track: PartitionProgress): void {
    const { assigned, next } = track
    if (!isCurrent(track) || next === assigned.position) return
    this.#context.consumer.seek(assigned, next)
    track.version = assigned.progress.version
  }

  async #eachMessage(batch: Batch, { messages }: KafkaJsBatch, track: PartitionProgress): Promise<void> {
    const { topic, partition, records } = batch
    const common = {
      topic,
      partition,
      heartbeat: () => this.#heartbeat(batch),
      pause: () => this.#context.pause(topic, partition),
    }
    for (const [index, record] of records.entries()) {
      if (batch.isStale || !isCurrent(track)) return
      const payload = { ...common, message: messages[index]! }
      const span = this.#context.spans.process(record)
      try {
        await (span === null
          ? this.#config.eachMessage!(payload)
          : span.around(() => this.#config.eachMessage!(payload)))
      } catch (error) {
        // A shutdown or a rebalance may have caused the failure, and the message is delivered again anyway.
        if (batch.isStale || !isCurrent(track)) throw error
        await this.#context.park(batch.from.key, record, error)
      }
      batch.touch()
      this.#context.progress.resolve(track, record.offset)
      if (this.#config.autoCommit) await this.#context.committer.commitIfDue()
    }
  }

  async #eachBatch(batch: Batch, converted: KafkaJsBatch, track: PartitionProgress): Promise<void> {
    const { topic, partition, records, from: assigned } = batch
    const { committer, progress } = this.#context
    const lastOffset = Number(converted.lastOffset())
    // A handler that was told to stop may have omitted messages, so only its resolved offsets count.
    let wasInterrupted = false
    await this.#config.eachBatch!({
      batch: converted,
      resolveOffset: (given) => {
        const offset = Number(BigInt(given))
        batch.touch()
        this.#resolve(assigned, offset === records.at(-1)!.offset ? lastOffset : offset)
      },
      heartbeat: () => this.#heartbeat(batch),
      pause: () => this.#context.pause(topic, partition),
      commitOffsetsIfNecessary: async (offsets) => {
        if (!offsets) await committer.commitIfDue()
        else if (offsets.topics === undefined) await committer.commit()
        else await committer.commitExplicitly(flattenOffsets(offsets.topics))
      },
      uncommittedOffsets: () => offsetsOf(progress.uncommitted().map(positionOf)),
      isRunning: () => {
        wasInterrupted ||= !this.#context.isRunning()
        return this.#context.isRunning()
      },
      isStale: () => {
        wasInterrupted ||= !isCurrent(track)
        return !isCurrent(track)
      },
    })
    if (this.#config.eachBatchAutoResolve && !wasInterrupted) progress.resolve(track, lastOffset)
  }

  /** Applications also resolve offsets after `eachBatch` has returned, typically while the partition is paused. */
  #resolve(assigned: AssignedPartition, offset: number): void {
    if (assigned.progress.isRevoked || assigned.start !== null) return
    const active = this.#active.get(assigned)
    const track = active ?? this.#track(assigned)
    this.#context.progress.resolve(track, Math.max(-1, offset))
    if (active === undefined) this.#continueAtResolved(track)
  }

  /** Heartbeats are automatic, but this rejection is how a KafkaJS handler learns of a rebalance. */
  async #heartbeat(batch: Batch): Promise<void> {
    batch.touch()
    if (!this.#active.has(batch.from) || !this.#isRebalancing(batch.from)) return
    if (this.#config.autoCommit) await this.#context.committer.commit()
    throw protocolError(ErrorCode.REBALANCE_IN_PROGRESS)
  }

  #isRebalancing({ isDeliverySuspended, progress }: AssignedPartition): boolean {
    return this.#context.isRunning() && (isDeliverySuspended || progress.isRevoked)
  }

  #logFailure({ assigned: { topic, partition }, next }: PartitionProgress, error: unknown): void {
    const fields = { topic, partition, offset: String(next), stack: (error as Error | null)?.stack, error }
    const name = this.#config.eachMessage ? 'eachMessage' : 'eachBatch'
    this.#context.logger.namespace('Runner').error(`Error when calling ${name}`, fields)
  }
}

function eventOf(batch: KafkaJsBatch): object {
  return {
    topic: batch.topic,
    partition: batch.partition,
    highWatermark: batch.highWatermark,
    offsetLag: batch.offsetLag(),
    offsetLagLow: batch.offsetLagLow(),
    batchSize: batch.messages.length,
    firstOffset: batch.firstOffset(),
    lastOffset: batch.lastOffset(),
  }
}

function flattenOffsets(
  topics: readonly { readonly topic: string; readonly partitions: readonly { partition: number; offset: string }[] }[],
): OffsetAndMetadata[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, offset }) => ({ topic, partition: Number(partition), offset: Number(offset) })),
  )
}
