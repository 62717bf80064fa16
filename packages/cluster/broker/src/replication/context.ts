import type { Clock } from '@ottla/base'
import type { BrokerConfig } from '@ottla/metadata'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { ReplicationContext } from './in-sync-replicas.ts'

/** Provides the lag limit and the broker eligibility for ISR membership. */
export function createReplicationContext(
  config: BrokerConfig,
  clock: Pick<Clock, 'monotonic'>,
  metadata: MetadataView,
): ReplicationContext {
  return {
    now: () => clock.monotonic(),
    lagTimeMaxMs: config.number('replica.lag.time.max.ms'),
    isEligible: (id, epoch) => {
      const registration = metadata.newest.cluster.broker(id)
      if (registration === undefined || registration.fenced || registration.inControlledShutdown) return false
      return epoch === -1 || epoch === registration.epoch
    },
  }
}
