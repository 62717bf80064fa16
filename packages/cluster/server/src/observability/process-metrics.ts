/** Metrics of the process with the same names as in Prometheus' own client libraries. */
import type { Metrics } from '@ottla/base'

export function addProcessMetrics(metrics: Metrics): void {
  const gauge = (name: string, read: () => number): void => metrics.gauge({ group: 'process', type: '', name }, read)
  const startedAt = Date.now() / 1000 - process.uptime()
  gauge('resident_memory_bytes', () => process.memoryUsage.rss())
  gauge('heap_bytes', () => process.memoryUsage().heapUsed)
  gauge('start_time_seconds', () => startedAt)
  metrics.source(() => {
    const { user, system } = process.cpuUsage()
    return [{ id: { group: 'process', type: '', name: 'cpu_seconds' }, kind: 'meter', value: (user + system) / 1e6 }]
  })
  addIdleTimes(metrics)
}

/** One thread does the work of Kafka's network threads and request handlers, so both are idle at the same time. */
function addIdleTimes(metrics: Metrics): void {
  let before = performance.eventLoopUtilization()
  metrics.source(() => {
    const now = performance.eventLoopUtilization()
    const value = 1 - performance.eventLoopUtilization(now, before).utilization
    before = now
    const network = { group: 'kafka.network', type: 'SocketServer', name: 'NetworkProcessorAvgIdlePercent' }
    const handlers = { group: 'kafka.server', type: 'KafkaRequestHandlerPool', name: 'RequestHandlerAvgIdlePercent' }
    return [network, handlers].map((id) => ({ id, kind: 'gauge', value }))
  })
}
