/** Explains why replicas are out of sync, from the conditions that their brokers declare. */
import type { LogDirectory, TopicInfo } from '@ottla/client'

type Condition = NonNullable<LogDirectory['replicas'][number]['condition']>

export interface OutOfSyncReplica {
  readonly brokerId: number
  /** `down` if its broker does not run. null if the broker has declared none, as with Apache Kafka. */
  readonly condition: Condition | 'down' | null
}

type PartitionInfo = Pick<TopicInfo['partitions'][number], 'index' | 'leader' | 'replicas' | 'isr'>

/** Most urgent first. A broker that is down is reported once, and not for each of its replicas. */
const REMEDIES: Readonly<Record<Condition, string>> = {
  offline: 'repair or replace the log directory, and restart the broker',
  damaged: 'it is copied again once another replica leads, so start the other brokers, and check the disk',
  full: 'free disk space, or lower the retention of a topic whose cleanup.policy includes delete',
  slow: 'check the disk and its I/O limits',
  rebuilding: 'it rejoins once it has copied the partition from a leader',
  unverified: 'it crashed, and rejoins once compared with another replica, so start the other brokers',
  lagging:
    'it rejoins once it has caught up with a leader. If it does not, check the network and replication throttles',
}

const LEADERLESS_REMEDIES: typeof REMEDIES = {
  ...REMEDIES,
  rebuilding:
    'it has lost its log, so start the other brokers. If you removed its directory, put it back into log.dirs. If every copy is gone, see `ottla cluster elect-unclean --dry-run`',
  lagging:
    'it may lack records, so start the other brokers. If they are lost, see `ottla cluster elect-unclean --dry-run`',
}

export class OutOfSyncReplicas {
  readonly #running: ReadonlySet<number>
  readonly #withOfflineDirectory: ReadonlySet<number>
  /** Every replica that a broker has listed. */
  readonly #listed = new Map<string, Condition | undefined>()

  /** `running` are the ids of the unfenced brokers. */
  constructor(directories: readonly LogDirectory[], running: readonly number[]) {
    this.#running = new Set(running)
    this.#withOfflineDirectory = new Set(directories.flatMap(({ brokerId, error }) => (error === null ? [] : brokerId)))
    for (const { brokerId, replicas } of directories) {
      for (const { topic, partition, isFuture, condition } of replicas) {
        if (!isFuture) this.#listed.set(keyOf(brokerId, topic, partition), condition)
      }
    }
  }

  /** A partition without a leader has no replica in sync, although the last one may remain in its ISR. */
  of(topic: string, { index, leader, replicas, isr }: PartitionInfo): OutOfSyncReplica[] {
    return replicas
      .filter((brokerId) => leader < 0 || !isr.includes(brokerId))
      .map((brokerId) => ({ brokerId, condition: this.#conditionOf(brokerId, keyOf(brokerId, topic, index)) }))
  }

  /** One sentence for each condition, with its brokers and its remedy. */
  explain(topic: string, partitions: readonly PartitionInfo[]): string[] {
    const replicas = partitions.flatMap((partition) => this.of(topic, partition))
    const byCondition = Map.groupBy(replicas, ({ condition }): string | null => condition)
    const remedies = partitions.some(({ leader }) => leader < 0) ? LEADERLESS_REMEDIES : REMEDIES
    return Object.entries(remedies).flatMap(([condition, remedy]) => {
      const ids = [...new Set(byCondition.get(condition)?.map(({ brokerId }) => brokerId))].sort((a, b) => a - b)
      if (ids.length === 0) return []
      const label = condition[0]!.toUpperCase() + condition.slice(1)
      return `${label} on ${ids.length === 1 ? 'broker' : 'brokers'} ${ids.join(', ')}: ${remedy}`
    })
  }

  #conditionOf(brokerId: number, key: string): OutOfSyncReplica['condition'] {
    if (!this.#running.has(brokerId)) return 'down'
    // A broker lists no replicas for an offline directory.
    if (!this.#listed.has(key)) return this.#withOfflineDirectory.has(brokerId) ? 'offline' : null
    return this.#listed.get(key) ?? null
  }
}

function keyOf(brokerId: number, topic: string, partition: number): string {
  return `${brokerId} ${topic} ${partition}`
}
