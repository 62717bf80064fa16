import type { VNode } from 'preact'
import type { Load, Overview, TimeSeries } from '../../src/api-types.ts'
import { formatBytes, formatCount, formatExact, formatExactBytes, formatRate, UNKNOWN } from '../format.ts'
import { Sparkline } from '../parts/sparkline.tsx'

interface Tile {
  readonly label: string
  readonly values: (load: Load) => TimeSeries
  /** The number and its unit. */
  readonly format: (value: number) => string
  /** The tooltip with the exact value, if `format` rounds it. */
  readonly title?: (value: number) => string
  readonly isLag?: true
}

const tiles: readonly Tile[] = [
  { label: 'Written', values: ({ written }) => written, format: (value) => `${formatRate(value)} records/s` },
  { label: 'Read by groups', values: ({ read }) => read, format: (value) => `${formatRate(value)} records/s` },
  {
    label: 'Consumer lag',
    values: ({ unread }) => unread,
    format: (value) => `${formatCount(value)} records`,
    title: formatExact,
    isLag: true,
  },
  { label: 'Size of all replicas', values: ({ stored }) => stored, format: formatBytes, title: formatExactBytes },
  { label: 'Fullest disk', values: ({ disk }) => disk, format: (value) => `${Math.round(value * 100)} %` },
  { label: 'Request latency', values: ({ latencyMs }) => latencyMs, format: (value) => `${value.toFixed(1)} ms` },
]

export function LoadTiles({ data: { load, hasUnknownLag } }: { readonly data: Overview }): VNode {
  return (
    <section aria-labelledby="load">
      <h2 id="load">Last 10 minutes</h2>
      <dl class="tiles">
        {tiles.map(({ label, values, format, title, isLag }) => {
          const recent = values(load)
          const last = recent.at(-1) ?? null
          const text = last === null ? UNKNOWN : format(last)
          const [number, ...unit] = text.split(' ')
          return (
            <div key={label}>
              <dt>{label}</dt>
              <dd title={last === null ? undefined : title?.(last)}>
                {isLag && hasUnknownLag && last !== null && '≥ '}
                <b>{number}</b> {unit.join(' ')}
                <Sparkline values={recent} width={150} height={48} />
              </dd>
            </div>
          )
        })}
      </dl>
    </section>
  )
}
