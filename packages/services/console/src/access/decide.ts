/** Answers "may this user do that?" with the rule that decides, like Apache Kafka's authorizer. */
import { isInNetwork, parseIpNetwork } from '@ottla/base'
import type { Acl } from '@ottla/client'
import type { Verdict } from '../api-types.ts'

export interface AccessQuestion extends Pick<Acl, 'principal' | 'operation' | 'resource' | 'name'> {
  /** The address of the client, or a network of clients. null means any address. */
  readonly host: string | null
}

/** The settings of the brokers that no client can see. */
export interface AuthorizerSettings {
  /** They may do everything. */
  readonly superUsers: ReadonlySet<string>
  /** True if everybody may use what no rule is about. */
  readonly allowsWithoutAcl: boolean
}

/** A permission for an operation includes these. */
const INCLUDED: Partial<Record<Acl['operation'], readonly Acl['operation'][]>> = {
  describe: ['read', 'write', 'delete', 'alter'],
  'describe-configs': ['alter-configs'],
}

/** Like `decide`, also for super users and for resources without rules. `settings` is null if they are unknown. */
export function verdictOf(
  acls: readonly Acl[],
  settings: AuthorizerSettings | null,
  question: AccessQuestion,
): Verdict {
  if (settings?.superUsers.has(question.principal) === true)
    return { isAllowed: true, reason: 'super user', rule: null }
  const rule = decide(acls, question)
  if (rule !== null) return { isAllowed: rule.permission === 'allow', reason: 'rule', rule }
  const isOpen = settings?.allowsWithoutAcl === true && !acls.some((acl) => isAbout(acl, question))
  return { isAllowed: isOpen, reason: isOpen ? 'no rule about it' : 'no rule', rule }
}

/** Returns the deciding rule. A rule that denies something wins over all others. null means that no rule fits. */
export function decide(acls: readonly Acl[], question: AccessQuestion): Acl | null {
  const fitting = acls.filter((acl) => isAbout(acl, question) && isFor(acl, question))
  const isSame = ({ operation }: Acl): boolean => operation === question.operation || operation === 'all'
  const denied = fitting.find((acl) => acl.permission === 'deny' && isSame(acl))
  if (denied !== undefined) return denied
  const allowed = fitting.filter(({ permission }) => permission === 'allow')
  const including = INCLUDED[question.operation] ?? []
  return allowed.find(isSame) ?? allowed.find(({ operation }) => including.includes(operation)) ?? null
}

/** True if the rule is about the resource of the question. */
export function isAbout(acl: Acl, { resource, name }: Pick<AccessQuestion, 'resource' | 'name'>): boolean {
  if (acl.resource !== resource) return false
  return acl.pattern === 'prefixed' ? name.startsWith(acl.name) : acl.name === '*' || acl.name === name
}

function isFor({ principal, host }: Acl, question: AccessQuestion): boolean {
  const isUser = principal === question.principal || principal === 'User:*'
  return isUser && (host === '*' || host === question.host || contains(host, question.host ?? ''))
}

/** True if each address of `inner` is in `outer`. Both are addresses or networks (KIP-1276). */
function contains(outer: string, inner: string): boolean {
  const [network, part] = [parseIpNetwork(outer), parseIpNetwork(inner)]
  return network !== null && part !== null && part.prefixLength >= network.prefixLength && isInNetwork(part, network)
}
