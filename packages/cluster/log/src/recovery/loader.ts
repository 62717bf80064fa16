/** Loads and recovers a partition directory. Every step is idempotent, so a crash may interrupt it at any point. */
import type { Uuid } from '@ottla/base'
import { formatPartitionMetadata } from '../directory/partition-metadata.ts'
import { LeaderEpochs } from '../leader-epochs.ts'
import { ProducerState } from '../producer/producer-state.ts'
import {
  CORRUPT_SUFFIX,
  INDEX_SUFFIX,
  LOG_SUFFIX,
  PARTITION_METADATA_FILE,
  segmentFileName,
  TIME_INDEX_SUFFIX,
} from '../segment/format.ts'
import { scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import { Segment } from '../segment/segment.ts'
import type { OpenLogOptions } from '../types.ts'
import { EpochRecovery } from './epoch-recovery.ts'
import { type FoundSegments, findSegments } from './find-segments.ts'
import {
  type Anomaly,
  findGaps,
  findUnconfirmedStart,
  restoreListedSegments,
  restoreStart,
  setAsideMergedSegments,
} from './gaps.ts'
import { finishSwaps, removeLeftovers, removeOrphanedIndexes } from './interrupted-operations.ts'
import { LastBatch } from './last-batch.ts'
import { CorruptLogError, PartitionFiles } from './partition-files.ts'
import { ProducerRecovery } from './producer-recovery.ts'
import { recoverSegment } from './recover-segment.ts'
import { resumeSegment } from './resume-segment.ts'
import { readTopicId } from './topic-id.ts'

export interface LoadedLog {
  /** At least one. The last one is active and open for writing. */
  readonly segments: Segment[]
  readonly producers: ProducerState
  readonly epochs: LeaderEpochs
  readonly topicId: Uuid | null
  readonly logStartOffset: number
  readonly endOffset: number
  /** All records below this offset are flushed. */
  readonly recoveryPoint: number
  /** The newest producer snapshot on disk. -1 if there is none. */
  readonly lastSnapshotOffset: number
  readonly anomalies: readonly Anomaly[]
}

/** Throws CorruptLogError and DiskError. */
export async function loadLog(options: OpenLogOptions): Promise<LoadedLog> {
  const { disk, logger } = options.world
  const { logStartOffset: checkpointed = 0, recoveryPoint = 0 } = options
  const files = await PartitionFiles.in(disk, options.dir)
  refuseIfSetAside(files)
  await finishSwaps(files)
  await removeLeftovers(files)
  await setAsideMergedSegments(files, options)
  if (recoveryPoint > 0 && files.offsetsOf(LOG_SUFFIX).length === 0) {
    throw new CorruptLogError(`${files.dir} has no segments, but was flushed up to offset ${recoveryPoint}`)
  }
  const epochs = await EpochRecovery.load(files, checkpointed)
  const { logStartOffset } = epochs
  if (logStartOffset === checkpointed) return await loadFiles(options, files, epochs)
  const message = 'the leader epochs do not confirm the checkpointed log start offset, so the earlier records are kept'
  logger.log('info', message, { dir: files.dir, checkpointed, logStartOffset })
  return await loadFiles({ ...options, logStartOffset }, files, epochs)
}

async function loadFiles(options: OpenLogOptions, files: PartitionFiles, epochs: EpochRecovery): Promise<LoadedLog> {
  const { disk, clock, logger } = options.world
  const topicId = await loadTopicId(files, options)
  // The metadata log has no checkpoints. Raft compares it with its snapshots.
  const hasCheckpoints = options.persistLogStart != null
  const isTiered = options.isTiered ?? options.config.remoteStorage
  const restored = hasCheckpoints ? await restoreSegments(options, files, epochs, isTiered) : []
  const found = await findSegments(files, clock.now(), options.inventory)
  const gaps = hasCheckpoints ? await findGaps(files, found.segments, options) : []
  const witnesses = gaps.flatMap(({ witness }) => witness ?? [])
  // Indexes are created after their segment and removed before it. So the last segment was lost.
  const lostBase = files.offsetsOf(INDEX_SUFFIX).find((base) => base > (found.segments.at(-1)?.baseOffset ?? -1))
  if (lostBase !== undefined) {
    const reason = `${files.path(segmentFileName(lostBase, LOG_SUFFIX))} is missing`
    await options.beforePossibleLoss?.({ from: lostBase, to: null, reason })
  }
  if (witnesses.length === 0) await removeOrphanedIndexes(files)
  const producers = new ProducerRecovery(files)
  const lastBatchAnomaly = await readSegments(options, files, found, witnesses, epochs, producers)
  const anomalies = [...restored, ...gaps, lastBatchAnomaly].filter((anomaly) => anomaly !== null)
  if (await epochs.repair(files, found.segments, isTiered)) {
    logger.log('warn', 'leader-epoch-checkpoint is inconsistent; rebuilding it from the log', { dir: files.dir })
  }

  const segments = await startAtCheckpoint(options, files, found.segments)
  const isNew = segments !== found.segments
  if (isNew) {
    producers.producers.clear()
    epochs.epochs.clear()
  }
  const active = segments.at(-1)!
  const endOffset = active.nextOffset
  const logStartOffset = recoverLogStartOffset(options, segments, epochs, isTiered)
  const lastSnapshotOffset = await producers.finish(endOffset)
  await epochs.finish(files, logStartOffset, endOffset)
  await files.syncDirectory()
  if (isNew) await files.emptyIndexes(active.baseOffset)
  active.file ??= await disk.open(active.path(files.dir, LOG_SUFFIX), 'write')
  return {
    segments,
    producers: producers.producers,
    epochs: epochs.epochs,
    topicId,
    logStartOffset,
    endOffset,
    recoveryPoint: endOffset,
    lastSnapshotOffset,
    anomalies,
  }
}

async function restoreSegments(
  options: OpenLogOptions,
  files: PartitionFiles,
  { epochs, logStartOffset }: EpochRecovery,
  isTiered: boolean,
): Promise<Anomaly[]> {
  const listed = await restoreListedSegments(files, options, epochs)
  if (isTiered) return listed
  const start = (await restoreStart(files, epochs, logStartOffset)) ?? findUnconfirmedStart(files, options)
  return start === null ? listed : [...listed, start]
}

function recoverLogStartOffset(
  options: OpenLogOptions,
  segments: readonly Segment[],
  epochs: EpochRecovery,
  isTiered: boolean,
): number {
  const first = segments[0]!.baseOffset
  // A tiered log checkpoints its start offset before it removes a segment. Until then, its first epoch gives the start.
  return isTiered
    ? (options.logStartOffset ?? Math.min(first, epochs.epochs.entries[0]?.startOffset ?? first))
    : Math.max(options.logStartOffset ?? 0, first)
}

function refuseIfSetAside(files: PartitionFiles): void {
  const corrupt = [...files.names].find((name) => name.endsWith(CORRUPT_SUFFIX))
  if (corrupt !== undefined) throw new CorruptLogError(`${files.path(corrupt)} is damaged`)
}

async function loadTopicId(files: PartitionFiles, options: OpenLogOptions): Promise<Uuid | null> {
  const { topicId: expected = null, currentTopicId = null } = options
  const storedId = await readTopicId(files, currentTopicId)
  if (storedId !== null) return storedId
  if (expected === null && files.names.has(PARTITION_METADATA_FILE)) {
    throw new CorruptLogError(`${files.path(PARTITION_METADATA_FILE)} is damaged`)
  }
  if (expected !== null) await files.add(PARTITION_METADATA_FILE, Buffer.from(formatPartitionMetadata(expected)))
  return expected
}

/**
 * Reads as little as is safe. A segment is scanned if it may contain unflushed bytes or if an index is missing. Others
 * are read only if their batches are needed for the producer state or the epochs. Afterwards the active segment is
 * ready for appends. Resolves to any anomaly in the last batch.
 */
async function readSegments(
  options: OpenLogOptions,
  files: PartitionFiles,
  { segments, damaged }: FoundSegments,
  witnesses: readonly Segment[],
  epochs: EpochRecovery,
  producers: ProducerRecovery,
): Promise<Anomaly | null> {
  const { recoveryPoint = 0 } = options
  const active = segments.at(-1)
  if (active === undefined) return null
  const last = new LastBatch(epochs.epochs)
  const scanned = new Set([...damaged, ...segmentsToRecover(options, files, segments, witnesses)])
  if (!scanned.has(active) && !(await resumeSegment(files, active, epochs, recoveryPoint))) scanned.add(active)
  await producers.load(segments.find((segment) => scanned.has(segment))?.baseOffset ?? active.nextOffset, options)

  const observe = (buffer: Buffer, position: number): ReturnType<typeof producers.observe> => {
    epochs.observe(buffer, position)
    last.observe(buffer, position)
    return producers.observe(buffer, position)
  }
  const needsEpochs = (segment: Segment): boolean =>
    !epochs.isCheckpointReadable || (options.cleanShutdown !== true && epochs.mayLackEpochsOf(segment))
  let previousEpoch = -1
  for (const segment of segments) {
    if (scanned.has(segment)) {
      previousEpoch = await recoverSegment({
        options,
        files,
        segment,
        isActive: segment === active,
        previousEpoch,
        observe,
      })
    } else if (segment.nextOffset > producers.replayFrom || needsEpochs(segment)) {
      await replaySegment(files, segment, observe)
    }
  }
  try {
    return await checkEnd(options, files, active, scanned.has(active) ? last : null)
  } catch (error) {
    await active.file?.close()
    throw error
  }
}

/** Compares the end of the log with the checkpoints. `last` is null if the active segment was not scanned. */
async function checkEnd(
  options: OpenLogOptions,
  files: PartitionFiles,
  active: Segment,
  last: LastBatch | null,
): Promise<Anomaly | null> {
  const { recoveryPoint = 0, highWatermark = 0 } = options
  const ends = `${files.dir} ends at offset ${active.nextOffset}`
  if (recoveryPoint > active.nextOffset) {
    throw new CorruptLogError(`${ends}, but was flushed up to offset ${recoveryPoint}: records are missing`)
  }
  if (last?.hasInflatedOffset(active, recoveryPoint) === true) {
    await active.file?.close()
    await files.setAside(active.baseOffset, active.size, 'offset')
  }
  // Without a flush before each acknowledgement, an ordinary power cut can cause this. So the log stays usable.
  if (highWatermark > active.nextOffset) {
    const reason = `${ends}, but its high watermark was ${highWatermark}`
    await options.beforePossibleLoss?.({ from: active.nextOffset, to: highWatermark, reason })
  }
  return last?.findAnomaly(active, highWatermark) ?? null
}

/** The segments that lack an index or may contain unflushed bytes. */
function* segmentsToRecover(
  options: OpenLogOptions,
  files: PartitionFiles,
  segments: readonly Segment[],
  witnesses: readonly Segment[],
): Generator<Segment> {
  const { cleanShutdown: isClean = false, recoveryPoint = 0 } = options
  const active = segments.at(-1)
  for (const segment of segments) {
    const isIndexed = files.has(segment.baseOffset, INDEX_SUFFIX) && files.has(segment.baseOffset, TIME_INDEX_SUFFIX)
    const isFlushed =
      isClean || witnesses.includes(segment) || (segment !== active && segment.nextOffset <= recoveryPoint)
    if (!isIndexed || !isFlushed || options.verifiesAllSegments === true) yield segment
  }
}

async function replaySegment(
  files: PartitionFiles,
  segment: Segment,
  observe: (buffer: Buffer, position: number) => unknown,
): Promise<void> {
  const file = await files.disk.open(segment.path(files.dir, LOG_SUFFIX), 'read')
  try {
    const end = await scanBatches(file, scanOptionsFrom(segment, 0), observe)
    if (end.fault !== null) await files.setAside(segment.baseOffset, end.end, end.fault)
  } finally {
    await file.close()
  }
}

/**
 * Returns the same segments. If there are none, or all records are below the log start, it creates an empty segment at
 * the log start.
 */
async function startAtCheckpoint(
  { logStartOffset = 0, cleanShutdown, world }: OpenLogOptions,
  files: PartitionFiles,
  segments: Segment[],
): Promise<Segment[]> {
  const endOffset = segments.at(-1)?.nextOffset ?? -1
  if (endOffset >= logStartOffset) return segments
  if (segments.length > 0 && cleanShutdown === true) {
    throw new CorruptLogError(
      `${files.dir} ends at offset ${endOffset} after a clean stop, but log-start-offset-checkpoint records a start offset of ${logStartOffset}`,
    )
  }
  const segment = new Segment(logStartOffset, world.clock.now())
  await files.addEmpty(segmentFileName(logStartOffset, LOG_SUFFIX))
  // A crash may have lost unflushed records after the log start. Another one must not leave the log without a segment.
  if (segments.length > 0) await files.syncDirectory()
  for (const old of segments) {
    await old.file?.close()
    await files.removeSegment(old.baseOffset)
  }
  return [segment]
}

/** An empty log without a file, used in place of a log that cannot be opened. */
export function emptyLog(offset: number, topicId: Uuid | null): LoadedLog {
  return {
    segments: [new Segment(offset, 0)],
    producers: new ProducerState(),
    epochs: new LeaderEpochs([]),
    topicId,
    logStartOffset: offset,
    endOffset: offset,
    recoveryPoint: offset,
    lastSnapshotOffset: -1,
    anomalies: [],
  }
}
