/**
 * Replays the write-ahead log that a crash left behind, before any log of the directory is opened. Afterwards the
 * directory is what a crash of Apache Kafka could have left, with every acknowledged batch in its segment.
 *
 * A crash may interrupt any step. Segments are flushed before their markers are removed, and the markers before the
 * WAL, so the next attempt has the same result.
 */
import { type Disk, forEachConcurrently, parentOf } from '@ottla/base'
import { batchSizeInBytes, lastOffsetOf } from '@ottla/protocol'
import type { LogDir } from '../directory/log-dir.ts'
import { isNoSpace } from '../directory/no-space.ts'
import { actionsOf, logFindings, recordLosses, setSegmentsAside } from '../recovery/actions.ts'
import { decideRecovery, type RecoveryAction } from '../recovery/decision.ts'
import type { JournaledSegmentEvidence } from '../recovery/evidence.ts'
import { scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { LogWorld } from '../types.ts'
import { WAL_DIR } from './format.ts'
import {
  CONCURRENCY,
  coalesce,
  currentPathOf,
  findMarkedSegments,
  inspectWal,
  type MarkedSegment,
  type Range,
  WalReader,
} from './inspect-wal.ts'

export interface WalRecoveryResult {
  /** By `topic-partition`: the offset after the last replayed batch. Everything before it has been flushed. */
  readonly endOffsets: ReadonlyMap<string, number>
  readonly replayedBytes: number
}

type World = Pick<LogWorld, 'disk' | 'logger'>

/** Resolves to null if there was nothing to recover. Throws DiskError, and then the WAL stays. */
export async function recoverWal(
  world: World,
  dir: LogDir,
  partitionDirs: readonly string[],
): Promise<WalRecoveryResult | null> {
  const { disk, logger } = world
  const hasWal = (await disk.stat(`${dir.path}/${WAL_DIR}`)) !== null
  if (!hasWal && dir.cleanShutdown !== null) return null
  // After a kill, a marker may have been removed only in the page cache. It must not return once the WAL is gone.
  if (hasWal) await forEachConcurrently(partitionDirs, CONCURRENCY, (path) => disk.syncDir(path))
  const marked = await findMarkedSegments(disk, partitionDirs)
  if (!hasWal && marked.size === 0) return null
  try {
    return await recover(world, dir, partitionDirs, marked)
  } catch (error) {
    if (isNoSpace(error)) {
      const remedy = `free space and try again. Do not delete ${WAL_DIR}: it contains acknowledged records`
      logger.log('error', 'the disk is too full to replay the write-ahead log', { dir: dir.path, remedy })
    }
    throw error
  }
}

async function recover(
  world: World,
  dir: LogDir,
  partitionDirs: readonly string[],
  marked: ReadonlyMap<number, MarkedSegment>,
): Promise<WalRecoveryResult> {
  const { disk, logger } = world
  // After a kill, a partition may have been renamed only in the page cache. It must not return without its records.
  await disk.syncDir(dir.path)
  const wal = await WalReader.in(disk, dir)
  const evidence = await inspectWal(disk, dir, wal, partitionDirs, marked)
  const actions = decideRecovery(evidence)
  await prepareSegments(world, dir, actions)
  const result = await replay(disk, wal, targetsOf(evidence.segments, actions))
  const byPath = new Map(Array.from(marked.values(), (segment) => [segment.path, segment]))
  await forEachConcurrently(actionsOf(actions, 'verify-segment'), CONCURRENCY, async ({ path, size }) => {
    const { partition, baseOffset } = byPath.get(path)!
    const faultPosition = await findFault(disk, path, baseOffset, size)
    await prepareSegments(world, dir, decideRecovery({ kind: 'replay', partition, path, faultPosition }))
  })
  await forEachConcurrently(marked.values(), CONCURRENCY, async (segment) => {
    await disk.remove(`${segment.dir}/${segment.markerName}`)
    await disk.syncDir(segment.dir)
  })
  const keptPaths = new Map(actionsOf(actions, 'keep-wal-file').map(({ path, keptPath }) => [path, keptPath]))
  for (const [path, keptPath] of keptPaths) await disk.rename(path, keptPath)
  await disk.removeDir(wal.path)
  await disk.syncDir(dir.path)
  logger.log(
    'info',
    evidence.isStale ? 'removed a write-ahead log from before the last clean stop' : 'replayed the write-ahead log',
    { dir: dir.path, partitions: result.endOffsets.size, bytes: result.replayedBytes },
  )
  return result
}

async function prepareSegments(
  { disk, logger }: World,
  dir: LogDir,
  actions: readonly RecoveryAction[],
): Promise<void> {
  logFindings(logger, actions)
  await recordLosses(dir, actions)
  for (const { path } of actionsOf(actions, 'recreate-segment')) {
    await (await disk.open(path, 'create')).close()
    await disk.syncDir(parentOf(path))
  }
  await setSegmentsAside(disk, actions)
}

/** By marker id: the files that exist after `prepareSegments`. One that was set aside gets its entries too. */
function targetsOf(
  segments: readonly JournaledSegmentEvidence[],
  actions: readonly RecoveryAction[],
): Map<number, Pick<JournaledSegmentEvidence, 'partition' | 'path'>> {
  const changes = new Map<string, JournaledSegmentEvidence['file']>([
    ...actionsOf(actions, 'recreate-segment').map(({ path }) => [path, 'present'] as const),
    ...actionsOf(actions, 'set-aside').map(({ path }) => [path, 'set-aside'] as const),
  ])
  return new Map(
    segments
      .map((segment) => ({ ...segment, file: changes.get(segment.path) ?? segment.file }))
      .filter(({ file }) => file !== 'missing')
      .map((segment) => [segment.markerId, { partition: segment.partition, path: currentPathOf(segment) }]),
  )
}

async function replay(disk: Disk, wal: WalReader, targets: ReturnType<typeof targetsOf>): Promise<WalRecoveryResult> {
  const endOffsets = new Map<string, number>()
  let replayedBytes = 0
  for (const baseLsn of targets.size === 0 ? [] : wal.baseLsns) {
    const byTarget = Map.groupBy((await wal.read(baseLsn)).entries, ({ markerId }) => targets.get(markerId))
    await forEachConcurrently(byTarget, CONCURRENCY, async ([target, entries]) => {
      if (target === undefined) return
      await write(disk, target.path, coalesce(entries))
      for (const { length } of entries) replayedBytes += length
      const batches = entries.at(-1)!.chunks.at(-1)!
      for (let position = 0; position < batches.length; position += batchSizeInBytes(batches, position)) {
        endOffsets.set(target.partition, lastOffsetOf(batches, position) + 1)
      }
    })
  }
  return { endOffsets, replayedBytes }
}

/** Also writes bytes that the file seems to have: after a failed flush, they may exist only in the page cache. */
async function write(disk: Disk, path: string, ranges: readonly Range[]): Promise<void> {
  const file = await disk.open(path, 'write')
  try {
    for (const { position, chunks } of ranges) await file.write(chunks, position)
    await file.sync()
  } finally {
    await file.close()
  }
}

async function findFault(disk: Disk, path: string, baseOffset: number, size: number): Promise<number | null> {
  const file = await disk.open(path, 'read')
  try {
    const scan = { ...scanOptionsFrom({ baseOffset, writtenSize: size }, 0), verifyCrc: true }
    const { fault, end } = await scanBatches(file, scan, () => {})
    return fault === null ? null : end
  } finally {
    await file.close()
  }
}
