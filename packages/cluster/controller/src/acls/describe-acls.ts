/** DescribeAcls, for brokers and controllers. */
import { type Access, isAllowedOnCluster } from '@ottla/dispatch'
import type { AclsImage } from '@ottla/metadata'
import {
  createDescribeAclsResponse,
  createDescribeAclsResponseAclDescription,
  createDescribeAclsResponseDescribeAclsResource,
  type DescribeAclsRequest,
  type DescribeAclsResponse,
  type DescribeAclsResponseDescribeAclsResource,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import { isMatching, validateFilter } from './filter.ts'

export function describeAcls(
  filter: DescribeAclsRequest,
  access: Access,
  { acls }: AclsImage,
  hasAuthorizer: boolean,
): DescribeAclsResponse {
  const refused = (errorCode: number, errorMessage: string): DescribeAclsResponse =>
    createDescribeAclsResponse({ errorCode, errorMessage })
  const unauthorized = ErrorCode.CLUSTER_AUTHORIZATION_FAILED
  if (!isAllowedOnCluster(access, 'DESCRIBE')) return refused(unauthorized, errorInfo(unauthorized).text)
  if (!hasAuthorizer) return refused(ErrorCode.SECURITY_DISABLED, 'No Authorizer is configured on the broker')
  const invalid = validateFilter(filter)
  if (invalid !== null) return refused(ErrorCode.INVALID_REQUEST, invalid)
  const resources = new Map<string, DescribeAclsResponseDescribeAclsResource>()
  for (const acl of acls.values()) {
    if (!isMatching(filter, acl)) continue
    const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl
    const key = `${resourceType} ${patternType} ${resourceName}`
    let resource = resources.get(key)
    if (resource === undefined) {
      resource = createDescribeAclsResponseDescribeAclsResource({ resourceType, resourceName, patternType })
      resources.set(key, resource)
    }
    resource.acls.push(createDescribeAclsResponseAclDescription({ principal, host, operation, permissionType }))
  }
  return createDescribeAclsResponse({ errorMessage: null, resources: [...resources.values()] })
}
