import type { VNode } from 'preact'
import type { GroupPage } from '../../../src/api-types.ts'
import { count, duration, exact, rate, UNKNOWN } from '../../format.ts'
import { Plot, Times } from '../../parts/plot.tsx'

/** The answer in one number, and how it came to that. */
export function GroupLag({ data }: { readonly data: GroupPage }): VNode {
  const { group, behind, written, read, time } = data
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
          <dd>{caughtUp(data)}</dd>
        </div>
        <div>
          <dt>Oldest unread expires</dt>
          <dd>{data.expiresInMs === null ? 'never' : `in ${duration(data.expiresInMs)}`}</dd>
        </div>
      </dl>
      <figure>
        <figcaption>
          <b>Seconds behind</b>
        </figcaption>
        <Plot
          label={`${group.id} is ${duration(group.behindMs)} behind now`}
          lines={[{ kind: isLate ? 'behind' : 'written', values: behind }]}
          height={64}
          words={rate}
        />
        <figcaption>
          <b>Records per second</b>
          <span class="key written">written</span>
          <span class="key read">read by {group.id}</span>
        </figcaption>
        <Plot
          label={`${rate(last(written))} records per second are written, and ${rate(last(read))} are read`}
          lines={[
            { kind: 'written', values: written },
            { kind: 'read', values: read },
          ]}
          height={96}
          words={rate}
        />
        <Times now={time} />
      </figure>
    </div>
  )
}

function last(values: GroupPage['read']): number | null {
  return values.findLast((value) => value !== null) ?? null
}

function caughtUp({ group: { unread, members, behindMs, lateMs }, caughtUpInMs }: GroupPage): string {
  if (unread === null) return UNKNOWN
  if (unread === '0' || (members > 0 && behindMs !== null && behindMs < lateMs)) return 'now'
  if (members === 0) return 'when it has members'
  return caughtUpInMs === null ? 'never at this speed' : `in ${duration(caughtUpInMs)}`
}
