/**
 * DescribeClientQuotas, versions 0-1 (KIP-546): lists the limits of users, client ids and addresses. The client needs
 * DESCRIBE_CONFIGS on the cluster.
 *
 * - Each component of the filter asks for one name, for the default, or for any name of a type. An entity must match
 *   all of them.
 * - With `strict`, the entity must have no other types. v1 is flexible.
 */
import { isAllowedOnCluster } from '@ottla/dispatch'
import type { ClientQuotaEntity } from '@ottla/metadata'
import {
  createDescribeClientQuotasResponse,
  createDescribeClientQuotasResponseEntityData,
  createDescribeClientQuotasResponseEntryData,
  createDescribeClientQuotasResponseValueData,
  type DescribeClientQuotasRequest,
  type DescribeClientQuotasRequestComponentData,
  DescribeClientQuotasRequestType,
  type DescribeClientQuotasResponse,
  DescribeClientQuotasResponseType,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

const MATCH_EXACT = 0
const MATCH_DEFAULT = 1
const MATCH_ANY = 2

export const describeClientQuotasHandler: AnyHandler = handler<
  DescribeClientQuotasRequest,
  DescribeClientQuotasResponse
>({
  request: DescribeClientQuotasRequestType,
  response: DescribeClientQuotasResponseType,
  handle: describe,
})

function describe({ components, strict }: DescribeClientQuotasRequest, call: Call): DescribeClientQuotasResponse {
  const refused = (errorCode: number, errorMessage: string): DescribeClientQuotasResponse =>
    createDescribeClientQuotasResponse({ errorCode, errorMessage, entries: null })
  if (!isAllowedOnCluster(call, 'DESCRIBE_CONFIGS')) {
    const errorCode = ErrorCode.CLUSTER_AUTHORIZATION_FAILED
    return refused(errorCode, errorInfo(errorCode).text)
  }
  const types = new Set<string>()
  for (const component of components) {
    const { entityType } = component
    if (types.has(entityType)) {
      return refused(ErrorCode.INVALID_REQUEST, `Entity type ${entityType} cannot appear more than once in the filter.`)
    }
    types.add(entityType)
    const problem = componentError(component)
    if (problem !== null) return refused(...problem)
  }
  if (types.has('ip') && types.size > 1) {
    return refused(
      ErrorCode.INVALID_REQUEST,
      'Invalid entity filter component combination: ip cannot be combined with user or client-id.',
    )
  }
  const entries = []
  for (const { entity, quotas } of call.broker.metadata.image.clientQuotas.entities.values()) {
    if (strict && entity.size !== components.length) continue
    if (!components.every((component) => matches(entity, component))) continue
    entries.push(
      createDescribeClientQuotasResponseEntryData({
        entity: Array.from(entity, ([entityType, entityName]) =>
          createDescribeClientQuotasResponseEntityData({ entityType, entityName }),
        ),
        values: Array.from(quotas, ([key, value]) => createDescribeClientQuotasResponseValueData({ key, value })),
      }),
    )
  }
  return createDescribeClientQuotasResponse({ entries })
}

function componentError({
  entityType,
  matchType,
  match,
}: DescribeClientQuotasRequestComponentData): [errorCode: number, message: string] | null {
  if (entityType === '') return [ErrorCode.INVALID_REQUEST, 'Invalid empty entity type.']
  if (!['user', 'client-id', 'ip'].includes(entityType)) {
    return [ErrorCode.UNSUPPORTED_VERSION, `Unsupported entity type ${entityType}`]
  }
  if (matchType === MATCH_EXACT) {
    return match === null ? [ErrorCode.INVALID_REQUEST, 'An exact-match filter requires a name.'] : null
  }
  if (matchType !== MATCH_DEFAULT && matchType !== MATCH_ANY) {
    return [ErrorCode.INVALID_REQUEST, `Unknown match type ${matchType}`]
  }
  return match === null ? null : [ErrorCode.INVALID_REQUEST, 'Only an exact-match filter can have a name.']
}

function matches(
  entity: ClientQuotaEntity,
  { entityType, matchType, match }: DescribeClientQuotasRequestComponentData,
): boolean {
  const name = entity.get(entityType)
  return name !== undefined && (matchType === MATCH_ANY || name === match)
}
