/**
 * The one place that turns evidence into actions, and the only one that can declare a loss. It performs no I/O.
 *
 * Recovery discards only what it can show was never acknowledged. Anything else is kept, and is either repaired from a
 * replica or reported. `recordLosses` runs before the other actions, because they destroy evidence.
 */
import type { Uuid } from '@ottla/base'
import { minOf, pushAll } from '@ottla/base/arrays'
import type { LostOffsets } from '@ottla/protocol'
import {
  CORRUPT_SUFFIX,
  LEADER_EPOCH_FILE,
  LOG_SUFFIX,
  MAX_LEADING_GAP,
  PARTITION_METADATA_FILE,
  segmentFileName,
} from '../segment/format.ts'
import type {
  AbsentReplicaEvidence,
  ActiveSegmentEvidence,
  DivergenceEvidence,
  ElectionEvidence,
  Evidence,
  JournaledSegmentEvidence,
  LogEvidence,
  MissingLogEvidence,
  RestoredDirectoryEvidence,
  SealedSegmentEvidence,
  TailEvidence,
  UnlistedLogEvidence,
  WalEvidence,
  WalFaultEvidence,
  WalFileEvidence,
} from './evidence.ts'
import type { SalvagePlan } from './salvage.ts'

declare const DECLARED: unique symbol

export interface LossDetails {
  /** `topic-partition`. */
  readonly partition: string
  /** Empty while the end of the log is unknown: see `LossLedger.setLogEnd`. */
  readonly ranges: readonly LostOffsets[]
  readonly reason: string
  /** Present while the log's files are damaged. */
  readonly salvage?: SalvagePlan
  /** The id of the missing log directory that last held the replica. */
  readonly lostDirectory?: Uuid | undefined
  /** True if that directory was only removed. Formatting a new one declares that it is gone for good. */
  readonly mayReturn?: boolean | undefined
}

/** The ledger accepts nothing else, and no other module can create one. */
export type DeclaredLoss = LossDetails & { readonly status: 'suspected' | 'reported'; readonly [DECLARED]: true }

/** Damage that leaves the rest of a log usable until another replica takes over. */
export interface Anomaly {
  readonly problem: string
  /** True if compaction could explain it. Recovery runs before the topic's configuration is known. */
  readonly mayBeCompaction: boolean
  /** If records are missing between segments, the base offset of the segment that follows them. */
  readonly gapEnd?: number
}

export type RecoveryAction =
  | { readonly type: 'declare-loss'; readonly loss: DeclaredLoss }
  /** The directory stops vouching for these replicas, so the controller compares their logs before one leads. */
  | { readonly type: 'distrust'; readonly partitions: readonly string[] | 'all' }
  | { readonly type: 'log'; readonly level: 'warn' | 'error'; readonly message: string; readonly problem: string }
  /** Renames a segment to `.corrupt`, which keeps its log offline. */
  | { readonly type: 'set-aside'; readonly path: string }
  | { readonly type: 'take-offline'; readonly problem: string }
  | { readonly type: 'keep-wal-file'; readonly path: string; readonly keptPath: string }
  | { readonly type: 'recreate-segment'; readonly path: string }
  /** Reads this many bytes of the segment after the replay, which yields `ReplayEvidence`. */
  | { readonly type: 'verify-segment'; readonly path: string; readonly size: number }
  | { readonly type: 'mark-damaged'; readonly anomaly: Anomaly }
  /** An empty segment in place of lost ones. Otherwise the log start could move, and followers would delete theirs. */
  | { readonly type: 'add-placeholder'; readonly baseOffset: number }
  | { readonly type: 'remove-orphaned-indexes' }
  /** Comes alone. The caller adds its result to the evidence, and asks again. */
  | { readonly type: 'copy-tail' }
  | { readonly type: 'truncate-tail' }
  /** Replaces all segments with an empty one at the log start. */
  | { readonly type: 'start-over' }

export function decideRecovery(evidence: Evidence): RecoveryAction[] {
  const { kind } = evidence
  if (kind === 'wal') return decideWal(evidence)
  const { partition } = evidence
  switch (kind) {
    case 'replay':
      return evidence.faultPosition === null ? [] : lacksJournaledRecords(evidence, evidence.faultPosition)
    case 'log':
      return decideLog(evidence)
    case 'missing-log':
      return decideMissingLog(evidence)
    case 'unlisted-log':
      return decideUnlistedLog(evidence)
    case 'absent-replica':
      return wasNeverCreated(evidence) ? [] : [distrust([partition])]
    case 'missing-move-target': {
      const reason = 'the target of an interrupted move is missing; using the original, which may lack recent records'
      return [log('error', reason, partition), suspect(partition, [], reason), distrust([partition])]
    }
    case 'replaced-directory': {
      const reason = 'the log directory that held the replica was replaced or removed'
      const { directoryId: lostDirectory, mayReturn } = evidence
      return [declareLoss('suspected', { partition, ranges: from(0), reason, lostDirectory, mayReturn })]
    }
    case 'restored-directory':
      return decideRestoredDirectory(evidence)
    case 'assessment': {
      const { ranges, problem: reason, salvage, isBeyondRepair } = evidence
      return [declareLoss(isBeyondRepair ? 'reported' : 'suspected', { partition, ranges, reason, salvage })]
    }
    case 'unclean-election':
      return decideElection(evidence)
    case 'divergence':
      return decideDivergence(evidence)
  }
}

// The write-ahead log

function decideWal(wal: WalEvidence): RecoveryAction[] {
  const { path, files, markedPartitions, segments } = wal
  if (files.length === 0 && markedPartitions.length > 0) {
    return walLoss(`${path} is missing or empty, but partitions depend on it`, markedPartitions, 'all')
  }
  // Without a valid marker, every entry is void.
  const damage = segments.length === 0 ? [] : files.flatMap((file) => decideWalFile(file, segments))
  const isDamaged = damage.some(({ type }) => type === 'keep-wal-file')
  return [
    ...damage,
    ...segments.flatMap((segment) => decideJournaledSegment(segment, isDamaged ? files : null)),
    ...files.flatMap((file) => decideUnreplayedEntries(file, wal)),
  ]
}

/** A commit starts only after the previous one is durable, so only the last one can be torn. */
function wasFlushed({ expectedEnd, lastCommitStart }: WalFileEvidence, { position }: WalFaultEvidence): boolean {
  return expectedEnd !== null || position < lastCommitStart
}

function decideWalFile(file: WalFileEvidence, segments: readonly JournaledSegmentEvidence[]): RecoveryAction[] {
  const { path, keptPath, faults, end, expectedEnd } = file
  // The last commit may have been acknowledged too, unless a part of it never reached the disk.
  const isTorn = faults.some((fault) => fault.isIncomplete && !wasFlushed(file, fault))
  const damage = isTorn ? faults.filter((fault) => wasFlushed(file, fault)) : faults
  const actions = isTorn ? [log('warn', 'the last commit before the crash was incomplete and was discarded', path)] : []
  const hasGap = expectedEnd !== null && end !== expectedEnd
  if (damage.length === 0 && !hasGap) return actions
  const problem = `${path} is damaged at position ${damage[0]?.position ?? end}; it is kept as ${keptPath}`
  const affected = segments.filter(({ markerId }) => hasGap || mayAffect(damage, markerId))
  return [...actions, ...walLoss(problem, partitionsOf(affected)), { type: 'keep-wal-file', path, keptPath }]
}

/** `damagedWal` is null if no flushed entry is lost. */
function decideJournaledSegment(
  segment: JournaledSegmentEvidence,
  damagedWal: readonly WalFileEvidence[] | null,
): RecoveryAction[] {
  const { markerId, partition, path, file, isLast, journaledSize, holePosition } = segment
  // Retention creates the next segment before it deletes one, so only a missing last segment was lost.
  if (file === 'set-aside' || (file === 'missing' && (!isLast || journaledSize === 0))) return []
  const actions: RecoveryAction[] = []
  if (file === 'missing') {
    // The entries cannot show that no direct write followed the last of them.
    const problem = `${path} was deleted; its records in the write-ahead log are restored`
    pushAll(actions, [...walLoss(problem, [partition]), { type: 'recreate-segment', path }])
  }
  // The replay leaves zeros in a hole, which would pass for a torn write.
  if (holePosition !== null) return [...actions, ...lacksJournaledRecords(segment, holePosition)]
  if (damagedWal === null) return actions
  // A lost entry is harmless if its batches had already been written back.
  let size = journaledSize
  for (const walFile of damagedWal) {
    for (const { entry } of walFile.faults.filter((fault) => wasFlushed(walFile, fault))) {
      if (entry?.markerId === markerId) size = Math.max(size, entry.position + entry.length)
    }
  }
  return [...actions, { type: 'verify-segment', path, size }]
}

/** An interrupted revocation or recovery leaves segments without a marker too, but these hold all their entries. */
function decideUnreplayedEntries(file: WalFileEvidence, { isStale, comparedSegments }: WalEvidence): RecoveryAction[] {
  const { path, keptPath, faults, unmatchedMarkerIds } = file
  // The copy of a running broker's WAL may have incomplete entries. Damaged ones cannot be compared.
  const damage = isStale ? faults.filter(({ isIncomplete }) => !isIncomplete) : []
  const affected = comparedSegments.filter(
    ({ markerId }) => unmatchedMarkerIds.includes(markerId) || mayAffect(damage, markerId),
  )
  if (affected.length === 0) return []
  const cause = isStale
    ? 'the write-ahead log predates the last clean stop'
    : 'their .wal-marker file was deleted or is outdated'
  const problem = `records could not be replayed because ${cause}; they are kept in ${keptPath}`
  return [...walLoss(problem, partitionsOf(affected)), { type: 'keep-wal-file', path, keptPath }]
}

function mayAffect(faults: readonly WalFaultEvidence[], markerId: number): boolean {
  return faults.some(({ entry }) => entry === null || entry.markerId === markerId)
}

function partitionsOf(segments: readonly { readonly partition: string }[]): string[] {
  return segments.map(({ partition }) => partition)
}

function lacksJournaledRecords(
  { partition, path }: { readonly partition: string; readonly path: string },
  position: number,
): RecoveryAction[] {
  const problem = `${path} lacks records at position ${position}; it is kept as ${path}${CORRUPT_SUFFIX}`
  return [...walLoss(problem, [partition]), { type: 'set-aside', path }]
}

function walLoss(
  problem: string,
  partitions: readonly string[],
  distrusted: readonly string[] | 'all' = partitions,
): RecoveryAction[] {
  return [
    log('error', 'acknowledged records may be missing after the replay of the write-ahead log', problem),
    ...partitions.map((partition) => suspect(partition, [], problem)),
    distrust(distrusted),
  ]
}

// The files of a log

function decideLog(evidence: LogEvidence): RecoveryAction[] {
  const { partition, dir, baseOffsets, orphanedOffsetIndexes } = evidence
  const recoveryPoint = evidence.recoveryPoint ?? 0
  if (baseOffsets.length === 0 && recoveryPoint > 0) {
    return [takeOffline(`${dir} has no segments, but was flushed up to offset ${recoveryPoint}`)]
  }
  if (evidence.isTopicIdLost) return [takeOffline(`${dir}/${PARTITION_METADATA_FILE} is damaged`)]
  const end = decideEnd(evidence)
  if (end.some(({ type }) => type === 'copy-tail')) return end
  const actions = evidence.hasCheckpoints ? decideGaps(evidence) : []
  // Indexes are created after their segment, and are removed before it.
  const lostBase = orphanedOffsetIndexes.find((base) => base > (baseOffsets.at(-1) ?? -1))
  if (lostBase !== undefined) {
    actions.push(suspect(partition, from(lostBase), `${segmentPath(dir, lostBase)} is missing`), distrust([partition]))
  }
  pushAll(actions, end)
  // The next startup must find the damage again, and these indexes may be its only proof.
  const isDamaged = actions.some(
    (action) => action.type === 'take-offline' || (action.type === 'mark-damaged' && !action.anomaly.mayBeCompaction),
  )
  return isDamaged ? actions : [...actions, { type: 'remove-orphaned-indexes' }]
}

/**
 * Compaction leaves gaps too, and followers replicate them. A gap is therefore damage only if another file refers to a
 * record in it, or if replication could not have produced it. Such a gap does not reappear after a repair.
 */
function decideGaps(evidence: LogEvidence): RecoveryAction[] {
  const { baseOffsets, logStartOffset, firstEpochOffset, isTiered, isReplicated, hasEpochFile, sealed } = evidence
  const lost = lostListedSegments(evidence)
  const first = Math.min(baseOffsets[0] ?? 0, minOf(lost.keys()))
  const actions: RecoveryAction[] = []
  // The leader epochs begin where the log begins, and retention writes them before it removes a segment.
  const start = Math.max(logStartOffset, firstEpochOffset ?? first)
  if (!isTiered && start < first) lost.set(start, first)
  if (!isTiered && isReplicated && !hasEpochFile && first > logStartOffset) {
    // As the leader, it would make the other replicas delete those records.
    actions.push(markDamaged(`${LEADER_EPOCH_FILE} is missing, and perhaps the segments before offset ${first}`))
  }
  for (const [baseOffset, gapEnd] of lost) {
    const problem = `the segments from offset ${baseOffset} to ${gapEnd} are missing`
    actions.push({ type: 'add-placeholder', baseOffset }, markDamaged(problem, { gapEnd }))
  }
  return [...actions, ...sealed.flatMap((segment) => decideSealedSegment(evidence, segment, [...lost.keys()]))]
}

/** The ranges of the segments that the inventory requires, and that have vanished together with their indexes. */
function lostListedSegments(evidence: LogEvidence): Map<number, number> {
  const { inventory, baseOffsets, sealed, orphanedTimeIndexes, logStartOffset, firstEpochOffset } = evidence
  const present = new Set(baseOffsets)
  const lost = new Map<number, number>()
  for (const { baseOffset, isRequired } of inventory) {
    if (!isRequired || present.has(baseOffset)) continue
    const start = Math.max(baseOffset, logStartOffset, firstEpochOffset ?? 0)
    const end = baseOffsets.find((base) => base > baseOffset)
    if (end === undefined || end <= start) continue
    const previous = sealed.find(({ nextBaseOffset }) => nextBaseOffset === end)
    // A remaining index is judged with the previous segment. Files from another replica may be divided differently.
    const isExplained =
      previous !== undefined &&
      (orphanedTimeIndexes.includes(baseOffset) || previous.fault !== null || previous.endOffset > start)
    if (!isExplained) lost.set(start, end)
  }
  return lost
}

/** Ottla starts a segment at the end of the log, so even in a compacted log each ends where the next one begins. */
function decideSealedSegment(
  { recoveryPoint, cleanedOffset, inventory }: LogEvidence,
  { baseOffset, size, nextBaseOffset, endOffset, fault, isGapIndexed }: SealedSegmentEvidence,
  placeholders: readonly number[],
): RecoveryAction[] {
  if (fault !== null) {
    // Above the recovery point, the whole segment is scanned, and its fault is `badBatch`.
    const isFlushed = nextBaseOffset <= (recoveryPoint ?? 0)
    return isFlushed ? [markDamaged(`segment ${baseOffset} ends with an invalid batch (${fault})`)] : []
  }
  const gapEnd = Math.min(nextBaseOffset, minOf(placeholders.filter((base) => base > baseOffset)))
  if (endOffset >= gapEnd) return []
  const problem = `the records from offset ${endOffset} to ${gapEnd} are missing after segment ${baseOffset}`
  const hasShrunk = inventory.some((was) => was.baseOffset === baseOffset && was.isRequired && was.size > size)
  if (isGapIndexed || hasShrunk) return [markDamaged(problem, { gapEnd })]
  const isExplained = baseOffset < cleanedOffset || gapEnd - endOffset > MAX_LEADING_GAP
  return isExplained ? [] : [markDamaged(problem, { gapEnd, mayBeCompaction: true })]
}

function decideEnd(evidence: LogEvidence): RecoveryAction[] {
  const { partition, dir, badBatch, active, highWatermark, logStartOffset, cleanShutdown } = evidence
  const recoveryPoint = evidence.recoveryPoint ?? 0
  if (badBatch !== null) return setAside(dir, badBatch.baseOffset, badBatch.position, badBatch.fault)
  if (active === null) return [{ type: 'start-over' }]
  const { baseOffset, endOffset, endPosition, lastBatch, tail } = active
  const ends = `${dir} ends at offset ${endOffset}`
  if (tail !== null && isDamagedTail(evidence, endOffset, tail)) {
    return setAside(dir, baseOffset, endPosition, tail.fault)
  }
  if (endOffset < recoveryPoint) {
    return [takeOffline(`${ends}, but was flushed up to offset ${recoveryPoint}: records are missing`)]
  }
  // The log would end exactly at its recovery point, were it not for a gap before its last batch.
  const gap = lastBatch === null ? 0 : lastBatch.baseOffset - lastBatch.expectedOffset
  if (gap > 0 && endOffset - gap === recoveryPoint) return setAside(dir, baseOffset, endPosition, 'offset')
  if (endOffset < logStartOffset && cleanShutdown) {
    const problem = `${ends} after a clean stop, but log-start-offset-checkpoint records a start offset of ${logStartOffset}`
    return [takeOffline(problem)]
  }
  const isTailDoubtful = tail !== null && !isSurelyTorn(tail)
  if (isTailDoubtful && tail.copy === undefined) return [{ type: 'copy-tail' }]
  const actions = tail === null ? [] : truncateTail(evidence, active, tail)
  // Without a flush before each acknowledgement, an ordinary power cut can cause this. So the log stays usable.
  if (endOffset < highWatermark) {
    const reason = `${ends}, but its high watermark was ${highWatermark}`
    actions.push(suspect(partition, [{ from: endOffset, to: highWatermark }], reason), distrust([partition]))
  }
  // A crash may have lost unflushed records after the log start.
  if (endOffset < logStartOffset) actions.push({ type: 'start-over' })
  return [...actions, ...decideLastBatch(active, highWatermark)]
}

/**
 * Bad bytes after the last valid batch of the active segment are damage if they were flushed. Otherwise:
 *
 * | observation | result |
 * | --- | --- |
 * | the header or a sector is zeros, and no valid batch follows | torn: the bytes never reached the disk |
 * | the header or a sector is zeros, and a valid batch follows | a hole: a lost sector, or writes that were reordered |
 * | otherwise, a valid batch with a later offset follows | damage |
 * | the CRC is valid, but magic, offset or epoch is impossible | damage: the header was changed |
 * | anything else: a short header, an incomplete batch, a wrong CRC or length | torn, or perhaps a flipped bit |
 */
function isDamagedTail({ recoveryPoint, cleanShutdown }: LogEvidence, endOffset: number, tail: TailEvidence): boolean {
  // After a clean shutdown, only the recovery point can show that the bad bytes follow the last record.
  if (recoveryPoint === null ? cleanShutdown : endOffset < recoveryPoint) return true
  // Renaming the segment preserves the bytes without any space.
  if (tail.copy === 'no-space') return true
  return !tail.hasZeroedSector && (tail.hasLaterBatch || tail.hasAlteredHeader)
}

/** A complete batch with a wrong checksum or length may also be an acknowledged one in which a bit has flipped. */
function isSurelyTorn({ fault, hasZeroedSector, hasLaterBatch, hasAlteredLength }: TailEvidence): boolean {
  if (hasLaterBatch) return false
  return fault === 'cut' ? !hasAlteredLength : fault === 'short' || hasZeroedSector
}

function truncateTail(
  { partition, dir }: LogEvidence,
  { baseOffset, endOffset, endPosition }: ActiveSegmentEvidence,
  { fault, copy, hasLaterBatch }: TailEvidence,
): RecoveryAction[] {
  const problem = `${segmentPath(dir, baseOffset)} had a damaged or incomplete write at position ${endPosition}`
  const actions: RecoveryAction[] = [
    log('warn', 'the last write before the crash was incomplete; truncating it', `${problem} (${fault})`),
    { type: 'truncate-tail' },
  ]
  if (typeof copy !== 'object') return actions
  actions.push(suspect(partition, from(endOffset), `${problem}; the bytes from there on are kept in ${copy.path}`))
  // An ordinary power cut can leave a hole, so that is no evidence of a faulty disk.
  return hasLaterBatch ? actions : [...actions, distrust([partition])]
}

function decideLastBatch({ lastBatch, endOffset }: ActiveSegmentEvidence, highWatermark: number): RecoveryAction[] {
  if (lastBatch === null) return []
  const { baseOffset, expectedOffset, epoch, checkpointedEpoch } = lastBatch
  // If the end is the high watermark, the offset is right and the gap was copied from a compacted log.
  if (baseOffset > expectedOffset && endOffset > highWatermark) {
    const problem = `the last batch begins at offset ${baseOffset} instead of ${expectedOffset}`
    return [markDamaged(problem, { mayBeCompaction: true })]
  }
  if (checkpointedEpoch < 0 || checkpointedEpoch === epoch) return []
  return [
    markDamaged(`the last batch has leader epoch ${epoch}, but ${LEADER_EPOCH_FILE} records ${checkpointedEpoch}`),
  ]
}

function setAside(dir: string, baseOffset: number, position: number, fault: string): RecoveryAction[] {
  const path = segmentPath(dir, baseOffset)
  const problem = `${path} is damaged at position ${position} (${fault}); it is kept as ${path}${CORRUPT_SUFFIX}`
  return [{ type: 'set-aside', path }, takeOffline(problem)]
}

function segmentPath(dir: string, baseOffset: number): string {
  return `${dir}/${segmentFileName(baseOffset, LOG_SUFFIX)}`
}

// Logs that are missing

function decideMissingLog(evidence: MissingLogEvidence): RecoveryAction[] {
  const { partition, dir, assignment, hasCrashed, recoveryPoint, highWatermark, logStartOffset } = evidence
  if (assignment === 'none') return []
  const reason = `${dir} is missing`
  // An empty log in its place would use the lost offsets again.
  if (assignment === 'sole-replica' && (recoveryPoint ?? 0) > 0) return [takeOffline(reason)]
  const endOffset = Math.max(recoveryPoint ?? 0, highWatermark)
  // The last records may be newer than the last checkpoint before a crash.
  const isEndUnknown = hasCrashed && assignment !== 'replicated' && recoveryPoint !== null
  const ranges = [{ from: logStartOffset, to: isEndUnknown ? null : endOffset }]
  if (assignment === 'unknown') {
    // Even without records, the log must continue at its former end.
    const salvage = { logStartOffset, endOffset, cleanedOffset: evidence.cleanedOffset, segments: [] }
    return isEndUnknown || endOffset > 0 ? [declareLoss('suspected', { partition, ranges, reason, salvage })] : []
  }
  const tail = hasCrashed && !isEndUnknown ? from(endOffset) : []
  return isEndUnknown || endOffset > logStartOffset ? [suspect(partition, [...ranges, ...tail], reason)] : []
}

/** The broker may have stopped before it created the log, so a loss needs something that speaks against that. */
function decideUnlistedLog(evidence: UnlistedLogEvidence): RecoveryAction[] {
  const { partition, dirWithoutCheckpoints, isRegistered, hasCrashed, replacesStray } = evidence
  const because = (clue: string): RecoveryAction[] => [suspect(partition, from(0), `the log is missing, and ${clue}`)]
  if (dirWithoutCheckpoints !== null) return because(`${dirWithoutCheckpoints} is new or has lost its checkpoints`)
  if (!isRegistered) return because("so is the broker's registration")
  return replacesStray && !hasCrashed ? because('that of a deleted topic was in its place') : []
}

/**
 * A log is listed before it accepts a record, so an unlisted one is as complete as an empty log. Only a crash explains
 * it, and only then does the controller compare the replicas, which also guards against an outdated list.
 */
function wasNeverCreated(evidence: AbsentReplicaEvidence): boolean {
  const { hasCrashed, isListed, listedEpochs, registeredEpoch, hasLostDirectory, isReportedOffline } = evidence
  if (!hasCrashed || isListed || hasLostDirectory || isReportedOffline) return false
  return listedEpochs.every((epoch) => epoch === registeredEpoch)
}

function decideRestoredDirectory(evidence: RestoredDirectoryEvidence): RecoveryAction[] {
  const { partition, dir, endOffset, isOnlyEligible, hadSoleSuccessor } = evidence
  const reason = `${dir} is in an earlier state than it has been, as if restored from a snapshot`
  const tail = declareLoss(isOnlyEligible ? 'reported' : 'suspected', { partition, ranges: from(endOffset), reason })
  if (hadSoleSuccessor !== true || endOffset === 0) return [tail, distrust([partition])]
  const reused = `the disk that had replaced ${dir} is gone, and its records may have reused earlier offsets`
  return [tail, declareLoss('reported', { partition, ranges: from(0), reason: reused }), distrust([partition])]
}

// Other replicas

function decideElection(evidence: ElectionEvidence): RecoveryAction[] {
  const { partition, predecessors, leaderEpoch, epochStartOffset, endOffset } = evidence
  // A crash right after a topic's creation can leave its replicas without a log, and loses nothing.
  if (predecessors === 'lost-log' && endOffset === 0) return []
  const cause = predecessors === 'absent' ? 'no in-sync replica was available' : 'the last in-sync replica lost its log'
  const reason = `${cause}, and this one took over in leader epoch ${leaderEpoch}`
  return [declareLoss('reported', { partition, ranges: from(epochStartOffset), reason })]
}

function decideDivergence({
  partition,
  from,
  to,
  wereCommitted,
  isMirror,
  copies,
}: DivergenceEvidence): RecoveryAction[] {
  // A mirror deliberately truncates committed records when its source does.
  if (!wereCommitted || isMirror) return []
  const reason = `the elected leader lacked committed records; ${copies.join(', and ')}`
  return [declareLoss('reported', { partition, ranges: [{ from, to }], reason })]
}

// Actions

function declareLoss(status: DeclaredLoss['status'], details: LossDetails): RecoveryAction {
  return { type: 'declare-loss', loss: { ...details, status } as DeclaredLoss }
}

function suspect(partition: string, ranges: readonly LostOffsets[], reason: string): RecoveryAction {
  return declareLoss('suspected', { partition, ranges, reason })
}

function from(offset: number): LostOffsets[] {
  return [{ from: offset, to: null }]
}

function distrust(partitions: readonly string[] | 'all'): RecoveryAction {
  return { type: 'distrust', partitions }
}

function log(level: 'warn' | 'error', message: string, problem: string): RecoveryAction {
  return { type: 'log', level, message, problem }
}

function takeOffline(problem: string): RecoveryAction {
  return { type: 'take-offline', problem }
}

function markDamaged(problem: string, details: Partial<Anomaly> = {}): RecoveryAction {
  return { type: 'mark-damaged', anomaly: { problem, mayBeCompaction: false, ...details } }
}
