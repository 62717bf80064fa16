/**
 * A handler serves one API. Its file is named after the API key and name, in the `handlers` folder of `broker` or
 * `controller`, or of `dispatch` for APIs that all listeners share.
 */

import type { Clock } from '@ottla/base'
import type { RequestFrame } from '@ottla/net'
import type { ApiVersionsResponseApiVersion, MessageType } from '@ottla/protocol'
import type { Transfer } from './audit/transfers.ts'
import type { Access, Requester } from './authorization.ts'
import type { NotServed } from './client-events.ts'
import type { ConnectionContext } from './connection-context.ts'
import type { NodeInfo } from './node-info.ts'
import { type AnyDivisibleList, type DivisibleList } from './request-parts.ts'

/** The client, its request version and its permissions. Also available for forwarded requests. */
export interface RequestContext extends Requester, Access {
  readonly apiVersion: number
  /** Empty if the client sent none. */
  readonly clientId: string
}

/** The context of one request, without the node's own services. */
export interface BaseCall extends RequestContext {
  readonly node: NodeInfo
  readonly clock: Clock
  readonly connection: ConnectionContext
  /** The APIs that this listener serves, as ApiVersions lists them. */
  readonly apis: readonly ApiVersionsResponseApiVersion[]
  /** The request's frame, which owns its buffer and lets Produce pipeline the next request. */
  readonly frame: RequestFrame<ConnectionContext>
  /**
   * Calls `release` when the response is written to the socket, or when the connection is closed. Until then, the
   * response may refer to memory that `release` frees.
   */
  onSent(release: () => void): void
  /** Logs that the client requested an unsupported feature. The request still needs a response. */
  notServed(what: NotServed): void
  /** Audits a topic that this request created automatically. May be called after the response. */
  createdTopic(name: string): void
  /** Audits produced or fetched records. */
  transferred(transfer: Transfer): void
  /** Closes the connection without a response. This is the only way to report an error to a producer with acks=0. */
  refuse(detail: string): void
}

/** The context passed to a handler. `Services` holds the node's dependencies, for example `{ broker }`. */
export type Call<Services = unknown> = BaseCall & Services

/** A response, or null if the request gets none (acks=0). */
export type HandlerResult<S> = S | null | Promise<S | null>

export interface Handler<Q, S, Services = unknown> {
  readonly request: MessageType<Q>
  readonly response: MessageType<S>
  /**
   * The names in the request, if the response for a single name may be large. Kafka's clients never send the same name
   * twice. A small request that repeats a name many times would cause a response of gigabytes, so the server closes its
   * connection.
   */
  readonly requestedNames?: (request: Q) => Iterable<string>
  /**
   * Lets the dispatcher serve a large request in parts, between which other requests run. The handler's limits and
   * timeouts then apply to each part, so omit this if it caps the size of its response.
   */
  readonly divisible?: readonly DivisibleList<Q, S>[]
  handle(request: Q, call: Call<Services>): HandlerResult<S>
}

/** A handler of any API. */
export type AnyHandler<Services = unknown> = Omit<Handler<never, object, Services>, 'divisible'> & {
  readonly divisible?: readonly AnyDivisibleList[]
}

/** The APIs that one kind of listener serves, by API key. A node has one table for each kind. */
export type HandlerTable<Services = unknown> = ReadonlyMap<number, AnyHandler<Services>>

/** Type-checks a handler and erases its message types for a `HandlerTable`. */
export function handler<Q, S extends object, Services = unknown>(entry: Handler<Q, S, Services>): AnyHandler<Services> {
  return entry as unknown as AnyHandler<Services>
}
