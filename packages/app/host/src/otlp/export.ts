/** Exports a node's metrics to an OpenTelemetry (OTLP) receiver, under the same names as at `/metrics`. */

import { DiagLogLevel, diag, type HrTime, ValueType } from '@opentelemetry/api'
import { OTLPMetricExporter as JsonExporter } from '@opentelemetry/exporter-metrics-otlp-http'
import { OTLPMetricExporter as ProtobufExporter } from '@opentelemetry/exporter-metrics-otlp-proto'
import { detectResources, envDetector, resourceFromAttributes } from '@opentelemetry/resources'
import { AggregationTemporality, DataPointType, type MetricData } from '@opentelemetry/sdk-metrics'
import { type Clock, type Logger, type MetricRegistry, Scheduler, TimeSlicer, VERSION } from '@ottla/base'
import { chunksOf } from '@ottla/base/arrays'
import { collectFamilies, type KafkaNode, type MetricFamily } from '@ottla/server'
import type { OtlpSettings } from './settings.ts'

/** The library encodes a request in one step, and receivers limit its size. */
const MAX_POINTS_PER_REQUEST = 4000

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
  const send = async (signal: AbortSignal): Promise<void> => {
    const families = await TimeSlicer.of(clock).runSteps(collectFamilies(metrics), signal)
    const times = { startTime, endTime: timeOf(clock.now()) }
    for (const batch of inBatches(families)) {
      const data = batch.map(([name, family]) => metricOf(name, family, times))
      const scopeMetrics = [{ scope: { name: 'ottla', version: VERSION }, metrics: data }]
      const { error } = await new Promise<{ error?: Error }>((resolve) =>
        exporter.export({ resource, scopeMetrics }, resolve),
      )
      if (signal.aborted) return
      if (error !== undefined) return report(error.message || String((error as NodeJS.ErrnoException).code))
    }
    report(null)
  }
  const task = new Scheduler({ clock, logger }).every('OTLP export', intervalMs, send, { initialDelayMs: 0 })
  return () => task.cancel()
}

function* inBatches(families: ReadonlyMap<string, MetricFamily>): Generator<[string, MetricFamily][]> {
  let batch: [string, MetricFamily][] = []
  let pointCount = 0
  for (const [name, family] of families) {
    for (const points of chunksOf(family.points, MAX_POINTS_PER_REQUEST)) {
      if (pointCount + points.length > MAX_POINTS_PER_REQUEST) {
        yield batch
        batch = []
        pointCount = 0
      }
      batch.push([name, { ...family, points }])
      pointCount += points.length
    }
  }
  yield batch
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
