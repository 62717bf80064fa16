import type { VNode } from 'preact'
import type { PartitionRow } from '../../../src/api-types.ts'
import { Count, Size } from '../../components/amount.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { UNKNOWN } from '../../format.ts'
import { TopicFrame } from './head.tsx'

export function recordCount({ start, end }: PartitionRow): number | null {
  return start === null || end === null ? null : Number(BigInt(end) - BigInt(start))
}

const columns: readonly Column<PartitionRow>[] = [
  {
    id: 'partition',
    head: 'Partition',
    sortKey: ({ partition }) => partition,
    cell: ({ partition }) => partition,
  },
  {
    id: 'leader',
    head: 'Leader',
    sortKey: ({ leader }) => leader,
    cell: ({ leader }) => leader ?? <span class="is bad">none</span>,
  },
  { id: 'replicas', head: 'Replicas', cell: (part) => <Replicas part={part} /> },
  { id: 'start', head: 'Start offset', kind: 'n data wide', cell: ({ start }) => start ?? UNKNOWN },
  { id: 'end', head: 'End offset', kind: 'n data wide', cell: ({ end }) => end ?? UNKNOWN },
  {
    id: 'records',
    head: 'Records ≈',
    kind: 'n',
    sortKey: recordCount,
    cell: (part) => <Count of={recordCount(part)} />,
  },
  {
    id: 'size',
    head: 'Size',
    kind: 'n wide',
    sortKey: ({ bytes: size }) => (size === null ? null : Number(size)),
    cell: ({ bytes: size }) => <Size of={size} />,
  },
]

const tieredColumns: readonly Column<PartitionRow>[] = [
  ...columns.map((column) => (column.id === 'size' ? { ...column, head: 'Local' } : column)),
  {
    id: 'remote',
    head: 'Remote',
    kind: 'n wide',
    sortKey: ({ remoteBytes }) => Number(remoteBytes),
    cell: ({ remoteBytes }) => <Size of={remoteBytes} />,
  },
  {
    id: 'upload',
    head: 'Upload lag',
    kind: 'n wide',
    sortKey: ({ uploadLag }) => Number(uploadLag),
    cell: ({ uploadLag }) => <Count of={uploadLag} />,
  },
]

function Replicas({ part: { replicas, outOfSync } }: { readonly part: PartitionRow }): VNode {
  const missing = outOfSync.map(({ brokerId, condition }) =>
    condition === null ? brokerId : `${brokerId} (${condition})`,
  )
  const present = replicas.filter((id) => outOfSync.every(({ brokerId }) => brokerId !== id))
  return (
    <>
      {present.join(', ')} {missing.length > 0 && <span class="is warn">out of sync: {missing.join(', ')}</span>}
    </>
  )
}

export function TopicPartitions({ name }: { readonly name: string }): VNode {
  return (
    <TopicFrame name={name}>
      {({ data, error }) =>
        (data !== null || error === null) && (
          <Table
            label="Partitions"
            kind="partitions"
            columns={data?.parts.some(({ remoteBytes }) => remoteBytes !== null) === true ? tieredColumns : columns}
            rows={data?.parts ?? null}
            keyOf={({ partition }) => String(partition)}
          />
        )
      }
    </TopicFrame>
  )
}
