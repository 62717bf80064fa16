/** All connectors, with their status and lag. */
import type { VNode } from 'preact'
import type { ConnectorList, ConnectorRow } from '../../../src/api-types.ts'
import { ActionLink } from '../../components/action.tsx'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { TimeLag } from '../../components/lag.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { ConnectorState } from '../../components/status.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatRate, plural } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { summarizeTopics } from '../overview.tsx'
import { ConnectFailure } from './failure.tsx'

const columns: readonly Column<ConnectorRow>[] = [
  {
    id: 'name',
    head: 'Name',
    kind: 'subject',
    sortKey: ({ name }) => name,
    cell: ({ name }) => (
      <a class="name" href={`/connectors/${encodeURIComponent(name)}`}>
        {name}
      </a>
    ),
  },
  { id: 'status', head: 'Status', sortKey: ({ status }) => status, cell: (row) => <ConnectorState of={row} /> },
  { id: 'kind', head: 'Plugin', kind: 'wide cut', sortKey: ({ kind }) => kind, cell: ({ kind }) => kind },
  {
    id: 'topics',
    head: 'Topics',
    kind: 'soft wide cut',
    cell: ({ type, topics }) => {
      if (topics.length === 0) return ''
      return `${type === 'sink' ? 'reads' : 'writes'} ${summarizeTopics(topics)}`
    },
  },
  {
    id: 'speed',
    head: 'Records/s',
    kind: 'n wide',
    sortKey: ({ perSecond }) => perSecond,
    // A source's rate is that of its topics, which other producers may share.
    cell: ({ type, perSecond }) => `${type === 'source' && perSecond ? '≤ ' : ''}${formatRate(perSecond)}`,
  },
  {
    id: 'behind',
    head: 'Time lag',
    kind: 'n',
    sortKey: ({ lagMs }) => lagMs,
    cell: ({ lagMs }) => <TimeLag ms={lagMs} />,
  },
]

export function Connectors(): VNode {
  const { data, error, errorCode } = useLive<ConnectorList>('/api/connectors')
  const { connectors, errors } = data ?? { connectors: null, errors: [] }
  const isSelected = pageFilter()
  const shown = connectors?.filter(({ name, kind, topics }) => isSelected(name, kind, ...topics)) ?? null
  const failed = connectors?.filter(({ status }) => status === 'failed') ?? []
  return (
    <>
      <div class="head">
        <h1>Connect</h1>
        <span class="end" />
        {connectors !== null && (
          <ActionLink kind="main" permission="administer" href="/create-connector">
            Create connector
          </ActionLink>
        )}
      </div>
      <p class="facts">
        <span>{connectors === null ? '' : plural(connectors.length, 'connector')}</span>
        {failed.length > 0 && <span class="bad-text">{failed.length} failed</span>}
      </p>
      {error !== null && <ConnectFailure text={error} code={errorCode} />}
      {errors.map((text) => (
        <FailureNotice key={text} text={text} />
      ))}
      <FailedConnectors all={connectors ?? []} />
      {connectors?.length === 0 && (
        <section class="empty">
          <h2>No connectors yet</h2>
          <p>Connectors move data between topics and databases, files or other systems.</p>
        </section>
      )}
      {connectors?.length !== 0 && (connectors !== null || error === null) && (
        <>
          <div class="bar tools">
            <FilterInput placeholder="Filter by name, plugin or topic" />
          </div>
          <Table label="Connectors" kind="fitted" columns={columns} rows={shown} keyOf={({ name }) => name} />
          {shown?.length === 0 && <p class="more">No connector matches the filter.</p>}
        </>
      )}
    </>
  )
}

const MAX_SHOWN_FAILURES = 5

function FailedConnectors({ all }: { readonly all: readonly ConnectorRow[] }): VNode | null {
  const connectors = ['failed', 'retrying'].flatMap((state) => all.filter(({ status }) => status === state))
  if (connectors.length === 0) return null
  return (
    <section aria-labelledby="failed">
      <h2 id="failed">Needs attention</h2>
      <ul class="todo">
        {connectors.slice(0, MAX_SHOWN_FAILURES).map(({ name, kind, status, reason }) => (
          <li key={name}>
            {status === 'failed' ? <span class="is bad">Failed</span> : <span class="is warn">Retrying</span>}
            <span>
              <span class="name">{name}</span>: {reason}
            </span>
            <span class="dim wide">{kind}</span>
            <a class="button small" href={`/connectors/${encodeURIComponent(name)}`}>
              Show
            </a>
          </li>
        ))}
      </ul>
    </section>
  )
}
