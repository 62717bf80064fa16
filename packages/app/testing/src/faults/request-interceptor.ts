/** Intercepts client requests to apply faults and network partitions, and tracks which group members are dead. */

import { type Clock, scheduleAt } from '@ottla/base'
import type { DisconnectedMember } from '@ottla/coordinator'
import type { ConnectionContext } from '@ottla/dispatch'
import type { ConnectionHandler, RequestFrame, ServerConnection } from '@ottla/net'
import { ApiKey, ErrorCode } from '@ottla/protocol'
import { type ClusterProperties, INTERNAL_PRINCIPAL, PEERS_LISTENER } from '../properties.ts'
import type { TestBroker } from '../test-broker.ts'
import type { NetworkPartitions } from './cuts.ts'
import { errorFrame } from './error-response.ts'
import type { Effect, RequestFaults } from './faults.ts'
import { clientIdOf, decodeRequest, type Message, mentionsTopic } from './requests.ts'

type Handler = ConnectionHandler<ConnectionContext>
type Frame = RequestFrame<ConnectionContext>
type Connection = ServerConnection<ConnectionContext>

/** The in-memory host of this package's internal clients. */
export const INTERNAL_HOST = 'test'
/** Faults and partitions affect these clients only if targeted by client id. */
export const INTERNAL_CLIENTS = {
  helpers: 'ottla-testing',
  registry: 'ottla-registry',
  gateway: 'ottla-gateway',
  connect: 'ottla-connect',
  sql: 'ottla-sql',
} as const

export interface InterceptorOptions {
  readonly clock: Clock
  readonly faults: RequestFaults
  readonly cuts: NetworkPartitions
  readonly properties: ClusterProperties
  readonly brokers: () => readonly TestBroker[]
}

interface ClientLink {
  readonly connection: Connection
  readonly brokerId: number
  readonly clientId: string
  readonly isInternal: boolean
  /** Requests and responses buffered until the partition heals. */
  readonly buffered: (() => void)[]
  /** The number of requests that wait for a delay. */
  delayed: number
  /** True if the cluster closed the connection, which does not imply that the client is dead. */
  isDropped: boolean
}

/** APIs that prove that a group member is alive. */
const MEMBER_APIS: ReadonlySet<number> = new Set([
  ApiKey.JoinGroup,
  ApiKey.SyncGroup,
  ApiKey.Heartbeat,
  ApiKey.ConsumerGroupHeartbeat,
  ApiKey.ShareGroupHeartbeat,
  ApiKey.StreamsGroupHeartbeat,
])
/** Long-polling APIs, which can be pending on an idle cluster. */
const LONG_POLL_APIS: ReadonlySet<number> = new Set([ApiKey.Fetch, ApiKey.ShareFetch, ApiKey.JoinGroup])

export class RequestInterceptor {
  readonly #options: InterceptorOptions
  readonly #links = new Map<Connection, ClientLink>()
  /** The link of each member's last request. null if the member has left. */
  readonly #members = new Map<string, { groupId: string; memberId: string; link: ClientLink | null }>()
  readonly #selfFenced = new Set<number>()
  readonly #inFlight = new Map<Frame, ClientLink>()
  #hadTraffic = false

  constructor(options: InterceptorOptions) {
    this.#options = options
    options.cuts.onHealed = () => {
      for (const id of this.#selfFenced) {
        if (!options.cuts.isCut(id, 'controller')) this.#selfFenced.delete(id)
      }
      for (const link of this.#links.values()) {
        if (!this.#isCut(link)) {
          for (const deliver of link.buffered.splice(0)) deliver()
        }
      }
    }
  }

  /** `brokerId` is null for the controller. */
  wrap(inner: Handler, brokerId: number | null): Handler {
    const isInMemory = ({ listenerName }: Connection): boolean => brokerId === null || listenerName === PEERS_LISTENER
    return {
      open: (connection) => {
        const context = inner.open(connection)
        if (this.#options.properties.hasAuthorizer && isInMemory(connection)) context.principal = INTERNAL_PRINCIPAL
        return context
      },
      principalOf: (context) => inner.principalOf!(context),
      policy: (apiKey, apiVersion, connection) => inner.policy(apiKey, apiVersion, connection),
      handle: (frame, connection) => {
        const isNode = isInMemory(connection) && connection.transport.remote.host !== INTERNAL_HOST
        if (brokerId === null || isNode) inner.handle(frame, connection)
        else this.#onRequest(frame, this.#linkOf(frame, brokerId), () => inner.handle(frame, connection))
      },
      closed: (connection) => {
        const link = this.#links.get(connection)
        this.#links.delete(connection)
        inner.closed(connection)
        for (const deliver of link?.buffered.splice(0) ?? []) deliver()
      },
    }
  }

  /** Call before stopping or killing a broker, so that shutdown does not wait for requests held by a fault. */
  onBrokerStopping(brokerId: number): void {
    for (const link of this.#links.values()) {
      if (link.brokerId !== brokerId) continue
      link.isDropped = true
      if (link.buffered.length + link.delayed > 0) this.#drop(link)
    }
  }

  /** Closes the connections of a broker's clients, also new ones, until it reaches the controller again. */
  selfFence(brokerId: number): void {
    if (!this.#options.cuts.isCut(brokerId, 'controller')) return
    this.#selfFenced.add(brokerId)
    for (const link of this.#links.values()) {
      if (link.brokerId === brokerId) this.#drop(link)
    }
  }

  /** A member is dead if its client has disconnected or is partitioned. */
  disconnectedMembers(): DisconnectedMember[] {
    const isDisconnected = (link: ClientLink | null): boolean => {
      if (link === null) return true
      if (!link.isDropped) return link.connection.closed || this.#isCut(link)
      return this.#options.brokers().every(({ id }) => this.#options.cuts.isCut(link, id))
    }
    return [...this.#members.values()].filter(({ link }) => isDisconnected(link))
  }

  /** True if there was traffic since the last call, or a request is in progress. */
  wasBusy(): boolean {
    const isWorking = [...this.#inFlight.values()].some(
      (link) => !link.isDropped && link.buffered.length + link.delayed === 0,
    )
    const wasBusy = this.#hadTraffic || isWorking
    this.#hadTraffic = false
    return wasBusy
  }

  #linkOf(frame: Frame, brokerId: number): ClientLink {
    const { connection } = frame
    const known = this.#links.get(connection)
    if (known !== undefined) return known
    const clientId = clientIdOf(frame)
    const isInternal = Object.values<string>(INTERNAL_CLIENTS).includes(clientId)
    const link = { connection, brokerId, clientId, isInternal, buffered: [], delayed: 0, isDropped: false }
    this.#links.set(connection, link)
    return link
  }

  #onRequest(frame: Frame, link: ClientLink, handle: () => void): void {
    this.#hadTraffic = true
    if (!LONG_POLL_APIS.has(frame.apiKey)) this.#inFlight.set(frame, link)
    const respond = frame.respond.bind(frame)
    frame.respond = (chunks, onSent) => {
      this.#hadTraffic = true
      this.#inFlight.delete(frame)
      if (this.#isCut(link) && !link.connection.closed) link.buffered.push(() => respond(chunks, onSent))
      else respond(chunks, onSent)
    }
    if (this.#selfFenced.has(link.brokerId)) {
      this.#drop(link)
      frame.respond(null)
    } else if (this.#isCut(link)) {
      frame.own()
      link.buffered.push(() => (link.connection.closed ? frame.respond(null) : this.#admit(frame, link, handle)))
    } else {
      this.#admit(frame, link, handle)
    }
  }

  #admit(frame: Frame, link: ClientLink, handle: () => void): void {
    if (MEMBER_APIS.has(frame.apiKey)) this.#trackMember(decodeRequest(frame), link)
    const effect = this.#effectOn(frame, link)
    if (effect === null) return handle()
    if (effect === 'lose response') {
      const respond = frame.respond.bind(frame)
      frame.respond = (_, onSent) => {
        this.#drop(link)
        respond(null, onSent)
      }
      return handle()
    }
    if ('errorCode' in effect) {
      return frame.respond(errorFrame(frame, effect.errorCode, this.#broker(link)!, this.#options.brokers()))
    }
    const { clock } = this.#options
    frame.own()
    link.delayed++
    scheduleAt(clock, clock.now() + effect.delayMs, () => {
      link.delayed--
      // If the client has given up, its request still arrives, as in a real network.
      if (link.isDropped) frame.respond(null)
      else handle()
    })
  }

  #effectOn(frame: Frame, link: ClientLink): Effect | null {
    const { faults } = this.#options
    const planned = faults
      .plannedFor(frame.apiKey, link.brokerId)
      .filter(({ options: { clientId } }) => (clientId === undefined ? !link.isInternal : clientId === link.clientId))
    const broker = planned.length === 0 ? undefined : this.#broker(link)
    const request = broker === undefined ? null : decodeRequest(frame)
    if (request === null) return null
    // An incremental fetch does not name its partitions. This error makes the client send a full one.
    if (frame.apiKey === ApiKey.Fetch && (request['sessionEpoch'] as number) > 0) {
      return { errorCode: ErrorCode.FETCH_SESSION_ID_NOT_FOUND }
    }
    const { topics } = broker!.node.metadataImage
    const fault = planned.find(
      ({ topic }) => topic === undefined || mentionsTopic(request, topic, topics.topic(topic)?.id),
    )
    if (fault !== undefined) faults.hit(fault)
    return fault?.effect ?? null
  }

  #trackMember(request: Message | null, link: ClientLink): void {
    if (request === null) return
    const {
      groupId,
      memberId,
      memberEpoch = 0,
    } = request as { groupId: string; memberId: string; memberEpoch?: number }
    this.#members.set(JSON.stringify([groupId, memberId]), { groupId, memberId, link: memberEpoch < 0 ? null : link })
  }

  #broker({ brokerId }: ClientLink): TestBroker | undefined {
    return this.#options.brokers().find(({ id }) => id === brokerId)
  }

  #isCut(link: ClientLink): boolean {
    return this.#options.cuts.isCut(link, link.brokerId)
  }

  #drop(link: ClientLink): void {
    link.isDropped = true
    link.connection.close({ kind: 'refused', detail: 'injected fault' })
  }
}
