/** All subjects of the registry. */
import type { VNode } from 'preact'
import type { SubjectList, SubjectRow } from '../../../src/schema-types.ts'
import { ActionLink } from '../../components/action.tsx'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { plural } from '../../format.ts'
import { useLive } from '../../state/live.ts'
import { SCHEMA_TYPE_LABELS, subjectPath } from './labels.ts'
import { RegistryFailure } from './problems.tsx'

const columns: readonly Column<SubjectRow>[] = [
  {
    id: 'name',
    head: 'Subject',
    kind: 'subject',
    sortKey: ({ name }) => name,
    cell: ({ name }) => (
      <a class="name" href={subjectPath(name)}>
        {name}
      </a>
    ),
  },
  { id: 'type', head: 'Type', sortKey: ({ type }) => type, cell: ({ type }) => SCHEMA_TYPE_LABELS[type] },
  {
    id: 'topic',
    head: 'Topic',
    kind: 'wide subject',
    sortKey: ({ topic }) => topic,
    cell: ({ topic, isEnforced }) => (
      <>
        {topic !== null && <a href={`/topics/${encodeURIComponent(topic)}`}>{topic}</a>}
        {isEnforced && <span class="dim"> validated by brokers</span>}
      </>
    ),
  },
  {
    id: 'version',
    head: 'Latest version',
    kind: 'n',
    sortKey: ({ version }) => version,
    cell: ({ version }) => version,
  },
  { id: 'id', head: 'Schema ID', kind: 'n wide soft', sortKey: ({ id }) => id, cell: ({ id }) => id },
]

export function Subjects(): VNode {
  const { data, error, errorCode } = useLive<SubjectList>('/api/schemas')
  const isSelected = pageFilter()
  const shown = data?.subjects.filter(({ name, type }) => isSelected(name, SCHEMA_TYPE_LABELS[type])) ?? null
  const hasTable = data === null ? error === null : data.subjects.length > 0
  return (
    <>
      <div class="head">
        <h1>Schemas</h1>
        <span class="end" />
        {data?.mayChange === true && (
          <ActionLink kind="main" href="/create-schema">
            Register a schema
          </ActionLink>
        )}
      </div>
      <p class="facts">
        {data !== null && (
          <>
            <span>{plural(data.subjects.length, 'subject')}</span>
            <span>
              global compatibility: <b>{data.defaultLevel}</b>
            </span>
          </>
        )}
      </p>
      {error !== null && <RegistryFailure text={error} code={errorCode} />}
      {data?.subjects.length === 0 && (
        <section class="empty">
          <h2>No schemas yet</h2>
          <p>
            A schema defines the structure of a topic's records. The registry rejects changes that would break
            consumers.
          </p>
        </section>
      )}
      {hasTable && (
        <>
          <div class="bar tools">
            <FilterInput placeholder="Filter by subject or type" />
          </div>
          <Table label="Subjects" kind="fitted" columns={columns} rows={shown} keyOf={({ name }) => name} />
          {shown?.length === 0 && <p class="more">No subjects match the filter.</p>}
        </>
      )}
    </>
  )
}
