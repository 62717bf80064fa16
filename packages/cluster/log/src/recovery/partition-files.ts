/** The files in a partition directory during recovery. */
import { type Disk, readExisting } from '@ottla/base'
import {
  INDEX_SUFFIX,
  LOG_SUFFIX,
  offsetOfFileName,
  segmentFileName,
  TEMPORARY_SUFFIX,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX,
} from '../segment/format.ts'
import { writeFlushed } from '../segment/segment-files.ts'

/** Stored bytes are damaged or missing. The partition stays offline until an operator intervenes. */
export class CorruptLogError extends Error {
  override name = 'CorruptLogError'
}

export class PartitionFiles {
  readonly disk: Disk
  readonly dir: string
  readonly names: Set<string>
  /** True if files were added or removed since the directory was flushed. */
  #isChanged = false

  private constructor(disk: Disk, dir: string, names: Set<string>) {
    this.disk = disk
    this.dir = dir
    this.names = names
  }

  /** Creates the directory if it is missing. Throws DiskError. */
  static async in(disk: Disk, dir: string): Promise<PartitionFiles> {
    if ((await disk.stat(dir)) === null) {
      await disk.makeDir(dir)
      await disk.syncDir(dir.slice(0, Math.max(1, dir.lastIndexOf('/'))))
    }
    const files = (await disk.list(dir)).filter((entry) => !entry.isDirectory)
    return new PartitionFiles(disk, dir, new Set(files.map(({ name }) => name)))
  }

  path(name: string): string {
    return `${this.dir}/${name}`
  }

  has(offset: number, suffix: string): boolean {
    return this.names.has(segmentFileName(offset, suffix))
  }

  /** Offsets of the files with this suffix, in ascending order. */
  offsetsOf(suffix: string): number[] {
    return [...this.names]
      .map((name) => offsetOfFileName(name, suffix))
      .filter((offset) => offset !== null)
      .sort((a, b) => a - b)
  }

  async rename(from: string, to: string): Promise<void> {
    await this.disk.rename(this.path(from), this.path(to))
    this.names.delete(from)
    this.names.add(to)
    this.#isChanged = true
  }

  async remove(name: string): Promise<void> {
    if (!this.names.delete(name)) return
    await this.disk.remove(this.path(name))
    this.#isChanged = true
  }

  async removeSegment(baseOffset: number): Promise<void> {
    for (const suffix of [INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX, LOG_SUFFIX]) {
      await this.remove(segmentFileName(baseOffset, suffix))
    }
  }

  async addEmpty(name: string): Promise<void> {
    await (await this.disk.open(this.path(name), 'replace')).close()
    this.names.add(name)
    this.#isChanged = true
  }

  /** The content of a small file, or null if it is missing. */
  async read(name: string): Promise<Buffer | null> {
    return this.names.has(name) ? await readExisting(this.disk, this.path(name)) : null
  }

  /** Empties both index files of the segment. They stay empty while the segment is active. */
  async emptyIndexes(baseOffset: number): Promise<void> {
    for (const suffix of [INDEX_SUFFIX, TIME_INDEX_SUFFIX]) {
      await (await this.disk.open(this.path(segmentFileName(baseOffset, suffix)), 'replace')).close()
    }
    this.#isChanged = true
  }

  /** Writes a file atomically. A power loss can still lose the whole file until `syncDirectory` is called. */
  async add(name: string, content: Uint8Array): Promise<void> {
    await writeFlushed(this.disk, this.path(name + TEMPORARY_SUFFIX), content)
    await this.rename(name + TEMPORARY_SUFFIX, name)
  }

  /** Call this after you created or removed files without this class. */
  changed(): void {
    this.#isChanged = true
  }

  async syncDirectory(): Promise<void> {
    if (this.#isChanged) await this.disk.syncDir(this.dir)
    this.#isChanged = false
  }
}
