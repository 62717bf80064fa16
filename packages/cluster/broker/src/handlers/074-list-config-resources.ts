/**
 * ListConfigResources, versions 0-1 (KIP-1000, KIP-1142): the resources that may have configs.
 *
 * - The client needs DESCRIBE_CONFIGS on the cluster.
 * - v0 was called ListClientMetricsResources, and lists only client metrics. v1: the client chooses the types. An empty
 *   list means all types.
 * - The response contains all topics and brokers that exist, and the groups and client metrics that have configs.
 */
import { isAllowedOnCluster } from '@ottla/dispatch'
import { ConfigResourceType } from '@ottla/metadata'
import {
  createListConfigResourcesResponse,
  createListConfigResourcesResponseConfigResource,
  ErrorCode,
  type ListConfigResourcesRequest,
  ListConfigResourcesRequestType,
  type ListConfigResourcesResponse,
  ListConfigResourcesResponseType,
} from '@ottla/protocol'
import { addressOf } from '../cluster/leader-endpoint.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

/** In the order of the response. */
const ALL_TYPES: readonly number[] = [
  ConfigResourceType.GROUP,
  ConfigResourceType.CLIENT_METRICS,
  ConfigResourceType.BROKER_LOGGER,
  ConfigResourceType.BROKER,
  ConfigResourceType.TOPIC,
]

export const listConfigResourcesHandler: AnyHandler = handler<ListConfigResourcesRequest, ListConfigResourcesResponse>({
  request: ListConfigResourcesRequestType,
  response: ListConfigResourcesResponseType,
  handle: listConfigResources,
})

function listConfigResources(request: ListConfigResourcesRequest, call: Call): ListConfigResourcesResponse {
  if (!isAllowedOnCluster(call, 'DESCRIBE_CONFIGS')) {
    return createListConfigResourcesResponse({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED })
  }
  const supported = call.apiVersion === 0 ? [ConfigResourceType.CLIENT_METRICS] : ALL_TYPES
  const requested = call.apiVersion === 0 || request.resourceTypes.length === 0 ? supported : request.resourceTypes
  if (requested.some((type) => !supported.includes(type))) {
    return createListConfigResourcesResponse({ errorCode: ErrorCode.UNSUPPORTED_VERSION })
  }
  const configResources = supported
    .filter((type) => requested.includes(type))
    .flatMap((resourceType) => namesOf(resourceType, call).map((resourceName) => ({ resourceName, resourceType })))
    .map((resource) => createListConfigResourcesResponseConfigResource(resource))
  return createListConfigResourcesResponse({ configResources })
}

function namesOf(resourceType: number, { broker, connection }: Call): string[] {
  const { image } = broker.metadata
  switch (resourceType) {
    case ConfigResourceType.TOPIC:
      return image.topics.names()
    case ConfigResourceType.BROKER:
    case ConfigResourceType.BROKER_LOGGER:
      return [...image.cluster.brokers.values()]
        .filter((registration) => addressOf(broker, registration, connection) !== null)
        .map(({ id }) => String(id))
    default:
      return [...image.configs.resources.values()]
        .filter(({ resource, data }) => resource.type === resourceType && data.size > 0)
        .map(({ resource }) => resource.name)
        .sort()
  }
}
