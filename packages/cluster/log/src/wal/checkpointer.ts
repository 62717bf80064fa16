import { Pump, parentOf, sleep } from '@ottla/base'
import { renameForDeletion } from '../directory/no-space.ts'
import { DELETED_SUFFIX } from '../segment/format.ts'
import type { LogWorld } from '../types.ts'
import type { WalFile } from './wal-file.ts'

const SHRINK_STEP_BYTES = 2 * 1024 * 1024
const SHRINK_PAUSE_MS = 10

/** Flushes the segments that depend on rolled WAL files, and then deletes those files. */
export class Checkpointer {
  readonly #world: LogWorld
  readonly #onDeleted: (file: WalFile) => void
  readonly #pump: Pump
  /** The oldest first. */
  readonly #files: WalFile[] = []
  #isStopped = false

  constructor(world: LogWorld, onFailure: (error: Error) => void, onDeleted: (file: WalFile) => void) {
    this.#world = world
    this.#onDeleted = onDeleted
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
        if (await segment.checkpoint()) {
          for (const file of files) file.segments.delete(segment)
        }
      })
      await Promise.all(flushes)
    }
    for (const file of files) {
      if (file.segments.size > 0 || this.#isStopped) return false
      await this.#delete(file)
      this.#files.shift()
      this.#onDeleted(file)
    }
    return files.length > 0
  }

  /**
   * Freeing a large file at once stalls the flushes of a file system that discards blocks, so the file shrinks in steps
   * under a name that recovery ignores. RocksDB's delete scheduler does the same.
   */
  async #delete({ path, size }: WalFile): Promise<void> {
    const { disk, clock } = this.#world
    const deleted = path + DELETED_SUFFIX
    let isRenamed = false
    if (size > SHRINK_STEP_BYTES && (await disk.stat(path)) !== null) isRenamed = await renameForDeletion(disk, path)
    else await disk.remove(path)
    // Recovery treats a gap between two files as damage, so they must disappear in order.
    await disk.syncDir(parentOf(path))
    if (!isRenamed) return
    const file = await disk.open(deleted, 'write')
    try {
      for (let rest = size - SHRINK_STEP_BYTES; rest > 0 && !this.#isStopped; rest -= SHRINK_STEP_BYTES) {
        await file.truncate(rest)
        if (this.#files.length === 1) await sleep(clock, SHRINK_PAUSE_MS)
      }
    } finally {
      await file.close()
    }
    await disk.remove(deleted)
  }
}
