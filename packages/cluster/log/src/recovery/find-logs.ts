/** The first step of recovery: replays the write-ahead logs, and collects what is known about each log. */
import { DiskError } from '@ottla/base'
import { type DirScan, type FoundPartition, knownEndOffset, scanDir } from '../directory/dir-scan.ts'
import type { LogDir } from '../directory/log-dir.ts'
import type { LoadedOffsets } from '../manager/current-logs.ts'
import type { LogWorld } from '../types.ts'
import { findJournaled } from '../wal/inspect-wal.ts'
import { recoverWal, type WalRecoveryResult } from '../wal/recovery.ts'
import type { MissingLogEvidence } from './evidence.ts'
import type { ExpectedLog } from './salvage.ts'
import { refuseMixedLogs } from './topic-marker.ts'

const RECOVERY_POINT_FILE = 'recovery-point-offset-checkpoint'

export interface FoundLogs extends DirScan {
  readonly dir: LogDir
  readonly replay: WalRecoveryResult | null
}

/** Omits offline directories. `onFailure` must take its directory offline. Throws MixedLogError before any replay. */
export async function findLogs(
  world: LogWorld,
  dirs: readonly LogDir[],
  onFailure: (dir: LogDir, error: DiskError) => void,
): Promise<FoundLogs[]> {
  const scans = new Map<LogDir, DirScan>()
  const replays = new Map<LogDir, WalRecoveryResult | null>()
  const inEachDir = async (work: (dir: LogDir) => Promise<unknown>): Promise<void> => {
    for (const dir of dirs.filter(({ online }) => online)) {
      await work(dir).catch((error: unknown) => {
        if (!(error instanceof DiskError)) throw error
        onFailure(dir, error)
      })
    }
  }
  await inEachDir(async (dir) => scans.set(dir, await scanDir(world.disk, dir)))
  const located = locate(scans)
  await inEachDir((dir) =>
    refuseMixedLogs(
      world.disk,
      located.filter((found) => found.dir === dir).map(({ path }) => path),
    ),
  )
  await inEachDir(async (dir) => {
    // An interrupted move leaves such checkpoints too, so only the WAL itself can claim a partition.
    const names = new Set(scans.get(dir)!.missing.map(({ name }) => name))
    const departed = located.filter(({ name }) => names.has(name))
    const journaled = await findJournaled(
      world.disk,
      dir,
      departed.map(({ path }) => path),
    )
    for (const found of departed.filter(({ path }) => journaled.has(path))) found.origin = dir
  })
  await inEachDir(async (dir) => {
    const paths = located.filter(({ origin }) => origin === dir).map(({ path }) => path)
    replays.set(dir, await recoverWal(world, dir, paths))
  })
  for (const { dir, origin, name } of located) {
    if (!dir.online || origin.online) continue
    onFailure(dir, new DiskError(`replay the records of ${name} from`, origin.path, 'EIO'))
  }
  const present = new Set(located.map(({ name }) => name))
  const isLost = ({ name }: FoundPartition): boolean => scans.size === dirs.length && !present.has(name)
  return [...scans]
    .filter(([dir]) => dir.online)
    .map(([dir, scan]) => ({
      ...scan,
      dir,
      replay: replays.get(dir) ?? null,
      partitions: located
        .filter((found) => found.dir === dir)
        .map((found) => afterReplay(found, replays.get(found.origin))),
      missing: scan.missing.filter(isLost),
    }))
}

interface LocatedPartition extends FoundPartition {
  readonly dir: LogDir
  readonly path: string
  /** The directory whose WAL has its entries. It differs if an operator has moved the partition after a crash. */
  origin: LogDir
}

/** A partition that was moved by hand has left its offsets in the checkpoints of its old directory. */
function locate(scans: ReadonlyMap<LogDir, DirScan>): LocatedPartition[] {
  const leftBehind = new Map(
    [...scans.values()].flatMap(({ missing }) => missing.map(({ name, offsets }) => [name, offsets])),
  )
  return [...scans].flatMap(([dir, { partitions }]) =>
    partitions.map((found) => {
      const offsets =
        RECOVERY_POINT_FILE in found.offsets ? found.offsets : { ...leftBehind.get(found.name), ...found.offsets }
      return { ...found, offsets, dir, origin: dir, path: `${dir.path}/${found.name}` }
    }),
  )
}

/** An entry is journaled only when all earlier batches are flushed, so damage before it is not a torn write. */
function afterReplay(found: FoundPartition, replay: WalRecoveryResult | null | undefined): FoundPartition {
  const replayedOffset = replay?.endOffsets.get(found.name) ?? 0
  if (replayedOffset <= (found.offsets[RECOVERY_POINT_FILE] ?? 0)) return found
  return { ...found, offsets: { ...found.offsets, [RECOVERY_POINT_FILE]: replayedOffset } }
}

export function expectedByCheckpoints(offsets: LoadedOffsets): ExpectedLog {
  return {
    logStartOffset: offsets['log-start-offset-checkpoint'] ?? 0,
    endOffset: knownEndOffset(offsets),
    cleanedOffset: offsets['cleaner-offset-checkpoint'] ?? 0,
  }
}

export function describeMissingLog(
  dir: LogDir,
  { name, offsets }: FoundPartition,
  assignment: MissingLogEvidence['assignment'],
): MissingLogEvidence {
  return {
    kind: 'missing-log',
    partition: name,
    dir: `${dir.path}/${name}`,
    hasCrashed: dir.hasCrashed,
    assignment,
    recoveryPoint: offsets[RECOVERY_POINT_FILE] ?? null,
    highWatermark: offsets['replication-offset-checkpoint'] ?? 0,
    logStartOffset: offsets['log-start-offset-checkpoint'] ?? 0,
    cleanedOffset: offsets['cleaner-offset-checkpoint'] ?? 0,
  }
}
