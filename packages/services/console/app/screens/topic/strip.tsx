/** One bar for each partition, so that a partition with too much load stands out. */
import type { VNode } from 'preact'
import type { PartitionRow, TopicLoad } from '../../../src/api-types.ts'
import { ChoiceLinks } from '../../components/choice.tsx'
import { formatBytes, formatCount, formatExact, formatExactBytes, timeOfDay } from '../../format.ts'
import { queryParam } from '../../state/route.ts'
import { recordCount } from './partitions.tsx'
import { skewOf } from './skew.ts'

/** With more partitions, the bars are narrow and have no text. */
const MAX_LABELS = 32
const MEASURES = [
  { id: '', label: 'New records' },
  { id: 'records', label: 'All records' },
  { id: 'size', label: 'Size' },
]

interface StripProps {
  readonly parts: readonly PartitionRow[]
  readonly load: TopicLoad
}

interface Measurement {
  readonly title: string
  readonly values: readonly (number | null)[]
  readonly format: (value: number | null) => string
}

function measure({ parts, load }: StripProps): Measurement {
  if (queryParam('load') === 'records') {
    return { title: 'All records.', values: parts.map(recordCount), format: formatCount }
  }
  if (queryParam('load') === 'size') {
    const values = parts.map((part) => (part.bytes === null ? null : Number(part.bytes)))
    return { title: 'Bytes on disk.', values, format: formatBytes }
  }
  const values = parts.map(({ partition }) => load.byPartition[partition] ?? null)
  return { title: `Records since ${timeOfDay(load.since)}.`, values, format: formatCount }
}

export function PartitionStrip(props: StripProps): VNode {
  const { title, values, format } = measure(props)
  const { text, hot } = skewOf(values)
  const maxValue = values.reduce((high: number, value) => Math.max(high, value ?? 0), 1)
  const isDense = values.length > MAX_LABELS
  return (
    <section aria-labelledby="load">
      <div class="bar">
        <h2 id="load">Partition load</h2>
        <span class="end" />
        <ChoiceLinks label="Load metric" name="load" options={MEASURES} />
      </div>
      <p class="strip-words soft">
        {title} <span class={hot === null ? '' : 'warn-text'}>{text}</span>
      </p>
      <ol class={isDense ? 'strip dense' : 'strip'} aria-labelledby="load">
        {values.map((value, index) => (
          <li
            key={index}
            class={index === hot ? 'hot' : ''}
            title={`Partition ${index}: ${(format === formatBytes ? formatExactBytes : formatExact)(value)}`}
          >
            <i class={value === null ? 'unknown' : ''} style={{ '--at': `${((value ?? 0) / maxValue) * 100}%` }} />
            <span class={isDense ? 'hidden' : ''}>
              <small>#{index}</small> {format(value)}
            </span>
          </li>
        ))}
      </ol>
    </section>
  )
}
