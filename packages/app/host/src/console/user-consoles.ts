/** The consoles of a node, inside their child process. */

import { formatAddress, type Logger, silentLogger } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { nodeWorld } from '@ottla/client/internal'
import {
  Console,
  type ConsoleOptions,
  type LocalBroker,
  type Person,
  type Rights,
  SearchLimit,
  sendPage,
} from '@ottla/console'
import { createApp } from '@ottla/http'
import { errorResponse, HttpError } from '@ottla/http/light'
import { NodeClock } from '@ottla/io-node'
import type { KnownUser, OwnListener } from '@ottla/server'
import type { Remote } from '../children/channel.ts'
import { type AuditFunctions, SENDER_HEADER } from '../children/messages.ts'
import type { Service } from '../services/lazy-service.ts'
import { ConsolePool } from './console-pool.ts'
import { createExportAuditor } from './export-audit.ts'
import { authorizationOf, bearerSasl, type ServiceUrls, serviceAddresses, type UserSasl } from './user-credentials.ts'

/** The settings shared by all users' consoles. */
export interface ConsolesSettings extends Pick<ConsoleOptions, 'command' | 'authorizer'> {
  readonly nodeId: number
  readonly basePath: string
  readonly isReadOnly: boolean
  readonly serviceTopics: readonly string[]
  readonly auditTopic: string | null
  readonly allowPlaintextPasswords: boolean
  readonly searchBytesPerSecond: number
  /** The node's properties, which configure TLS for broker connections. */
  readonly properties: ReadonlyMap<string, string>
}

export interface UserSettings {
  readonly services: ServiceUrls
  /** The listener that authenticated the user. Without authentication, the client `host:port`. */
  readonly broker: OwnListener | string
}

/** Authenticated by the node. Requests for static pages have no sender. */
export interface Sender {
  /** null if the node has no login. */
  readonly user: KnownUser | null
  readonly person?: Person
  readonly rights?: Rights
  /** The address of the browser. */
  readonly host: string
}

/** The RPC functions that the node exposes to its consoles. */
export interface ConsoleParentFunctions extends AuditFunctions, Pick<LocalBroker, 'localState' | 'history' | 'audit'> {
  readonly settingsOf: (user: KnownUser | null) => UserSettings
  readonly accessToken: (user: KnownUser) => Promise<string>
  readonly log: Logger['log']
}

type Parent = Remote<ConsoleParentFunctions>

export async function openConsoles(settings: ConsolesSettings, parent: Parent): Promise<Service> {
  const factory = new ConsoleFactory(settings, parent)
  const consoles = new ConsolePool(
    (user: KnownUser | null) => factory.open(user),
    (user) => user?.principal ?? 'User:ANONYMOUS',
  )
  const app = createApp().all('*', async ({ req, env }) => {
    const sender = JSON.parse(Buffer.from(req.header(SENDER_HEADER)!, 'base64').toString()) as Sender | null
    if (sender === null) return await sendPage(req.path, settings.basePath)
    const actor = { principal: sender.user?.principal ?? 'User:ANONYMOUS', host: sender.host }
    const onExport = createExportAuditor(actor, (event) => void parent.record(event).catch(() => {}))
    const { user, person, rights } = sender
    return await (await consoles.of(user)).app.fetch(req.raw, { ...env, person, rights, onExport })
  })
  app.onError((error) => {
    if (error instanceof HttpError) return errorResponse(error)
    throw error
  })
  return { app, releaseUser: (user) => consoles.leave(user), close: () => consoles.close() }
}

class ConsoleFactory {
  readonly #settings: ConsolesSettings
  readonly #parent: Parent
  readonly #clock = new NodeClock()
  /** Shared by all users. */
  readonly #searchLimit: SearchLimit

  constructor(settings: ConsolesSettings, parent: Parent) {
    this.#settings = settings
    this.#parent = parent
    this.#searchLimit = new SearchLimit(this.#clock, settings.searchBytesPerSecond)
  }

  async open(user: KnownUser | null): Promise<Console> {
    const { command, authorizer, basePath, isReadOnly, serviceTopics } = this.#settings
    const { broker, services } = await this.#parent.settingsOf(user)
    const bootstrap = typeof broker === 'string' ? broker : formatAddress(broker.advertised)
    const sasl = user === null ? null : this.#saslOf(user)
    const login = sasl === null || typeof broker === 'string' ? {} : { sasl, world: await this.#worldOf(broker) }
    return new Console({
      connect: (clientId) => new Kafka({ brokers: [bootstrap], clientId, logger: 'error', ...login }),
      clock: this.#clock,
      logger: this.#logger(),
      bootstrap,
      command,
      basePath,
      isReadOnly,
      serviceTopics,
      searchLimit: this.#searchLimit,
      ...serviceAddresses(services, sasl),
      isRegistryConfigured: services.registry?.isConfigured === true,
      ...(user === null ? {} : { user: user.principal }),
      ...(authorizer === undefined ? {} : { authorizer }),
      own: this.#ownBroker(sasl),
    })
  }

  #saslOf(user: KnownUser): UserSasl {
    return user.sasl ?? bearerSasl(() => this.#parent.accessToken(user))
  }

  async #worldOf(listener: OwnListener): Promise<ReturnType<typeof nodeWorld>> {
    const [{ nodeSecurity, ownNetwork }, { BrokerConfig }] = await Promise.all([
      import('@ottla/server'),
      import('@ottla/metadata'),
    ])
    // The node itself logs what is wrong with its certificates.
    const security = nodeSecurity(new BrokerConfig(this.#settings.properties), this.#clock, silentLogger)
    return { ...nodeWorld({ logger: 'error' }), network: ownNetwork(listener, security) }
  }

  #ownBroker(sasl: UserSasl | null): LocalBroker {
    const parent = this.#parent
    return {
      id: this.#settings.nodeId,
      localState: () => parent.localState(),
      history: (spanMs) => parent.history(spanMs),
      audit: () => parent.audit(),
      auditTopic: this.#settings.auditTopic,
      allowPlaintextPasswords: this.#settings.allowPlaintextPasswords,
      authorization: sasl === null ? null : () => authorizationOf(sasl),
    }
  }

  /** Writes to the node's log. */
  #logger(): Logger {
    const log: Logger['log'] = (level, message, fields) => {
      const all = Object.entries({ ...fields })
      const plain = all.map(([name, value]: [string, unknown]): [string, unknown] => [
        name,
        value instanceof Error ? value.message : value,
      ])
      this.#parent.log(level, message, Object.fromEntries(plain)).catch(() => {})
    }
    const logger: Logger = { enabled: () => true, log, child: () => logger }
    return logger
  }
}
