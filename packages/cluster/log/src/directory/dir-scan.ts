/** Lists the partitions in a log directory with their offsets from the checkpoints. */
import { type Disk, type DiskEntry, DiskError } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import type { LoadedOffsets, PartitionName } from '../manager/current-logs.ts'
import { isTopicMarker } from '../recovery/topic-marker.ts'
import {
  CORRUPT_SUFFIX,
  DELETE_DIR_SUFFIX,
  FUTURE_DIR_SUFFIX,
  LOG_SUFFIX,
  offsetOfFileName,
  PARTITION_METADATA_FILE,
  parsePartitionDir,
  STRAY_DIR_SUFFIX,
  SWAP_SUFFIX,
  suffixedDirName,
} from '../segment/format.ts'
import type { LogWorld } from '../types.ts'
import type { CheckpointName, LogDir } from './log-dir.ts'

/** The metadata log: Raft opens it. */
export const METADATA_DIR = '__cluster_metadata-0'

export interface FoundPartition extends PartitionName {
  /** `topic-partition`, the name of the directory. */
  readonly name: string
  readonly offsets: LoadedOffsets
}

export interface DirScan {
  readonly partitions: readonly FoundPartition[]
  /** Partitions that the checkpoints list, but whose directory is gone. */
  readonly missing: readonly FoundPartition[]
  /** Paths of directories that an earlier process had renamed for deletion. */
  readonly deleted: readonly string[]
  /** Unfinished copies of partitions that were moving to this directory. `name` is `topic-partition`. */
  readonly future: readonly { readonly name: string; readonly path: string }[]
}

/**
 * Throws DiskError, also for a partition's symbolic link whose target is missing. That disk may only be unmounted, so
 * the partition must neither count as lost nor have its entries in the write-ahead log discarded.
 */
async function listLogDir(disk: Disk, logDir: string): Promise<DiskEntry[]> {
  const entries = await disk.list(logDir)
  for (const { name, isDirectory } of entries) {
    const path = `${logDir}/${name}`
    if (!isDirectory && parsePartitionDir(name) !== null && (await disk.stat(path)) === null) {
      throw new DiskError('follow the symbolic link', path, 'ENOENT')
    }
  }
  return entries
}

/** Throws DiskError. */
export async function scanDir(disk: Disk, dir: LogDir): Promise<DirScan> {
  const names: readonly CheckpointName[] = [
    'recovery-point-offset-checkpoint',
    'replication-offset-checkpoint',
    'log-start-offset-checkpoint',
    'cleaner-offset-checkpoint',
  ]
  const checkpoints = new Map<CheckpointName, Map<string, number>>()
  for (const name of names) checkpoints.set(name, await dir.readCheckpoint(name))
  const describe = (name: string): FoundPartition[] => {
    const partition = parsePartitionDir(name)
    if (partition === null) return []
    const offsets: Partial<Record<CheckpointName, number>> = {}
    for (const [checkpoint, listed] of checkpoints) {
      const offset = listed.get(name)
      if (offset !== undefined) offsets[checkpoint] = offset
    }
    return [{ ...partition, name, offsets }]
  }
  const partitions: FoundPartition[] = []
  const deleted: string[] = []
  const future: { name: string; path: string }[] = []
  const entries = await listLogDir(disk, dir.path)
  dir.wasEmpty = entries.every(({ isDirectory }) => !isDirectory)
  for (const { name, isDirectory } of entries) {
    if (!isDirectory || name === METADATA_DIR) continue
    if (name.endsWith(DELETE_DIR_SUFFIX)) deleted.push(`${dir.path}/${name}`)
    if (name.endsWith(FUTURE_DIR_SUFFIX)) {
      // `orders-3.<32 hex>-future`
      future.push({ name: name.slice(0, name.lastIndexOf('.')), path: `${dir.path}/${name}` })
      continue
    }
    pushAll(partitions, describe(name))
  }
  // A crash can separate the renaming of a deleted partition from the update of the checkpoints.
  const deletedNames = deleted.map((path) => path.slice(dir.path.length + 1, path.lastIndexOf('.')))
  const known = new Set([...partitions.map(({ name }) => name), ...deletedNames])
  const missing = [...checkpoints.get('recovery-point-offset-checkpoint')!.keys()]
    .filter((name) => !known.has(name))
    .flatMap(describe)
  return { partitions, missing, deleted, future }
}

/** The offset that a log must have reached according to its checkpoints. */
export function knownEndOffset(offsets: LoadedOffsets): number {
  return Math.max(offsets['recovery-point-offset-checkpoint'] ?? 0, offsets['replication-offset-checkpoint'] ?? 0)
}

/**
 * Removes a partition directory that contains no segment, and returns true if it did. Either its segments were lost or
 * the broker crashed before creating one. The log then counts as missing, and cannot lead until it is replicated again.
 */
export async function dropIfNoSegment(
  { disk, random, logger }: LogWorld,
  dir: LogDir,
  found: FoundPartition,
): Promise<boolean> {
  const path = `${dir.path}/${found.name}`
  const names = (await disk.list(path)).map(({ name }) => name)
  const suffixes = [LOG_SUFFIX, LOG_SUFFIX + CORRUPT_SUFFIX, LOG_SUFFIX + SWAP_SUFFIX]
  if (names.some((name) => suffixes.some((suffix) => offsetOfFileName(name, suffix) !== null))) return false
  if (names.every((name) => name.startsWith(PARTITION_METADATA_FILE) || isTopicMarker(name))) {
    logger.log('warn', 'removing an empty partition directory', { dir: path })
    await disk.removeDir(path)
  } else {
    const unique = random.bytes(16).toString('hex')
    const kept = `${dir.path}/${suffixedDirName(found.topic, found.partition, unique, STRAY_DIR_SUFFIX)}`
    logger.log('error', 'all segments of a partition are missing; setting its directory aside', { dir: kept })
    await disk.rename(path, kept)
  }
  await disk.syncDir(dir.path)
  return true
}

export interface StrayDirectory {
  readonly path: string
  readonly bytes: number
  /** The last change of the directory or of a file in it, in ms since the epoch. */
  readonly modifiedMs: number
}

/** The directories that a broker has set aside. It never uses them again. Throws DiskError. */
export async function findStrayDirectories(disk: Disk, logDir: string): Promise<StrayDirectory[]> {
  const strays: StrayDirectory[] = []
  for (const { name, isDirectory } of await disk.list(logDir)) {
    if (!isDirectory || !name.endsWith(STRAY_DIR_SUFFIX)) continue
    const path = `${logDir}/${name}`
    let bytes = 0
    let modifiedMs = (await disk.stat(path))?.modifiedMs ?? 0
    for (const file of await disk.list(path)) {
      const stat = await disk.stat(`${path}/${file.name}`)
      bytes += stat?.size ?? 0
      modifiedMs = Math.max(modifiedMs, stat?.modifiedMs ?? 0)
    }
    strays.push({ path, bytes, modifiedMs })
  }
  return strays
}
