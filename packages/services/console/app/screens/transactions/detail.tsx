import { shellQuote } from '@ottla/base/escape'
import type { VNode } from 'preact'
import { hrefOf } from '../../../src/http/group-path.ts'
import type { TransactionPage, TransactionPartition, TransactionRow } from '../../../src/transaction-types.ts'
import { Count } from '../../components/amount.tsx'
import { CliEquivalent } from '../../components/cli-equivalent.tsx'
import { Loading } from '../../components/loading.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Title } from '../../components/title.tsx'
import { UNKNOWN } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { queryParam } from '../../state/route.ts'
import { summarizeTopics } from '../overview.tsx'
import { TransactionAge } from './age.tsx'

/** Opens the topic at the transaction's first record. */
function recordsHref({ topic, partition, firstOffset }: TransactionPartition): string {
  const start = firstOffset === null ? '' : `&start=offset&at=${firstOffset}`
  return `${hrefOf('/topics/', topic)}?partition=${partition}${start}`
}

const columns: readonly Column<TransactionPartition>[] = [
  {
    id: 'topic',
    head: 'Topic',
    kind: 'subject wrapped',
    cell: (row) => (
      <a class="name" href={recordsHref(row)}>
        {row.topic}
      </a>
    ),
  },
  {
    id: 'groups',
    head: 'Consumer groups',
    kind: 'soft wide cut',
    cell: ({ topic, groups }) =>
      groups.length === 0 ? UNKNOWN : <a href={`${hrefOf('/topics/', topic)}/consumers`}>{summarizeTopics(groups)}</a>,
  },
  { id: 'partition', head: 'Partition', kind: 'n', cell: ({ partition }) => partition },
  { id: 'first', head: 'First offset', kind: 'n wide', cell: ({ firstOffset }) => firstOffset ?? UNKNOWN },
  {
    id: 'blocked',
    head: 'Blocked records',
    kind: 'n',
    sortKey: ({ blockedRecords }) => (blockedRecords === null ? null : Number(blockedRecords)),
    cell: ({ blockedRecords, problem }) =>
      problem === null ? <Count of={blockedRecords ?? 0} /> : <span class="warn-text">{problem}</span>,
  },
]

export function Transaction(): VNode {
  return <TransactionDetail key={queryParam('id')} id={queryParam('id')} />
}

function TransactionDetail({ id }: { readonly id: string }): VNode {
  const { data, error } = useLive<TransactionPage>(`/api/transaction?id=${encodeURIComponent(id)}`)
  return (
    <>
      <div class="head">
        <Title text={`Transaction ${id}`} />
      </div>
      <p class="facts">{data !== null && <Summary of={data.transaction} />}</p>
      {error !== null && <FailureNotice text={error} />}
      {data === null && <Loading error={error} />}
      {data !== null && (
        <>
          <BlockedPartitions page={data} />
          <section>
            <CliEquivalent args={`txn describe ${shellQuote(id)}`} />
          </section>
        </>
      )}
    </>
  )
}

function Summary({ of }: { readonly of: TransactionRow }): VNode {
  return (
    <>
      <span>
        state <b>{of.state}</b>
      </span>
      <span>
        producer id <b>{of.producerId}</b>
      </span>
      <span>
        epoch <b>{of.producerEpoch}</b>
      </span>
      {of.ageMs !== null && (
        <span>
          open for <TransactionAge of={of} />
        </span>
      )}
    </>
  )
}

function BlockedPartitions({ page: { transaction, partitions } }: { readonly page: TransactionPage }): VNode {
  if (transaction.ageMs === null) {
    return (
      <section class="empty">
        <h2>No transaction is open</h2>
        <p>This page updates when the producer begins its next transaction.</p>
      </section>
    )
  }
  return (
    <section>
      <h2>Blocked partitions</h2>
      <p class="soft gap">
        Until the transaction ends, <code>read_committed</code> consumers cannot read past its first offset, even to
        records from other producers. The coordinator aborts it after the timeout. Only topics that you are authorized
        to describe are listed.
      </p>
      <Table
        label="Blocked partitions"
        kind="fitted"
        columns={columns}
        rows={partitions}
        keyOf={({ topic, partition }) => `${topic}-${partition}`}
      />
    </section>
  )
}
