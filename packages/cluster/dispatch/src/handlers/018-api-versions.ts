/**
 * ApiVersions, versions 0-5 (KIP-35, KIP-511, KIP-584, KIP-1242).
 *
 * - The server responds to every version. If it does not know the version, the response has version 0 and the error
 *   UNSUPPORTED_VERSION, and lists only the versions of ApiVersions. Then the client sends the request again in one of
 *   them.
 * - During a SASL exchange the error is ILLEGAL_SASL_STATE, and the connection closes.
 * - v3: the client sends the name and version of its software. If they contain characters that Kafka does not allow,
 *   the error is INVALID_REQUEST.
 * - Below v4 the response omits features whose lowest version is 0, because older clients reject them (KAFKA-17492).
 * - v5: the client can send the cluster id and the node id that it expects. If only one of them is set, the error is
 *   INVALID_REQUEST. If this is another node, the error is REBOOTSTRAP_REQUIRED.
 *
 * The response lists the APIs of the listener's table, so it never offers an API that has no handler.
 */
import {
  ApiKey,
  type ApiVersionsRequest,
  ApiVersionsRequestType,
  type ApiVersionsResponse,
  type ApiVersionsResponseApiVersion,
  ApiVersionsResponseType,
  createApiVersionsResponse,
  createApiVersionsResponseFinalizedFeatureKey,
  createApiVersionsResponseSupportedFeatureKey,
  ErrorCode,
  supportedFeatures,
} from '@ottla/protocol'
import { type AnyHandler, type BaseCall, handler } from '../handler.ts'
import type { NodeInfo } from '../node-info.ts'

/** Kafka's pattern: letters and digits, with dots and dashes between them. */
const CLIENT_SOFTWARE_PATTERN = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/

const NO_NODE = -1

export const apiVersionsHandler: AnyHandler = handler<ApiVersionsRequest, ApiVersionsResponse>({
  request: ApiVersionsRequestType,
  response: ApiVersionsResponseType,
  handle: apiVersions,
})

function apiVersions(request: ApiVersionsRequest, call: BaseCall): ApiVersionsResponse {
  const { node, connection, apiVersion } = call
  if (connection.sasl?.isAuthenticating === true) {
    call.frame.connection.closeInOrder({ kind: 'refused', detail: 'ApiVersions was received during a SASL exchange' })
    return createApiVersionsResponse({ errorCode: ErrorCode.ILLEGAL_SASL_STATE })
  }
  if ((request.clusterId === null) !== (request.nodeId === NO_NODE)) {
    return createApiVersionsResponse({ errorCode: ErrorCode.INVALID_REQUEST })
  }
  if (apiVersion >= 3) {
    const { clientSoftwareName, clientSoftwareVersion } = request
    if (!CLIENT_SOFTWARE_PATTERN.test(clientSoftwareName) || !CLIENT_SOFTWARE_PATTERN.test(clientSoftwareVersion)) {
      return createApiVersionsResponse({ errorCode: ErrorCode.INVALID_REQUEST })
    }
    connection.clientSoftwareName = clientSoftwareName
    connection.clientSoftwareVersion = clientSoftwareVersion
  }
  if (isMisrouted(request, node)) return createApiVersionsResponse({ errorCode: ErrorCode.REBOOTSTRAP_REQUIRED })
  const { epoch, levels } = node.finalizedFeatures()
  return createApiVersionsResponse({
    apiKeys: call.apis.slice(),
    supportedFeatures: supportedFeatures
      .filter(({ listener, min }) => listener === connection.listenerKind && (apiVersion >= 4 || min > 0))
      .map(({ name, min, max }) =>
        createApiVersionsResponseSupportedFeatureKey({ name, minVersion: min, maxVersion: max }),
      ),
    finalizedFeaturesEpoch: epoch,
    finalizedFeatures: levels
      .filter(([, level]) => level > 0)
      .map(([name, level]) =>
        createApiVersionsResponseFinalizedFeatureKey({ name, minVersionLevel: level, maxVersionLevel: level }),
      ),
  })
}

/** Returns the response in version 0 for an unsupported version. */
export function unsupportedApiVersions(apis: readonly ApiVersionsResponseApiVersion[]): ApiVersionsResponse {
  const apiKeys = apis.filter(({ apiKey }) => apiKey === ApiKey.ApiVersions)
  return createApiVersionsResponse({ errorCode: ErrorCode.UNSUPPORTED_VERSION, apiKeys })
}

function isMisrouted({ clusterId, nodeId }: ApiVersionsRequest, node: NodeInfo): boolean {
  return clusterId !== null && (clusterId !== node.clusterId || nodeId !== node.nodeId)
}
