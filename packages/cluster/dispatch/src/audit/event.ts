import { ANONYMOUS } from '../authentication.ts'

/** One event of the audit log, as it is in the audit topic. */
export interface AuditEvent {
  /** Milliseconds since 1970. */
  readonly time: number
  /**
   * `change` with errors has failed. `access` is the first read or write of a user to a topic. `produced` and
   * `consumed` are the sums of an interval. `dropped` says how many events of this principal are missing.
   */
  readonly event:
    | 'change'
    | 'refused'
    | 'login'
    | 'login failed'
    | 'access'
    | 'produced'
    | 'consumed'
    | 'export'
    | 'dropped'
  /**
   * For example `User:alice`. For `login failed`: the user whose password was wrong, or empty if there is no such user.
   */
  readonly principal: string
  /** The address of the client. */
  readonly host: string
  /** Kafka's API, `TLS`, `HTTP`, or the method and the route of a service. */
  readonly api: string
  /** null if the event is not about one resource. */
  readonly resource: AuditResource | null
  /** The names of the errors for this resource. */
  readonly errors: readonly string[]
  /**
   * For `change`: the part of the request for this resource, without secrets and values. For `refused`: the missing
   * permissions if the node knows them, or else that part. For `login failed`: the reason. For `produced` and
   * `consumed`: `clientId`, `firstTime`, `bytes`, and `partitions` with the offsets `from` and `to` (exclusive).
   */
  readonly details: unknown
  /** The number of events that this one stands for. More than 1 for repeats, and then this is the last of them. */
  readonly count: number
}

export interface AuditResource {
  /** For example `TOPIC`, `GROUP`, `ACL`, `SUBJECT` or `CONNECTOR`. */
  readonly type: string
  readonly name: string
}

/** An event before the audit log has it. */
export type AuditEventInit = Omit<AuditEvent, 'time' | 'count'>

/**
 * Whose share of a limit the event uses. Anybody can cause a failed login of any user, so such events count for their
 * address, like those of anonymous clients.
 */
export function senderOf({ event, principal, host }: Pick<AuditEvent, 'event' | 'principal' | 'host'>): string {
  return event === 'login failed' || principal === '' || principal === ANONYMOUS ? host : principal
}

/** True if the event says that something has changed. */
export function hasChanged({ event, errors, details }: AuditEventInit): boolean {
  return event === 'change' && errors.length === 0 && (details as { validateOnly?: boolean }).validateOnly !== true
}
