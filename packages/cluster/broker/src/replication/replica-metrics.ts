/** The replication metrics of a broker. Gauges are computed on demand, so replication does not pay for them. */
import type { Meter, MetricId, MetricSample, Metrics } from '@ottla/base'
import type { PartitionRegistration } from '@ottla/metadata'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { Partition } from './partition.ts'
import type { WaitingReplicas } from './waiting-replicas.ts'

interface ReplicaMetricsOptions {
  readonly brokerId: number
  readonly metadata: MetadataView
  readonly metrics: Metrics
  readonly opened: () => Iterable<Partition>
  readonly waiting: WaitingReplicas
}

type Replica = Pick<Partition, 'topic' | 'index' | 'registration' | 'isLeader'>

const managerMetricId = (name: string): MetricId => ({ group: 'kafka.server', type: 'ReplicaManager', name })

export class ReplicaMetrics {
  readonly #options: ReplicaMetricsOptions
  readonly #shrinks: Meter
  readonly #expansions: Meter

  constructor(options: ReplicaMetricsOptions) {
    const { metrics, opened } = options
    this.#options = options
    this.#shrinks = metrics.meter(managerMetricId('IsrShrinksPerSec'))
    this.#expansions = metrics.meter(managerMetricId('IsrExpandsPerSec'))
    const count = <T>(name: string, items: () => Iterable<T>, test: (item: T) => boolean): void =>
      metrics.gauge(managerMetricId(name), () => [...items()].filter(test).length)
    const all = (): Iterable<Replica> => this.#replicas()
    count('PartitionCount', all, () => true)
    count('LeaderCount', all, ({ isLeader }) => isLeader)
    count('UnderReplicatedPartitions', opened, ({ isUnderReplicated }) => isUnderReplicated)
    count('UnderMinIsrPartitionCount', all, (replica) => replica.isLeader && this.#isrMargin(replica) < 0)
    count('AtMinIsrPartitionCount', all, (replica) => replica.isLeader && this.#isrMargin(replica) === 0)
    count('OfflineReplicaCount', opened, ({ log }) => log === null || log.state === 'corrupt')
    metrics.gauge(
      { group: 'kafka.server', type: 'ReplicaFetcherManager', name: 'MaxLag', tags: { clientId: 'Replica' } },
      () => [...opened()].reduce((max, { followerRole }) => Math.max(max, followerRole?.lag ?? 0), 0),
    )
    // Unlike AtMinIsrPartitionCount, this is 0 in a healthy cluster that has topics with a single replica.
    metrics.gauge(
      { group: 'ottla', type: 'replication', name: 'reduced_to_min_isr_partitions' },
      () => [...opened()].filter((replica) => replica.isUnderReplicated && this.#isrMargin(replica) === 0).length,
    )
    if (metrics.hasPartitionSeries) metrics.source(() => this.#partitionSamples())
    metrics.source(() => this.#followerLagSamples())
  }

  /**
   * Only the leader calls this, so a change counts once in the cluster. Unlike in Kafka, the removal of a fenced broker
   * by the controller counts too, so shrinks and expansions correspond.
   */
  recordIsrChange(before: PartitionRegistration, after: PartitionRegistration): void {
    if (before.isr.some((id) => !after.isr.includes(id))) this.#shrinks.mark(1)
    if (after.isr.some((id) => !before.isr.includes(id))) this.#expansions.mark(1)
  }

  *#replicas(): Generator<Replica> {
    const { opened, waiting, brokerId } = this.#options
    yield* opened()
    for (const { topic, partition, registration } of waiting.all()) {
      yield { topic, index: partition, registration, isLeader: registration.leader === brokerId }
    }
  }

  /** How many in-sync replicas may still fail. As for writes, the replication factor caps the minimum. */
  #isrMargin({ topic, registration: { isr, replicas } }: Replica): number {
    return isr.length - Math.min(this.#options.metadata.topicConfig(topic).minInsyncReplicas, replicas.length)
  }

  *#partitionSamples(): Generator<MetricSample> {
    for (const replica of Array.from(this.#replicas())) {
      const tags = { topic: replica.topic, partition: String(replica.index) }
      // Followers report 0, as in Kafka: dashboards use this series to list a broker's topics.
      yield gauge('ReplicasCount', tags, replica.isLeader ? replica.registration.replicas.length : 0)
      if (!replica.isLeader) continue
      const margin = this.#isrMargin(replica)
      yield gauge('AtMinIsr', tags, Number(margin === 0))
      yield gauge('UnderMinIsr', tags, Number(margin < 0))
    }
  }

  /** The committed records that each follower lacks. Unlike `MaxLag`, this also grows while a follower is cut off. */
  #followerLagSamples(): MetricSample[] {
    const lags = new Map<number, number>()
    for (const { leaderRole, registration, highWatermark, epochStartOffset } of this.#options.opened()) {
      if (leaderRole === null) continue
      for (const id of registration.replicas) {
        if (id === this.#options.brokerId) continue
        // A follower that has not fetched in this epoch lacks at least the records of the epoch.
        const fetchedOffset = leaderRole.isr.followerEndOffset(id)
        const endOffset = fetchedOffset < 0 ? epochStartOffset : fetchedOffset
        lags.set(id, (lags.get(id) ?? 0) + Math.max(0, highWatermark - endOffset))
      }
    }
    return [...lags].map(([id, value]) => ({
      id: { group: 'ottla', type: 'follower', name: 'lag_records', tags: { follower: String(id) } },
      kind: 'gauge',
      value,
    }))
  }
}

function gauge(name: string, tags: Readonly<Record<string, string>>, value: number): MetricSample {
  return { id: { group: 'kafka.cluster', type: 'Partition', name, tags }, kind: 'gauge', value }
}
