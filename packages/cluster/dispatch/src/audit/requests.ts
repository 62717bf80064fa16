/** Derives the audit events of a request from its response. */
import { ErrorCode, errorInfo } from '@ottla/protocol'
import type { Operation, ResourceKind } from '../authorization.ts'
import { changesOf, type Fields, type TopicNameLookup } from './changes.ts'
import type { AuditEventInit } from './event.ts'

/** A permission that the client does not have. */
export interface Denial {
  readonly operation: Operation
  readonly kind: ResourceKind
  readonly names: readonly string[]
}

export interface AuditedRequest {
  readonly apiKey: number
  readonly api: string
  readonly request: object
  /** null if no response is sent. */
  readonly response: object | null
  readonly principal: string
  readonly host: string
  readonly denials: readonly Denial[]
}

type Outcome = Pick<AuditEventInit, 'event' | 'resource' | 'errors' | 'details'>

interface MissingPermission {
  readonly operation: Operation
  readonly kind: ResourceKind
  readonly name: string
}

const AUTHORIZATION_ERRORS: Readonly<Record<ResourceKind, number>> = {
  TOPIC: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  GROUP: ErrorCode.GROUP_AUTHORIZATION_FAILED,
  CLUSTER: ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  TRANSACTIONAL_ID: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  DELEGATION_TOKEN: ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED,
  USER: ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED,
}
const AUTHORIZATION_ERROR_CODES: ReadonlySet<number> = new Set(Object.values(AUTHORIZATION_ERRORS))
/** The fields that name a resource in responses. */
const NAME_FIELDS = ['name', 'topic', 'topicName', 'groupId', 'resourceName', 'transactionalId', 'key']
/** Redacted fields. Bytes may be keys, config values may be passwords, and offset metadata is private. */
const REDACTED_FIELDS: ReadonlySet<string> = new Set(['value', 'committedMetadata', 'unknownTags', 'timeoutMs'])

/** Per request. Far fewer events fit into a sender's quota. */
const MAX_DENIED_RESOURCES = 5000
/** More list items than an abridged event can hold. */
const MAX_LIST_ITEMS = 4000

/** The outcomes of a mutating request. */
export function* changeOutcomes(audited: AuditedRequest, topicName: TopicNameLookup): Generator<Outcome> {
  const { apiKey, request, response, denials } = audited
  const missing = missingByResource(denials)
  for (const { resource, errorCode, details } of changesOf(apiKey, request as Fields, response as Fields, topicName)) {
    const errors = errorCode === ErrorCode.NONE ? [] : [errorInfo(errorCode).name]
    if (!AUTHORIZATION_ERROR_CODES.has(errorCode)) {
      yield { event: 'change', resource, errors, details }
      continue
    }
    const permissions =
      missing.get(`${resource.type} ${resource.name}`) ?? missing.get(`TOPIC ${String(details['topic'])}`)
    yield { event: 'refused', resource, errors, details: permissions ?? details }
  }
}

/** The outcomes of other requests. Many checks only filter a response, so a denial counts only with an error. */
export function refusalOutcomes({ request, response, denials }: AuditedRequest): Outcome[] {
  const missing = [...missingByResource(denials).values()]
  const refusedNames = new Map<string, boolean | null>(missing.map(([first]) => [first!.name, null]))
  const codes = response === null ? AUTHORIZATION_ERROR_CODES : findAuthorizationErrors(response, refusedNames)
  const outcomes: Outcome[] = []
  for (const details of missing) {
    const { kind, name } = details[0]!
    if (!codes.has(AUTHORIZATION_ERRORS[kind]) || refusedNames.get(name) === false) continue
    outcomes.push({
      event: 'refused',
      resource: { type: kind, name },
      errors: [errorInfo(AUTHORIZATION_ERRORS[kind]).name],
      details,
    })
  }
  if (outcomes.length > 0 || response === null || codes.size === 0) return outcomes
  return [
    { event: 'refused', resource: null, errors: Array.from(codes, (code) => errorInfo(code).name), details: request },
  ]
}

function missingByResource(denials: readonly Denial[]): Map<string, MissingPermission[]> {
  const missing = new Map<string, MissingPermission[]>()
  for (const { operation, kind, names } of denials) {
    for (const name of names) {
      if (missing.size >= MAX_DENIED_RESOURCES) return missing
      const permissions = missing.get(`${kind} ${name}`) ?? []
      if (!permissions.some((permission) => permission.operation === operation)) {
        permissions.push({ operation, kind, name })
      }
      missing.set(`${kind} ${name}`, permissions)
    }
  }
  return missing
}

/** Returns the authorization error codes in a response, and records which of the resources in `byName` have one. */
function findAuthorizationErrors(response: object, byName: Map<string, boolean | null>): Set<number> {
  const codes = new Set<number>()
  const visit = (value: unknown): boolean => {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return false
    if (Array.isArray(value)) return value.reduce<boolean>((isRefused, item) => visit(item) || isRefused, false)
    const { errorCode } = value as { readonly errorCode?: number }
    let isRefused = errorCode !== undefined && AUTHORIZATION_ERROR_CODES.has(errorCode)
    if (isRefused) codes.add(errorCode!)
    let name: string | undefined
    for (const key in value) {
      const field = (value as Fields)[key]
      if (typeof field === 'string' && NAME_FIELDS.includes(key)) name ??= field
      else if (visit(field)) isRefused = true
    }
    if (name !== undefined && byName.has(name)) byName.set(name, isRefused || byName.get(name) === true)
    return isRefused
  }
  visit(response)
  return codes
}

export function withoutSecrets(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((item, index) => (index < MAX_LIST_ITEMS ? withoutSecrets(item) : null))
  const visible = Object.entries(value).filter(
    ([key, field]) => field !== null && field !== undefined && !ArrayBuffer.isView(field) && !REDACTED_FIELDS.has(key),
  )
  return Object.fromEntries(visible.map(([key, field]) => [key, withoutSecrets(field)]))
}
