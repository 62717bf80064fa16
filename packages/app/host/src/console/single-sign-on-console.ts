/** One cluster of `ottla console` with single sign-on. It connects with each user's token, or a service account. */
import { assert, type Clock, type IpNetwork, type Logger } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { type Console, type Person, type Rights, sendPage } from '@ottla/console'
import { Authenticator, type Claims, type Grant, unverifiedClaims } from '@ottla/http/auth'
import { mayAlterCluster } from '@ottla/platform'
import type { OidcSettings } from '@ottla/server'
import { unlessRejected } from '@ottla/service-kit'
import type { FetchHandler } from '../http/server.ts'
import { displayNameOf, roleOf } from '../login/oidc/claims.ts'
import { readClientSecret } from '../login/oidc/client-secret.ts'
import { SingleSignOn } from '../login/oidc/single-sign-on.ts'
import { protectedConsole } from '../login/protected-app.ts'
import { ServiceAudit } from '../login/service-audit.ts'
import { ConsolePool } from './console-pool.ts'
import { ConsoleSessions } from './console-sessions.ts'
import { createExportAuditor } from './export-audit.ts'
import { bearerSasl, type UserSasl } from './user-credentials.ts'

interface Options {
  readonly settings: OidcSettings
  /** The claim that names the user on the pages and in the log. No Kafka API reports a connection's principal. */
  readonly userClaim: string
  /** The cluster's path prefix. Empty if the console serves a single cluster. */
  readonly path: string
  readonly cluster: KafkaOptions
  readonly trustedProxies: readonly IpNetwork[]
  readonly clock: Clock
  readonly logger: Logger
  /** Creates the console of one user. Unused with a service account. */
  readonly createConsole: (principal: string, sasl: UserSasl) => Console
  /** The console of a service account, which all users share. The caller closes it. Requires `settings.roles`. */
  readonly shared?: Console | undefined
}

interface TokenUser extends Person {
  /** Keeps two accounts with the same name from sharing a console. */
  readonly subject: string
  /** Absent with a service account, whose permissions only the roles narrow. */
  readonly rights?: Rights
}

/** Throws ConfigError if the client secret is unreadable. */
export function singleSignOnConsole(options: Options): { readonly app: FetchHandler; close(): Promise<void> } {
  const { settings, path, shared, clock, logger } = options
  assert(shared === undefined || settings.roles !== null, 'a service account requires roles')
  readClientSecret(settings)
  const audit = new ServiceAudit(clock)
  const sessions: ConsoleSessions<TokenUser> = new ConsoleSessions((user) => consoles.leave(user))
  const consoles = new ConsolePool(
    async (user: TokenUser) => {
      const sasl = bearerSasl(() => sessions.accessToken(user))
      return options.createConsole(user.principal, sasl)
    },
    ({ subject }) => subject,
  )
  const authenticator = new Authenticator<TokenUser>({
    // Only the provider's ID token establishes whose console a token may share, so headers are not accepted.
    verify: audit.recordingFailures(async (credentials, _address, _isRenewal, grant) =>
      grant !== undefined && 'bearer' in credentials ? await verify(options, credentials.bearer, grant) : null,
    ),
    trustedProxies: () => options.trustedProxies,
    sessions: {
      publicUrl: settings.publicUrl,
      cookiePath: settings.basePath + path || '/',
      // The brokers authorize each request themselves, so a periodic verification is enough.
      isDeleted: () => false,
      onOpen: (user, address, source) => {
        sessions.open(user, source)
        audit.onLogin(user, address)
      },
      onEnd: (user, isLogout) => void sessions.end(user, isLogout),
    },
    clock,
  })
  const singleSignOn = new SingleSignOn({ settings, path, authenticator, claimsOf, clock, logger })
  const app = protectedConsole(authenticator, audit.sink(authenticator), singleSignOn, () => false)
  app.all('/api/*', async (c) => {
    const user = c.get('user')
    sessions.track(user, c.env.outgoing)
    const actor = { principal: user.principal, host: authenticator.addressOf(c.env.incoming) }
    const onExport = createExportAuditor(actor, (event) => audit.record(event))
    const shown = shared ?? (await consoles.of(user))
    return await shown.app.fetch(c.req.raw, { ...c.env, person: user, rights: user.rights, onExport })
  })
  app.get('*', ({ req }) => sendPage(req.path, settings.basePath))
  const close = async (): Promise<void> => {
    // Cancelling a reassignment needs the sessions' tokens.
    await consoles.close()
    authenticator.close()
    audit.flush()
  }
  return { app, close }
}

/** The access token comes straight from the provider's token endpoint, so its claims are as reliable as the others. */
function claimsOf(accessToken: string, grant: Grant): Claims[] {
  return [grant.claims, unverifiedClaims(accessToken) ?? {}]
}

async function verify(options: Options, token: string, grant: Grant): Promise<TokenUser | null> {
  const { settings, cluster, userClaim, shared } = options
  const { identity } = grant
  const role = settings.roles && roleOf(settings.roles, ...claimsOf(token, grant))
  if (settings.roles !== null && role === null) return null
  const name = unverifiedClaims(token)?.[userClaim] ?? identity[userClaim]
  const principal = `User:${typeof name === 'string' ? name : identity.sub}`
  const user = { principal, subject: identity.sub, displayName: displayNameOf(identity), role }
  if (shared !== undefined) return user
  await using kafka = new Kafka({ ...cluster, sasl: bearerSasl(async () => token) })
  const isAdministrator = await unlessRejected(mayAlterCluster(kafka).then((isAllowed) => isAllowed === true))
  // Only a broker's built-in console has the data that `maySeeCluster` protects.
  return isAdministrator === null ? null : { ...user, rights: { isAdministrator, maySeeCluster: false } }
}
