import { isManagedTopic } from '@ottla/base/system-topics'
import { type Acl, KafkaError } from '@ottla/client'
import { mayAlterCluster } from '@ottla/platform'
import { formatAcl } from '../acl-words.ts'
import type { Project } from '../read/project.ts'
import type { Draft } from './types.ts'

export async function planAcls(project: Project, draft: Draft): Promise<void> {
  const isPruned = draft.prune === true && project.sections.has('acls')
  if (project.acls.length === 0 && !isPruned) return
  const { acls } = draft.kafka.admin()
  const existing = await acls.list().catch((error: unknown) => {
    if (error instanceof KafkaError && error.code === 'SECURITY_DISABLED') return null
    throw error
  })
  if (existing === null) {
    if (project.acls.length > 0) {
      draft.notes.push('skipping ACLs: this cluster has no authorizer, so it allows everything')
    }
    return
  }
  const existingKeys = new Set(existing.map(keyOf))
  const desired = new Map(project.acls.map(({ acl }) => [keyOf(acl), acl]))
  const missing = [...desired.values()].filter((acl) => !existingKeys.has(keyOf(acl)))
  // DENY entries come last, because they may lock out the caller.
  for (const acl of missing.sort((a, b) => Number(a.permission === 'deny') - Number(b.permission === 'deny'))) {
    draft.changes.push({
      action: 'create',
      kind: 'acl',
      name: formatAcl(acl),
      details: [],
      apply: () => acls.create(acl),
    })
  }
  if (isPruned) planDeletions(existing, desired, draft)
  if (!draft.changes.some(({ kind }) => kind === 'acl')) return
  // CreateAcls and DeleteAcls have no validate-only mode.
  if ((await mayAlterCluster(draft.kafka)) === false) {
    throw new KafkaError('CLUSTER_AUTHORIZATION_FAILED', 'changing ACLs requires ALTER permission on the cluster')
  }
}

function planDeletions(existing: readonly Acl[], desired: ReadonlyMap<string, Acl>, draft: Draft): void {
  const allowed = existing.filter(({ permission }) => permission === 'allow')
  const onCluster = (operations: readonly Acl['operation'][]): Acl[] =>
    allowed.filter(({ resource, operation }) => resource === 'cluster' && operations.includes(operation))
  const needed = [
    // The principals of nodes, and of services that write internal topics.
    ...onCluster(['cluster-action', 'all']),
    ...allowed.filter(
      ({ resource, name, operation }) =>
        resource === 'topic' && isManagedTopic(name) && ['write', 'all'].includes(operation),
    ),
    // Whoever deletes ACLs is a super user, or may alter the cluster, so an unknown caller is one of these.
    ...(draft.principal === undefined ? onCluster(['alter']) : []),
  ]
  const protectedPrincipals = new Set([draft.principal, 'User:*', ...needed.map(({ principal }) => principal)])
  for (const acl of existing.filter((candidate) => !desired.has(keyOf(candidate)))) {
    const name = formatAcl(acl)
    if (acl.permission === 'allow' && protectedPrincipals.has(acl.principal)) {
      draft.notes.push(
        `keeping ACL "${name}", because you, a node or a service may need it. Remove it with \`ottla acl delete\``,
      )
    } else {
      draft.changes.push({
        action: 'delete',
        kind: 'acl',
        name,
        details: [],
        apply: () => draft.kafka.admin().acls.delete(acl),
      })
    }
  }
}

function keyOf({ principal, host, permission, operation, resource, pattern, name }: Acl): string {
  return JSON.stringify([principal, host, permission, operation, resource, pattern, name])
}
