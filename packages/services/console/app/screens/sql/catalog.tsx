/** The persistent queries, and the declared streams and tables. */
import type { VNode } from 'preact'
import { hrefOf } from '../../../src/http/group-path.ts'
import type { SqlQueryRow, SqlSourceRow } from '../../../src/sql-types.ts'
import { Action } from '../../components/action.tsx'
import { TimeLag } from '../../components/lag.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount, formatRate } from '../../format.ts'
import { previewDeletion } from '../../state/change.ts'
import { readLines } from '../../state/lines.ts'

const topicLinks = (topics: readonly string[]): VNode[] =>
  topics.map((topic, index) => (
    <span key={topic}>
      {index > 0 && ', '}
      <a href={hrefOf('/topics/', topic)}>{topic}</a>
    </span>
  ))

async function execute(statements: string): Promise<void> {
  const request = { method: 'POST', body: { statements }, signal: new AbortController().signal } as const
  await readLines('/api/sql', request, () => {})
}

/** Backquotes have no escape. */
const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`
const controlQuery = (action: string, id: string): Promise<void> => execute(`${action} ${quoted(id)}`)

function Drop({ name }: SqlSourceRow): VNode {
  const plan = previewDeletion(`/api/sql/sources/${encodeURIComponent(name)}`)
  return <Action label="Drop" kind="small" title={`Drop ${name}`} plan={plan} />
}

/** A query that keeps up is only a few commits behind. */
const CATCH_UP_LAG_MS = 10_000

function statusCell({ isPaused, failure, lagMs }: SqlQueryRow): VNode {
  if (isPaused) return <span class="is warn">Paused</span>
  if (failure !== null) return <span class="is bad">Failed</span>
  return (lagMs ?? 0) > CATCH_UP_LAG_MS ? <span class="is warn">Catching up</span> : <span class="is ok">Running</span>
}

function problemsCell(query: SqlQueryRow): VNode {
  const counts = Object.entries({
    late: query.lateRecords,
    skipped: query.skippedRecords,
    unmatched: query.unmatchedRecords,
    rounded: query.roundedRecords,
    failed: query.failedExpressions,
  }).flatMap(([label, count]) => (count ? `${formatCount(count)} ${label}` : []))
  if (counts.length === 0) return <span>{formatCount(query.lateRecords)}</span>
  return <span class="warn-text">{counts.join(', ')}</span>
}

function actionsCell({ id, statement, isPaused }: SqlQueryRow): VNode {
  return (
    <>
      {isPaused ? (
        <Action key="resume" label="Resume" kind="small" title={`Resume ${id}`} run={() => controlQuery('resume', id)}>
          <p>The query resumes from its committed offsets.</p>
        </Action>
      ) : (
        <Action key="pause" label="Pause" kind="small" title={`Pause ${id}`} run={() => controlQuery('pause', id)}>
          <p>The query stops processing on all servers, and keeps its offsets and state.</p>
        </Action>
      )}{' '}
      <Action label="Terminate" kind="small" title={`Terminate ${id}`} run={() => controlQuery('terminate', id)}>
        <p>The query stops, and its state is deleted. Existing results remain in the sink topic.</p>
        <p class="notes">{statement}</p>
      </Action>
    </>
  )
}

const queryColumns: readonly Column<SqlQueryRow>[] = [
  {
    id: 'id',
    head: 'Query',
    kind: 'subject',
    cell: ({ id, group, statement }) => (
      <a class="name" href={hrefOf('/groups/', group)} title={statement}>
        {id}
      </a>
    ),
  },
  { id: 'status', head: 'Status', cell: statusCell },
  { id: 'reads', head: 'Source topics', kind: 'wider cut', cell: ({ reads }) => topicLinks(reads) },
  { id: 'writes', head: 'Sink topic', kind: 'wider cut', cell: ({ writes }) => topicLinks(writes) },
  { id: 'speed', head: 'Records/s', kind: 'n wider', cell: ({ perSecond }) => formatRate(perSecond) },
  { id: 'unread', head: 'Lag', kind: 'n', cell: ({ unread }) => formatCount(unread) },
  { id: 'behind', head: 'Time lag', kind: 'n wide', cell: ({ lagMs }) => <TimeLag ms={lagMs} /> },
  { id: 'problems', head: 'Problems', kind: 'n wide', cell: problemsCell },
  { id: 'end', head: 'Actions', kind: 'n row-actions', cell: actionsCell },
]

export function Queries({ queries }: { readonly queries: readonly SqlQueryRow[] }): VNode {
  return (
    <section aria-labelledby="queries">
      <h2 id="queries">Persistent queries</h2>
      {queries.length === 0 ? (
        <p class="soft">
          No persistent queries are visible to you. Use <code>create table NAME as select …</code> to start a query that
          keeps running after you close this page.
        </p>
      ) : (
        <Table label="Persistent queries" kind="fitted" columns={queryColumns} rows={queries} keyOf={({ id }) => id} />
      )}
      {queries.map(({ id, failure, problem }) =>
        (failure ?? problem) === null ? null : (
          <p key={id} class={`notes ${failure === null ? 'warn-text' : 'bad-text'}`}>
            {id}: {failure ?? problem}
          </p>
        ),
      )}
    </section>
  )
}

interface SourcesProps {
  readonly sources: readonly SqlSourceRow[]
  readonly runExample: (statement: string) => void
}

export function Sources({ sources, runExample }: SourcesProps): VNode {
  const columns: readonly Column<SqlSourceRow>[] = [
    { id: 'name', head: 'Name', kind: 'subject', cell: ({ name }) => <span class="name">{name}</span> },
    { id: 'kind', head: 'Type', kind: 'wide', cell: ({ kind }) => kind },
    { id: 'topic', head: 'Topic', kind: 'wide cut', cell: ({ topic }) => topicLinks([topic]) },
    {
      id: 'columns',
      head: 'Columns',
      kind: 'soft wide cut',
      cell: (source) => <span title={source.columns.join(', ')}>{source.columns.join(', ')}</span>,
    },
    {
      id: 'show',
      head: 'Action',
      kind: 'n',
      cell: (source) => (
        <>
          <button
            class="button small"
            type="button"
            onClick={() => runExample(`select * from ${quoted(source.name)} emit changes`)}
          >
            Show rows
          </button>{' '}
          <Drop {...source} />
        </>
      ),
    },
  ]
  return (
    <section aria-labelledby="sources">
      <h2 id="sources">Streams and tables</h2>
      <Table label="Streams and tables" kind="fitted" columns={columns} rows={sources} keyOf={({ name }) => name} />
    </section>
  )
}
