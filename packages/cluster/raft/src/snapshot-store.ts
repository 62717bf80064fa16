/** The snapshot files of the metadata log. A file with its final name is complete and flushed. */
import type { Clock, Disk } from '@ottla/base'
import { DamagedMetadataError } from './errors.ts'
import {
  type DecodedSnapshot,
  decodeSnapshot,
  encodeSnapshot,
  parseSnapshotId,
  type SnapshotContent,
  type SnapshotId,
  snapshotFileName,
} from './snapshot-file.ts'

const PART_SUFFIX = '.part'
const DELETED_SUFFIX = '.deleted'
const READ_BYTES: number = 4 * 1024 * 1024

export interface StoredSnapshot extends SnapshotId {
  readonly sizeInBytes: number
}

export class SnapshotStore {
  readonly #disk: Disk
  readonly #clock: Clock
  readonly #dir: string
  /** Sorted by offset, then by epoch. */
  #snapshots: StoredSnapshot[] = []

  private constructor(disk: Disk, clock: Clock, dir: string) {
    this.#disk = disk
    this.#clock = clock
    this.#dir = dir
  }

  /** Finds the snapshots. Deletes the files that a crash left incomplete. */
  static async open(disk: Disk, clock: Clock, dir: string): Promise<SnapshotStore> {
    const store = new SnapshotStore(disk, clock, dir)
    for (const { name, isDirectory } of await disk.list(dir)) {
      if (isDirectory) continue
      const finalName =
        name.endsWith(PART_SUFFIX) || name.endsWith(DELETED_SUFFIX) ? name.replace(/\.[a-z]+$/, '') : null
      if (finalName !== null && parseSnapshotId(finalName) !== null) {
        await disk.remove(`${dir}/${name}`)
        continue
      }
      const id = parseSnapshotId(name)
      if (id === null) continue
      const stat = await disk.stat(`${dir}/${name}`)
      store.#snapshots.push({ ...id, sizeInBytes: stat?.size ?? 0 })
    }
    store.#snapshots.sort((a, b) => a.offset - b.offset || a.epoch - b.epoch)
    return store
  }

  /** Oldest first. */
  get all(): readonly StoredSnapshot[] {
    return this.#snapshots
  }

  get latest(): StoredSnapshot | null {
    return this.#snapshots.at(-1) ?? null
  }

  get oldest(): StoredSnapshot | null {
    return this.#snapshots[0] ?? null
  }

  path(id: SnapshotId): string {
    return `${this.#dir}/${snapshotFileName(id)}`
  }

  /** Throws DamagedMetadataError and DiskError. */
  read(id: SnapshotId): Promise<DecodedSnapshot> {
    return this.#readFile(this.path(id))
  }

  async #readFile(path: string): Promise<DecodedSnapshot> {
    const file = await this.#disk.open(path, 'read')
    try {
      const bytes = Buffer.allocUnsafe(file.openedSize)
      for (let at = 0; at < bytes.length;) {
        const length = await file.read(bytes.subarray(at, Math.min(at + READ_BYTES, bytes.length)), at)
        if (length === 0) throw new DamagedMetadataError(`${path} was truncated while being read`)
        at += length
      }
      return decodeSnapshot(bytes, path)
    } finally {
      await file.close()
    }
  }

  /** Returns a part of the file for a follower. Empty at the end of the file. Throws DiskError. */
  async readBytes(id: SnapshotId, position: number, maxBytes: number): Promise<Buffer> {
    const file = await this.#disk.open(this.path(id), 'read')
    try {
      const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(maxBytes, file.openedSize - position)))
      return bytes.subarray(0, await file.read(bytes, position))
    } finally {
      await file.close()
    }
  }

  /** Resolves when the snapshot is durable. A crash before then leaves no snapshot. Throws DiskError. */
  async write(id: SnapshotId, content: SnapshotContent): Promise<void> {
    const file = await this.#disk.open(this.#partPath(id), 'replace')
    let sizeInBytes = 0
    try {
      for (const chunk of encodeSnapshot(content, () => this.#clock.now())) {
        await file.write([chunk], sizeInBytes)
        sizeInBytes += chunk.length
      }
      await file.sync()
    } finally {
      await file.close()
    }
    await this.#publish(id, sizeInBytes)
  }

  /** Writes a fetched snapshot chunk. Position 0 restarts the file. Throws DiskError. */
  async writeChunk(id: SnapshotId, position: number, bytes: Buffer): Promise<void> {
    const file = await this.#disk.open(this.#partPath(id), position === 0 ? 'replace' : 'write')
    try {
      await file.write([bytes], position)
    } finally {
      await file.close()
    }
  }

  /**
   * Call this when all parts of the snapshot are written. Resolves to the content when the file is flushed. If the file
   * is not valid, deletes it and throws DamagedMetadataError. Throws DiskError.
   */
  async finishChunks(id: SnapshotId): Promise<DecodedSnapshot> {
    const part = this.#partPath(id)
    const file = await this.#disk.open(part, 'write')
    try {
      await file.sync()
    } finally {
      await file.close()
    }
    try {
      const content = await this.#readFile(part)
      await this.#publish(id, file.openedSize)
      return content
    } catch (error) {
      if (error instanceof DamagedMetadataError) await this.#disk.remove(part)
      throw error
    }
  }

  async #publish({ offset, epoch }: SnapshotId, sizeInBytes: number): Promise<void> {
    const id = { offset, epoch }
    await this.#disk.rename(this.#partPath(id), this.path(id))
    await this.#disk.syncDir(this.#dir)
    this.#snapshots = this.#snapshots.filter((other) => other.offset !== offset || other.epoch !== epoch)
    this.#snapshots.push({ ...id, sizeInBytes })
    this.#snapshots.sort((a, b) => a.offset - b.offset || a.epoch - b.epoch)
  }

  #partPath(id: SnapshotId): string {
    return `${this.path(id)}${PART_SUFFIX}`
  }

  async removeOldest(): Promise<void> {
    const [oldest] = this.#snapshots
    if (oldest === undefined) return
    this.#snapshots = this.#snapshots.slice(1)
    await this.#disk.rename(this.path(oldest), `${this.path(oldest)}${DELETED_SUFFIX}`)
    await this.#disk.remove(`${this.path(oldest)}${DELETED_SUFFIX}`)
    await this.#disk.syncDir(this.#dir)
  }
}
