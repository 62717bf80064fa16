/** The partition reassignments in progress. */
import type { VNode } from 'preact'
import type { MoveJob, MoveList, MovingPartition } from '../../../src/api-types.ts'
import { Action } from '../../components/action.tsx'
import { FailureNotice, WarningNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatBytes, formatExact, formatExactBytes, plural, UNKNOWN } from '../../format.ts'
import { callApi } from '../../state/api.ts'
import { useLive } from '../../state/live.ts'
import { Balancer } from './balancer.tsx'

const columns: readonly Column<MovingPartition>[] = [
  {
    id: 'topic',
    head: 'Topic',
    kind: 'subject',
    sortKey: ({ topic }) => topic,
    cell: ({ topic }) => <span class="name">{topic}</span>,
  },
  { id: 'partition', head: 'Partition', kind: 'n', cell: ({ partition }) => partition },
  { id: 'from', head: 'From brokers', kind: 'wide', cell: ({ from }) => from.join(', ') },
  { id: 'to', head: 'To brokers', cell: ({ to }) => to.join(', ') },
  { id: 'share', head: 'Replicated', kind: 'n', sortKey: ({ share }) => share, cell: ({ share }) => percent(share) },
]

function percent(share: number | null): string {
  return share === null ? UNKNOWN : `${Math.floor(Math.min(1, share) * 100)} %`
}

export function Reassignments(): VNode | null {
  const { data, error } = useLive<MoveList>('/api/moves')
  if (error !== null) return <FailureNotice text={error} />
  if (data === null) return null
  return (
    <>
      {data.balancer !== null && <Balancer balancer={data.balancer} />}
      {(data.moves.length > 0 || data.job !== null) && <Progress data={data} />}
    </>
  )
}

function Progress({ data }: { readonly data: MoveList }): VNode {
  const isMoving = data.moves.length > 0 || data.job?.state === 'runs'
  return (
    <section aria-labelledby="moves">
      <div class="bar">
        <h2 id="moves">Reassignments</h2>
        <span
          class="soft"
          title={
            data.job === null ? undefined : `${formatExact(data.job.copied)} of ${formatExactBytes(data.job.bytes)}`
          }
        >
          {data.job === null ? `${plural(data.moves.length, 'partition')} in progress` : describeJob(data.job)}
        </span>
        {isMoving && (
          <span class="end">
            <Action
              label="Stop"
              permission="administer"
              kind="small"
              title="Stop all reassignments?"
              run={stopReassignments}
            >
              <p>
                Completed reassignments are kept. The remaining partitions stay on their original brokers, and no data
                is lost.
              </p>
              {data.balancer !== null && <p>The balancer will plan new moves unless it is paused.</p>}
            </Action>
          </span>
        )}
      </div>
      {data.job?.error != null && <FailureNotice text={data.job.error} />}
      {data.job?.isStalled === true && (
        <WarningNotice text="The new replicas are not catching up. Check that their brokers are running, and that the throttle exceeds the write rate." />
      )}
      {data.moves.length > 0 && (
        <Table
          label="Reassignments"
          kind="fitted"
          columns={columns}
          rows={data.moves}
          keyOf={({ topic, partition }) => `${topic} ${partition}`}
        />
      )}
    </section>
  )
}

function describeJob({ state, partitions, bytes: all, copied }: MoveJob): string {
  const moved = plural(partitions, 'partition')
  switch (state) {
    case 'runs':
      return all === '0'
        ? `${moved} in progress`
        : `${moved} in progress: ${formatBytes(copied)} of ${formatBytes(all)} copied`
    case 'done':
      return `Done: ${moved} moved`
    case 'stopped':
      return `Stopped after ${formatBytes(copied)} of ${formatBytes(all)}`
    case 'failed':
      return `Failed after ${formatBytes(copied)} of ${formatBytes(all)}`
  }
}

async function stopReassignments(): Promise<void> {
  await callApi('/api/moves', { method: 'DELETE', body: {} })
}
