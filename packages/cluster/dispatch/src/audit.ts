/** The audit log: who has changed the cluster, who was refused, and which logins have failed. */
import { abridged, abridgedString, type Clock, crc32c, type Logger } from '@ottla/base'
import { ApiKey, ErrorCode, errorInfo } from '@ottla/protocol'
import type { Operation, ResourceKind } from './authorization.ts'

/** One event, as it is in the audit topic. */
export interface AuditEvent {
  /** Milliseconds since 1970. */
  readonly time: number
  readonly event: 'change' | 'refused' | 'login failed'
  /**
   * For example `User:alice`. For `login failed`: the user whose password was wrong, or empty if there is no such user.
   */
  readonly principal: string
  /** The address of the client. */
  readonly host: string
  readonly api: string
  /** The names of all errors in the response. */
  readonly errors: readonly string[]
  /**
   * For `change`: the request without secrets and values. For `refused`: the missing permissions. For `login failed`:
   * the reason.
   */
  readonly details: unknown
}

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
  readonly response: object
  readonly principal: string
  readonly host: string
  readonly denials: readonly Denial[]
}

const CHANGES: ReadonlySet<number> = new Set([
  ApiKey.CreateTopics,
  ApiKey.DeleteTopics,
  ApiKey.CreatePartitions,
  ApiKey.DeleteRecords,
  ApiKey.CreateAcls,
  ApiKey.DeleteAcls,
  ApiKey.AlterConfigs,
  ApiKey.IncrementalAlterConfigs,
  ApiKey.AlterReplicaLogDirs,
  ApiKey.AlterUserScramCredentials,
  ApiKey.AlterClientQuotas,
  ApiKey.CreateDelegationToken,
  ApiKey.RenewDelegationToken,
  ApiKey.ExpireDelegationToken,
  ApiKey.DeleteGroups,
  ApiKey.OffsetDelete,
  ApiKey.ElectLeaders,
  ApiKey.AlterPartitionReassignments,
  ApiKey.UpdateFeatures,
  ApiKey.UnregisterBroker,
  ApiKey.UnregisterController,
  ApiKey.AddRaftVoter,
  ApiKey.RemoveRaftVoter,
  ApiKey.AlterShareGroupOffsets,
  ApiKey.DeleteShareGroupOffsets,
])

/** Requests to these APIs are events, also if the client has all permissions. */
export const AUDITED_APIS: ReadonlySet<number> = new Set([...CHANGES, ApiKey.SaslAuthenticate])

const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.GROUP_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  ErrorCode.DELEGATION_TOKEN_AUTHORIZATION_FAILED,
])

/** Clients repeat refused requests many times a second. The log gets the same line again only after this time in ms. */
const QUIET_MS = 60_000
const MAX_QUIET = 10_000
const MAX_PRINCIPAL = 1000

export class AuditLog {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #publish: ((event: AuditEvent) => void) | null
  readonly #refusedAt = new Map<string, number>()

  /** `publish` gets each event, also those that the log leaves out. */
  constructor(clock: Clock, logger: Logger, publish: ((event: AuditEvent) => void) | null) {
    this.#clock = clock
    this.#logger = logger
    this.#publish = publish
  }

  /** Call it for the responses of `AUDITED_APIS`, and if the client did not have a permission. */
  answered({ apiKey, api, request, response, principal, host, denials }: AuditedRequest): void {
    const codes = errorCodesOf(response)
    const common = {
      time: this.#clock.now(),
      principal,
      host,
      api,
      errors: Array.from(codes, (code) => errorInfo(code).name),
    }
    if (apiKey === ApiKey.SaslAuthenticate) {
      const { errorMessage } = response as { readonly errorMessage?: string | null }
      if (codes.size > 0) this.#add({ ...common, event: 'login failed', details: errorMessage ?? '' })
    } else if ([...codes].some((code) => REFUSALS.has(code))) {
      this.#add({ ...common, event: 'refused', details: denials.length > 0 ? denials : withoutSecrets(request) })
    } else if (CHANGES.has(apiKey)) this.#add({ ...common, event: 'change', details: withoutSecrets(request) })
  }

  /** Call it for a topic that a client has created by using it. The event looks like that of a CreateTopics request. */
  createdAutomatically(name: string, principal: string, host: string): void {
    const details = { topics: [{ name }], automatic: true }
    this.#add({ time: this.#clock.now(), event: 'change', principal, host, api: 'CreateTopics', errors: [], details })
  }

  /** Call it for a wrong password on the HTTP port. `user` is null if there is no such user. */
  httpLoginFailed(user: string | null, host: string): void {
    const principal = user === null ? '' : `User:${user}`
    const details = 'the name or the password is wrong'
    const errors = ['SASL_AUTHENTICATION_FAILED']
    this.#add({ time: this.#clock.now(), event: 'login failed', principal, host, api: 'HTTP', errors, details })
  }

  #add(whole: AuditEvent): void {
    const event = {
      ...whole,
      principal: abridgedString(whole.principal, MAX_PRINCIPAL),
      details: abridged(whole.details),
    }
    this.#publish?.(event)
    const { time: _, event: kind, details, errors, ...who } = event
    const fields = { ...who, errors: errors.join(), details }
    if (kind === 'change') {
      const what = errors.length === 0 ? 'a client has changed the cluster' : 'a client tried to change the cluster'
      this.#logger.log('info', what, fields)
    } else if (kind === 'login failed') this.#logger.log('warn', 'a login failed', fields)
    else if (this.#isNew(keyOf(event))) this.#logger.log('warn', 'a request was refused', fields)
  }

  #isNew(text: string): boolean {
    const now = this.#clock.monotonic()
    const before = this.#refusedAt.get(text)
    if (before !== undefined && before + QUIET_MS > now) return false
    this.#refusedAt.delete(text)
    this.#refusedAt.set(text, now)
    if (this.#refusedAt.size > MAX_QUIET) this.#refusedAt.delete(this.#refusedAt.keys().next().value!)
    return true
  }
}

/** The details are a checksum. A client can only make it collide with that of its own events. */
function keyOf({ principal, host, api, errors, details }: AuditEvent): string {
  return `${api} ${host} ${crc32c(Buffer.from(JSON.stringify([errors, details])))} ${principal}`
}

function errorCodesOf(value: unknown, found: Set<number> = new Set()): Set<number> {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return found
  for (const [key, field] of Object.entries(value)) {
    if (typeof field === 'number') {
      if (field !== 0 && /errorCode$/i.test(key)) found.add(field)
    } else errorCodesOf(field, found)
  }
  return found
}

/** Leaves out bytes, which may be keys, and the values of configs, which may be passwords. */
function withoutSecrets(value: unknown): unknown {
  if (typeof value === 'bigint') return Number(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(withoutSecrets)
  const kept = Object.entries(value).filter(
    ([key, field]) =>
      field !== null && !ArrayBuffer.isView(field) && !['value', 'unknownTags', 'timeoutMs'].includes(key),
  )
  return Object.fromEntries(kept.map(([key, field]) => [key, withoutSecrets(field)]))
}
