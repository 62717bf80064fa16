/** Checks leader elections and unclean broker restarts in every committed metadata change. */
import {
  DIRECTORY_INCOMPLETE,
  DIRECTORY_UNVERIFIED,
  directoryOf,
  LEADER_NONE,
  LEADER_RECOVERING,
  type MetadataImage,
  type PartitionRegistration,
} from '@ottla/metadata'
import type { Cluster } from '../cluster.ts'
import type { ReplicaRules } from './replica-rules.ts'

interface Change {
  readonly topicId: string
  /** The topic's name and the partition, for messages. */
  readonly name: string
  readonly index: number
  readonly before: PartitionRegistration
  readonly after: PartitionRegistration
}

/** True if the broker has all committed records of a partition. `name` is `topic-partition`. */
type IsComplete = (brokerId: number, topicId: string, name: string, partition: number) => boolean

export class MetadataRules {
  readonly #cluster: Cluster
  readonly #rules: ReplicaRules
  readonly #isComplete: IsComplete
  /** By broker: the number of requested shutdowns at its last registration. */
  readonly #stopsAtRegistration = new Map<number, number>()

  constructor(cluster: Cluster, rules: ReplicaRules, isComplete: IsComplete) {
    this.#isComplete = isComplete
    this.#cluster = cluster
    this.#rules = rules
  }

  changed(before: MetadataImage, after: MetadataImage): void {
    const unclean = this.#uncleanRestarts(before, after)
    for (const broker of unclean) this.#checkUncleanBroker(after, broker)
    const reregistered = this.#cluster.brokers
      .map(({ id }) => id)
      .filter((id) => before.cluster.broker(id)?.epoch !== after.cluster.broker(id)?.epoch)
    for (const change of changesOf(before, after)) {
      this.#checkElection(change, unclean, reregistered)
      this.#checkJoins(after, change)
    }
  }

  /** The brokers that have registered again without a requested shutdown. */
  #uncleanRestarts(before: MetadataImage, after: MetadataImage): number[] {
    return this.#cluster.brokers.flatMap(({ id, stops }) => {
      const epoch = after.cluster.broker(id)?.epoch
      if (epoch === undefined || epoch === before.cluster.broker(id)?.epoch) return []
      const last = this.#stopsAtRegistration.get(id)
      this.#stopsAtRegistration.set(id, stops)
      return last === stops ? [id] : []
    })
  }

  /** A broker that has crashed leads nothing. It stays an eligible leader only with all committed records. */
  #checkUncleanBroker({ topics }: MetadataImage, broker: number): void {
    for (const { id, name, partitions } of topics.topicsById.values()) {
      for (const [index, { leader, isr, elr }] of partitions) {
        const isRightInElr = !elr.includes(broker) || this.#isComplete(broker, id, `${name}-${index}`, index)
        const isOut = leader !== broker && !isr.includes(broker) && isRightInElr
        const text = (): string => `${name}-${index} has the ISR ${isr.join()} and the ELR ${elr.join()}`
        this.#rules.must('I7', isOut, () => `${text()} when broker ${broker} returns`)
      }
    }
  }

  /** `reregistered` lists the brokers that register in this change. Any of them may have shut down uncleanly. */
  #checkElection(
    { topicId, name, index, before, after }: Change,
    unclean: readonly number[],
    reregistered: readonly number[],
  ): void {
    const { leader } = after
    if (leader === before.leader || leader === LEADER_NONE) return
    const hasLostRecords = (broker: number): boolean =>
      unclean.includes(broker) || after.directories[after.replicas.indexOf(broker)] === DIRECTORY_INCOMPLETE
    const eligible = [...before.isr, ...before.elr].filter((broker) => !hasLostRecords(broker))
    // A reassignment can end in the same change in which a replica joins the ISR.
    const hasJoined = before.addingReplicas.includes(leader) || completesRemovalOfLeader(before, after)
    // A replica with a longer log may win the comparison with an eligible one that has crashed.
    const isCompared =
      before.leader === LEADER_NONE && eligible.some((broker) => directoryOf(before, broker) === DIRECTORY_UNVERIFIED)
    const mayBeOther = eligible.every((broker) => reregistered.includes(broker)) || hasJoined || isCompared
    const text = (): string =>
      mayBeOther || eligible.includes(leader)
        ? `${name} gets the leader ${leader}, which lacks committed records`
        : `${name} gets the leader ${leader}, but the brokers ${eligible.join()} are eligible`
    const isRight = (eligible.includes(leader) || mayBeOther) && this.#isComplete(leader, topicId, name, index)
    this.#rules.must('I14', isRight, text)
  }

  /** A follower may join the ISR only if the leader has seen a fetch with its current broker epoch. */
  #checkJoins(image: MetadataImage, { topicId, name, index, before, after }: Change): void {
    if (after.leaderEpoch !== before.leaderEpoch) return
    const { running } = this.#cluster.brokers.find(({ id }) => id === after.leader) ?? {}
    const partition = running?.broker.replicas.get(topicId, index)
    if (partition?.leaderRole == null || partition.leaderEpoch !== after.leaderEpoch) return
    for (const id of after.isr) {
      if (before.isr.includes(id)) continue
      const [known, epoch] = [partition.leaderRole.isr.brokerEpochOf(id), image.cluster.broker(id)!.epoch]
      const text = (): string => `${name}: broker ${id} joins with epoch ${epoch}, and the leader knows ${known}`
      this.#rules.must('I7', known >= epoch, text)
    }
  }
}

/**
 * A reassignment to fewer replicas waits until all that stay are in the ISR. So the AlterPartition request that adds
 * the last of them also removes the leader, and the election uses the new ISR.
 */
function completesRemovalOfLeader(before: PartitionRegistration, after: PartitionRegistration): boolean {
  return (
    before.removingReplicas.includes(before.leader) &&
    !after.replicas.includes(before.leader) &&
    after.leaderRecoveryState !== LEADER_RECOVERING &&
    after.replicas.every((broker) => after.isr.includes(broker))
  )
}

export function* changesOf(before: MetadataImage, after: MetadataImage): Generator<Change> {
  if (before.topics === after.topics) return
  for (const [topicId, topic] of after.topics.topicsById) {
    const old = before.topics.topicById(topicId)
    if (old === undefined || old === topic) continue
    for (const [index, registration] of topic.partitions) {
      const was = old.partitions.get(index)
      if (was === undefined || was === registration) continue
      yield { topicId, name: `${topic.name}-${index}`, index, before: was, after: registration }
    }
  }
}
