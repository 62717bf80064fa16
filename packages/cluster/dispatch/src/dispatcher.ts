/**
 * Reads a request from its frame, runs the handler of its API, and writes the response. If a handler throws an error,
 * the dispatcher logs it, counts it as UNKNOWN_SERVER_ERROR, and closes the connection. It sends no response, because
 * the request may be partly executed.
 */

import {
  type Clock,
  type Histogram,
  KeyedMutex,
  type Logger,
  LoopBudget,
  type Meter,
  type Metrics,
  runToEnd,
} from '@ottla/base'
import {
  type ConnectionHandler,
  MAX_SMALL_REQUEST_BYTES,
  MAX_UNAUTHENTICATED_REQUEST_BYTES,
  type RequestFrame,
  type RequestPolicy,
  type ServerConnection,
} from '@ottla/net'
import {
  ApiKey,
  apiInfo,
  ErrorCode,
  fetchingReplicaId,
  ProtocolError,
  Reader,
  readRequestHeader,
  type SaslAuthenticateResponse,
  Writer,
  writeResponseFrame,
} from '@ottla/protocol'
import { ActiveCall, type ListenerContext } from './active-call.ts'
import { findAmplification } from './amplification.ts'
import type { AuditLog } from './audit/audit-log.ts'
import { auditCall, auditSteps, UNKNOWN_ERROR_RESPONSE } from './audit/call.ts'
import { senderOf } from './audit/event.ts'
import { type Authentication, noAuthentication } from './authentication.ts'
import type { Authorizer } from './authorization.ts'
import { type ClientEvents, type ConnectedClient } from './client-events.ts'
import { type ConnectionContext, clientOf, type ListenerKind } from './connection-context.ts'
import { maxRequestElements } from './element-limits.ts'
import { ErrorMeters } from './error-meters.ts'
import type { AnyHandler, HandlerResult, HandlerTable, RequestContext } from './handler.ts'
import { unsupportedApiVersions } from './handlers/018-api-versions.ts'
import type { NodeInfo } from './node-info.ts'
import { adviceFor } from './not-served.ts'
import { offeredApis } from './offered-apis.ts'
import { type RequestCost, type RequestUsage } from './request-cost.ts'
import { handleInParts } from './request-parts.ts'
import { HEADERLESS_POLICY, headerlessResponse } from './sasl/headerless.ts'
import type { SaslMetrics } from './sasl/metrics.ts'
import { SaslSession } from './sasl/session.ts'

export interface DispatcherOptions<Services extends object> {
  readonly node: NodeInfo
  readonly listenerKind: ListenerKind
  readonly handlers: HandlerTable<Services>
  /** The services for the handlers. They are part of each `Call`. */
  readonly services: Services
  readonly authorizer: Authorizer
  /** Without it, all clients are anonymous. */
  readonly authentication?: Authentication
  /** Absent if requests are not audited. */
  readonly audit?: AuditLog | null
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly saslMetrics?: SaslMetrics
  readonly events: ClientEvents
  /** Records a request against the client's quotas and returns the throttle time in ms. */
  readonly recordAndGetThrottleMs?: (client: RequestContext, cost: RequestCost) => number
  readonly recordUsage?: (client: ConnectedClient, usage: RequestUsage) => void
  /** Returns a reason to close this client's connection instead of serving it, or null. */
  readonly refusal?: (clientId: string) => string | null
  /** The number of topics plus partitions that clients may list. Absent on a controller's listener. */
  readonly clusterSize?: () => number
  /** `socket.request.max.bytes`, for requests that carry records. */
  readonly maxRequestBytes: number
}

interface ApiRoute<Services> {
  readonly handler: AnyHandler<Services>
  readonly min: number
  readonly max: number
  readonly policy: RequestPolicy
  readonly name: string
  readonly requests: Meter[]
  readonly errors: ErrorMeters
  readonly totalTimeMs: Histogram
  /** For Fetch: the same route with the metrics of followers. */
  readonly forFollowers: ApiRoute<Services> | null
}

interface DecodedRequest<Services> {
  readonly route: ApiRoute<Services>
  readonly frame: Frame
  readonly reader: Reader
  readonly clientId: string
  readonly request: never
}

type Frame = RequestFrame<ConnectionContext>
type Connection = ServerConnection<ConnectionContext>

/** Dispatches the requests of one listener to its handlers. */
export class Dispatcher<Services extends object> implements ConnectionHandler<ConnectionContext> {
  readonly #options: DispatcherOptions<Services>
  readonly #idleWriters: Writer[] = []
  readonly #routes = new Map<number, ApiRoute<Services>>()
  readonly #listenerContext: ListenerContext
  readonly #budget: LoopBudget
  readonly #largeRequests = new KeyedMutex()
  /** The total size of the large requests that have not started yet. */
  #waitingBytes = 0

  constructor(options: DispatcherOptions<Services>) {
    this.#options = options
    const { node, clock, authorizer, events } = options
    this.#budget = LoopBudget.of(clock)
    const apis = offeredApis(options.handlers, options.listenerKind)
    this.#listenerContext = { node, clock, authorizer, events, apis, audit: options.audit ?? null }
    for (const { apiKey } of apis) this.#routes.set(apiKey, this.#createRoute(apiKey, options.handlers.get(apiKey)!))
  }

  open(connection: Connection): ConnectionContext {
    const { local, remote } = connection.transport
    const { principalOf, sasl } = this.#options.authentication ?? noAuthentication
    const principal = sasl === null ? (principalOf(connection.transport) ?? '') : ''
    this.#options.audit?.loggedIn('TLS', principal, remote.host)
    return {
      listenerName: connection.listenerName,
      listenerKind: this.#options.listenerKind,
      principal,
      sasl: sasl === null ? null : new SaslSession(sasl, remote.host, this.#options.saslMetrics),
      clientHost: remote.host,
      clientPort: remote.port,
      localHost: local.host,
      localPort: local.port,
      clientSoftwareName: 'unknown',
      clientSoftwareVersion: 'unknown',
      client: null,
      onClosed: null,
    }
  }

  principalOf({ principal }: ConnectionContext): string | null {
    return principal === '' ? null : principal
  }

  policy(apiKey: number, apiVersion: number, connection: Connection): RequestPolicy | null {
    const { principal, sasl } = connection.context
    if (sasl?.expectsHeaderless === true) return HEADERLESS_POLICY
    if (sasl === null ? principal === '' : !sasl.admits(apiKey)) {
      const isExpired = sasl?.isExpired === true
      if (isExpired) this.#options.saslMetrics?.expiredConnections.mark(1)
      connection.closeInOrder({
        kind: 'refused',
        detail: isExpired ? 'the SASL session has expired' : `API key ${apiKey} was received before authentication`,
      })
      return null
    }
    const route = this.#routes.get(apiKey)
    if (route === undefined) {
      this.#reportUnsupportedApi(apiKey, connection.context)
      return null
    }
    // Every version of ApiVersions is accepted, because its response lists the supported versions.
    const served = (apiVersion >= route.min && apiVersion <= route.max) || apiKey === ApiKey.ApiVersions
    if (!served) return null
    return principal === ''
      ? { ...route.policy, maxBytes: MAX_UNAUTHENTICATED_REQUEST_BYTES, trusted: false }
      : route.policy
  }

  handle(frame: Frame): void {
    const route = this.#routes.get(frame.apiKey)!
    if (isLarge(frame)) return this.#defer(route, frame)
    const decoded = this.#decode(route, frame, frame.apiKey === ApiKey.Produce)
    if (decoded === null) return
    const amplification = runToEnd(findAmplification(decoded.request, decoded.reader, route.handler, this.#clusterSize))
    if (this.#admit(decoded, amplification)) this.#run(decoded)
  }

  /** Later requests of the connection wait too, because only the handler can allow them. */
  #defer(route: ApiRoute<Services>, frame: Frame): void {
    frame.own()
    this.#waitingBytes += frame.size
    this.#handleLarge(route, frame)
      .finally(() => {
        this.#waitingBytes -= frame.size
      })
      .catch((error: unknown) => this.#handleUnexpectedError(route, frame, error, null))
  }

  /** With acks=0, a producer never retries, and normally disconnects without waiting. */
  #isAbandoned({ connection, apiKey }: Frame): boolean {
    return connection.closed && (apiKey !== ApiKey.Produce || this.#waitingBytes > MAX_WAITING_BYTES)
  }

  /**
   * Each step waits for the budget of the event loop. The requests of one principal start one at a time, so more
   * connections do not give it more CPU time.
   */
  #handleLarge(route: ApiRoute<Services>, frame: Frame): Promise<void> {
    const { principal, clientHost } = frame.connection.context
    return this.#largeRequests.runExclusive(senderOf({ principal, host: clientHost }), async () => {
      if (this.#isAbandoned(frame)) return frame.respond(null)
      const decoded = await this.#budget.schedule(() => this.#decode(route, frame))
      if (decoded === null) return
      this.#budget.spend(decoded.reader.elementCount * BUDGET_BYTES_PER_ELEMENT)
      const amplification = await this.#budget.runSteps(
        findAmplification(decoded.request, decoded.reader, route.handler, this.#clusterSize),
      )
      if (!this.#admit(decoded, amplification)) return
      await this.#budget.schedule(() => (this.#isAbandoned(frame) ? frame.respond(null) : this.#run(decoded)))
    })
  }

  get #clusterSize(): number {
    return this.#options.clusterSize?.() ?? 0
  }

  /**
   * Also counts the request. Returns null if it has already responded. With `mayDefer`, it stops as soon as the request
   * proves to be large, defers it, and returns null too.
   */
  #decode(apiRoute: ApiRoute<Services>, frame: Frame, mayDefer = false): DecodedRequest<Services> | null {
    let route = apiRoute
    let isDeferred = false
    const maxElements = mayDefer ? LARGE_REQUEST_ELEMENTS : maxRequestElements(frame.apiKey, this.#clusterSize)
    const reader = Reader.ofRequest(frame.bytes, maxElements)
    try {
      const clientId = readRequestHeader(reader).clientId ?? ''
      if (frame.apiVersion >= route.min && frame.apiVersion <= route.max) {
        const request = route.handler.request.read(reader, frame.apiVersion)
        if (route.forFollowers !== null && fetchingReplicaId(request) >= 0) route = route.forFollowers
        return { route, frame, reader, clientId, request }
      }
      // This can only be ApiVersions, because `policy` rejects unknown versions of other APIs. The server cannot read
      // the body of an unknown version.
      this.#respond(route, frame, 0, unsupportedApiVersions(this.#listenerContext.apis), null)
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error
      isDeferred = mayDefer && reader.elementCount > maxElements
      if (isDeferred) this.#defer(route, frame)
      else this.#close(frame, 'protocol', `${route.name} v${frame.apiVersion}: ${error.message}`)
    } finally {
      if (!isDeferred) route.requests[Math.max(0, Math.min(frame.apiVersion, route.max))]!.mark(1)
    }
    return null
  }

  /** Returns false if it has closed the connection. */
  #admit({ route, frame, clientId }: DecodedRequest<Services>, amplification: string | null): boolean {
    const refusal = this.#options.refusal?.(clientId) ?? null
    if (refusal !== null) {
      this.#close(frame, 'shutdown', refusal)
      return false
    }
    if (!frame.connection.closed) this.#reportClient(frame.connection, clientId, frame.apiKey)
    if (amplification !== null) this.#close(frame, 'refused', `${route.name}: ${amplification}`)
    return amplification === null
  }

  closed(connection: Connection): void {
    const { onClosed, client } = connection.context
    onClosed?.()
    if (client !== null) this.#options.events.clientDisconnected?.(client)
  }

  #run({ route, frame, reader, clientId, request }: DecodedRequest<Services>): void {
    const active = new ActiveCall(this.#listenerContext, frame, clientId, (detail) =>
      this.#close(frame, 'refused', `${route.name}: ${detail}`),
    )
    const call: ActiveCall & Services = Object.assign(active, this.#options.services)
    const { clock, audit } = this.#listenerContext
    let busyMs = 0
    const handle = (part: object): HandlerResult<object> => {
      const startMs = clock.monotonic()
      const result = route.handler.handle(part as never, call)
      busyMs += clock.monotonic() - startMs
      return result
    }
    const respond = (response: object | null): void => {
      if (active.refused) return active.release()
      const { apiKey, size: bytes, connection } = frame
      const throttleMs = this.#throttle(active, { apiKey, request, bytes, busyMs }, response)
      const responseBytes = this.#respond(route, frame, frame.apiVersion, response, active)
      this.#recordUsage(connection.context, { apiKey, request, bytes, busyMs, responseBytes, throttleMs })
    }
    const fail = (error: unknown): void => {
      this.#handleUnexpectedError(route, frame, error, active)
      if (audit !== null) auditCall(audit, active, request, UNKNOWN_ERROR_RESPONSE)
    }
    const finish = (response: object | null): void => {
      if (reader.elementCount > LARGE_REQUEST_ELEMENTS) {
        this.#auditLarge(active, request, response)
          .then(() => this.#budget.schedule(() => respond(response)))
          .catch(fail)
        return
      }
      if (audit !== null) auditCall(audit, active, request, response)
      respond(response)
    }
    try {
      const { divisible } = route.handler
      const result =
        divisible === undefined || reader.elementCount <= LARGE_REQUEST_ELEMENTS
          ? handle(request)
          : handleInParts(request, divisible, (part) =>
              this.#runPart(() => (frame.connection.closed ? null : handle(part))),
            )
      if (!(result instanceof Promise)) return finish(result)
      result.then(finish).catch(fail)
    } catch (error) {
      fail(error)
    }
  }

  #runPart(handle: () => HandlerResult<object>): Promise<object | null> {
    return this.#budget.schedule(() => {
      this.#budget.spend(BUDGET_BYTES_PER_PART)
      return handle()
    })
  }

  async #auditLarge(call: ActiveCall, request: object, response: object | null): Promise<void> {
    const { audit } = this.#listenerContext
    const steps = audit === null ? null : auditSteps(audit, call, request, response)
    if (steps !== null) await this.#budget.runSteps(steps)
  }

  /** Returns the throttle time and sets it in the response. Mutes the connection, as not every client honors it. */
  #throttle(call: ActiveCall, cost: RequestCost, response: object | null): number {
    const isLoggedIn = call.principal !== ''
    const quotaThrottleMs = isLoggedIn ? (this.#options.recordAndGetThrottleMs?.(call, cost) ?? 0) : 0
    const throttled = response as { throttleTimeMs?: number } | null
    // The handler or the active controller may have set a throttle time too.
    const delayMs = Math.min(Math.ceil(Math.max(quotaThrottleMs, throttled?.throttleTimeMs ?? 0)), MAX_THROTTLE_MS)
    if (delayMs === 0) return 0
    if (throttled?.throttleTimeMs !== undefined) throttled.throttleTimeMs = delayMs
    call.frame.connection.mute(delayMs)
    return delayMs
  }

  #recordUsage({ client }: ConnectionContext, usage: RequestUsage): void {
    if (client === null) return
    client.totals.requests++
    client.totals.bytesIn += usage.bytes
    client.totals.bytesOut += usage.responseBytes
    if (usage.throttleMs > 0) client.throttledUntilMs = this.#options.clock.monotonic() + usage.throttleMs
    this.#options.recordUsage?.(client, usage)
  }

  /** Returns the size of the response in bytes, or 0 if it has no Kafka frame. */
  #respond(
    route: ApiRoute<Services>,
    frame: Frame,
    version: number,
    response: object | null,
    call: ActiveCall | null,
  ): number {
    route.totalTimeMs.record(this.#options.clock.monotonic() - frame.receivedAt)
    const sent = call?.holdsMemory === true ? () => call.release() : undefined
    if (response === null) {
      frame.respond(null, sent)
      return 0
    }
    route.errors.record(response)
    if (frame.apiKey === ApiKey.SaslAuthenticate && frame.connection.context.sasl?.isHeaderless === true) {
      frame.respond(headerlessResponse(response as SaslAuthenticateResponse), sent)
      return 0
    }
    const writer = call?.holdsMemory === true ? this.#borrowWriter(call) : new Writer()
    writeResponseFrame(writer, route.handler.response, response, version, frame.correlationId)
    // Sending may reset a borrowed writer.
    const { size } = writer
    frame.respond(writer.chunks(), sent)
    return size
  }

  /** A response with records copies its small batches, and growing a new buffer for each response is expensive. */
  #borrowWriter(call: ActiveCall): Writer {
    const writer = this.#idleWriters.pop() ?? new Writer()
    call.onSent(() => {
      if (writer.capacity > MAX_IDLE_WRITER_BYTES || this.#idleWriters.length === MAX_IDLE_WRITERS) return
      writer.reset()
      this.#idleWriters.push(writer)
    })
    return writer
  }

  #close(frame: Frame, kind: 'protocol' | 'refused' | 'shutdown', detail: string): void {
    frame.connection.closeInOrder({ kind, detail })
    frame.respond(null)
  }

  #handleUnexpectedError(route: ApiRoute<Services>, frame: Frame, error: unknown, call: ActiveCall | null): void {
    const { connection } = frame
    route.errors.of(ErrorCode.UNKNOWN_SERVER_ERROR).mark(1)
    this.#options.logger.log('error', 'a request failed with an unexpected error; closing its connection', {
      api: route.name,
      version: frame.apiVersion,
      client: connection.context.clientHost,
      error,
    })
    call?.release()
    connection.close({
      kind: 'refused',
      detail: `${route.name} v${frame.apiVersion} failed; see the server log for details`,
    })
    if (frame.response === null) frame.respond(null)
  }

  /**
   * Reports a client at its first request after ApiVersions and its login, because its name, software and user are
   * known then.
   */
  #reportClient(connection: Connection, clientId: string, apiKey: number): void {
    const { context } = connection
    if (context.client !== null || context.principal === '' || apiKey === ApiKey.ApiVersions) return
    const totals = { requests: 0, bytesIn: 0, bytesOut: 0 }
    context.client = { ...clientOf(context, clientId), principal: context.principal, writes: new Map(), totals }
    this.#options.events.clientConnected?.(context.client)
  }

  /** Logs an unsupported request, because the client only sees its connection close. */
  #reportUnsupportedApi(apiKey: number, client: ConnectionContext): void {
    const name = apiInfo(apiKey)?.name
    if (name === undefined) return
    this.#options.events.requestNotServed?.({ ...clientOf(client, ''), ...adviceFor(apiKey, name) })
  }

  #createRoute(key: number, entry: AnyHandler<Services>, fetchName = 'FetchConsumer'): ApiRoute<Services> {
    const info = apiInfo(key)!
    const announced = (this.#options.listenerKind === 'broker' ? info.broker : info.controller)!
    const name = key === ApiKey.Fetch ? fetchName : info.name
    const carriesRecords = key === ApiKey.Produce
    const { metrics, maxRequestBytes } = this.#options
    const id = (metric: string, tags: Record<string, string> = {}) => ({
      group: 'kafka.network',
      type: 'RequestMetrics',
      name: metric,
      tags: { request: name, ...tags },
    })
    const errors = new ErrorMeters((error) => metrics.meter(id('ErrorsPerSec', { error })))
    // The series must start at 0, or an alert on its increase would miss the first error.
    errors.of(ErrorCode.UNKNOWN_SERVER_ERROR)
    return {
      handler: entry,
      name,
      min: Math.max(announced.min, entry.request.minVersion),
      max: announced.max,
      policy: {
        maxBytes: carriesRecords ? maxRequestBytes : Math.min(maxRequestBytes, maxBytesOf(key)),
        pipelined: carriesRecords,
        borrow: carriesRecords || key === ApiKey.Fetch,
        trusted: true,
      },
      requests: Array.from({ length: announced.max + 1 }, (_, version) =>
        metrics.meter(id('RequestsPerSec', { version: String(version) })),
      ),
      errors,
      totalTimeMs: metrics.histogram(id('TotalTimeMs')),
      forFollowers: name === 'FetchConsumer' ? this.#createRoute(key, entry, 'FetchFollower') : null,
    }
  }
}

/** `throttleTimeMs` is an int32. */
const MAX_THROTTLE_MS = 2 ** 31 - 1
const MAX_IDLE_WRITERS = 16
const MAX_IDLE_WRITER_BYTES = 512 * 1024
const LARGE_REQUEST_BYTES = 16 * 1024
/** Clients without fetch sessions list all their partitions in every Fetch. */
const LARGE_FETCH_BYTES = 256 * 1024
/** Above this size, a request is served in parts, and auditing it and encoding its response wait for the budget. */
const LARGE_REQUEST_ELEMENTS = 5000
/** Beyond this backlog, a waiting Produce request no longer outlives its connection. */
const MAX_WAITING_BYTES = 32 * 1024 * 1024
const BUDGET_BYTES_PER_ELEMENT = 100
/** An estimate for the work after a handler's first `await`, which cannot be timed. */
const BUDGET_BYTES_PER_PART = 1024 * 1024
/** JoinGroup and SyncGroup carry the subscriptions and assignments of whole groups. */
const MAX_GROUP_REQUEST_BYTES = 16 * 1024 * 1024

function maxBytesOf(key: number): number {
  return key === ApiKey.JoinGroup || key === ApiKey.SyncGroup ? MAX_GROUP_REQUEST_BYTES : 4 * MAX_SMALL_REQUEST_BYTES
}

/** The size of Produce says nothing about its cost: `#decode` counts its elements, and its handler budgets batches. */
function isLarge({ apiKey, size }: Frame): boolean {
  return apiKey !== ApiKey.Produce && size > (apiKey === ApiKey.Fetch ? LARGE_FETCH_BYTES : LARGE_REQUEST_BYTES)
}
