/**
 * DescribeConfigs, versions 1-4 (KIP-133, KIP-226, KIP-569, KIP-714, KIP-848).
 *
 * - The client needs DESCRIBE_CONFIGS on each topic and group, and on the cluster for the other resources.
 * - If the list of keys is null or empty, the response contains all configs. It omits keys that do not exist.
 * - v1: the source of each value, and its synonyms if the client requests them. v3: types, and documentation if the
 *   client requests it. Then every config needs a text, because Java programs that print the documentation crash if it
 *   is null.
 * - A broker describes its own configs and, under the empty name, those for all brokers. For another broker the error
 *   is INVALID_REQUEST, because clients must ask that broker itself.
 * - A broker also has the levels of its loggers.
 */
import type { LogLevels } from '@ottla/base'
import type { Access } from '@ottla/dispatch'
import {
  type ConfigEntry,
  type ConfigResolver,
  ConfigResourceType,
  ConfigSource,
  loadConfigDocumentation,
  type MetadataImage,
} from '@ottla/metadata'
import {
  createDescribeConfigsResponse,
  createDescribeConfigsResponseDescribeConfigsResourceResult,
  createDescribeConfigsResponseDescribeConfigsResult,
  createDescribeConfigsResponseDescribeConfigsSynonym,
  type DescribeConfigsRequest,
  type DescribeConfigsRequestDescribeConfigsResource,
  type DescribeConfigsResponse,
  type DescribeConfigsResponseDescribeConfigsResourceResult,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import { authorizeConfigResources } from './config-access.ts'
import { ControllerError } from './controller-error.ts'
import { validateTopicName } from './topic-names.ts'

/** The node that describes configs. */
export interface ConfiguredNode {
  readonly nodeId: number
  readonly configs: ConfigResolver
  readonly image: MetadataImage
  /** Absent if the levels cannot change. */
  readonly logLevels?: LogLevels | undefined
}

interface ApiError {
  readonly errorCode: number
  readonly errorMessage: string
}

const RESOURCE_TYPES: ReadonlySet<number> = new Set(Object.values(ConfigResourceType))

/** The response to DescribeConfigs, for clients of brokers and of controllers. */
export async function describeConfigs(
  request: DescribeConfigsRequest,
  access: Access,
  node: ConfiguredNode,
): Promise<DescribeConfigsResponse> {
  const { resources, includeSynonyms } = request
  const documentationOf = request.includeDocumentation ? await loadConfigDocumentation() : () => null
  // One resource of an unknown type makes the whole request invalid.
  const hasUnknownType = resources.some(({ resourceType }) => !RESOURCE_TYPES.has(resourceType))
  const authorizationError = authorizeConfigResources(access, 'DESCRIBE_CONFIGS', resources)
  const results = resources.map((resource) => {
    const { resourceType, resourceName } = resource
    const found = hasUnknownType
      ? invalidRequest(errorInfo(ErrorCode.INVALID_REQUEST).text)
      : (denial(authorizationError(resource)) ?? entriesOf(resource, node))
    if ('errorCode' in found) {
      return createDescribeConfigsResponseDescribeConfigsResult({ ...found, resourceType, resourceName })
    }
    const configs = found.entries.map((entry) => resultOf(entry, includeSynonyms, documentationOf(entry.name)))
    return createDescribeConfigsResponseDescribeConfigsResult({ resourceType, resourceName, configs })
  })
  return createDescribeConfigsResponse({ results })
}

type LookupResult = { readonly entries: readonly ConfigEntry[] } | ApiError

function entriesOf(resource: DescribeConfigsRequestDescribeConfigsResource, node: ConfiguredNode): LookupResult {
  const found = allEntriesOf(resource, node)
  const keys = resource.configurationKeys
  if ('errorCode' in found || keys === null || keys.length === 0) return found
  const requested = new Set(keys)
  return { entries: found.entries.filter(({ name }) => requested.has(name)) }
}

function allEntriesOf(resource: DescribeConfigsRequestDescribeConfigsResource, node: ConfiguredNode): LookupResult {
  const { resourceType, resourceName: name } = resource
  const { configs, image } = node
  const overrides = image.configs.of(resourceType, name)
  switch (resourceType) {
    case ConfigResourceType.TOPIC:
      return missingTopic(name, node) ?? { entries: configs.describeTopic(overrides) }
    case ConfigResourceType.BROKER:
      if (name === '') return { entries: configs.describeDefaultBroker() }
      return validateBrokerName(name, node) ?? { entries: configs.describeBroker() }
    case ConfigResourceType.CLIENT_METRICS:
      if (name === '') return invalidRequest('Client metrics subscription name must not be empty')
      return { entries: configs.describeClientMetrics(overrides) }
    case ConfigResourceType.GROUP:
      if (name === '') return invalidRequest('Group name must not be empty')
      return { entries: configs.describeGroup(overrides) }
    default:
      return validateLoggerName(name, node) ?? loggers(node)
  }
}

function loggers({ logLevels }: ConfiguredNode): LookupResult {
  if (logLevels === undefined) return invalidRequest('The log levels of this node are not served.')
  const common = {
    source: ConfigSource.DYNAMIC_BROKER_LOGGER,
    sensitive: false,
    readOnly: false,
    type: 0,
    synonyms: [],
  }
  return { entries: logLevels.names().map((name) => ({ name, value: logLevels.levelOf(name), ...common })) }
}

function missingTopic(name: string, node: ConfiguredNode): ApiError | null {
  try {
    validateTopicName(name)
  } catch (error) {
    if (!(error instanceof ControllerError)) throw error
    return { errorCode: error.errorCode, errorMessage: error.message }
  }
  if (node.image.topics.topic(name) !== undefined) return null
  return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: '' }
}

function validateBrokerName(name: string, node: ConfiguredNode): ApiError | null {
  const refusal = validateBrokerId(name)
  if (refusal !== null || Number(name) === node.nodeId) return refusal
  return invalidRequest(`Unexpected broker id, expected ${node.nodeId} or empty string, but received ${name}`)
}

function validateLoggerName(name: string, node: ConfiguredNode): ApiError | null {
  if (name === '') return invalidRequest('Broker id must not be empty')
  const refusal = validateBrokerId(name)
  if (refusal !== null || Number(name) === node.nodeId) return refusal
  return invalidRequest(`Unexpected broker id, expected ${node.nodeId} but received ${name}`)
}

function validateBrokerId(name: string): ApiError | null {
  return /^[+-]?\d+$/.test(name) ? null : invalidRequest(`Broker id must be an integer, but it is: ${name}`)
}

function resultOf(
  entry: ConfigEntry,
  synonyms: boolean,
  documentation: string | null,
): DescribeConfigsResponseDescribeConfigsResourceResult {
  return createDescribeConfigsResponseDescribeConfigsResourceResult({
    name: entry.name,
    value: entry.value,
    readOnly: entry.readOnly,
    configSource: entry.source,
    isSensitive: entry.sensitive,
    synonyms: synonyms
      ? entry.synonyms.map((synonym) => createDescribeConfigsResponseDescribeConfigsSynonym(synonym))
      : [],
    configType: entry.type,
    documentation,
  })
}

function denial(errorCode: number): ApiError | null {
  return errorCode === ErrorCode.NONE ? null : { errorCode, errorMessage: errorInfo(errorCode).text }
}

function invalidRequest(errorMessage: string): ApiError {
  return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
}
