/**
 * Authentication for a service that acts with its own Kafka account. The cluster verifies each user's password or
 * bearer token, and the ACLs of the service's topic decide who may read and who may make changes. A cluster that
 * identifies clients by certificate cannot verify either, so the users then come from a file.
 */

import { randomBytes } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { IpNetwork } from '@ottla/base'
import type { KafkaOptions } from '@ottla/client'
import type { Person } from '@ottla/console'
import { HttpError, jsonResponse } from '@ottla/http'
import { Authenticator, type Credentials, principalOf, type Verify } from '@ottla/http/auth'
import { fetchTopicRights, rightsOfTopics, type TopicRights } from '@ottla/platform'
import { NodeClock, parseNetworks } from '@ottla/server'
import { ClientPool, unlessRejected } from '@ottla/service-kit'
import { createExportAuditor } from '../console/export-audit.ts'
import type { FetchHandler } from '../http/server.ts'
import { CliError } from '../process/cli-error.ts'
import { createListVerifier, hasCredentials, type ListedUser, readUsers, type ServiceUser } from './listed-users.ts'
import { protectedApp, protectedConsole } from './protected-app.ts'
import { ServiceAudit } from './service-audit.ts'

/** The registry verifies the ticket of a forwarded request itself. */
const PEER_USER: ServiceUser = { principal: '', mayRead: false, mayChange: false }

type UserSource =
  | { readonly users: readonly ListedUser[]; readonly token?: string }
  | { readonly clients: ClientPool; readonly topic: string }

export class ServiceLogin {
  readonly #source: UserSource
  readonly #authenticator: Authenticator<ServiceUser>
  readonly #audit: ServiceAudit

  private constructor(source: UserSource, proxies: readonly IpNetwork[], cookiePath = '/') {
    const clock = new NodeClock()
    const verify =
      'users' in source ? createListVerifier(source.users, source.token) : verifyAtCluster(source.clients, source.topic)
    this.#source = source
    this.#audit = new ServiceAudit(clock, 'users' in source ? source.users : [])
    this.#authenticator = new Authenticator({
      verify: this.#audit.recordingFailures(verify),
      trustedProxies: () => proxies,
      sessions: { onOpen: this.#audit.onLogin, cookiePath },
      clock,
    })
  }

  /**
   * Resolves to null if the service connects to Kafka without credentials. Rejects with CliError if it has credentials
   * but no way to authenticate its own users.
   */
  static async for(
    cluster: KafkaOptions,
    topic: string,
    usersFile?: string,
    trustedProxies?: string,
  ): Promise<ServiceLogin | null> {
    const proxies = parseNetworks('--trusted-proxies', trustedProxies)
    if (usersFile !== undefined) return new ServiceLogin({ users: await readUsers(usersFile) }, proxies)
    if (!hasCredentials(cluster)) return null
    if (cluster.sasl !== undefined) {
      return new ServiceLogin({ clients: new ClientPool({ cluster, clock: new NodeClock() }), topic }, proxies)
    }
    throw new CliError(
      'this service authenticates to the cluster with a client certificate, so anyone who can reach its port would inherit its permissions: pass --users a file with one NAME=PASSWORD line per user',
      { exitCode: 2 },
    )
  }

  /**
   * `ottla console` acts as the person who started it, so that person is its only user. `path` is where browsers see
   * the console, and `advice` explains how to log in.
   */
  static forConsole(
    { sasl }: KafkaOptions,
    path: string,
    proxies: readonly IpNetwork[] = [],
  ): { login: ServiceLogin; principal: string; advice: string } {
    const own = sasl !== undefined && 'password' in sasl ? sasl : null
    const name = own?.username ?? 'console'
    const password = own?.password ?? randomBytes(18).toString('base64url')
    return {
      login: new ServiceLogin({ users: [{ name, password, mayChange: true }] }, proxies, path),
      principal: `User:${name}`,
      advice: `log in as ${name} with the password ${own === null ? password : 'of this user'}`,
    }
  }

  /** The users of a file share the console's account. Those who may only read get the viewer role. */
  static forConsoleUsers(users: readonly ListedUser[], path: string, proxies: readonly IpNetwork[]): ServiceLogin {
    return new ServiceLogin({ users }, proxies, path)
  }

  /** Accepts one static bearer token, and none of the cluster's users. */
  static forToken(token: string): ServiceLogin {
    return new ServiceLogin({ users: [], token }, [])
  }

  /** MCP clients expect a Bearer challenge instead of the request for a password. */
  protectMcp(mcp: FetchHandler): FetchHandler {
    const identify = (request: IncomingMessage) =>
      this.#authenticator.identify(request).catch((error: unknown) => {
        if (error instanceof HttpError && error.status === 401) {
          error.message = 'Send OTTLA_MCP_TOKEN in the header `Authorization: Bearer TOKEN`'
          error.headers['www-authenticate'] = 'Bearer'
        }
        throw error
      })
    return protectedApp('*', identify, this.#audit.sink(this.#authenticator)).all('*', (c) => mcp.fetch(c.req.raw))
  }

  protectConsole(webConsole: FetchHandler): FetchHandler {
    const app = protectedConsole(this.#authenticator, this.#audit.sink(this.#authenticator))
    app.all('/api/*', (c) => {
      const { principal, mayChange } = c.get('user')
      const actor = { principal, host: this.#authenticator.addressOf(c.env.incoming) }
      const onExport = createExportAuditor(actor, (event) => this.#audit.record(event))
      const person: Person = { principal, role: mayChange ? null : 'viewer' }
      return webConsole.fetch(c.req.raw, { ...c.env, person, onExport })
    })
    return app.all('*', ({ req, env }) => webConsole.fetch(req.raw, env))
  }

  /** The registry authorizes requests itself, because only it knows which subjects they concern. */
  protectRegistry(registry: FetchHandler, ticketHeader: string): FetchHandler {
    const source = this.#source
    const identify = (request: IncomingMessage) =>
      ticketHeader in request.headers ? PEER_USER : this.#authenticator.identify(request)
    return protectedApp('*', identify, this.#audit.sink(this.#authenticator)).all('*', (c) => {
      const { principal, mayRead, mayChange, credentials } = c.get('user')
      const rightsForTopics =
        'users' in source || credentials === undefined
          ? undefined
          : rightsLookup(source.clients, credentials, this.#authenticator.addressOf(c.env.incoming))
      return registry.fetch(c.req.raw, { ...c.env, principal, rights: { mayRead, mayChange, rightsForTopics } })
    })
  }

  protectConnect(connect: FetchHandler): FetchHandler {
    return protectedApp('*', this.#authenticator.identify, this.#audit.sink(this.#authenticator)).all('*', (c) => {
      const { principal, mayRead, mayChange } = c.get('user')
      const isRead = c.req.method === 'GET'
      if (isRead ? mayRead : mayChange) return connect.fetch(c.req.raw, c.env)
      const reason =
        'users' in this.#source
          ? 'has read-only access in the users file'
          : `requires ${isRead ? 'READ' : 'WRITE'} permission on topic ${this.#source.topic}`
      return jsonResponse(403, { error_code: 403, message: `${principal} ${reason}` })
    })
  }

  async close(): Promise<void> {
    this.#authenticator.close()
    this.#audit.flush()
    if ('clients' in this.#source) await this.#source.clients.close()
  }
}

function verifyAtCluster(clients: ClientPool, topic: string): Verify<ServiceUser> {
  const verify = async (credentials: Credentials): Promise<ServiceUser | null> => {
    // A pooled connection would stay authenticated after a password change.
    await using kafka = clients.connect(credentials)
    const rights = await unlessRejected(fetchTopicRights(kafka, topic))
    return (
      rights && {
        principal: principalOf(credentials),
        mayRead: rights.mayRead,
        mayChange: rights.mayWrite,
        credentials,
      }
    )
  }
  return (credentials, address) => clients.logins.run(credentials, address, () => verify(credentials))
}

function rightsLookup(clients: ClientPool, credentials: Credentials, address: string) {
  return async (topics: readonly string[]): Promise<TopicRights[]> => {
    using caller = await clients.acquire(credentials, address)
    if (caller === null) throw new HttpError(401, 'The cluster no longer accepts these credentials')
    return await rightsOfTopics(caller.kafka, topics)
  }
}
