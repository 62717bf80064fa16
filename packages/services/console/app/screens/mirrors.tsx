/** The mirrors that copy topics of other clusters into this one. */

import type { VNode } from 'preact'
import type { MirrorList, MirrorPartitionRow, MirrorRow } from '../../src/mirror-types.ts'
import { CopyableCommand } from '../components/command.tsx'
import { Duration, TimeAgo } from '../components/duration.tsx'
import { Loading } from '../components/loading.tsx'
import { FailureNotice } from '../components/notice.tsx'
import { type Column, Table } from '../components/table.tsx'
import { capitalize, formatCount, plural } from '../format.ts'
import { useLive } from '../state/live.ts'
import { overview } from '../state/overview.ts'

type State = MirrorRow['state'] | MirrorPartitionRow['state']

const STATE_CLASSES: Readonly<Partial<Record<State, string>>> = { mirroring: 'ok', waiting: 'warn', failed: 'bad' }

function Status({ state }: { readonly state: State }): VNode {
  return <span class={`is ${STATE_CLASSES[state] ?? 'idle'}`}>{capitalize(state)}</span>
}

const columns = (now: number): readonly Column<MirrorPartitionRow>[] => [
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
  { id: 'state', head: 'State', sortKey: ({ state }) => state, cell: ({ state }) => <Status state={state} /> },
  { id: 'lag', head: 'Lag', kind: 'n', sortKey: ({ lag }) => lag, cell: ({ lag }) => formatCount(lag) },
  {
    id: 'time',
    head: 'Time lag',
    kind: 'n wide',
    sortKey: ({ lagMs }) => lagMs,
    cell: ({ lagMs }) => <Duration ms={lagMs} />,
  },
  {
    id: 'contact',
    head: 'Last contact',
    kind: 'n soft wide',
    cell: (mirror) => <TimeAgo time={mirror.lastContactMs} now={now} />,
  },
]

export function Mirrors(): VNode {
  const { data, error } = useLive<MirrorList>('/api/mirrors')
  return (
    <>
      <div class="head">
        <h1>Mirrors</h1>
      </div>
      <p class="facts">Read-only copies of topics from other clusters, with offsets preserved.</p>
      {error !== null && <FailureNotice text={error} />}
      {data === null && <Loading error={error} />}
      {data?.mirrors === null && (
        <section class="empty">
          <h2>You are not authorized to view mirrors</h2>
          <p>Viewing mirrors requires DESCRIBE_CONFIGS on the cluster and READ on the topic _ottla_mirrors.</p>
        </section>
      )}
      {data?.mirrors?.length === 0 && <NoMirrors />}
      {data?.mirrors?.map((mirror) => (
        <Mirror key={mirror.name} mirror={mirror} now={data.time} />
      ))}
    </>
  )
}

function NoMirrors(): VNode {
  const { command = 'ottla', bootstrap = '' } = overview.value.data ?? {}
  return (
    <section class="empty">
      <h2>No mirrors yet</h2>
      <p>Use a mirror for disaster recovery or to migrate to Ottla. To create one on an Ottla cluster, run:</p>
      <CopyableCommand
        text={`${command} mirror create dr --from kafka-1:9092 --topics '.*' --groups '.*' -b ${bootstrap}`}
      />
    </section>
  )
}

function Mirror({ mirror, now }: { readonly mirror: MirrorRow; readonly now: number }): VNode {
  const { name, from, state, lag, lagMs, lastContactMs, partitions } = mirror
  const weight = (row: MirrorPartitionRow): number => ['waiting', 'failed'].indexOf(row.state)
  return (
    <section id={name} aria-label={`Mirror ${name}`}>
      <h2>{name}</h2>
      <p class="facts">
        <Status state={state} />
        <span>
          from <b>{from}</b>
        </span>
        <span>
          lag <b>{formatCount(lag)}</b> {lag === 1 ? 'record' : 'records'}
        </span>
        <span>
          time lag{' '}
          <b>
            <Duration ms={lagMs} />
          </b>
        </span>
        <span>
          last contact <b>{lastContactMs === null ? 'never' : <TimeAgo time={lastContactMs} now={now} />}</b>
        </span>
      </p>
      <Notes mirror={mirror} />
      {partitions.length === 0 ? (
        <p class="more">No mirrored topics yet. This mirror copies topics that match {mirror.topics}</p>
      ) : (
        <Table
          label={`Partitions of ${name}`}
          kind="fitted"
          columns={columns(now)}
          rows={partitions.toSorted((a, b) => weight(b) - weight(a))}
          keyOf={({ topic, partition }) => `${topic}-${partition}`}
        />
      )}
    </section>
  )
}

const MAX_NOTES = 20

/** Many partitions often have the same reason, so each reason appears once. */
function Notes({ mirror: { problems, warnings, waitingFor, partitions } }: { readonly mirror: MirrorRow }): VNode {
  const reasons = partitions.flatMap((partition) =>
    [partition.reason, partition.gap].flatMap((text) => (text === null ? [] : { partition, text })),
  )
  const ofPartitions = Array.from(
    Map.groupBy(reasons, ({ text }) => text),
    ([text, [first, ...more]]) => {
      const others = more.length === 0 ? '' : ` and ${plural(more.length, 'other partition')}`
      return `${first!.partition.topic}-${first!.partition.partition}${others}: ${text}`
    },
  )
  const notes = [
    ...problems,
    ...(waitingFor === null ? [] : [`Waiting for ${waitingFor}`]),
    ...ofPartitions,
    ...warnings,
  ]
  return (
    <div class="gap">
      {notes.slice(0, MAX_NOTES).map((text) => (
        <p key={text} class="warn-text">
          {text}
        </p>
      ))}
      {notes.length > MAX_NOTES && <p class="soft">And {formatCount(notes.length - MAX_NOTES)} more.</p>}
    </div>
  )
}
