import type { VNode } from 'preact'
import type { TimeSeries } from '../../src/api-types.ts'

interface SparklineProps {
  readonly values: TimeSeries
  readonly width: number
  readonly height: number
}

/** A sparkline that highlights its newest bar. It is decorative: the page also gives the values as text. */
export function Sparkline({ values, width, height }: SparklineProps): VNode {
  const maxValue = Math.max(...values.map((value) => value ?? 0))
  const step = width / values.length
  const bar = (value: number | null, index: number): string => {
    if (value === null) return ''
    const top = maxValue === 0 ? 1 : Math.max(1, Math.round((value / maxValue) * height))
    return `M${index * step} ${height}v-${top}h${step - 1}V${height}z`
  }
  return (
    <svg class="spark" width={width} height={height} viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
      <path class="ground" d={`M0 ${height - 1}h${width - 1}v1H0z`} />
      <path d={values.slice(0, -1).map(bar).join('')} />
      <path class="now" d={bar(values.at(-1) ?? null, values.length - 1)} />
    </svg>
  )
}

/** Downsamples to `buckets` values by merging neighbours. */
export function downsample(values: TimeSeries, buckets: number): TimeSeries {
  const size = values.length / buckets
  return Array.from({ length: buckets }, (_, index) => {
    const samples = values.slice(index * size, (index + 1) * size).filter((value) => value !== null)
    return samples.length === 0 ? null : samples.reduce((total, value) => total + value, 0) / samples.length
  })
}
