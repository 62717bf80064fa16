/** The rebalances that the console has observed. */

import type { VNode } from 'preact'
import type { Rebalance, RebalanceList } from '../../../src/api-types.ts'
import { encodeGroupSegment } from '../../../src/http/group-path.ts'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount, formatTimestamp, plural } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { describeChange, describeDuration } from './member-labels.ts'

/** Omits milliseconds, because polling is not that precise. */
function formatToSecond(time: number): string {
  return formatTimestamp(time).replace(/\.\d+$/, '')
}

const columns: readonly Column<Rebalance>[] = [
  { id: 'time', head: 'Seen at', kind: 'time', cell: ({ time }) => formatToSecond(time) },
  {
    id: 'change',
    head: 'Change',
    cell: (rebalance) => <span title={describeChange(rebalance)}>{describeChange(rebalance)}</span>,
  },
  { id: 'members', head: 'Members after', kind: 'n wide', cell: ({ members }) => formatCount(members) },
  { id: 'moved', head: 'Partitions moved', kind: 'n wide', cell: ({ moved }) => formatCount(moved) },
  {
    id: 'duration',
    head: 'Duration',
    kind: 'n',
    cell: (rebalance) => (rebalance.isOver ? describeDuration(rebalance) : <b>{describeDuration(rebalance)}</b>),
  },
]

export function Rebalances({ id }: { readonly id: string }): VNode {
  const { data, error } = useLive<RebalanceList>(`/api/groups/${encodeGroupSegment(id)}/rebalances`)
  if (error !== null) return <FailureNotice text={error} />
  if (data === null) return <Loading />
  const { since, rebalances, time } = data
  if (since === null) {
    return (
      <section class="empty">
        <h2>The coordinator has not described this group yet</h2>
        <p>Rebalances are tracked once it responds.</p>
      </section>
    )
  }
  const share = (ms: number): string => `${(ms / Math.max(1, time - since)) * 100}%`
  return (
    <section aria-labelledby="rebalances">
      <h2 id="rebalances">
        {rebalances.length === 0 ? 'No rebalances' : plural(rebalances.length, 'rebalance')} seen since{' '}
        {formatToSecond(since)}
      </h2>
      <p class="soft">
        Brokers keep no rebalance history, so the console polls the group every 2 to 30 seconds. It can miss short
        rebalances that change nothing, and merges those in quick succession.
      </p>
      <div class="timeline" aria-hidden="true">
        {rebalances.map((rebalance) => (
          <i
            key={rebalance.time}
            style={{ '--at': share(rebalance.time - since), '--for': share(rebalance.atLeastMs) }}
          />
        ))}
        <span>{formatToSecond(since)}</span>
        <b>now</b>
      </div>
      {rebalances.length > 0 && (
        <Table
          label="Rebalances"
          kind="rebalances"
          columns={columns}
          rows={rebalances}
          keyOf={(rebalance) => String(rebalance.time)}
        />
      )}
    </section>
  )
}
