/**
 * Services execute what their control topics contain, so a pattern that happens to match one would grant the service's
 * own permissions. Unlike Apache Kafka, Ottla therefore requires a literal ACL for these resources.
 */
import {
  type ControlResources,
  isControlGroup,
  isControlTopic,
  SQL_PREFIX,
  sqlApplicationOf,
  topicPolicy,
} from '@ottla/base/system-topics'
import { AclOperation, PatternType, ResourceType, WILDCARD } from './acl-codes.ts'

export type { ControlResources }

/** True if wildcard and prefixed ACLs do not grant the operation on this resource. */
export function requiresLiteralAcl(
  custom: ControlResources,
  operation: number,
  resourceType: number,
  name: string,
): boolean {
  if (operation === AclOperation.DESCRIBE || operation === AclOperation.DESCRIBE_CONFIGS) return false
  if (resourceType === ResourceType.GROUP) return isControlGroup(name, custom)
  if (resourceType !== ResourceType.TOPIC) return false
  if (custom.topics.has(name)) return true
  return isControlTopic(name, custom) && (operation !== AclOperation.READ || topicPolicy(name).isReadRestricted)
}

/**
 * True if a matching ACL counts as literal. The names of SQL's internal topics are generated, so a prefix inside their
 * namespace counts too.
 */
export function isExplicitAcl(
  acl: { readonly patternType: number; readonly resourceName: string },
  name: string,
): boolean {
  if (acl.patternType !== PatternType.PREFIXED) return acl.resourceName !== WILDCARD
  return acl.resourceName.startsWith(SQL_PREFIX) && sqlApplicationOf(name) !== null
}
