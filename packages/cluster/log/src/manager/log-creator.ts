/**
 * Creates logs for new partitions. A topic may have thousands. Only a few are created at the same time, so that other
 * logs can still write, and one flush of the directory is used for all of them.
 */
import { type Disk, Semaphore } from '@ottla/base'
import type { LogDir } from '../directory/log-dir.ts'

/** The file system combines concurrent flushes. A node has 16 file I/O threads, and some must remain for other logs. */
const CONCURRENT = 12

interface Burst {
  /** The number of partitions whose files do not exist yet. */
  unfinished: number
  readonly flushed: Promise<void>
  readonly flush: () => void
}

export class LogCreator {
  readonly #disk: Disk
  readonly #permits = new Semaphore(CONCURRENT)
  readonly #bursts = new Map<LogDir, Burst>()

  constructor(disk: Disk) {
    this.#disk = disk
  }

  /**
   * Runs `make`, which creates the partition's directory in `dir`. Resolves when `dir` is flushed. Throws the errors of
   * `make`.
   */
  async make<T>(dir: LogDir, make: () => Promise<T>): Promise<T> {
    const burst = this.#burstIn(dir)
    burst.unfinished++
    let made: T
    try {
      made = await this.#permits.runExclusive(() => make())
    } finally {
      burst.unfinished--
      if (burst.unfinished === 0) {
        this.#bursts.delete(dir)
        burst.flush()
      }
    }
    await burst.flushed
    return made
  }

  #burstIn(dir: LogDir): Burst {
    let burst = this.#bursts.get(dir)
    if (burst === undefined) {
      let flush = (): void => {}
      const flushed = new Promise<void>((resolve, reject) => {
        flush = () => void this.#disk.syncDir(dir.path).then(resolve, reject)
      })
      // If creating every partition failed, no caller awaits this promise.
      flushed.catch(() => {})
      burst = { unfinished: 0, flushed, flush }
      this.#bursts.set(dir, burst)
    }
    return burst
  }
}
