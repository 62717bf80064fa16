/** Generates the partition changes for brokers that start, stop or lose directories. */
import { assert, type Uuid } from '@ottla/base'
import {
  ConfigResourceType,
  changedPartition,
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  DIRECTORY_MIGRATING,
  DIRECTORY_UNASSIGNED,
  DIRECTORY_UNVERIFIED,
  directoryOf,
  isOnlineDirectory,
  LEADER_NONE,
  type PartitionRegistration,
  versionedRecord,
} from '@ottla/metadata'
import { createPartitionChangeRecord, type MetadataRecord } from '@ottla/protocol'
import type { ConfigControl } from '../configs/configs.ts'
import type { ControllerState, TopicState } from '../state.ts'
import { type Election, nextPartitionChange, type PartitionChangeRequest } from './partition-change.ts'

/** A broker state change that `ControllerState` does not reflect yet. */
export interface BrokerChange {
  /** These brokers leave all ISRs and lose all leaderships. */
  readonly remove?: readonly number[]
  /** This broker may lead partitions from now on. */
  readonly add?: number
  /** This broker restarted after an unclean shutdown. */
  readonly unclean?: number
  /** The directories with which the `unclean` broker registers. */
  readonly uncleanDirectories?: readonly Uuid[]
  /** The only replicas (`topic-partition`) of the `unclean` broker that may have lost records. Default: all. */
  readonly suspectReplicas?: ReadonlySet<string>
  /** True for the replicas of the `unclean` broker that must be compared with another one before they lead. */
  readonly isUnverified?: (name: string) => boolean
  /** The replicas that the `unclean` broker cannot open. */
  readonly unreadableReplicas?: ReadonlySet<string>
}

interface PartitionEntry {
  readonly topic: TopicState
  readonly id: number
  readonly partition: PartitionRegistration
}

export class PartitionControl {
  /**
   * Brokers that are fenced although their sessions have not expired. They may come back with all records, so their
   * partitions have no unclean election meanwhile.
   */
  readonly fencedEarly: Set<number> = new Set()
  readonly #state: ControllerState
  readonly #configs: ConfigControl

  constructor(state: ControllerState, configs: ConfigControl) {
    this.#state = state
    this.#configs = configs
  }

  hasLeaderships(brokerId: number): boolean {
    for (const { partition } of this.#allPartitions()) {
      if (partition.leader === brokerId) return true
    }
    return false
  }

  /**
   * True if a partition would be below min.insync.replicas without this broker. If that minimum tolerates no restart at
   * all, waiting could never meet it, so all other replicas suffice.
   */
  isNeededForMinIsr(brokerId: number): boolean {
    for (const { topic, partition } of this.#allPartitions()) {
      const { isr, replicas } = partition
      if (isr.length < replicas.length && isr.includes(brokerId) && isr.length <= this.minIsr(topic)) return true
    }
    return false
  }

  /**
   * Returns the changes of all partitions in which a leaving broker is the leader, in the ISR or an eligible leader.
   */
  changesWithBrokers(change: BrokerChange): MetadataRecord[] {
    return this.#changes(
      ({ partition }) =>
        partition.isr.some((broker) => isLeaving(broker, change)) ||
        isLeaving(partition.leader, change) ||
        (change.unclean !== undefined && isCandidate(partition, change.unclean)),
      change,
    )
  }

  /** Returns the changes of all partitions without a leader. */
  changesWithoutLeader(change: BrokerChange): MetadataRecord[] {
    return this.#changes(({ partition }) => partition.leader === LEADER_NONE, change)
  }

  /** Returns the elections for offline partitions whose topics allow unclean ones. */
  uncleanElections(): MetadataRecord[] {
    return this.#changes(
      ({ topic, partition }) => partition.leader === LEADER_NONE && this.allowsUncleanElection(topic),
      {},
    )
  }

  /** Returns the changes of all partitions with a replica in one of these lost directories of the broker. */
  changesInDirectories(brokerId: number, directories: readonly Uuid[]): MetadataRecord[] {
    return this.#changes(
      ({ partition }) => {
        const at = partition.replicas.indexOf(brokerId)
        const affected = partition.isr.includes(brokerId) || partition.leader === brokerId
        return at >= 0 && affected && directories.includes(partition.directories[at]!)
      },
      { remove: [brokerId] },
    )
  }

  /** The record of a change, or null if nothing changes. */
  change(
    topic: TopicState,
    id: number,
    request: Partial<Omit<PartitionChangeRequest, 'partition'>> & { readonly election: Election },
    brokers: BrokerChange = {},
  ): MetadataRecord | null {
    const partition = topic.partitions.get(id)!
    const directory = (broker: number): Uuid => request.targetDirectories?.get(broker) ?? directoryOf(partition, broker)
    const isOnline = (broker: number): boolean => isOnlineDirectory(directory(broker), this.#dirsOf(broker, brokers))
    const change = nextPartitionChange({
      partition,
      isAcceptableLeader: (broker) => this.#isActiveAfter(broker, brokers) && isOnline(broker),
      isOnline: (broker) => isOnline(broker) || directory(broker) === DIRECTORY_UNVERIFIED,
      isIncomplete: (broker) => directory(broker) === DIRECTORY_INCOMPLETE,
      metadataVersion: this.#state.metadataVersion,
      minIsr: this.minIsr(topic),
      elrEnabled: this.#state.isElrEnabled,
      defaultDirectory: (broker) => this.defaultDirectory(broker),
      ...request,
    })
    if (change === null) return null
    const record = createPartitionChangeRecord({ topicId: topic.id, partitionId: id, ...change })
    // Another controller implementation may have left the partition in a state that violates the invariants.
    assert(
      satisfiesInvariants(changedPartition(partition, record)) || !satisfiesInvariants(partition),
      'a change preserves the partition invariants',
    )
    return versionedRecord('PartitionChangeRecord', record, this.#state.metadataVersion)
  }

  /** Returns the effective min.insync.replicas, which is at most the number of replicas. */
  minIsr(topic: TopicState): number {
    const overrides = this.#state.configs(ConfigResourceType.TOPIC, topic.name)
    const configured = Number(this.#configs.resolver.topicValue(overrides, 'min.insync.replicas'))
    return Math.min(configured, topic.partitions.get(0)?.replicas.length ?? configured)
  }

  /** The directory of a new replica if the broker has only one. Otherwise the broker chooses and reports its choice. */
  defaultDirectory(brokerId: number): Uuid {
    const directories = this.#state.brokers.get(brokerId)?.directories ?? []
    if (directories.length === 0) return DIRECTORY_MIGRATING
    return directories.length === 1 ? directories[0]! : DIRECTORY_UNASSIGNED
  }

  /** The kind of election that the topic allows now. */
  allowedElection(topic: TopicState, partition: PartitionRegistration): Election {
    const { isr, elr, lastKnownElr } = partition
    const mayLeadSoon = (broker: number): boolean =>
      this.fencedEarly.has(broker) ||
      (directoryOf(partition, broker) === DIRECTORY_UNVERIFIED && this.#state.isActive(broker))
    if ([...isr, ...elr, ...lastKnownElr].some(mayLeadSoon)) return 'online'
    return this.allowsUncleanElection(topic) ? 'unclean' : 'online'
  }

  allowsUncleanElection(topic: TopicState): boolean {
    const overrides = this.#state.configs(ConfigResourceType.TOPIC, topic.name)
    return this.#configs.resolver.topicValue(overrides, 'unclean.leader.election.enable') === 'true'
  }

  #changes(affected: (partition: PartitionEntry) => boolean, brokers: BrokerChange): MetadataRecord[] {
    const records: MetadataRecord[] = []
    for (const candidate of this.#allPartitions()) {
      if (!affected(candidate)) continue
      const { topic, id, partition } = candidate
      const record = this.change(
        topic,
        id,
        {
          election: this.allowedElection(topic, partition),
          targetIsr: partition.isr.filter((broker) => !isLeaving(broker, brokers)),
          ...this.#effectOfUncleanRestart(candidate, brokers),
        },
        brokers,
      )
      if (record !== null) records.push(record)
    }
    return records
  }

  #effectOfUncleanRestart(
    { topic, id, partition }: PartitionEntry,
    change: BrokerChange,
  ): Pick<PartitionChangeRequest, 'uncleanShutdownReplicas' | 'targetDirectories'> {
    const { unclean, suspectReplicas } = change
    if (unclean === undefined) return {}
    const name = `${topic.name}-${id}`
    return {
      uncleanShutdownReplicas: suspectReplicas?.has(name) === false ? [] : [unclean],
      targetDirectories: new Map([[unclean, this.#directoryAfterRestart(name, partition, unclean, change)]]),
    }
  }

  #directoryAfterRestart(name: string, partition: PartitionRegistration, broker: number, change: BrokerChange): Uuid {
    const directory = directoryOf(partition, broker)
    if (partition.replicas.length === 1 || directory === DIRECTORY_INCOMPLETE) return directory
    // The broker will report an unreadable replica as lost. By then, that replica could have become the last known
    // leader, in place of one that can lead.
    if (change.unreadableReplicas?.has(name) === true) return DIRECTORY_LOST
    const directories = this.#dirsOf(broker, change)
    if (directory === DIRECTORY_UNVERIFIED) {
      // This id hides the real one, by which a broker would recognize that the replica was on a replaced disk.
      const hasLostDirectory = this.#dirsOf(broker, {}).some((id) => !directories.includes(id))
      return hasLostDirectory ? DIRECTORY_LOST : directory
    }
    const isUnverified = change.isUnverified?.(name) === true && isOnlineDirectory(directory, directories)
    return isUnverified ? DIRECTORY_UNVERIFIED : directory
  }

  *#allPartitions(): IterableIterator<PartitionEntry> {
    for (const topic of this.#state.topics.values()) {
      for (const [id, partition] of topic.partitions) yield { topic, id, partition }
    }
  }

  #isActiveAfter(broker: number, change: BrokerChange): boolean {
    return !isLeaving(broker, change) && (broker === change.add || this.#state.isActive(broker))
  }

  #dirsOf(broker: number, { unclean, uncleanDirectories }: BrokerChange): readonly Uuid[] {
    return (broker === unclean ? uncleanDirectories : undefined) ?? this.#state.brokers.get(broker)?.directories ?? []
  }
}

/** True if this replica could be elected without an operator's consent. */
export function isCandidate({ isr, elr, lastKnownElr }: PartitionRegistration, broker: number): boolean {
  return isr.includes(broker) || elr.includes(broker) || lastKnownElr.includes(broker)
}

/** The partition invariants: ISR and ELR are disjoint subsets of the replicas, and the leader is in the ISR. */
function satisfiesInvariants({ leader, isr, elr, replicas }: PartitionRegistration): boolean {
  const members = [...isr, ...elr]
  const areReplicas = new Set(members).size === members.length && members.every((id) => replicas.includes(id))
  return areReplicas && (leader === LEADER_NONE || isr.includes(leader))
}

function isLeaving(broker: number, { remove, unclean }: BrokerChange): boolean {
  return broker === unclean || remove?.includes(broker) === true
}
