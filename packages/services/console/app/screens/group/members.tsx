/** The members of a group, with their client libraries and assignments. */
import type { VNode } from 'preact'
import type { ClientList, ClientRow, GroupPage, MemberRow } from '../../../src/api-types.ts'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UNKNOWN } from '../../format.ts'
import { UnresponsiveBrokers } from '../../parts/unresponsive-brokers.tsx'
import { useLive } from '../../state/live.ts'
import { formatRanges, libraryOf } from './member-labels.ts'

function formatAssignment({ assigned }: MemberRow): string {
  return assigned.map(({ topic, partitions }) => `${topic}: ${formatRanges(partitions)}`).join('; ')
}

function columnsOf(clients: readonly ClientRow[], isRebalancing: boolean): Column<MemberRow>[] {
  const library = (member: MemberRow): string => libraryOf(member, clients) || UNKNOWN
  const assigned = (member: MemberRow): VNode => {
    if (member.partitions > 0) return <span title={formatAssignment(member)}>{formatAssignment(member)}</span>
    return <span class="is idle">{isRebalancing ? 'Awaiting rebalance' : 'Idle'}</span>
  }
  return [
    {
      id: 'client',
      head: 'Client id',
      sortKey: ({ clientId }) => clientId,
      cell: ({ id, clientId, instanceId }) => (
        <span title={`${clientId}\nMember id: ${id}`}>
          <b>{clientId || UNKNOWN}</b> {instanceId !== null && <small>instance {instanceId}</small>}
        </span>
      ),
    },
    { id: 'host', head: 'Address', kind: 'data wide host', sortKey: ({ host }) => host, cell: ({ host }) => host },
    { id: 'library', head: 'Library', kind: 'wide library', sortKey: library, cell: library },
    {
      id: 'count',
      head: 'Partitions',
      kind: 'n wide',
      sortKey: ({ partitions }) => partitions,
      cell: ({ partitions }) => partitions,
    },
    { id: 'assigned', head: 'Assigned', kind: 'assigned', cell: assigned },
  ]
}

export function Members({ data: { members, group } }: { readonly data: GroupPage }): VNode {
  const { data, error } = useLive<ClientList>('/api/clients')
  if (members.length === 0) {
    const isUnknown = group.status === 'unknown'
    return (
      <section class="empty">
        <h2>{isUnknown ? 'Members unknown' : 'No members'}</h2>
        <p>
          {isUnknown
            ? 'The brokers returned incomplete information about this group.'
            : 'The group has no running consumers. Its committed offsets are retained.'}
        </p>
      </section>
    )
  }
  const isRebalancing = group.status === 'rebalancing'
  const isSelected = pageFilter()
  const shown = members
    .filter((member) => isSelected(member.clientId, member.instanceId ?? '', member.host, formatAssignment(member)))
    .sort((a, b) => (`${a.clientId} ${a.id}` < `${b.clientId} ${b.id}` ? -1 : 1))
  return (
    <>
      <div class="bar tools">
        <FilterInput placeholder="Filter by name, address or topic" />
      </div>
      <Table
        label="Members"
        kind="members"
        columns={columnsOf(data?.clients ?? [], isRebalancing)}
        rows={shown}
        keyOf={({ id }) => id}
      />
      {shown.length === 0 && <p class="more">No member matches the filter.</p>}
      {!isRebalancing && members.some(({ partitions }) => partitions === 0) && (
        <p class="more">
          Idle members have no assigned partitions, usually because the group has more members than partitions.
        </p>
      )}
      <p class="more wide">
        {error !== null && `Could not load client libraries: ${error}`}
        {data?.clients === null &&
          'Client libraries appear only in the built-in console of an Ottla broker, and require DESCRIBE on the cluster.'}
        <UnresponsiveBrokers brokers={data?.silent ?? []} />
      </p>
    </>
  )
}
