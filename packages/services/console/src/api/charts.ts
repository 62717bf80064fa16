import { maxOf } from '@ottla/base/arrays'
import type { TimeSeries } from '../api-types.ts'
import type { AllBrokers } from '../brokers/all-brokers.ts'
import { ApiError, type Call, type Route } from '../http/route.ts'
import type { BrokerSeries, Charts, OwnCharts } from '../operation-types.ts'
import { BUCKETS } from '../recorders/metric-history.ts'
import { parseNumber } from '../records/ranges.ts'
import { sum } from '../watch/watcher.ts'
import { requireLocalBroker } from './clients.ts'

const BROKER_CHARTS_PATH = '/api/broker/charts'
const SPANS_MS: Readonly<Record<string, number>> = {
  '10m': 600_000,
  '1h': 3_600_000,
  '6h': 21_600_000,
  '24h': 86_400_000,
}
const SPAN_DOC = '`10m` (the default), `1h`, `6h` or `24h`'
/** Series that are aggregated by maximum, because their sum is meaningless. */
const PEAK_SERIES: ReadonlySet<string> = new Set<keyof BrokerSeries>(['writeMs', 'slowWriteMs', 'busy'])

export const chartRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/charts',
    permission: 'read',
    summary: 'The metric history of all brokers',
    query: { span: SPAN_DOC, broker: 'Only the broker with this id' },
    responseType: 'Charts',
    run: fetchCharts,
  },
  {
    method: 'GET',
    path: BROKER_CHARTS_PATH,
    permission: 'read',
    summary: 'The metric history of this broker',
    query: { span: SPAN_DOC },
    responseType: 'OwnCharts',
    run: async (call): Promise<OwnCharts> =>
      await localCharts(...(await requireLocalBroker(call)), SPANS_MS[spanOf(call)]!),
  },
]

async function fetchCharts(call: Call): Promise<Charts> {
  const { watcher, brokers, clock, query, signal } = call
  const span = spanOf(call)
  const spanMs = SPANS_MS[span]!
  const { cluster } = await watcher.latest()
  const ids = cluster.brokers.map(({ id }) => id)
  const base = { time: clock.now(), spanMs, brokers: ids }
  if (brokers === null) return { ...base, series: null, silent: [] }
  const chosen = query.has('broker') ? parseNumber(query.get('broker')!, 'the id of a broker') : null
  if (chosen !== null && !ids.includes(chosen)) throw new ApiError(404, 'NOT_FOUND', `broker ${chosen} not found`)
  const own = await localCharts(brokers, cluster.clusterId, spanMs)
  const { known } = await brokers.gather(cluster, `${BROKER_CHARTS_PATH}?span=${span}`, own, signal)
  const requested = chosen === null ? ids : [chosen]
  const all = known.filter(({ broker }) => requested.includes(broker))
  const names = Object.keys(own.series) as (keyof BrokerSeries)[]
  const joined = names.map((name) => [
    name,
    aggregate(
      all.map(({ series }) => series[name]),
      PEAK_SERIES.has(name),
    ),
  ])
  const silent = requested.filter((id) => !all.some(({ broker }) => broker === id))
  return { ...base, series: Object.fromEntries(joined) as BrokerSeries, silent }
}

function spanOf({ query }: Call): string {
  const span = query.get('span') ?? '10m'
  if (Object.hasOwn(SPANS_MS, span)) return span
  throw new ApiError(400, 'INVALID_REQUEST', `\`span\` must be ${SPAN_DOC}`)
}

async function localCharts(
  { self: { id, history } }: AllBrokers,
  clusterId: string,
  spanMs: number,
): Promise<OwnCharts> {
  return { broker: id, clusterId, series: await history(spanMs) }
}

function aggregate(all: readonly TimeSeries[], isHighest: boolean): TimeSeries {
  return Array.from({ length: BUCKETS }, (_, index) => {
    const values = all.flatMap((series) => series[index] ?? [])
    return values.length === 0 ? null : isHighest ? maxOf(values) : sum(values)
  })
}
