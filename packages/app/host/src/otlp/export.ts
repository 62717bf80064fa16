/** Exports a node's metrics to an OpenTelemetry (OTLP) receiver, under the same names as at `/metrics`. */
import { DiagLogLevel, diag, type HrTime, ValueType } from '@opentelemetry/api'
import { OTLPMetricExporter as JsonExporter } from '@opentelemetry/exporter-metrics-otlp-http'
import { OTLPMetricExporter as ProtobufExporter } from '@opentelemetry/exporter-metrics-otlp-proto'
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources'
import { AggregationTemporality, DataPointType, type MetricData } from '@opentelemetry/sdk-metrics'
import type { Clock, Logger, MetricRegistry, Timer } from '@ottla/base'
import { VERSION } from '@ottla/base'
import { type KafkaNode, type MetricFamily, metricFamilies } from '@ottla/server'
import type { OtlpSettings } from './settings.ts'

export interface OtlpExportOptions extends OtlpSettings {
  readonly node: KafkaNode
  readonly metrics: MetricRegistry
  readonly clock: Clock
  readonly logger: Logger
}

/** Exports immediately and then periodically. Returns a function that stops exporting. */
export function exportMetrics({ protocol, intervalMs, node, metrics, clock, logger }: OtlpExportOptions): () => void {
  // The library reports invalid variables, such as a missing certificate file, only to this logger.
  const warn = (message: string): void => logger.log('warn', message)
  diag.setLogger({ error: warn, warn, info: warn, debug: warn, verbose: warn }, DiagLogLevel.WARN)
  const exporter = protocol === 'http/json' ? new JsonExporter() : new ProtobufExporter()
  const resource = resourceFromAttributes({
    'service.name': 'ottla',
    'service.version': VERSION,
    'service.instance.id': `${node.clusterId}-${node.nodeId}`,
    'messaging.kafka.cluster.id': node.clusterId,
  }).merge(detectResources({ detectors: [envDetector] }))
  const startTime = timeOf(performance.timeOrigin)
  let timer: Timer | null = null
  let isStopped = false
  let lastProblem: string | null = null

  // Log once per receiver outage, not once per attempt.
  const report = (problem: string | null): void => {
    if (problem === lastProblem) return
    lastProblem = problem
    if (problem === null) {
      logger.log('info', 'the OTLP receiver is accepting metrics again')
    } else {
      logger.log('warn', 'failed to export metrics: check the receiver and OTEL_EXPORTER_OTLP_ENDPOINT', { problem })
    }
  }
  const send = (): void => {
    const times = { startTime, endTime: timeOf(clock.now()) }
    const all = Array.from(metricFamilies(metrics), ([name, family]) => metricOf(name, family, times))
    const scopeMetrics = [{ scope: { name: 'ottla', version: VERSION }, metrics: all }]
    exporter.export({ resource, scopeMetrics }, ({ error }) => {
      if (isStopped) return
      report(error === undefined ? null : error.message || String((error as NodeJS.ErrnoException).code))
      timer = clock.schedule(intervalMs, send)
    })
  }
  send()
  return () => {
    isStopped = true
    timer?.cancel()
  }
}

function metricOf(
  name: string,
  { type, points }: MetricFamily,
  times: { readonly startTime: HrTime; readonly endTime: HrTime },
): MetricData {
  const common = {
    descriptor: { name, description: '', unit: '', valueType: ValueType.DOUBLE },
    aggregationTemporality: AggregationTemporality.CUMULATIVE,
    dataPoints: points.map(({ labels, value }) => ({ ...times, attributes: labels, value })),
  }
  if (type === 'gauge') return { ...common, dataPointType: DataPointType.GAUGE }
  // Prometheus adds `_total` to the names of monotonic sums. Dashboards would not find `..._count_total`.
  return { ...common, dataPointType: DataPointType.SUM, isMonotonic: name.endsWith('_total') }
}

function timeOf(ms: number): HrTime {
  return [Math.floor(ms / 1000), Math.floor(ms % 1000) * 1e6]
}
