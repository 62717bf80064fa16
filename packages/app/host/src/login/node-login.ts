/** Authentication and authorization for the HTTP port of a secured node. */

import type { IncomingMessage } from 'node:http'
import type { Clock } from '@ottla/base'
import { shellQuote } from '@ottla/base/escape'
import type { Role } from '@ottla/console'
import { Authenticator, type Claims, unverifiedClaims } from '@ottla/http/auth'
import { respond } from '@ottla/http/light'
import { type KafkaNode, type KnownUser, nodeSettingsOf, type OidcSettings } from '@ottla/server'
import type { ConsoleSessions } from '../console/console-sessions.ts'
import { roleOf } from './oidc/claims.ts'
import { readClientSecret } from './oidc/client-secret.ts'

/** Roles apply only to the users of tokens. A password has no groups, and lets administrators in during an outage. */
export interface NodeUser extends KnownUser {
  readonly role?: Role
}

/** The consoles of other brokers receive only the access token, so a role must follow from it alone. */
export function tokenClaims(accessToken: string): Claims[] {
  return [unverifiedClaims(accessToken) ?? {}]
}

export class NodeLogin {
  readonly authenticator: Authenticator<NodeUser>
  /** null without single sign-on. The port then rejects all bearer tokens. */
  readonly oidc: OidcSettings | null
  readonly #node: () => KafkaNode | null

  /** `node` returns null while the node starts. Throws ConfigError if the OIDC client secret is unreadable. */
  constructor(
    node: () => KafkaNode | null,
    sessions: ConsoleSessions<KnownUser>,
    clock: Clock,
    oidc: OidcSettings | null,
  ) {
    if (oidc !== null) readClientSecret(oidc)
    this.oidc = oidc
    this.#node = node
    this.authenticator = new Authenticator<NodeUser>({
      verify: async (credentials, address, isRenewal) => {
        const users = node()?.users ?? null
        if (users === null) return null
        if ('name' in credentials) return await users.find(credentials.name, credentials.password, address, isRenewal)
        if (oidc === null) return null
        const user = await users.findByToken(credentials.bearer, address)
        if (user === null || oidc.roles === null) return user
        // The broker has just verified the token's signature.
        const role = roleOf(oidc.roles, ...tokenClaims(credentials.bearer))
        return role === null ? null : { ...user, role }
      },
      trustedProxies: () => {
        const config = node()?.config
        return config === undefined ? [] : nodeSettingsOf(config).trustedProxies
      },
      sessions: {
        publicUrl: oidc?.publicUrl,
        isDeleted: (user) => node()?.users?.isDeleted(user) === true,
        onOpen: (user, address, source) => {
          sessions.open(user, source)
          node()?.audit?.loggedIn('HTTP', user.principal, address)
        },
        onEnd: (user, isLogout) => void sessions.end(user, isLogout),
      },
      clock,
    })
  }

  /** Authorizes `/metrics`: resolves to an error response, or to null if allowed. Rejects like Authenticator. */
  readonly checkReader = async (request: IncomingMessage): Promise<Response | null> => {
    const unavailable = this.unavailable()
    if (unavailable !== null) return unavailable
    const user = await this.authenticator.identify(request)
    if (this.maySeeCluster(user, request)) return null
    const name = user.principal.replace(/^User:/, '')
    const command = `npx ottla acl add describe --user ${shellQuote(name)} --cluster --config client.properties`
    const text = `${name} needs the permission DESCRIBE for the cluster. An administrator can add it:\n\n  ${command}\n`
    return respond(403, TEXT_PLAIN, text)
  }

  maySeeCluster(user: KnownUser, request: IncomingMessage): boolean {
    return this.#node()?.users?.maySeeCluster(user, this.authenticator.addressOf(request)) === true
  }

  isAdministrator(user: KnownUser, request: IncomingMessage): boolean {
    return this.#node()?.users?.isAdministrator(user, this.authenticator.addressOf(request)) === true
  }

  /** Returns a response that explains why login is unavailable, or null. */
  unavailable(): Response | null {
    const node = this.#node()
    if (node === null) return startingResponse()
    return node.users === null ? respond(403, TEXT_PLAIN, NO_PASSWORDS_MESSAGE) : null
  }

  close(): void {
    this.authenticator.close()
  }
}

export function startingResponse(): Response {
  return respond(503, TEXT_PLAIN, 'starting\n', { 'retry-after': '1' })
}

const TEXT_PLAIN = 'text/plain; charset=utf-8'

const NO_PASSWORDS_MESSAGE = `The users of this broker have no passwords, so nobody can log in here.

To open the console with your own permissions, write the settings of your client to client.properties, and run:

  npx ottla console --config client.properties
`
