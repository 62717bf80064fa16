/** Who has produced and consumed the records of a topic, from the audit topic. */

import { useSignal } from '@preact/signals'
import type { VNode } from 'preact'
import type { TopicUsage as Usage, UsageRow } from '../../../src/operation-types.ts'
import { Size } from '../../components/amount.tsx'
import { TimeAgo } from '../../components/duration.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UNKNOWN } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { TopicFrame } from './head.tsx'

const PERIOD_DAYS = [1, 7, 30, 365]
const SHOWN_PARTITIONS = 3

function offsetsCell({ partitions }: UsageRow): VNode {
  const texts = partitions.map(({ partition, from, to }) => `${partition}: ${from}–${to - 1}`)
  const more = texts.length > SHOWN_PARTITIONS ? ', …' : ''
  return <span title={texts.join('\n')}>{texts.slice(0, SHOWN_PARTITIONS).join(', ') + more}</span>
}

const columns: readonly Column<UsageRow>[] = [
  {
    id: 'user',
    head: 'User',
    kind: 'subject',
    sortKey: (row) => row.principal,
    cell: (row) => row.principal.replace(/^User:/, ''),
  },
  { id: 'action', head: 'Action', sortKey: (row) => row.action, cell: (row) => row.action },
  {
    id: 'client',
    head: 'Client',
    kind: 'wide cut',
    sortKey: (row) => row.clientId,
    cell: (row) => row.clientId || UNKNOWN,
  },
  { id: 'hosts', head: 'Address', kind: 'data wider cut', cell: (row) => row.hosts.join(', ') },
  { id: 'offsets', head: 'Partition: offsets', kind: 'data wide cut', cell: offsetsCell },
  { id: 'bytes', head: 'Size', kind: 'n', sortKey: (row) => row.bytes, cell: (row) => <Size of={row.bytes} /> },
  {
    id: 'first',
    head: 'First seen',
    kind: 'n wider',
    sortKey: (row) => row.firstTime,
    cell: (row) => <TimeAgo time={row.firstTime} now={Date.now()} />,
  },
  {
    id: 'last',
    head: 'Last seen',
    kind: 'n',
    sortKey: (row) => row.lastTime,
    cell: (row) => <TimeAgo time={row.lastTime} now={Date.now()} />,
  },
]

export function TopicUsage({ name }: { readonly name: string }): VNode {
  return <TopicFrame name={name}>{() => <UsageTable topic={name} />}</TopicFrame>
}

function UsageTable({ topic }: { readonly topic: string }): VNode {
  const days = useSignal(7)
  const { data, error } = useLive<Usage>(`/api/topics/${encodeURIComponent(topic)}/usage?days=${days.value}`, 'never')
  if (data?.uses === null) {
    return (
      <section class="empty">
        <h2>The brokers do not record reads and writes</h2>
        <p>
          Set <code>ottla.audit.topic</code> on all brokers, or start <code>ottla dev --audit</code>.
        </p>
      </section>
    )
  }
  return (
    <section>
      <div class="bar">
        <h2>Producer and consumer activity</h2>
        <span class="soft">From the audit log, excluding the last minute.</span>
        <select
          class="end"
          aria-label="Time"
          value={days.value}
          onChange={({ currentTarget }) => (days.value = Number(currentTarget.value))}
        >
          {PERIOD_DAYS.map((day) => (
            <option key={day} value={day}>
              {day === 1 ? 'Last day' : `Last ${day} days`}
            </option>
          ))}
        </select>
      </div>
      {error !== null ? (
        <FailureNotice text={error} />
      ) : (
        <Table
          label="Usage"
          kind="fitted"
          columns={columns}
          rows={data?.uses ?? null}
          keyOf={(row) => `${row.action} ${row.principal} ${row.clientId}`}
        />
      )}
      <p class="more">
        {[...(data?.uses?.length === 0 ? ['No activity in this period.'] : []), ...(data?.warnings ?? [])].join(' ')}
      </p>
    </section>
  )
}
