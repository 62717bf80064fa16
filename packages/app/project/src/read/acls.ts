import type { Acl } from '@ottla/client'
import { checkAcl } from '@ottla/platform/access-names'
import { ACL_OPERATIONS } from '../acl-words.ts'
import type { Entry } from './entry.ts'

export interface DeclaredAcl {
  readonly location: string
  readonly acl: Acl
}

const RESOURCES = { topic: 'topic', group: 'group', transactionalId: 'transactional-id', cluster: 'cluster' } as const
const RESOURCE_KEYS = Object.keys(RESOURCES) as (keyof typeof RESOURCES)[]

/** Expands a rule to one ACL per operation and resource. */
export function parseAcls(rule: Entry): DeclaredAcl[] {
  const fields = rule.fields(['user', 'allow', 'deny', ...RESOURCE_KEYS, 'prefix', 'host'])
  const user = fields.user?.string() ?? rule.fail('an ACL requires a user')
  const host = fields.host?.string() ?? '*'
  const isPrefix = fields.prefix?.oneOf(['true', 'false']) === 'true'
  if (isPrefix && fields.cluster !== undefined) fields.prefix!.fail('a cluster ACL cannot be prefixed')
  const resources = RESOURCE_KEYS.flatMap((key) =>
    (fields[key]?.items() ?? []).map((item) => ({
      resource: RESOURCES[key],
      name: key === 'cluster' ? item.oneOf(['true']) && 'kafka-cluster' : item.string(),
    })),
  )
  if (resources.length === 0) rule.fail('an ACL requires a topic, a group, a transactionalId or "cluster: true"')
  const operations = (['allow', 'deny'] as const).flatMap((permission) =>
    (fields[permission]?.items() ?? []).map((item) => ({ permission, item })),
  )
  if (operations.length === 0) rule.fail('an ACL requires operations, for example "allow: [read]"')
  const common = {
    principal: `User:${user.replace(/^User:/, '')}`,
    host,
    pattern: isPrefix ? 'prefixed' : 'literal',
  } as const
  const declared = resources.flatMap(({ resource, name }) =>
    operations.map(({ permission, item }) => ({
      location: rule.location,
      acl: { ...common, resource, name, permission, operation: item.oneOf(ACL_OPERATIONS[resource]) },
    })),
  )
  for (const { acl } of declared) checkAcl(acl, (message) => rule.fail(message))
  return declared
}
