/** Copies the ACLs that apply to the mirrored topics and groups. Locally created ACLs are preserved. */
import type { Acl, Admin } from '@ottla/client'
import type { SyncPass } from './sync-pass.ts'

/** `copied` lists the ACLs that earlier passes created. Resolves to the updated list. */
export async function syncAcls(
  pass: SyncPass,
  source: Admin,
  groups: readonly string[],
  copied: readonly string[],
): Promise<string[]> {
  const names: Partial<Record<Acl['resource'], readonly string[]>> = {
    topic: pass.topics().map(({ topic }) => topic.name),
    group: groups,
  }
  const applies = ({ resource, pattern, name }: Acl): boolean =>
    (names[resource] ?? []).some((mirroredName) =>
      pattern === 'prefixed' ? mirroredName.startsWith(name) : name === mirroredName || name === '*',
    )
  const sourceAcls = await source.acls.list({}, pass.call)
  const existing = new Set((await pass.local.acls.list({}, pass.call)).map(keyOf))
  const missing = sourceAcls.filter((acl) => applies(acl) && !existing.has(keyOf(acl)))
  const sourceKeys = new Set(sourceAcls.map(keyOf))
  for (const key of copied) if (!sourceKeys.has(key)) await pass.local.acls.delete(JSON.parse(key) as Acl, pass.call)
  if (missing.length > 0) await pass.local.acls.create(missing, pass.call)
  return [...new Set([...copied.filter((key) => sourceKeys.has(key)), ...missing.map(keyOf)])]
}

function keyOf({ resource, name, pattern, principal, host, operation, permission }: Acl): string {
  return JSON.stringify({ resource, name, pattern, principal, host, operation, permission })
}
