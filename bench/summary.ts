/** Generates everything that is published about the workloads from their raw results. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Bar, chartOf, type Panel } from './chart.ts'
import { digits, grouped, median, ratioText, spread, table, writeSection } from './report.ts'
import { COMPARISONS, SIZING } from './workloads/catalog.ts'
import { CLOUD_PROFILE } from './workloads/cloud-volume.ts'
import { CLEANUP_SETTINGS } from './workloads/cluster.ts'
import {
  GENERATED,
  keptUp,
  type Measurement,
  medianOf,
  type Results,
  type Sample,
  totalOf,
  valuesOf,
  type WarmUp,
  type WorkloadResult,
} from './workloads/results.ts'
import { writeSizing } from './workloads/sizing.ts'

interface Metric extends Panel {
  readonly key: keyof Sample
  readonly unit: string
  /** For the ratio of Ottla to Apache Kafka. */
  readonly target: number
}

const METRICS: readonly Metric[] = [
  { key: 'p99Ms', title: 'p99 latency', unit: 'ms', better: 'lower', target: 1 },
  { key: 'megabytesPerSecond', title: 'Throughput', unit: 'MB/s', better: 'higher', target: 1.2 },
  { key: 'cpuMicrosPerRecord', title: 'CPU per record', unit: 'µs', better: 'lower', target: 0.7 },
  { key: 'rssMegabytes', title: 'Memory', unit: 'MiB', better: 'lower', target: 0.5 },
]
const TAIL_LATENCY: Metric = { key: 'p999Ms', title: 'p99.9 latency', unit: 'ms', better: 'lower', target: 1 }
/** At peak on the cloud disk, this share of the disk's measured limit also meets the target. */
const DISK_LIMIT_SHARE = 0.9
const SATURATED_PERCENT = 90
const STEAL_PERCENT = 3
const CHART_ALT = "Ottla's latency, throughput, CPU and memory relative to Apache Kafka."

interface Caveat {
  readonly mark: string
  readonly text: string
  applies(measurement: Measurement, rate: number): boolean
}

function hasCpuSteal({ rounds }: Measurement): boolean {
  return medianOf(rounds, 'stealTime') * 100 >= STEAL_PERCENT
}

function isFair(row: WorkloadResult): boolean {
  return !measurementsOf(row).some(hasCpuSteal)
}

const CAVEATS: readonly Caveat[] = [
  {
    mark: '†',
    text: 'machine saturated',
    applies: ({ rounds }) => medianOf(rounds, 'machineUtilization') * 100 >= SATURATED_PERCENT,
  },
  { mark: '¶', text: 'CPU steal', applies: hasCpuSteal },
  { mark: '‡', text: 'warm-up limit reached', applies: ({ warmUp }) => warmUp.capped },
  { mark: '§', text: 'fell behind or failed', applies: ({ rounds }, rate) => !keptUp(rounds, rate) },
]

/**
 * Writes the chart, docs/reference/performance.md, and sections of README.md, bench/results.md and
 * docs/reference/sizing.md.
 */
export function writePages(root: string, results: Results): void {
  const rows = COMPARISONS.flatMap(({ name }) => results.workloads[name] ?? [])
  if (rows.length === 0) throw new Error('the results contain no comparison with Apache Kafka')
  const allRows = [...rows, ...SIZING.flatMap(({ name }) => results.workloads[name] ?? [])]
  writeFileSync(join(root, 'docs', 'images/performance.svg'), chart(rows))
  writeFileSync(join(root, 'docs', 'reference/performance.md'), performancePage(rows))
  writeSection(join(root, 'README.md'), '## Performance', [
    GENERATED,
    '',
    `![${CHART_ALT}](docs/images/performance.svg)`,
    '',
    summary(rows),
  ])
  writeSection(join(root, 'bench', 'results.md'), '## Workloads', [
    GENERATED,
    '',
    'Medians of the rounds, with the range in brackets. [Performance](../docs/reference/performance.md#method) describes the method.',
    '',
    detailTable(allRows),
    '',
    parameterTable(allRows),
  ])
  writeSizing(join(root, 'docs', 'reference/sizing.md'), results)
}

function compare(row: WorkloadResult, { key, better }: Metric): (Bar & { kafka: number; ottla: number }) | null {
  const [kafka, ottla] = [valuesOf(row.kafka?.rounds ?? [], key), valuesOf(row.ottla?.rounds ?? [], key)]
  if (kafka.length === 0 || ottla.length === 0) return null
  const ratio = median(ottla) / median(kafka)
  const overlaps = Math.min(...ottla) <= Math.max(...kafka) && Math.min(...kafka) <= Math.max(...ottla)
  const isBetter = better === 'higher' ? ratio > 1 : ratio < 1
  return {
    kafka: median(kafka),
    ottla: median(ottla),
    ratio,
    verdict: overlaps || !isFair(row) ? 'unclear' : isBetter ? 'better' : 'worse',
  }
}

function measurementsOf({ kafka, ottla }: WorkloadResult): (Measurement & { system: string })[] {
  return Object.entries({ Kafka: kafka, Ottla: ottla }).flatMap(([system, measurement]) =>
    measurement === undefined ? [] : [{ system, ...measurement }],
  )
}

function caveatsOf(row: WorkloadResult): { mark: string; note: string }[] {
  return CAVEATS.flatMap((caveat) => {
    const [first, second] = measurementsOf(row).filter((one) => caveat.applies(one, row.workload.rate))
    if (first === undefined) return []
    return [{ mark: caveat.mark, note: `${caveat.text} (${second === undefined ? first.system : 'both'})` }]
  })
}

function chart(rows: readonly WorkloadResult[]): string {
  const chartRows = rows.map((row) => ({
    label: [row.workload.title, ...caveatsOf(row).map(({ mark }) => mark)].join(' '),
    bars: METRICS.map((metric) => compare(row, metric)),
  }))
  const used = CAVEATS.filter(({ mark }) => chartRows.some(({ label }) => label.includes(mark)))
  return chartOf(METRICS, chartRows, used.map(({ mark, text }) => `${mark} ${text}`).join(' · '))
}

function machinesOf(rows: readonly WorkloadResult[]): string {
  return [...new Set(rows.map(({ machine }) => machine))].join('; ')
}

/** Two sentences with the range of each ratio, so that the worst workload is as visible as the best. */
function summary(rows: readonly WorkloadResult[]): string {
  const ranges = METRICS.flatMap((metric) => {
    const ratios = rows.filter(isFair).flatMap((row) => compare(row, metric)?.ratio ?? [])
    if (ratios.length === 0) return []
    const name = metric.title.replace(/^[A-Z][a-z]/, (start) => start.toLowerCase())
    return `${Math.min(...ratios).toFixed(1)}–${Math.max(...ratios).toFixed(1)}× the ${name}`
  })
  return `On one machine with ${machinesOf(rows)}, Ottla had ${new Intl.ListFormat('en-GB').format(ranges)} of Apache Kafka 4.4.0 with its default heap, while only Ottla flushed before acknowledging.
We have not measured larger machines, where a Kafka broker can use more cores: see [the full results and their limits](docs/reference/performance.md).`
}

function overview(rows: readonly WorkloadResult[]): string {
  const cell = (row: WorkloadResult, metric: Metric): string => {
    const comparison = compare(row, metric)
    if (comparison === null) return '-'
    const { ottla, kafka, verdict } = comparison
    const figure = (value: number, wins: boolean): string => (wins ? `**${digits(value)}**` : digits(value))
    return `${figure(ottla, verdict === 'better')} / ${figure(kafka, verdict === 'worse')}`
  }
  const header = [
    'Ottla / Kafka',
    'Offered records/s',
    ...METRICS.map(({ title, unit }) => `${title}, ${unit}`),
    'Notes',
  ]
  const lines = rows.map((row) => [
    row.workload.title,
    rateText(row.workload.rate),
    ...METRICS.map((metric) => cell(row, metric)),
    caveatsOf(row)
      .map(({ note }) => note)
      .join(', '),
  ])
  return `${GENERATED}

![${CHART_ALT}](../images/performance.svg)

The franz-go client sends keyed records of 1 KiB to Ottla and to Apache Kafka 4.4.0. Both keep their default durability: **Ottla flushes before it acknowledges, and Kafka does not.**
Brokers and clients share one machine with ${machinesOf(rows)}. We have not measured larger machines, where a Kafka broker can use more cores than the single event loop of an Ottla broker.
The better figure is bold, unless the rounds of the two systems overlap or suffered CPU steal. Kafka's memory mostly reflects the 1 GiB heap of its start script.

${table(header, lines)}`
}

/** Every figure, with a line per workload and system. */
export function detailTable(rows: readonly WorkloadResult[]): string {
  const header = [
    'Row',
    'System',
    'Records/s',
    'MB/s',
    'p50, ms',
    'p99, ms',
    'p99.9, ms',
    'Maximum, ms',
    'Stalls (with a slow probe)',
    'Slowest probe flush, ms',
    'Disk writes / MB written, per MB produced',
    'Cores',
    'RSS, MiB',
    'Machine CPU',
    'Failed / missing',
    'Rounds',
    'Warm-up, s',
  ]
  const warmUpText = ({ seconds, capped }: WarmUp): string => `${Math.round(seconds)}${capped ? ' (limit)' : ''}`
  const lines = rows.flatMap((row) =>
    measurementsOf(row).map(({ system, rounds, initialWarmUp, warmUp, diskWrites }) => {
      const cell = (key: keyof Sample, format = (values: number[]) => digits(median(values))): string =>
        rounds[0]?.[key] === undefined ? '-' : format(valuesOf(rounds, key))
      return [
        row.workload.name,
        system,
        cell('recordsPerSecond'),
        cell('megabytesPerSecond', spread),
        cell('p50Ms'),
        cell('p99Ms', spread),
        cell('p999Ms', spread),
        cell('maxMs', (values) => digits(Math.max(...values))),
        cell('stalls', () => `${totalOf(rounds, 'stalls')} (${totalOf(rounds, 'stallsWithProbe')})`),
        cell('slowestFlushMs', spread),
        diskWrites === undefined ? '-' : `${digits(diskWrites.operations)} / ${digits(diskWrites.megabytes)}`,
        cell('cores') + (medianOf(rounds, 'compilerCores') >= 0.01 ? ` (JIT ${cell('compilerCores')})` : ''),
        cell('rssMegabytes'),
        `${Math.round(medianOf(rounds, 'machineUtilization') * 100)} %`,
        `${totalOf(rounds, 'failures')} / ${totalOf(rounds, 'missing')}`,
        `${rounds.length} × ${medianOf(rounds, 'seconds').toFixed(1)} s`,
        [initialWarmUp, warmUp]
          .filter((one) => one !== undefined)
          .map(warmUpText)
          .join(' + '),
      ]
    }),
  )
  return table(header, lines)
}

function parameterTable(rows: readonly WorkloadResult[]): string {
  const lines = rows.map((row) => {
    const {
      name,
      partitions,
      replicationFactor,
      producers,
      groups,
      rate,
      recordBytes,
      batchBytes,
      lingerMs,
      backlogRecords,
      topicConfig = {},
    } = row.workload
    const details = [
      ...Object.entries(topicConfig).map(settingText),
      ...(backlogRecords > 0 ? [`${grouped(backlogRecords)} records written first`] : []),
      ...measurementsOf(row)
        .filter(({ deletedSegments }) => deletedSegments > 0)
        .map(({ system, deletedSegments }) => `${system} deleted ${deletedSegments} segments`),
    ]
    return [
      name,
      rateText(rate),
      ...[partitions, replicationFactor, producers, groups, recordBytes, batchBytes, lingerMs].map(grouped),
      `${digits(row.flushFloor.p50Ms)} / ${digits(row.flushFloor.p99Ms)}`,
      `${row.day}, ${row.commit}`,
      details.join(', '),
    ]
  })
  return table(
    [
      'Row',
      'Offered records/s',
      'Partitions',
      'Replicas',
      'Producers',
      'Groups',
      'Record, bytes',
      'Batch limit, bytes',
      'Linger, ms',
      'Flush floor p50 / p99, ms',
      'Measured',
      'Details',
    ],
    lines,
  )
}

function rateText(rate: number): string {
  return rate === 0 ? 'unlimited' : grouped(rate)
}

function settingText([key, value]: [string, string]): string {
  return `\`${key}=${value}\``
}

function meetsTarget(row: WorkloadResult, { better, target, unit }: Metric, ottla: number, kafka: number): boolean {
  const { workload, flushFloor } = row
  if (better === 'lower') {
    const allowance = unit === 'ms' && workload.disk === 'cloud' ? 2 * CLOUD_PROFILE.flushMs : 0
    return ottla <= kafka * target + allowance
  }
  const isAtDiskLimit = workload.rate === 0 && ottla >= DISK_LIMIT_SHARE * flushFloor.megabytesPerSecond
  return ottla >= kafka * target || (workload.disk === 'cloud' && isAtDiskLimit)
}

function targetTable(rows: readonly WorkloadResult[]): string {
  const lines = METRICS.toSpliced(1, 0, TAIL_LATENCY).map((metric) => {
    const { title, better, target } = metric
    const missed: string[] = []
    const unclear: string[] = []
    for (const row of rows) {
      const comparison = compare(row, metric)
      if (comparison === null) continue
      const { ratio, verdict, ottla, kafka } = comparison
      const text = `${row.workload.title} (${ratioText(ratio)})`
      if (!meetsTarget(row, metric, ottla, kafka)) missed.push(text)
      else if (verdict === 'unclear') unclear.push(text)
    }
    const lists = [missed, unclear].map((list) => list.join('; ') || 'none')
    return [title, `${better === 'higher' ? 'at least' : 'at most'} ${target}`, ...lists]
  })
  return table(['Metric', 'Target ratio to Kafka', 'Missed', 'Met by the median, but inconclusive'], lines)
}

function performancePage(rows: readonly WorkloadResult[]): string {
  const localRows = rows.filter(({ workload }) => workload.disk === undefined)
  const unmeasured = COMPARISONS.filter(({ name }) => !rows.some(({ workload }) => workload.name === name))
  const floor = (key: keyof WorkloadResult['flushFloor']): string =>
    digits(median(localRows.map(({ flushFloor }) => flushFloor[key])))
  const rounds = rows.flatMap(measurementsOf).map((measurement) => measurement.rounds)
  return `# Performance: throughput, latency and memory

${overview(rows)}

[The full results](../../bench/results.md#workloads) add p50, p99.9, achieved rates, failures, warm-up times and the parameters of each row. To plan a cluster, see [sizing](sizing.md).

## Targets

${targetTable(rows)}

[The profiles](../../bench/README.md#where-kafka-is-ahead) explain some of the misses.
On [the cloud disk](../../bench/README.md#the-cloud-disk), latency may exceed Kafka's by two flushes, and peak throughput need only reach ${DISK_LIMIT_SHARE} of the disk's measured limit.
${unmeasured.length === 0 ? '' : `\nThese rows have no published results yet: ${unmeasured.map(({ name }) => `\`${name}\``).join(', ')}.\n`}
## Method

- **Load.** Unless a row's parameters differ, four producers send 5,000 records of 1 KiB per second to 100 partitions, and one group consumes them.
  The producers follow Java's defaults: \`acks=all\`, idempotence, batches of 16 KiB, a linger time of 5 ms and no compression. The peak rows have no rate limit and no consumer.
- **Latency** is end to end, from the time at which a record was due, so a stall cannot hide by slowing the producer. A record that has not arrived 5 s after its round
  is reported as missing, and enters the percentiles with its age at that time.
- **Rounds.** A figure is the median of consecutive rounds, typically ${median(rounds.map(({ length }) => length))} of ${Math.round(medianOf(rounds.flat(), 'seconds'))} s. Short rounds can miss rare pauses, including the kernel's delayed writeback of Kafka's data.
- **Warm-up.** Each workload runs until CPU per record, p50 and p99 stop improving and the JVM's compiler is nearly idle. Where a time limit ended the warm-up first,
  the row says so, and that system may do better after a longer one.
- **Saturation.** A row is labeled if the machine's CPUs were at least ${SATURATED_PERCENT} % busy. Its figures then include competition between clients and brokers.
- **CPU steal.** A row is labeled if a hypervisor took at least ${STEAL_PERCENT} % of the CPU time from one system's rounds, which makes the comparison unfair. Such a row names no winner, and is not part of the README's ranges.
- **The flush floor.** A bare 4 KiB append with \`fdatasync\` takes ${floor('p50Ms')} ms on this disk, and ${floor('p99Ms')} ms at p99. Ottla's latency includes at least one flush.
  One writer that flushes appends of 8 MiB reaches ${floor('megabytesPerSecond')} MB/s. In the peak rows, Ottla must wait for the disk, whereas Kafka can run ahead of it in the page cache.
  In rows with a fixed rate, for either system, a probe also flushes 4 KiB up to 20 times per second. The full results list its slowest flush: a stall of the disk delays Ottla's acknowledgements by as much.
- **CPU and memory** are those of the broker processes. They exclude the page cache and the kernel's writeback threads, which do most of Kafka's disk writes.
  One process per system serves all single-broker rows of a run, so its resident memory includes what earlier rows allocated.
- **Isolation.** After each measurement, the topic's files are deleted and all dirty pages are written before the other system gets any load.
- **Backlog.** In each round, the backlog is evicted from the page cache and an additional consumer reads it. Throughput and CPU per record refer to the drained records, latency to the live ones.
- **Retention.** Small segments make the limit reachable in seconds. The row fails unless segment files disappear during its rounds.
- **Settings.** Kafka has the heap (1 GiB) and garbage collector flags of its start script. Apart from listeners and replication factors, both systems depart from their defaults only in
  ${Object.entries(CLEANUP_SETTINGS).map(settingText).join(', ')} (so that deletion happens within a run),
  \`group.initial.rebalance.delay.ms=0\` and three partitions per internal topic (so that groups start quickly), and \`min.insync.replicas=2\` with three nodes.

## Reproduce the results

You need Linux, Java 25, Maven 3.10, Go 1.27, GCC 16, about 40 GB of free disk space and an otherwise idle machine. This command measures all rows and rewrites this page:

\`\`\`
npm run bench
\`\`\`

[The benchmark's README](../../bench/README.md) lists its options. [More results](../../bench/results.md) cover [every interface beside its peer](../../bench/results.md#interfaces), startup, failover, clients, Streams, transactions and tiered storage.
`
}
