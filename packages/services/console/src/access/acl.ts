import type { Acl } from '@ottla/client'
import type { Body } from '../http/body.ts'
import { ApiError } from '../http/route.ts'

const RESOURCES: readonly Acl['resource'][] = [
  'topic',
  'group',
  'cluster',
  'transactional-id',
  'delegation-token',
  'user',
]
const OPERATIONS: readonly Acl['operation'][] = [
  'all',
  'read',
  'write',
  'create',
  'delete',
  'alter',
  'describe',
  'cluster-action',
  'describe-configs',
  'alter-configs',
  'idempotent-write',
  'create-tokens',
  'describe-tokens',
  'two-phase-commit',
]

/** Reads a rule from a request. */
export function aclOf(body: Body): Acl {
  const choice = <T extends string>(field: string, values: readonly T[], missing?: T): T => {
    const text = body.optional(field) ?? missing
    const value = values.find((one) => one === text)
    if (value !== undefined) return value
    throw new ApiError(400, 'INVALID_REQUEST', `\`${field}\` must be one of ${values.join(', ')}`)
  }
  const principal = body.text('principal')
  if (!/^\w+:./.test(principal)) {
    throw new ApiError(400, 'INVALID_REQUEST', '`principal` must be like User:alice. User:* means all users')
  }
  return {
    principal,
    host: body.optional('host') ?? '*',
    permission: choice('permission', ['allow', 'deny'], 'allow'),
    operation: choice('operation', OPERATIONS),
    resource: choice('resource', RESOURCES),
    pattern: choice('pattern', ['literal', 'prefixed'], 'literal'),
    name: body.text('name'),
  }
}

/** For the log. */
export function inWords({ permission, principal, operation, resource, pattern, name }: Acl): string {
  return `${permission} ${principal} ${operation} ${resource} ${name}${pattern === 'prefixed' ? '*' : ''}`
}
