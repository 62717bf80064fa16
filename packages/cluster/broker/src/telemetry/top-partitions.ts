import type { Clock, Metrics } from '@ottla/base'
import type { ReplicaManager } from '../replication/replica-manager.ts'
import { topSamples } from './top-samples.ts'

const METERS = { bytes_in_rate: 'bytesIn', bytes_out_rate: 'bytesOut' } as const

/** Exports the traffic of this broker's busiest partitions. */
export function addTopPartitionMetrics(metrics: Metrics, replicas: ReplicaManager, clock: Clock): void {
  for (const [name, meter] of Object.entries(METERS)) {
    metrics.source(() => {
      const nowMs = clock.monotonic()
      return topSamples(
        { group: 'ottla', type: 'top_partition', name },
        replicas.all(),
        (partition) => partition[meter].perSecond(nowMs),
        ({ topic, index }) => ({ topic, partition: String(index) }),
      )
    })
  }
}
