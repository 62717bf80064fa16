/** The cluster's SCRAM users. */
import type { VNode } from 'preact'
import type { UserList, UserRow } from '../../../src/api-types.ts'
import { Action } from '../../components/action.tsx'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { callApi } from '../../state/api.ts'
import { previewDeletion } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { AccessFailure, AccessHeader } from './head.tsx'

const columns: readonly Column<UserRow>[] = [
  {
    id: 'name',
    head: 'Name',
    kind: 'subject wrapped',
    sortKey: ({ name }) => name,
    cell: ({ name }) => <span class="name">{name}</span>,
  },
  { id: 'mechanisms', head: 'SASL mechanisms', kind: 'soft wide', cell: ({ mechanisms }) => mechanisms.join(', ') },
  {
    id: 'rules',
    head: 'Permissions',
    kind: 'wide',
    cell: ({ name }) => (
      <a class="link" href={`/access?filter=${encodeURIComponent(name)}`}>
        Show
      </a>
    ),
  },
  { id: 'actions', head: <span class="hidden">Change</span>, kind: 'n', cell: (user) => <UserActions user={user} /> },
]

function UserActions({ user: { name } }: { readonly user: UserRow }): VNode {
  const plan = previewDeletion(`/api/users/${encodeURIComponent(name)}`)
  return (
    <>
      <Action
        label="New password"
        permission="administer"
        kind="small"
        title={`New password for ${name}`}
        run={(fields) => setPassword(name, fields, true)}
      >
        <PasswordField />
        <p>Existing connections stay open. Clients need the new password when they reconnect.</p>
      </Action>{' '}
      <Action label="Delete" permission="administer" kind="small" title={`Delete the user ${name}?`} plan={plan} />
    </>
  )
}

async function setPassword(name: string, fields: FormData, exists: boolean): Promise<void> {
  await callApi('/api/users', { method: 'POST', body: { name, password: fields.get('password'), exists } })
}

function PasswordField(): VNode {
  return (
    <label class="line">
      Password
      <input class="field" name="password" type="password" required autocomplete="new-password" />
    </label>
  )
}

export function Users(): VNode {
  const { data, error, errorCode } = useLive<UserList>('/api/users')
  const add = (fields: FormData): Promise<void> => setPassword(fields.get('name') as string, fields, false)
  const isSelected = pageFilter()
  const users = data?.users.filter(({ name }) => isSelected(name)) ?? null
  return (
    <>
      <AccessHeader>
        {data !== null && (
          <Action label="Add user" permission="administer" kind="main" title="Add a user" run={add}>
            <label class="line">
              Name
              <input class="field" name="name" required autocomplete="off" spellcheck={false} />
            </label>
            <PasswordField />
          </Action>
        )}
      </AccessHeader>
      {error !== null && <AccessFailure text={error} code={errorCode} />}
      {(data !== null || error === null) && (
        <>
          <div class="bar tools">
            <FilterInput placeholder="Filter by name" />
          </div>
          <Table label="Users" kind="fitted" columns={columns} rows={users} keyOf={({ name }) => name} />
        </>
      )}
      {data?.users.length === 0 && (
        <section class="empty">
          <h2>No users yet</h2>
          <p>This page lists SCRAM users. PLAIN users are defined in each broker's server.properties.</p>
        </section>
      )}
    </>
  )
}
