/** Explains the authorizer's decision in the terms of the admin client. */

import { isInNetwork, parseIpNetwork } from '@ottla/base'
import type { Acl } from '@ottla/client'
import { bindingOf } from '@ottla/client/internal'
import {
  type AclBinding,
  AclIndex,
  AclOperation,
  type AuthorizerSettings,
  CLUSTER_NAME,
  isAllowed,
  ResourceType,
  requiresLiteralAcl,
} from '@ottla/protocol'
import type { AccessResponse, Verdict } from '../api-types.ts'
import { ApiError } from '../http/route.ts'

type Index = AclIndex<AclBinding & { acl: Acl }>

export interface AccessRequest extends Pick<Acl, 'principal' | 'operation' | 'resource' | 'name'> {
  /** The address of the client, or a network of clients. null means any address. */
  readonly host: string | null
}

/** A request can stand for many addresses. The hosts among them that get the opposite result are its exceptions. */
export function explainAccess(
  acls: readonly Acl[],
  settings: AuthorizerSettings | null,
  request: AccessRequest,
): Verdict & Pick<AccessResponse, 'exceptions'> {
  const { host: asked } = request
  if (asked !== null && asked !== '*' && parseIpNetwork(asked) === null) {
    throw new ApiError(400, 'INVALID_REQUEST', `${asked} is not an IP address or a network`)
  }
  const index = buildAclIndex(acls, settings)
  const verdict = decideFully(index, settings, request)
  const scope = asked === null ? null : parseIpNetwork(asked)
  const hosts = [...new Set(acls.map(({ host }) => host))].filter((host) => {
    const network = parseIpNetwork(host)
    return (
      network !== null && (scope === null || (network.prefixLength > scope.prefixLength && isInNetwork(network, scope)))
    )
  })
  const byHost = hosts.sort().map((host) => ({ host, ...decideFully(index, settings, { ...request, host }) }))
  return { ...verdict, exceptions: byHost.filter(({ isAllowed }) => isAllowed !== verdict.isAllowed) }
}

/** `settings` is null if they are unknown, because no client can read them. */
export function explainDecision(
  acls: readonly Acl[],
  settings: AuthorizerSettings | null,
  request: AccessRequest,
): Verdict {
  return decideFully(buildAclIndex(acls, settings), settings, request)
}

function decideFully(index: Index, settings: AuthorizerSettings | null, request: AccessRequest): Verdict {
  const { resource, operation, name } = request
  const direct = decide(index, request)
  if (direct.isAllowed || resource !== 'topic' || (operation !== 'create' && operation !== 'delete')) return direct
  // Like `authorizeOnClusterOrTopics` in a broker: the cluster's grant overrides a denial, but stops at control topics.
  const onCluster = (operation: Acl['operation']): Verdict =>
    decide(index, { ...request, operation, resource: 'cluster', name: CLUSTER_NAME })
  const inherited = onCluster(operation)
  if (!inherited.isAllowed) return direct
  const control = settings?.controlResources ?? null
  const isCovered =
    control === null ||
    !requiresLiteralAcl(control, AclOperation.WRITE, ResourceType.TOPIC, name) ||
    (operation === 'create' && decide(index, { ...request, operation: 'write' }).isAllowed) ||
    onCluster('alter').isAllowed ||
    onCluster('cluster-action').isAllowed
  if (isCovered) return inherited
  return direct.rule === null ? { ...direct, reason: 'no literal rule' } : direct
}

function decide(index: Index, request: AccessRequest): Verdict {
  const { principal, host, name } = request
  const { operation, resourceType } = bindingOf({ ...request, host: '*', pattern: 'literal', permission: 'allow' })
  const decision = index.decide({ principal, clientHost: host ?? '*' }, operation, resourceType, name)
  if (typeof decision === 'string') return { isAllowed: isAllowed(decision), reason: decision, rule: null }
  return { isAllowed: isAllowed(decision), reason: 'rule', rule: decision.acl }
}

export function aclsOfTopic(acls: readonly Acl[], topic: string): Acl[] {
  return buildAclIndex(acls, null)
    .of(ResourceType.TOPIC, topic)
    .map(({ acl }) => acl)
}

function buildAclIndex(acls: readonly Acl[], settings: AuthorizerSettings | null): Index {
  const bindings = acls.map((acl) => ({ ...bindingOf(acl), acl }))
  return new AclIndex(bindings, settings ?? undefined)
}
