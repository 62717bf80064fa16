/**
 * Checks leaders and followers whenever a high watermark moves, a log is truncated, a follower fetches, or a client
 * sends records. These states are only in the memory of the running brokers, and a comparison from time to time would
 * miss most violations.
 */
import { LeaderRole, Partition } from '@ottla/broker/simulation'
import { PartitionLog } from '@ottla/log'
import type { MetadataImage } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import type { Cluster } from '../cluster.ts'
import type { Exemptions } from '../exemptions.ts'
import type { NodeProcess } from '../node-process.ts'
import { wrapMethod } from '../replace-method.ts'
import { CommittedEpochs } from './committed-epochs.ts'
import { CopiedGaps } from './copied-gaps.ts'
import type { ReplicaRules } from './replica-rules.ts'

const ACKS_ALL = -1

interface Replica {
  readonly node: NodeProcess
  readonly partition: Partition
}

export class RoleChecks {
  readonly #cluster: Cluster
  /** The newest committed metadata. */
  readonly #image: () => MetadataImage
  readonly #rules: ReplicaRules
  readonly #exemptions: Exemptions
  readonly #gaps = new Map<string, CopiedGaps>()
  readonly #committed = new Map<string, CommittedEpochs>()
  readonly #leaders = new WeakMap<LeaderRole, Partition>()

  constructor(cluster: Cluster, image: () => MetadataImage, rules: ReplicaRules, exemptions: Exemptions) {
    this.#cluster = cluster
    this.#image = image
    this.#rules = rules
    this.#exemptions = exemptions
  }

  /** Instruments all brokers in this process. Returns a function that removes the instrumentation. */
  watch(): () => void {
    const onHighWatermark = (log: PartitionLog): void => this.#onHighWatermark(log)
    const truncating = (log: PartitionLog, offset: number): void => this.#onTruncate(log, offset)
    const fetches = (role: LeaderRole, id: number, endOffset: number, brokerEpoch?: number): void =>
      this.#onFollowerFetch(role, id, endOffset, brokerEpoch)
    const checkMinIsr = (partition: Partition): void => this.#checkMinIsr(partition)
    const restorers = [
      this.#watchCopies(),
      wrapMethod(
        PartitionLog.prototype,
        'updateHighWatermark',
        (update) =>
          function (this: PartitionLog, offset) {
            const before = this.highWatermark
            const after = update.call(this, offset)
            if (after > before) onHighWatermark(this)
            return after
          },
      ),
      wrapMethod(
        PartitionLog.prototype,
        'truncateTo',
        (truncateTo) =>
          function (this: PartitionLog, offset) {
            truncating(this, offset)
            return truncateTo.call(this, offset)
          },
      ),
      wrapMethod(
        LeaderRole.prototype,
        'followerFetched',
        (fetched) =>
          function (this: LeaderRole, id, endOffset, brokerEpoch) {
            fetches(this, id, endOffset, brokerEpoch)
            fetched.call(this, id, endOffset, brokerEpoch)
          },
      ),
      wrapMethod(
        Partition.prototype,
        'append',
        (append) =>
          function (this: Partition, batch, acks, retainer) {
            const result = append.call(this, batch, acks, retainer)
            const isTaken = typeof result !== 'number' && result.errorCode === ErrorCode.NONE
            if (isTaken && acks === ACKS_ALL) checkMinIsr(this)
            return result
          },
      ),
    ]
    return () => {
      for (const end of restorers) end()
    }
  }

  #watchCopies(): () => void {
    const copied = (log: PartitionLog, endOffset: number, records: Buffer): void => {
      const replica = this.#findReplica(log)
      if (replica !== null) this.#gapsOf(replica).copied(endOffset, records)
    }
    return wrapMethod(
      PartitionLog.prototype,
      'append',
      (append) =>
        function (this: PartitionLog, records, options) {
          const { endOffset } = this
          const result = append.call(this, records, options)
          const isCopied = options.origin === 'replication' && result.errorCode === ErrorCode.NONE
          if (isCopied && this.config.cleanupCompact) copied(this, endOffset, records)
          return result
        },
    )
  }

  #onHighWatermark(log: PartitionLog): void {
    const replica = this.#findReplica(log)
    if (replica === null) return
    const { node, partition } = replica
    const committed = this.#committedOf(partition)
    const end = log.highWatermark
    if (!partition.isLeader) {
      // A leader knows no epochs below its log start. So the follower cannot notice a difference there, as in Kafka. It
      // deletes these records next.
      if (this.#cluster.brokers.some(({ id }) => (this.#replicaLogOn(id, partition)?.logStartOffset ?? 0) >= end)) {
        return
      }
      if (committed.matches(log, end - 1)) return
      const last = this.#gapsOf(replica).lastCopied(end - 1)
      const text = (): string => `${nameOf(partition)} returns a different record at ${last} on broker ${node.id}`
      if (committed.matches(log, last)) this.#exemptions.use('compacted-offset')
      else this.#rules.must('I10', false, text)
      return
    }
    const registration = this.#registrationOf(replica)
    if (registration === null) return
    if (!this.#hasEnoughReplicas(partition)) this.#checkCopies(replica, registration)
    const isComplete = log.endOffset >= committed.end && committed.matches(log, committed.end - 1)
    const text = (): string => `${nameOf(partition)} ends at ${log.endOffset} on the leader ${node.id}`
    this.#rules.must('I3', isComplete, () => `${text()}, but ${committed.end} is committed`)
    committed.add(log, end)
    for (const id of registration.isr) {
      if (id === node.id) continue
      const isAwaited = partition.leaderRole!.isr.isInMaximalIsr(id)
      this.#rules.must('I5', isAwaited, () => `${nameOf(partition)}: the leader ${node.id} does not wait for ${id}`)
      const copy = this.#replicaLogOn(id, partition)
      if (copy === null) continue
      const hasAll = copy.storedOffset >= end && committed.matches(copy, end - 1)
      const text = (): string => `${nameOf(partition)} ends at ${copy.storedOffset} on broker ${id}`
      this.#rules.must('I1', hasAll, () => `${text()}, but ${end} is committed`)
    }
  }

  #onTruncate(log: PartitionLog, offset: number): void {
    const replica = this.#findReplica(log)
    if (replica === null || offset >= log.endOffset) return
    const committed = this.#committedOf(replica.partition)
    const isSafe = offset >= log.highWatermark && (offset >= committed.end || !committed.matches(log, offset))
    const text = (): string => `${nameOf(replica.partition)} loses ${offset} on broker ${replica.node.id}`
    this.#rules.must('I10', isSafe, () => `${text()}, but ${committed.end} is committed`)
  }

  #onFollowerFetch(role: LeaderRole, id: number, endOffset: number, brokerEpoch = -1): void {
    const leading = this.#partitionLedBy(role)
    const follower = this.#cluster.brokers.find((broker) => broker.id === id)?.running?.broker
    // The follower may have restarted since it sent the request.
    if (leading === null || follower === undefined || follower.brokerEpoch !== brokerEpoch) return
    const copy = follower.replicas.get(...keyOf(leading))
    if (copy?.log == null || copy.log.state !== 'online') return
    const { log, leaderEpoch } = leading
    const text = (): string => `${nameOf(leading)}: broker ${id} knows epoch ${copy.leaderEpoch}, not ${leaderEpoch}`
    this.#rules.must('I11', copy.leaderEpoch >= leaderEpoch, text)
    if (copy.leaderEpoch !== leaderEpoch || endOffset <= Math.max(copy.log.logStartOffset, log!.logStartOffset)) return
    const last = endOffset - 1
    const isSame = copy.log.endOffset >= endOffset && copy.log.epochForOffset(last) === log!.epochForOffset(last)
    this.#rules.must('I11', isSame, () => `${nameOf(leading)} has a different record at ${last} on broker ${id}`)
  }

  #checkMinIsr(partition: Partition): void {
    const text = (): string => `${nameOf(partition)} has the ISR ${partition.registration.isr.join()}`
    this.#rules.must('I12', this.#hasEnoughReplicas(partition), text)
  }

  /** A leader has moved its high watermark although its ISR is too small. */
  #checkCopies({ partition }: Replica, { replicas, elr }: Partition['registration']): void {
    const end = partition.highWatermark
    // A broker may have stopped since its fetch. `ReplicaChecks` examines its disk.
    const lacking = replicas.filter((id) => (this.#replicaLogOn(id, partition)?.storedOffset ?? end) < end)
    const text = (): string => `${nameOf(partition)} commits ${end}, which brokers ${lacking.join()} lack`
    this.#rules.must('I12', replicas.length - lacking.length >= this.#minIsrOf(partition), text)
    this.#rules.must('I2', !lacking.some((id) => elr.includes(id)), text)
  }

  #hasEnoughReplicas(partition: Partition): boolean {
    return partition.registration.isr.length >= this.#minIsrOf(partition)
  }

  /** 0 if the partition's broker has stopped. */
  #minIsrOf(partition: Partition): number {
    const node = this.#cluster.brokers.find(
      ({ running }) => running?.broker.replicas.get(...keyOf(partition)) === partition,
    )
    const configured = node?.running!.broker.metadata.topicConfig(partition.topic).minInsyncReplicas ?? 0
    return Math.min(configured, partition.registration.replicas.length)
  }

  /** The controller's state of the partition. null if it names another leader or is older than this leader's. */
  #registrationOf({ node, partition }: Replica): Partition['registration'] | null {
    const known = this.#image().topics.partition(partition.topicId, partition.index)
    if (known === undefined || known.leader !== node.id || known.leaderEpoch !== partition.leaderEpoch) return null
    return known.partitionEpoch < partition.registration.partitionEpoch ? null : known
  }

  /** The log of another broker. null if the broker does not run or its disk has failed. */
  #replicaLogOn(id: number, partition: Partition): PartitionLog | null {
    const node = this.#cluster.brokers.find((broker) => broker.id === id)
    const log = node?.running?.broker.replicas.get(...keyOf(partition))?.log ?? null
    return log?.state === 'online' || log?.state === 'full' ? log : null
  }

  #findReplica(log: PartitionLog): Replica | null {
    if (log.topicId === null) return null
    for (const node of this.#cluster.brokers) {
      const partition = node.running?.broker.replicas.get(log.topicId, log.partition)
      if (partition?.log === log) return { node, partition }
    }
    return null
  }

  #partitionLedBy(role: LeaderRole): Partition | null {
    const known = this.#leaders.get(role)
    if (known !== undefined) return known
    for (const { running } of this.#cluster.brokers) {
      for (const partition of running?.broker.replicas.all() ?? []) {
        if (partition.leaderRole !== role) continue
        this.#leaders.set(role, partition)
        return partition
      }
    }
    return null
  }

  #gapsOf({ node, partition }: Replica): CopiedGaps {
    const key = [node.directoryId, ...keyOf(partition)].join('/')
    const known = this.#gaps.get(key) ?? new CopiedGaps()
    this.#gaps.set(key, known)
    return known
  }

  #committedOf(partition: Partition): CommittedEpochs {
    const key = keyOf(partition).join('/')
    const known = this.#committed.get(key) ?? new CommittedEpochs()
    this.#committed.set(key, known)
    return known
  }
}

function keyOf({ topicId, index }: Partition): [string, number] {
  return [topicId, index]
}

function nameOf({ topic, index }: Partition): string {
  return `${topic}-${index}`
}
