/**
 * Ties a persistent query to the permissions of its author. The server stores no credentials, so it cannot ask a broker
 * on the author's behalf later. Instead, it records which ACLs applied when a broker authorized the author, and watches
 * for changes that could revoke the permission.
 */
import { UNMASK_PREFIX } from '@ottla/base/system-topics'
import { type Acl, type Kafka, KafkaError } from '@ottla/client'
import { mayAlterCluster } from '@ottla/client/internal'
import type { Caller } from '@ottla/service-kit'
import type { PersistentQuery } from '@ottla/sql'
import { FORBIDDEN, ServerError } from '../errors.ts'

interface Permission {
  readonly operation: 'read' | 'write' | 'alter-configs'
  readonly topic: string
}

/** The hosts are those of the matching ACLs. The server does not know the address under which brokers see it. */
export interface Grant extends Permission {
  readonly principal: string
  /** Empty if the topic was open because it had no ACLs. */
  readonly allowedHosts: readonly string[]
  readonly deniedHosts: readonly string[]
}

/** Resolves to null if the cluster has no authorizer. */
export async function topicAcls(kafka: Kafka): Promise<Acl[] | null> {
  try {
    return await kafka.admin().acls.list({ resource: 'topic' })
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

function aclsOf(acls: readonly Acl[], topic: string): Acl[] {
  return acls.filter(({ pattern, name }) =>
    pattern === 'prefixed' ? topic.startsWith(name) : name === topic || name === '*',
  )
}

function grantOf(acls: readonly Acl[], principal: string, { operation, topic }: Permission): Grant {
  const matching = aclsOf(acls, topic).filter(
    (acl) => [principal, 'User:*'].includes(acl.principal) && [operation, 'all'].includes(acl.operation),
  )
  const hostsOf = (permission: Acl['permission']): string[] =>
    matching.filter((acl) => acl.permission === permission).map(({ host }) => host)
  return { principal, operation, topic, allowedHosts: hostsOf('allow'), deniedHosts: hostsOf('deny') }
}

/** The grants on which a query depends. A broker must have authorized the caller. Rejects with ServerError. */
export async function grantsFor(query: PersistentQuery, caller: Caller, acls: readonly Acl[]): Promise<Grant[]> {
  const grantsOf = (principal: string): Grant[] => permissionsOf(query).map((one) => grantOf(acls, principal, one))
  const isValid = (grants: readonly Grant[]): boolean => findRevoked(grants, acls) === null
  const own = grantsOf(caller.principal.replace(/^Bearer:/, 'User:'))
  if (isValid(own) && own.every(({ allowedHosts }) => allowedHosts.length > 0)) return own
  // Brokers do not reveal their super users. An administrator who needs no ACL counts as one.
  if ((await mayAlterCluster(caller.kafka.engine)) === true) return []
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

/** Describes the first grant that may no longer hold, or returns null. */
export function findRevoked(grants: readonly Grant[], acls: readonly Acl[]): string | null {
  const revoked = grants.find((grant) => {
    const now = grantOf(acls, grant.principal, grant)
    if (now.deniedHosts.some((host) => host === '*' || !grant.deniedHosts.includes(host))) return true
    if (now.allowedHosts.includes('*')) return false
    if (grant.allowedHosts.length === 0) return aclsOf(acls, grant.topic).length > 0
    return grant.allowedHosts.some((host) => !now.allowedHosts.includes(host))
  })
  if (revoked === undefined) return null
  const operation = revoked.operation.toUpperCase().replace('-', '_')
  return `its author no longer has the permission ${operation} for the topic ${revoked.topic}. Grant it, or create the query again`
}
