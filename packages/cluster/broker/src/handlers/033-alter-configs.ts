/**
 * AlterConfigs, versions 0-2 (KIP-133): replaces all configs of a resource. Configs that are not in the request get
 * their defaults again. New clients use IncrementalAlterConfigs instead.
 *
 * A client must send a broker's configs to that broker. The empty name means all brokers.
 */
import { authorizeConfigResources } from '@ottla/controller'
import { ConfigResourceType } from '@ottla/metadata'
import {
  type AlterConfigsRequest,
  type AlterConfigsRequestAlterConfigsResource,
  AlterConfigsRequestType,
  type AlterConfigsResponse,
  AlterConfigsResponseType,
  createAlterConfigsResponse,
  createAlterConfigsResponseAlterConfigsResourceResponse,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import {
  authorizationRefusal,
  changeResources,
  invalidRequest,
  type Refusal,
  validateBrokerConfigs,
} from '../config/config-changes.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const alterConfigsHandler: AnyHandler = handler<AlterConfigsRequest, AlterConfigsResponse>({
  request: AlterConfigsRequestType,
  response: AlterConfigsResponseType,
  handle: alterConfigs,
})

async function alterConfigs(request: AlterConfigsRequest, call: Call): Promise<AlterConfigsResponse> {
  const { broker } = call
  const authorizationError = authorizeConfigResources(call, 'ALTER_CONFIGS', request.resources)
  const results = await changeResources(
    request.resources,
    (resource) => authorizationRefusal(authorizationError(resource)) ?? validateResource(broker, resource),
    async (resources) =>
      (await broker.controller.forward(AlterConfigsRequestType, { ...request, resources }, call)).responses,
  )
  await broker.metadata.caughtUp()
  return createAlterConfigsResponse({
    responses: results.map((result) => createAlterConfigsResponseAlterConfigsResourceResponse(result)),
  })
}

function validateResource(broker: Broker, resource: AlterConfigsRequestAlterConfigsResource): Refusal | null {
  const { resourceType, resourceName, configs } = resource
  const after = new Map<string, string>()
  const nulls: string[] = []
  for (const { name, value } of configs) {
    if (value === null) nulls.push(name)
    else after.set(name, value)
  }
  if (new Set(configs.map(({ name }) => name)).size < configs.length) {
    return invalidRequest('Error due to duplicate config keys')
  }
  if (nulls.length > 0) return invalidRequest(`Null value not supported for : ${nulls.join(', ')}`)
  switch (resourceType) {
    case ConfigResourceType.BROKER:
      return validateBrokerConfigs(broker, resourceName, after)
    case ConfigResourceType.TOPIC:
    case ConfigResourceType.CLIENT_METRICS:
    case ConfigResourceType.GROUP:
      return null
    default:
      return invalidRequest(`Unknown resource type ${resourceType}`)
  }
}
