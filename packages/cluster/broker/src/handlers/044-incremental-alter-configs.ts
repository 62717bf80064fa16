/**
 * IncrementalAlterConfigs, versions 0-1 (KIP-339): sets, deletes, appends to and subtracts from single configs of
 * topics, brokers, client metrics and groups. Either all changes of a resource are made or none. An error in one
 * resource does not affect the others.
 *
 * - A client must send a broker's configs to that broker, which checks them. The empty name means all brokers. The
 *   controller checks the configs of the other resources.
 * - The broker changes its log levels (broker loggers) itself, and does not store them.
 */
import { authorizeConfigResources, ConfigOperation } from '@ottla/controller'
import { ConfigResourceType } from '@ottla/metadata'
import {
  createIncrementalAlterConfigsResponse,
  createIncrementalAlterConfigsResponseAlterConfigsResourceResponse,
  ErrorCode,
  type IncrementalAlterConfigsRequest,
  type IncrementalAlterConfigsRequestAlterConfigsResource,
  IncrementalAlterConfigsRequestType,
  type IncrementalAlterConfigsResponse,
  IncrementalAlterConfigsResponseType,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import {
  authorizationRefusal,
  changedBrokerConfigs,
  changeResources,
  invalidRequest,
  type Refusal,
  validateBrokerConfigs,
} from '../config/config-changes.ts'
import { changeLogLevels } from '../config/logger-changes.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

type Resource = IncrementalAlterConfigsRequestAlterConfigsResource

export const incrementalAlterConfigsHandler: AnyHandler = handler<
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse
>({
  request: IncrementalAlterConfigsRequestType,
  response: IncrementalAlterConfigsResponseType,
  handle: incrementalAlterConfigs,
})

async function incrementalAlterConfigs(
  request: IncrementalAlterConfigsRequest,
  call: Call,
): Promise<IncrementalAlterConfigsResponse> {
  const { broker } = call
  const authorizationError = authorizeConfigResources(call, 'ALTER_CONFIGS', request.resources)
  const results = await changeResources(
    request.resources,
    (resource) => authorizationRefusal(authorizationError(resource)) ?? validateResource(broker, resource),
    async (resources) => {
      const isLogger = ({ resourceType }: Resource) => resourceType === ConfigResourceType.BROKER_LOGGER
      const changed = resources.filter(isLogger).map(({ resourceType, resourceName, configs }) => {
        const refusal = changeLogLevels(broker, resourceName, configs, request.validateOnly)
        return { resourceType, resourceName, ...(refusal ?? { errorCode: ErrorCode.NONE, errorMessage: null }) }
      })
      const others = { ...request, resources: resources.filter((resource) => !isLogger(resource)) }
      if (others.resources.length === 0) return changed
      const response = await broker.controller.forward(IncrementalAlterConfigsRequestType, others, call)
      return [...changed, ...response.responses]
    },
  )
  await broker.metadata.caughtUp()
  return createIncrementalAlterConfigsResponse({
    responses: results.map((result) => createIncrementalAlterConfigsResponseAlterConfigsResourceResponse(result)),
  })
}

function validateResource(broker: Broker, { resourceType, resourceName, configs }: Resource): Refusal | null {
  if (new Set(configs.map(({ name }) => name)).size < configs.length) {
    return invalidRequest('Error due to duplicate config keys')
  }
  const nulls = configs.filter(({ value, configOperation }) => {
    return value === null && configOperation !== ConfigOperation.DELETE
  })
  if (nulls.length > 0) {
    return invalidRequest(`Null value not supported for : ${nulls.map(({ name }) => name).join(', ')}`)
  }
  switch (resourceType) {
    case ConfigResourceType.BROKER:
      return validateBrokerConfigs(broker, resourceName, changedBrokerConfigs(broker, resourceName, configs))
    case ConfigResourceType.BROKER_LOGGER:
    case ConfigResourceType.TOPIC:
    case ConfigResourceType.CLIENT_METRICS:
    case ConfigResourceType.GROUP:
      return null
    default:
      return invalidRequest(`Unknown resource type ${resourceType}`)
  }
}
