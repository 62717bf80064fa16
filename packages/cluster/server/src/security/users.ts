/** Authenticates and authorizes HTTP users with the same credentials and ACLs as Kafka clients. */

import { type Address, Mutex, type PlainOptions, type SaslOptions, type ScramOptions } from '@ottla/base'
import {
  type AuditLog,
  type Authorizer,
  CLUSTER_NAME,
  SaslError,
  type SaslMechanism,
  type SaslResponse,
  type SaslServer,
} from '@ottla/dispatch'
import { saslExchange } from '@ottla/net'
import type { NodeWorld } from '../node-options.ts'

export interface KnownUser {
  /** For example `User:alice`. */
  readonly principal: string
  /** The listener that authenticates this user. null if the node has none. */
  readonly listener: string | null
  /** null for the user of a bearer token, who stays the same user when the token is renewed. */
  readonly sasl: PlainOptions | ScramOptions | null
}

export class NodeUsers {
  readonly #servers: ReadonlyMap<string | null, SaslServer>
  readonly #authorizer: Authorizer
  readonly #audit: AuditLog | null
  readonly #world: NodeWorld
  readonly #deletionChecks = new WeakMap<KnownUser, SaslResponse['isDeleted']>()
  /**
   * Passwords are verified one at a time, because hashing occupies a thread that Node also needs for file I/O.
   */
  readonly #passwordMutex = new Mutex()
  /** A session ends if its renewal is late, so renewals do not queue behind guesses. */
  readonly #renewalMutex = new Mutex()

  /** `servers` is keyed by listener name. */
  constructor(
    servers: ReadonlyMap<string | null, SaslServer>,
    authorizer: Authorizer,
    audit: AuditLog | null,
    world: NodeWorld,
  ) {
    this.#servers = servers
    this.#authorizer = authorizer
    this.#audit = audit
    this.#world = world
  }

  /** True if the user has DESCRIBE on the cluster, which is required to view metrics and client connections. */
  maySeeCluster({ principal }: Pick<KnownUser, 'principal'>, clientHost: string): boolean {
    return this.#isAllowed(principal, clientHost, 'DESCRIBE')
  }

  /** True if the user has ALTER permission on the cluster. Such a user can give themselves every other permission. */
  isAdministrator({ principal }: Pick<KnownUser, 'principal'>, clientHost: string): boolean {
    return this.#isAllowed(principal, clientHost, 'ALTER')
  }

  #isAllowed(principal: string, clientHost: string, operation: 'DESCRIBE' | 'ALTER'): boolean {
    return this.#authorizer.authorize({ principal, clientHost }, operation, 'CLUSTER', [CLUSTER_NAME]).has(CLUSTER_NAME)
  }

  /** True if the user has been deleted since `find` returned it. */
  isDeleted(user: KnownUser): boolean {
    return this.#deletionChecks.get(user)?.() === true
  }

  /** Resolves to null if the password is wrong. The caller must slow down guessing, with a `LoginThrottle`. */
  async find(username: string, password: string, clientHost: string, isRenewal = false): Promise<KnownUser | null> {
    const mutex = isRenewal ? this.#renewalMutex : this.#passwordMutex
    const found = await mutex.runExclusive(() => this.#verifyPassword(username, password))
    if ('principal' in found) return found
    this.#audit?.loginFailed('HTTP', found.exists ? username : null, clientHost, 'invalid username or password')
    return null
  }

  /** Resolves to null if no OAUTHBEARER listener accepts the token. */
  async findByToken(token: string, clientHost: string): Promise<KnownUser | null> {
    for (const [listener, { mechanisms }] of this.#servers) {
      const mechanism = mechanisms.get('OAUTHBEARER')
      if (mechanism === undefined) continue
      const response = await this.#logIn(mechanism, { mechanism: 'oauthbearer', token: () => ({ value: token }) })
      if (response instanceof SaslError || response === null || response.user === null) continue
      return { principal: `User:${response.user}`, listener, sasl: null }
    }
    this.#audit?.loginFailed('HTTP', null, clientHost, 'the token is invalid')
    return null
  }

  get acceptsPasswords(): boolean {
    const names = [...this.#servers.values()].flatMap(({ mechanisms }) => [...mechanisms.keys()])
    return names.some((name) => name !== 'OAUTHBEARER')
  }

  async #verifyPassword(username: string, password: string): Promise<KnownUser | { readonly exists: boolean }> {
    let exists = false
    for (const [listener, { mechanisms }] of this.#servers) {
      for (const [name, mechanism] of mechanisms) {
        // OAUTHBEARER has no passwords.
        if (name === 'OAUTHBEARER') continue
        const sasl = { mechanism: name.toLowerCase(), username, password } as PlainOptions | ScramOptions
        const lastResponse = await this.#logIn(mechanism, sasl)
        if (lastResponse instanceof SaslError) {
          exists ||= lastResponse.user !== null
        } else if (lastResponse !== null && lastResponse.user !== null) {
          const user = { principal: `User:${lastResponse.user}`, listener, sasl }
          this.#deletionChecks.set(user, lastResponse.isDeleted)
          return user
        }
      }
    }
    return { exists }
  }

  async #logIn(mechanism: SaslMechanism, sasl: SaslOptions): Promise<SaslResponse | SaslError | null> {
    const { random, security } = this.#world
    const exchange = mechanism()
    let lastResponse: SaslResponse | null = null
    const send = async (message: Buffer): Promise<Buffer> => {
      lastResponse = await exchange.evaluate(message)
      return lastResponse.challenge
    }
    try {
      await saslExchange(sasl, { random, cryptography: security!.cryptography }, send, IN_PROCESS_ADDRESS)
      return lastResponse
    } catch (error) {
      if (error instanceof SaslError) return error
      throw error
    }
  }
}

/** A placeholder, because the exchange is in-process. */
const IN_PROCESS_ADDRESS: Address = { host: 'localhost', port: 0 }
