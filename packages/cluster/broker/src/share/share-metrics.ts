import type { Meter, Metrics } from '@ottla/base'
import { AcknowledgeType } from './record-state.ts'

/** Kafka's meters for acknowledged records, by the type of acknowledgement. Kafka does not count gaps. */
export class ShareMetrics {
  readonly #acknowledged: ReadonlyMap<number, Meter>

  constructor(metrics: Metrics) {
    const meter = (ackType: string): Meter =>
      metrics.meter({
        group: 'kafka.server',
        type: 'ShareGroupMetrics',
        name: 'RecordAcknowledgementsPerSec',
        tags: { ackType },
      })
    this.#acknowledged = new Map([
      [AcknowledgeType.ACCEPT, meter('Accept')],
      [AcknowledgeType.RELEASE, meter('Release')],
      [AcknowledgeType.REJECT, meter('Reject')],
      [AcknowledgeType.RENEW, meter('Renew')],
    ])
  }

  /** `types` has one type for all `count` records, or one for each. */
  acknowledged(types: readonly number[], count: number): void {
    for (const type of types) this.#acknowledged.get(type)?.mark(types.length === 1 ? count : 1)
  }
}
