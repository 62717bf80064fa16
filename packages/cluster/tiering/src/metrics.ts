/** Kafka's tiered storage metrics, per topic and in total. */
import { type MetricId, type MetricSample, type Metrics } from '@ottla/base'

const METERS = [
  'RemoteCopyBytesPerSec',
  'RemoteCopyRequestsPerSec',
  'RemoteCopyErrorsPerSec',
  'RemoteFetchBytesPerSec',
  'RemoteFetchRequestsPerSec',
  'RemoteFetchErrorsPerSec',
  'RemoteDeleteRequestsPerSec',
  'RemoteDeleteErrorsPerSec',
  'BuildRemoteLogAuxStateRequestsPerSec',
  'BuildRemoteLogAuxStateErrorsPerSec',
] as const

const GAUGES = [
  'RemoteCopyLagBytes',
  'RemoteCopyLagSegments',
  'RemoteDeleteLagBytes',
  'RemoteDeleteLagSegments',
  'RemoteLogSizeBytes',
  'RemoteLogMetadataCount',
] as const

/** The values of one partition that this broker leads. */
export type PartitionGauges = Readonly<Record<(typeof GAUGES)[number], number>> & { readonly topic: string }

export class TieringMetrics {
  readonly #metrics: Metrics

  constructor(metrics: Metrics, partitions: () => readonly PartitionGauges[]) {
    this.#metrics = metrics
    for (const name of METERS) metrics.meter(metricId(name, null))
    metrics.source(() => {
      const all = partitions()
      const groups = new Map<string | null, readonly PartitionGauges[]>(Map.groupBy(all, ({ topic }) => topic))
      return [...groups.set(null, all)].flatMap(([topic, topicGauges]) =>
        GAUGES.map(
          (name): MetricSample => ({
            id: metricId(name, topic),
            kind: 'gauge',
            value: topicGauges.reduce((sum, gauges) => sum + gauges[name], 0),
          }),
        ),
      )
    })
  }

  /** `topic` is null for a topic that is deleted. */
  mark(topic: string | null, name: (typeof METERS)[number], count = 1): void {
    this.#metrics.meter(metricId(name, null)).mark(count)
    if (topic !== null) this.#metrics.meter(metricId(name, topic)).mark(count)
  }
}

function metricId(name: string, topic: string | null): MetricId {
  return { group: 'kafka.server', type: 'BrokerTopicMetrics', name, ...(topic !== null && { tags: { topic } }) }
}
