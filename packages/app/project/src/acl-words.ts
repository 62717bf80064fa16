/** The textual form of ACLs. */
import type { Acl } from '@ottla/client'

type Resource = 'topic' | 'group' | 'cluster' | 'transactional-id'

const COMMON_OPERATIONS = ['describe', 'describe-configs', 'alter-configs', 'all'] as const

/** What an ACL can allow for each kind of resource. */
export const ACL_OPERATIONS: Readonly<Record<Resource, readonly Acl['operation'][]>> = {
  topic: ['read', 'write', 'create', 'delete', 'alter', ...COMMON_OPERATIONS],
  group: ['read', 'delete', ...COMMON_OPERATIONS],
  cluster: ['create', 'alter', 'cluster-action', 'idempotent-write', ...COMMON_OPERATIONS],
  'transactional-id': ['write', 'describe', 'two-phase-commit', 'all'],
}

/** `allow carol read topic orders` */
export function formatAcl({ permission, principal, operation, resource, pattern, name, host }: Acl): string {
  const what = resource === 'cluster' ? resource : `${resource} ${name}${pattern === 'prefixed' ? '...' : ''}`
  const from = host === '*' ? '' : ` from ${host}`
  return `${permission} ${principal.replace(/^User:/, '')} ${operation} ${what}${from}`
}
