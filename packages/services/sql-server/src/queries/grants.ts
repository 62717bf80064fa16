/**
 * Ties a persistent query to the permissions of its author. The server stores no credentials, so it cannot ask a broker
 * on the author's behalf later. Instead, it records which ACLs applied when a broker authorized the author, and watches
 * for changes that could revoke the permission.
 */
import { topicPolicy, UNMASK_PREFIX } from '@ottla/base/system-topics'
import { type Acl, type Kafka, KafkaError } from '@ottla/client'
import { bindingOf, mayAlterCluster } from '@ottla/client/internal'
import { type AclBinding, AclIndex, CLUSTER_NAME, ResourceType } from '@ottla/protocol'
import type { Caller } from '@ottla/service-kit'
import type { PersistentQuery } from '@ottla/sql'
import { FORBIDDEN, ServerError } from '../errors.ts'

interface Permission {
  readonly operation: 'read' | 'write' | 'alter-configs'
  readonly topic: string
}

export type Acls = AclIndex<AclBinding & { readonly acl: Acl }>

/** The hosts of the matching ACLs. The server does not know the address under which brokers see it. */
interface Hosts {
  /** Empty if the resource was open because it had no ACLs. */
  readonly allowedHosts: readonly string[]
  readonly deniedHosts: readonly string[]
}

export interface Grant extends Permission, Hosts {
  readonly principal: string
  /** True for a control topic, where no pattern can replace the author's literal ACL. */
  readonly isLiteral?: boolean
  /** The author's ALTER for the cluster. The grant is not checked while that permission holds. */
  readonly exemption?: Hosts
}

/** Resolves to null if the cluster has no authorizer. */
export async function listAcls(kafka: Kafka): Promise<Acls | null> {
  try {
    const acls = await kafka.admin().acls.list()
    return new AclIndex(acls.map((acl) => ({ ...bindingOf(acl), acl })))
  } catch (error) {
    const code = error instanceof KafkaError ? error.code : null
    if (code === 'SECURITY_DISABLED') return null
    if (code !== 'CLUSTER_AUTHORIZATION_FAILED') throw error
    throw new ServerError(
      FORBIDDEN,
      "the SQL server's account needs DESCRIBE for the cluster, to check the permissions of a query's author",
    )
  }
}

function permissionsOf({ sources, sink, unmask }: PersistentQuery): Permission[] {
  return [
    ...sources.map(({ topic }) => ({ operation: 'read', topic }) as const),
    ...(unmask ? sources : []).map(
      ({ topic }) => ({ operation: 'alter-configs', topic: UNMASK_PREFIX + topic }) as const,
    ),
    { operation: 'write', topic: sink.topic },
  ]
}

function aclsOf(acls: Acls, topic: string): Acl[] {
  return acls.of(ResourceType.TOPIC, topic).map(({ acl }) => acl)
}

function withoutPatternGrants(acls: readonly Acl[]): Acl[] {
  return acls.filter(
    ({ permission, pattern, name }) => permission === 'deny' || (pattern === 'literal' && name !== '*'),
  )
}

function hostsOf(resourceAcls: readonly Acl[], principal: string, operation: Acl['operation']): Hosts {
  const matching = resourceAcls.filter(
    (acl) => [principal, 'User:*'].includes(acl.principal) && [operation, 'all'].includes(acl.operation),
  )
  const hostsWith = (permission: Acl['permission']): string[] =>
    matching.filter((acl) => acl.permission === permission).map(({ host }) => host)
  return { allowedHosts: hostsWith('allow'), deniedHosts: hostsWith('deny') }
}

function administratorHosts(acls: Acls, principal: string): Hosts {
  const clusterAcls = acls.of(ResourceType.CLUSTER, CLUSTER_NAME).map(({ acl }) => acl)
  return hostsOf(clusterAcls, principal, 'alter')
}

function grantOf(acls: Acls, principal: string, { operation, topic }: Permission): Grant {
  const topicAcls = aclsOf(acls, topic)
  const literal = hostsOf(withoutPatternGrants(topicAcls), principal, operation)
  if (topicPolicy(topic).isReadRestricted && literal.allowedHosts.length > 0)
    return { principal, operation, topic, ...literal, isLiteral: true }
  return { principal, operation, topic, ...hostsOf(topicAcls, principal, operation) }
}

/** The grants on which a query depends. A broker must have authorized the caller. Rejects with ServerError. */
export async function grantsFor(query: PersistentQuery, caller: Caller, acls: Acls): Promise<Grant[]> {
  const grantsOf = (principal: string): Grant[] => permissionsOf(query).map((one) => grantOf(acls, principal, one))
  const isValid = (grants: readonly Grant[]): boolean => findRevoked(grants, acls) === null
  const author = caller.principal.replace(/^Bearer:/, 'User:')
  const own = grantsOf(author)
  if (isValid(own) && own.every(({ allowedHosts }) => allowedHosts.length > 0)) return own
  if ((await mayAlterCluster(caller.kafka.engine)) === true) {
    const exemption = administratorHosts(acls, author)
    // Brokers do not reveal their super users. An administrator counts as one if no ACL explains that permission.
    return exemption.allowedHosts.length === 0 ? [] : own.map((grant) => ({ ...grant, exemption }))
  }
  if (isValid(own)) return own
  // The broker may derive a token's principal from another claim, so the query depends on everyone it could be.
  const others = caller.principal.startsWith('Bearer:')
    ? permissionsOf(query).flatMap(({ topic }) => aclsOf(acls, topic))
    : []
  const grants = [...new Set(others.map(({ principal }) => principal))].map(grantsOf).filter(isValid).flat()
  if (grants.length > 0) return grants
  throw new ServerError(FORBIDDEN, 'no ACL gives you the permissions that this query needs')
}

/** For a command without recorded grants. `author` is a caller id. */
export function assumedGrants(query: PersistentQuery, author: string): Grant[] {
  const principal = author.replace(/^user /, 'User:')
  return permissionsOf(query).map((one) => ({ ...one, principal, allowedHosts: ['*'], deniedHosts: [] }))
}

function isNarrowed(before: Hosts, now: Hosts): boolean {
  if (now.deniedHosts.some((host) => host === '*' || !before.deniedHosts.includes(host))) return true
  return !now.allowedHosts.includes('*') && before.allowedHosts.some((host) => !now.allowedHosts.includes(host))
}

function isRevoked(grant: Grant, acls: Acls): boolean {
  const { principal, operation, topic, isLiteral, exemption, allowedHosts } = grant
  if (exemption !== undefined && !isNarrowed(exemption, administratorHosts(acls, principal))) return false
  const topicAcls = aclsOf(acls, topic)
  const now = hostsOf(isLiteral === true ? withoutPatternGrants(topicAcls) : topicAcls, principal, operation)
  const isNoLongerOpen = allowedHosts.length === 0 && topicAcls.length > 0 && !now.allowedHosts.includes('*')
  return isNoLongerOpen || isNarrowed(grant, now)
}

/** Describes the first grant that may no longer hold, or returns null. */
export function findRevoked(grants: readonly Grant[], acls: Acls): string | null {
  const revoked = grants.find((grant) => isRevoked(grant, acls))
  if (revoked === undefined) return null
  const operation = revoked.operation.toUpperCase().replace('-', '_')
  return `its author no longer has the permission ${operation} for the topic ${revoked.topic}. Grant it, or create the query again`
}
