import type { VNode } from 'preact'
import type { TransactionList, TransactionRow } from '../../../src/transaction-types.ts'
import { CliEquivalent } from '../../components/cli-equivalent.tsx'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount, plural, UNKNOWN } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { summarizeTopics } from '../overview.tsx'
import { TransactionAge } from './age.tsx'

const columns: readonly Column<TransactionRow>[] = [
  {
    id: 'id',
    head: 'Transactional id',
    kind: 'subject wrapped',
    sortKey: ({ id }) => id,
    cell: ({ id }) => (
      <a class="name" href={`/transaction?id=${encodeURIComponent(id)}`} title={id}>
        {id}
      </a>
    ),
  },
  { id: 'state', head: 'State', sortKey: ({ state }) => state, cell: ({ state }) => state },
  { id: 'producer', head: 'Producer id', kind: 'data wide', cell: ({ producerId }) => producerId },
  { id: 'topics', head: 'Topics', kind: 'soft wide cut', cell: ({ topics }) => summarizeTopics(topics) || UNKNOWN },
  {
    id: 'partitions',
    head: 'Partitions',
    kind: 'n wide',
    sortKey: ({ partitionCount }) => partitionCount,
    cell: ({ partitionCount }) => formatCount(partitionCount),
  },
  {
    id: 'age',
    head: 'Age and timeout',
    kind: 'n',
    sortKey: ({ ageMs }) => ageMs,
    cell: (row) => <TransactionAge of={row} />,
  },
]

export function Transactions(): VNode {
  const { data, error } = useLive<TransactionList>('/api/transactions')
  const isSelected = pageFilter()
  const shown = data?.transactions.filter((row) => isSelected(row.id, row.state, row.producerId, ...row.topics)) ?? null
  return (
    <>
      <div class="head">
        <h1>Transactions</h1>
      </div>
      <p class="facts">
        {data !== null && <span>{plural(data.total, 'open transaction')}</span>}
        {data !== null && data.total > data.transactions.length && (
          <span>showing the oldest {formatCount(data.transactions.length)}</span>
        )}
      </p>
      {error !== null && <FailureNotice text={error} />}
      {data !== null && data.failures.length > 0 && (
        <div class="notice" role="status">
          <span class="is warn">Incomplete</span>
          <p>
            Transactions may be missing from{' '}
            {data.failures.map(({ broker, reason }) => `broker ${broker} (${reason})`).join(', ')}.
          </p>
        </div>
      )}
      {/* Short transactions empty the list between polls, which must not take the focus from the filter. */}
      <div class="bar tools">
        <FilterInput placeholder="Filter by id, state, producer or topic" />
      </div>
      {(data !== null || error === null) && (
        <Table label="Open transactions" kind="fitted" columns={columns} rows={shown} keyOf={({ id }) => id} />
      )}
      {shown?.length === 0 && (
        <p class="more">{data?.total === 0 ? 'No open transactions found.' : 'No transaction matches the filter.'}</p>
      )}
      {data !== null && (
        <section>
          <p class="soft gap">
            The list includes only transactional ids that you are authorized to describe. Hanging transactions, which no
            coordinator tracks, appear on the overview and in <code>ottla txn find-hanging</code>.
          </p>
          <CliEquivalent args="txn ls" />
        </section>
      )}
    </>
  )
}
