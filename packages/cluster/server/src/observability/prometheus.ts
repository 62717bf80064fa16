/**
 * Writes Kafka's metrics as Prometheus text. The names are those of the JMX exporter's Kafka rules and of Strimzi, so
 * that existing dashboards and alerts work:
 *
 * | MBean | name in Prometheus |
 * | --- | --- |
 * | `kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec,topic=t` (meter) | `kafka_server_brokertopicmetrics_bytesin_total{topic="t"}` |
 * | `kafka.network:type=RequestMetrics,name=TotalTimeMs,request=Fetch` (histogram) | `kafka_network_requestmetrics_totaltimems{request="Fetch",quantile="0.99"}` and `..._count` |
 * | `...AvgIdlePercent` | `...avgidle_percent` |
 * | gauges | the same name in lower case |
 *
 * Names of labels do not change. There is no `_sum`.
 */
import type { MetricRegistry, MetricSample } from '@ottla/base'

export const PROMETHEUS_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

/** All values with the same name. */
export interface MetricFamily {
  readonly type: 'counter' | 'gauge'
  readonly points: { readonly labels: Labels; readonly value: number }[]
}

type Labels = Readonly<Record<string, string>>

/** The current values by their names in Prometheus. */
export function metricFamilies(metrics: MetricRegistry): Map<string, MetricFamily> {
  const families = new Map<string, MetricFamily>()
  const add = (name: string, type: MetricFamily['type'], labels: Labels, value: number): void => {
    let family = families.get(name)
    if (family === undefined) families.set(name, (family = { type, points: [] }))
    family.points.push({ labels, value })
  }
  for (const sample of metrics.samples()) addSample(sample, add)
  return families
}

export function prometheusText(metrics: MetricRegistry): string {
  let text = ''
  for (const [name, { type, points }] of metricFamilies(metrics)) {
    text += `# TYPE ${name} ${type}\n`
    for (const { labels, value } of points) text += `${name}${labelText(labels)} ${formatValue(value)}\n`
  }
  return text
}

function addSample(
  sample: MetricSample,
  add: (name: string, type: MetricFamily['type'], labels: Labels, value: number) => void,
): void {
  const { id } = sample
  const name = metricName(id.group, id.type, id.name)
  const tags = id.tags ?? {}
  switch (sample.kind) {
    case 'meter':
      add(`${name.replace(/persec$/, '')}_total`, 'counter', tags, sample.value)
      break
    case 'gauge':
      add(name.replace(/percent$/, '_percent'), 'gauge', tags, sample.value)
      break
    case 'histogram':
      add(`${name}_count`, 'counter', tags, sample.value)
      for (const [quantile, value] of sample.summary!.quantiles) {
        add(name, 'gauge', { ...tags, quantile: quantileText(quantile) }, value)
      }
      break
  }
}

function metricName(...parts: string[]): string {
  return parts
    .filter((part) => part !== '')
    .join('_')
    .replace(/[^A-Za-z0-9_]/g, '_')
    .toLowerCase()
}

function quantileText(quantile: number): string {
  return quantile.toFixed(3).replace(/0$/, '')
}

function labelText(tags: Labels): string {
  const entries = Object.entries(tags)
  if (entries.length === 0) return ''
  return `{${entries.map(([name, value]) => `${name.replace(/[^A-Za-z0-9_]/g, '_')}="${escapeLabel(value)}"`).join(',')}}`
}

function escapeLabel(value: string): string {
  return value.replace(/\\/g, '\\\\').replace(/"/g, '\\"').replace(/\n/g, '\\n')
}

function formatValue(value: number): string {
  if (Number.isNaN(value)) return 'NaN'
  if (value === Infinity) return '+Inf'
  return value === -Infinity ? '-Inf' : String(value)
}
