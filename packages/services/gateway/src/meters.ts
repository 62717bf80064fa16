/** Gateway metrics. They are public, so they contain no topic or user names. */
import type { Meter, MetricId, Metrics } from '@ottla/base'

export function metricId(name: string, tags: Readonly<Record<string, string>> = {}): MetricId {
  return { group: 'ottla.gateway', type: 'Gateway', name, tags }
}

export class Meters {
  /** Records that Kafka has stored. */
  readonly written: Meter
  /** Records that were sent as events, once for each listener. */
  readonly streamed: Meter
  readonly #metrics: Metrics
  readonly #responses = new Map<number, Meter>()

  constructor(metrics: Metrics) {
    this.#metrics = metrics
    this.written = metrics.meter(metricId('RecordsWritten'))
    this.streamed = metrics.meter(metricId('RecordsStreamed'))
  }

  responded(status: number): void {
    const meter = this.#responses.get(status) ?? this.#metrics.meter(metricId('Responses', { status: `${status}` }))
    this.#responses.set(status, meter)
    meter.mark(1)
  }
}
