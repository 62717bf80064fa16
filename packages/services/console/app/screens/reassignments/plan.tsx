/** Previews and starts a partition reassignment. */
import type { VNode } from 'preact'
import type { BrokerLoad, MovePlan, PlannedBroker, PlannedMove } from '../../../src/api-types.ts'
import { Size } from '../../components/amount.tsx'
import { CliEquivalent } from '../../components/cli-equivalent.tsx'
import { FailureNotice, WarningNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatBytes, formatCount, formatExact, formatExactBytes, plural } from '../../format.ts'
import { callApi } from '../../state/api.ts'
import { useSubmit } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { navigate, queryParam } from '../../state/route.ts'

const DEFAULT_THROTTLE_MB = '50'

function renderChange(old: string, next: string): VNode {
  if (old === next) return <span class="dim">{old}</span>
  return (
    <>
      <span class="soft">{old} →</span> <b>{next}</b>
    </>
  )
}

const changeCell =
  (valueOf: (load: BrokerLoad) => string) =>
  ({ before, after }: PlannedBroker): VNode =>
    renderChange(valueOf(before), valueOf(after))

const brokerColumns: readonly Column<PlannedBroker>[] = [
  { id: 'broker', head: 'Broker', cell: ({ id }) => <span class="name">{id}</span> },
  { id: 'leads', head: 'Leaders', kind: 'n', cell: changeCell(({ leads }) => formatCount(leads)) },
  { id: 'replicas', head: 'Replicas', kind: 'n', cell: changeCell(({ replicas }) => formatCount(replicas)) },
  {
    id: 'bytes',
    head: 'Size',
    kind: 'n',
    cell: ({ before, after }) => (
      <span title={`${formatExact(before.bytes)} → ${formatExactBytes(after.bytes)}`}>
        {renderChange(formatBytes(before.bytes), formatBytes(after.bytes))}
      </span>
    ),
  },
]

const moveColumns: readonly Column<PlannedMove>[] = [
  {
    id: 'topic',
    head: 'Topic',
    kind: 'subject',
    sortKey: ({ topic }) => topic,
    cell: ({ topic }) => <span class="name">{topic}</span>,
  },
  { id: 'partition', head: 'Partition', kind: 'n', cell: ({ partition }) => partition },
  {
    id: 'leader',
    head: 'Leader',
    kind: 'n',
    cell: ({ leader, target }) => renderChange(String(leader ?? 'none'), String(target[0])),
  },
  {
    id: 'brokers',
    head: 'Brokers',
    kind: 'n',
    cell: ({ replicas, target }) => renderChange(replicas.join(', '), target.join(', ')),
  },
]

export function PlanReassignment(): VNode {
  const drain = queryParam('drain')
  const query = drain === '' ? '' : `?drain=${encodeURIComponent(drain)}`
  const { data: plan, error: failure } = useLive<MovePlan>(`/api/moves/plan${query}`, 'never')
  const submission = useSubmit(async (fields) => {
    await callApi('/api/moves', {
      method: 'POST',
      body: {
        moves: plan!.moves,
        megabytesPerSecond: fields.get('limit') || '0',
        ...(drain !== '' && { drain }),
      },
    })
    navigate('/cluster')
  })
  const error = submission.error.value ?? failure
  return (
    <>
      <div class="head">
        <h1>{drain === '' ? 'Rebalance partitions' : `Drain broker ${drain}`}</h1>
      </div>
      <p class="facts">
        Partitions stay available during the reassignment, and keep their replication factor.
        {drain !== '' && ' If the balancer is in use, the broker is cordoned so that it stays empty.'}
      </p>
      {error !== null && (
        <section>
          <FailureNotice text={error}>
            <a class="button small end" href="/cluster">
              Back to the cluster
            </a>
          </FailureNotice>
        </section>
      )}
      {plan === null && error === null && (
        <section>
          <Table
            label="Brokers after the reassignment"
            kind="preview"
            columns={brokerColumns}
            rows={null}
            keyOf={String}
          />
        </section>
      )}
      {plan?.problems.map((problem) => (
        <section key={problem}>
          <WarningNotice text={problem} />
        </section>
      ))}
      {plan !== null && <Plan plan={plan} drain={drain} start={submission.submit} />}
    </>
  )
}

interface PlanProps {
  readonly plan: MovePlan
  readonly drain: string
  readonly start: (event: SubmitEvent) => void
}

function Plan({ plan, drain, start }: PlanProps): VNode | null {
  if (plan.moves.length === 0 && plan.problems.length > 0) return null
  if (plan.moves.length === 0) {
    return (
      <section class="empty">
        <h2>No reassignment needed</h2>
        <p>{drain === '' ? 'The cluster is already balanced.' : `Broker ${drain} has no partitions.`}</p>
        <p>
          <a class="button" href="/cluster">
            Back to the cluster
          </a>
        </p>
      </section>
    )
  }
  return (
    <>
      <section>
        <Table
          label="Brokers after the reassignment"
          kind="preview"
          columns={brokerColumns}
          rows={plan.brokers}
          keyOf={({ id }) => String(id)}
        />
      </section>
      <form class="bar tools" onSubmit={start}>
        <label>
          Throttle to{' '}
          <input
            class="field amount"
            name="limit"
            type="number"
            min={0}
            defaultValue={String(DEFAULT_THROTTLE_MB)}
            aria-label="MB per second"
          />{' '}
          MB/s per broker
        </label>
        <button class="button main">Start</button>
        <a class="button quiet" href="/cluster">
          Cancel
        </a>
      </form>
      <CliEquivalent args={`cluster ${drain === '' ? 'rebalance' : `drain ${drain}`}`} />
      <section>
        <div class="bar">
          <h2>{plural(plan.moves.length, 'partition')}</h2>
          <span class="soft">
            <Size of={plan.bytes} /> to copy
          </span>
        </div>
        <Table
          label="Partitions"
          kind="fitted"
          columns={moveColumns}
          rows={plan.moves}
          keyOf={({ topic, partition }) => `${topic} ${partition}`}
        />
      </section>
    </>
  )
}
