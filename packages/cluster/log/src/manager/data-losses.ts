/** The losses in the ledgers of all log directories. An entry stays in its ledger when the log moves. */
import type { Uuid } from '@ottla/base'
import { describeLostOffsets, ErrorCode } from '@ottla/protocol'
import type { LogDir } from '../directory/log-dir.ts'
import type { FormerLoss, LossEntry } from '../directory/loss-ledger.ts'
import type { PartitionLog } from '../partition-log.ts'
import { decideRecovery } from '../recovery/decision.ts'
import type { AssessmentEvidence, ReplicaEvidence } from '../recovery/evidence.ts'
import { expectedByCheckpoints } from '../recovery/find-logs.ts'
import { assessDamage, type ExpectedLog, lostRanges } from '../recovery/salvage.ts'
import { RemoteLogError } from '../remote/remote-log.ts'
import type { LogWorld } from '../types.ts'
import type { CurrentLog, CurrentLogs } from './current-logs.ts'

/** Changes are saved in the background. Partitions are named `topic-partition`. */
export class DataLosses {
  readonly #world: LogWorld
  readonly #dirs: readonly LogDir[]
  readonly #logs: CurrentLogs
  readonly #onFailure: (dir: LogDir, error: Error) => void

  constructor(
    world: LogWorld,
    dirs: readonly LogDir[],
    logs: CurrentLogs,
    onFailure: (dir: LogDir, error: Error) => void,
  ) {
    this.#world = world
    this.#dirs = dirs
    this.#logs = logs
    this.#onFailure = onFailure
  }

  all(): LossEntry[] {
    return this.#dirs.flatMap(({ losses }) => losses.all())
  }

  of(partition: string): LossEntry[] {
    return this.#dirs.flatMap(({ losses }) => losses.of(partition))
  }

  /** Records what the evidence shows to be lost. Does nothing if the broker has no log of the partition. */
  consider(evidence: ReplicaEvidence): void {
    const entries = this.#logs.get(evidence.partition)?.dir.losses.add(decideRecovery(evidence)) ?? []
    for (const entry of entries) this.#onChanged(entry)
  }

  setStatus(entry: LossEntry, status: LossEntry['status']): void {
    for (const { losses } of this.#dirs) losses.update({ ...entry, status })
    this.#onChanged({ ...entry, status })
  }

  remove(partition: string, matches: (entry: LossEntry) => boolean): void {
    if (!this.of(partition).some(matches)) return
    for (const { losses } of this.#dirs) losses.remove(partition, matches)
    void this.save()
  }

  /** See `LossLedger.release`. */
  release(partition: string, topicId: Uuid | null): void {
    if (this.of(partition).length === 0) return
    for (const { losses } of this.#dirs) losses.release(partition, topicId)
    void this.save()
  }

  former(): FormerLoss[] {
    return this.#dirs.flatMap(({ losses }) => losses.former)
  }

  removeFormer(matches: (loss: FormerLoss) => boolean): void {
    if (!this.former().some(matches)) return
    for (const { losses } of this.#dirs) losses.removeFormer(matches)
    void this.save()
  }

  /** Call this when the partition has all its records below `offset` again. */
  recoverBelow(partition: string, offset: number): void {
    for (const entry of this.of(partition).filter(({ ranges }) => ranges.length > 0)) {
      const ranges = entry.ranges
        .map(({ from, to }) => ({ from: Math.max(from, offset), to }))
        .filter(({ from, to }) => from < (to ?? Infinity))
      if (ranges.length === 0) this.remove(partition, ({ id }) => id === entry.id)
      else this.setStatus({ ...entry, ranges }, entry.status)
    }
  }

  /** See `LossLedger.unfenced`. */
  needsFencing(partition: string): boolean {
    return this.#dirs.some(({ losses }) => losses.unfenced.has(partition))
  }

  markFenced(partition: string): void {
    if (!this.needsFencing(partition)) return
    for (const { losses } of this.#dirs) losses.markFenced(partition)
    void this.save()
  }

  /** Logs a reported loss as an error. */
  announce({ partition, status, ranges, reason }: LossEntry): void {
    if (status !== 'reported') return
    const remedy = 'review it with `ottla cluster accept-loss --dry-run`'
    const fields = { partition, lost: describeLostOffsets(ranges), reason, remedy }
    this.#world.logger.log('error', 'data loss: a partition lacks records that no replica could restore', fields)
  }

  /** Resolves when all changes are on disk, except on a full one. Never rejects. */
  async save(dirs: readonly LogDir[] = this.#dirs): Promise<void> {
    for (const dir of dirs) {
      if (dir.online) await dir.losses.save().catch((error: Error) => this.#onFailure(dir, error))
    }
  }

  /**
   * Reads the whole log, and resolves to what a salvage would lose, or to null if the log is intact. Throws DiskError,
   * also if retention or compaction removes a segment meanwhile, and RemoteLogError.
   */
  async assess(
    log: PartitionLog,
    isCompacted: boolean,
  ): Promise<Pick<AssessmentEvidence, 'ranges' | 'salvage'> | null> {
    const current = this.#logs.get(`${log.topic}-${log.partition}`)
    if (current?.log !== log) return null
    const expected = { ...expectedLogOf(current), ...(isCompacted && { cleanedOffset: Number.MAX_SAFE_INTEGER }) }
    await log.writeBack()
    const assessment = await assessDamage(this.#world, log.dir, expected, { remoteEndOffset: () => remoteEndOf(log) })
    if (assessment.plan.segments.length === 0 && log.damage === null) return null
    const isEndUnknown = log.state === 'corrupt' && current.dir.cleanShutdown === null
    return { ranges: lostRanges(assessment, isEndUnknown), salvage: assessment.plan }
  }

  #onChanged(entry: LossEntry): void {
    this.announce(entry)
    void this.save()
  }
}

/** See `RemoteEndOffset`. Throws RemoteLogError. */
export function remoteEndOf({ isTiered, remote }: PartitionLog): number | null {
  const endOffset = remote?.endOffset ?? null
  if (!isTiered) return null
  if (endOffset !== null) return endOffset
  throw new RemoteLogError(ErrorCode.REPLICA_NOT_AVAILABLE, 'the remote segment metadata is not loaded yet')
}

function expectedLogOf({ log, loaded }: CurrentLog): ExpectedLog {
  if (log.state === 'corrupt') return expectedByCheckpoints(loaded)
  return {
    logStartOffset: log.logStartOffset,
    endOffset: log.writtenOffset,
    cleanedOffset: log.cleanedOffset ?? 0,
    gapEnds: log.gapEnds,
  }
}
