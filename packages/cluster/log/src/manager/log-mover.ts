/**
 * Moves partitions between this broker's log directories, one at a time (AlterReplicaLogDirs). An interrupted move
 * starts over or is completed after a restart: see `move-markers.ts`.
 */
import { DiskError, drained, Mutex } from '@ottla/base'
import { Throttler } from '../cleaner/throttler.ts'
import type { LogDir } from '../directory/log-dir.ts'
import { isNoSpace } from '../directory/no-space.ts'
import type { OffsetCheckpoints } from '../directory/offset-checkpoints.ts'
import type { PartitionLog } from '../partition-log.ts'
import { FUTURE_DIR_SUFFIX, suffixedDirName } from '../segment/format.ts'
import type { LogWorld, OpenLogOptions } from '../types.ts'
import type { CurrentLog, CurrentLogs, PartitionName } from './current-logs.ts'
import type { LogDeleter } from './log-deleter.ts'
import type { LogMove } from './log-move.ts'
import type { MoveEntry, MoveMarkers } from './move-markers.ts'

export interface LogMoverOptions {
  readonly world: LogWorld
  readonly logs: CurrentLogs
  readonly checkpoints: OffsetCheckpoints
  readonly markers: MoveMarkers
  readonly deleter: LogDeleter
  readonly logOptionsFor: (dir: LogDir, partition: PartitionName) => OpenLogOptions
  readonly onFailure: (dir: LogDir, error: Error) => void
  /** The current value of `replica.alter.log.dirs.io.max.bytes.per.second`. */
  readonly bytesPerSecond: () => number
  readonly onMoved: (partition: PartitionName) => void
}

/** A partition that is being copied to `dir`. */
export interface MovingLog extends PartitionName {
  readonly dir: LogDir
  /** The size of the new copy so far. */
  readonly copiedBytes: number
  /** The number of records that the new copy does not have yet. */
  readonly lag: number
}

interface PendingMove {
  readonly current: CurrentLog
  readonly dir: LogDir
  readonly move: LogMove
}

/** The last step of a move. Both directories checkpoint the log's offsets, because a restart may choose either copy. */
interface Switchover {
  readonly marker: MoveEntry
  readonly unpinOffsets: () => void
}

export class LogMover {
  readonly #options: LogMoverOptions
  readonly #moving = new Map<string, PendingMove>()
  readonly #mutex = new Mutex()
  #running: PendingMove | null = null
  #switchover: Switchover | null = null
  #isStopped = false

  constructor(options: LogMoverOptions) {
    this.#options = options
  }

  *values(): Generator<MovingLog> {
    for (const { current, dir, move } of this.#moving.values()) {
      const { topic, partition, endOffset } = current.log
      const lag = Math.max(0, endOffset - move.copiedOffset)
      yield { topic, partition, dir, copiedBytes: move.copiedBytes, lag }
    }
  }

  /**
   * Starts a move, and cancels an earlier move to another directory. If the partition is in `dir` already, no new move
   * starts.
   */
  start(current: CurrentLog, dir: LogDir): void {
    const { world, logOptionsFor, bytesPerSecond } = this.#options
    const { log } = current
    const name = `${log.topic}-${log.partition}`
    const earlier = this.#moving.get(name)
    if (earlier?.dir === dir) return
    earlier?.move.cancel()
    this.#moving.delete(name)
    if (current.dir === dir) return
    const unique = world.random.bytes(16).toString('hex')
    const futureDir = `${dir.path}/${suffixedDirName(log.topic, log.partition, unique, FUTURE_DIR_SUFFIX)}`
    const throttler = new Throttler(world.clock, bytesPerSecond)
    const move = log.moveTo({
      target: logOptionsFor(dir, log),
      futureDir,
      copied: (bytes, isAborted) => throttler.throttle(bytes, isAborted),
      beforeSwitch: () => this.#beforeSwitch(name, dir, unique),
      onSwitched: (failure) => this.#onSwitched(log, dir, failure),
    })
    const moving = { current, dir, move }
    this.#moving.set(name, moving)
    void this.#mutex.runExclusive(async () => {
      this.#running = moving
      // An earlier move may have brought the log here, because it was cancelled too late.
      if (this.#options.logs.get(name)?.dir !== dir) await this.#run(moving, futureDir)
      this.#running = null
      this.#switchover = null
      if (this.#moving.get(name) === moving) this.#moving.delete(name)
    })
  }

  /** Cancels the moves of these partitions. Returns a promise if one of them may still change its directory. */
  cancel(partitions: readonly PartitionName[]): Promise<void> | null {
    const names = partitions.map(({ topic, partition }) => `${topic}-${partition}`)
    for (const name of names) this.#moving.get(name)?.move.cancel()
    if (this.#running === null) return null
    const { current, move } = this.#running
    return names.includes(`${current.log.topic}-${current.log.partition}`) ? move.finishing : null
  }

  /** Cancels all moves, and resolves once copying has stopped. */
  async stop(): Promise<void> {
    this.#isStopped = true
    for (const { move } of this.#moving.values()) move.cancel()
    await drained(this.#mutex)
  }

  async #run({ current, dir, move }: PendingMove, futureDir: string): Promise<void> {
    const { world, onFailure, onMoved } = this.#options
    const { log } = current
    const fields = { log: `${log.topic}-${log.partition}`, from: current.dir.path, to: dir.path }
    try {
      if (await move.run()) {
        if (dir.online) world.logger.log('info', 'moved a partition to another log directory', fields)
        onMoved(log)
        return
      }
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      // If the partition was deleted during the move, its files are missing.
      if (log.state !== 'closed') {
        world.logger.log(
          'error',
          'failed to move a partition to another log directory; it remains in its current directory',
          {
            ...fields,
            problem: error.message,
          },
        )
        const damaged = `${error.path}/`.startsWith(`${dir.path}/`) ? dir : current.dir
        if (!isNoSpace(error)) onFailure(damaged, error)
      }
    }
    if (this.#switchover !== null) {
      const { marker, unpinOffsets } = this.#switchover
      unpinOffsets()
      await this.#options.markers.remove(marker)
      // Only the future copy shows that a remaining marker is void.
      if (!marker.dir.online) return
    }
    // After a shutdown, the leftover copy makes the next startup restart the move.
    if (this.#isStopped || !dir.online) return
    await world.disk.removeDir(futureDir).catch((error: Error) => onFailure(dir, error))
  }

  async #beforeSwitch(name: string, dir: LogDir, id: string): Promise<void> {
    const { logs, checkpoints, markers } = this.#options
    const current = logs.get(name)!
    const pins = [checkpoints.pinCopyOf(current, current.dir), checkpoints.pinCopyOf(current, dir)]
    const marker = { dir: current.dir, name, id }
    const unpinOffsets = (): void => {
      for (const unpin of pins) unpin()
    }
    this.#switchover = { marker, unpinOffsets }
    await markers.removeCompleted(name, dir)
    // This also makes the name of the future copy durable.
    const hasSpace = await checkpoints.writeAll(dir)
    if (!hasSpace || !dir.online) throw new DiskError('write', dir.path, hasSpace ? 'EIO' : 'ENOSPC')
    await markers.create(marker)
  }

  /** The log is in `dir` now. The copy in the old directory is removed later. */
  async #onSwitched(log: PartitionLog, dir: LogDir, failure: Error | null): Promise<void> {
    const { logs, checkpoints, markers, deleter, onFailure } = this.#options
    const { marker, unpinOffsets } = this.#switchover!
    logs.place(log, dir)
    if (failure !== null) onFailure(dir, failure)
    // The original stays, in case the target never returns.
    if (dir.failure !== null) return log.fail(dir.failure)
    try {
      const path = await markers.retireOriginal(marker)
      unpinOffsets()
      await checkpoints.forgetRemoved(marker.dir)
      deleter.removeLater(marker.dir, path, log.config.fileDeleteDelayMs)
    } catch (error) {
      onFailure(marker.dir, error as Error)
      unpinOffsets()
    }
  }
}
