/** Creates a connector: the user selects a plugin, then fills in a form that the worker defines and validates. */
import type { VNode } from 'preact'
import type { ConnectorKind, ConnectorKinds } from '../../../src/api-types.ts'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { useLive } from '../../state/live.ts'
import { queryParam, withQuery } from '../../state/route.ts'
import { ConnectFailure } from './failure.tsx'
import { ConnectorForm } from './form.tsx'
import { explanationOf } from './kinds.ts'

const columns: readonly Column<ConnectorKind>[] = [
  {
    id: 'name',
    head: 'Plugin',
    sortKey: ({ name }) => name,
    cell: (kind) => (
      <a class="name link" href={withQuery({ kind: kind.class, filter: '', sort: '' })}>
        {kind.name}
      </a>
    ),
  },
  {
    id: 'type',
    head: 'Type',
    sortKey: ({ type }) => type,
    cell: ({ type }) => (type === 'source' ? 'Source' : 'Sink'),
  },
  { id: 'says', head: 'Description', kind: 'soft wide', cell: ({ name }) => explanationOf(name) },
]

export function CreateConnector(): VNode {
  const kind = queryParam('kind')
  return kind === '' ? <PluginList /> : <ConnectorForm key={kind} kind={kind} />
}

function PluginList(): VNode {
  const { data, error, errorCode } = useLive<ConnectorKinds>('/api/connector-kinds')
  const isSelected = pageFilter()
  const shown = data?.kinds.filter((kind) => isSelected(kind.name, kind.type, explanationOf(kind.name))) ?? null
  return (
    <>
      <div class="head">
        <h1>Create a connector</h1>
      </div>
      <p class="facts">Choose a plugin. Sources import data into topics, and sinks export it to other systems.</p>
      {error !== null && <ConnectFailure text={error} code={errorCode} />}
      {data?.errors.map((text) => (
        <FailureNotice key={text} text={text} />
      ))}
      {(data !== null || error === null) && (
        <>
          <div class="bar tools">
            <FilterInput placeholder="Filter by system" />
          </div>
          <Table
            label="Connector plugins"
            kind="kinds"
            columns={columns}
            rows={shown}
            keyOf={(plugin) => plugin.class}
          />
          {shown?.length === 0 && <p class="more">No plugin matches the filter.</p>}
        </>
      )}
    </>
  )
}
