/**
 * Services execute what their control topics contain, so a pattern that happens to match one would grant the service's
 * own permissions. Unlike Apache Kafka, Ottla therefore requires a literal ACL for these resources.
 */
import { isControlGroup, isControlTopic, topicPolicy } from '@ottla/base/system-topics'
import { AclOperation, ResourceType } from './acl-codes.ts'

/** The control topics and groups with custom names. Those with default names are always included. */
export interface ControlResources {
  readonly topics: ReadonlySet<string>
  readonly groups: ReadonlySet<string>
}

/** True if wildcard and prefixed ACLs do not grant the operation on this resource. */
export function requiresLiteralAcl(
  custom: ControlResources,
  operation: number,
  resourceType: number,
  name: string,
): boolean {
  if (operation === AclOperation.DESCRIBE || operation === AclOperation.DESCRIBE_CONFIGS) return false
  if (resourceType === ResourceType.GROUP) return isControlGroup(name) || custom.groups.has(name)
  if (resourceType !== ResourceType.TOPIC) return false
  if (custom.topics.has(name)) return true
  return isControlTopic(name) && (operation !== AclOperation.READ || topicPolicy(name).isReadRestricted)
}
