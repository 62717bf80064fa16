/** The periodic tasks of all logs: retention, compaction, scrubbing, checkpoints and checks of the disk. */
import { DiskError, type Scheduler, TimeSlicer } from '@ottla/base'
import { DEFAULT_CLEANER_SETTINGS, LogCleaner } from '../cleaner/log-cleaner.ts'
import type { LogDir } from '../directory/log-dir.ts'
import { Scrubber } from '../read/scrub.ts'
import type { ManagerContext } from './context.ts'
import { UNLINKED_FILE_CHECK_INTERVAL_MS, UnlinkedFileMonitor } from './unlinked-file-monitor.ts'

const DEFAULT_RETENTION_CHECK_MS = 300_000
/** While a disk is full or nearly so, retention runs at this interval in ms. */
const FULL_DISK_CHECK_MS = 5_000
const FREE_SPACE_CHECK_MS = 1000
const RESUME_POINT_INTERVAL_MS = 10_000
const READ_BUFFER_EXPIRY_MS = 60_000
const DEFAULT_CHECKPOINT_MS = 60_000
const DEFAULT_HIGH_WATERMARK_CHECKPOINT_MS = 5_000
/**
 * Recovery can prove damage only below the checkpointed recovery point, so that checkpoint is written far more often
 * than in Kafka. Its cost grows with the number of logs, and so does the interval.
 */
const MIN_RECOVERY_POINT_CHECKPOINT_MS = 1000
const RECOVERY_POINT_CHECKPOINT_MS_PER_LOG = 0.5

export class LogMaintenance {
  readonly #context: ManagerContext
  readonly #cleaner: LogCleaner
  readonly #scrubber: Scrubber
  #isRetentionRunning = false

  constructor(context: ManagerContext) {
    const { options, logs, checkpoints, resources } = context
    const { world, dirs } = options
    this.#context = context
    this.#scrubber = new Scrubber(world, () => logs.all(), options.scrubBytesPerSecond ?? 0)
    this.#cleaner = new LogCleaner({
      world,
      logs,
      dirs,
      settings: options.cleaner ?? (() => DEFAULT_CLEANER_SETTINGS),
      isLowOnSpace: (dir) => resources.of(dir).spaceGuard.isLow,
      saveOffsets: (dir) => checkpoints.write(dir, 'cleaner-offset-checkpoint'),
    })
  }

  start(scheduler: Scheduler, brokerEpoch: () => number): void {
    const { options, resources, logs, checkpoints, losses } = this.#context
    this.#cleaner.start(scheduler)
    this.#scrubber.start(scheduler)
    scheduler.every('log retention', options.retentionCheckIntervalMs ?? DEFAULT_RETENTION_CHECK_MS, () =>
      this.#runRetention(),
    )
    scheduler.every('read buffer expiry', READ_BUFFER_EXPIRY_MS, () => resources.limits.readBuffers?.clear())
    scheduler.every('log retention on a full disk', FULL_DISK_CHECK_MS, () => this.#freeSpaceIfFull())
    for (const dir of options.dirs) {
      scheduler.every('resume points', RESUME_POINT_INTERVAL_MS, (signal) => this.#advanceResumePoints(dir, signal))
      scheduler.every('free space check', FREE_SPACE_CHECK_MS, () => resources.checkFreeSpace(dir))
      const monitor = new UnlinkedFileMonitor(() => logs.inDir(dir))
      scheduler.every('deleted file check', UNLINKED_FILE_CHECK_INTERVAL_MS, () => monitor.check())
      scheduler.every(
        'recovery-point-offset-checkpoint',
        () => this.#recoveryPointIntervalMs(dir),
        async () => {
          // Recovery reads no segment below the recovery point, so the inventory must describe them first.
          await checkpoints.writeInventory(dir, brokerEpoch())
          await checkpoints.writeIfSpace(dir, 'recovery-point-offset-checkpoint')
          await losses.save([dir])
        },
      )
    }
    const intervals = [
      ['log-start-offset-checkpoint', options.logStartCheckpointIntervalMs ?? DEFAULT_CHECKPOINT_MS],
      [
        'replication-offset-checkpoint',
        options.highWatermarkCheckpointIntervalMs ?? DEFAULT_HIGH_WATERMARK_CHECKPOINT_MS,
      ],
    ] as const
    for (const [name, intervalMs] of intervals) {
      scheduler.every(name, intervalMs, async () => {
        for (const dir of options.dirs) await checkpoints.write(dir, name)
      })
    }
  }

  async runCleanup(): Promise<void> {
    for (const log of this.#context.logs.all()) {
      if (log.config.cleanupCompact) await log.rollIfDue()
    }
    await this.#runRetention()
    await this.#cleaner.runNow()
  }

  /** Waits for the cleaner and the scrubber. The caller stops the scheduler first. */
  async stop(): Promise<void> {
    await this.#cleaner.stop()
    await this.#scrubber.stop()
  }

  #recoveryPointIntervalMs(dir: LogDir): number {
    const { logs, options } = this.#context
    const intervalMs = Math.max(
      MIN_RECOVERY_POINT_CHECKPOINT_MS,
      logs.countIn(dir) * RECOVERY_POINT_CHECKPOINT_MS_PER_LOG,
    )
    return Math.min(intervalMs, options.recoveryPointCheckpointIntervalMs ?? DEFAULT_CHECKPOINT_MS)
  }

  /** One log at a time, so that these flushes do not compete with those that producers wait for. */
  async #advanceResumePoints(dir: LogDir, signal: AbortSignal): Promise<void> {
    const { options, logs } = this.#context
    await TimeSlicer.of(options.world.clock).forEach(logs.inDir(dir), (log) =>
      signal.aborted ? undefined : log.advanceResumePoint(),
    )
  }

  async #freeSpaceIfFull(): Promise<void> {
    const { options, resources } = this.#context
    const logs = [...this.#context.logs.all()]
    // Replicas fill together, and the first one that is full stops the writes just before the others are.
    const isNearlyFull = options.dirs.some((dir) => dir.online && resources.of(dir).spaceGuard.isNearlyFull)
    if (!isNearlyFull && !logs.some(({ state }) => state === 'full')) return
    // Retention keeps an active segment until it expires, even if DeleteRecords has deleted all its records.
    for (const log of logs) {
      if (log.logStartOffset === log.endOffset) log.roll()
    }
    await this.#runRetention()
  }

  async #runRetention(): Promise<void> {
    const { options, logs, resources } = this.#context
    if (this.#isRetentionRunning) return
    this.#isRetentionRunning = true
    try {
      await TimeSlicer.of(options.world.clock).forEach(logs.all(), async (log) => {
        log.expireProducers()
        log.rollForCompaction()
        // The log has already handled its disk error. Other logs may still free space.
        await log.deleteOldSegments().catch((error: Error) => {
          if (!(error instanceof DiskError)) throw error
        })
      })
      for (const dir of options.dirs) {
        if (dir.online) await resources.of(dir).truncatedRecords.deleteExpiredTails()
      }
    } finally {
      this.#isRetentionRunning = false
    }
  }
}
