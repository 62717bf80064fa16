/** Compacts the logs of a broker one at a time, dirtiest first. */
import { DiskError, type Scheduler } from '@ottla/base'
import type { LogDir } from '../directory/log-dir.ts'
import { isNoSpace } from '../directory/no-space.ts'
import type { CurrentLog } from '../manager/current-logs.ts'
import type { PartitionLog } from '../partition-log.ts'
import type { LogWorld } from '../types.ts'
import { UncleanableError } from './batch-windows.ts'
import type { CleanableRange } from './cleanable.ts'
import { CleanerMetrics } from './cleaner-metrics.ts'
import { Throttler } from './throttler.ts'

/** On a disk that is low on space, a log is compacted once this share of it is new, even in its active segment. */
const URGENT_DIRTY_RATIO = 0.1
const MIN_URGENT_ROLL_BYTES = 64 * 1024

/** The configs `log.cleaner.*` of a broker. */
export interface CleanerSettings {
  readonly enabled: boolean
  /** `log.cleaner.backoff.ms`: the pause if no log needs compaction. */
  readonly backoffMs: number
  /** `log.cleaner.dedupe.buffer.size` */
  readonly dedupeBytes: number
  /** `log.cleaner.io.buffer.load.factor` */
  readonly loadFactor: number
  /** `log.cleaner.io.buffer.size` */
  readonly bufferBytes: number
  /** `log.cleaner.io.max.bytes.per.second` */
  readonly maxBytesPerSecond: number
}

/** Kafka's defaults. */
export const DEFAULT_CLEANER_SETTINGS: CleanerSettings = {
  enabled: true,
  backoffMs: 15_000,
  dedupeBytes: 134_217_728,
  loadFactor: 0.9,
  bufferBytes: 524_288,
  maxBytesPerSecond: Number.MAX_VALUE,
}

export interface LogCleanerOptions {
  readonly world: LogWorld
  readonly logs: { values(): Iterable<CurrentLog> }
  readonly dirs: readonly LogDir[]
  /** The current settings. They can change at any time. */
  readonly settings: () => CleanerSettings
  /** See `DiskSpaceGuard.isLow`. */
  readonly isLowOnSpace: (dir: LogDir) => boolean
  /** Writes `cleaner-offset-checkpoint`. Throws DiskError. */
  readonly saveOffsets: (dir: LogDir) => Promise<void>
}

interface Candidate extends CleanableRange {
  readonly current: CurrentLog
}

export class LogCleaner {
  readonly #options: LogCleanerOptions
  readonly #throttler: Throttler
  readonly #metrics: CleanerMetrics
  /** Logs that are skipped until the broker restarts. */
  readonly #uncleanable = new WeakSet<PartitionLog>()
  #running: Promise<void> = Promise.resolve()
  #extraRun: Promise<void> | null = null
  #isStopped = false

  constructor(options: LogCleanerOptions) {
    const { world, dirs, logs } = options
    this.#options = options
    this.#throttler = new Throttler(world.clock, () => options.settings().maxBytesPerSecond)
    this.#metrics = new CleanerMetrics(world, dirs, (dir) =>
      [...logs.values()]
        .filter((current) => current.dir === dir && this.#uncleanable.has(current.log))
        .map(({ log }) => log),
    )
  }

  /** Starts the periodic compaction runs. */
  start(scheduler: Scheduler): void {
    const backoffMs = (): number => this.#options.settings().backoffMs
    scheduler.every('log compaction', backoffMs, () => (this.#running = this.#extraRun ?? this.run()))
  }

  /** Resolves once any running compaction has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await (this.#extraRun ?? this.#running)
  }

  /** Runs once between the periodic runs. Two runs never overlap. */
  async runNow(): Promise<void> {
    this.#extraRun ??= Promise.resolve(this.#running)
      .then(() => this.run())
      .finally(() => (this.#extraRun = null))
    await this.#extraRun
  }

  /** Compacts until no log needs it. */
  async run(): Promise<void> {
    /** Logs whose compaction was aborted or ran out of disk space. The next run retries them. */
    const postponed = new Set<PartitionLog>()
    while (!this.#isStopped && this.#options.settings().enabled) {
      const dirtiest = await this.#findDirtiest(postponed)
      if (dirtiest === null) return
      const isDone = await this.#clean(dirtiest)
      if (!isDone) postponed.add(dirtiest.current.log)
    }
  }

  async #findDirtiest(postponed: ReadonlySet<PartitionLog>): Promise<Candidate | null> {
    const candidates: Candidate[] = []
    for (const current of this.#options.logs.values()) {
      const { log } = current
      if (!log.config.cleanupCompact || postponed.has(log) || this.#uncleanable.has(log)) continue
      // The log handles its disk error itself.
      if (this.#isUrgent(current)) {
        const minBytes = Math.max(MIN_URGENT_ROLL_BYTES, URGENT_DIRTY_RATIO * log.sizeInBytes)
        await log.rollIfLargerThan(minBytes).catch(ignoreDiskError)
      }
      const cleanable = await log.cleanable().catch(ignoreDiskError)
      if (cleanable !== null) candidates.push({ ...cleanable, current })
    }
    this.#metrics.recordScan(candidates)
    const due = candidates.filter(
      ({ current, overdueMs, dirtyRatio }) => overdueMs > 0 || dirtyRatio > this.#minDirtyRatio(current),
    )
    return due.reduce<Candidate | null>(
      (best, next) => (best === null || next.dirtyRatio > best.dirtyRatio ? next : best),
      null,
    )
  }

  /**
   * Compaction needs room for its output, so it must not wait until the disk is full. A configured ratio of 1 leaves
   * the timing to `max.compaction.lag.ms`.
   */
  #isUrgent({ log, dir }: CurrentLog): boolean {
    return log.config.minCleanableDirtyRatio < 1 && this.#options.isLowOnSpace(dir)
  }

  #minDirtyRatio(current: CurrentLog): number {
    return Math.min(current.log.config.minCleanableDirtyRatio, this.#isUrgent(current) ? URGENT_DIRTY_RATIO : 1)
  }

  /** Returns false if the log must wait for the next run. */
  async #clean(candidate: Candidate): Promise<boolean> {
    const { world, settings, saveOffsets } = this.#options
    const { log, dir } = candidate.current
    const startMs = world.clock.monotonic()
    try {
      const options = { ...settings(), throttler: this.#throttler, isAborted: () => this.#isStopped }
      const result = await log.compact(candidate, options)
      if (result === null) return false
      this.#metrics.recordCompaction(result, world.clock.monotonic() - startMs)
      await saveOffsets(dir)
      return true
    } catch (error) {
      const fields = { topic: log.topic, partition: log.partition, dir: log.dir, problem: (error as Error).message }
      if (error instanceof UncleanableError) {
        this.#uncleanable.add(log)
        world.logger.log('error', 'failed to compact a partition; it will be skipped until the next restart', fields)
      } else if (isNoSpace(error)) {
        world.logger.log('warn', 'insufficient disk space to compact a partition; retrying later', fields)
      } else {
        ignoreDiskError(error as Error)
      }
      return false
    }
  }
}

function ignoreDiskError(error: Error): null {
  if (!(error instanceof DiskError)) throw error
  return null
}
