import { ANONYMOUS } from '../authentication.ts'

/** An audit event, as stored in the audit topic. */
export interface AuditEvent {
  /** Unix time in milliseconds. */
  readonly time: number
  /**
   * A `change` with errors has failed. `access` is a user's first read or write of a topic. `produced` and `consumed`
   * are totals per interval. `dropped` counts this principal's lost events.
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
  /** The number of occurrences. If above 1, the other fields describe the last one. */
  readonly count: number
}

export interface AuditResource {
  /** For example `TOPIC`, `GROUP`, `ACL`, `SUBJECT` or `CONNECTOR`. */
  readonly type: string
  readonly name: string
}

/** An event before the audit log adds its time and count. */
export type AuditEventInit = Omit<AuditEvent, 'time' | 'count'>

/**
 * The key of the quota that an event is charged to. Anyone can cause a failed login for any user, so failed logins are
 * charged to the client address, like the events of anonymous clients.
 */
export function senderOf({
  event,
  principal,
  host,
}: Pick<AuditEvent, 'principal' | 'host'> & Partial<AuditEvent>): string {
  return event === 'login failed' || principal === '' || principal === ANONYMOUS ? host : principal
}

/** True if the event records a successful change. */
export function isSuccessfulChange({ event, errors, details }: AuditEventInit): boolean {
  return event === 'change' && errors.length === 0 && (details as { validateOnly?: boolean }).validateOnly !== true
}
