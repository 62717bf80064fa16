import type { Clock } from '@ottla/base'
import type { RequestFrame } from '@ottla/net'
import type { ApiVersionsResponseApiVersion } from '@ottla/protocol'
import type { AuditLog } from './audit/audit-log.ts'
import type { Denial } from './audit/requests.ts'
import type { Transfer } from './audit/transfers.ts'
import { type AllowedNames, type Authorizer, CLUSTER_NAME, type Operation, type ResourceKind } from './authorization.ts'
import type { ClientEvents, NotServed } from './client-events.ts'
import { type ConnectionContext, clientOf } from './connection-context.ts'
import type { BaseCall } from './handler.ts'
import type { NodeInfo } from './node-info.ts'

/** The state shared by all calls of one listener. */
export interface ListenerContext {
  readonly node: NodeInfo
  readonly clock: Clock
  readonly authorizer: Authorizer
  readonly events: ClientEvents
  readonly apis: readonly ApiVersionsResponseApiVersion[]
  /** If set, calls record their authorization denials. */
  readonly audit: AuditLog | null
}

const NO_DENIALS: readonly Denial[] = []

/** The context of a request received directly, rather than forwarded by another node. */
export class ActiveCall implements BaseCall {
  readonly node: NodeInfo
  readonly clock: Clock
  readonly apis: readonly ApiVersionsResponseApiVersion[]
  readonly connection: ConnectionContext
  readonly principal: string
  readonly clientHost: string
  readonly apiVersion: number
  readonly clientId: string
  readonly frame: RequestFrame<ConnectionContext>
  readonly #listenerContext: ListenerContext
  readonly #close: (detail: string) => void
  #onSentCallbacks: (() => void)[] | null = null
  #refused = false
  #denials: Denial[] | null = null

  /** `close` closes the connection without a response. Its argument is the reason. */
  constructor(
    listenerContext: ListenerContext,
    frame: RequestFrame<ConnectionContext>,
    clientId: string,
    close: (detail: string) => void,
  ) {
    this.node = listenerContext.node
    this.clock = listenerContext.clock
    this.apis = listenerContext.apis
    this.#listenerContext = listenerContext
    this.connection = frame.connection.context
    this.principal = this.connection.principal
    this.clientHost = this.connection.clientHost
    this.apiVersion = frame.apiVersion
    this.clientId = clientId
    this.frame = frame
    this.#close = close
  }

  /** The denied permissions. Empty unless auditing is enabled. */
  get denials(): readonly Denial[] {
    return this.#denials ?? NO_DENIALS
  }

  /** True if the handler closed the connection with `refuse`. Then no response is sent. */
  get refused(): boolean {
    return this.#refused
  }

  /** True if an `onSent` callback is pending. */
  get holdsMemory(): boolean {
    return this.#onSentCallbacks !== null
  }

  authorize(operation: Operation, kind: ResourceKind, names: readonly string[]): AllowedNames {
    const { authorizer, audit } = this.#listenerContext
    const allowed = authorizer.authorize(this, operation, kind, names)
    if (audit !== null) {
      const denied = names.filter((name) => !allowed.has(name))
      if (denied.length > 0) {
        this.#denials ??= []
        this.#denials.push({ operation, kind, names: denied })
      }
      const api = kind === 'TOPIC' ? audit.accessApi(this.frame.apiKey, operation) : null
      if (api !== null) {
        for (const name of names) {
          if (allowed.has(name)) audit.accessed(api, name, this.principal, this.clientHost)
        }
      }
    }
    return allowed
  }

  authorizeAny(operation: Operation, kind: ResourceKind): boolean {
    return this.#listenerContext.authorizer.authorizeAny(this, operation, kind)
  }

  isControlTopic(name: string): boolean {
    return this.#listenerContext.authorizer.isControlTopic?.(name) === true
  }

  notServed(what: NotServed): void {
    this.#listenerContext.events.requestNotServed?.({ ...clientOf(this.connection, this.clientId), ...what })
  }

  createdTopic(name: string): void {
    this.#listenerContext.audit?.createdAutomatically(name, this.principal, this.clientHost)
  }

  transferred(transfer: Transfer): void {
    const { audit, authorizer } = this.#listenerContext
    if (audit?.transfers == null) return
    // Writes to the audit topic are excluded, or each event would cause another.
    const isEvent = transfer.api === 'Produce' && transfer.topic === audit.topic
    if (isEvent && authorizer.authorize(this, 'CLUSTER_ACTION', 'CLUSTER', [CLUSTER_NAME]).has(CLUSTER_NAME)) return
    audit.transfers.add(this, transfer)
  }

  onSent(release: () => void): void {
    this.#onSentCallbacks ??= []
    this.#onSentCallbacks.push(release)
  }

  refuse(detail: string): void {
    this.#refused = true
    this.#close(detail)
  }

  /** Calls the functions that were passed to `onSent`, once. */
  release(): void {
    const releases = this.#onSentCallbacks
    this.#onSentCallbacks = null
    if (releases !== null) {
      for (const release of releases) release()
    }
  }
}
