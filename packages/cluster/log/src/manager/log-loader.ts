/** Opens the logs that exist on disk: at startup, or later if their loading was deferred. */
import { DiskError, forEachConcurrently } from '@ottla/base'
import { dropIfNoSegment, type FoundPartition, knownEndOffset } from '../directory/dir-scan.ts'
import type { LogDir } from '../directory/log-dir.ts'
import { PartitionLog } from '../partition-log.ts'
import { hasAction, recordLosses } from '../recovery/actions.ts'
import { decideRecovery, type RecoveryAction } from '../recovery/decision.ts'
import { settleDuplicates } from '../recovery/duplicate-logs.ts'
import { describeMissingLog, type FoundLogs, findLogs } from '../recovery/find-logs.ts'
import { parsePartitionDir } from '../segment/format.ts'
import type { OpenLogOptions } from '../types.ts'
import type { ManagerContext } from './context.ts'
import type { LogDeleter } from './log-deleter.ts'

const CONCURRENT_LOADS = 8

interface InterruptedMove {
  readonly name: string
  readonly dir: LogDir
  readonly path: string
}

export class LogLoader {
  readonly #context: ManagerContext
  readonly #deleter: LogDeleter
  readonly #interruptedMoves: InterruptedMove[] = []

  constructor(context: ManagerContext, deleter: LogDeleter) {
    this.#context = context
    this.#deleter = deleter
  }

  /** See `LogManager.open`. */
  async loadAll(): Promise<void> {
    const { options, moveMarkers, logs, losses, onFailure } = this.#context
    await moveMarkers.recover()
    const { all, returned } = await settleDuplicates(
      this.#context,
      await findLogs(options.world, options.dirs, onFailure),
    )
    const present = new Set(all.flatMap(({ partitions }) => partitions.map(({ name }) => name)))
    for (const found of all) {
      try {
        await this.#load(found, present)
      } catch (error) {
        if (!(error instanceof DiskError)) throw error
        onFailure(found.dir, error)
      }
    }
    for (const { name, dir } of returned) {
      // Whatever this directory itself has lost, its own recovery and its generation reveal.
      losses.remove(name, ({ lostDirectory }) => lostDirectory === dir.directoryId)
      losses.recoverBelow(name, logs.get(name)?.log.endOffset ?? 0)
    }
    for (const { name } of this.#interruptedMoves) {
      await this.openLater(name).catch((error: Error) => {
        if (!(error instanceof DiskError)) throw error
      })
    }
  }

  /** Returns the moves that the last process did not finish, once. */
  takeInterruptedMoves(): InterruptedMove[] {
    return this.#interruptedMoves.splice(0)
  }

  async #load({ dir, partitions, missing, deleted, future }: FoundLogs, present: Set<string>): Promise<void> {
    const { options, moveMarkers, logs, checkpoints, losses } = this.#context
    dir.inventory.validate((dir.hasCrashed ? options.registeredEpoch : dir.cleanShutdown?.brokerEpoch) ?? -1)
    for (const found of future) this.#interruptedMoves.push({ ...found, dir })
    const withheld = moveMarkers.withheldIn(dir)
    await forEachConcurrently(partitions, CONCURRENT_LOADS, async (found) => {
      logs.names.add(found.name)
      if (withheld.includes(found.name)) {
        checkpoints.pin({ ...found, dir })
      } else if (
        dir.cleanShutdown !== null &&
        losses.of(found.name).length === 0 &&
        options.mayOpenLater?.(found) === true
      ) {
        logs.unopened.set(found.name, { ...found, dir })
        logs.count(dir, 1)
      } else {
        await this.#loadOne(dir, found)
        if (logs.get(found.name) === undefined) present.delete(found.name)
      }
    })
    for (const found of missing) {
      const actions = this.#decideIfMissing(dir, found)
      if (hasAction(actions, 'take-offline')) await this.#loadOne(dir, found)
      else dir.losses.add(actions)
    }
    await dir.losses.save()
    // The new checkpoint omits a lost log, which must not pass for one that was never created after another crash.
    if (dir.lacksRecoveryPoints || [...dir.listedLogs].some((name) => this.#lacksReplica(name, present))) {
      await dir.removeFlushMarker()
    }
    await checkpoints.forgetRemoved(dir)
    // Only now is it known whether the checkpoints still list these partitions.
    for (const path of deleted) this.#deleter.removeLater(dir, path, 0)
  }

  /** True if this broker should have a replica of the partition, but has no log of it, or one of another topic. */
  #lacksReplica(name: string, present: ReadonlySet<string>): boolean {
    const { options, logs } = this.#context
    const partition = parsePartitionDir(name)
    const assignment = partition === null ? null : options.assignmentOf?.(partition)
    if (assignment == null || assignment.isSoleReplica) return false
    return !present.has(name) || (logs.get(name)?.log.topicId ?? assignment.topicId) !== assignment.topicId
  }

  async openLater(name: string): Promise<void> {
    const { logs, onFailure, checkpoints } = this.#context
    const unopened = logs.unopened.get(name)
    if (unopened === undefined) return
    const { dir } = unopened
    try {
      if (!dir.online) throw new DiskError('open', `${dir.path}/${name}`, 'EIO')
      await this.#loadOne(dir, { ...unopened, name })
      // If the directory failed during the load, this log was not yet registered and missed the failure.
      if (dir.failure !== null) logs.get(name)?.log.fail(dir.failure)
    } catch (error) {
      if (error instanceof DiskError) onFailure(dir, error)
      throw error
    } finally {
      logs.count(dir, -1)
      logs.unopened.delete(name)
    }
    // The log was dropped for having no segment. A new log must not inherit its checkpointed offsets.
    if (logs.get(name) === undefined) await checkpoints.forgetRemoved(dir)
  }

  async #loadOne(dir: LogDir, found: FoundPartition): Promise<void> {
    const { options, logs } = this.#context
    const ifMissing = this.#decideIfMissing(dir, found)
    // A log without segments opens as corrupt, which keeps it offline.
    if (!hasAction(ifMissing, 'take-offline') && (await dropIfNoSegment(options.world, dir, found))) {
      logs.names.delete(found.name)
      dir.losses.add(ifMissing)
      return
    }
    const log = await this.openExisting(dir, found, dir.cleanShutdown !== null)
    logs.count(dir, 1)
    logs.add({ log, dir, loaded: found.offsets })
  }

  #decideIfMissing(dir: LogDir, found: FoundPartition): RecoveryAction[] {
    const assignment = this.#context.options.assignmentOf?.(found)
    const replication = assignment?.isSoleReplica === true ? 'sole-replica' : 'replicated'
    return decideRecovery(describeMissingLog(dir, found, assignment == null ? 'none' : replication))
  }

  async openExisting(dir: LogDir, found: FoundPartition, cleanShutdown: boolean): Promise<PartitionLog> {
    const { resources, options, flushMarkers } = this.#context
    const { name, offsets } = found
    const recoveryPoint = offsets['recovery-point-offset-checkpoint']
    const highWatermark = offsets['replication-offset-checkpoint']
    const logStartOffset = offsets['log-start-offset-checkpoint']
    const cleanedOffset = offsets['cleaner-offset-checkpoint']
    const log = await PartitionLog.open({
      ...resources.logOptions(dir, found),
      ...(options.isTiered?.(found.topic) === true && { isTiered: true }),
      ...this.#knownAtStartup(dir, found),
      cleanShutdown,
      recordLosses: (actions) => recordLosses(dir, actions),
      ...(recoveryPoint === undefined ? {} : { recoveryPoint }),
      ...(highWatermark === undefined ? {} : { highWatermark }),
      ...(logStartOffset === undefined ? {} : { logStartOffset }),
      ...(cleanedOffset === undefined ? {} : { cleanedOffset }),
    })
    if (log.state === 'corrupt') await dir.distrustPartitions([name])
    const endOffset = log.state === 'corrupt' ? knownEndOffset(offsets) : log.endOffset
    for (const { losses } of options.dirs) losses.setLogEnd(name, endOffset)
    await flushMarkers.admit(log.config)
    return log
  }

  #knownAtStartup(
    dir: LogDir,
    found: FoundPartition,
  ): Pick<OpenLogOptions, 'currentTopicId' | 'isReplicated' | 'inventory'> {
    const assignment = this.#context.options.assignmentOf?.(found)
    return {
      currentTopicId: assignment?.topicId ?? null,
      isReplicated: assignment?.isSoleReplica === false,
      inventory: dir.inventory.of(found.name),
    }
  }
}
