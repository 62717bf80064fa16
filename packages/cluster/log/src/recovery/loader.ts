/**
 * Loads a partition directory: finishes interrupted operations, gathers the evidence, and carries out what
 * `decideRecovery` makes of it. Every step is idempotent, so a crash may interrupt it at any point.
 */
import type { Uuid } from '@ottla/base'
import { readPurgeOffset } from '../cleaner/purge-offset.ts'
import { isNoSpace } from '../directory/no-space.ts'
import { formatPartitionMetadata } from '../directory/partition-metadata.ts'
import { LeaderEpochs } from '../leader-epochs.ts'
import { ProducerState } from '../producer/producer-state.ts'
import { CORRUPT_SUFFIX, LOG_SUFFIX, PARTITION_METADATA_FILE, segmentFileName } from '../segment/format.ts'
import { Segment } from '../segment/segment.ts'
import type { OpenLogOptions } from '../types.ts'
import { actionsOf, hasAction, logFindings, setSegmentsAside } from './actions.ts'
import { type Anomaly, decideRecovery, type RecoveryAction } from './decision.ts'
import { EpochRecovery } from './epoch-recovery.ts'
import type { ActiveSegmentEvidence, LogEvidence, TailEvidence } from './evidence.ts'
import { findSegments, seal } from './find-segments.ts'
import { type Inspection, inspectLog, type RecoveringLog } from './inspect-log.ts'
import {
  finishSwaps,
  removeLeftovers,
  removeOrphanedIndexes,
  setAsideMergedSegments,
  setAsideTieredSegments,
} from './interrupted-operations.ts'
import { CorruptLogError, PartitionFiles } from './partition-files.ts'
import { ProducerRecovery } from './producer-recovery.ts'
import { reopenActiveSegment } from './recover-segment.ts'
import { readTopicId } from './topic-id.ts'
import { addTopicMarker } from './topic-marker.ts'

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
  readonly purgeOffset: number
  readonly anomalies: readonly Anomaly[]
}

/** Throws CorruptLogError and DiskError. */
export async function loadLog(options: OpenLogOptions): Promise<LoadedLog> {
  const { disk, clock, logger } = options.world
  const files = await PartitionFiles.in(disk, options.dir)
  // An earlier decision stands until the log is salvaged or replaced.
  const corrupt = [...files.names].find((name) => name.endsWith(CORRUPT_SUFFIX))
  if (corrupt !== undefined) throw new CorruptLogError(`${files.path(corrupt)} is damaged`)
  await finishSwaps(files, options)
  await removeLeftovers(files)
  await setAsideMergedSegments(files, options)
  await setAsideTieredSegments(files, options)
  const checkpointed = options.logStartOffset ?? 0
  const epochs = await EpochRecovery.load(files, checkpointed)
  const { logStartOffset } = epochs
  if (logStartOffset !== checkpointed) {
    const message =
      'the leader epochs do not confirm the checkpointed log start offset, so the earlier records are kept'
    logger.log('info', message, { dir: files.dir, checkpointed, logStartOffset })
  }
  const storedId = await readTopicId(files, options.currentTopicId ?? null)
  const topicId = storedId ?? options.topicId ?? null
  const log: RecoveringLog = {
    ...(await findSegments(files, clock.now(), options.inventory)),
    options,
    files,
    epochs,
    producers: new ProducerRecovery(files),
    isTiered: options.isTiered ?? options.config.remoteStorage,
    isTopicIdLost: topicId === null && files.names.has(PARTITION_METADATA_FILE),
  }
  try {
    const inspection = await inspectLog(log)
    const actions = await decide(log, inspection.evidence)
    await apply(log, inspection, actions)
    if (storedId === null && topicId !== null) {
      await files.add(PARTITION_METADATA_FILE, Buffer.from(formatPartitionMetadata(topicId)))
    }
    if (topicId !== null && inspection.evidence.hasCheckpoints) await addTopicMarker(files, topicId)
    const anomalies = actionsOf(actions, 'mark-damaged').map(({ anomaly }) => anomaly)
    return { ...(await finishLoading(log, hasAction(actions, 'start-over'))), topicId, anomalies }
  } catch (error) {
    await closeActiveSegment(log)
    throw error
  }
}

async function decide(log: RecoveringLog, evidence: LogEvidence): Promise<RecoveryAction[]> {
  const actions = decideRecovery(evidence)
  if (!hasAction(actions, 'copy-tail')) return actions
  const active = evidence.active!
  const tail = { ...active.tail!, copy: await copyTail(log, active) }
  return decideRecovery({ ...evidence, active: { ...active, tail } })
}

async function copyTail(
  { options, segments }: RecoveringLog,
  { endOffset: offset, endPosition: position }: ActiveSegmentEvidence,
): Promise<NonNullable<TailEvidence['copy']>> {
  if (options.truncatedRecords === undefined) return 'disabled'
  const { file, size } = segments.at(-1)!
  const suffix = { open: async () => file!, offset, position, length: size - position }
  try {
    return { path: await options.truncatedRecords.keepTail(options, [suffix]) }
  } catch (error) {
    if (isNoSpace(error)) return 'no-space'
    throw error
  }
}

async function apply(
  log: RecoveringLog,
  { activeScan }: Inspection,
  actions: readonly RecoveryAction[],
): Promise<void> {
  const { options, files, segments } = log
  await options.recordLosses?.(actions)
  logFindings(options.world.logger, actions)
  for (const { baseOffset } of actionsOf(actions, 'add-placeholder')) await addPlaceholder(log, baseOffset)
  const [offline] = actionsOf(actions, 'take-offline')
  if (offline !== undefined) {
    await closeActiveSegment(log)
    await setSegmentsAside(files.disk, actions)
    throw new CorruptLogError(offline.problem)
  }
  if (hasAction(actions, 'remove-orphaned-indexes')) await removeOrphanedIndexes(files)
  if (activeScan === null) return
  const active = segments.at(-1)!
  if (hasAction(actions, 'truncate-tail')) await active.file!.truncate(activeScan.end.end)
  await reopenActiveSegment(files, active, activeScan)
}

async function addPlaceholder({ options, files, segments }: RecoveringLog, baseOffset: number): Promise<void> {
  await files.addEmpty(segmentFileName(baseOffset, LOG_SUFFIX))
  const index = segments.findIndex((segment) => segment.baseOffset > baseOffset)
  const placeholder = new Segment(baseOffset, options.world.clock.now())
  seal(placeholder, segments[index]!.baseOffset)
  if (index > 0) segments[index - 1]!.nextOffset = baseOffset
  segments.splice(index, 0, placeholder)
}

async function closeActiveSegment({ segments }: RecoveringLog): Promise<void> {
  const active = segments.at(-1)
  if (active?.file == null) return
  const { file } = active
  active.file = null
  await file.close()
}

async function finishLoading(
  log: RecoveringLog,
  startsOver: boolean,
): Promise<Omit<LoadedLog, 'topicId' | 'anomalies'>> {
  const { options, files, segments, epochs, producers, isTiered } = log
  if (await epochs.repair(files, segments, isTiered)) {
    const message = 'leader-epoch-checkpoint is inconsistent; rebuilding it from the log'
    options.world.logger.log('warn', message, { dir: files.dir })
  }
  if (startsOver) await startOver(log)
  const active = segments.at(-1)!
  const endOffset = active.nextOffset
  const logStartOffset = recoverLogStartOffset(log)
  const lastSnapshotOffset = await producers.finish(endOffset)
  await epochs.finish(files, logStartOffset, endOffset)
  await files.syncDirectory()
  if (startsOver) await files.emptyIndexes(active.baseOffset)
  active.file ??= await files.disk.open(active.path(files.dir, LOG_SUFFIX), 'write')
  return {
    segments,
    producers: producers.producers,
    epochs: epochs.epochs,
    logStartOffset,
    endOffset,
    recoveryPoint: endOffset,
    lastSnapshotOffset,
    purgeOffset: await readPurgeOffset(files, options),
  }
}

async function startOver(log: RecoveringLog): Promise<void> {
  const { options, files, segments, epochs, producers } = log
  await files.addEmpty(segmentFileName(epochs.logStartOffset, LOG_SUFFIX))
  // Another crash must not leave the log without a segment.
  if (segments.length > 0) await files.syncDirectory()
  await closeActiveSegment(log)
  for (const { baseOffset } of segments.splice(0)) await files.removeSegment(baseOffset)
  segments.push(new Segment(epochs.logStartOffset, options.world.clock.now()))
  producers.producers.clear()
  epochs.epochs.clear()
}

function recoverLogStartOffset({ options, segments, epochs, isTiered }: RecoveringLog): number {
  const first = segments[0]!.baseOffset
  if (!isTiered) return Math.max(epochs.logStartOffset, first)
  // A tiered log checkpoints its start offset before it removes a segment. Until then, its first epoch gives the start.
  if (options.logStartOffset !== undefined) return epochs.logStartOffset
  return Math.min(first, epochs.epochs.entries[0]?.startOffset ?? first)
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
    purgeOffset: 0,
    anomalies: [],
  }
}
