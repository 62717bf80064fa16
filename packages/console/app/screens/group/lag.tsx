import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { GroupPage, Recent } from '../../../src/api-types.ts'
import { count, duration, exact, rate, timeOfDay } from '../../format.ts'
import { Plot, Times } from '../../parts/plot.tsx'
import { caughtUp } from './caught-up.ts'

const SPAN_MS = 600_000

/** The answer in one number, and how it came to that. */
export function GroupLag({ data }: { readonly data: GroupPage }): VNode {
  const { group } = data
  const [number, ...unit] = duration(group.behindMs).split(' ')
  const isLate = group.behindMs !== null && group.behindMs >= group.lateMs && group.members > 0
  return (
    <div class="answer">
      <dl>
        <div class={`hero ${isLate ? 'warn-text' : ''}`}>
          <dt>Behind</dt>
          <dd>
            {number} <small>{unit.join(' ')}</small>
          </dd>
        </div>
        <div>
          <dt>Records to read</dt>
          <dd title={exact(group.unread)}>{count(group.unread)}</dd>
        </div>
        <div>
          <dt>Has read everything</dt>
          <dd>{caughtUp(group, data.caughtUpInMs)}</dd>
        </div>
        <div>
          <dt>Oldest unread expires</dt>
          <dd>{data.expiresInMs === null ? 'never' : `in ${duration(data.expiresInMs)}`}</dd>
        </div>
      </dl>
      <LagCharts data={data} isLate={isLate} />
    </div>
  )
}

/** The pointer or the arrow keys mark a time in both charts. The captions show its values. */
function LagCharts({ data, isLate }: { readonly data: GroupPage; readonly isLate: boolean }): VNode {
  const { behind, written, read, time } = data
  const mark = useSignal<number | null>(null)
  const marked = mark.value
  const last = behind.length - 1
  const moveTo = (index: number): void => {
    mark.value = Math.min(last, Math.max(0, Math.round(index)))
  }
  const point = ({ clientX, currentTarget }: PointerEvent): void => {
    const { left, width } = (currentTarget as HTMLElement).getBoundingClientRect()
    moveTo(((clientX - left) / width) * last)
  }
  const onKeyDown = ({ key }: KeyboardEvent): void => {
    if (key === 'Escape') mark.value = null
    else if (key === 'ArrowLeft') moveTo((mark.value ?? last) - 1)
    else if (key === 'ArrowRight') moveTo((mark.value ?? last) + 1)
  }
  // The newest part may have no value yet.
  const valueOf = (values: Recent): string =>
    rate((marked === null ? values.findLast((value) => value !== null) : values[marked]) ?? null)
  const when = marked === null ? 'now' : `at ${timeOfDay(time - (1 - marked / last) * SPAN_MS, true)}`
  return (
    <div
      class="lag-charts"
      role="group"
      aria-label="Charts. The arrow keys show earlier values"
      tabIndex={0}
      onKeyDown={onKeyDown}
      onPointerDown={point}
      onPointerMove={point}
      onPointerLeave={({ pointerType }) => {
        // A finger hides the chart, so its mark stays.
        if (pointerType !== 'touch') mark.value = null
      }}
      onBlur={() => (mark.value = null)}
    >
      <figure>
        <figcaption>
          <b>Seconds behind</b>
          <span>
            <b>{valueOf(behind)}</b> {when}
          </span>
        </figcaption>
        <Plot
          label={`${valueOf(behind)} seconds behind ${when}`}
          lines={[{ kind: isLate ? 'behind' : 'written', values: behind }]}
          height={64}
          words={rate}
          marked={marked}
        />
      </figure>
      <figure>
        <figcaption>
          <b>Records per second</b>
          <span class="key written">
            <b>{valueOf(written)}</b> written
          </span>
          <span class="key read">
            <b>{valueOf(read)}</b> read
          </span>
        </figcaption>
        <Plot
          label={`${valueOf(written)} records per second are written ${when}, and ${valueOf(read)} are read`}
          lines={[
            { kind: 'written', values: written },
            { kind: 'read', values: read },
          ]}
          height={96}
          words={rate}
          marked={marked}
        />
        <Times now={time} />
      </figure>
    </div>
  )
}
