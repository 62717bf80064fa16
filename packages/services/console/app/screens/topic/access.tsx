/** Who may read, write and change a topic, and which rule decides. */

import type { VNode } from 'preact'
import type { TopicAccess as Access, AclRow, UserAccess, Verdict } from '../../../src/api-types.ts'
import { ActionLink } from '../../components/action.tsx'
import { Loading } from '../../components/loading.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { useLive } from '../../state/live.ts'
import { AccessFailure } from '../access/head.tsx'
import { describeAcl, userLabel } from '../access/labels.ts'
import { NoAuthorizer } from '../access/rules.tsx'
import { TopicFrame } from './head.tsx'

const OPERATION_COLUMNS = [
  ['read', 'Read', ''],
  ['write', 'Write', ''],
  ['changeSettings', 'Change settings', ''],
  ['addPartitions', 'Add partitions', 'wide'],
  ['delete', 'Delete', ''],
] as const

export function TopicAccess({ name }: { readonly name: string }): VNode {
  return (
    <TopicFrame name={name}>
      {({ data, error }) => (data === null ? <Loading error={error} /> : <Permissions topic={name} />)}
    </TopicFrame>
  )
}

function Permissions({ topic }: { readonly topic: string }): VNode {
  const { data, error, errorCode } = useLive<Access>(`/api/topics/${encodeURIComponent(topic)}/access`)
  if (error !== null) return <AccessFailure text={error} code={errorCode} />
  if (data === null) return <Loading />
  const { rules, users, knowsSuperUsers } = data
  if (rules === null) return <NoAuthorizer />
  return (
    <>
      {(knowsSuperUsers || rules.length > 0) && (
        <section>
          <Table
            label="Access by user"
            kind="permissions"
            columns={columnsOf(users, rules)}
            rows={users}
            keyOf={({ principal, host }) => `${principal} ${host}`}
          />
          <p class="more">
            Deny ACLs take precedence over allow ACLs. A consumer also needs READ on its group.{' '}
            {!knowsSuperUsers &&
              'Super users have full access, but are not listed because brokers do not expose them to clients.'}
          </p>
        </section>
      )}
      <section aria-labelledby="rules">
        <div class="bar">
          <h2 id="rules">ACLs for this topic</h2>
          <ActionLink kind="end" permission="administer" href={`/access/add?name=${encodeURIComponent(topic)}`}>
            Add permission
          </ActionLink>
        </div>
        <ol class="some numbered">
          {rules.map((rule, index) => (
            <li key={index}>
              <span class="dim">ACL {index + 1}</span> <span>{describeAcl(rule)}</span>
            </li>
          ))}
          {rules.length === 0 && <li class="soft">This topic has no ACLs. {describeDefaultAccess(data)}</li>}
        </ol>
      </section>
    </>
  )
}

function describeDefaultAccess({ users, knowsSuperUsers }: Access): string {
  if (!knowsSuperUsers) {
    return 'Only super users can access the topic, unless the brokers set allow.everyone.if.no.acl.found=true. That setting is not visible to clients.'
  }
  return users.at(-1)!.read.isAllowed
    ? 'Everyone can access the topic until it has an ACL, because allow.everyone.if.no.acl.found is true.'
    : 'Only super users can access the topic.'
}

function columnsOf(users: readonly UserAccess[], rules: readonly AclRow[]): Column<UserAccess>[] {
  const numbers = new Map(rules.map((rule, index) => [JSON.stringify(rule), index + 1]))
  const withHosts = new Set(users.filter(({ host }) => host !== '*').map(({ principal }) => principal))
  const isAlone = users.every(({ principal }) => principal === 'User:*')
  const nameOf = (row: UserAccess): string =>
    row.principal === 'User:*' && !isAlone ? 'everyone else' : userLabel(row)
  const noteOf = ({ principal, host, read }: UserAccess): string => {
    if (read.reason === 'super user') return 'super user'
    return host !== '*' ? `from ${host}` : withHosts.has(principal) ? 'from other addresses' : ''
  }
  const renderVerdict = ({ isAllowed, rule }: Verdict): VNode => (
    <span title={rule === null ? undefined : describeAcl(rule)}>
      <span class={isAllowed ? 'name' : 'dim'}>{isAllowed ? 'Yes' : rule === null ? 'No' : 'Denied'}</span>{' '}
      {rule !== null && <small>ACL&nbsp;{numbers.get(JSON.stringify(rule))}</small>}
    </span>
  )
  return [
    {
      id: 'user',
      head: 'User',
      cell: (row) => (
        <>
          <span class="name" title={row.principal}>
            {nameOf(row)}
          </span>{' '}
          <small>{noteOf(row)}</small>
        </>
      ),
    },
    ...OPERATION_COLUMNS.map(([id, head, kind]) => ({
      id,
      head,
      kind,
      cell: (row: UserAccess) => renderVerdict(row[id]),
    })),
  ]
}
