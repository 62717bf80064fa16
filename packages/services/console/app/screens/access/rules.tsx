/** The list of ACLs. */
import type { VNode } from 'preact'
import type { AclList, AclRow } from '../../../src/api-types.ts'
import { Action, ActionLink } from '../../components/action.tsx'
import { FilterInput, pageFilter } from '../../components/filter.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { previewDeletion } from '../../state/change.ts'
import { useLive } from '../../state/live.ts'
import { AccessFailure, AccessHeader } from './head.tsx'
import { describeAcl, describePermission, describeResource, userLabel } from './labels.ts'

const columns: readonly Column<AclRow>[] = [
  {
    id: 'user',
    head: 'User',
    kind: 'cut wrapped',
    sortKey: userLabel,
    cell: (acl) => <span class="name">{userLabel(acl)}</span>,
  },
  { id: 'may', head: 'Permission', sortKey: describePermission, cell: (acl) => <Permission acl={acl} /> },
  { id: 'what', head: 'Resource', kind: 'subject wrapped', sortKey: describeResource, cell: describeResource },
  { id: 'host', head: 'Host', kind: 'soft wide cut', cell: ({ host }) => (host === '*' ? 'any host' : host) },
  { id: 'delete', head: <span class="hidden">Delete</span>, kind: 'n', cell: (acl) => <DeleteAclButton acl={acl} /> },
]

function Permission({ acl }: { readonly acl: AclRow }): VNode {
  const { permission, operation, resource } = acl
  const words = describePermission(acl)
  return (
    <span title={`${permission} ${operation} ${resource}`.toUpperCase()}>
      {permission === 'deny' ? <b>{words}</b> : words}
    </span>
  )
}

function DeleteAclButton({ acl }: { readonly acl: AclRow }): VNode {
  const plan = previewDeletion('/api/acls', acl)
  return (
    <Action label="Delete" permission="administer" kind="small" title="Delete this ACL?" plan={plan}>
      <p>{describeAcl(acl)}.</p>
    </Action>
  )
}

const keyOf = (acl: AclRow): string => Object.values(acl).join(' ')

export function AclsPage(): VNode {
  const { data, error, errorCode } = useLive<AclList>('/api/acls')
  const acls = data?.acls ?? null
  const isSelected = pageFilter()
  const matching = acls?.filter((acl) => isSelected(describeAcl(acl))) ?? null
  // Group the ACLs by user.
  const shown =
    matching?.toSorted((a, b) => (userLabel(a) + describeResource(a) < userLabel(b) + describeResource(b) ? -1 : 1)) ??
    null
  return (
    <>
      <AccessHeader>
        {acls !== null && (
          <ActionLink kind="main" permission="administer" href="/access/add">
            Add permission
          </ActionLink>
        )}
      </AccessHeader>
      {error !== null && <AccessFailure text={error} code={errorCode} />}
      {data !== null && acls === null && <NoAuthorizer />}
      {(acls !== null || (data === null && error === null)) && (
        <>
          <div class="bar tools">
            <FilterInput placeholder="Filter by user or resource" />
          </div>
          <Table label="ACLs" kind="rules fitted" columns={columns} rows={shown} keyOf={keyOf} />
          {shown?.length === 0 && <EmptyState hasRules={acls!.length > 0} />}
        </>
      )}
    </>
  )
}

export function NoAuthorizer(): VNode {
  return (
    <section class="empty">
      <h2>Authorization is disabled</h2>
      <p>
        This cluster has no authorizer, so every request is allowed. Set <code>authorizer.class.name</code> and{' '}
        <code>super.users</code> in each node's server.properties to enable ACLs.
      </p>
    </section>
  )
}

function EmptyState({ hasRules }: { readonly hasRules: boolean }): VNode {
  return (
    <section class="empty">
      <h2>{hasRules ? 'No matching ACLs' : 'No ACLs yet'}</h2>
      <p>{hasRules ? 'Change the filter to see the others.' : 'Only super users can access this cluster.'}</p>
    </section>
  )
}
