/**
 * Compares the replicas of all partitions from time to time, on the disks of the brokers. Clients know which records
 * are committed: those that were acknowledged with acks=all, and those that a consumer could read. A broker that is
 * down must also have them on its disk.
 */
import { sleep } from '@ottla/base'
import {
  DIRECTORY_LOST,
  directoryOf,
  type MetadataImage,
  type PartitionRegistration,
  type TopicImage,
} from '@ottla/metadata'
import { RuleViolations } from '../broken-rules.ts'
import { deletableBelow, deletionsOf, expiringSince } from '../checkers/checker.ts'
import type { Violation } from '../checkers/index.ts'
import type { Cluster } from '../cluster.ts'
import { type History, keyOf, type Op, type PartitionRef } from '../history.ts'
import { LogOnDisk } from '../log-on-disk.ts'
import { LOG_DIR, type NodeProcess } from '../node-process.ts'
import type { QuorumChecks } from '../quorum/quorum-checks.ts'
import { WalOnDisk } from '../wal-on-disk.ts'
import type { World } from '../world.ts'
import { DamagedReplicas } from './damaged-replicas.ts'
import { MetadataRules } from './metadata-rules.ts'
import { REPLICA_RULES } from './replica-rules.ts'
import { RoleChecks } from './role-checks.ts'

/** Time between two comparisons, in ms. */
const CHECK_INTERVAL_MS = 500
/** Broker metadata is expensive to compare, so only every nth check includes it. */
const CHECKS_PER_METADATA_COMPARISON = 4
/** After the last fault, all replicas must be in the ISR within this time in ms. */
const CATCH_UP_TIMEOUT_MS = 60_000

export class ReplicaChecks {
  readonly damagedReplicas: DamagedReplicas = new DamagedReplicas(() => this.#quorum.image)
  readonly #cluster: Cluster
  readonly #history: History
  readonly #quorum: QuorumChecks
  readonly #rules = new RuleViolations(REPLICA_RULES)
  readonly #metadata: MetadataRules
  readonly #roles: RoleChecks
  /** The highest committed offset of each partition that clients have observed. */
  readonly #committed = new Map<string, number>()
  readonly #logs = new Map<string, LogOnDisk>()
  /** By directory id. */
  readonly #wals = new Map<string, WalOnDisk>()
  /** By partition and base offset: the batch of the replica that was looked at first. */
  readonly #batches = new Map<string, Buffer>()
  readonly #compared = new WeakSet<Buffer>()
  /** Operations before this history index were already visited. Some are still pending. */
  #nextOpIndex = 0
  #pendingOps: Op[] = []
  #checkCount = 0
  #isFinished = false

  constructor(cluster: Cluster, history: History, quorum: QuorumChecks) {
    this.#cluster = cluster
    this.#history = history
    this.#quorum = quorum
    this.#metadata = new MetadataRules(cluster, this.#rules, (...replica) => this.#isComplete(...replica))
    this.#roles = new RoleChecks(cluster, () => quorum.image, this.#rules, history.exemptions)
  }

  get violations(): Violation[] {
    return this.#rules.violations
  }

  /** Call this for each committed change of the metadata. */
  changed(before: MetadataImage, after: MetadataImage): void {
    this.#metadata.changed(before, after)
  }

  /** Call this after flushed records were erased from a broker's disk, which the cached readers would not notice. */
  writesLost(node: NodeProcess): void {
    this.damagedReplicas.writesLost(node)
    this.#wals.clear()
    this.#logs.clear()
  }

  /** Instruments the leaders and followers of all brokers. Returns a function that removes the instrumentation. */
  watch(): () => void {
    return this.#history.isReplicated ? this.#roles.watch() : () => {}
  }

  async run({ clock }: World): Promise<void> {
    while (!this.#isFinished && this.#history.isReplicated) {
      await sleep(clock, CHECK_INTERVAL_MS)
      this.#check()
    }
  }

  /** Call this after the last fault. Waits until all replicas are in the ISR again, which must happen without help. */
  async healed({ clock }: World): Promise<void> {
    const until = clock.monotonic() + CATCH_UP_TIMEOUT_MS
    while (this.#lagging() !== null && clock.monotonic() < until) await sleep(clock, CHECK_INTERVAL_MS)
    const lagging = this.#lagging()
    this.#rules.must('replicas-catch-up', lagging === null, () => lagging!)
  }

  /** Describes the first partition whose ISR lacks a replica. */
  #lagging(): string | null {
    for (const { name, partitions } of this.#quorum.image.topics.topicsById.values()) {
      for (const [partition, { isr, replicas }] of partitions) {
        if (isr.length < replicas.length) return `${name}-${partition} has the ISR ${isr.join()} of ${replicas.join()}`
      }
    }
    return null
  }

  finish(): void {
    this.#isFinished = true
  }

  #check(): void {
    const { image } = this.#quorum
    if (this.#checkCount++ % CHECKS_PER_METADATA_COMPARISON === 0) this.#checkBrokers()
    this.#learnCommitted()
    const expiring = expiringSince(this.#history)
    const deletions = deletionsOf(this.#history)
    const deletable = (topic: TopicImage, partition: number): number =>
      expiring.has(topic.name) ? Infinity : deletableBelow(deletions.get(`${topic.id}/${partition}`))
    for (const topic of image.topics.topicsById.values()) {
      for (const [partition, registration] of topic.partitions) {
        this.#checkMembers(image, `${topic.name}-${partition}`, registration)
        this.#checkRecords(topic, partition, registration, deletable(topic, partition))
      }
    }
  }

  /** True if the broker's disk has all records of the partition that clients know as committed. */
  #isComplete(brokerId: number, topicId: string, name: string, partition: number): boolean {
    // The only replica is the best one. Other checkers find what it has lost.
    if (!this.#history.isReplicated) return true
    this.#learnCommitted()
    const node = this.#cluster.brokers.find(({ id }) => id === brokerId)!
    const log = this.#logOf(node, name)
    log.read()
    if (log.endOffset >= (this.#committed.get(`${topicId}/${partition}`) ?? 0)) return true
    // The controller may elect a broker that is dead. It loses the leadership when it registers again.
    const exemption = this.damagedReplicas.exemptionOf(node, name)
    if (exemption !== null) this.#history.exemptions.use(exemption)
    return exemption !== null
  }

  #checkBrokers(): void {
    for (const { id, running } of this.#cluster.brokers) {
      if (running === null) continue
      const { image } = running.broker.metadata
      const text = (): string => `broker ${id} differs at offset ${image.provenance.lastContainedOffset}`
      this.#rules.must('I13', this.#quorum.isPrefix(image), text)
    }
  }

  /**
   * Looks at the operations that have ended since the last call. Ignores requests with only a topic name, because they
   * may have reached another topic with this name.
   */
  #learnCommitted(): void {
    const learn = (partition: PartitionRef, end: number): void =>
      void this.#committed.set(keyOf(partition), Math.max(end, this.#committed.get(keyOf(partition)) ?? 0))
    const { ops } = this.#history
    const candidates = [...this.#pendingOps, ...ops.slice(this.#nextOpIndex)]
    this.#nextOpIndex = ops.length
    this.#pendingOps = candidates.filter(({ completed }) => completed === Infinity)
    for (const op of candidates) {
      if (op.outcome !== 'ok' || !('byName' in op) || op.byName) continue
      if (op.kind === 'read') learn(op.topicPartition, op.highWatermark)
      else if (op.kind === 'produce' && op.acks === -1) learn(op.topicPartition, op.baseOffset + op.records.length)
    }
  }

  #checkMembers({ cluster }: MetadataImage, name: string, { isr, elr, replicas }: PartitionRegistration): void {
    const members = [...isr, ...elr]
    const isSound = new Set(members).size === members.length && members.every((id) => replicas.includes(id))
    this.#rules.must(
      'I6',
      isSound,
      () => `${name} has the ISR ${isr.join()} and the ELR ${elr.join()} of ${replicas.join()}`,
    )
    // The last member stays in the ISR, because nobody else may become the leader.
    const fenced = isr.length === 1 ? undefined : isr.find((id) => cluster.broker(id)?.fenced !== false)
    this.#rules.must(
      'I6',
      fenced === undefined,
      () => `${name} has the ISR ${isr.join()}, but broker ${fenced} is fenced`,
    )
  }

  /**
   * Ignores the records below `deletable`. The leader no longer has them, so a follower cannot notice that its own
   * copies are different.
   */
  #checkRecords(
    { id, name }: TopicImage,
    partition: number,
    registration: PartitionRegistration,
    deletable: number,
  ): void {
    const committed = this.#committed.get(`${id}/${partition}`) ?? 0
    if (committed === 0) return
    const { leader, isr, elr, replicas } = registration
    let longest = 0
    for (const node of this.#cluster.brokers) {
      // The controller does not elect a replica that is reported as lost. I14 checks it again when it is elected.
      const isEligible = elr.includes(node.id) && directoryOf(registration, node.id) !== DIRECTORY_LOST
      const rule = node.id === leader ? 'I3' : isr.includes(node.id) ? 'I1' : isEligible ? 'I2' : null
      if (!replicas.includes(node.id)) continue
      const log = this.#logOf(node, `${name}-${partition}`)
      const batches = log.read()
      longest = Math.max(longest, log.endOffset)
      if (rule === null) continue
      const text = (): string => `${name}-${partition} ends at ${log.endOffset} on broker ${node.id}`
      const exemption =
        log.endOffset < committed ? this.damagedReplicas.exemptionOf(node, `${name}-${partition}`) : null
      if (exemption !== null) this.#history.exemptions.use(exemption)
      else this.#rules.must(rule, log.endOffset >= committed, () => `${text()}, but ${committed} is committed`)
      // `LogOnDisk` stops at a corrupt batch, whereas a leader that has not noticed it stores new records after it.
      if (exemption === 'flipped-bit' && node.id === leader) {
        longest = Math.max(longest, storedOffsetOn(node, id, partition))
      }
      for (const { baseOffset, endOffset, bytes } of batches) {
        if (baseOffset < deletable || endOffset > committed || this.#compared.has(bytes)) continue
        this.#compared.add(bytes)
        const batchKey = `${id}/${partition}/${baseOffset}`
        const first = this.#batches.get(batchKey) ?? bytes
        this.#batches.set(batchKey, first)
        const isSame = first.equals(bytes)
        const text = (): string => `${name}-${partition} has different records at ${baseOffset} on broker ${node.id}`
        this.#rules.must('I4', isSame, text)
      }
    }
    const text = (): string => `${name}-${partition} ends at ${longest} on the longest replica`
    this.#rules.must('I15', longest >= committed, () => `${text()}, but ${committed} is committed`)
  }

  #logOf({ directoryId, disk }: NodeProcess, name: string): LogOnDisk {
    const key = `${directoryId} ${name}`
    const wal = this.#wals.get(directoryId) ?? new WalOnDisk(disk, LOG_DIR)
    this.#wals.set(directoryId, wal)
    const log = this.#logs.get(key) ?? new LogOnDisk(disk, `${LOG_DIR}/${name}`, wal)
    this.#logs.set(key, log)
    return log
  }
}

function storedOffsetOn({ running }: NodeProcess, topicId: string, partition: number): number {
  return running?.broker.replicas.get(topicId, partition)?.log?.storedOffset ?? 0
}
