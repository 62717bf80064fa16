/** Gathers the evidence about the write-ahead log that a crash or a copy left behind. It changes no file. */
import { type Disk, forEachConcurrently, readExisting } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import { batchLeaderEpoch, batchSizeInBytes, lastOffsetOf } from '@ottla/protocol'
import type { LogDir } from '../directory/log-dir.ts'
import { CLEAN_SHUTDOWN_FILE } from '../directory/meta-properties.ts'
import { localStartOf } from '../directory/segment-inventory.ts'
import { EpochRecovery } from '../recovery/epoch-recovery.ts'
import type { JournaledSegmentEvidence, WalEvidence, WalFileEvidence } from '../recovery/evidence.ts'
import { PartitionFiles } from '../recovery/partition-files.ts'
import { CORRUPT_SUFFIX, LOG_SUFFIX, offsetOfFileName, segmentFileName } from '../segment/format.ts'
import {
  type DecodedWalFile,
  decodeWalFile,
  parseMarkerFileName,
  parseReferenceFileName,
  partitionDigest,
  WAL_DIR,
  WAL_SUFFIX,
  type WalEntry,
} from './format.ts'

export const CONCURRENCY = 8

interface JournalTarget extends Pick<JournaledSegmentEvidence, 'partition' | 'path' | 'file'> {
  readonly dir: string
}

export interface MarkedSegment extends JournalTarget {
  readonly markerName: string
  readonly baseOffset: number
  readonly isLast: boolean
}

/** Reads one file at a time, because all of them may not fit into memory. Usually there is only one. */
export class WalReader {
  readonly path: string
  readonly names: readonly string[]
  /** Without the files that the inventory declares to be checkpointed. */
  readonly baseLsns: readonly number[]
  readonly #disk: Disk
  #last: { readonly baseLsn: number; readonly file: DecodedWalFile } | null = null

  private constructor(disk: Disk, path: string, names: readonly string[], startLsn: number) {
    this.#disk = disk
    this.path = path
    this.names = names
    const all = names.flatMap((name) => offsetOfFileName(name, WAL_SUFFIX) ?? [])
    const live = all.filter((baseLsn) => baseLsn >= startLsn)
    // An earlier release begins at a random number, and may have crashed before it rewrote the inventory.
    this.baseLsns = live.length > 0 ? live : all
  }

  /** A missing WAL is an empty one. Throws DiskError. */
  static async in(disk: Disk, dir: LogDir): Promise<WalReader> {
    const path = `${dir.path}/${WAL_DIR}`
    const files = (await disk.stat(path)) === null ? [] : await disk.list(path)
    return new WalReader(
      disk,
      path,
      files.map(({ name }) => name),
      dir.inventory.walStartLsn,
    )
  }

  async read(baseLsn: number): Promise<DecodedWalFile> {
    if (this.#last?.baseLsn !== baseLsn) {
      this.#last = null
      const bytes = await readExisting(this.#disk, `${this.path}/${segmentFileName(baseLsn, WAL_SUFFIX)}`)
      this.#last = { baseLsn, file: decodeWalFile(bytes, baseLsn) }
    }
    return this.#last.file
  }
}

/** Those of `partitionDirs` for which the WAL of `dir` has entries. Throws DiskError. */
export async function findJournaled(disk: Disk, dir: LogDir, partitionDirs: readonly string[]): Promise<Set<string>> {
  const journaled = new Set<string>()
  const segments = await findMarkedSegments(disk, partitionDirs)
  if (segments.size === 0) return journaled
  const wal = await WalReader.in(disk, dir)
  for (const baseLsn of wal.baseLsns) {
    for (const { markerId } of (await wal.read(baseLsn)).entries) {
      const segment = segments.get(markerId)
      if (segment !== undefined) journaled.add(segment.dir)
    }
  }
  return journaled
}

/** By marker id. Directories that were renamed `-delete` or `-stray` are not partitions, so their markers are void. */
export async function findMarkedSegments(
  disk: Disk,
  partitionDirs: readonly string[],
): Promise<Map<number, MarkedSegment>> {
  const segments = new Map<number, MarkedSegment>()
  await forEachConcurrently(partitionDirs, CONCURRENCY, async (dir) => {
    const partition = partitionOf(dir)
    const names = (await disk.list(dir)).map(({ name }) => name)
    for (const markerName of names) {
      const marker = parseMarkerFileName(markerName)
      if (marker === null) continue
      const { baseOffset } = marker
      const name = segmentFileName(baseOffset, LOG_SUFFIX)
      const absence = names.includes(name + CORRUPT_SUFFIX) ? 'set-aside' : 'missing'
      const file = names.includes(name) ? 'present' : absence
      const isLast = names.every((other) => (offsetOfFileName(other, LOG_SUFFIX) ?? -1) <= baseOffset)
      segments.set(marker.id, { partition, dir, markerName, baseOffset, path: `${dir}/${name}`, file, isLast })
    }
  })
  return segments
}

/** Throws DiskError. */
export async function inspectWal(
  disk: Disk,
  dir: LogDir,
  wal: WalReader,
  partitionDirs: readonly string[],
  marked: ReadonlyMap<number, MarkedSegment>,
): Promise<WalEvidence> {
  // It is a leftover of an earlier copy, or a broker has run without it since the crash.
  const isStale = wal.names.includes(CLEAN_SHUTDOWN_FILE)
  const checkpoints = {
    logStartOffsets: await dir.readCheckpoint('log-start-offset-checkpoint'),
    cleanedOffsets: await dir.readCheckpoint('cleaner-offset-checkpoint'),
    localStartOffsetOf: (partition: string) => localStartOf(dir.inventory.of(partition)),
  }
  const compared = await findUnmarkedSegments(disk, wal.names, partitionDirs, marked)
  const replayed = new Map<number, SegmentCoverage>()
  for (const [markerId, segment] of marked) {
    if (isStale || (await isOutlived(disk, segment, checkpoints))) compared.set(markerId, segment)
    else replayed.set(markerId, new SegmentCoverage(markerId, segment, (await disk.stat(segment.path))?.size ?? 0))
  }
  const files: WalFileEvidence[] = []
  for (const [index, baseLsn] of wal.baseLsns.entries()) {
    const { entries, ...decoded } = await wal.read(baseLsn)
    const unmatchedMarkerIds: number[] = []
    for (const [markerId, ownEntries] of Map.groupBy(entries, (entry) => entry.markerId)) {
      replayed.get(markerId)?.add(ownEntries)
      const segment = compared.get(markerId)
      if (segment === undefined || (await isAccountedFor(disk, segment, ownEntries, checkpoints))) continue
      unmatchedMarkerIds.push(markerId)
    }
    const [name, nextLsn] = [segmentFileName(baseLsn, WAL_SUFFIX), wal.baseLsns[index + 1]]
    const paths = { path: `${wal.path}/${name}`, keptPath: `${dir.path}/${name}${CORRUPT_SUFFIX}` }
    files.push({
      ...decoded,
      ...paths,
      expectedEnd: nextLsn === undefined ? null : nextLsn - baseLsn,
      unmatchedMarkerIds,
    })
  }
  return {
    kind: 'wal',
    path: wal.path,
    isStale,
    markedPartitions: Array.from(marked.values(), ({ partition }) => partition),
    segments: Array.from(replayed.values(), ({ evidence }) => evidence),
    comparedSegments: Array.from(compared, ([markerId, { partition }]) => ({ markerId, partition })),
    files,
  }
}

/** Follows which bytes of a segment its file and its entries provide. */
class SegmentCoverage {
  readonly evidence: { -readonly [Key in keyof JournaledSegmentEvidence]: JournaledSegmentEvidence[Key] }
  readonly #fileSize: number

  constructor(markerId: number, { partition, path, file, isLast }: MarkedSegment, fileSize: number) {
    this.evidence = { markerId, partition, path, file, isLast, journaledSize: 0, holePosition: null }
    this.#fileSize = fileSize
  }

  add(entries: readonly WalEntry[]): void {
    const { evidence } = this
    for (const { position, length } of entries) {
      const size = Math.max(this.#fileSize, evidence.journaledSize)
      if (position > size) evidence.holePosition ??= size
      evidence.journaledSize = Math.max(evidence.journaledSize, position + length)
    }
  }
}

/** The segments whose marker is listed in the WAL, but is gone, by its id. The loader reports a missing segment. */
async function findUnmarkedSegments(
  disk: Disk,
  walNames: readonly string[],
  partitionDirs: readonly string[],
  marked: ReadonlyMap<number, MarkedSegment>,
): Promise<Map<number, JournalTarget>> {
  const dirs = new Map(partitionDirs.map((dir) => [partitionDigest(partitionOf(dir)), dir]))
  const segments = new Map<number, JournalTarget>()
  for (const { id, baseOffset, digest } of walNames.flatMap((name) => parseReferenceFileName(name) ?? [])) {
    const dir = dirs.get(digest)
    if (dir === undefined || marked.has(id)) continue
    const path = `${dir}/${segmentFileName(baseOffset, LOG_SUFFIX)}`
    if ((await disk.stat(path)) !== null) segments.set(id, { partition: partitionOf(dir), dir, path, file: 'present' })
  }
  return segments
}

function partitionOf(dir: string): string {
  return dir.slice(dir.lastIndexOf('/') + 1)
}

/** By `topic-partition`. */
interface CheckpointedOffsets {
  readonly logStartOffsets: ReadonlyMap<string, number>
  readonly cleanedOffsets: ReadonlyMap<string, number>
  /** A tiered log has the earlier records in its object store. */
  readonly localStartOffsetOf: (partition: string) => number
}

/**
 * A segment is flushed and its marker removed before the next one receives a write, and long before compaction
 * rewrites it or retention deletes it. Such a marker is therefore a leftover of an earlier copy.
 */
async function isOutlived(
  disk: Disk,
  { partition, dir, baseOffset }: MarkedSegment,
  { logStartOffsets, cleanedOffsets, localStartOffsetOf }: CheckpointedOffsets,
): Promise<boolean> {
  const startOffset = Math.max(logStartOffsets.get(partition) ?? 0, localStartOffsetOf(partition))
  if (baseOffset >= Math.max(cleanedOffsets.get(partition) ?? 0, startOffset)) return false
  for (const { name } of await disk.list(dir)) {
    const isLater = (offsetOfFileName(name, LOG_SUFFIX) ?? -1) > baseOffset
    if (isLater && ((await disk.stat(`${dir}/${name}`))?.size ?? 0) > 0) return true
  }
  return false
}

/**
 * True if each batch is stored, or was removed by retention, tiering or compaction. An offset and a leader epoch
 * identify a record, so a compacted log that has this epoch at this offset did contain the batch.
 */
async function isAccountedFor(
  disk: Disk,
  segment: JournalTarget,
  entries: readonly WalEntry[],
  { logStartOffsets, cleanedOffsets, localStartOffsetOf }: CheckpointedOffsets,
): Promise<boolean> {
  const { partition, dir, file } = segment
  const files = await PartitionFiles.in(disk, dir)
  const { epochs, logStartOffset } = await EpochRecovery.load(files, logStartOffsets.get(partition) ?? 0)
  // An interrupted compaction has rewritten sealed segments beyond its checkpoint.
  const cleanedOffset = cleanedOffsets.has(partition) ? (files.offsetsOf(LOG_SUFFIX).at(-1) ?? 0) : 0
  const startOffset = Math.max(logStartOffset, localStartOffsetOf(partition))
  const remaining: WalEntry[] = []
  for (const entry of entries) {
    const batches = entry.chunks[0]!
    for (let at = 0, length = 0; at < batches.length; at += length) {
      length = batchSizeInBytes(batches, at)
      const offset = lastOffsetOf(batches, at)
      const wasCompacted = offset < cleanedOffset && epochs.epochForOffset(offset) === batchLeaderEpoch(batches, at)
      if (offset < startOffset || wasCompacted) continue
      remaining.push({ ...entry, position: entry.position + at, length, chunks: [batches.subarray(at, at + length)] })
    }
  }
  return (
    remaining.length === 0 ||
    (file !== 'missing' && (await contains(disk, currentPathOf(segment), coalesce(remaining))))
  )
}

export function currentPathOf({ path, file }: Pick<JournalTarget, 'path' | 'file'>): string {
  return file === 'set-aside' ? path + CORRUPT_SUFFIX : path
}

export interface Range {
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
export function coalesce(entries: readonly WalEntry[]): Range[] {
  const ranges: Range[] = []
  for (const { position, length, chunks } of entries) {
    if (ranges.at(-1)?.end !== position) ranges.push({ position, end: position, chunks: [] })
    const range = ranges.at(-1)!
    range.end += length
    pushAll(range.chunks, chunks)
  }
  return ranges
}
