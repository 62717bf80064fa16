/**
 * Truncates a log. The order is: the checkpoints; then memory, so that no reader sees removed records; then the files,
 * newest first; then the producer state.
 */
import { batchBaseOffset } from '@ottla/protocol'
import type { LogCore } from '../log-core.ts'
import { encodeProducerSnapshot } from '../producer/producer-snapshot.ts'
import { ProducerState } from '../producer/producer-state.ts'
import type { RemoteHistory } from '../remote/remote-log.ts'
import { LOG_SUFFIX, TXN_INDEX_SUFFIX } from '../segment/format.ts'
import { Segment } from '../segment/segment.ts'
import { readSnapshot, removeSnapshotsAbove, writeSnapshot } from '../segment/segment-files.ts'

export class LogTruncator {
  readonly #log: LogCore
  readonly #failDirectory: (error: Error) => void

  constructor(log: LogCore, failDirectory: (error: Error) => void) {
    this.#log = log
    this.#failDirectory = failDirectory
  }

  /**
   * Removes all records at and above `from`. If `from` is in the middle of a batch, the whole batch is removed, as in
   * Kafka.
   */
  async truncateTo(from: number): Promise<void> {
    const log = this.#log
    // Unwritten records are not in the write-ahead log, so a full disk can drop them without writing anything.
    if (from < log.writtenOffset) await log.journaled?.detach()
    log.truncating = true
    log.fileChanges++
    let at = log.segmentOf(from)
    // The last segment may have no file yet. Then the segment before it gets the next records.
    if (at > 0 && log.segments[at]!.file === null && !log.segments[at]!.finished) at--
    const segment = log.segments[at]!
    const { position, offset } = await this.#truncationPointOf(segment, from)
    // The batch began below the start of the log, so no record is left. A tiered log must get its history again.
    if (offset < log.localStartOffset) return await this.startAt(log.logStartOffset)
    await this.#lowerCheckpoints(offset)
    const dropped = log.segments.splice(at + 1)
    if (segment.offsetIndex === null) {
      const indexes = await log.reader.indexes(segment)
      segment.offsetIndex = indexes.offsets
      segment.timeIndex = indexes.times
    }
    await log.reader.forget(segment)
    segment.truncate(position, offset)
    log.active = segment
    log.tail.truncateTo(offset)
    log.highWatermark = Math.min(log.highWatermark, offset)
    log.setEnd(offset)
    log.epochs.truncateFromEnd(offset)
    await this.#truncateFiles(segment, position, dropped).catch(this.#failHalfway)
    await this.#reloadProducers()
    await log.reader.firstTimestamp(segment)
    await log.reader.maxTimestamp(segment)
    this.#finishTruncation()
    if (log.state === 'online' && log.epochs.dirty) await log.writeEpochs()
    log.notify()
  }

  /** See `PartitionLog.truncateFullyAndStartAt`. */
  async startAt(offset: number, history?: RemoteHistory): Promise<void> {
    const log = this.#log
    log.truncating = true
    log.fileChanges++
    await this.#lowerCheckpoints(Math.min(offset, log.segments[0]!.baseOffset), 0)
    await this.#replaceSegments(offset, history).catch(this.#failHalfway)
    this.#finishTruncation()
    await log.writeEpochs()
    log.notify()
  }

  async #replaceSegments(offset: number, history: RemoteHistory | undefined): Promise<void> {
    const log = this.#log
    const old = log.segments
    // Recovery would report the log as damaged if it found a producer snapshot beyond its end.
    log.lastSnapshotOffset = await removeSnapshotsAbove(log.disk, log.dir, -1)
    await log.disk.syncDir(log.dir)
    log.tail.clear()
    log.epochs.clear()
    // Old epochs before the new segment would mean that segments were lost.
    await log.removeEpochs()
    // Remove the newest file first, so that a crash leaves no gap.
    for (const segment of old.toReversed()) await log.removeFiles(segment)
    // Flush the removals first. Otherwise a power cut could leave old segments beside the new one.
    await log.disk.syncDir(log.dir)
    const segment = new Segment(offset, log.world.clock.now())
    const logStartOffset = history?.logStartOffset ?? offset
    if (log.isTiered) await this.#persistHistory(offset, history ?? { logStartOffset, epochs: [], producers: [] })
    log.segments = [segment]
    log.active = segment
    await log.createFiles(segment)
    log.setEnd(offset)
    log.logStartOffset = logStartOffset
    log.firstOffsetOnDisk = offset
    log.highWatermark = offset
    log.producers.load(history?.producers ?? [], log.world.clock.now(), log.config.producerIdExpirationMs)
  }

  /** Even after ENOSPC, the files no longer match the memory, and a failed flush may have dropped records. */
  readonly #failHalfway = (error: Error): never => {
    this.#failDirectory(error)
    throw error
  }

  /** Finishing a truncation counts as a change too, because a move may have copied removed records since it began. */
  #finishTruncation(): void {
    this.#log.truncating = false
    this.#log.fileChanges++
  }

  /** All this is flushed before the segment exists. So no crash leaves a log without its history. */
  async #persistHistory(offset: number, { logStartOffset, epochs, producers }: RemoteHistory): Promise<void> {
    const log = this.#log
    log.logStartOffset = logStartOffset
    await log.options.persistLogStart?.(log)
    if (epochs.length === 0) return
    await writeSnapshot(log.disk, log.dir, offset, encodeProducerSnapshot(producers))
    log.lastSnapshotOffset = offset
    for (const { epoch, startOffset } of epochs) if (startOffset < offset) log.epochs.assign(epoch, startOffset)
    log.epochs.truncateFromStart(logStartOffset)
    await log.writeEpochs()
  }

  /** Checkpoints need disk space, so they come first: if there is none, the truncation fails with the log unchanged. */
  async #lowerCheckpoints(offset: number, maxCleanedOffset = offset): Promise<void> {
    const log = this.#log
    const { recoveryPoint, cleanedOffset } = log
    try {
      log.recoveryPoint = Math.min(recoveryPoint, offset)
      if (offset < recoveryPoint) await log.options.persistRecoveryPoint?.()
      await this.#lowerCleanedOffset(maxCleanedOffset)
      // An offline directory writes no checkpoints, so the next startup would report the removed records as lost.
      if (log.state === 'failed') throw log.problem!
    } catch (error) {
      log.recoveryPoint = recoveryPoint
      log.cleanedOffset = cleanedOffset
      log.truncating = false
      throw error
    }
  }

  /** New records will get the offsets of the removed ones. They must count as not compacted. */
  async #lowerCleanedOffset(offset: number): Promise<void> {
    const log = this.#log
    if (log.cleanedOffset === null || log.cleanedOffset <= offset) return
    log.cleanedOffset = offset
    await log.options.persistCleanedOffset?.()
  }

  async #truncateFiles(segment: Segment, position: number, dropped: Segment[]): Promise<void> {
    const log = this.#log
    const { disk, dir } = log
    // Remove the newest file first, so that a crash leaves no gap.
    for (const droppedSegment of dropped.reverse()) await log.removeFiles(droppedSegment)
    if (dropped.length > 0) await disk.syncDir(dir)
    if (segment.file === null) segment.file = await disk.open(segment.path(dir, LOG_SUFFIX), 'create')
    await segment.file.truncate(position - segment.deferredBytes)
    await segment.file.sync()
    segment.writtenSize = position
    // The transaction index is written again when the segment is sealed or closed.
    await disk.remove(segment.path(dir, TXN_INDEX_SUFFIX))
    log.lastSnapshotOffset = await removeSnapshotsAbove(disk, dir, segment.nextOffset)
    await disk.syncDir(dir)
  }

  /** Where the segment ends without the batch that contains `offset`, and without all later batches. */
  async #truncationPointOf(
    segment: Segment,
    offset: number,
  ): Promise<{ readonly position: number; readonly offset: number }> {
    const { tail, writtenOffset, reader } = this.#log
    if (offset >= segment.nextOffset) return { position: segment.size, offset }
    if (offset === writtenOffset) return { position: segment.writtenSize, offset }
    const chunk = tail.chunkOf(offset)
    if (chunk >= 0 && tail.chunks[chunk]!.segment === segment) {
      const tailChunk = tail.chunks[chunk]!
      const at = tailChunk.find(offset)
      return { position: tailChunk.position + at, offset: Math.min(offset, batchBaseOffset(tailChunk.bytes, at)) }
    }
    return await reader.truncationPointOf(segment, offset)
  }

  /**
   * Rebuilds the producer state from the newest snapshot and the batches after it. The old state stays until the new
   * one is complete. Otherwise the last stable offset would jump meanwhile, and a consumer with `read_committed` could
   * get the records of an open transaction.
   */
  async #reloadProducers(): Promise<void> {
    const log = this.#log
    let from = log.segments[0]!.baseOffset
    const producers = new ProducerState()
    const entries = await readSnapshot(log.disk, log.dir, log.lastSnapshotOffset)
    if (entries !== null) {
      producers.load(entries, log.world.clock.now(), log.config.producerIdExpirationMs)
      from = log.lastSnapshotOffset
    }
    for (const segment of log.segments) {
      if (segment.nextOffset > from) await log.reader.replay(segment, from, producers)
    }
    producers.onHighWatermark(log.highWatermark)
    log.producers = producers
  }
}
