/**
 * Decides when the records that a replica lacks are lost for the whole partition. That loss is reported until an
 * operator accepts it, which also salvages a damaged log, or until a replica returns and shows that nothing is missing.
 */
import {
  type Clock,
  DiskError,
  drained,
  type Logger,
  type MetricSample,
  type Metrics,
  Mutex,
  settledWithin,
  type Timer,
} from '@ottla/base'
import { type FormerLoss, type LossEntry, type PartitionLog, parsePartitionDir, RemoteLogError } from '@ottla/log'
import {
  DIRECTORY_AWAITED,
  directoryOf,
  LEADER_NONE,
  type MetadataImage,
  type PartitionRegistration,
} from '@ottla/metadata'
import { type DataLoss, describeLostOffsets } from '@ottla/protocol'
import type { MetadataUpdate } from '../cluster/metadata-update.ts'
import type { MetadataView } from '../cluster/metadata-view.ts'
import {
  bypassesAbsentReplicas,
  hasLostDisk,
  isBeyondRepair,
  judgeSuspectedLoss,
  succeedsLostLeader,
} from './data-loss-rules.ts'
import type { Partition } from './partition.ts'
import type { ReplicaManager } from './replica-manager.ts'

/** Other replicas get this long to take over before damage counts as a loss. It outlasts a log comparison. */
const REPAIR_GRACE_MS = 45_000
const RECHECK_INTERVAL_MS = 5000
const MAX_ASSESSMENT_WAIT_MS = 3000

interface Dependencies {
  readonly id: number
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly metadata: MetadataView
  readonly replicas: ReplicaManager
  readonly runBetweenImages: (work: () => Promise<void>) => void
}

/** An election that this broker won without the replicas that were known to have all committed records. */
interface UncleanElection {
  readonly leaderEpoch: number
  /** Those replicas, with their broker epochs at the time. */
  readonly bypassed: readonly { readonly id: number; readonly epoch: number }[]
  /** The reports that only say that this log may end too early. */
  readonly lossIds: readonly string[]
}

export class DataLossMonitor {
  readonly #broker: Dependencies
  /** An assessment reads a whole log, so only one runs at a time. */
  readonly #assessments = new Mutex()
  readonly #assessedLogs = new WeakSet<PartitionLog>()
  readonly #salvagedLogs = new WeakSet<PartitionLog>()
  readonly #beyondRepairSinceMs = new WeakMap<Partition, number>()
  readonly #uncleanElections = new WeakMap<Partition, UncleanElection>()
  readonly #rechecks = new Map<Partition, Timer>()
  /** False until the broker has read its own registration. Until then, the ISRs are those from before its restart. */
  #isRunning = false

  constructor(broker: Dependencies) {
    this.#broker = broker
    const { losses } = broker.replicas.logs
    const byPartition = () =>
      Map.groupBy([...losses.all().filter(isReported), ...losses.former()], ({ partition }) => partition)
    broker.metrics.gauge({ group: 'ottla', type: 'Repair', name: 'DataLossPartitionCount' }, () => byPartition().size)
    broker.metrics.source(() => Array.from(byPartition(), ([name, reports]) => lossSample(name, reports)))
  }

  get isRunning(): boolean {
    return this.#isRunning
  }

  /** Call this once the broker has read its registration, and await it before reporting directories. Never rejects. */
  async start(): Promise<void> {
    const { id, metadata, replicas } = this.#broker
    const { losses } = replicas.logs
    const directories = metadata.image.cluster.broker(id)?.directories ?? []
    const mayReturn = !replicas.logs.dirs.some(({ lacksRecoveryPoints }) => lacksRecoveryPoints)
    const names = new Set(Array.from(replicas.all(), ({ name }) => name))
    this.#isRunning = true
    this.#forgetDeletedTopics()
    for (const entry of losses.all()) {
      if (!names.has(entry.partition)) losses.release(entry.partition, null)
      else if (entry.salvage === undefined) losses.announce(entry)
    }
    for (const replica of replicas.all()) {
      const directoryId = directoryOf(replica.registration, id)
      if (
        replica.log?.endOffset === 0 &&
        // Such a loss is in the ledger already, unless the directory has returned.
        directoryId !== DIRECTORY_AWAITED &&
        losses.of(replica.name).length === 0 &&
        hasLostDisk(replica.registration, id, directories)
      ) {
        losses.consider({ kind: 'replaced-directory', partition: replica.name, directoryId, mayReturn })
      }
      this.check(replica)
    }
    await losses.save()
  }

  /** Call this after the replicas have applied the change. */
  onMetadataUpdate({ topics, previousImage }: MetadataUpdate): void {
    if (topics === null || !this.#isRunning) return
    const { id, replicas } = this.#broker
    this.#forgetDeletedTopics()
    const { leaders, followers } = topics.localChanges(id)
    for (const { topicId, partition } of [...leaders, ...followers]) {
      const replica = replicas.get(topicId, partition)
      if (replica?.log == null) continue
      const before = topics.image.partition(topicId, partition)
      if (before !== undefined) this.#reportUncleanElection(replica, before, previousImage)
      this.check(replica)
    }
  }

  #forgetDeletedTopics(): void {
    const { metadata, replicas } = this.#broker
    replicas.logs.losses.removeFormer(({ topicId }) => metadata.newest.topics.topicById(topicId) === undefined)
  }

  #reportUncleanElection(replica: Partition, before: PartitionRegistration, { cluster }: MetadataImage): void {
    const { id, metadata, replicas } = this.#broker
    const { name, registration, log } = replica
    const isReachable = (replicaId: number): boolean => {
      const broker = metadata.image.cluster.broker(replicaId)
      if (broker === undefined || broker.fenced || broker.inControlledShutdown) return false
      return !hasLostDisk(registration, replicaId, broker.directories)
    }
    const hasLostLog = succeedsLostLeader(before, registration, id)
    if (!hasLostLog && !bypassesAbsentReplicas(before, registration, id, isReachable)) return
    const { losses } = replicas.logs
    const earlier = losses.of(name)
    losses.consider({
      kind: 'unclean-election',
      partition: name,
      predecessors: hasLostLog ? 'lost-log' : 'absent',
      leaderEpoch: registration.leaderEpoch,
      epochStartOffset: replica.epochStartOffset,
      endOffset: log!.endOffset,
    })
    // After other changes in between, these replicas may no longer have been eligible at the election.
    if (registration.partitionEpoch !== before.partitionEpoch + 1) return
    this.#uncleanElections.set(replica, {
      leaderEpoch: registration.leaderEpoch,
      bypassed: [...before.isr, ...before.elr].flatMap((replicaId) => cluster.broker(replicaId) ?? []),
      lossIds: losses.of(name).flatMap((loss) => (!earlier.includes(loss) || isSuspectedTail(loss) ? loss.id : [])),
    })
  }

  /** The evidence is kept only in memory, so after a restart or another election, an operator has to decide. */
  #withdrawRefutedReports(replica: Partition): void {
    const { logger, replicas } = this.#broker
    const { name: partition, leaderRole, leaderEpoch } = replica
    const election = this.#uncleanElections.get(replica)
    if (leaderRole === null || election?.leaderEpoch !== leaderEpoch) return
    const witness = election.bypassed.find(({ id, epoch }) => leaderRole.firstFetches.showEqualLog(id, epoch))
    if (witness === undefined) return
    this.#uncleanElections.delete(replica)
    replicas.logs.losses.remove(partition, ({ id }) => election.lossIds.includes(id))
    const message =
      'an unclean election has lost no records: a replica that had them all has returned with the same log'
    logger.log('info', message, { partition, replica: witness.id })
  }

  /** Call this when the condition of a replica's log has changed. */
  check(replica: Partition): void {
    const { id, metadata, replicas } = this.#broker
    const { losses } = replicas.logs
    const { name, log, registration } = replica
    if (log === null || !this.#isCurrent(replica)) return
    // A stale replica that has caught up has the records that only this one had, and perhaps those that it has lost.
    if (registration.isr.some((member) => member !== id) && this.#salvagedLogs.delete(log)) log.requestRepair()
    // This log now equals the leader's, which is either complete or has recorded its own loss.
    if (registration.leader !== id && registration.leader !== LEADER_NONE && registration.isr.includes(id)) {
      losses.markFenced(name)
    }
    this.#withdrawRefutedReports(replica)
    const entries = losses.of(name)
    if (log.damage !== null || entries.some(needsSalvage)) this.#checkDamage(replica, log)
    if (entries.length === 0 || log.state === 'corrupt') return
    if (registration.leader === LEADER_NONE && entries.some(({ mayReturn }) => mayReturn)) return
    const verdict = judgeSuspectedLoss(registration, id, metadata.image.features.isElrEnabled)
    if (verdict === 'restored') losses.remove(name, isSuspected)
    if (verdict !== 'lost' || entries.some(({ status }) => status === 'accepted')) return
    for (const entry of entries.filter(isSuspected)) losses.setStatus(entry, 'reported')
  }

  /** The losses to show to operators. `partition` is `topic-partition`. */
  reported(partition: string): DataLoss[] {
    return this.#broker.replicas.logs.losses.of(partition).filter(isReported)
  }

  /** Gives running assessments a moment to finish, so that a check right after the startup sees their results. */
  async whenAssessed(): Promise<void> {
    await settledWithin(this.#broker.clock, MAX_ASSESSMENT_WAIT_MS, drained(this.#assessments))
  }

  /** Accepts a reported loss. Resolves to null once the log is salvaged, or to the reason for a failure. */
  accept(lossId: string, principal: string): Promise<string | null> {
    return new Promise((resolve) => {
      this.#broker.runBetweenImages(async () => {
        resolve(await this.#accept(lossId, principal).catch((error: Error) => error.message))
      })
    })
  }

  close(): void {
    this.#isRunning = false
    for (const timer of this.#rechecks.values()) timer.cancel()
  }

  async #accept(lossId: string, principal: string): Promise<string | null> {
    const { replicas, logger } = this.#broker
    const { losses } = replicas.logs
    const former = losses.former().find(({ id }) => id === lossId)
    if (former !== undefined) {
      losses.removeFormer((loss) => loss === former)
      return await this.#recordAcceptance(former, principal)
    }
    const entry = losses
      .all()
      .filter(isReported)
      .find(({ id }) => id === lossId)
    const replica = [...replicas.all()].find(({ name }) => name === entry?.partition)
    if (!this.#isRunning) return 'the broker is starting or shutting down'
    if (entry === undefined || replica === undefined) return 'the loss report has changed or was already accepted'
    if (replica.awaitsRemoteLog && !replica.lacksRemoteObjects) {
      return 'the partition is still looking for its records in the object store'
    }
    const { partition, salvage } = entry
    if (salvage !== undefined) {
      losses.setStatus(entry, 'accepted')
      await losses.save()
      try {
        await replicas.replaceLog(replica, (log) => replicas.logs.salvage(log, salvage, replica.topicId))
        if (replica.registration.replicas.length > 1) {
          this.#salvagedLogs.add(replicas.logs.get(replica.topic, replica.index)!)
        }
      } catch (error) {
        logger.log('error', 'failed to salvage a damaged log', { partition, error })
        losses.setStatus(entry, 'reported')
        replicas.logs.announce({ topic: replica.topic, partition: replica.index })
        throw error
      }
    }
    losses.remove(partition, (other) => other.id === lossId || (salvage !== undefined && !isReported(other)))
    await this.#recordAcceptance(entry, principal)
    replicas.logs.announce({ topic: replica.topic, partition: replica.index })
    return null
  }

  async #recordAcceptance({ partition, ranges }: FormerLoss | LossEntry, principal: string): Promise<null> {
    const { logger, replicas } = this.#broker
    const fields = { partition, lost: describeLostOffsets(ranges), principal }
    logger.log('warn', 'an operator accepted the loss of records', fields)
    await replicas.logs.losses.save()
    return null
  }

  #checkDamage(replica: Partition, log: PartitionLog): void {
    const { id, clock, replicas } = this.#broker
    const { name, registration } = replica
    if (!isBeyondRepair(registration, id)) {
      this.#beyondRepairSinceMs.delete(replica)
      this.#assessedLogs.delete(log)
      replicas.logs.losses.remove(name, needsSalvage)
      return
    }
    const sinceMs = this.#beyondRepairSinceMs.get(replica) ?? clock.monotonic()
    this.#beyondRepairSinceMs.set(replica, sinceMs)
    if (registration.replicas.length > 1 && clock.monotonic() - sinceMs < REPAIR_GRACE_MS) {
      this.#recheckLater(replica)
      return
    }
    if (this.#assessedLogs.has(log)) return
    this.#assessedLogs.add(log)
    const accepted = replicas.logs.losses.of(name).find(({ status }) => status === 'accepted')
    if (accepted !== undefined) void this.accept(accepted.id, 'unknown (accepted before the startup)')
    else void this.#assessments.runExclusive(() => this.#assess(replica, log))
  }

  async #assess(replica: Partition, log: PartitionLog): Promise<void> {
    const { metadata, replicas, logger } = this.#broker
    const { losses } = replicas.logs
    const { name: partition, topic } = replica
    if (!this.#isCurrent(replica)) return
    try {
      const damage = await losses.assess(log, metadata.topicConfig(topic).log.cleanupCompact)
      if (!this.#isCurrent(replica) || !this.#assessedLogs.has(log)) return
      losses.remove(partition, needsSalvage)
      const problem = log.damage ?? `${log.dir} is damaged`
      if (damage === null) this.#assessedLogs.delete(log)
      else losses.consider({ ...damage, kind: 'assessment', partition, problem, isBeyondRepair: true })
    } catch (error) {
      if (!(error instanceof DiskError || error instanceof RemoteLogError)) throw error
      logger.log('warn', 'failed to determine the extent of the damage to a log; retrying', { partition, error })
      this.#assessedLogs.delete(log)
      if (log.state !== 'failed') this.#recheckLater(replica)
    }
  }

  #recheckLater(replica: Partition): void {
    if (this.#rechecks.has(replica) || !this.#isRunning) return
    const timer = this.#broker.clock.schedule(RECHECK_INTERVAL_MS, () => {
      this.#rechecks.delete(replica)
      this.check(replica)
    })
    this.#rechecks.set(replica, timer)
  }

  #isCurrent(replica: Partition): boolean {
    return this.#isRunning && this.#broker.replicas.get(replica.topicId, replica.index) === replica
  }
}

function lossSample(name: string, losses: readonly DataLoss[]): MetricSample {
  const { topic, partition } = parsePartitionDir(name)!
  const ranges = losses.flatMap(({ ranges }) => ranges)
  const tags = { topic, partition: String(partition), lost: describeLostOffsets(ranges) }
  return { id: { group: 'ottla', type: 'Repair', name: 'DataLoss', tags }, kind: 'gauge', value: 1 }
}

function needsSalvage({ salvage }: LossEntry): boolean {
  return salvage !== undefined
}

function isReported({ status }: LossEntry): boolean {
  return status !== 'suspected'
}

function isSuspected(entry: LossEntry): boolean {
  return entry.status === 'suspected' && !needsSalvage(entry)
}

function isSuspectedTail(entry: LossEntry): boolean {
  return isSuspected(entry) && entry.ranges.every(({ to }) => to === null)
}
