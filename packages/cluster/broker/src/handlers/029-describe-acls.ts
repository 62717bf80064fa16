/**
 * DescribeAcls, versions 1-3 (KIP-140, KIP-290). The client needs DESCRIBE on the cluster. Without an authorizer, the
 * error is SECURITY_DISABLED.
 */
import { describeAcls } from '@ottla/controller'
import {
  type DescribeAclsRequest,
  DescribeAclsRequestType,
  type DescribeAclsResponse,
  DescribeAclsResponseType,
} from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'

export const describeAclsHandler: AnyHandler = handler<DescribeAclsRequest, DescribeAclsResponse>({
  request: DescribeAclsRequestType,
  response: DescribeAclsResponseType,
  handle: (request, call) => {
    const { metadata, config } = call.broker
    return describeAcls(request, call, metadata.image.acls, config.hasAuthorizer)
  },
})
