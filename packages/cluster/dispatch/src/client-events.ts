import type { AuditEvent } from './audit/event.ts'

export interface ClientDescription {
  /** The `client.id`. Empty if it is unknown. */
  readonly id: string
  /** `unknown` if the client did not send ApiVersions 3 or newer. */
  readonly software: string
  readonly version: string
  /** Address, without the port. */
  readonly host: string
}

/** A client with an open connection. The node uses the same object as long as the connection is open. */
export interface ConnectedClient extends ClientDescription {
  readonly principal: string
  /** The number of records produced over this connection, by topic. */
  readonly writes: Map<string, number>
  /** Running totals of this connection. The bytes are those of whole requests and responses. */
  readonly totals: { requests: number; bytesIn: number; bytesOut: number }
  /** When its latest throttle ends or ended, in ms on the monotonic clock. Absent if it was never throttled. */
  throttledUntilMs?: number
}

/** A feature that a client has requested and that this server does not have. */
export interface NotServed {
  /** A noun phrase, for example `transactions`. */
  readonly feature: string
  /** A full sentence that suggests an alternative, or states that there is none. */
  readonly advice: string
}

/** Events about clients. Every function is optional and must not throw. */
export interface ClientEvents {
  clientConnected?(client: ConnectedClient): void
  clientDisconnected?(client: ConnectedClient): void
  /** Receives the audit events of a broker's listeners, even without authentication. */
  audited?(event: AuditEvent): void
  /** Called for each unsupported request, because clients often hide the error or retry silently. */
  requestNotServed?(request: ClientDescription & NotServed): void
}
