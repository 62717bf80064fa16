/**
 * A node's console. The node authenticates users and records broker-local state. Everything else runs in a child
 * process (`user-consoles.ts`), which starts when the first page is opened.
 */

import type { Clock, Logger, MetricRegistry } from '@ottla/base'
import type { BrokerEvents } from '@ottla/broker'
import { MetricHistory, RecentAudit } from '@ottla/console/recorders'
import { senderOf } from '@ottla/dispatch'
import type { App } from '@ottla/http'
import type { Exchange } from '@ottla/http/light'
import {
  authorizerSettings,
  type KafkaNode,
  type KnownUser,
  nodeSettingsOf,
  type OidcSettings,
  ownListener,
} from '@ottla/server'
import type { ChildService } from '../children/child-service.ts'
import { NodeLogin } from '../login/node-login.ts'
import { ottlaCommand } from '../process/own-command.ts'
import { defaultConnectUrl, defaultRegistryUrl, defaultSqlUrl, parseConnectClusters } from '../services/addresses.ts'
import { ConnectedClients } from './connected-clients.ts'
import { ConsoleSessions } from './console-sessions.ts'
import type { ConsoleParentFunctions, ConsolesSettings, Sender, UserSettings } from './user-consoles.ts'
import type { ServiceUrls } from './user-credentials.ts'

export interface LazyConsoleOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: MetricRegistry
  /** Returns null while the node starts. */
  readonly node: () => KafkaNode | null
  /** True if the node's clients differ in their permissions. */
  readonly hasLogin: boolean
  /** Enables single sign-on. */
  readonly oidc?: OidcSettings | null
  /** The address for clients without a login. */
  readonly address: (node: KafkaNode) => string
  /** See `ChildOptions.code`. */
  readonly childCode: string | undefined
}

export class LazyConsole {
  /** The URL of the schema registry. */
  registry: string = defaultRegistryUrl()
  /** The URL of Kafka Connect. */
  worker: string = defaultConnectUrl()
  readonly #connectClusters = parseConnectClusters(process.env['OTTLA_CONNECT_CLUSTERS'])
  /** The URL of the SQL server. */
  sql: string = defaultSqlUrl()
  /** null if authentication is disabled. */
  readonly login: NodeLogin | null
  readonly #options: LazyConsoleOptions
  readonly #clients: ConnectedClients
  readonly #audit = new RecentAudit()
  readonly #history: MetricHistory
  readonly #sessions = new ConsoleSessions<KnownUser>(async (user) => await this.#child?.releaseUser(user))
  #child: ChildService | null = null
  #app: Promise<App> | null = null

  constructor(options: LazyConsoleOptions) {
    this.#options = options
    const { node, clock, hasLogin, metrics, oidc = null } = options
    this.#clients = new ConnectedClients(clock)
    this.#history = new MetricHistory(clock, metrics, () => this.#clients.size)
    this.login = hasLogin ? new NodeLogin(node, this.#sessions, clock, oidc) : null
  }

  recordMetrics(): void {
    this.#history.start()
  }

  /** Wraps `events` to also record connections and audit events, which the Kafka protocol does not expose. */
  watch(events: BrokerEvents): BrokerEvents {
    return {
      ...events,
      clientConnected: (client) => {
        this.#clients.add(client)
        events.clientConnected?.(client)
      },
      audited: ({ event, ...rest }) => {
        // The console reads the aggregated produce and consume events from the audit topic.
        if (event !== 'produced' && event !== 'consumed') {
          this.#audit.add({ event, ...rest }, senderOf({ event, ...rest }))
        }
      },
      clientDisconnected: (client) => {
        this.#clients.delete(client)
        events.clientDisconnected?.(client)
      },
    }
  }

  async app(): Promise<App> {
    this.#app ??= this.#load()
    return await this.#app
  }

  async close(): Promise<void> {
    this.login?.close()
    this.#history.stop()
    await this.#app
    await this.#child?.close()
  }

  async #load(): Promise<App> {
    const { clock, logger, node, childCode } = this.#options
    const [{ nodeConsoleApp }, { ChildService: Child }] = await Promise.all([
      import('./app.ts'),
      import('../children/child-service.ts'),
    ])
    const functions: ConsoleParentFunctions = {
      settingsOf: (user) => this.#settingsOf(user),
      accessToken: (user) => this.#sessions.accessToken(user),
      localState: async () => ({
        connections: this.#clients.list(),
        inFlight: node()!.broker.shares.partitions.deliveries(),
      }),
      history: async (spanMs) => this.#history.last(spanMs),
      audit: async () => this.#audit.entries(),
      record: (event) => node()!.audit?.record(event),
      log: (...line) => logger.log(...line),
    }
    const settings = (): ConsolesSettings => settingsOf(node()!, this.login?.oidc?.basePath ?? '')
    this.#child = new Child({ name: 'console', clock, logger, settings, functions, code: childCode })
    return nodeConsoleApp({
      clock,
      logger,
      node,
      login: this.login,
      displayNameOf: (user) => this.#sessions.displayNameOf(user),
      serve: (...args) => this.#serve(...args),
    })
  }

  async #serve(exchange: Exchange, sender: Sender | null): Promise<Response> {
    if (sender?.user != null) this.#sessions.track(sender.user, exchange.outgoing)
    return await this.#child!.serve(exchange, sender)
  }

  #settingsOf(user: KnownUser | null): UserSettings {
    const node = this.#options.node()!
    return {
      broker: user === null ? this.#options.address(node) : ownListener(node, user.listener!),
      services: {
        registry: serviceUrl(this.registry, 'OTTLA_REGISTRY'),
        worker: serviceUrl(this.worker, 'OTTLA_CONNECT'),
        connectClusters: this.#connectClusters,
        sql: serviceUrl(this.sql, 'OTTLA_SQL'),
      },
    }
  }
}

function settingsOf({ nodeId, config }: KafkaNode, basePath: string): ConsolesSettings {
  return {
    nodeId,
    basePath,
    isReadOnly: nodeSettingsOf(config).isConsoleReadOnly,
    serviceTopics: nodeSettingsOf(config).consoleServiceTopics,
    command: ottlaCommand(),
    authorizer: authorizerSettings(config),
    auditTopic: config.properties.get('ottla.audit.topic') || null,
    allowPlaintextPasswords: nodeSettingsOf(config).allowPlaintextPasswords,
    searchBytesPerSecond: nodeSettingsOf(config).searchBytesPerSecond,
    properties: new Map(config.properties),
  }
}

function serviceUrl(url: string, variable: string): ServiceUrls['registry'] {
  return { url, isConfigured: process.env[variable] !== undefined }
}
