/** The share partitions that this broker leads, by partition and group. */
import type { Clock, Logger, Metrics } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { Partition } from '../replication/partition.ts'
import type { DeadLetterQueue } from './dead-letter-queue.ts'
import type { Deliveries } from './deliveries.ts'
import { SharePartition } from './share-partition.ts'
import { type ShareSettings, ShareSettingsCache } from './share-settings.ts'
import type { ShareStatePersister } from './share-state-persister.ts'

export interface SharePartitionsOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly metadata: MetadataView
  readonly persister: ShareStatePersister
  readonly deadLetters: DeadLetterQueue
  /** Called when members may get more records from a partition. */
  readonly onChanged: (partition: SharePartition) => void
}

export class SharePartitions {
  readonly #options: SharePartitionsOptions
  readonly #settings: ShareSettingsCache
  readonly #byPartition = new Map<Partition, Map<string, SharePartition>>()

  constructor(options: SharePartitionsOptions) {
    this.#options = options
    this.#settings = new ShareSettingsCache(options.metadata)
  }

  settingsOf(groupId: string): ShareSettings {
    return this.#settings.of(groupId)
  }

  find(groupId: string, partition: Partition): SharePartition | undefined {
    return this.#byPartition.get(partition)?.get(groupId)
  }

  /** The state of each group that reads this partition. */
  groupsOf(partition: Partition): Iterable<SharePartition> {
    return this.#byPartition.get(partition)?.values() ?? []
  }

  skipTime(ms: number): void {
    for (const groups of this.#byPartition.values()) {
      for (const sharePartition of groups.values()) sharePartition.skipTime(ms)
    }
  }

  /** The in-flight records of all groups, in the partitions that this broker leads. */
  deliveries(): { group: string; topic: string; partition: number; deliveries: Deliveries[] }[] {
    return [...this.#byPartition].flatMap(([{ topic, index: partition }, groups]) =>
      Array.from(groups, ([group, { deliveries }]) => ({ group, topic, partition, deliveries })),
    )
  }

  /** Starts reading the stored state if the group is new here. This broker must be the leader of the partition. */
  open(groupId: string, partition: Partition): SharePartition {
    const existing = this.find(groupId, partition)
    if (existing !== undefined) return existing
    let groups = this.#byPartition.get(partition)
    if (groups === undefined) this.#byPartition.set(partition, (groups = new Map<string, SharePartition>()))
    const settings = (): ShareSettings => this.#settings.of(groupId)
    const opened = new SharePartition({ ...this.#options, groupId, partition, settings })
    groups.set(groupId, opened)
    if (!this.#options.metrics.hasPartitionSeries) return opened
    const id = { group: 'kafka.server', type: 'SharePartitionMetrics', tags: tagsOf(opened) }
    this.#options.metrics.gauge({ ...id, name: 'InFlightMessageCount' }, () => opened.inFlightRecords)
    this.#options.metrics.gauge({ ...id, name: 'InFlightBatchCount' }, () => opened.inFlightBatches)
    return opened
  }

  /** Evicts the state, which the group's next fetch reloads. */
  forget(sharePartition: SharePartition): void {
    const groups = this.#byPartition.get(sharePartition.partition)
    if (groups?.get(sharePartition.groupId) !== sharePartition) return
    groups.delete(sharePartition.groupId)
    if (groups.size === 0) this.#byPartition.delete(sharePartition.partition)
    this.#options.metrics.remove(tagsOf(sharePartition))
    sharePartition.end(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  }

  /** Evicts a group without connected members, because an administrator may now reset its offsets. */
  evictGroup(groupId: string): void {
    for (const groups of this.#byPartition.values()) {
      const sharePartition = groups.get(groupId)
      if (sharePartition !== undefined) this.forget(sharePartition)
    }
  }

  /** Call this when the broker loses leadership, or a new leader epoch begins. */
  resigned(partition: Partition): void {
    for (const sharePartition of this.groupsOf(partition)) this.forget(sharePartition)
  }

  /** Call this when the broker stops. */
  close(): void {
    for (const partition of this.#byPartition.keys()) this.resigned(partition)
  }
}

function tagsOf({ groupId, partition }: SharePartition): Readonly<Record<string, string>> {
  return { group: groupId, topic: partition.topic, partition: String(partition.index) }
}
