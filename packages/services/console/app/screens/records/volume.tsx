import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import { useEffect } from 'preact/hooks'
import type { RecordRow, Volume } from '../../../src/record-types.ts'
import { TimeAxis, YAxis } from '../../components/chart/axes.tsx'
import { useChartCursor } from '../../components/chart/cursor.ts'
import { valueScale } from '../../components/chart/scale.ts'
import { formatCount, formatDuration, formatTimestamp, plural, timeOfDay } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { queryParam } from '../../state/route.ts'

interface VolumeProps {
  readonly path: string
  readonly records: readonly RecordRow[]
  readonly reached: number | null
  /** The selected record, as `partition:offset`. */
  readonly selectedPosition: string
  /** Called with the start time of a bar, on a click or Enter. */
  readonly onSeek?: (time: number) => void
}

const HEIGHT = 56
const BAR_WIDTH = 20
const MAX_MARKS = 5

/** A histogram of records over time, with markers for the matches. */
export function VolumeChart({ path, ...histogram }: VolumeProps): VNode {
  const { reached } = histogram
  // The time range grows when the search passes the first bar.
  const since = useSignal<number | null>(null)
  const { data } = useLive<Volume>(`${path}/volume${since.value === null ? '' : `?since=${since.value}`}`, 'often', {
    keepsPrevious: true,
  })
  useEffect(() => {
    if (data !== null && reached !== null && reached < data.from && queryParam('filter') !== '') since.value = reached
  }, [data, reached])
  if (data === null) return <figure class="volume" />
  return <Histogram data={data} {...histogram} />
}

function Histogram({
  data,
  records,
  reached,
  selectedPosition,
  onSeek,
}: Omit<VolumeProps, 'path'> & { readonly data: Volume }): VNode {
  const { from, barMs, bars } = data
  const end = from + bars.length * barMs
  const maxCount = Math.max(...bars)
  const { ticks, positionOf } = valueScale(bars, { intervals: 2, format: formatCount })
  const { index, handlers } = useChartCursor(bars.map((_, index) => (index + 0.5) / bars.length))
  const barAt = (time: number): number => Math.floor((time - from) / barMs)
  const bar = (value: number, index: number): string =>
    value === 0
      ? ''
      : `M${index * BAR_WIDTH + 2} ${HEIGHT}v-${Math.max(1, positionOf(value) * HEIGHT).toFixed(1)}h${BAR_WIDTH - 4}V${HEIGHT}z`
  const isFiltered = queryParam('filter') !== ''
  // Only a backward search from the newest record shows an unsearched region.
  const isSearching = isFiltered && reached !== null && queryParam('start') === ''
  const seenFrom = isSearching ? barAt(reached) : 0
  const record =
    selectedPosition === ''
      ? undefined
      : records.find((record) => `${record.partition}:${record.offset}` === selectedPosition)
  const time = record?.time ?? null
  const selectedBar = index ?? (time === null ? -1 : barAt(time))
  const draw = (fits: (index: number) => boolean): string =>
    bars.map((value, index) => (fits(index) ? bar(value, index) : '')).join('')
  const seek = (): void => {
    if (index !== null) onSeek?.(from + index * barMs)
  }
  const onKeyDown = (event: KeyboardEvent): void => (event.key === 'Enter' ? seek() : handlers.onKeyDown(event))
  return (
    <div
      role="group"
      aria-label="Histogram. Use the arrow keys to read its values"
      tabIndex={0}
      {...handlers}
      onKeyDown={onKeyDown}
      onClick={seek}
      title={onSeek && 'Click a bar, or press Enter, to start reading there'}
    >
      <figure class="volume">
        <figcaption class="unit" aria-live={index === null ? 'off' : 'polite'}>
          {captionOf(data, index)}
        </figcaption>
        <YAxis ticks={ticks} />
        <svg
          viewBox={`0 0 ${bars.length * BAR_WIDTH} 84`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`Records per ${formatDuration(barMs)} since ${formatTimestamp(from)}. The peak is ${maxCount}.`}
        >
          <path class="unseen" d={draw((index) => index < seenFrom)} />
          <path class="seen" d={draw((index) => index >= seenFrom && index !== selectedBar)} />
          <path class="here" d={draw((index) => index === selectedBar)} />
          {isFiltered && <path class="hits" d={marks(records, barAt, bars.length)} />}
        </svg>
        {isSearching && reached > from && (
          <ScanPosition time={reached} percent={((reached - from) / (end - from)) * 100} />
        )}
        <TimeAxis now={end} spanMs={end - from} />
      </figure>
    </div>
  )
}

function captionOf({ from, barMs, bars }: Volume, index: number | null): string {
  if (index !== null) {
    return `≈ ${plural(Math.round(bars[index]!), 'record')} from ${formatTimestamp(from + index * barMs)}`
  }
  return bars.some((value) => value > 0)
    ? `≈ records per ${formatDuration(barMs)}`
    : `No records since ${formatTimestamp(from)}`
}

/** The text is on the side of the line that has more room. */
function ScanPosition({ time, percent }: { readonly time: number; readonly percent: number }): VNode {
  const isBefore = percent > 50
  const position = isBefore ? { right: `${Math.max(0, 100 - percent)}%` } : { left: `${percent}%` }
  return (
    <span class={isBefore ? 'reached before' : 'reached'} style={position}>
      searched back to {timeOfDay(time, true)}
    </span>
  )
}

function marks(records: readonly RecordRow[], barAt: (time: number) => number, bars: number): string {
  const found = Array.from({ length: bars }, () => 0)
  for (const { time } of records) {
    const at = time === null ? -1 : barAt(time)
    if (at >= 0 && at < bars) found[at]!++
  }
  return found
    .flatMap((amount, index) =>
      Array.from(
        { length: Math.min(amount, MAX_MARKS) },
        (_, n) => `M${index * BAR_WIDTH + 2} ${60 + 4 * n}h${BAR_WIDTH - 4}v3h-${BAR_WIDTH - 4}z`,
      ),
    )
    .join('')
}
