/** Explains the authorizer's decision in the terms of the admin client. */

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
import type { Verdict } from '../api-types.ts'

export interface AccessRequest extends Pick<Acl, 'principal' | 'operation' | 'resource' | 'name'> {
  /** The address of the client, or a network of clients. null means any address. */
  readonly host: string | null
}

/** `settings` is null if they are unknown, because no client can read them. */
export function explainDecision(
  acls: readonly Acl[],
  settings: AuthorizerSettings | null,
  request: AccessRequest,
): Verdict {
  const index = buildAclIndex(acls, settings)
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

function decide(index: ReturnType<typeof buildAclIndex>, request: AccessRequest): Verdict {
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

function buildAclIndex(acls: readonly Acl[], settings: AuthorizerSettings | null): AclIndex<AclBinding & { acl: Acl }> {
  const bindings = acls.map((acl) => ({ ...bindingOf(acl), acl }))
  return new AclIndex(bindings, settings ?? undefined)
}
