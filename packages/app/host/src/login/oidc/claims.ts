/** Derives a user's name and role from the claims of an identity provider. */
import type { Role } from '@ottla/console'
import type { Claims } from '@ottla/http/auth'
import type { RoleMapping } from '@ottla/server'

const NAME_CLAIMS = ['name', 'preferred_username', 'email']
const MAX_NAME_LENGTH = 100

/** Returns undefined if the provider supplies no readable name. */
export function displayNameOf(claims: Claims): string | undefined {
  const names = NAME_CLAIMS.map((claim) => claims[claim])
  const name = names.find((value): value is string => typeof value === 'string' && value.trim() !== '')
  return name?.replace(/\p{C}/gu, ' ').slice(0, MAX_NAME_LENGTH)
}

/** Returns the highest role of the user's groups, or null if none of them has a role. */
export function roleOf(roles: RoleMapping, ...sources: readonly Claims[]): Role | null {
  const groups = new Set(['*', ...groupsOf(roles, ...sources)])
  return (['admin', 'editor', 'viewer'] as const).find((role) => roles[role].some((name) => groups.has(name))) ?? null
}

export function groupsOf({ groupsClaim }: RoleMapping, ...sources: readonly Claims[]): string[] {
  // Some providers send a single group as a string.
  return sources.flatMap((claims) => claimAt(claims, groupsClaim)).filter((group) => typeof group === 'string')
}

/** A claim's own name may contain dots, as in `https://example.com/groups`, so it takes precedence over a path. */
function claimAt(claims: Claims, name: string): unknown {
  if (Object.hasOwn(claims, name)) return claims[name]
  return name.split('.').reduce<unknown>((parent, key) => (parent as Claims | null | undefined)?.[key], claims)
}
