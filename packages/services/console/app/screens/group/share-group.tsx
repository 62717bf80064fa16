/** The members of a share group share each partition, so this page shows deliveries instead of assignments. */
import type { VNode } from 'preact'
import type { Deliveries, GroupPage, GroupPartition } from '../../../src/api-types.ts'
import { Count } from '../../components/amount.tsx'
import { TimeLag } from '../../components/lag.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount, plural, UNKNOWN } from '../../format.ts'

const partitionColumns: readonly Column<GroupPartition>[] = [
  {
    id: 'topic',
    head: 'Topic',
    kind: 'subject',
    sortKey: ({ topic }) => topic,
    cell: ({ topic }) => (
      <a class="name" href={`/topics/${encodeURIComponent(topic)}`}>
        {topic}
      </a>
    ),
  },
  { id: 'partition', head: 'Partition', kind: 'n', cell: ({ partition }) => partition },
  { id: 'start', head: 'Start offset', kind: 'n data wider', cell: ({ committed }) => committed ?? UNKNOWN },
  { id: 'end', head: 'End offset', kind: 'n data wider', cell: ({ end }) => end ?? UNKNOWN },
  {
    id: 'work',
    head: 'In flight',
    kind: 'n',
    sortKey: ({ inFlight }) => inFlight,
    cell: ({ inFlight }) => formatCount(inFlight),
  },
  {
    id: 'open',
    head: 'Lag',
    kind: 'n',
    sortKey: ({ unread }) => Number(unread),
    cell: ({ unread }) => <Count of={unread} />,
  },
  {
    id: 'behind',
    head: 'Time lag',
    kind: 'n',
    sortKey: ({ lagMs }) => lagMs,
    cell: ({ lagMs }) => <TimeLag ms={lagMs} />,
  },
]

const deliveryColumns: readonly Column<Deliveries>[] = [
  {
    id: 'count',
    head: 'Delivered',
    cell: ({ deliveryCount }) => (deliveryCount === 1 ? 'once' : `${deliveryCount} times`),
  },
  { id: 'acquired', head: 'In flight', kind: 'n', cell: ({ acquired }) => formatCount(acquired) },
  { id: 'waiting', head: 'Awaiting retry', kind: 'n', cell: ({ waiting }) => formatCount(waiting) },
]

function DeliveryCounts({ deliveries }: Pick<GroupPage, 'deliveries'>): VNode {
  if (deliveries === null) {
    return (
      <p class="soft">
        In-flight records and delivery counts appear only in the built-in console of an Ottla broker. They require
        DESCRIBE on the cluster and a response from every broker.
      </p>
    )
  }
  return (
    <>
      <p class="soft">
        {deliveries.length === 0
          ? 'No records are in flight or awaiting a retry.'
          : 'Delivery counts of unacknowledged records.'}{' '}
        Brokers do not keep counts for accepted or rejected records.
      </p>
      {deliveries.length > 0 && (
        <Table
          label="Deliveries"
          kind="nodes"
          columns={deliveryColumns}
          rows={deliveries}
          keyOf={({ deliveryCount }) => String(deliveryCount)}
        />
      )}
    </>
  )
}

export function ShareGroupProgress({ data }: { readonly data: GroupPage }): VNode {
  const { parts, deadLetters } = data
  return (
    <>
      <section aria-labelledby="work">
        <div class="bar">
          <h2 id="work">Progress</h2>
          <span class="soft">{summary(parts)}</span>
        </div>
        {parts.length === 0 ? (
          <p class="soft">The group has not read anything yet.</p>
        ) : (
          <Table
            label="Progress"
            kind="fitted"
            columns={partitionColumns}
            rows={parts}
            keyOf={({ topic, partition }) => `${topic} ${partition}`}
          />
        )}
      </section>
      <section aria-labelledby="failed">
        <h2 id="failed">Failed records</h2>
        {deadLetters === null ? (
          <p class="soft">
            A record that reaches the delivery limit is skipped. Set <code>errors.deadletterqueue.topic.name</code> for
            the group to keep such records in a topic.
          </p>
        ) : (
          <p>
            They are kept in{' '}
            <a class="link" href={`/topics/${encodeURIComponent(deadLetters)}/failures`}>
              {deadLetters}
            </a>
          </p>
        )}
      </section>
      <section aria-labelledby="deliveries">
        <h2 id="deliveries">Deliveries</h2>
        <DeliveryCounts deliveries={data.deliveries} />
      </section>
    </>
  )
}

function summary(parts: readonly GroupPartition[]): string {
  if (parts.some(({ unread }) => unread === null)) return 'The lag of some partitions is unknown'
  const open = parts.reduce((sum, { unread }) => sum + Number(unread), 0)
  if (parts.some(({ inFlight }) => inFlight === null)) return `${plural(open, 'record')} unacknowledged`
  const taken = parts.reduce((sum, { inFlight }) => sum + inFlight!, 0)
  return `${plural(open, 'record')} unacknowledged, ${formatCount(taken)} of them in flight`
}
