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
  /** The number of records that it has written over this connection, by the name of the topic. */
  readonly writes: Map<string, number>
}

/** A feature that a client has requested and that this server does not have. */
export interface NotServed {
  /** A noun phrase, for example `transactions`. */
  readonly wanted: string
  /** A whole sentence with an alternative, or with the information that there is none yet. */
  readonly advice: string
}

/** Events about clients. Every function is optional and must not throw. */
export interface ClientEvents {
  clientConnected?(client: ConnectedClient): void
  clientDisconnected?(client: ConnectedClient): void
  /** Gets the events of the audit log on the listeners of a broker, also if all clients have the same rights. */
  audited?(event: AuditEvent): void
  /**
   * Called for each such request. Clients often hide the error from their user, or repeat the request. So the server
   * should report it, too.
   */
  requestNotServed?(request: ClientDescription & NotServed): void
}
