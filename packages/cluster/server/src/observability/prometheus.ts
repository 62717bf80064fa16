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
import { type MetricRegistry, type MetricSample, runToEnd, type Steps } from '@ottla/base'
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

type AddPoint = (name: string, type: MetricFamily['type'], labels: Labels, value: number) => void

/** Few, because some gauges visit every partition. */
const SAMPLES_PER_STEP = 8
/** Text leaves the JavaScript heap in pieces of this length, before the garbage collector has to copy it. */
const CHUNK_LENGTH = 32 * 1024

/** The current values by their names in Prometheus. */
export function* collectFamilies(metrics: MetricRegistry): Steps<Map<string, MetricFamily>> {
  const families = new Map<string, MetricFamily>()
  yield* collect(metrics, (name, type, labels, value) => {
    let family = families.get(name)
    if (family === undefined) families.set(name, (family = { type, points: [] }))
    family.points.push({ labels, value })
  })
  return families
}

/** The text of each family, by its name. The first chunk is its header. */
export type RenderedFamilies = ReadonlyMap<string, readonly Buffer[]>

/** Returns the text in chunks. */
export function* renderPrometheus(metrics: MetricRegistry): Steps<Buffer[]> {
  return joinFamilies([yield* renderFamilies(metrics)])
}

/** Prometheus requires one header for a family, followed by all its series. */
export function joinFamilies(sources: readonly RenderedFamilies[]): Buffer[] {
  const byName = Map.groupBy(
    sources.flatMap((families) => [...families]),
    ([name]) => name,
  )
  return [...byName.values()].flatMap((parts) =>
    parts.flatMap(([, chunks], index) => chunks.slice(index === 0 ? 0 : 1)),
  )
}

/** `sharedLabels` are added to every series. */
export function* renderFamilies(metrics: MetricRegistry, sharedLabels?: Labels): Steps<RenderedFamilies> {
  const families = new Map<string, { readonly chunks: Buffer[]; text: string }>()
  // The series of a partition are consecutive, and share their labels.
  let last: { readonly labels: Labels; readonly text: string } | undefined
  yield* collect(metrics, (name, type, labels, value) => {
    let family = families.get(name)
    if (family === undefined) {
      const help = Object.hasOwn(METRIC_HELP, name) ? `# HELP ${name} ${METRIC_HELP[name]}\n` : ''
      families.set(name, (family = { chunks: [Buffer.from(`${help}# TYPE ${name} ${type}\n`)], text: '' }))
    }
    if (last?.labels !== labels) {
      last = { labels, text: labelText(sharedLabels === undefined ? labels : { ...labels, ...sharedLabels }) }
    }
    family.text += `${name}${last.text} ${formatValue(value)}\n`
    if (family.text.length < CHUNK_LENGTH) return
    family.chunks.push(Buffer.from(family.text))
    family.text = ''
  })
  return new Map(Array.from(families, ([name, { chunks, text }]) => [name, [...chunks, Buffer.from(text)]]))
}

/** `collectFamilies` in one step, for small registries. */
export function metricFamilies(metrics: MetricRegistry): Map<string, MetricFamily> {
  return runToEnd(collectFamilies(metrics))
}

/** `renderPrometheus` in one step, for small registries. */
export function prometheusText(metrics: MetricRegistry): string {
  return Buffer.concat(runToEnd(renderPrometheus(metrics))).toString()
}

function* collect(metrics: MetricRegistry, add: AddPoint): Steps<void> {
  // Thousands of partitions share a few names.
  const names = new Map<string, MetricSample & { readonly name: string }>()
  let count = 0
  for (const sample of metrics.samples()) {
    const { id, kind } = sample
    let known = names.get(id.name)
    if (known?.kind !== kind || known.id.type !== id.type || known.id.group !== id.group) {
      names.set(id.name, (known = { ...sample, name: metricName(sample) }))
    }
    addSample(known.name, sample, add)
    if (++count % SAMPLES_PER_STEP === 0) yield
  }
}

function addSample(name: string, { id, kind, value, summary }: MetricSample, add: AddPoint): void {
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
  const parts: string[] = []
  for (const name of Object.keys(tags)) {
    parts.push(parts.length === 0 ? '{' : '",', name.replace(/\W/g, '_'), '="', escapeLabel(tags[name]!))
  }
  if (parts.length > 0) parts.push('"}')
  return parts.join('')
}

function escapeLabel(value: string): string {
  if (!/[\\"\n]/.test(value)) return value
  return value.replace(/\\/g, '\\\\').replace(/"/g, '\\"').replace(/\n/g, '\\n')
}

function formatValue(value: number): string {
  if (Number.isNaN(value)) return 'NaN'
  if (value === Infinity) return '+Inf'
  return value === -Infinity ? '-Inf' : String(value)
}
