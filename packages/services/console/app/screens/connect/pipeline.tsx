/** The queries, applications and sinks behind a source connector. */

import type { VNode } from 'preact'
import type { Pipeline, PipelinePartRow } from '../../../src/api-types.ts'
import { Duration } from '../../components/duration.tsx'
import { Loading } from '../../components/loading.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { capitalize } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { ConnectFailure } from './failure.tsx'

const columns: readonly Column<PipelinePartRow>[] = [
  { id: 'part', head: 'Part', kind: 'data subject', cell: ({ name }) => <span class="name">{name}</span> },
  { id: 'type', head: 'Type', cell: ({ type }) => capitalize(type) },
  {
    id: 'state',
    head: 'State',
    cell: ({ problem }) => (
      <span class={`is ${problem === null ? 'ok' : 'bad'}`}>{problem ? 'Held up' : 'Running'}</span>
    ),
  },
  {
    id: 'delay',
    head: 'Delay',
    cell: ({ type, delayMs }) => type !== 'source' && (delayMs === null ? 'Unknown' : <Duration ms={delayMs} />),
  },
]

export function PipelineParts({ source }: { readonly source: string }): VNode {
  const { data, error, errorCode } = useLive<Pipeline>(`/api/connectors/${encodeURIComponent(source)}/pipeline`)
  // The last response would show a stopped part as running.
  if (error !== null) {
    return (
      <section>
        <ConnectFailure text={error} code={errorCode} />
      </section>
    )
  }
  if (data === null) return <Loading />
  const heldUp = data.parts.filter(({ problem }) => problem !== null)
  return (
    <>
      <section aria-labelledby="parts">
        <div class="bar">
          <h2 id="parts">Parts</h2>
          <span class="soft wide">Delays count from the capture of a record to a part's committed offsets</span>
        </div>
        <Table label="Parts" kind="rules fitted" columns={columns} rows={data.parts} keyOf={({ name }) => name} />
      </section>
      {heldUp.length > 0 && (
        <section aria-labelledby="problems">
          <h2 id="problems">Problems</h2>
          {heldUp.map(({ name, problem }) => (
            <p key={name}>
              <b>{name}</b>: {problem}
            </p>
          ))}
        </section>
      )}
    </>
  )
}
