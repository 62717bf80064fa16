/** CreateAcls and DeleteAcls. */
import { parseIpNetwork, type Random, randomUuid, type Uuid } from '@ottla/base'
import { CLUSTER_NAME } from '@ottla/dispatch'
import { type StandardAcl, versionedRecord } from '@ottla/metadata'
import {
  AclOperation,
  type CreateAclsRequest,
  type CreateAclsRequestAclCreation,
  type CreateAclsResponse,
  createAccessControlEntryRecord,
  createCreateAclsResponse,
  createCreateAclsResponseAclCreationResult,
  createDeleteAclsResponse,
  createDeleteAclsResponseDeleteAclsFilterResult,
  createDeleteAclsResponseDeleteAclsMatchingAcl,
  createRemoveAccessControlEntryRecord,
  type DeleteAclsRequest,
  type DeleteAclsResponse,
  ErrorCode,
  type MetadataRecord,
  PatternType,
  PermissionType,
  ResourceType,
} from '@ottla/protocol'
import { ControllerError } from '../controller-error.ts'
import type { ControllerState } from '../state.ts'
import { isMatching, validateFilter } from './filter.ts'

/** Kafka's limit for the records of one request. */
const MAX_RECORDS = 10_000
/** A node that supports 4.4-IV1 matches ACLs whose host is a network (KIP-1276). An older one ignores them. */
export const CIDR_ACLS_SINCE = 32

export class AclControl {
  readonly #state: ControllerState
  readonly #random: Random
  readonly #hasAuthorizer: boolean

  constructor(state: ControllerState, random: Random, hasAuthorizer: boolean) {
    this.#state = state
    this.#random = random
    this.#hasAuthorizer = hasAuthorizer
  }

  /** ACLs that exist already are not recreated. */
  create({ creations }: CreateAclsRequest): { records: MetadataRecord[]; response: CreateAclsResponse } {
    this.#requireAuthorizer()
    const existingKeys = new Set(Array.from(this.#state.acls.values(), keyOf))
    const records: MetadataRecord[] = []
    const results = creations.map((creation) => {
      const errorMessage = validateCreation(creation)
      if (errorMessage !== null) {
        return createCreateAclsResponseAclCreationResult({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage })
      }
      const hostError = validateHost(creation.host, this.#state)
      if (hostError !== null) return createCreateAclsResponseAclCreationResult(hostError)
      const acl = aclOf(creation)
      if (!existingKeys.has(keyOf(acl))) {
        existingKeys.add(keyOf(acl))
        const record = createAccessControlEntryRecord({ id: randomUuid(this.#random), ...acl })
        records.push(versionedRecord('AccessControlEntryRecord', record, this.#state.metadataVersion))
      }
      return createCreateAclsResponseAclCreationResult()
    })
    checkSize(records.length)
    return { records, response: createCreateAclsResponse({ results }) }
  }

  delete({ filters }: DeleteAclsRequest): { records: MetadataRecord[]; response: DeleteAclsResponse } {
    this.#requireAuthorizer()
    const deleted = new Set<Uuid>()
    const filterResults = filters.map((filter) => {
      const errorMessage = validateFilter(filter)
      if (errorMessage !== null) {
        return createDeleteAclsResponseDeleteAclsFilterResult({ errorCode: ErrorCode.INVALID_REQUEST, errorMessage })
      }
      const matching = [...this.#state.acls.entries()].filter(([, acl]) => isMatching(filter, acl))
      for (const [id] of matching) deleted.add(id)
      const matchingAcls = matching.map(([, acl]) => createDeleteAclsResponseDeleteAclsMatchingAcl({ ...acl }))
      return createDeleteAclsResponseDeleteAclsFilterResult({ matchingAcls })
    })
    checkSize(deleted.size)
    const records = Array.from(deleted, (id) =>
      versionedRecord(
        'RemoveAccessControlEntryRecord',
        createRemoveAccessControlEntryRecord({ id }),
        this.#state.metadataVersion,
      ),
    )
    return { records, response: createDeleteAclsResponse({ filterResults }) }
  }

  #requireAuthorizer(): void {
    if (!this.#hasAuthorizer) throw new ControllerError(ErrorCode.SECURITY_DISABLED, 'No Authorizer is configured.')
  }
}

function checkSize(records: number): void {
  if (records <= MAX_RECORDS) return
  throw new ControllerError(
    ErrorCode.INVALID_REQUEST,
    `Cannot change more than ${MAX_RECORDS} acls in a single operation.`,
  )
}

function aclOf(creation: CreateAclsRequestAclCreation): StandardAcl {
  const { resourceType, resourceName, resourcePatternType, principal, host, operation, permissionType } = creation
  return { resourceType, resourceName, patternType: resourcePatternType, principal, host, operation, permissionType }
}

function keyOf(acl: StandardAcl): string {
  const { resourceType, resourceName, patternType, principal, host, operation, permissionType } = acl
  return JSON.stringify([resourceType, resourceName, patternType, principal, host, operation, permissionType])
}

function validateCreation(creation: CreateAclsRequestAclCreation): string | null {
  const { resourceType, resourceName, resourcePatternType, principal, operation, permissionType } = creation
  if (resourceType === ResourceType.CLUSTER && resourceName !== CLUSTER_NAME) {
    return `The only valid name for the CLUSTER resource is ${CLUSTER_NAME}`
  }
  if (resourceName === '') return 'Invalid empty resource name'
  if (resourceType < ResourceType.TOPIC || resourceType > ResourceType.USER) {
    return `Invalid resourceType ${nameOf(resourceType)}`
  }
  if (resourcePatternType < PatternType.LITERAL || resourcePatternType > PatternType.PREFIXED) {
    return `Invalid patternType ${nameOf(resourcePatternType)}`
  }
  if (operation < AclOperation.ALL || operation > AclOperation.TWO_PHASE_COMMIT) {
    return `Invalid operation ${nameOf(operation)}`
  }
  if (permissionType < PermissionType.DENY || permissionType > PermissionType.ALLOW) {
    return `Invalid permissionType ${nameOf(permissionType)}`
  }
  if (principal.includes(':')) return null
  return `Could not parse principal from \`${principal}\` (no colon is present separating the principal type from the principal name)`
}

function validateHost(host: string, state: ControllerState): { errorCode: number; errorMessage: string } | null {
  if (host === '') {
    return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage: 'The host must not be empty: use * for all hosts' }
  }
  if (!host.includes('/')) return null
  const outdatedNode = [...state.brokers.values(), ...state.controllers.values()].find(
    ({ supportedFeatures }) => (supportedFeatures.get('metadata.version')?.max ?? 0) < CIDR_ACLS_SINCE,
  )
  if (outdatedNode !== undefined) {
    const errorMessage = `Node ${outdatedNode.id} would ignore an ACL for a network: upgrade it to support metadata.version 4.4-IV1`
    return { errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage }
  }
  if (parseIpNetwork(host) !== null) return null
  const errorMessage = `Invalid CIDR notation '${host}': expected a network such as 10.0.0.0/8 or 2001:db8::/32`
  return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
}

function nameOf(code: number): string {
  return code === PatternType.ANY ? 'ANY' : code === PatternType.MATCH ? 'MATCH' : 'UNKNOWN'
}
