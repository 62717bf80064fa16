/** Metrics over time, without requiring Prometheus. */
import type { VNode } from 'preact'
import type { TimeSeries } from '../../../src/api-types.ts'
import type { Charts as ChartsData } from '../../../src/operation-types.ts'
import { TimeAxis } from '../../components/chart/axes.tsx'
import { evenPositions, useChartCursor } from '../../components/chart/cursor.ts'
import { Plot } from '../../components/chart/plot.tsx'
import { ChoiceLinks } from '../../components/choice.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { timeOfDay, UNKNOWN } from '../../format.ts'
import { UnresponsiveBrokers } from '../../parts/unresponsive-brokers.tsx'
import { useLive } from '../../state/live.ts'
import { overview } from '../../state/overview.ts'
import { queryParam } from '../../state/route.ts'
import { brokerPanels, clientPanels, type Panel } from './panels.ts'

const TIME_SPANS = [
  { id: '', label: '10 min' },
  { id: '1h', label: '1 hour' },
  { id: '6h', label: '6 hours' },
  { id: '24h', label: '24 hours' },
]
const TEN_MINUTES = 600_000

export function Charts(): VNode {
  const parameters = new URLSearchParams(
    ['span', 'broker'].flatMap((parameter) =>
      queryParam(parameter) === '' ? [] : [[parameter, queryParam(parameter)]],
    ),
  )
  const { data, error } = useLive<ChartsData>(`/api/charts?${parameters.toString()}`, 'often', { keepsPrevious: true })
  return (
    <>
      <div class="head">
        <h1>Charts</h1>
      </div>
      {data?.series === null ? <ClientCharts /> : <BrokerCharts data={data} error={error} />}
    </>
  )
}

function BrokerCharts({ data, error }: { readonly data: ChartsData | null; readonly error: string | null }): VNode {
  const brokers = (data?.brokers ?? []).map((id) => ({ id: String(id), label: `Broker ${id}` }))
  return (
    <>
      <p class="facts">
        <span>
          Each broker keeps 24 hours of history in memory. Prometheus can scrape all metrics at{' '}
          <a class="link" href="/metrics" target="_blank" rel="noopener">
            /metrics
          </a>
        </span>
        <UnresponsiveBrokers brokers={data?.silent ?? []} />
      </p>
      <div class="bar tools">
        <ChoiceLinks label="Time" name="span" options={TIME_SPANS} />
        <span class="end" />
        {(brokers.length > 1 || queryParam('broker') !== '') && (
          <ChoiceLinks label="Broker" name="broker" options={[{ id: '', label: 'All brokers' }, ...brokers]} />
        )}
      </div>
      {error !== null && <FailureNotice text={error} />}
      <Panels
        panels={brokerPanels}
        series={data?.series ?? null}
        now={data?.time ?? Date.now()}
        spanMs={data?.spanMs ?? TEN_MINUTES}
      />
    </>
  )
}

function ClientCharts(): VNode {
  const { data, error } = overview.value
  const user = data?.user ?? null
  return (
    <>
      <p class="facts">
        Metrics available to a Kafka client, for the last 10 minutes.{' '}
        {user === null
          ? 'The built-in console of an Ottla broker also shows broker metrics.'
          : `To view broker metrics, ${user} needs DESCRIBE on the cluster.`}
      </p>
      {error !== null && <FailureNotice text={error} />}
      <Panels panels={clientPanels} series={data?.load ?? null} now={data?.time ?? Date.now()} spanMs={TEN_MINUTES} />
    </>
  )
}

interface PanelsProps<T> {
  readonly panels: readonly Panel<T>[]
  /** null while they are loading. */
  readonly series: T | null
  readonly now: number
  readonly spanMs: number
}

/** The pointer or the arrow keys move a time cursor that all charts share. */
function Panels<T extends Record<keyof T, TimeSeries>>({ panels, ...rest }: PanelsProps<T>): VNode {
  const [firstSeries] = panels[0]!.lines[0]!
  const { index, handlers } = useChartCursor(evenPositions(rest.series?.[firstSeries].length ?? 0))
  return (
    <div
      class="charts"
      role="group"
      aria-label="Charts. Use the arrow keys to see earlier values"
      aria-busy={rest.series === null}
      tabIndex={0}
      {...handlers}
    >
      {panels.map((panel) => (
        <Chart key={panel.title} panel={panel} marked={index} {...rest} />
      ))}
    </div>
  )
}

interface ChartProps<T> extends Omit<PanelsProps<T>, 'panels'> {
  readonly panel: Panel<T>
  /** The index of the selected values. */
  readonly marked: number | null
}

function Chart<T extends Record<keyof T, TimeSeries>>({ panel, series, now, spanMs, marked }: ChartProps<T>): VNode {
  const { title, format, minScale, indicatesProblem = false } = panel
  const lines = panel.lines.map(([id, name], index) => {
    const values: TimeSeries = series?.[id] ?? [null, null]
    const isBad = indicatesProblem && values.some((value) => value !== null && value > 0)
    return { name, values, kind: index > 0 ? 'written' : isBad ? 'behind' : 'read' }
  })
  const valueOf = (values: TimeSeries): string => {
    // The newest bucket may still be empty.
    const value = marked === null ? (values.at(-1) ?? values.at(-2)) : values[marked]
    return value === null || value === undefined ? UNKNOWN : format(value)
  }
  return (
    <figure>
      <figcaption>
        <h2>{title}</h2>
        <span class="dim">
          {marked !== null &&
            `at ${timeOfDay(now - (1 - marked / (lines[0]!.values.length - 1)) * spanMs, spanMs === TEN_MINUTES)}`}
        </span>
        {lines.map(({ name, values, kind }) => (
          <span key={name} class={`key ${kind}`}>
            <b>{valueOf(values)}</b> {name}
          </span>
        ))}
      </figcaption>
      <Plot
        label={`${title}: ${lines.map(({ name, values }) => `${valueOf(values)} ${name}`).join(', ')}`}
        lines={lines.toReversed()}
        height={80}
        format={format}
        minScale={minScale}
        highlightedIndex={marked}
      />
      <TimeAxis now={now} spanMs={spanMs} />
    </figure>
  )
}
