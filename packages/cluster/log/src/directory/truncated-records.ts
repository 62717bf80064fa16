/**
 * Keeps records that are about to be truncated. They go into a `-stray` directory as ordinary segment files, which
 * every tool for Kafka's files can read.
 *
 * Records that were probably committed stay until an operator deletes them. The tail that a crash leaves behind is
 * nearly always unacknowledged, so those copies expire and share a budget.
 */
import { DiskError, Mutex } from '@ottla/base'
import type { PartitionName } from '../manager/current-logs.ts'
import { LOG_SUFFIX, STRAY_DIR_SUFFIX, segmentFileName, suffixedDirName } from '../segment/format.ts'
import type { ReadableFile } from '../segment/scan.ts'
import { copyBytes } from '../segment/segment-files.ts'
import type { LogWorld } from '../types.ts'
import { findStrayDirectories, type StrayDirectory } from './dir-scan.ts'

const MAX_TAIL_BYTES = 2 ** 30
const MAX_TAIL_DISK_SHARE = 0.01
const TAIL_RETENTION_MS = 7 * 24 * 3600 * 1000
/** A copy counts as at least this size, because its directory and file occupy blocks too. */
const MIN_COPY_BYTES = 8192
const TAIL_DIR_PATTERN = /\.tail[0-9a-f]+-stray$/

/** The end of one segment file. */
export interface SegmentSuffix {
  readonly open: () => Promise<ReadableFile>
  /** The offset of the batch at `position`. */
  readonly offset: number
  readonly position: number
  readonly length: number
}

/** Both `keep` methods resolve to the new directory. They throw DiskError, also if the copy does not fit. */
export class TruncatedRecords {
  readonly #world: LogWorld
  readonly #logDir: string
  readonly #mutex = new Mutex()
  /** The oldest first. null until they are needed. */
  #tails: StrayDirectory[] | null = null

  constructor(world: LogWorld, logDir: string) {
    this.#world = world
    this.#logDir = logDir
  }

  keep(partition: PartitionName, suffixes: readonly SegmentSuffix[]): Promise<string> {
    return this.#copy(partition, '', suffixes, totalLength(suffixes))
  }

  /**
   * Evicts the oldest copies to make room. Of a tail beyond the whole budget or half of the free space, only the oldest
   * records are kept: a full replica must be able to truncate before it can learn what to delete.
   */
  keepTail(partition: PartitionName, suffixes: readonly SegmentSuffix[]): Promise<string> {
    const { disk, clock } = this.#world
    return this.#mutex.runExclusive(async () => {
      const { totalBytes } = await disk.space(this.#logDir)
      const budget = Math.min(MAX_TAIL_BYTES, Math.floor(totalBytes * MAX_TAIL_DISK_SHARE))
      const wantedBytes = Math.min(totalLength(suffixes), budget)
      const tails = await this.#evict(budget - Math.max(wantedBytes, MIN_COPY_BYTES))
      const bytes = Math.min(wantedBytes, Math.floor((await disk.space(this.#logDir)).freeBytes / 2))
      const path = await this.#copy(partition, 'tail', suffixes, bytes)
      tails.push({ path, bytes, modifiedMs: clock.now() })
      return path
    })
  }

  /** Throws DiskError. */
  async deleteExpiredTails(): Promise<void> {
    await this.#mutex.runExclusive(() => this.#evict(Infinity))
  }

  async #evict(maxBytes: number): Promise<StrayDirectory[]> {
    const { disk, clock } = this.#world
    this.#tails ??= (await findStrayDirectories(disk, this.#logDir))
      .filter(({ path }) => TAIL_DIR_PATTERN.test(path))
      .sort((a, b) => a.modifiedMs - b.modifiedMs)
    const tails = this.#tails
    let usedBytes = tails.reduce((sum, { bytes }) => sum + Math.max(bytes, MIN_COPY_BYTES), 0)
    while (tails[0] !== undefined && (usedBytes > maxBytes || clock.now() - tails[0].modifiedMs > TAIL_RETENTION_MS)) {
      await disk.removeDir(tails[0].path)
      usedBytes -= Math.max(tails[0].bytes, MIN_COPY_BYTES)
      tails.shift()
    }
    return tails
  }

  async #copy(
    { topic, partition }: PartitionName,
    label: string,
    suffixes: readonly SegmentSuffix[],
    bytes: number,
  ): Promise<string> {
    const { disk, random } = this.#world
    const unique = label + random.bytes(16).toString('hex')
    const dir = `${this.#logDir}/${suffixedDirName(topic, partition, unique, STRAY_DIR_SUFFIX)}`
    if ((await disk.space(this.#logDir)).freeBytes < bytes) throw new DiskError('write', dir, 'ENOSPC')
    await disk.makeDir(dir)
    try {
      let remainingBytes = bytes
      for (const { open, offset, position, length } of suffixes) {
        if (remainingBytes <= 0) break
        const target = await disk.open(`${dir}/${segmentFileName(offset, LOG_SUFFIX)}`, 'replace')
        try {
          await copyBytes(await open(), position, Math.min(length, remainingBytes), target, 0)
          await target.sync()
        } finally {
          await target.close()
        }
        remainingBytes -= length
      }
      await disk.syncDir(dir)
      await disk.syncDir(this.#logDir)
    } catch (error) {
      await disk.removeDir(dir)
      throw error
    }
    return dir
  }
}

function totalLength(suffixes: readonly SegmentSuffix[]): number {
  return suffixes.reduce((sum, { length }) => sum + length, 0)
}
