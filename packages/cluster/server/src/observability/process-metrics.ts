/** Metrics of the process with the same names as in Prometheus' own client libraries. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { getHeapSpaceStatistics } from 'node:v8'
import type { MetricSample, Metrics } from '@ottla/base'

export function addProcessMetrics(metrics: Metrics): void {
  const gauge = (name: string, read: () => number): void => metrics.gauge({ group: 'process', type: '', name }, read)
  const startedAt = Date.now() / 1000 - process.uptime()
  gauge('resident_memory_bytes', () => process.memoryUsage.rss())
  gauge('heap_bytes', () => process.memoryUsage().heapUsed)
  // V8 resizes this space by about 100 MB over tens of minutes, which is easily mistaken for a leak.
  gauge(
    'young_generation_bytes',
    () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')?.physical_space_size ?? 0,
  )
  gauge('start_time_seconds', () => startedAt)
  metrics.source(() => {
    const { user, system } = process.cpuUsage()
    return [{ id: { group: 'process', type: '', name: 'cpu_seconds' }, kind: 'meter', value: (user + system) / 1e6 }]
  })
  addIdleTimes(metrics)
  if (process.platform === 'linux') {
    for (const read of [openFiles, diskBytes]) metrics.source(() => ifReadable(read))
  }
}

/** A sandbox may hide parts of /proc, and reading needs a free descriptor. Neither must fail the whole scrape. */
function ifReadable(read: () => MetricSample[]): MetricSample[] {
  try {
    return read()
  } catch {
    return []
  }
}

function openFiles(): MetricSample[] {
  // Since Linux 6.2, the directory's size is the count. A listing includes its own descriptor.
  const value = statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length - 1
  return [{ id: { group: 'process', type: '', name: 'open_fds' }, kind: 'gauge', value }]
}

/** Bytes that reached the storage layer, without page cache hits (KIP-551). Kafka reports them as gauges. */
function diskBytes(): MetricSample[] {
  return [...readFileSync('/proc/self/io', 'utf8').matchAll(/^(read|write)_bytes: (\d+)$/gm)].map(
    ([, direction, bytes]) => ({
      id: { group: 'kafka.server', type: 'KafkaServer', name: `linux-disk-${direction}-bytes` },
      kind: 'gauge',
      value: Number(bytes),
    }),
  )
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
