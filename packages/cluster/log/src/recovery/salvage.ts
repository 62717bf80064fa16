/**
 * Returns a damaged log to service with every batch that is intact. Empty batches, like those that compaction leaves,
 * take the place of the lost ones. So the remaining records keep their offsets, and no lost offset is used again.
 */
import { type DiskFile, type Uuid } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import {
  BATCH_HEADER_SIZE,
  ControlRecordType,
  endTxnMarkerBatch,
  type LostOffsets,
  NO_TIMESTAMP,
  setBaseOffset,
  setLeaderEpoch,
  writeBatchHeader,
} from '@ottla/protocol'
import { formatPartitionMetadata } from '../directory/partition-metadata.ts'
import type { LeaderEpochs } from '../leader-epochs.ts'
import {
  CLEANED_SUFFIX,
  CORRUPT_SUFFIX,
  DAMAGED_SUFFIX,
  INDEX_SUFFIX,
  LEADER_EPOCH_FILE,
  LOG_SUFFIX,
  MAX_RELATIVE_OFFSET,
  PARTITION_METADATA_FILE,
  segmentFileName,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX,
} from '../segment/format.ts'
import { copyBytes } from '../segment/segment-files.ts'
import { decodeAborted } from '../segment/transaction-index.ts'
import type { AbortedTransaction, LogWorld } from '../types.ts'
import { EpochRecovery } from './epoch-recovery.ts'
import { findIntactRuns, type IntactRun } from './intact-runs.ts'
import { removeOrphanedIndexes } from './interrupted-operations.ts'
import { PartitionFiles } from './partition-files.ts'
import { isGapIndexed } from './segment-ends.ts'
import { readTopicId } from './topic-id.ts'

const QUARANTINED_SUFFIX = LOG_SUFFIX + CORRUPT_SUFFIX

/** What the checkpoints and the topic's config say about a log. */
export interface ExpectedLog {
  readonly logStartOffset: number
  /** The log is known to have reached this offset. */
  readonly endOffset: number
  /** Compaction may have left gaps in the segments below this offset. */
  readonly cleanedOffset: number
  /** The ends of the gaps that are known not to result from compaction. */
  readonly gapEnds?: readonly number[]
}

export interface SalvagePlan extends ExpectedLog {
  /** The base offsets of the segments to rewrite. */
  readonly segments: readonly number[]
}

export interface DamageAssessment {
  /** `segments` is empty if the log is intact. */
  readonly plan: SalvagePlan
  readonly ranges: readonly LostOffsets[]
  /** The end of the log after the salvage. */
  readonly endOffset: number
}

/** The end of the records in the object store, or null if the log is not tiered. May throw while it is unknown. */
export type RemoteEndOffset = () => number | null

interface Gap {
  readonly from: number
  readonly to: number
}

interface InspectedSegment {
  readonly name: string
  readonly runs: readonly IntactRun[]
  /** The offsets that are lost before each run, and finally after the last one. A gap may be empty. */
  readonly gaps: readonly Gap[]
  readonly isDamaged: boolean
}

/**
 * Finds the lost offsets, without changing anything. With the scope `end`, it reads only the last segment and those in
 * quarantine. Throws DiskError.
 */
export async function assessDamage(
  { disk }: Pick<LogWorld, 'disk'>,
  dir: string,
  expected: ExpectedLog,
  {
    scope = 'all',
    remoteEndOffset,
  }: { readonly scope?: 'all' | 'end'; readonly remoteEndOffset?: RemoteEndOffset } = {},
): Promise<DamageAssessment> {
  const files = await PartitionFiles.in(disk, dir)
  const bases = baseOffsets(files)
  const segments: number[] = []
  const gaps: Gap[] = []
  if (bases.length === 0 && expected.endOffset > 0) {
    segments.push(expected.endOffset)
    gaps.push({ from: remoteEndOffset?.() ?? 0, to: expected.endOffset })
  }
  for (const [index, base] of bases.entries()) {
    if (scope === 'end' && base !== bases.at(-1) && !files.has(base, QUARANTINED_SUFFIX)) continue
    const segment = await inspect(files, expected, base, bases[index + 1])
    if (segment.isDamaged) segments.push(base)
    pushAll(gaps, segment.gaps)
  }
  const ranges = gaps
    .map(({ from, to }) => ({ from: Math.max(from, expected.logStartOffset), to }))
    .filter(({ from, to }) => from < to)
  return { plan: { ...expected, segments }, ranges, endOffset: gaps.at(-1)?.to ?? 0 }
}

/** After a crash, the checkpoints trail the log, so further records may have followed its known end. */
export function lostRanges({ ranges, endOffset }: DamageAssessment, hasCrashed: boolean): readonly LostOffsets[] {
  return hasCrashed ? [...ranges, { from: endOffset, to: null }] : ranges
}

/**
 * Rewrites the damaged segments of a closed log, and keeps their originals as `.damaged` files. It can be repeated
 * after an interruption. Throws DiskError.
 */
export async function salvageLog(
  world: LogWorld,
  dir: string,
  plan: SalvagePlan,
  topic: { readonly id: Uuid; readonly remoteEndOffset: RemoteEndOffset },
): Promise<void> {
  const files = await PartitionFiles.in(world.disk, dir)
  const { epochs } = await EpochRecovery.load(files, plan.logStartOffset)
  const damaged = [...plan.segments]
  if (baseOffsets(files).length === 0) damaged.push(await startOver(files, plan, topic.remoteEndOffset))
  const bases = baseOffsets(files)
  for (const [index, base] of bases.entries()) {
    if (!damaged.includes(base)) continue
    const segment = await inspect(files, plan, base, bases[index + 1])
    if (!segment.isDamaged) continue
    await writeReplacement(files, base, segment, epochs)
    await swapIn(files, base, segment.name, Math.round(world.clock.now()))
  }
  await removeOrphanedIndexes(files)
  if ((await readTopicId(files, topic.id)) === null) {
    await files.add(PARTITION_METADATA_FILE, Buffer.from(formatPartitionMetadata(topic.id)))
  }
  await files.syncDirectory()
}

/** Gives a log that has lost all its segments a new one, after any remote records. Resolves to its base offset. */
async function startOver(files: PartitionFiles, plan: SalvagePlan, remoteEndOffset: RemoteEndOffset): Promise<number> {
  const remoteEnd = remoteEndOffset()
  // Epochs before the first segment would be reported as lost segments again.
  if (remoteEnd === null) await files.remove(LEADER_EPOCH_FILE)
  await files.syncDirectory()
  const baseOffset = remoteEnd === null ? plan.endOffset : Math.max(plan.logStartOffset, remoteEnd)
  await files.addEmpty(segmentFileName(baseOffset, LOG_SUFFIX))
  return baseOffset
}

/** Includes the segments that recovery has quarantined. */
export function baseOffsets(files: PartitionFiles): number[] {
  return [...new Set([...files.offsetsOf(LOG_SUFFIX), ...files.offsetsOf(QUARANTINED_SUFFIX)])].sort((a, b) => a - b)
}

/** If a quarantined file exists too, the segment was salvaged before a crash, or restored by an operator. */
export function segmentNameOf(files: PartitionFiles, baseOffset: number): string {
  return segmentFileName(baseOffset, files.has(baseOffset, LOG_SUFFIX) ? LOG_SUFFIX : QUARANTINED_SUFFIX)
}

async function inspect(
  files: PartitionFiles,
  expected: ExpectedLog,
  baseOffset: number,
  nextBaseOffset: number | undefined,
): Promise<InspectedSegment> {
  const isQuarantined = files.has(baseOffset, QUARANTINED_SUFFIX)
  const name = segmentNameOf(files, baseOffset)
  const file = await files.disk.open(files.path(name), 'read')
  const size = file.openedSize
  const isCompacted = baseOffset < expected.cleanedOffset && !expected.gapEnds?.some((end) => end === nextBaseOffset)
  const maxEndOffset = nextBaseOffset ?? (isQuarantined ? expected.endOffset : Infinity)
  let runs: IntactRun[]
  try {
    runs = await findIntactRuns(file, { baseOffset, maxEndOffset, size })
  } finally {
    await file.close()
  }

  const gaps = gapsBefore(runs, baseOffset)
  const { nextOffset: from, endPosition } = runs.at(-1) ?? { nextOffset: baseOffset, endPosition: 0 }
  const to = Math.max(from, nextBaseOffset ?? expected.endOffset)
  const isSealed = nextBaseOffset !== undefined
  const mayBeCompaction = isSealed && isCompacted && endPosition === size && size > 0
  const isEndLost = from < to && (!mayBeCompaction || (await isGapIndexed(files, baseOffset, from, to)))
  gaps.push({ from, to: isEndLost ? to : from })
  // Bad bytes beyond the known end of the log are a torn write, or a write in progress.
  const hasBadBytes = runs.some(({ position }) => position > 0) || (isSealed && endPosition < size)
  return { name, runs, gaps, isDamaged: isQuarantined || isEndLost || hasBadBytes }
}

function gapsBefore(runs: readonly IntactRun[], baseOffset: number): Gap[] {
  return runs.map((run, index) => ({
    from: run.position === 0 ? run.baseOffset : (runs[index - 1]?.nextOffset ?? baseOffset),
    to: run.baseOffset,
  }))
}

/** Recovery deletes a `.cleaned` file, so a failure up to here leaves the log unchanged. */
async function writeReplacement(
  files: PartitionFiles,
  baseOffset: number,
  segment: InspectedSegment,
  epochs: LeaderEpochs,
): Promise<void> {
  const { name, runs, gaps } = segment
  const path = files.path(segmentFileName(baseOffset, LOG_SUFFIX + CLEANED_SUFFIX))
  const transactionIndex = await files.read(segmentFileName(baseOffset, TXN_INDEX_SUFFIX))
  const history = { epochs, aborted: decodeAborted(transactionIndex ?? Buffer.alloc(0)) ?? [] }
  const source = await files.disk.open(files.path(name), 'read')
  let target: DiskFile | undefined
  try {
    target = await files.disk.open(path, 'replace')
    let size = 0
    for (const [index, { from, to }] of gaps.entries()) {
      const run = runs[index]
      const gap = { from, to: Math.min(to, baseOffset + MAX_RELATIVE_OFFSET) }
      const fillers = placeholderBatches(gap, history, runs[index - 1]?.lastEpoch ?? 0, run?.firstEpoch ?? Infinity)
      await target.write(fillers, size)
      size += fillers.reduce((sum, { length }) => sum + length, 0)
      if (run === undefined) break
      await copyBytes(source, run.position, run.endPosition - run.position, target, size)
      size += run.endPosition - run.position
    }
    await target.sync()
  } catch (error) {
    await files.disk.remove(path)
    throw error
  } finally {
    await target?.close()
    await source.close()
  }
}

/** The quarantined original keeps the log offline until its replacement is durable. Recovery rebuilds the indexes. */
async function swapIn(files: PartitionFiles, baseOffset: number, source: string, nowMs: number): Promise<void> {
  const name = segmentFileName(baseOffset, LOG_SUFFIX)
  if (!files.has(baseOffset, QUARANTINED_SUFFIX)) await files.rename(source, name + CORRUPT_SUFFIX)
  await files.syncDirectory()
  for (const suffix of [INDEX_SUFFIX, TIME_INDEX_SUFFIX]) {
    await files.remove(segmentFileName(baseOffset, suffix))
  }
  await files.rename(name + CLEANED_SUFFIX, name)
  await files.syncDirectory()
  await files.rename(name + CORRUPT_SUFFIX, `${name}.${nowMs}${DAMAGED_SUFFIX}`)
}

/**
 * Each batch covers a single offset, because a follower whose log ends inside a batch could never append it. One marks
 * the start of each leader epoch, so that no reader sees a divergence (KIP-320). Two mark the end, because recovery
 * distrusts a last batch that follows a gap. Lost abort markers are written again, or the aborted records would become
 * part of their producer's next transaction.
 */
function placeholderBatches(
  { from, to }: Gap,
  { epochs, aborted }: { readonly epochs: LeaderEpochs; readonly aborted: readonly AbortedTransaction[] },
  minEpoch: number,
  maxEpoch: number,
): Buffer[] {
  const abortingProducers = new Map(aborted.map(({ lastOffset, producerId }) => [lastOffset, producerId]))
  const marked = [
    from,
    ...epochs.entries.map(({ startOffset }) => startOffset),
    ...abortingProducers.keys(),
    to - 2,
    to - 1,
  ]
  const offsets = [...new Set(marked)].filter((offset) => offset >= from && offset < to).sort((a, b) => a - b)
  return offsets.map((offset) => {
    const producerId = abortingProducers.get(offset)
    const batch =
      producerId === undefined
        ? emptyBatch()
        : endTxnMarkerBatch(ControlRecordType.ABORT, producerId, 0, 0, NO_TIMESTAMP)
    setBaseOffset(batch, 0, offset)
    setLeaderEpoch(batch, 0, Math.min(Math.max(epochs.epochForOffset(offset), minEpoch), maxEpoch))
    return batch
  })
}

function emptyBatch(): Buffer {
  const batch = Buffer.alloc(BATCH_HEADER_SIZE)
  writeBatchHeader(batch, 0, batch.length, {
    baseOffset: 0,
    leaderEpoch: 0,
    attributes: 0,
    lastOffsetDelta: 0,
    baseTimestamp: NO_TIMESTAMP,
    maxTimestamp: NO_TIMESTAMP,
    producerId: -1,
    producerEpoch: -1,
    baseSequence: -1,
    recordCount: 0,
  })
  return batch
}
