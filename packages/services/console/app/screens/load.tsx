import type { VNode } from 'preact'
import type { Load, Recent } from '../../src/api-types.ts'
import { bytes, count, exact, exactBytes, rate, UNKNOWN } from '../format.ts'
import { Spark } from '../parts/spark.tsx'

interface Tile {
  readonly label: string
  readonly values: (load: Load) => Recent
  /** The number and its unit. */
  readonly words: (value: number) => string
  /** The text on hover, if `words` may round the number. */
  readonly title?: (value: number) => string
}

const tiles: readonly Tile[] = [
  { label: 'Written', values: ({ written }) => written, words: (value) => `${rate(value)} records/s` },
  { label: 'Read by groups', values: ({ read }) => read, words: (value) => `${rate(value)} records/s` },
  { label: 'Consumer lag', values: ({ unread }) => unread, words: (value) => `${count(value)} records`, title: exact },
  { label: 'Stored, all replicas', values: ({ stored }) => stored, words: bytes, title: exactBytes },
  { label: 'Fullest disk', values: ({ disk }) => disk, words: (value) => `${Math.round(value * 100)} %` },
  { label: 'Request latency', values: ({ latencyMs }) => latencyMs, words: (value) => `${value.toFixed(1)} ms` },
]

export function LoadTiles({ load }: { readonly load: Load }): VNode {
  return (
    <section aria-labelledby="load">
      <h2 id="load">Last 10 minutes</h2>
      <dl class="tiles">
        {tiles.map(({ label, values, words, title }) => {
          const recent = values(load)
          const last = recent.at(-1) ?? null
          const text = last === null ? UNKNOWN : words(last)
          const [number, ...unit] = text.split(' ')
          return (
            <div key={label}>
              <dt>{label}</dt>
              <dd title={last === null ? undefined : title?.(last)}>
                <b>{number}</b> {unit.join(' ')}
                <Spark values={recent} width={150} height={48} />
              </dd>
            </div>
          )
        })}
      </dl>
    </section>
  )
}
