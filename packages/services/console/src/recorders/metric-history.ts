/** A few metrics of a broker over the last 24 hours, in memory. */
import type { Clock, MetricId, MetricRegistry, Timer } from '@ottla/base'
import type { TimeSeries } from '../api-types.ts'
import type { BrokerSeries } from '../operation-types.ts'

const SAMPLE_INTERVAL_MS = 5000
const MAX_SAMPLES = (24 * 3_600_000) / SAMPLE_INTERVAL_MS
/** The number of values in a response. */
export const BUCKETS = 120

/** Returns the value for the seconds since the last call. null means unknown. */
type Reader = (seconds: number) => number | null

interface Series {
  readonly read: Reader
  /** How samples are aggregated into a bucket. Peaks must not be averaged away. */
  readonly aggregation: 'mean' | 'peak'
  readonly values: Float32Array
}

export class MetricHistory {
  readonly #clock: Clock
  readonly #makeSeries: () => Record<keyof BrokerSeries, Series>
  #series: readonly (readonly [name: string, series: Series])[] = []
  /** For each ring buffer slot, the number of its sampling interval since 1970. */
  readonly #steps = new Uint32Array(MAX_SAMPLES)
  #newestStep = 0
  #readAtMs = 0
  #timer: Timer | null = null

  /** `connections` returns the number of open connections of clients. */
  constructor(clock: Clock, metrics: MetricRegistry, connections: () => number) {
    this.#clock = clock
    this.#makeSeries = () => seriesOf(metrics, connections)
  }

  start(): void {
    this.#series = Object.entries(this.#makeSeries())
    this.#readAtMs = this.#clock.monotonic()
    this.#schedule()
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** The last `spanMs` in `BUCKETS` buckets. Their boundaries are fixed, so a chart keeps its shape as it scrolls. */
  last(spanMs: number): BrokerSeries {
    const width = Math.max(1, Math.round(spanMs / BUCKETS / SAMPLE_INTERVAL_MS))
    const first = (Math.floor(this.#newestStep / width) - BUCKETS + 1) * width
    const toBuckets = ({ values, aggregation }: Series): TimeSeries =>
      Array.from({ length: BUCKETS }, (_, part) => {
        let sum = 0
        let peak = 0
        let known = 0
        for (let step = first + part * width; step < first + (part + 1) * width; step++) {
          const value = step > 0 && this.#steps[step % MAX_SAMPLES] === step ? values[step % MAX_SAMPLES]! : Number.NaN
          if (Number.isNaN(value)) continue
          sum += value
          peak = Math.max(peak, value)
          known++
        }
        return known === 0 ? null : Number((aggregation === 'peak' ? peak : sum / known).toPrecision(4))
      })
    return Object.fromEntries(
      this.#series.map(([name, series]) => [name, toBuckets(series)]),
    ) as unknown as BrokerSeries
  }

  /** Sampling is aligned to the wall clock, so that the values of all brokers can be summed. */
  #schedule(): void {
    const now = this.#clock.now()
    // Round, because a timer may fire slightly before the boundary.
    const step = Math.round(now / SAMPLE_INTERVAL_MS) + 1
    this.#timer = this.#clock.schedule(step * SAMPLE_INTERVAL_MS - now, () => {
      this.#sample(step)
      this.#schedule()
    })
  }

  #sample(step: number): void {
    const now = this.#clock.monotonic()
    const seconds = (now - this.#readAtMs) / 1000
    this.#readAtMs = now
    this.#newestStep = step
    this.#steps[step % MAX_SAMPLES] = step
    for (const [, { read, values }] of this.#series) values[step % MAX_SAMPLES] = read(seconds) ?? Number.NaN
  }
}

function seriesOf(metrics: MetricRegistry, connections: () => number): Record<keyof BrokerSeries, Series> {
  const series = (aggregation: Series['aggregation'], read: Reader): Series => ({
    read,
    aggregation,
    values: new Float32Array(MAX_SAMPLES),
  })
  const value = (id: MetricId): number | null => metrics.sample(id)?.value ?? null
  const ofTopics = (name: string): Series =>
    series(
      'mean',
      rateReader(() => value({ group: 'kafka.server', type: 'BrokerTopicMetrics', name }) ?? 0),
    )
  const ofReplicas = (name: string): Series =>
    series('peak', () => value({ group: 'kafka.server', type: 'ReplicaManager', name }))
  const ofRepairs = (name: string): number => value({ group: 'ottla', type: 'Repair', name }) ?? 0
  const working = rateReader(() => performance.eventLoopUtilization().active / 1000)
  const writeTime = (requested: number): Reader => {
    const id = { group: 'kafka.network', type: 'RequestMetrics', name: 'TotalTimeMs', tags: { request: 'Produce' } }
    const requests = rateReader(() => value(id) ?? 0)
    // Without new requests, the histogram still has the times of old ones.
    return (seconds) =>
      requests(seconds) === 0
        ? null
        : metrics.sample(id)!.summary!.quantiles.find(([quantile]) => quantile === requested)![1]
  }
  return {
    recordsIn: ofTopics('MessagesInPerSec'),
    bytesIn: ofTopics('BytesInPerSec'),
    bytesOut: ofTopics('BytesOutPerSec'),
    failedWrites: ofTopics('FailedProduceRequestsPerSec'),
    failedReads: ofTopics('FailedFetchRequestsPerSec'),
    writeMs: series('mean', writeTime(0.5)),
    slowWriteMs: series('peak', writeTime(0.99)),
    underReplicated: ofReplicas('UnderReplicatedPartitions'),
    underMinIsr: ofReplicas('UnderMinIsrPartitionCount'),
    damagedReplicas: series('peak', () => ofRepairs('DamagedReplicaCount') + ofRepairs('IncompleteReplicaCount')),
    // A total, because a repair may take less than one step, or end before the first one.
    repairedReplicas: series('peak', () => ofRepairs('Completed')),
    connections: series('peak', connections),
    busy: series('peak', (seconds) => Math.min(1, working(seconds)!)),
    memory: series('peak', () => value({ group: 'process', type: '', name: 'resident_memory_bytes' })),
  }
}

function rateReader(total: () => number): Reader {
  let before = total()
  return (seconds) => {
    const grown = total() - before
    before += grown
    return grown / seconds
  }
}
