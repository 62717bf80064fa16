/** The audit log: logins, changes, exports and denied requests. */
import type { VNode } from 'preact'
import type { AuditEntry, AuditList } from '../../../src/operation-types.ts'
import { ChoiceLinks } from '../../components/choice.tsx'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { FailureNotice } from '../../components/notice.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { formatCount, formatTimestamp, plural, UNKNOWN } from '../../format.ts'
import { UnresponsiveBrokers } from '../../parts/unresponsive-brokers.tsx'
import { useLive } from '../../state/live.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'
import { Entry } from './entry.tsx'
import { actionLabel, keyOf, RESULT_BADGES, userOf } from './labels.ts'

const columns: readonly Column<AuditEntry>[] = [
  { id: 'time', head: 'Time', kind: 'time soft wide', cell: ({ time }) => formatTimestamp(time) },
  { id: 'user', head: 'User', kind: 'user', cell: (entry) => userOf(entry) || <span class="dim">unknown</span> },
  {
    id: 'action',
    head: 'Action',
    kind: 'action',
    cell: (entry) => (
      <a class="name" href={withQuery({ entry: keyOf(entry) })}>
        {actionLabel(entry)} <span class="narrow soft">{entry.names[0]}</span>
      </a>
    ),
  },
  {
    id: 'names',
    head: 'Resource',
    kind: 'wide',
    cell: ({ names }) => names.join(', ') || <span class="dim">{UNKNOWN}</span>,
  },
  { id: 'host', head: 'Address', kind: 'host data soft wide', cell: ({ host }) => host },
  {
    id: 'result',
    head: 'Result',
    kind: 'result',
    cell: ({ result, count: times }) => (
      <>
        <span class={`is ${RESULT_BADGES[result][0]}`}>{RESULT_BADGES[result][1]}</span>
        {times > 1 && <small class="wide"> {formatCount(times)} times</small>}
      </>
    ),
  },
]

const RESULT_TABS = [
  { id: '', label: 'All' },
  { id: 'done', label: 'Changes' },
  { id: 'failed', label: 'Errors' },
  { id: 'refused', label: 'Denied' },
  { id: 'read', label: 'Access' },
  { id: 'login', label: 'Logins' },
  { id: 'login failed', label: 'Failed logins' },
]

/** Results that are listed under a tab with a different name. */
const TAB_BY_RESULT: Readonly<Record<string, string>> = { access: 'read', export: 'read', dropped: 'failed' }

export function Audit(): VNode {
  const { data, error, errorCode } = useLive<AuditList>('/api/audit')
  const isRefused = errorCode === 'CLUSTER_AUTHORIZATION_FAILED'
  return (
    <>
      <div class="head">
        <h1>Audit</h1>
      </div>
      {isRefused ? (
        <EmptyState
          title="You are not authorized to view the audit log"
          text="The audit log requires ALTER on the cluster."
        />
      ) : data?.entries === null ? (
        <EmptyState
          title="The audit log is not available here"
          text="Open the built-in console of an Ottla broker to review changes and denied requests."
        />
      ) : (
        <>
          <Summary data={data} />
          {error !== null && <FailureNotice text={error} />}
          {data?.entries.length === 0 ? (
            <EmptyState
              title="No audit events yet"
              text="An entry appears when a user logs in, changes the cluster, exports records or is denied access."
            />
          ) : (
            (data !== null || error === null) && <Entries all={data?.entries ?? null} />
          )}
        </>
      )}
    </>
  )
}

function Summary({ data }: { readonly data: AuditList | null }): VNode {
  if (data === null) return <p class="facts" />
  return (
    <p class="facts">
      <span>
        Each broker keeps its recent entries in memory.{' '}
        {data.topic === null ? (
          <>
            Set <code>ottla.audit.topic</code> to store the full log in a topic.
          </>
        ) : (
          <>
            The full log is in the topic{' '}
            <a class="link" href={`/topics/${encodeURIComponent(data.topic)}`}>
              {data.topic}
            </a>
          </>
        )}
      </span>
      <UnresponsiveBrokers brokers={data.silent} />
    </p>
  )
}

function Entries({ all }: { readonly all: readonly AuditEntry[] | null }): VNode {
  const isSelected = pageFilter()
  const found =
    all?.filter(
      (entry) =>
        ['', userOf(entry)].includes(queryParam('user')) &&
        isSelected(actionLabel(entry), entry.api, entry.principal, entry.host, entry.details, ...entry.names),
    ) ?? null
  const withResult = (id: string): AuditEntry[] | null =>
    found?.filter(({ result }) => id === '' || (TAB_BY_RESULT[result] ?? result) === id) ?? null
  const shown = withResult(queryParam('result'))
  const chosen = all?.find((entry) => keyOf(entry) === queryParam('entry'))
  const users = [...new Set([queryParam('user'), ...(all ?? []).map(userOf)])].filter(Boolean).sort()
  return (
    <>
      <div class="bar tools">
        <FilterInput placeholder="Filter by action, name or address" />
        <select
          aria-label="User"
          value={queryParam('user')}
          onChange={({ currentTarget }) => navigate(withQuery({ user: currentTarget.value }))}
        >
          <option value="">All users</option>
          {users.map((user) => (
            <option key={user}>{user}</option>
          ))}
        </select>
        <ChoiceLinks
          label="Result"
          name="result"
          options={RESULT_TABS.map((kind) => ({ ...kind, amount: withResult(kind.id)?.length ?? null }))}
        />
        <button
          class="button quiet small end wide"
          type="button"
          disabled={!shown?.length}
          onClick={() => download(shown!)}
        >
          Export
        </button>
      </div>
      <div class={chosen === undefined ? 'entries' : 'entries browser split'}>
        <div class="list">
          <Table
            label="Audit log"
            kind="audit"
            columns={chosen === undefined ? columns : columns.filter(({ id }) => id !== 'host')}
            rows={shown}
            keyOf={keyOf}
            current={queryParam('entry')}
          />
          {shown?.length === 0 && (
            <section class="empty">
              <h2>No matching entries</h2>
              <p>{plural(all!.length, 'entry', 'entries')} searched.</p>
              <p>
                <a class="button" href="/audit">
                  Clear the filter
                </a>
              </p>
            </section>
          )}
        </div>
        {chosen !== undefined && <Entry key={keyOf(chosen)} entry={chosen} />}
      </div>
    </>
  )
}

function EmptyState({ title, text }: { readonly title: string; readonly text: string }): VNode {
  return (
    <section class="empty">
      <h2>{title}</h2>
      <p>{text}</p>
    </section>
  )
}

/** Downloads the entries, one per line. */
function download(entries: readonly AuditEntry[]): void {
  const link = document.createElement('a')
  link.href = URL.createObjectURL(new Blob(entries.map((entry) => `${JSON.stringify(entry)}\n`)))
  link.download = 'audit.ndjson'
  link.click()
  URL.revokeObjectURL(link.href)
}
