/**
 * Roles and the read-only mode. Both only narrow what a user may do: the cluster's ACLs still apply to every request
 * that passes these checks. The browser application also loads this module.
 */
import type { Access, Permission, Role } from '../api-types.ts'

/** Each role includes the ones before it. */
const ROLES: readonly Role[] = ['viewer', 'editor', 'admin']

const RULES: ReadonlyMap<Permission, { readonly role: Role; readonly isChange: boolean }> = new Map([
  ['read', { role: 'viewer', isChange: false }],
  ['write', { role: 'editor', isChange: true }],
  ['read-sensitive', { role: 'admin', isChange: false }],
  ['administer', { role: 'admin', isChange: true }],
])

interface Denial {
  readonly code: 'READ_ONLY' | 'ROLE_REQUIRED'
  readonly message: string
}

export function isChange(permission: Permission): boolean {
  return RULES.get(permission)?.isChange !== false
}

/** Returns null if `access` includes the permission. Nobody has an undeclared permission. */
export function denialOf(permission: Permission, { role, isReadOnly }: Access): Denial | null {
  const rule = RULES.get(permission)
  if (rule === undefined) return { code: 'ROLE_REQUIRED', message: 'No role permits this operation' }
  if (rule.isChange && isReadOnly) return { code: 'READ_ONLY', message: 'This cluster is read-only in the console' }
  if (role === null || ROLES.indexOf(role) >= ROLES.indexOf(rule.role)) return null
  return { code: 'ROLE_REQUIRED', message: `This requires the ${rule.role} role, and your role is ${role}` }
}
