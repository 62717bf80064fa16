import type { Acl, Admin } from '@ottla/client'
import {
  aclsByKey,
  aclText,
  createAclMatcher,
  describeAclConflict,
  findRevocations,
  isGrant,
  parseAclReportEntry,
  sharedGrantsKey,
  toAclReport,
} from '@ottla/platform'
import type { StatusTopic } from '../status-topic.ts'
import { checkReportSize, findLocalGroups, narrow } from './acls.ts'
import type { SyncPass } from './sync-pass.ts'

const MAX_WARNINGS = 10

/**
 * After a failback, this cluster holds the originals of the source's ACLs, which `AclSync` never deletes. This records
 * the grants that both clusters have, and revokes them when the source does.
 */
export async function syncRevocations(
  pass: SyncPass,
  source: Admin,
  status: StatusTopic,
  groups: readonly string[],
): Promise<void> {
  const {
    link,
    local,
    call,
    world: { controlResources },
  } = pass
  const active = await source.acls.list({}, call)
  const standby = await local.acls.list({}, call)
  const isInActive = createAclMatcher(active, controlResources)
  let report = status.reports.sharedGrants(link.id)
  let shared = report.flatMap(parseAclReportEntry).filter(createAclMatcher(standby, controlResources))
  const { revoked, conflicts } = findRevocations(shared, { active, standby }, controlResources)
  for (const acl of revoked) await local.acls.delete(acl, call)

  const topics = pass.topics().map(({ topic }) => topic.name)
  const mirrored = { topic: new Set(topics), group: new Set(groups) }
  for (const acl of conflicts) {
    if (mirrored[acl.resource === 'topic' ? 'topic' : 'group'].has(acl.name)) {
      pass.problems.push(describeAclConflict(acl))
    }
  }

  const track = async (grants: ReadonlyMap<string, Acl>): Promise<void> => {
    const tracked = aclsByKey(shared)
    const untracked = [...grants].flatMap(([key, acl]) => (tracked.has(key) ? [] : acl))
    const inBoth = untracked.filter(isInActive)
    // Otherwise the source could revoke the grants of any group here, by creating a group with the same name.
    const localGroups = await findLocalGroups(
      pass,
      new Set(inBoth.flatMap(({ resource, name }) => (resource === 'group' ? name : []))),
    )
    for (const acl of untracked.filter((grant) => !isInActive(grant)).slice(0, MAX_WARNINGS)) {
      pass.warnings.push(`${aclText(acl)} applies in this cluster, but not in the source`)
    }
    shared = [...shared, ...inBoth.filter(({ name }) => !localGroups.has(name))]
    const updated = toAclReport(shared)
    if (updated.join() === report.join()) return
    checkReportSize(updated)
    call.signal.throwIfAborted()
    await status.write(sharedGrantsKey(link.id), updated)
    report = updated
  }
  // Groups come last, because any consumer of the source can add groups until a limit is exceeded.
  await track(narrow(standby.filter(isGrant), topics, [], controlResources))
  await track(narrow(standby.filter(isGrant), [], groups, controlResources))
}
