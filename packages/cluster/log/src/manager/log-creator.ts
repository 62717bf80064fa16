/**
 * Creates logs for new partitions. A topic may have thousands. Only a few are created at the same time, so that other
 * logs can still write, and one flush of the directory is used for all of them.
 */
import { type Disk, Semaphore } from '@ottla/base'
import type { LogDir } from '../directory/log-dir.ts'

/** The file system combines concurrent flushes. A node has 16 file I/O threads, and some must remain for other logs. */
const MAX_CONCURRENT_CREATES = 12

interface CreationBatch {
  /** The number of partitions whose files do not exist yet. */
  unfinished: number
  readonly flushed: Promise<void>
  readonly flush: () => void
}

export class LogCreator {
  readonly #disk: Disk
  readonly #permits = new Semaphore(MAX_CONCURRENT_CREATES)
  readonly #batches = new Map<LogDir, CreationBatch>()

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /**
   * Runs `make`, which creates the partition's directory in `dir`. Resolves when `dir` is flushed. Throws the errors of
   * `make`.
   */
  async make<T>(dir: LogDir, make: () => Promise<T>): Promise<T> {
    const batch = this.#batchFor(dir)
    batch.unfinished++
    let created: T
    try {
      created = await this.#permits.runExclusive(() => make())
    } finally {
      batch.unfinished--
      if (batch.unfinished === 0) {
        this.#batches.delete(dir)
        batch.flush()
      }
    }
    await batch.flushed
    return created
  }

  #batchFor(dir: LogDir): CreationBatch {
    let batch = this.#batches.get(dir)
    if (batch === undefined) {
      let flush = (): void => {}
      const flushed = new Promise<void>((resolve, reject) => {
        flush = () => void this.#disk.syncDir(dir.path).then(resolve, reject)
      })
      // If creating every partition failed, no caller awaits this promise.
      flushed.catch(() => {})
      batch = { unfinished: 0, flushed, flush }
      this.#batches.set(dir, batch)
    }
    return batch
  }
}
