import type { VNode } from 'preact'
import type { GroupList, GroupRow } from '../../src/api-types.ts'
import { encodeGroupSegment } from '../../src/http/group-path.ts'
import { FilterInput, pageFilter } from '../components/filter.tsx'
import { Axis, LagBar, RecordLag, TimeLag } from '../components/lag.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { SelectionBar, useSelection } from '../components/selection.tsx'
import { GroupState } from '../components/status.tsx'
import { type Column, Table } from '../components/table.tsx'
import { plural, UNKNOWN } from '../format.ts'
import { downsample, Sparkline } from '../parts/sparkline.tsx'
import { useLive } from '../state/live.ts'
import { overview } from '../state/overview.ts'
import { BulkGroupActions } from './group/bulk.tsx'
import { summarizeTopics } from './overview.tsx'

const AXIS_TICKS_MS = [300_000, 60_000, 10_000, 1000]
const TREND_LABELS = { grows: '↑ rising', shrinks: '↓ falling', steady: 'steady' } as const

export const groupColumns: readonly Column<GroupRow>[] = [
  {
    id: 'name',
    head: 'Name',
    kind: 'subject',
    sortKey: ({ id }) => id,
    cell: ({ id }) => (
      <a class="name" title={id} href={`/groups/${encodeGroupSegment(id)}`}>
        {id}
      </a>
    ),
  },
  {
    id: 'type',
    head: 'Type',
    kind: 'soft wider',
    sortKey: ({ type }) => type,
    cell: ({ type }) => type.toLowerCase() || UNKNOWN,
  },
  {
    id: 'status',
    head: 'Status',
    sortKey: ({ status }) => status,
    cell: ({ status }) => <GroupState status={status} />,
  },
  {
    id: 'members',
    head: 'Members',
    kind: 'n wider',
    sortKey: ({ members }) => members,
    cell: ({ members }) => members,
  },
  {
    id: 'reads',
    head: 'Topics',
    kind: 'soft widest cut',
    cell: ({ topics }) => <span title={topics.join(', ')}>{summarizeTopics(topics)}</span>,
  },
  {
    id: 'records',
    head: 'Lag',
    kind: 'n wide',
    sortKey: ({ unread }) => (unread === null ? null : Number(unread)),
    cell: (group) => <RecordLag of={group} />,
  },
  {
    id: 'behind',
    head: 'Time lag',
    kind: 'n',
    sortKey: ({ lagMs }) => lagMs,
    cell: ({ lagMs, lateMs }) => <TimeLag ms={lagMs} lateMs={lateMs} />,
  },
  {
    id: 'trend',
    head: 'Lag, 10 min',
    kind: 'soft wider trend',
    sortKey: ({ trend }) => trend,
    cell: ({ trend, recent }) => (
      <>
        <Sparkline values={downsample(recent, 15)} width={45} height={14} />{' '}
        {trend === null ? UNKNOWN : TREND_LABELS[trend]}
      </>
    ),
  },
  {
    id: 'distance',
    head: <Axis marks={AXIS_TICKS_MS} />,
    kind: 'dist widest',
    cell: ({ lagMs, lateMs }) => <LagBar ms={lagMs} lateMs={lateMs} />,
  },
]

export function Groups(): VNode {
  const { data, error } = useLive<GroupList>('/api/groups')
  const groups = data?.groups ?? null
  const hasAll = overview.value.data?.hasAllGroups !== false
  const isSelected = pageFilter()
  const shown = groups?.filter(({ id, type, topics }) => isSelected(id, type, ...topics)) ?? null
  const selection = useSelection(shown ?? [], ({ id }) => id)
  return (
    <>
      <div class="head">
        <h1>Consumers</h1>
      </div>
      <p class="facts">
        <span>{groups === null ? '' : plural(groups.length, hasAll ? 'group' : 'known group')}</span>
      </p>
      {error !== null && <FailureNotice text={error} />}
      {groups?.length === 0 && hasAll ? (
        <section class="empty">
          <h2>No consumer groups yet</h2>
          <p>A group appears here when its first consumer joins.</p>
        </section>
      ) : (
        <>
          <div class="bar tools">
            <FilterInput placeholder="Filter by group, type or topic" />
          </div>
          <Table
            label="Consumer groups"
            kind="groups fitted"
            columns={[selection.column, ...groupColumns]}
            rows={shown}
            keyOf={({ id }) => id}
          />
          {shown?.length === 0 && hasAll && <p class="more">No group matches the filter.</p>}
        </>
      )}
      <SelectionBar selection={selection} noun="group">
        <BulkGroupActions rows={selection.rows} />
      </SelectionBar>
    </>
  )
}
