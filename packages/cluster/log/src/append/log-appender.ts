/**
 * Validates batches, assigns their offsets, updates the producer state and buffers them in the tail, from where the log
 * writer persists them.
 */
import {
  batchBaseOffset,
  batchError,
  batchLastOffsetDelta,
  batchLeaderEpoch,
  batchMagic,
  CORRUPT_BATCH,
  ControlRecordType,
  ErrorCode,
  endTxnMarkerBatch,
  hasProducerId,
  isControlBatch,
  lastOffsetOf,
  maxTimestampOf,
  nextBatch,
  setBaseOffset,
  setLeaderEpoch,
} from '@ottla/protocol'
import type { LogCore } from '../log-core.ts'
import { FirstBatchGuard } from '../producer/first-batch-guard.ts'
import { encodeProducerSnapshot } from '../producer/producer-snapshot.ts'
import type { BatchSummary, ProducerRejection } from '../producer/producer-state.ts'
import { applyBatch, summarize } from '../producer/replay.ts'
import { acceptedAppend, refusedAppend } from '../results.ts'
import { MAX_LEADING_GAP } from '../segment/format.ts'
import { Segment } from '../segment/segment.ts'
import type { AppendOptions, AppendResult, EndTxnMarkerAppend, RecordError, Retainer } from '../types.ts'
import { BatchValidator } from './batch-validator.ts'
import type { LogWriter } from './log-writer.ts'

const noop = (): void => {}
/** Validation is synchronous, so all logs of a thread share one. */
const validator = new BatchValidator()

export class LogAppender {
  readonly #log: LogCore
  readonly #writer: LogWriter
  readonly #firstBatchGuard: FirstBatchGuard
  #rollJitterMs = 0

  constructor(log: LogCore, writer: LogWriter) {
    this.#log = log
    this.#writer = writer
    this.#firstBatchGuard = new FirstBatchGuard(log.world.clock)
    this.drawJitter()
  }

  /** See PartitionLog. */
  append(batch: Buffer, options: AppendOptions): AppendResult {
    const log = this.#log
    if (!log.acceptsAppends) return this.#refusedAsUnavailable()
    if (options.origin === 'replication') return this.#appendAsIs(batch, options)
    const { config, partitionLabel } = log
    const nowMs = log.world.clock.now()
    const fromClient = options.origin === 'client'
    if (!validator.validate(batch, fromClient, config, nowMs, partitionLabel, options.summary)) {
      return this.#refused(validator.errorCode, validator.errorMessage, validator.recordErrors)
    }
    const { bytes, size, maxTimestamp } = validator
    if (size > config.segmentBytes) {
      return this.#refused(
        ErrorCode.RECORD_LIST_TOO_LARGE,
        `Message batch size is ${size} bytes in append to partition ${partitionLabel}, which exceeds the maximum configured segment size of ${config.segmentBytes}.`,
      )
    }
    const baseOffset = log.offsets.endOffset
    const lastOffset = baseOffset + batchLastOffsetDelta(bytes, 0)
    setBaseOffset(bytes, 0, baseOffset)
    if (hasProducerId(bytes, 0) && !isControlBatch(bytes, 0)) {
      const summary = summarize(bytes, 0)
      const original = fromClient ? log.producers.findDuplicate(summary) : null
      if (original !== null) {
        return this.#accepted(original.lastOffset - original.offsetDelta, original.lastOffset, original.timestamp, true)
      }
      const problem =
        log.producers.check(summary, options.origin, partitionLabel) ??
        (options.origin === 'client' ? this.#firstBatchGuard.check(summary, partitionLabel) : null) ??
        this.#admitProducer(summary, options)
      if (problem !== null) return this.#refusedBy(problem)
    }
    setLeaderEpoch(bytes, 0, options.leaderEpoch)
    log.epochs.assign(options.leaderEpoch, baseOffset)
    const retainer = validator.rebuilt ? noopRetainer(bytes) : (options.retainer ?? null)
    this.#addToTail(bytes, size, baseOffset, lastOffset, maxTimestamp, retainer)
    log.chargeUnwritten(size)
    this.#writer.schedule()
    return this.#accepted(baseOffset, lastOffset, config.timestampType === 'LogAppendTime' ? nowMs : -1)
  }

  /**
   * Stores batches that already have their final offsets, from Raft or from the leader of this follower. They are not
   * charged to the `UnwrittenBudget`: followers and mirrors store one response before they append the next, and their
   * catching up must not lock producers out.
   */
  #appendAsIs(records: Buffer, options: AppendOptions): AppendResult {
    const log = this.#log
    const baseOffset = records.length >= 8 ? batchBaseOffset(records, 0) : -1
    let minNextOffset = log.offsets.endOffset
    let end = 0
    while (end < records.length) {
      const size = nextBatch(records, end)
      if (size === CORRUPT_BATCH) return this.#refused(ErrorCode.CORRUPT_MESSAGE, 'Invalid batch length or magic')
      if (size === 0) break
      if (batchError(records, end) !== null) {
        return this.#refused(ErrorCode.CORRUPT_MESSAGE, `Batch at position ${end} of the records is corrupt`)
      }
      const lastOffset = lastOffsetOf(records, end)
      if (batchBaseOffset(records, end) < minNextOffset || lastOffset < batchBaseOffset(records, end)) {
        const message = `Base offset ${batchBaseOffset(records, end)} is below the end ${minNextOffset} of ${log.partitionLabel}`
        return this.#refused(ErrorCode.OFFSET_OUT_OF_RANGE, message)
      }
      minNextOffset = lastOffset + 1
      end += size
    }
    if (end === 0) return this.#refused(ErrorCode.INVALID_RECORD, 'The records contain no complete batch')
    for (let at = 0; at < end;) {
      const size = nextBatch(records, at)
      let firstOffset = log.offsets.endOffset
      if (batchMagic(records, at) === 2) {
        const epoch = batchLeaderEpoch(records, at)
        // This replica may have led in a later epoch without writing a record. That epoch must not claim the batch.
        if (epoch < log.epochs.latestEpoch) log.epochs.truncateFromEnd(log.offsets.endOffset)
        firstOffset = batchBaseOffset(records, at)
        log.epochs.assign(epoch, firstOffset)
      } else {
        // A message from before Kafka 0.11 has no epoch. Older epochs would claim it, and the follower might remove it
        // (KAFKA-7897).
        log.epochs.clear()
      }
      const whole = at === 0 && size === end
      const batch = whole ? records : records.subarray(at, at + size)
      this.#addToTail(
        batch,
        size,
        firstOffset,
        lastOffsetOf(batch, 0),
        maxTimestampOf(batch, 0),
        options.retainer ?? null,
      )
      at += size
    }
    this.#writer.schedule()
    return this.#accepted(baseOffset, minNextOffset - 1, -1)
  }

  /** See PartitionLog. */
  appendEndTxnMarker(marker: EndTxnMarkerAppend): AppendResult {
    const log = this.#log
    const { producerId, producerEpoch, coordinatorEpoch, transactionVersion = 0 } = marker
    if (!log.acceptsAppends) return this.#refusedAsUnavailable()
    const problem = log.producers.checkMarker(
      producerId,
      producerEpoch,
      coordinatorEpoch,
      transactionVersion,
      log.partitionLabel,
    )
    if (problem !== null) return this.#refusedBy(problem)
    const type = marker.committed ? ControlRecordType.COMMIT : ControlRecordType.ABORT
    const nowMs = log.world.clock.now()
    const batch = endTxnMarkerBatch(type, producerId, producerEpoch, coordinatorEpoch, nowMs)
    const baseOffset = log.offsets.endOffset
    setBaseOffset(batch, 0, baseOffset)
    setLeaderEpoch(batch, 0, marker.leaderEpoch)
    log.epochs.assign(marker.leaderEpoch, baseOffset)
    this.#addToTail(batch, batch.length, baseOffset, baseOffset, nowMs, null)
    this.#writer.schedule()
    return this.#accepted(baseOffset, baseOffset, -1)
  }

  /** Rolls a new segment for the batch that begins at `baseOffset`. The writer creates its files later. */
  roll(baseOffset: number): void {
    const log = this.#log
    const { endOffset } = log.offsets
    // A copied batch may follow a gap. The gap belongs to the new segment, or it would look like lost records.
    const isGapSmall = baseOffset - endOffset <= MAX_LEADING_GAP
    const segment = new Segment(isGapSmall ? endOffset : baseOffset, log.world.clock.now())
    segment.pendingSnapshot = encodeProducerSnapshot(log.producers.snapshot())
    log.segments.roll(segment)
    this.drawJitter()
  }

  /** Draws the random part of `segment.jitter.ms` by which the next time-based roll comes early. */
  drawJitter(): void {
    const { config, world } = this.#log
    const limit = Math.min(config.segmentJitterMs, config.segmentMs)
    this.#rollJitterMs = limit > 0 ? world.random.below(Math.min(limit, 2 ** 32)) : 0
  }

  /** Adds a validated batch with its final header. Only this method advances the log end offset. */
  #addToTail(
    batch: Buffer,
    size: number,
    baseOffset: number,
    lastOffset: number,
    maxTimestamp: number,
    retainer: Retainer | null,
  ): void {
    const log = this.#log
    if (this.#mustRoll(size, baseOffset, lastOffset, maxTimestamp)) this.roll(baseOffset)
    const segment = log.segments.active
    log.tail.append(segment, batch, size, baseOffset, lastOffset + 1, retainer)
    const aborted = applyBatch(log.producers, batch, 0)
    if (aborted !== null) segment.aborted.push(aborted)
    segment.addBatch(size, lastOffset, maxTimestamp, log.config.indexIntervalBytes)
    log.offsets.append(baseOffset, lastOffset)
  }

  /** True if an append with the current time would start a new segment. */
  isRollDue(): boolean {
    const { endOffset } = this.#log.offsets
    return this.#mustRoll(0, endOffset, endOffset, this.#log.world.clock.now())
  }

  #mustRoll(size: number, baseOffset: number, lastOffset: number, maxTimestamp: number): boolean {
    const { config } = this.#log
    const segment = this.#log.segments.active
    // A copy of a compacted log can have a gap of any size.
    if (segment.size === 0) return baseOffset - segment.nextOffset > MAX_LEADING_GAP
    if (segment.size > config.segmentBytes - size || !segment.offsetIndex!.canHold(lastOffset)) return true
    if (segment.offsetIndex!.isFull(config.segmentIndexBytes) || segment.timeIndex!.isFull(config.segmentIndexBytes)) {
      return true
    }
    const rollMs = config.cleanupCompact ? Math.min(config.segmentMs, config.maxCompactionLagMs) : config.segmentMs
    const first = segment.firstTimestamp ?? -1
    const ageMs = first >= 0 ? maxTimestamp - first : this.#log.world.clock.now() - segment.createdMs
    return ageMs > rollMs - this.#rollJitterMs
  }

  #accepted(baseOffset: number, lastOffset: number, logAppendTimeMs: number, duplicate = false): AppendResult {
    return acceptedAppend(baseOffset, lastOffset, logAppendTimeMs, this.#log.offsets.logStartOffset, duplicate)
  }

  #refused(errorCode: number, message: string | null, recordErrors?: readonly RecordError[]): AppendResult {
    return refusedAppend(errorCode, message, this.#log.offsets.logStartOffset, recordErrors)
  }

  /** Followers and coordinators are never refused. */
  #admitProducer({ producerId }: BatchSummary, { origin }: AppendOptions): ProducerRejection | null {
    const { producers, options } = this.#log
    if (origin !== 'client' || producers.has(producerId)) return null
    return options.shared?.producerBudget?.admit(producerId) ?? null
  }

  #refusedBy(problem: ProducerRejection): AppendResult {
    return this.#refused(problem.errorCode, problem.message)
  }

  #refusedAsUnavailable(): AppendResult {
    return this.#refused(
      ErrorCode.KAFKA_STORAGE_ERROR,
      `The log of ${this.#log.partitionLabel} is not currently accepting appends`,
    )
  }
}

/** A no-op retainer for a buffer that the log owns, so that the tail need not copy it. */
function noopRetainer(bytes: Buffer): Retainer {
  return { retain: noop, release: noop, retainedBytes: bytes.length }
}
