/** Computes each principal's permissions on a topic. */
import type { Acl } from '@ottla/client'
import { type AuthorizerSettings } from '@ottla/protocol'
import type { TopicAccess, UserAccess, Verdict } from '../api-types.ts'
import { aclsOfTopic, explainDecision } from './decide.ts'

const WILDCARD_PRINCIPAL = 'User:*'

/** `acls` is null if the cluster has no authorizer. */
export function topicAccess(
  acls: readonly Acl[] | null,
  settings: AuthorizerSettings | null,
  name: string,
): TopicAccess {
  const knowsSuperUsers = settings !== null
  if (acls === null) return { rules: null, users: [], knowsSuperUsers }
  const topic = { resource: 'topic', name } as const
  // Brokers list the rules in any order.
  const keyOf = (acl: Acl): string => Object.values(acl).join(' ')
  const rules = aclsOfTopic(acls, name).sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
  const byUser = Map.groupBy(rules, ({ principal }) => principal)
  // Cluster ACLs decide whether patterns apply to a control topic.
  const clusterRules = acls.filter(({ resource }) => resource === 'cluster')
  const named = [...byUser.keys()].filter((principal) => principal !== WILDCARD_PRINCIPAL).sort()
  const users = [...new Set([...(settings?.superUsers ?? []), ...named, WILDCARD_PRINCIPAL])].flatMap((principal) => {
    const own = [...new Set([principal, WILDCARD_PRINCIPAL])].flatMap((user) => byUser.get(user) ?? [])
    // Any ACL on the topic, even for another user, disables `allow.everyone.if.no.acl.found`.
    const relevant = [...own, ...rules.slice(0, 1), ...clusterRules]
    const from = (host: string): UserAccess => {
      const may = (operation: Acl['operation']): Verdict =>
        explainDecision(relevant, settings, { ...topic, principal, host, operation })
      return {
        principal,
        host,
        read: may('read'),
        write: may('write'),
        changeSettings: may('alter-configs'),
        addPartitions: may('alter'),
        delete: may('delete'),
      }
    }
    const anyHostAccess = from('*')
    const hostAccess = [...new Set(own.map(({ host }) => host))].sort().map(from)
    return [...hostAccess.filter((access) => decisionsKey(access) !== decisionsKey(anyHostAccess)), anyHostAccess]
  })
  return { rules, users, knowsSuperUsers }
}

function decisionsKey({ read, write, changeSettings, addPartitions, delete: remove }: UserAccess): string {
  return [read, write, changeSettings, addPartitions, remove].map(({ isAllowed }) => isAllowed).join()
}
