/**
 * Gathers the evidence about one log. It reads as little as is safe, and rebuilds the indexes, the epochs and the
 * producer state on the way. It discards nothing.
 */
import { batchBaseOffset, batchLeaderEpoch, batchMagic, lastOffsetOf } from '@ottla/protocol'
import { LeaderEpochs } from '../leader-epochs.ts'
import { INDEX_SUFFIX, LEADER_EPOCH_FILE, LOG_SUFFIX, TIME_INDEX_SUFFIX } from '../segment/format.ts'
import { describeEnd, isResumePointDue } from '../segment/resume-point.ts'
import { examineBadBytes, type ScanEnd, scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { Segment } from '../segment/segment.ts'
import type { OpenLogOptions } from '../types.ts'
import type { EpochRecovery } from './epoch-recovery.ts'
import type { LastBatchEvidence, LogEvidence, SealedSegmentEvidence } from './evidence.ts'
import type { FoundSegments } from './find-segments.ts'
import type { PartitionFiles } from './partition-files.ts'
import type { ProducerRecovery } from './producer-recovery.ts'
import {
  type BatchObserver,
  recoverSealedSegment,
  type ScanStart,
  type SegmentScan,
  scanSegment,
  startOf,
} from './recover-segment.ts'
import { resumeSegment, rewindToResumePoint } from './resume-segment.ts'
import { isGapIndexed, scanLastBatches } from './segment-ends.ts'

/** A log while it is being loaded. */
export interface RecoveringLog extends FoundSegments {
  readonly options: OpenLogOptions
  readonly files: PartitionFiles
  readonly epochs: EpochRecovery
  readonly producers: ProducerRecovery
  readonly isTiered: boolean
  readonly isTopicIdLost: boolean
}

export interface Inspection {
  readonly evidence: LogEvidence
  /** null unless the active segment was scanned. */
  readonly activeScan: SegmentScan | null
}

type Batches = Pick<LogEvidence, 'badBatch' | 'active'> & Pick<Inspection, 'activeScan'>

/** Leaves the file of the active segment open, also if it throws DiskError. */
export async function inspectLog(log: RecoveringLog): Promise<Inspection> {
  const { options, files, epochs, segments, isTiered, isTopicIdLost } = log
  const hasCheckpoints = options.persistLogStart != null
  const orphans = (suffix: string): number[] => files.offsetsOf(suffix).filter((base) => !files.has(base, LOG_SUFFIX))
  const firstEpochOffset = epochs.epochs.entries[0]?.startOffset ?? null
  const sealed = hasCheckpoints ? await inspectSealedSegments(log) : []
  const { activeScan, ...batches } = await readSegments(log, sealed)
  const evidence: LogEvidence = {
    kind: 'log',
    partition: `${options.topic}-${options.partition}`,
    dir: files.dir,
    recoveryPoint: options.recoveryPoint ?? null,
    highWatermark: options.highWatermark ?? 0,
    logStartOffset: epochs.logStartOffset,
    cleanedOffset: options.cleanedOffset ?? 0,
    cleanShutdown: options.cleanShutdown === true,
    isReplicated: options.isReplicated === true,
    isTiered,
    hasCheckpoints,
    isTopicIdLost,
    hasEpochFile: files.names.has(LEADER_EPOCH_FILE),
    firstEpochOffset,
    inventory: options.inventory ?? [],
    orphanedOffsetIndexes: orphans(INDEX_SUFFIX),
    orphanedTimeIndexes: orphans(TIME_INDEX_SUFFIX),
    baseOffsets: segments.map(({ baseOffset }) => baseOffset),
    sealed,
    ...batches,
  }
  return { evidence, activeScan }
}

async function inspectSealedSegments({ files, segments, epochs }: RecoveringLog): Promise<SealedSegmentEvidence[]> {
  const sealed: SealedSegmentEvidence[] = []
  for (const { baseOffset, size, nextOffset: nextBaseOffset } of segments.slice(0, -1)) {
    if (nextBaseOffset <= epochs.logStartOffset) continue
    const { fault, lastOffset } = await scanLastBatches(files, baseOffset)
    const endOffset = lastOffset + 1
    const hasGap = fault === null && endOffset < nextBaseOffset
    const isIndexed = hasGap && (await isGapIndexed(files, baseOffset, endOffset, nextBaseOffset))
    sealed.push({ baseOffset, size, nextBaseOffset, endOffset, fault, isGapIndexed: isIndexed })
  }
  return sealed
}

/**
 * A segment is scanned if it may contain unflushed bytes or if an index is unusable. Others are read only if their
 * batches are needed for the producer state or the epochs.
 */
async function readSegments(log: RecoveringLog, sealed: readonly SealedSegmentEvidence[]): Promise<Batches> {
  const { options, files, segments, damaged, epochs, producers } = log
  const active = segments.at(-1)
  if (active === undefined) return { badBatch: null, active: null, activeScan: null }
  const scanned = new Set([...damaged, ...segmentsToScan(log, sealed)])
  if (!scanned.has(active) && !(await resumeSegment(files, active, epochs, options.recoveryPoint ?? 0))) {
    scanned.add(active)
  }
  if (scanned.has(active)) active.file = await files.disk.open(active.path(files.dir, LOG_SUFFIX), 'write')
  const firstScanned = segments.find((segment) => scanned.has(segment))
  const resumed = firstScanned === active ? await loadResumePoint(log, active) : null
  if (resumed === null) await producers.load(0, firstScanned?.baseOffset ?? active.nextOffset, options)
  const storedEpochs = new LeaderEpochs(epochs.epochs.entries)
  const observe: BatchObserver = (buffer, position) => {
    epochs.observe(buffer, position)
    return producers.observe(buffer, position)
  }
  let previousEpoch = -1
  for (const segment of segments) {
    let end: ScanEnd | null = null
    if (!scanned.has(segment)) {
      const isNeeded = segment.nextOffset > producers.replayFrom || needsEpochs(log, segment)
      if (isNeeded) end = await replay(files, segment, observe)
    } else if (segment !== active) {
      end = await recoverSealedSegment(files, options, segment, previousEpoch, observe)
      previousEpoch = end.lastEpoch
    }
    if (end?.fault != null) {
      const badBatch = { baseOffset: segment.baseOffset, position: end.end, fault: end.fault }
      return { badBatch, active: null, activeScan: null }
    }
  }
  if (scanned.has(active)) {
    return await scanActiveSegment(log, resumed ?? startOf(active, previousEpoch), storedEpochs, observe)
  }
  // A clean shutdown has written all that a resume point needs.
  if (isResumePointDue(active, options.config.segmentBytes)) active.resumePoint = describeEnd(active).point
  const { baseOffset, nextOffset: endOffset, size: endPosition } = active
  return {
    badBatch: null,
    active: { baseOffset, endOffset, endPosition, lastBatch: null, tail: null },
    activeScan: null,
  }
}

function needsEpochs({ epochs, options }: RecoveringLog, segment: Pick<Segment, 'baseOffset' | 'nextOffset'>): boolean {
  return !epochs.isCheckpointReadable || (options.cleanShutdown !== true && epochs.mayLackEpochsOf(segment))
}

/** Also loads the producer state at that point. null if the whole segment must be scanned. */
async function loadResumePoint(log: RecoveringLog, active: Segment): Promise<ScanStart | null> {
  const { options, files, producers } = log
  const { baseOffset } = active
  const point = options.inventory?.find((listed) => listed.baseOffset === baseOffset)?.resumePoint
  if (point === undefined || needsEpochs(log, { baseOffset, nextOffset: point.endOffset })) return null
  const start = await rewindToResumePoint(files, active.file!, active, point)
  return start !== null && (await producers.load(point.endOffset, point.endOffset, options)) ? start : null
}

async function scanActiveSegment(
  { options, segments }: RecoveringLog,
  start: ScanStart,
  storedEpochs: LeaderEpochs,
  observe: BatchObserver,
): Promise<Batches> {
  const segment = segments.at(-1)!
  const { baseOffset, size, file } = segment
  const last = new LastBatch(storedEpochs, start.rebuilt.nextOffset)
  const activeScan = await scanSegment(file!, options, segment, start, (buffer, position) => {
    last.observe(buffer, position)
    return observe(buffer, position)
  })
  const { end: position, fault } = activeScan.end
  const endOffset = activeScan.rebuilt.nextOffset
  const tail = fault && (await examineBadBytes(file!, { fault, position, size, endOffset }))
  const active = { baseOffset, endOffset, endPosition: position, lastBatch: last.evidence, tail }
  return { badBatch: null, active, activeScan }
}

function segmentsToScan(
  { options, files, segments }: RecoveringLog,
  sealed: readonly SealedSegmentEvidence[],
): Segment[] {
  const { cleanShutdown = false, recoveryPoint = 0, verifiesAllSegments = false } = options
  // A scan would rebuild the indexes, and the next startup must find the gap again.
  const withIndexedGap = new Set(sealed.filter((segment) => segment.isGapIndexed).map(({ baseOffset }) => baseOffset))
  return segments.filter(({ baseOffset, nextOffset, sealed: isSealed }) => {
    const isIndexed = files.has(baseOffset, INDEX_SUFFIX) && files.has(baseOffset, TIME_INDEX_SUFFIX)
    const isFlushed = cleanShutdown || withIndexedGap.has(baseOffset) || (isSealed && nextOffset <= recoveryPoint)
    return !isIndexed || !isFlushed || verifiesAllSegments
  })
}

async function replay(files: PartitionFiles, segment: Segment, observe: BatchObserver): Promise<ScanEnd> {
  const file = await files.disk.open(segment.path(files.dir, LOG_SUFFIX), 'read')
  try {
    return await scanBatches(file, scanOptionsFrom(segment, 0), observe)
  } finally {
    await file.close()
  }
}

class LastBatch {
  readonly #checkpoint: LeaderEpochs
  #baseOffset = -1
  #epoch = -1
  #expectedOffset = -1
  #endOffset: number

  /** `checkpoint` has the epochs as they were stored. The first batch is expected at `startOffset`. */
  constructor(checkpoint: LeaderEpochs, startOffset: number) {
    this.#checkpoint = checkpoint
    this.#endOffset = startOffset
  }

  observe(buffer: Buffer, position: number): void {
    const isMagicV2 = batchMagic(buffer, position) === 2
    this.#baseOffset = isMagicV2 ? batchBaseOffset(buffer, position) : -1
    this.#epoch = isMagicV2 ? batchLeaderEpoch(buffer, position) : -1
    this.#expectedOffset = this.#endOffset
    this.#endOffset = lastOffsetOf(buffer, position) + 1
  }

  get evidence(): LastBatchEvidence | null {
    const baseOffset = this.#baseOffset
    if (baseOffset < 0) return null
    const checkpointedEpoch = this.#checkpoint.epochForOffset(baseOffset)
    return { baseOffset, expectedOffset: this.#expectedOffset, epoch: this.#epoch, checkpointedEpoch }
  }
}
