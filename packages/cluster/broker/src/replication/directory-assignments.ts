/**
 * Reports the directory of each replica to the controller (KIP-858). If a directory fails later, the controller knows
 * which partitions are affected. An unhealthy replica is taken offline in the same way: see `replica-health.ts`.
 */
import { type Timer, type Uuid } from '@ottla/base'
import type { LogDir, PartitionLog } from '@ottla/log'
import {
  awaitsLogComparison,
  DIRECTORY_AWAITED,
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  directoryOf,
  LEADER_NONE,
  type LocalPartition,
  type MetadataDelta,
  type MetadataPublisher,
} from '@ottla/metadata'
import {
  AssignReplicasToDirsRequestType,
  type AssignReplicasToDirsResponse,
  createAssignReplicasToDirsRequest,
  createAssignReplicasToDirsRequestDirectoryData,
  createAssignReplicasToDirsRequestPartitionData,
  createAssignReplicasToDirsRequestTopicData,
  encodeReplicaCondition,
  encodeReplicaLogEnd,
  type UnknownTag,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { ControllerReport, type Reporter } from './controller-report.ts'
import type { Partition } from './partition.ts'
import { conditionOf } from './replica-conditions.ts'
import { healthOf, type LocalReplica } from './replica-health.ts'
import { ReplicaRepairs } from './replica-repairs.ts'

/** 3.7-IV2: partition records contain directories. */
const MIN_METADATA_VERSION = 17
const LOG_END_INTERVAL_MS = 2000
const OFFLINE_DIRECTORIES = { lost: DIRECTORY_LOST, incomplete: DIRECTORY_INCOMPLETE, awaited: DIRECTORY_AWAITED }

type Dependencies = Reporter &
  Pick<
    Broker,
    'id' | 'controller' | 'metadata' | 'replicas' | 'slowDisks' | 'metrics' | 'runBetweenImages' | 'dataLosses'
  >

export class DirectoryAssignments implements MetadataPublisher {
  readonly name = 'directory-assignments'
  readonly #broker: Dependencies
  readonly #idOf: (dir: LogDir) => Uuid
  readonly #report: ControllerReport
  readonly #repairs: ReplicaRepairs
  readonly #missingAtStartup: Set<string>
  readonly #toRepeat = new Set<Partition>()
  /** When each replica began to wait for an election in its current leader epoch, in monotonic ms. */
  readonly #waits = new WeakMap<Partition, { readonly leaderEpoch: number; readonly sinceMs: number }>()
  #repeatTimer: Timer | null = null
  /** False until the broker has read its own registration. Until then, the metadata may be stale. */
  #isRegistered = false
  #isReportingAll = false
  #mustReportAll = false

  /** `missing` are the partitions (`topic-partition`) whose logs should have existed at startup. */
  constructor(broker: Dependencies, idOf: (dir: LogDir) => Uuid, missing: readonly string[] = []) {
    this.#broker = broker
    this.#idOf = idOf
    this.#missingAtStartup = new Set(missing)
    this.#repairs = new ReplicaRepairs(broker)
    this.#report = new ControllerReport({
      broker,
      subject: 'replica directory assignments',
      send: (partitions) => this.#send(partitions),
    })
  }

  /**
   * Call this when the broker has read its registration, and wait for it before the broker is unfenced. Resolves to
   * true when the controller knows all replicas that must not lead, or to false if `close` came first. Never rejects.
   */
  async registered(): Promise<boolean> {
    const { replicas } = this.#broker
    replicas.logs.reportAnomalies()
    await this.#broker.dataLosses.start()
    this.#isRegistered = true
    await this.#report.report([...this.#broker.replicas.all()].map(toLocalPartition))
    if (this.#report.isClosed) return false
    // A replica that was incomplete before can still look eligible, until the metadata shows the new report.
    const waiting = new Set(
      [...replicas.all()].filter((replica) => this.#isIncompleteButElectable(replica)).map(({ name }) => name),
    )
    for (const name of this.#missingAtStartup) {
      if (!waiting.has(name)) this.#missingAtStartup.delete(name)
    }
    return true
  }

  /** True until the controller has accepted the report of the logs that were missing at startup. */
  get hasUnreportedLoss(): boolean {
    return this.#missingAtStartup.size > 0
  }

  onMetadataUpdate(delta: MetadataDelta): void {
    if (!this.#isRegistered) return
    if (delta.cluster !== null) this.#repeat()
    if (delta.topics === null) return
    const { leaders, followers } = delta.topics.localChanges(this.#broker.id)
    void this.#report.report([...leaders, ...followers])
  }

  /** Call this when a log has moved to another directory, or its condition has changed. */
  changed({ topic, partition }: { readonly topic: string; readonly partition: number }): void {
    const replica = this.#broker.replicas.findByName(topic, partition)
    if (typeof replica === 'number') return
    this.#broker.dataLosses.check(replica)
    if (this.#isRegistered) void this.#report.report([toLocalPartition(replica)])
  }

  /** Like `changed` for every replica. Calls are coalesced while a report waits for the controller. Never rejects. */
  async allChanged(): Promise<void> {
    this.#mustReportAll = true
    if (this.#isReportingAll) return
    this.#isReportingAll = true
    while (this.#mustReportAll) {
      this.#mustReportAll = false
      await this.#report.report(Array.from(this.#broker.replicas.all(), toLocalPartition))
    }
    this.#isReportingAll = false
  }

  close(): void {
    this.#report.close()
    this.#repeatTimer?.cancel()
  }

  #send(partitions: readonly LocalPartition[]): Promise<AssignReplicasToDirsResponse> | null {
    const { metadata, replicas, controller } = this.#broker
    if ((metadata.image.features.metadataVersion ?? 0) < MIN_METADATA_VERSION) return null
    const byDirectory = new Map<Uuid, Partition[]>()
    for (const local of partitions) {
      const replica = replicas.get(local.topicId, local.partition)
      const directory = replica === undefined ? null : this.#directoryToReport(replica)
      if (replica === undefined || directory === null) continue
      const list = byDirectory.get(directory) ?? []
      byDirectory.set(directory, list)
      list.push(replica)
      if (awaitsLogComparison(replica.registration)) this.#repeatLater(replica)
    }
    return byDirectory.size === 0 ? null : controller.send(AssignReplicasToDirsRequestType, this.#request(byDirectory))
  }

  /** Returns the directory to report, or null if the controller already knows it or the replica has no log. */
  #directoryToReport(replica: Partition): Uuid | null {
    const { id, replicas } = this.#broker
    const { topic, index, registration, log } = replica
    const dir = replicas.logs.dirOf(topic, index)
    if (log === null || dir === null) return null
    const registeredDirectory = directoryOf(registration, id)
    // If the target of a move has failed, the controller must not go on believing that the replica is in the source.
    if (!dir.online) return this.#isOnline(registeredDirectory) ? this.#idOf(dir) : null
    if (registeredDirectory === this.#idOf(dir)) replicas.logs.onDirectoryAssigned(topic, index)
    const isIncompleteButElectable = this.#isIncompleteButElectable(replica)
    if (registeredDirectory === DIRECTORY_INCOMPLETE && !isIncompleteButElectable) {
      this.#missingAtStartup.delete(replica.name)
    }
    let health = healthOf(this.#describeReplica(replica, log))
    this.#repairs.onHealth(replica, health, () => this.changed({ topic, partition: index }))
    if (health === 'online' && this.#broker.slowDisks.isDemoted(replica)) health = 'lost'
    const target = health === 'online' ? this.#idOf(dir) : OFFLINE_DIRECTORIES[health]
    // The leader may have re-added the replica to the ISR before it saw the report in the metadata.
    const isBackInIsr = health === 'lost' && registration.leader !== LEADER_NONE && registration.isr.includes(id)
    const isLostAgain = isIncompleteButElectable && this.#missingAtStartup.has(replica.name)
    const isCompared = awaitsLogComparison(registration)
    return target !== registeredDirectory || isBackInIsr || isLostAgain || isCompared ? target : null
  }

  /** The controller keeps log ends only in memory, and cannot elect a broker that was still fenced when it reported. */
  #repeatLater(replica: Partition): void {
    this.#toRepeat.add(replica)
    this.#repeatTimer ??= this.#broker.clock.schedule(LOG_END_INTERVAL_MS, () => this.#repeat())
  }

  #repeat(): void {
    const partitions = Array.from(this.#toRepeat, toLocalPartition)
    this.#toRepeat.clear()
    this.#repeatTimer?.cancel()
    this.#repeatTimer = null
    void this.#report.report(partitions)
  }

  /** Every report has the log end: without it, the controller would put an unverified replica online. */
  #tags(replica: Partition, directory: Uuid): UnknownTag[] | null {
    const { topic, index, registration, log, leaderEpoch } = replica
    if (log === null || registration.replicas.length === 1) return null
    const endOffset = log.state === 'corrupt' ? this.#broker.replicas.logs.knownEndOffset(topic, index) : log.endOffset
    const lastEpoch = log.epochForOffset(Math.max(endOffset - 1, log.logStartOffset))
    const waitedMs = this.#waitedMs(replica)
    const logEnd = encodeReplicaLogEnd({ currentLeaderEpoch: leaderEpoch, lastEpoch, endOffset, waitedMs })
    return directory === DIRECTORY_LOST
      ? [logEnd, encodeReplicaCondition(conditionOf(this.#broker, replica))]
      : [logEnd]
  }

  #waitedMs(replica: Partition): number {
    if (!awaitsLogComparison(replica.registration)) return 0
    const { leaderEpoch } = replica
    const nowMs = this.#broker.clock.monotonic()
    const wait = this.#waits.get(replica)
    if (wait?.leaderEpoch === leaderEpoch) return nowMs - wait.sinceMs
    this.#waits.set(replica, { leaderEpoch, sinceMs: nowMs })
    return 0
  }

  /** True if the metadata lists the replica as incomplete, yet electable once it is online. */
  #isIncompleteButElectable({ registration }: Partition): boolean {
    const { id, metadata } = this.#broker
    if (directoryOf(registration, id) !== DIRECTORY_INCOMPLETE || !metadata.image.features.isElrEnabled) return false
    return registration.isr.includes(id) || registration.elr.includes(id)
  }

  #isOnline(directory: Uuid): boolean {
    return this.#broker.replicas.logs.dirs.some((dir) => dir.online && this.#idOf(dir) === directory)
  }

  #describeReplica(replica: Partition, log: PartitionLog): LocalReplica {
    const { topic, name, registration } = replica
    const { id, metadata, replicas } = this.#broker
    const { minInsyncReplicas, allowsUncleanElection } = metadata.topicConfig(topic)
    return {
      brokerId: id,
      registration,
      directories: metadata.image.cluster.broker(id)?.directories ?? [],
      minInsyncReplicas,
      allowsUncleanElection,
      isElrEnabled: metadata.image.features.isElrEnabled,
      logState: replica.isOutdated ? 'outdated' : logStateOf(log),
      isNew: log.endOffset === 0,
      wasMissing: this.#missingAtStartup.size > 0 && this.#missingAtStartup.has(name),
      awaitsDirectory: replicas.logs.losses
        .of(name)
        .some(({ status, mayReturn }) => status === 'suspected' && mayReturn),
    }
  }

  #request(byDirectory: ReadonlyMap<Uuid, readonly Partition[]>): ReturnType<typeof createAssignReplicasToDirsRequest> {
    const { id: brokerId, brokerEpoch } = this.#broker
    const directories = [...byDirectory].map(([id, partitions]) => {
      const byTopic = Map.groupBy(partitions, ({ topicId }) => topicId)
      const topics = [...byTopic].map(([topicId, list]) =>
        createAssignReplicasToDirsRequestTopicData({
          topicId,
          partitions: list.map((replica) =>
            createAssignReplicasToDirsRequestPartitionData({
              partitionIndex: replica.index,
              unknownTags: this.#tags(replica, id),
            }),
          ),
        }),
      )
      return createAssignReplicasToDirsRequestDirectoryData({ id, topics })
    })
    return createAssignReplicasToDirsRequest({ brokerId, brokerEpoch, directories })
  }
}

function logStateOf({ state, damage }: PartitionLog): LocalReplica['logState'] {
  if (state === 'corrupt') return 'unreadable'
  if (damage !== null) return 'damaged'
  return state === 'full' ? 'full' : 'good'
}

function toLocalPartition({ topic, topicId, index, registration }: Partition): LocalPartition {
  return { topic, topicId, partition: index, registration }
}
