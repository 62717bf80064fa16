/**
 * Owns all logs of a broker, and takes a directory offline when its disk fails. The other files of this folder load,
 * create, delete, move, maintain and close the logs.
 */
import { DiskError, Scheduler, type Uuid } from '@ottla/base'
import type { UnwrittenBudget } from '../append/unwritten-budget.ts'
import { findStrayDirectories, knownEndOffset } from '../directory/dir-scan.ts'
import { FlushMarkers } from '../directory/flush-markers.ts'
import type { LogDir } from '../directory/log-dir.ts'
import { MOVED_LABEL, MovedLog } from '../directory/moved-log.ts'
import { checkpointedOffsets, OffsetCheckpoints } from '../directory/offset-checkpoints.ts'
import type { PartitionLog } from '../partition-log.ts'
import { QuarantinedLog } from '../recovery/quarantined-log.ts'
import { type SalvagePlan, salvageLog } from '../recovery/salvage.ts'
import { DELETE_DIR_SUFFIX, STRAY_DIR_SUFFIX } from '../segment/format.ts'
import type { SharedLimits } from '../types.ts'
import { closeLogs } from './clean-shutdown.ts'
import type { LogManagerOptions, ManagerContext } from './context.ts'
import { CurrentLogs, type PartitionName } from './current-logs.ts'
import { DataLosses, remoteEndOf } from './data-losses.ts'
import { DirPlacement } from './dir-placement.ts'
import { DirResources } from './dir-resources.ts'
import { LogCreator } from './log-creator.ts'
import { LogDeleter } from './log-deleter.ts'
import { LogLoader } from './log-loader.ts'
import { LogMaintenance } from './log-maintenance.ts'
import { LogMover, type MovingLog } from './log-mover.ts'
import { MoveMarkers } from './move-markers.ts'

export class LogManager {
  readonly dirs: readonly LogDir[]
  readonly limits: Pick<SharedLimits, 'tailBudget' | 'readBuffers' | 'producerBudget'>
  readonly flushMarkers: FlushMarkers
  readonly losses: DataLosses
  readonly #context: ManagerContext
  readonly #options: LogManagerOptions
  readonly #logs: CurrentLogs
  readonly #unwrittenBudgets: readonly UnwrittenBudget[]
  readonly #scheduler: Scheduler
  readonly #loader: LogLoader
  readonly #placement: DirPlacement
  readonly #creator: LogCreator
  readonly #deleter: LogDeleter
  readonly #mover: LogMover
  readonly #maintenance: LogMaintenance
  readonly #quarantined = new WeakMap<PartitionLog, QuarantinedLog>()
  /** By path. Each remembers what it has read. */
  readonly #movedLogs = new Map<LogDir, ReadonlyMap<string, MovedLog>>()
  readonly #finalCheckpoints: Promise<void>[] = []
  #isStarted = false
  #areConfigsLoaded = false

  private constructor(options: LogManagerOptions) {
    const { world, dirs } = options
    const onFailure = (dir: LogDir, error: Error): void => this.#dirFailed(dir, error)
    const logs = new CurrentLogs(world.metrics)
    const checkpoints = new OffsetCheckpoints(logs, onFailure)
    const flushMarkers = new FlushMarkers(dirs, onFailure, options.registeredDirs)
    const losses = new DataLosses(world, dirs, logs, onFailure)
    const resources = new DirResources({ options, logs, checkpoints, onFailure })
    const moveMarkers = new MoveMarkers(world, dirs, onFailure)
    const context = { options, logs, checkpoints, resources, flushMarkers, moveMarkers, losses, onFailure }
    this.dirs = dirs
    this.limits = resources.limits
    this.flushMarkers = flushMarkers
    this.losses = losses
    this.#context = context
    this.#options = options
    this.#logs = logs
    this.#unwrittenBudgets = resources.unwrittenBudgets
    this.#scheduler = new Scheduler(world)
    this.#placement = new DirPlacement(context)
    this.#creator = new LogCreator(context, this.#placement)
    this.#deleter = new LogDeleter({ world, logs, checkpoints, scheduler: this.#scheduler, onFailure })
    this.#loader = new LogLoader(context, this.#deleter)
    this.#mover = new LogMover({
      world,
      logs,
      checkpoints,
      markers: moveMarkers,
      deleter: this.#deleter,
      logOptionsFor: (dir, partition) => resources.logOptions(dir, partition),
      onFailure,
      bytesPerSecond: options.moveBytesPerSecond ?? (() => Number.POSITIVE_INFINITY),
      onMoved: options.onChanged ?? (() => {}),
    })
    this.#maintenance = new LogMaintenance(context)
  }

  /**
   * Opens every partition of every directory, except those that may be opened later, and `__cluster_metadata`, which
   * Raft opens itself. A directory whose disk fails goes offline. Throws DuplicateLogError and MixedLogError.
   */
  static async open(options: LogManagerOptions): Promise<LogManager> {
    const manager = new LogManager(options)
    registerGauges(manager.#context)
    await manager.#loader.loadAll()
    for (const dir of options.dirs) {
      // The periodic check logs a failure.
      await manager.#context.resources.checkFreeSpace(dir).catch((error: Error) => {
        if (!(error instanceof DiskError)) throw error
      })
    }
    return manager
  }

  /** True if the `UnwrittenBudget` of any directory is exhausted. */
  get hasBackpressure(): boolean {
    for (const budget of this.#unwrittenBudgets) {
      if (budget.isExhausted) return true
    }
    return false
  }

  /** True if the log exists on disk but its loading was deferred. `get` returns null until `openLater`. */
  isUnopened(topic: string, partition: number): boolean {
    return this.#logs.unopened.size > 0 && this.#logs.unopened.has(`${topic}-${partition}`)
  }

  /**
   * Opens a log whose loading was deferred at startup, and ignores other logs. Calls for one partition must not
   * overlap. Throws DiskError after taking the directory offline.
   */
  async openLater(topic: string, partition: number): Promise<void> {
    await this.#loader.openLater(`${topic}-${partition}`)
    const log = this.get(topic, partition)
    if (this.#areConfigsLoaded) log?.reportAnomalies(log.config)
  }

  /** Call it once, when `configFor` knows the current configs. See `PartitionLog.reportAnomalies`. */
  reportAnomalies(): void {
    this.#areConfigsLoaded = true
    for (const log of this.logs()) log.reportAnomalies(this.#options.configFor(log.topic))
  }

  /** Calls `onChanged` for a log whose owner was not ready when the log was opened. */
  announce(partition: PartitionName): void {
    this.#options.onChanged?.(partition)
  }

  get(topic: string, partition: number): PartitionLog | null {
    return this.#logs.get(`${topic}-${partition}`)?.log ?? null
  }

  /** The offset that a log had reached before it was opened, as far as is known. Also works for a corrupt log. */
  knownEndOffset(topic: string, partition: number): number {
    return knownEndOffset(this.#logs.get(`${topic}-${partition}`)?.loaded ?? {})
  }

  /** The directory of the partition. null if the broker does not have it. */
  dirOf(topic: string, partition: number): LogDir | null {
    return this.#logs.get(`${topic}-${partition}`)?.dir ?? null
  }

  /**
   * The name of another partition that could share a directory with this one, or null. Logs can move between log
   * directories, so a single case-insensitive one restricts the whole broker.
   */
  caseCollisionOf(topic: string, partition: number): string | null {
    return this.#creator.caseCollisionOf(topic, partition)
  }

  logs(): Generator<PartitionLog> {
    return this.#logs.all()
  }

  /**
   * Creates a log in the online directory with the fewest logs, avoiding cordoned and nearly full ones. Resolves when
   * the new directory is flushed and checkpointed. On a full disk it resolves to a log in state `full`, which creates
   * its files as soon as there is space. Throws DiskError, also for a name collision (see `caseCollisionOf`).
   */
  create(topic: string, partition: number, topicId: Uuid): Promise<PartitionLog> {
    return this.#creator.create(topic, partition, topicId)
  }

  /**
   * Moves a partition to another directory. Clients can use the partition while its records are copied. If this broker
   * does not have the partition yet, returns false, and `create` will use the directory.
   */
  place({ topic, partition }: PartitionName, dir: LogDir): boolean {
    const name = `${topic}-${partition}`
    const current = this.#logs.get(name)
    if (current === undefined) this.#placement.prefer(name, dir)
    else this.#mover.start(current, dir)
    return current !== undefined
  }

  /** Call this when the cluster metadata names the directory that the partition is in. */
  onDirectoryAssigned(topic: string, partition: number): void {
    void this.#context.moveMarkers.removeCompleted(`${topic}-${partition}`)
  }

  /** The partitions that are being copied to another directory. */
  moving(): Iterable<MovingLog> {
    return this.#mover.values()
  }

  /**
   * Renames the directories to `-delete` at once and removes them after `file.delete.delay.ms`. If some fail, the
   * others are still processed before DiskError is thrown. The reported losses of a log that `hasMoved` remain.
   */
  async delete(
    partitions: readonly PartitionName[],
    hasMoved: (log: PartitionLog) => boolean = () => false,
  ): Promise<void> {
    this.#releaseLosses(partitions, hasMoved)
    const moving = this.#mover.cancel(partitions)
    if (moving !== null) await moving
    await this.#deleter.closeAndRename(partitions, {
      suffix: DELETE_DIR_SUFFIX,
      onRenamed: (dir, path, { config }) => this.#deleter.removeLater(dir, path, config.fileDeleteDelayMs),
    })
  }

  /**
   * Sets logs aside that do not belong to this broker: their topic was deleted shortly before a crash, or while the
   * broker was down, or they were reassigned (`hasMoved`). As in Apache Kafka, the directories are renamed to
   * `-stray`. Call this at startup, before the logs are used. Resolves to their names, as `topic-partition`. If some
   * fail, the others are still processed before DiskError is thrown.
   */
  async renameStrayLogs(
    isAssigned: (log: PartitionLog) => boolean,
    hasMoved: (log: PartitionLog) => boolean = () => false,
  ): Promise<string[]> {
    const { logger } = this.#options.world
    const strays = [...this.logs()].filter((log) => !isAssigned(log))
    this.#releaseLosses(strays, hasMoved)
    await this.#deleter.closeAndRename(strays, {
      suffix: STRAY_DIR_SUFFIX,
      labelOf: (log) => (hasMoved(log) ? MOVED_LABEL : ''),
      forgetsFirst: true,
      onRenamed: (_dir, path) =>
        logger.log('warn', 'a log is not in the cluster metadata; setting its directory aside', { dir: path }),
    })
    return strays.map(({ topic, partition }) => `${topic}-${partition}`)
  }

  #releaseLosses(partitions: readonly PartitionName[], hasMoved: (log: PartitionLog) => boolean): void {
    for (const { topic, partition } of partitions) {
      const log = this.get(topic, partition)
      this.losses.release(`${topic}-${partition}`, log !== null && hasMoved(log) ? log.topicId : null)
    }
  }

  /** The total size of a directory's strays, and those that were reassigned. Throws DiskError. */
  async strays(dir: LogDir): Promise<{ readonly bytes: number; readonly moved: readonly MovedLog[] }> {
    const { disk } = this.#options.world
    const { truncatedRecords } = this.#context.resources.of(dir)
    const found = await findStrayDirectories(disk, dir.path)
    const moved = new Map<string, MovedLog>()
    for (const { path } of found.filter((stray) => MovedLog.isAt(stray))) {
      moved.set(path, this.#movedLogs.get(dir)?.get(path) ?? (await MovedLog.open(disk, truncatedRecords, path)))
    }
    this.#movedLogs.set(dir, moved)
    return { bytes: found.reduce((sum, { bytes }) => sum + bytes, 0), moved: [...moved.values()] }
  }

  /** Replaces a damaged log with an empty one, and resolves to the `-stray` path of its files. Throws DiskError. */
  async quarantine(log: PartitionLog, topicId: Uuid): Promise<string> {
    const { strayPath, replacement } = await this.#replaceWithEmpty(log, topicId, '')
    this.#quarantined.set(replacement, new QuarantinedLog(this.#options.world.disk, strayPath, topicId))
    return strayPath
  }

  /** Like `quarantine`, for an intact log. Its files serve no repair, and count as a moved stray. */
  async replaceOutdated(log: PartitionLog, topicId: Uuid): Promise<string> {
    return (await this.#replaceWithEmpty(log, topicId, MOVED_LABEL)).strayPath
  }

  async #replaceWithEmpty(log: PartitionLog, topicId: Uuid, label: string) {
    const moving = this.#mover.cancel([log])
    if (moving !== null) await moving
    let strayPath = log.dir
    await this.#deleter.closeAndRename([log], {
      suffix: STRAY_DIR_SUFFIX,
      labelOf: () => label,
      onRenamed: (_dir, path) => (strayPath = path),
    })
    return { strayPath, replacement: await this.create(log.topic, log.partition, topicId) }
  }

  /** The damaged log that `log` has replaced since startup, if any. */
  quarantinedFor(log: PartitionLog): QuarantinedLog | undefined {
    return this.#quarantined.get(log)
  }

  /** Closes a damaged log, salvages it, and opens it again. After a DiskError it is reopened as it is. */
  async salvage(log: PartitionLog, plan: SalvagePlan, topicId: Uuid): Promise<void> {
    const { topic, partition } = log
    const name = `${topic}-${partition}`
    await this.#mover.cancel([log])
    const current = this.#logs.get(name)!
    const { dir } = current
    if (dir.failure !== null) throw dir.failure
    if (log.state === 'full') throw new DiskError('write', log.dir, 'ENOSPC')
    const failDirectory = (error: Error): never => {
      this.#dirFailed(dir, error)
      throw error
    }
    await log.close().catch(failDirectory)
    const offsets = checkpointedOffsets(current)
    try {
      await salvageLog(this.#options.world, log.dir, plan, { id: topicId, remoteEndOffset: () => remoteEndOf(log) })
      await dir.inventory.withdraw(name, 0, Infinity)
    } finally {
      const reopened = await this.#loader
        .openExisting(dir, { topic, partition, name, offsets }, false)
        .catch(failDirectory)
      this.#logs.replace({ log: reopened, dir, loaded: offsets })
    }
  }

  /** Applies new settings to the logs of a topic. */
  async updateConfig(topic: string): Promise<void> {
    const config = this.#options.configFor(topic)
    const logs = [...this.#logs.ofTopic(topic)]
    const admitted = logs.length === 0 ? null : this.flushMarkers.admit(config)
    if (admitted !== null) await admitted
    for (const log of logs) log.updateConfig(config)
  }

  /** Starts the periodic tasks, and continues interrupted moves. */
  start(brokerEpoch: () => number = () => -1): void {
    this.#isStarted = true
    for (const { name, dir, path } of this.#loader.takeInterruptedMoves()) {
      const current = this.#logs.get(name)
      // The unfinished copy may hold records that a corrupt original has lost.
      if (current === undefined || current.log.state === 'corrupt') continue
      this.#deleter.removeLater(dir, path, 0)
      this.#mover.start(current, dir)
    }
    this.#maintenance.start(this.#scheduler, brokerEpoch)
  }

  /** Runs retention and compaction immediately, instead of at their next interval. */
  runCleanup(): Promise<void> {
    return this.#maintenance.runCleanup()
  }

  /** Flushes and closes every log, writes checkpoints and the marker of a clean shutdown, and releases the locks. */
  async shutdown(brokerEpoch: number): Promise<void> {
    this.#scheduler.stop()
    await this.#mover.stop()
    await this.#maintenance.stop()
    await this.flushMarkers.whenIdle()
    await this.losses.save()
    for (const dir of this.dirs) {
      const logs = this.#logs.inDir(dir)
      await closeLogs(this.#context, dir, logs, brokerEpoch)
      for (const log of logs) await log.abandon()
      await Promise.all(this.#finalCheckpoints)
      await dir.close()
    }
  }

  #dirFailed(dir: LogDir, error: Error): void {
    if (!dir.fail(error)) return
    this.#options.world.logger.log('error', 'log directory is offline', { dir: dir.path, problem: error.message })
    void this.#context.resources.of(dir).wal.stop()
    for (const log of this.#logs.inDir(dir)) log.fail(error)
    // Files were deleted, but the disk works. During the startup, the checkpoint would omit the logs not loaded yet.
    if (this.#isStarted && error instanceof DiskError && error.code === 'ENOENT') {
      this.#finalCheckpoints.push(this.#context.checkpoints.writeFinalRecoveryPoints(dir))
    }
    this.#options.onDirFailure?.(dir, error)
  }
}

function registerGauges({ options, resources, logs }: ManagerContext): void {
  const { dirs, world } = options
  const offline = { group: 'kafka.log', type: 'LogManager', name: 'OfflineLogDirectoryCount' }
  world.metrics.gauge(offline, () => dirs.filter((dir) => !dir.online).length)
  const total = <T>(type: string, name: string, items: () => Iterable<T>, read: (item: T) => number): void =>
    world.metrics.gauge({ group: 'ottla', type, name }, () => [...items()].reduce((sum, item) => sum + read(item), 0))
  const wals = () => dirs.map((dir) => resources.of(dir).wal)
  const [allLogs, budgets] = [() => logs.all(), () => resources.unwrittenBudgets]
  total('Wal', 'SizeBytes', wals, (wal) => wal.sizeInBytes)
  total('Wal', 'DeferredBytes', wals, (wal) => wal.deferredBytes)
  total('Disk', 'UnwrittenBytes', allLogs, (log) => log.unwrittenBytes)
  total('Disk', 'WaitingRequests', budgets, (budget) => budget.waitingCount)
}
