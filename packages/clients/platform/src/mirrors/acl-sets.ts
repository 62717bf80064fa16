/** Compares the ACLs of two clusters, one of which may have literal copies of the other's patterns. */

import type { Acl } from '@ottla/client'
import { bindingOf } from '@ottla/client/internal'
import { AclIndex, AclOperation, type ControlResources, isExplicitAcl, requiresLiteralAcl } from '@ottla/protocol'

type IndexedAcls = AclIndex<ReturnType<typeof bindingOf> & { readonly acl: Acl }>

export const isGrant = ({ permission }: Acl): boolean => permission === 'allow'

/** A field is missing if the client does not know its code. As a filter, such an ACL would match any value there. */
export function isKnownAcl({ resource, pattern, operation, permission }: Partial<Acl>): boolean {
  return ![resource, pattern, operation, permission].includes(undefined)
}

export function aclText({ permission, principal, operation, resource, pattern, name }: Acl): string {
  return `ACL ${permission} ${principal} ${operation} on ${resource} ${name}${pattern === 'prefixed' ? '*' : ''}`
}

/** Returns a test for whether a literal ACL is the narrowed form of one of `acls`. */
export function createAclMatcher(acls: readonly Acl[], control: ControlResources | null): (literal: Acl) => boolean {
  const ruleOf = (acl: Acl): string => aclKey({ ...acl, name: '', pattern: 'literal' })
  const indexes = new Map(Array.from(Map.groupBy(acls, ruleOf), ([rule, group]) => [rule, indexAcls(group)]))
  return (literal) => {
    const index = indexes.get(ruleOf(literal))
    return index !== undefined && narrowAcls(index, bindingOf(literal).resourceType, literal.name, control).length > 0
  }
}

export function indexAcls(acls: readonly Acl[]): IndexedAcls {
  return new AclIndex(acls.filter(isKnownAcl).map((acl) => ({ ...bindingOf(acl), acl })))
}

/** Returns the ACLs that apply to one resource, as literal ACLs. */
export function narrowAcls(
  index: IndexedAcls,
  resourceType: number,
  name: string,
  control: ControlResources | null,
): Acl[] {
  const narrowed: Acl[] = []
  const isControl = control !== null && requiresLiteralAcl(control, AclOperation.ALL, resourceType, name)
  for (const { acl } of index.of(resourceType, name)) {
    const isPattern = !isExplicitAcl(bindingOf(acl), name)
    // Narrowing must not turn a pattern into the literal grant that opens a control resource.
    if (!(isControl && isPattern && isGrant(acl))) narrowed.push({ ...acl, name, pattern: 'literal' })
  }
  return narrowed
}

/** Each entry is an ACL as JSON whose `name` lists all resources that have it. */
export function toAclReport(acls: readonly Acl[]): string[] {
  const groups = Map.groupBy(acls, (acl) => aclKey({ ...acl, name: '' }))
  return Array.from(groups.values(), (group) => JSON.stringify({ ...group[0], name: group.map(({ name }) => name) }))
}

/** The first release wrote one entry per name. */
export function parseAclReportEntry(json: string): Acl[] {
  const entry = JSON.parse(json) as Omit<Acl, 'name'> & { readonly name: string | string[] }
  const names = [entry.name].flat()
  return names.map((name) => ({ ...entry, name })).filter(isKnownAcl)
}

export function aclsByKey(acls: readonly Acl[]): Map<string, Acl> {
  return new Map(acls.map((acl) => [aclKey(acl), acl]))
}

export function aclKey({ resource, name, pattern, principal, host, operation, permission }: Acl): string {
  return JSON.stringify([resource, name, pattern, principal, host, operation, permission])
}
