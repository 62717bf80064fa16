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
import { METRIC_HELP } from './metric-help.ts'

export const PROMETHEUS_CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

/** Strimzi's rules spell these types as one word. */
const UNHYPHENATED_TYPES: ReadonlySet<string> = new Set([
  'raft-metrics',
  'raft-channel-metrics',
  'broker-metadata-metrics',
])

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
  // Thousands of partitions share a few names.
  const names = new Map<string, string>()
  for (const sample of metrics.samples()) {
    const key = `${sample.kind}:${sample.id.group}:${sample.id.type}:${sample.id.name}`
    let name = names.get(key)
    if (name === undefined) names.set(key, (name = metricName(sample)))
    addSample(name, sample, add)
  }
  return families
}

export function prometheusText(metrics: MetricRegistry): string {
  let text = ''
  // The series of a partition share their labels.
  const labelTexts = new Map<Labels, string>()
  for (const [name, { type, points }] of metricFamilies(metrics)) {
    if (Object.hasOwn(METRIC_HELP, name)) text += `# HELP ${name} ${METRIC_HELP[name]}\n`
    text += `# TYPE ${name} ${type}\n`
    for (const { labels, value } of points) {
      let formatted = labelTexts.get(labels)
      if (formatted === undefined) labelTexts.set(labels, (formatted = labelText(labels)))
      text += `${name}${formatted} ${formatValue(value)}\n`
    }
  }
  return text
}

function addSample(
  name: string,
  { id, kind, value, summary }: MetricSample,
  add: (name: string, type: MetricFamily['type'], labels: Labels, value: number) => void,
): void {
  const tags = id.tags ?? {}
  if (kind !== 'histogram') {
    add(name, kind === 'meter' ? 'counter' : 'gauge', tags, value)
    return
  }
  add(`${name}_count`, 'counter', tags, value)
  for (const [quantile, bound] of summary!.quantiles) {
    add(name, 'gauge', { ...tags, quantile: quantileText(quantile) }, bound)
  }
}

function metricName({ id, kind }: MetricSample): string {
  const type = UNHYPHENATED_TYPES.has(id.type) ? id.type.replaceAll('-', '') : id.type
  const name = [id.group, type, id.name]
    .filter((part) => part !== '')
    .join('_')
    .replace(/[^A-Za-z0-9_]/g, '_')
    .toLowerCase()
  if (kind === 'meter') return `${name.replace(/(_?persec|_total)$/, '')}_total`
  // Clients choose the names without a group. Rewriting those could give two series the same name.
  return id.group === '' ? name : name.replace(/_?percent$/, '_percent')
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
