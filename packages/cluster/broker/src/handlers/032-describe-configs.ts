/** DescribeConfigs, versions 1-4. Shares `describe-configs.ts` of `@ottla/controller` with controllers. */
import { LoopBudget } from '@ottla/base'
import { describeConfigs } from '@ottla/controller'
import {
  type DescribeConfigsRequest,
  DescribeConfigsRequestType,
  type DescribeConfigsResponse,
  DescribeConfigsResponseType,
} from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'

export const describeConfigsHandler: AnyHandler = handler<DescribeConfigsRequest, DescribeConfigsResponse>({
  request: DescribeConfigsRequestType,
  response: DescribeConfigsResponseType,
  requestedNames: ({ resources }) =>
    resources.map(({ resourceType, resourceName }) => `${resourceType}:${resourceName}`),
  handle: (request, call) => {
    const { id: nodeId, metadata, logger } = call.broker
    return describeConfigs(request, call, {
      nodeId,
      configs: metadata.configs,
      image: metadata.image,
      logLevels: logger.levels,
      budget: LoopBudget.of(call.clock),
    })
  },
})
