import type { VNode } from 'preact'
import type { GroupPage } from '../../../src/api-types.ts'
import { Plot } from '../../components/chart/plot.tsx'
import { Duration } from '../../components/duration.tsx'
import { RecordLag } from '../../components/lag.tsx'
import { RecentCharts } from '../../components/recent-charts.tsx'
import { formatDuration, formatExactDuration, formatRate, UNKNOWN } from '../../format.ts'
import { describeCatchUp } from './caught-up.ts'

/** The current lag and its history. */
export function GroupLag({ data }: { readonly data: GroupPage }): VNode {
  const { group } = data
  const [number, ...unit] = formatDuration(group.lagMs).split(' ')
  const isLate = group.lagMs !== null && group.lagMs >= group.lateMs && group.members > 0
  const noExpiry = data.neverExpires ? 'never' : UNKNOWN
  return (
    <div class="answer">
      <dl>
        <div class={`hero ${isLate ? 'warn-text' : ''}`}>
          <dt>Time lag</dt>
          <dd title={formatExactDuration(group.lagMs)}>
            {number} <small>{unit.join(' ')}</small>
          </dd>
        </div>
        <div>
          <dt>Lag in records</dt>
          <dd>
            <RecordLag of={group} />
          </dd>
        </div>
        <div>
          <dt>Catches up</dt>
          <dd>{data.outOfRange === null ? describeCatchUp(group, data.caughtUpInMs) : UNKNOWN}</dd>
        </div>
        <div>
          <dt>Oldest unread expires</dt>
          <dd>
            {data.expiresInMs === null ? (
              noExpiry
            ) : (
              <>
                in <Duration ms={data.expiresInMs} />
              </>
            )}
          </dd>
        </div>
      </dl>
      <LagCharts data={data} isLate={isLate} />
    </div>
  )
}

function LagCharts({ data, isLate }: { readonly data: GroupPage; readonly isLate: boolean }): VNode {
  const { behind, written, read, time } = data
  return (
    <RecentCharts
      time={time}
      written={written}
      read={read}
      height={96}
      above={({ highlightedIndex, timeLabel, valueOf }) => (
        <figure>
          <figcaption>
            <b>Time lag in seconds</b>
            <span>
              <b>{valueOf(behind)}</b> {timeLabel}
            </span>
          </figcaption>
          <Plot
            label={`${valueOf(behind)} seconds behind ${timeLabel}`}
            lines={[{ kind: isLate ? 'behind' : 'written', values: behind }]}
            height={64}
            format={formatRate}
            highlightedIndex={highlightedIndex}
          />
        </figure>
      )}
    />
  )
}
