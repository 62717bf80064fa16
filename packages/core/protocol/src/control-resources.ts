/**
 * Services execute what their control topics contain, so a pattern that happens to match one would grant the service's
 * own permissions. Unlike Apache Kafka, Ottla therefore requires a literal ACL for these resources.
 */
import {
  type ControlResources,
  isControlGroup,
  isControlTopic,
  isSqlGroup,
  isSqlTransactionalId,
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
  if (belongsToSqlQuery(resourceType, name)) return true
  if (resourceType === ResourceType.GROUP) return isControlGroup(name, custom)
  if (resourceType !== ResourceType.TOPIC) return false
  if (custom.topics.has(name)) return true
  return isControlTopic(name, custom) && (operation !== AclOperation.READ || topicPolicy(name).isReadRestricted)
}

/**
 * True if a matching ACL counts as literal. The names of a SQL query's resources are generated, so a prefix inside
 * their namespace counts too.
 */
export function isExplicitAcl(
  acl: { readonly resourceType: number; readonly patternType: number; readonly resourceName: string },
  name: string,
): boolean {
  if (acl.patternType !== PatternType.PREFIXED) return acl.resourceName !== WILDCARD
  return acl.resourceName.startsWith(SQL_PREFIX) && belongsToSqlQuery(acl.resourceType, name)
}

function belongsToSqlQuery(resourceType: number, name: string): boolean {
  if (resourceType === ResourceType.GROUP) return isSqlGroup(name)
  if (resourceType === ResourceType.TRANSACTIONAL_ID) return isSqlTransactionalId(name)
  return resourceType === ResourceType.TOPIC && sqlApplicationOf(name) !== null
}
