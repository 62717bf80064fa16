import type { Meter, Metrics } from '@ottla/base'

/** Kafka's counters for the SASL sessions of one listener (KIP-188, KIP-368). */
export interface SaslMetrics {
  readonly authentications: Readonly<Record<'successful' | 'failed', Meter>>
  readonly reauthentications: Readonly<Record<'successful' | 'failed', Meter>>
  readonly expiredConnections: Meter
}

export function createSaslMetrics(metrics: Metrics, listener: string): SaslMetrics {
  const meter = (name: string): Meter =>
    metrics.meter({ group: 'kafka.server', type: 'socket-server-metrics', name, tags: { listener } })
  return {
    authentications: {
      successful: meter('successful-authentication-total'),
      failed: meter('failed-authentication-total'),
    },
    reauthentications: {
      successful: meter('successful-reauthentication-total'),
      failed: meter('failed-reauthentication-total'),
    },
    expiredConnections: meter('expired-connections-killed-count'),
  }
}
