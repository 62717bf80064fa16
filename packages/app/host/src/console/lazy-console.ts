/** The console of a node. Its code is loaded when the first page is opened, so that it does not delay the start. */

import type { ServerResponse } from 'node:http'
import { type Clock, formatAddress, type Logger, type MetricRegistry } from '@ottla/base'
import type { BrokerEvents } from '@ottla/broker'
import type { Kafka } from '@ottla/client'
import type { Console, SearchLimit } from '@ottla/console'
import { MetricHistory, RecentAudit } from '@ottla/console/recorders'
import type { App } from '@ottla/http'
import {
  authorizerSettings,
  isLoopback,
  type KafkaNode,
  type KnownUser,
  NodeRandom,
  nodeSettingsOf,
  ownCluster,
  type RealSecurity,
} from '@ottla/server'
import { NodeLogin } from '../login/node-login.ts'
import { ottlaCommand } from '../process/own-command.ts'
import { defaultConnect, defaultRegistry } from '../services/addresses.ts'
import { ConnectedClients } from './connected-clients.ts'

export interface LazyConsoleOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly security: RealSecurity
  readonly metrics: MetricRegistry
  /** Returns null while the node starts. */
  readonly node: () => KafkaNode | null
  /** True if the clients of the node do not all have the same rights. */
  readonly hasLogin: boolean
  /** The address for clients without a login. */
  readonly address: (node: KafkaNode) => string
}

interface UsersConsole {
  readonly opened: Promise<Console>
  /** The responses that are not complete yet. Each session has its own user object. */
  readonly sessions: Map<KnownUser | null, Set<ServerResponse>>
}

export class LazyConsole {
  /** The URL of the schema registry. */
  registry: string = defaultRegistry()
  /** The URL of Kafka Connect. */
  worker: string = defaultConnect()
  /** null if everybody may see everything. */
  readonly login: NodeLogin | null
  readonly #options: LazyConsoleOptions
  readonly #clients: ConnectedClients
  readonly #audit = new RecentAudit()
  readonly #history: MetricHistory
  /**
   * By `keyOf`. Each user has a console of their own, whose client logs in as this user. All sessions of the user share
   * it, because it has a thread. Without a login, there is one for null.
   */
  readonly #consoles = new Map<string, UsersConsole>()
  /** The consoles of all users share it. */
  #searchLimit: SearchLimit | null = null
  #app: Promise<App> | null = null

  constructor(options: LazyConsoleOptions) {
    this.#options = options
    const { node, clock, hasLogin, metrics } = options
    this.#clients = new ConnectedClients(clock)
    this.#history = new MetricHistory(clock, metrics, () => this.#clients.size)
    this.login = hasLogin ? new NodeLogin(node, (user) => void this.#leave(user), clock, new NodeRandom()) : null
  }

  /** Begins to keep the values of the metrics for the charts. */
  recordMetrics(): void {
    this.#history.start()
  }

  /**
   * Returns the same events. The console also gets those about clients and the audit log, which nobody can ask a broker
   * for.
   */
  watch(events: BrokerEvents): BrokerEvents {
    return {
      ...events,
      clientConnected: (client) => {
        this.#clients.add(client)
        events.clientConnected?.(client)
      },
      audited: (event) => this.#audit.add(event),
      clientDisconnected: (client) => {
        this.#clients.delete(client)
        events.clientDisconnected?.(client)
      },
    }
  }

  async app(): Promise<App> {
    const { logger, node } = this.#options
    this.#app ??= import('./app.ts').then(({ nodeConsoleApp }) =>
      nodeConsoleApp({ logger, node, login: this.login, consoleOf: (...args) => this.#consoleOf(...args) }),
    )
    return await this.#app
  }

  async #leave(user: KnownUser): Promise<void> {
    const key = keyOf(user)
    const shared = this.#consoles.get(key)
    if (shared === undefined) return
    for (const response of shared.sessions.get(user) ?? []) response.destroy()
    shared.sessions.delete(user)
    const opened = await shared.opened
    // A move of partitions may take longer than a session.
    await opened.movesEnded()
    if (shared.sessions.size > 0 || this.#consoles.get(key) !== shared) return
    this.#consoles.delete(key)
    await opened.close()
  }

  async close(): Promise<void> {
    this.login?.close()
    this.#history.stop()
    await Promise.all(Array.from(this.#consoles.values(), async ({ opened }) => await (await opened).close()))
  }

  /** `response` is cut off if the session ends first. */
  async #consoleOf(user: KnownUser | null, node: KafkaNode, response: ServerResponse): Promise<Console> {
    const key = keyOf(user)
    const shared: UsersConsole = this.#consoles.get(key) ?? { opened: this.#open(user, node), sessions: new Map() }
    this.#consoles.set(key, shared)
    const responses = shared.sessions.get(user) ?? new Set()
    shared.sessions.set(user, responses.add(response))
    response.on('close', () => responses.delete(response))
    return await shared.opened
  }

  async #open(user: KnownUser | null, node: KafkaNode): Promise<Console> {
    const { clock, logger, address } = this.#options
    const [{ Console: Opened, SearchLimit: Limit }, client, { nodeWorld }] = await Promise.all([
      import('@ottla/console'),
      import('@ottla/client'),
      import('@ottla/client/internal'),
    ])
    const own = user === null ? null : ownCluster(node, user.listener!, this.#options.security)
    const bootstrap = own === null ? address(node) : formatAddress(own.address)
    const connect = (clientId: string): Kafka => {
      const options = { brokers: [bootstrap], clientId, logger: 'error' } as const
      if (user === null || own === null) return new client.Kafka(options)
      const world = { ...nodeWorld({ logger: 'error' }), network: own.network }
      return new client.Kafka({ ...options, sasl: user.sasl, world })
    }
    this.#searchLimit ??= new Limit(clock, nodeSettingsOf(node.config).searchBytesPerSecond)
    return new Opened({
      connect,
      clock,
      logger: user === null ? logger : withUser(logger, user.principal),
      bootstrap,
      command: ottlaCommand(),
      searchLimit: this.#searchLimit,
      registry: isNamed('OTTLA_REGISTRY') ? withLogin(this.registry, user) : this.registry,
      // A worker may have no login, and can read the files of its machine. So with a login, the operator must name the
      // worker.
      worker: user === null || isNamed('OTTLA_CONNECT') ? withLogin(this.worker, user) : null,
      ...(user === null ? {} : { user: user.principal }),
      authorizer: authorizerSettings(node.config),
      own: {
        id: node.nodeId,
        facts: () => ({ connections: this.#clients.list(), inFlight: node.broker.shares.partitions.deliveries() }),
        audit: this.#audit,
        auditTopic: node.config.properties.get('ottla.audit.topic') || null,
        history: this.#history,
        authorization: user === null ? null : basicHeader(user),
      },
    })
  }
}

/** It contains the password, because the client of a console cannot change that. */
function keyOf(user: KnownUser | null): string {
  return JSON.stringify(user)
}

function basicHeader({ sasl }: KnownUser): string {
  const { username, password } = sasl as { readonly username: string; readonly password: string }
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`
}

/**
 * Any program of this machine could listen at a default address, so only an address that the operator has named gets
 * passwords.
 */
function isNamed(variable: string): boolean {
  return process.env[variable] !== undefined
}

/**
 * The address of a service, with the login of the user. It stays as it is if it has a login, or if the password would
 * cross the network without TLS.
 */
function withLogin(address: string, user: KnownUser | null): string {
  const url = URL.parse(address)
  if (user === null || url === null || url.username !== '' || !('password' in user.sasl)) return address
  if (url.protocol !== 'https:' && !isLoopback(url.hostname.replace(/^\[(.*)\]$/, '$1'))) return address
  url.username = encodeURIComponent(user.sasl.username)
  url.password = encodeURIComponent(user.sasl.password)
  return url.href
}

/** Each line says who has changed something. */
function withUser(logger: Logger, user: string): Logger {
  return { ...logger, log: (level, message, fields) => logger.log(level, message, { ...fields, user }) }
}
