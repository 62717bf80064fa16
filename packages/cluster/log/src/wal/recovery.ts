/**
 * Replays the write-ahead log that a crash left behind, before any log of the directory is opened. Afterwards the
 * directory is what a crash of Apache Kafka could have left, with every acknowledged batch in its segment.
 *
 * A crash may interrupt any step. Segments are flushed before their markers are removed, and the markers before the
 * WAL, so the next attempt has the same result.
 */
import { type Disk, forEachConcurrently, readExisting } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { batchLeaderEpoch, batchSizeInBytes, lastOffsetOf } from '@ottla/protocol'
import type { LogDir } from '../directory/log-dir.ts'
import { CLEAN_SHUTDOWN_FILE } from '../directory/meta-properties.ts'
import { isNoSpace } from '../directory/no-space.ts'
import { EpochRecovery } from '../recovery/epoch-recovery.ts'
import { PartitionFiles } from '../recovery/partition-files.ts'
import { CORRUPT_SUFFIX, LOG_SUFFIX, offsetOfFileName, segmentFileName } from '../segment/format.ts'
import { type ScanEnd, scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { LogWorld } from '../types.ts'
import {
  decodeWalFile,
  parseMarkerFileName,
  parseReferenceFileName,
  partitionDigest,
  WAL_DIR,
  WAL_SUFFIX,
  type WalEntry,
  type WalFault,
} from './format.ts'

const CONCURRENCY = 8

export interface WalRecoveryResult {
  /** By `topic-partition`: the offset after the last replayed batch. Everything before it has been flushed. */
  readonly endOffsets: ReadonlyMap<string, number>
  readonly replayedBytes: number
  /** Evidence that acknowledged records are, or may be, missing. A torn tail is not a problem. */
  readonly problems: readonly string[]
}

interface JournalTarget {
  readonly partition: string
  readonly dir: string
  /** null if the segment was deleted. Ends with `.corrupt` once it is set aside. */
  path: string | null
}

interface MarkedSegment extends JournalTarget {
  readonly markerName: string
  readonly baseOffset: number
  /** Retention creates the next segment before it deletes one, so a missing last segment was lost. */
  readonly isLast: boolean
  /** According to the WAL, this many bytes of the segment must be valid. */
  expectedSize: number
}

/**
 * Resolves to null if there was nothing to recover. A segment that provably lacks batches is renamed `.corrupt`, so the
 * broker copies its partition from another replica. If a loss is possible, the directory stops vouching for the
 * affected partitions (`LogDir.distrustPartitions`). Throws DiskError, and then the WAL stays.
 */
export async function recoverWal(
  world: Pick<LogWorld, 'disk' | 'logger'>,
  dir: LogDir,
  partitionDirs: readonly string[],
): Promise<WalRecoveryResult | null> {
  const { disk, logger } = world
  const hasWal = (await disk.stat(`${dir.path}/${WAL_DIR}`)) !== null
  if (!hasWal && dir.cleanShutdown !== null) return null
  const segments = await findMarkedSegments(disk, partitionDirs, hasWal)
  if (!hasWal && segments.size === 0) return null
  try {
    const unmarked = await findUnmarkedSegments(
      disk,
      hasWal ? await disk.list(`${dir.path}/${WAL_DIR}`) : [],
      partitionDirs,
      segments,
    )
    return await new WalRecovery(world, dir, segments, unmarked).run(hasWal)
  } catch (error) {
    if (isNoSpace(error)) {
      const remedy = `free space and try again. Do not delete ${WAL_DIR}: it contains acknowledged records`
      logger.log('error', 'the disk is too full to replay the write-ahead log', { dir: dir.path, remedy })
    }
    throw error
  }
}

/** Those of `partitionDirs` for which the WAL of `logDir` has entries. Throws DiskError. */
export async function findJournaled(
  disk: Disk,
  logDir: string,
  partitionDirs: readonly string[],
): Promise<Set<string>> {
  const walDir = `${logDir}/${WAL_DIR}`
  const journaled = new Set<string>()
  const segments = await findMarkedSegments(disk, partitionDirs, false)
  if (segments.size === 0 || (await disk.stat(walDir)) === null) return journaled
  for (const { name } of await disk.list(walDir)) {
    const baseLsn = offsetOfFileName(name, WAL_SUFFIX)
    if (baseLsn === null) continue
    for (const { markerId } of decodeWalFile(await readExisting(disk, `${walDir}/${name}`), baseLsn).entries) {
      const segment = segments.get(markerId)
      if (segment !== undefined) journaled.add(segment.dir)
    }
  }
  return journaled
}

/** By marker id. Directories that were renamed `-delete` or `-stray` are not partitions, so their markers are void. */
async function findMarkedSegments(
  disk: Disk,
  partitionDirs: readonly string[],
  hasWal: boolean,
): Promise<Map<number, MarkedSegment>> {
  const segments = new Map<number, MarkedSegment>()
  await forEachConcurrently(partitionDirs, CONCURRENCY, async (dir) => {
    const partition = partitionOf(dir)
    // After a kill, a marker may have been removed only in the page cache. It must not return once the WAL is gone.
    if (hasWal) await disk.syncDir(dir)
    const names = (await disk.list(dir)).map(({ name }) => name)
    for (const markerName of names) {
      const marker = parseMarkerFileName(markerName)
      if (marker === null) continue
      const logName = segmentFileName(marker.baseOffset, LOG_SUFFIX)
      const name = [logName, logName + CORRUPT_SUFFIX].find((candidate) => names.includes(candidate))
      const path = name === undefined ? null : `${dir}/${name}`
      const { baseOffset } = marker
      const isLast = names.every((other) => (offsetOfFileName(other, LOG_SUFFIX) ?? -1) <= baseOffset)
      segments.set(marker.id, { partition, dir, markerName, baseOffset, path, isLast, expectedSize: 0 })
    }
  })
  return segments
}

/** The segments whose marker is listed in the WAL, but is gone, by its id. The loader reports a missing segment. */
async function findUnmarkedSegments(
  disk: Disk,
  walFiles: readonly { readonly name: string }[],
  partitionDirs: readonly string[],
  marked: ReadonlyMap<number, MarkedSegment>,
): Promise<Map<number, JournalTarget>> {
  const dirs = new Map(partitionDirs.map((dir) => [partitionDigest(partitionOf(dir)), dir]))
  const segments = new Map<number, JournalTarget>()
  for (const { id, baseOffset, digest } of walFiles.flatMap(({ name }) => parseReferenceFileName(name) ?? [])) {
    const dir = dirs.get(digest)
    if (dir === undefined || marked.has(id)) continue
    const path = `${dir}/${segmentFileName(baseOffset, LOG_SUFFIX)}`
    if ((await disk.stat(path)) !== null) segments.set(id, { partition: partitionOf(dir), dir, path })
  }
  return segments
}

function partitionOf(dir: string): string {
  return dir.slice(dir.lastIndexOf('/') + 1)
}

class WalRecovery {
  readonly #world: Pick<LogWorld, 'disk' | 'logger'>
  readonly #dir: LogDir
  readonly #walDir: string
  readonly #segments: Map<number, MarkedSegment>
  /** Segments whose entries are compared but not replayed, because other records may be at the same positions. */
  readonly #compared: Map<number, JournalTarget>
  #logStartOffsets = new Map<string, number>()
  #cleanedOffsets = new Map<string, number>()
  readonly #damagedFiles: string[] = []
  readonly #problems: string[] = []
  readonly #endOffsets = new Map<string, number>()
  #replayedBytes = 0

  constructor(
    world: Pick<LogWorld, 'disk' | 'logger'>,
    dir: LogDir,
    segments: ReadonlyMap<number, MarkedSegment>,
    unmarked: ReadonlyMap<number, JournalTarget>,
  ) {
    this.#world = world
    this.#dir = dir
    this.#walDir = `${dir.path}/${WAL_DIR}`
    this.#segments = new Map(segments)
    this.#compared = new Map(unmarked)
  }

  async run(hasWal: boolean): Promise<WalRecoveryResult> {
    const { disk, logger } = this.#world
    const { path } = this.#dir
    // After a kill, a partition may have been renamed only in the page cache. It must not return without its records.
    await disk.syncDir(path)
    const files = hasWal ? await disk.list(this.#walDir) : []
    const baseLsns = files.flatMap(({ name }) => offsetOfFileName(name, WAL_SUFFIX) ?? [])
    const marked = [...this.#segments.values()]
    if (marked.length > 0 && baseLsns.length === 0) {
      await this.#report(`${this.#walDir} is missing or empty, but partitions depend on it`)
    }
    // It is a leftover of an earlier copy, or a broker has run without it since the crash.
    const isStale = files.some(({ name }) => name === CLEAN_SHUTDOWN_FILE)
    this.#logStartOffsets = await this.#dir.readCheckpoint('log-start-offset-checkpoint')
    this.#cleanedOffsets = await this.#dir.readCheckpoint('cleaner-offset-checkpoint')
    for (const [id, segment] of this.#segments) {
      if (!isStale && !(await this.#isCompacted(segment))) continue
      this.#segments.delete(id)
      this.#compared.set(id, segment)
    }
    if (this.#segments.size > 0) await this.#replay(baseLsns)
    if (this.#compared.size > 0) {
      for (const baseLsn of baseLsns) await this.#compare(baseLsn, isStale)
    }
    await forEachConcurrently(marked, CONCURRENCY, async ({ dir, markerName }) => {
      await disk.remove(`${dir}/${markerName}`)
      await disk.syncDir(dir)
    })
    for (const name of this.#damagedFiles) await disk.rename(`${this.#walDir}/${name}`, this.#quarantinePath(name))
    await disk.removeDir(this.#walDir)
    await disk.syncDir(path)
    const fields = { dir: path, partitions: this.#endOffsets.size, bytes: this.#replayedBytes }
    logger.log(
      'info',
      isStale ? 'removed a write-ahead log from before the last clean stop' : 'replayed the write-ahead log',
      fields,
    )
    return { endOffsets: this.#endOffsets, replayedBytes: this.#replayedBytes, problems: this.#problems }
  }

  /**
   * A segment is flushed and its marker removed before the next one receives a write, and long before compaction
   * rewrites it. Such a marker is therefore a leftover of an earlier copy.
   */
  async #isCompacted({ partition, dir, baseOffset }: MarkedSegment): Promise<boolean> {
    if (baseOffset >= (this.#cleanedOffsets.get(partition) ?? 0)) return false
    const { disk } = this.#world
    for (const { name } of await disk.list(dir)) {
      const isLater = (offsetOfFileName(name, LOG_SUFFIX) ?? -1) > baseOffset
      if (isLater && ((await disk.stat(`${dir}/${name}`))?.size ?? 0) > 0) return true
    }
    return false
  }

  async #replay(baseLsns: readonly number[]): Promise<void> {
    for (const [i, baseLsn] of baseLsns.entries()) await this.#replayFile(baseLsn, baseLsns[i + 1] ?? null)
    if (this.#damagedFiles.length === 0) return
    await forEachConcurrently(this.#segments.values(), CONCURRENCY, (segment) => this.#verify(segment))
  }

  async #replayFile(baseLsn: number, nextLsn: number | null): Promise<void> {
    const { disk, logger } = this.#world
    const name = segmentFileName(baseLsn, WAL_SUFFIX)
    const path = `${this.#walDir}/${name}`
    const { entries, faults, lastCommitStart, end } = decodeWalFile(await readExisting(disk, path), baseLsn)
    const wasFlushed = ({ position }: WalFault): boolean => nextLsn !== null || position < lastCommitStart
    // The last commit may have been acknowledged too, unless a part of it never reached the disk.
    const isTorn = faults.some((fault) => !wasFlushed(fault) && fault.isIncomplete)
    const damage = isTorn ? faults.filter(wasFlushed) : faults
    if (isTorn) logger.log('warn', 'the last commit before the crash was incomplete and was discarded', { file: path })
    const hasGap = nextLsn !== null && baseLsn + end !== nextLsn
    if (damage.length > 0 || hasGap) {
      this.#damagedFiles.push(name)
      await this.#report(
        `${path} is damaged at position ${damage[0]?.position ?? end}; it is kept as ${this.#quarantinePath(name)}`,
        hasGap ? [...this.#segments.values()] : affectedBy(damage, this.#segments),
      )
    }
    for (const entry of [...entries, ...faults.filter(wasFlushed).flatMap((fault) => fault.entry ?? [])]) {
      const segment = this.#segments.get(entry.markerId)
      if (segment !== undefined) segment.expectedSize = Math.max(segment.expectedSize, entry.position + entry.length)
    }
    const bySegment = Map.groupBy(entries, ({ markerId }) => this.#segments.get(markerId))
    await forEachConcurrently(bySegment, CONCURRENCY, async ([segment, ownEntries]) => {
      if (segment?.path === null && segment.isLast) await this.#recreate(segment)
      if (segment?.path != null) await this.#write(segment, coalesce(ownEntries))
    })
  }

  /** The WAL may hold all of the segment's batches, but cannot show that no direct write followed its last entry. */
  async #recreate(segment: MarkedSegment): Promise<void> {
    const { disk } = this.#world
    const path = `${segment.dir}/${segmentFileName(segment.baseOffset, LOG_SUFFIX)}`
    await this.#report(`${path} was deleted; its records in the write-ahead log are restored`, [segment])
    await (await disk.open(path, 'create')).close()
    await disk.syncDir(segment.dir)
    segment.path = path
  }

  /** An interrupted revocation or recovery leaves unmarked segments too, but these hold all their entries. */
  async #compare(baseLsn: number, isStale: boolean): Promise<void> {
    const { disk } = this.#world
    const name = segmentFileName(baseLsn, WAL_SUFFIX)
    const { entries, faults } = decodeWalFile(await readExisting(disk, `${this.#walDir}/${name}`), baseLsn)
    // The copy of a running broker's WAL may have incomplete entries. Damaged ones cannot be compared.
    const damage = isStale ? faults.filter(({ isIncomplete }) => !isIncomplete) : []
    const incomplete = new Set(affectedBy(damage, this.#compared))
    for (const [segment, ownEntries] of Map.groupBy(entries, ({ markerId }) => this.#compared.get(markerId))) {
      if (segment !== undefined && !(await this.#isAccountedFor(segment, ownEntries))) incomplete.add(segment)
    }
    if (incomplete.size === 0) return
    if (!this.#damagedFiles.includes(name)) this.#damagedFiles.push(name)
    const cause = isStale
      ? 'the write-ahead log predates the last clean stop'
      : 'their .wal-marker file was deleted or is outdated'
    await this.#report(
      `records could not be replayed because ${cause}; they are kept in ${this.#quarantinePath(name)}`,
      [...incomplete],
    )
  }

  /**
   * True if each batch is stored, or was removed by retention or compaction. An offset and a leader epoch identify a
   * record, so a compacted log that has this epoch at this offset did contain the batch.
   */
  async #isAccountedFor({ partition, dir, path }: JournalTarget, entries: readonly WalEntry[]): Promise<boolean> {
    const { disk } = this.#world
    const files = await PartitionFiles.in(disk, dir)
    const { epochs, logStartOffset } = await EpochRecovery.load(files, this.#logStartOffsets.get(partition) ?? 0)
    const cleanedOffset = this.#cleanedOffsets.get(partition) ?? 0
    const remaining: WalEntry[] = []
    for (const entry of entries) {
      const batches = entry.chunks[0]!
      for (let at = 0, length = 0; at < batches.length; at += length) {
        length = batchSizeInBytes(batches, at)
        const offset = lastOffsetOf(batches, at)
        const isCompacted = offset < cleanedOffset && epochs.epochForOffset(offset) === batchLeaderEpoch(batches, at)
        if (offset < logStartOffset || isCompacted) continue
        remaining.push({ ...entry, position: entry.position + at, length, chunks: [batches.subarray(at, at + length)] })
      }
    }
    return remaining.length === 0 || (path !== null && (await contains(disk, path, coalesce(remaining))))
  }

  /** Also writes bytes that the file seems to have: after a failed flush, they may exist only in the page cache. */
  async #write(segment: MarkedSegment, ranges: readonly Range[]): Promise<void> {
    const { disk } = this.#world
    // A write beyond the end would leave zeros, which the loader would cut off as a torn tail.
    let size = (await disk.stat(segment.path!))?.size ?? 0
    for (const { position, end } of ranges) {
      if (position > size) await this.#setAside(segment, size)
      size = Math.max(size, end)
    }
    const file = await disk.open(segment.path!, 'write')
    try {
      for (const { position, end, chunks } of ranges) {
        await file.write(chunks, position)
        this.#replayedBytes += end - position
      }
      await file.sync()
    } finally {
      await file.close()
    }
    const batches = ranges.at(-1)!.chunks.at(-1)!
    for (let position = 0; position < batches.length; position += batchSizeInBytes(batches, position)) {
      this.#endOffsets.set(segment.partition, lastOffsetOf(batches, position) + 1)
    }
  }

  /** A lost entry is harmless if its batches had already been written back. */
  async #verify(segment: MarkedSegment): Promise<void> {
    if (segment.path === null) return
    const file = await this.#world.disk.open(segment.path, 'read')
    const scan = scanOptionsFrom({ baseOffset: segment.baseOffset, writtenSize: segment.expectedSize }, 0)
    let result: ScanEnd
    try {
      result = await scanBatches(file, { ...scan, verifyCrc: true }, () => {})
    } finally {
      await file.close()
    }
    if (result.fault !== null) await this.#setAside(segment, result.end)
  }

  async #setAside(segment: MarkedSegment, position: number): Promise<void> {
    const path = segment.path!
    if (path.endsWith(CORRUPT_SUFFIX)) return
    segment.path = path + CORRUPT_SUFFIX
    await this.#report(`${path} lacks records at position ${position}; it is kept as ${segment.path}`, [segment])
    await this.#world.disk.rename(path, segment.path)
    await this.#world.disk.syncDir(segment.dir)
  }

  /** Without `affected`, any partition of the directory may have lost records. */
  async #report(problem: string, affected?: readonly { readonly partition: string }[]): Promise<void> {
    this.#problems.push(problem)
    this.#world.logger.log('error', 'acknowledged records may be missing after the replay of the write-ahead log', {
      problem,
    })
    // The offsets are added when the logs are opened.
    for (const { partition } of affected ?? this.#segments.values()) {
      this.#dir.losses.add({ partition, status: 'suspected', ranges: [], reason: problem })
    }
    await this.#dir.losses.save()
    if (affected === undefined) await this.#dir.distrust()
    else await this.#dir.distrustPartitions(affected.map(({ partition }) => partition))
  }

  #quarantinePath(name: string): string {
    return `${this.#dir.path}/${name}${CORRUPT_SUFFIX}`
  }
}

/** An entry's header has its own checksum, so an intact one reliably names the segment of a damaged payload. */
function affectedBy(faults: readonly WalFault[], segments: ReadonlyMap<number, JournalTarget>): JournalTarget[] {
  if (faults.some(({ entry }) => entry === null)) return [...segments.values()]
  return faults.flatMap(({ entry }) => segments.get(entry!.markerId) ?? [])
}

interface Range {
  readonly position: number
  end: number
  readonly chunks: Buffer[]
}

async function contains(disk: Disk, path: string, ranges: readonly Range[]): Promise<boolean> {
  const file = await disk.open(path, 'read')
  try {
    for (const { position, end, chunks } of ranges) {
      const stored = Buffer.alloc(end - position)
      const length = await file.read(stored, position)
      if (!stored.subarray(0, length).equals(Buffer.concat(chunks))) return false
    }
    return true
  } finally {
    await file.close()
  }
}

/** Joins adjacent entries of one segment. Direct writes leave gaps between them. */
function coalesce(entries: readonly WalEntry[]): Range[] {
  const ranges: Range[] = []
  for (const { position, length, chunks } of entries) {
    if (ranges.at(-1)?.end !== position) ranges.push({ position, end: position, chunks: [] })
    const range = ranges.at(-1)!
    range.end += length
    pushAll(range.chunks, chunks)
  }
  return ranges
}
