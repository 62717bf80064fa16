/**
 * A `-stray` directory with a replica that was reassigned while its broker was down. Its name has a label that says so.
 * Other strays, including all of earlier releases, may be evidence of a loss, and only an operator deletes them.
 */
import { type Disk, type DiskFile, parentOf, readExisting, type Uuid } from '@ottla/base'
import { batchBaseOffset, batchCrc, batchSizeInBytes, lastOffsetOf, leaderEpochOf } from '@ottla/protocol'
import { LOG_SUFFIX, offsetOfFileName, PARTITION_METADATA_FILE } from '../segment/format.ts'
import { scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { StrayDirectory } from './dir-scan.ts'
import { parsePartitionMetadata } from './partition-metadata.ts'
import type { SegmentSuffix, TruncatedRecords } from './truncated-records.ts'

export const MOVED_LABEL = 'moved'
/** A larger copy could fill the disk that the deletion is meant to relieve. */
const MAX_COPY_BYTES = 256 * 1024 * 1024
const MOVED_DIR_PATTERN = /\/([^/]+)-(\d+)\.moved([0-9a-f]{32}-stray)$/

export interface StoredBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly leaderEpoch: number
  readonly crc: number
  readonly segment: SegmentFile
  /** Where the batch ends in its segment. */
  readonly endPosition: number
}

interface SegmentFile {
  readonly path: string
  readonly baseOffset: number
  readonly size: number
}

type FileSuffix = Omit<SegmentSuffix, 'open'> & { readonly path: string }

/** All methods throw DiskError. */
export class MovedLog {
  readonly path: string
  readonly partition: number
  /** null if `partition.metadata` is missing or damaged. */
  readonly topicId: Uuid | null
  readonly #disk: Disk
  readonly #truncatedRecords: TruncatedRecords
  /** The name of the topic, which may be cut. */
  readonly #topic: string
  /** The oldest first, without empty ones. */
  readonly #segments: readonly SegmentFile[]
  /** A search reads a whole segment, and is repeated while the leader does not respond. */
  readonly #searches = new Map<string, StoredBatch | null>()

  private constructor(
    disk: Disk,
    truncatedRecords: TruncatedRecords,
    path: string,
    topicId: Uuid | null,
    segments: readonly SegmentFile[],
  ) {
    const [, topic, partition] = MOVED_DIR_PATTERN.exec(path)!
    this.path = path
    this.partition = Number(partition)
    this.topicId = topicId
    this.#disk = disk
    this.#truncatedRecords = truncatedRecords
    this.#topic = topic!
    this.#segments = segments
  }

  static isAt({ path }: StrayDirectory): boolean {
    return MOVED_DIR_PATTERN.test(path)
  }

  static async open(disk: Disk, truncatedRecords: TruncatedRecords, path: string): Promise<MovedLog> {
    const metadata = await readExisting(disk, `${path}/${PARTITION_METADATA_FILE}`)
    const topicId = metadata === null ? null : parsePartitionMetadata(metadata.toString())
    const segments: SegmentFile[] = []
    for (const { name } of await disk.list(path)) {
      const baseOffset = offsetOfFileName(name, LOG_SUFFIX)
      const size = baseOffset === null ? 0 : ((await disk.stat(`${path}/${name}`))?.size ?? 0)
      if (size > 0) segments.push({ path: `${path}/${name}`, baseOffset: baseOffset!, size })
    }
    segments.sort((a, b) => a.baseOffset - b.baseOffset)
    return new MovedLog(disk, truncatedRecords, path, topicId, segments)
  }

  get isEmpty(): boolean {
    return this.#segments.length === 0
  }

  /** The last readable batch that ends at or below `endOffset`, and whose leader epoch is at most `maxEpoch`. */
  async lastBatch(maxEpoch: number = Infinity, endOffset: number = Infinity): Promise<StoredBatch | null> {
    const key = `${maxEpoch} ${endOffset}`
    if (!this.#searches.has(key)) this.#searches.set(key, await this.#search(maxEpoch, endOffset))
    return this.#searches.get(key)!
  }

  /**
   * Deletes the directory, except for any bytes after `lastRedundant`. Those remain in an ordinary stray, whose path is
   * the result. If they are too many to copy, the whole log remains.
   */
  async delete(lastRedundant: StoredBatch | null): Promise<string | null> {
    const rest = lastRedundant === null ? this.#segments.map(wholeOf) : this.#restAfter(lastRedundant)
    if (rest.reduce((sum, { length }) => sum + length, 0) > MAX_COPY_BYTES) return await this.keep()
    const keptPath = rest.length === 0 ? null : await this.#copy(rest)
    // The oldest first, and before `partition.metadata`, so that a crash leaves a log that can be compared again.
    for (const { path } of this.#segments) await this.#disk.remove(path)
    await this.#disk.removeDir(this.path)
    return keptPath
  }

  /** Removes the label, so that the directory stays until an operator deletes it. Resolves to its new path. */
  async keep(): Promise<string> {
    const path = this.path.replace(MOVED_DIR_PATTERN, '/$1-$2.$3')
    await this.#disk.rename(this.path, path)
    await this.#disk.syncDir(parentOf(path))
    return path
  }

  async #search(maxEpoch: number, endOffset: number): Promise<StoredBatch | null> {
    for (const segment of this.#segments.filter(({ baseOffset }) => baseOffset < endOffset).reverse()) {
      const found = await this.#searchSegment(segment, maxEpoch, endOffset)
      if (found !== null) return found
    }
    return null
  }

  async #searchSegment(segment: SegmentFile, maxEpoch: number, endOffset: number): Promise<StoredBatch | null> {
    let found: StoredBatch | null = null
    const options = scanOptionsFrom({ baseOffset: segment.baseOffset, writtenSize: segment.size }, 0)
    const file = await this.#disk.open(segment.path, 'read')
    try {
      await scanBatches(file, options, (buffer, index, position) => {
        const [lastOffset, leaderEpoch] = [lastOffsetOf(buffer, index), leaderEpochOf(buffer, index)]
        // Messages from before Kafka 0.11 have no epoch to compare.
        if (lastOffset >= endOffset || leaderEpoch > maxEpoch || leaderEpoch < 0) return
        const [baseOffset, crc] = [batchBaseOffset(buffer, index), batchCrc(buffer, index)]
        const endPosition = position + batchSizeInBytes(buffer, index)
        found = { baseOffset, lastOffset, leaderEpoch, crc, segment, endPosition }
      })
    } finally {
      await file.close()
    }
    return found
  }

  #restAfter({ segment, endPosition, lastOffset }: StoredBatch): FileSuffix[] {
    const first = {
      path: segment.path,
      offset: lastOffset + 1,
      position: endPosition,
      length: segment.size - endPosition,
    }
    const later = this.#segments.slice(this.#segments.indexOf(segment) + 1).map(wholeOf)
    return first.length > 0 ? [first, ...later] : later
  }

  async #copy(suffixes: readonly FileSuffix[]): Promise<string> {
    const opened: DiskFile[] = []
    const open = async (path: string): Promise<DiskFile> => {
      opened.push(await this.#disk.open(path, 'read'))
      return opened.at(-1)!
    }
    try {
      return await this.#truncatedRecords.keep(
        { topic: this.#topic, partition: this.partition },
        suffixes.map((suffix) => ({ ...suffix, open: () => open(suffix.path) })),
      )
    } finally {
      for (const file of opened) await file.close()
    }
  }
}

function wholeOf({ path, baseOffset, size }: SegmentFile): FileSuffix {
  return { path, offset: baseOffset, position: 0, length: size }
}
