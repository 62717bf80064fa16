/** Keeps a grant that was revoked in the active cluster from returning with a failback. */

import { forEachConcurrently } from '@ottla/base'
import { type Acl, type Kafka, KafkaError } from '@ottla/client'
import { type ControlResources, WILDCARD } from '@ottla/protocol'
import { aclKey, aclsByKey, aclText, createAclMatcher, isGrant, parseAclReportEntry } from './acl-sets.ts'
import { MirrorReports } from './reports.ts'

const CONCURRENT_GROUP_CHECKS = 8

interface Revocations {
  /** The standby's literal grants to delete. */
  readonly revoked: readonly Acl[]
  /** Revoked grants that a pattern of the standby still allows. It covers other resources too, so it must stay. */
  readonly conflicts: readonly Acl[]
}

export interface AclPlan extends Revocations {
  /** The other grants that only the standby has. */
  readonly retained: readonly Acl[]
}

export const EMPTY_ACL_PLAN: AclPlan = { revoked: [], conflicts: [], retained: [] }

/** `shared` are literal grants that both clusters once allowed. */
export function findRevocations(
  shared: readonly Acl[],
  { active, standby }: Readonly<Record<'active' | 'standby', readonly Acl[]>>,
  control: ControlResources | null,
): Revocations {
  const isInActive = createAclMatcher(active, control)
  const lapsed = aclsByKey(shared.filter((acl) => !isInActive(acl)))
  const remainsInStandby = createAclMatcher(
    standby.filter((acl) => !lapsed.has(aclKey(acl))),
    control,
  )
  const isDenied = (grant: Acl): boolean =>
    [grant.operation, 'all' as const].some((operation) => remainsInStandby({ ...grant, operation, permission: 'deny' }))
  return {
    revoked: standby.filter((acl) => lapsed.has(aclKey(acl))),
    conflicts: [...lapsed.values()].filter((acl) => remainsInStandby(acl) && !isDenied(acl)),
  }
}

export function describeAclConflict(grant: Acl): string {
  return `${aclText(grant)} was revoked in the active cluster, but a wildcard or prefixed ACL of the standby still allows it. Delete that ACL, or add a matching denial to the standby`
}

/** Finds what `current` has revoked since its mirror `linkId` of `old` stopped. */
export async function planAclRevocations(
  current: Kafka,
  old: Kafka,
  linkId: string,
  mirroredTopics: ReadonlySet<string>,
): Promise<AclPlan> {
  const [active, standby] = await Promise.all([listAcls(current), listAcls(old)])
  if (active === null || standby === null) return EMPTY_ACL_PLAN
  const reports = new MirrorReports(current)
  await reports.catchUp()
  const entries = [...(reports.ofLink(linkId)?.acls ?? []), ...reports.sharedGrants(linkId)]
  const control = await old.admin().cluster.controlResources()
  const shared = await onMirroredResources(old, entries.flatMap(parseAclReportEntry).filter(isGrant), mirroredTopics)
  const { revoked, conflicts } = findRevocations(shared, { active, standby }, control)
  const groups = new Set((await current.admin().groups.list()).map(({ groupId }) => groupId))
  const accountedFor = aclsByKey([...active, ...revoked])
  return {
    revoked,
    // Deleting a group together with its ACLs says nothing about the pattern.
    conflicts: conflicts.filter(({ resource, name }) => resource === 'topic' || groups.has(name)),
    retained: standby.filter((acl) => isGrant(acl) && !accountedFor.has(aclKey(acl))),
  }
}

/** The reports come from the other cluster, which must not decide about resources that only `old` uses. */
async function onMirroredResources(old: Kafka, acls: readonly Acl[], topics: ReadonlySet<string>): Promise<Acl[]> {
  const literal = acls.filter(({ pattern, name }) => pattern === 'literal' && name !== WILDCARD)
  const named = new Set(literal.flatMap(({ resource, name }) => (resource === 'group' ? name : [])))
  const candidates = (await old.admin().groups.list()).filter(({ groupId }) => named.has(groupId))
  const groups = new Set<string>()
  await forEachConcurrently(candidates, CONCURRENT_GROUP_CHECKS, async ({ groupId }) => {
    if ((await old.admin().groups.committed(groupId)).some(({ topic }) => topics.has(topic))) groups.add(groupId)
  })
  return literal.filter(
    ({ resource, name }) => (resource === 'topic' && topics.has(name)) || (resource === 'group' && groups.has(name)),
  )
}

/** Resolves to null if the cluster has no authorizer. */
async function listAcls(kafka: Kafka): Promise<Acl[] | null> {
  try {
    return await kafka.admin().acls.list()
  } catch (error) {
    if (error instanceof KafkaError && error.code === 'SECURITY_DISABLED') return null
    throw error
  }
}
