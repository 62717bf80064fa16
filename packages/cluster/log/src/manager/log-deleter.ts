/**
 * Removes partitions from the broker. Their directories are renamed first, and removed later or kept for an operator.
 */
import { awaitAll, DiskError, type Scheduler, Semaphore } from '@ottla/base'
import type { LogDir } from '../directory/log-dir.ts'
import type { OffsetCheckpoints } from '../directory/offset-checkpoints.ts'
import type { PartitionLog } from '../partition-log.ts'
import { suffixedDirName } from '../segment/format.ts'
import type { LogWorld } from '../types.ts'
import type { CurrentLogs, PartitionName } from './current-logs.ts'

export interface LogDeleterOptions {
  readonly world: LogWorld
  readonly logs: CurrentLogs
  readonly checkpoints: OffsetCheckpoints
  readonly scheduler: Scheduler
  readonly onFailure: (dir: LogDir, error: Error) => void
}

/** Closing a log waits for its running flushes. Some of the node's 16 file I/O threads must remain for other logs. */
const MAX_CONCURRENT_CLOSES = 12
/** Nobody waits for a removal, but a produce request would wait behind thousands of them for an I/O thread. */
const MAX_CONCURRENT_REMOVALS = 2
const FULL_DISK_RETRY_MS = 5000

export interface RenameOptions {
  readonly suffix: string
  /** Precedes the unique part of a directory's new name. Default: none. */
  readonly labelOf?: (log: PartitionLog) => string
  /**
   * Removes the logs from the checkpoints before the rename. Otherwise, a crash right after it makes the next startup
   * report them as lost, unless their suffix marks them as deleted. Default: false.
   */
  readonly forgetsFirst?: boolean
  readonly onRenamed: (dir: LogDir, path: string, log: PartitionLog) => void
}

export class LogDeleter {
  readonly #options: LogDeleterOptions
  readonly #permits = new Semaphore(MAX_CONCURRENT_CLOSES)
  readonly #removals = new Semaphore(MAX_CONCURRENT_REMOVALS)

  constructor(options: LogDeleterOptions) {
    this.#options = options
  }

  /**
   * Closes the logs and renames their directories. For many partitions, each log directory is flushed once and its
   * checkpoints are written once. If some fail, the others are still processed before DiskError is thrown.
   */
  async closeAndRename(partitions: readonly PartitionName[], options: RenameOptions): Promise<void> {
    const logsByDir = new Map<LogDir, PartitionLog[]>()
    for (const partition of partitions) {
      const current = this.#options.logs.remove(partition)
      if (current === undefined) continue
      const logs = logsByDir.get(current.dir)
      if (logs === undefined) logsByDir.set(current.dir, [current.log])
      else logs.push(current.log)
    }
    const work = Array.from(logsByDir, async ([dir, logs]) => await this.#closeAndRenameIn(dir, logs, options))
    await awaitAll(work)
  }

  /** Removes a directory that was renamed. */
  removeLater(dir: LogDir, path: string, delayMs: number): void {
    const { scheduler, onFailure } = this.#options
    scheduler.after('log removal', delayMs, (signal) =>
      this.#removals.runExclusive(async () => {
        // After a shutdown, the next startup removes the directory.
        if (!signal.aborted) await this.#remove(dir, path, signal).catch((error: Error) => onFailure(dir, error))
      }),
    )
  }

  /** Removes the files first, as Kafka does: if `path` is a symbolic link, `removeDir` would leave them behind. */
  async #remove(dir: LogDir, path: string, signal: AbortSignal): Promise<void> {
    const { disk } = this.#options.world
    if ((await disk.stat(path)) !== null) {
      for (const { name, isDirectory } of await disk.list(path)) {
        if (!isDirectory) await disk.remove(`${path}/${name}`)
      }
    }
    if (signal.aborted) return
    // While a checkpoint lists the partition, only this directory shows that its log was deleted rather than lost.
    if (await this.#options.checkpoints.tryUpdate(dir)) await disk.removeDir(path)
    else if (dir.online) this.removeLater(dir, path, FULL_DISK_RETRY_MS)
  }

  async #closeAndRenameIn(
    dir: LogDir,
    logs: readonly PartitionLog[],
    { suffix, labelOf, forgetsFirst = false, onRenamed }: RenameOptions,
  ): Promise<void> {
    const { disk, random } = this.#options.world
    await awaitAll(logs.map((log) => this.#permits.runExclusive(() => closeForRename(log))))
    if (forgetsFirst) await this.#options.checkpoints.forgetRemoved(dir)
    const renamed = new Map<string, PartitionLog>()
    let failure: DiskError | null = null
    for (const log of logs) {
      const unique = (labelOf?.(log) ?? '') + random.bytes(16).toString('hex')
      const path = `${dir.path}/${suffixedDirName(log.topic, log.partition, unique, suffix)}`
      try {
        // On a full disk the log may not have a directory yet.
        if ((await disk.stat(log.dir)) === null) continue
        await disk.rename(log.dir, path)
        renamed.set(path, log)
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
        failure ??= error
        if (!(await log.onRenameFailed())) this.#options.onFailure(dir, error)
      }
    }
    await disk.syncDir(dir.path).catch((error: Error) => {
      // The renames may not be durable, so the write-ahead log can neither drop nor checkpoint these logs' entries.
      this.#options.onFailure(dir, error)
      throw error
    })
    for (const [path, log] of renamed) onRenamed(dir, path, log)
    if (!forgetsFirst) await this.#options.checkpoints.forgetRemoved(dir)
    await awaitAll(Array.from(renamed, ([path, log]) => this.#permits.runExclusive(() => log.onRenamed(path))))
    if (failure !== null) throw failure
  }
}

async function closeForRename(log: PartitionLog): Promise<void> {
  // An operator may still need the renamed directory.
  await log.writeBack()
  await log.abandon()
}
