import type { StandardAcl } from '@ottla/metadata'
import { AclOperation, PatternType, PermissionType, ResourceType, WILDCARD } from '@ottla/protocol'

/** A filter in DescribeAcls and DeleteAcls. A null field matches any value. */
export interface AclFilter {
  readonly resourceTypeFilter: number
  readonly resourceNameFilter: string | null
  readonly patternTypeFilter: number
  readonly principalFilter: string | null
  readonly hostFilter: string | null
  readonly operation: number
  readonly permissionType: number
}

/** Returns the reason why a filter is invalid, or null. */
export function validateFilter(filter: AclFilter): string | null {
  const { resourceTypeFilter, patternTypeFilter, operation, permissionType } = filter
  if (!isKnown(resourceTypeFilter, ResourceType.USER) || !isKnown(patternTypeFilter, PatternType.PREFIXED)) {
    return 'Unknown patternFilter.'
  }
  const isEntryKnown =
    isKnown(operation, AclOperation.TWO_PHASE_COMMIT) && isKnown(permissionType, PermissionType.ALLOW)
  return isEntryKnown ? null : 'Unknown entryFilter.'
}

export function isMatching(filter: AclFilter, acl: StandardAcl): boolean {
  const { resourceTypeFilter, principalFilter, hostFilter, operation, permissionType } = filter
  return (
    (resourceTypeFilter === ResourceType.ANY || resourceTypeFilter === acl.resourceType) &&
    hasPattern(filter, acl) &&
    (principalFilter === null || principalFilter === acl.principal) &&
    (hostFilter === null || hostFilter === acl.host) &&
    (operation === AclOperation.ANY || operation === acl.operation) &&
    (permissionType === PermissionType.ANY || permissionType === acl.permissionType)
  )
}

/** MATCH finds all patterns that apply to the resource with this name. */
function hasPattern({ patternTypeFilter, resourceNameFilter }: AclFilter, acl: StandardAcl): boolean {
  const { patternType, resourceName } = acl
  if (patternTypeFilter === PatternType.MATCH) {
    if (resourceNameFilter === null) return true
    return patternType === PatternType.PREFIXED
      ? resourceNameFilter.startsWith(resourceName)
      : resourceName === resourceNameFilter || resourceName === WILDCARD
  }
  const isType = patternTypeFilter === PatternType.ANY || patternTypeFilter === patternType
  return isType && (resourceNameFilter === null || resourceNameFilter === resourceName)
}

function isKnown(code: number, max: number): boolean {
  return code > 0 && code <= max
}
