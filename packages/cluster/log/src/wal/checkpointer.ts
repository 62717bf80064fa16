import { type Disk, Pump, parentOf } from '@ottla/base'
import type { WalFile } from './wal-file.ts'

/** Flushes the segments that depend on rolled WAL files, and then deletes those files. */
export class Checkpointer {
  readonly #disk: Disk
  readonly #pump: Pump
  /** The oldest first. */
  readonly #files: WalFile[] = []
  #isStopped = false

  constructor(disk: Disk, onFailure: (error: Error) => void) {
    this.#disk = disk
    this.#pump = new Pump(() =>
      this.#checkpoint().catch((error: Error) => {
        onFailure(error)
        return false
      }),
    )
  }

  /** The rolled files that still exist. */
  get files(): readonly WalFile[] {
    return this.#files
  }

  add(file: WalFile): void {
    this.#files.push(file)
    this.run()
  }

  /** Starts a checkpoint if one is due. Call it periodically, because a full disk can interrupt a checkpoint. */
  run(): void {
    this.#pump.pump()
  }

  /** Resolves when no checkpoint is in progress. The remaining files stay. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await this.#pump.whenIdle()
  }

  /** One pass covers all files that have accumulated, so a slow disk gets fewer flushes per byte. */
  async #checkpoint(): Promise<boolean> {
    const files = this.#files.slice()
    const segments = [...new Set(files.flatMap((file) => [...file.segments]))]
    while (segments.length > 0 && !this.#isStopped) {
      // One flush at a time disturbs group commits least. The concurrency rises as the checkpoint falls behind.
      const round = segments.splice(0, this.#files.length ** 2)
      const flushes = round.map(async (segment) => {
        if (await segment.checkpoint()) for (const file of files) file.segments.delete(segment)
      })
      await Promise.all(flushes)
    }
    for (const file of files) {
      if (file.segments.size > 0 || this.#isStopped) return false
      await this.#disk.remove(file.path)
      // Recovery treats a gap between two files as damage, so removals must become durable in order.
      await this.#disk.syncDir(parentOf(file.path))
      this.#files.shift()
    }
    return files.length > 0
  }
}
