/**
 * Broker, topic and partition metrics, named as in kafka_exporter. Its dashboards expect one series per cluster, so
 * each series has one reporter: the partition's leader or, without a leader, the live broker with the lowest id. The
 * reporter of partition 0 also reports the topic.
 */
import { formatAddress, type MetricSample, type Metrics } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'

interface ExporterMetricsOptions {
  readonly metrics: Metrics
  readonly metadata: MetadataView
  readonly replicas: ReplicaManager
}

export function addExporterMetrics(brokerId: number, options: ExporterMetricsOptions): void {
  options.metrics.source(() => collect(brokerId, options))
}

function* collect(brokerId: number, options: ExporterMetricsOptions): Generator<MetricSample> {
  const { cluster, topics } = options.metadata.image
  const live = [...cluster.brokers.values()].filter(({ fenced }) => !fenced)
  const fallbackId = minOf(live.map(({ id }) => id))
  const [endpoint] = live.find(({ id }) => id === brokerId)?.listeners.values() ?? []
  if (endpoint !== undefined) yield gauge('broker_info', { id: String(brokerId), address: formatAddress(endpoint) }, 1)
  if (brokerId === fallbackId) yield gauge('brokers', {}, live.length)

  for (const { id, name: topic, partitions } of topics.topicsById.values()) {
    for (const [index, { leader, replicas, isr }] of partitions) {
      if (brokerId !== (leader < 0 ? fallbackId : leader)) continue
      if (index === 0) yield gauge('topic_partitions', { topic }, partitions.size)
      if (!options.metrics.hasPartitionSeries) continue
      const tags = { topic, partition: String(index) }
      yield gauge('topic_partition_leader', tags, leader)
      yield gauge('topic_partition_leader_is_preferred', tags, Number(leader === replicas[0]))
      yield gauge('topic_partition_replicas', tags, replicas.length)
      yield gauge('topic_partition_in_sync_replica', tags, isr.length)
      yield gauge('topic_partition_under_replicated_partition', tags, Number(isr.length < replicas.length))
      const replica = options.replicas.get(id, index)
      if (replica?.isLeader !== true || replica.log === null) continue
      yield gauge('topic_partition_current_offset', tags, replica.log.highWatermark)
      yield gauge('topic_partition_oldest_offset', tags, replica.log.logStartOffset)
    }
  }
}

function gauge(name: string, tags: Readonly<Record<string, string>>, value: number): MetricSample {
  return { id: { group: 'kafka', type: '', name, tags }, kind: 'gauge', value }
}
