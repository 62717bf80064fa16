/**
 * The high watermark of the metadata log on disk. Recovery uses it to tell damage from a torn write: everything below
 * it was flushed, and is never truncated, not even by Apache Kafka if it runs on the directory in between.
 *
 * The file is beside the log's directory, so it also reveals the loss of that whole directory. It is overwritten in
 * place, which needs one flush and no space. If that write is torn, recovery proceeds without it.
 */
import { type Disk, type DiskFile, Pump, readWhole, replaceWhole } from '@ottla/base'
import { decodeVersionedFile, encodeVersionedFile, isNoSpace } from '@ottla/log'

const FILE_NAME = 'ottla-metadata-checkpoint'
const VERSION = 1

interface CommittedOffsets {
  readonly offset: number
  /** All voters have acknowledged the records below this offset. */
  readonly fullyReplicatedOffset: number
}

/** Zeros if the checkpoint is missing or damaged. Throws DiskError and UnsupportedFormatError. */
export async function readCommitCheckpoint(disk: Disk, metadataLogDir: string): Promise<CommittedOffsets> {
  const path = `${metadataLogDir}/${FILE_NAME}`
  const bytes = await readWhole(disk, path)
  const stored = bytes === null ? null : decodeVersionedFile<Partial<CommittedOffsets>>(path, bytes, VERSION)
  return { offset: stored?.offset ?? 0, fullyReplicatedOffset: stored?.fullyReplicatedOffset ?? 0 }
}

export async function readCommittedOffset(disk: Disk, metadataLogDir: string): Promise<number> {
  return (await readCommitCheckpoint(disk, metadataLogDir)).offset
}

/** Records evidence from elsewhere, before the log is opened. Throws DiskError and UnsupportedFormatError. */
export async function raiseCommittedOffset(disk: Disk, metadataLogDir: string, offset: number): Promise<void> {
  if (offset === 0 || offset <= (await readCommittedOffset(disk, metadataLogDir))) return
  await replaceWhole(disk, `${metadataLogDir}/${FILE_NAME}`, encodeVersionedFile(VERSION, { offset }))
}

/** Call this when the log is given up. Throws DiskError. */
export async function removeCommitCheckpoint(disk: Disk, metadataLogDir: string): Promise<void> {
  await disk.remove(`${metadataLogDir}/${FILE_NAME}`)
  await disk.syncDir(metadataLogDir)
}

export class CommitCheckpoint {
  readonly #disk: Disk
  readonly #dir: string
  readonly #pump: Pump
  #file: DiskFile | null = null
  #offset: number
  #fullyReplicatedOffset: number
  #isClosed = false

  constructor(disk: Disk, metadataLogDir: string, stored: CommittedOffsets, onFailure: (error: Error) => void) {
    this.#disk = disk
    this.#dir = metadataLogDir
    this.#offset = stored.offset
    this.#fullyReplicatedOffset = stored.fullyReplicatedOffset
    this.#pump = new Pump(async () => {
      await this.#write().catch((error: Error) => {
        if (!isNoSpace(error)) onFailure(error)
      })
      return false
    })
  }

  get fullyReplicatedOffset(): number {
    return this.#fullyReplicatedOffset
  }

  /** Writes in the background, so that no commit waits for it. */
  advanceTo(offset: number, fullyReplicatedOffset: number): void {
    this.#fullyReplicatedOffset = Math.max(this.#fullyReplicatedOffset, Math.min(fullyReplicatedOffset, offset))
    if (offset <= this.#offset || this.#isClosed) return
    this.#offset = offset
    this.#pump.pump()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#pump.whenIdle()
    await this.#file?.close()
  }

  async #write(): Promise<void> {
    const isNew = this.#file === null
    this.#file ??= await this.#disk.open(`${this.#dir}/${FILE_NAME}`, 'create')
    const offsets: CommittedOffsets = { offset: this.#offset, fullyReplicatedOffset: this.#fullyReplicatedOffset }
    await this.#file.write([encodeVersionedFile(VERSION, offsets)], 0)
    await this.#file.sync()
    if (isNew) await this.#disk.syncDir(this.#dir)
  }
}
