/** Checks whether a user may perform an operation, and shows the deciding ACL. */

import type { VNode } from 'preact'
import type { AccessResponse } from '../../../src/api-types.ts'
import { ActionLink } from '../../components/action.tsx'
import { Loading } from '../../components/loading.tsx'
import { useLive } from '../../state/live.ts'
import { navigate, queryParam, withQuery } from '../../state/route.ts'
import { AccessFailure, AccessHeader } from './head.tsx'
import {
  describeAcl,
  describePermission,
  describeResource,
  OPERATIONS,
  onResourceTypeChange,
  resourceLabel,
  userLabel as userOf,
} from './labels.ts'

export function CheckAccess(): VNode {
  const resource = queryParam('resource') || 'topic'
  const operation = queryParam('operation') || OPERATIONS[resource]![0]![0]
  const user = queryParam('user')
  const host = queryParam('host').trim()
  const name = resource === 'cluster' ? 'kafka-cluster' : queryParam('name')
  const set =
    (field: string) =>
    ({ currentTarget }: { currentTarget: HTMLInputElement | HTMLSelectElement }): void =>
      navigate(withQuery({ [field]: currentTarget.value }), true)
  return (
    <>
      <AccessHeader />
      <form class="bar tools" onSubmit={(event) => event.preventDefault()}>
        <label>
          Can <input class="field" aria-label="User" placeholder="user" value={user} onInput={set('user')} />
        </label>
        <select aria-label="Permission" value={operation} onChange={set('operation')}>
          {OPERATIONS[resource]!.map(([id, words]) => (
            <option key={id} value={id}>
              {words}
            </option>
          ))}
        </select>
        <select aria-label="Resource type" value={resource} onChange={onResourceTypeChange}>
          {Object.keys(OPERATIONS).map((resourceType) => (
            <option key={resourceType} value={resourceType}>
              the {resourceLabel(resourceType)}
            </option>
          ))}
        </select>
        {resource !== 'cluster' && (
          <input class="field" aria-label="Name" placeholder="name" value={name} onInput={set('name')} />
        )}
        <label>
          from <input class="field" aria-label="Host" placeholder="any address" value={host} onInput={set('host')} />
        </label>
        <span>?</span>
      </form>
      {user !== '' && name !== '' && (
        <AccessVerdict
          key={`${user} ${operation} ${resource} ${name} ${host}`}
          request={{ user, operation, resource, name }}
          host={host}
        />
      )}
    </>
  )
}

interface AccessRequest {
  readonly user: string
  readonly operation: string
  readonly resource: string
  readonly name: string
}

function AccessVerdict({ request, host }: { readonly request: AccessRequest; readonly host: string }): VNode {
  const { user, operation, resource, name } = request
  const question = new URLSearchParams({ principal: `User:${user}`, operation, resource, name, host: host || '*' })
  const { data, error, errorCode } = useLive<AccessResponse>(`/api/acls/check?${question.toString()}`)
  if (error !== null) return <AccessFailure text={error} code={errorCode} />
  if (data === null) return <Loading />
  const rule = {
    principal: `User:${user}`,
    permission: data.isAllowed ? 'allow' : 'deny',
    operation,
    resource,
    name,
    pattern: 'literal',
    host: '*',
  } as const
  return (
    <section class="empty" aria-live="polite">
      <h2>
        {data.exceptions.length > 0 ? 'It depends:' : data.isAllowed ? 'Yes,' : 'No,'} {userOf(rule)}{' '}
        {describePermission(rule)} {describeResource(rule)}
        {host !== '' && ` from ${host}`}
        {data.exceptions.length > 0 && `, except from ${data.exceptions.map((other) => other.host).join(', ')}`}
      </h2>
      <p>{explainDecision(data, user)}</p>
      {data.exceptions.map((other) => (
        <p key={other.host}>
          From {other.host}: {explainDecision(other, user)}
        </p>
      ))}
      {!data.isAllowed && data.rule === null && !data.knowsSuperUsers && (
        <p>If {user} is listed in super.users, no ACL is needed. Brokers do not expose that list to clients.</p>
      )}
      {!data.isAllowed && data.rule === null && (
        <p>
          <ActionLink
            permission="administer"
            href={`/access/add?${new URLSearchParams({ for: 'other', ...request }).toString()}`}
          >
            Grant access
          </ActionLink>
        </p>
      )}
    </section>
  )
}

function explainDecision({ reason, rule }: Pick<AccessResponse, 'reason' | 'rule'>, user: string): string {
  switch (reason) {
    case 'rule':
      return `Matching ACL: ${describeAcl(rule!)}.`
    case 'no rule':
      return 'No ACL allows it.'
    case 'no literal rule':
      return 'This is a control topic or group, so access requires a literal ACL with its exact name.'
    case 'no rules for the resource':
      return 'The resource has no ACLs, and allow.everyone.if.no.acl.found is true.'
    case 'super user':
      return `${user} is a super user (super.users in server.properties).`
    case 'no authorizer':
      return 'This cluster has no authorizer, so every request is allowed.'
  }
}
