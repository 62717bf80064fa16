import { type Clock, LruCache } from '@ottla/base'
import { AuditLog } from '@ottla/dispatch'
import type { AuditSink } from '@ottla/http'
import { type Authenticator, principalOf, type User, type Verify } from '@ottla/http/auth'
import { lineLogger } from '@ottla/server'

const MAX_KNOWN_PRINCIPALS = 10_000

/** The audit log of a standalone service. It is written to standard error. */
export class ServiceAudit extends AuditLog {
  /** A failed login names only these principals, because people sometimes type their password as the name. */
  readonly #knownPrincipals = new LruCache<string, true>({ maxSize: MAX_KNOWN_PRINCIPALS })

  constructor(clock: Clock, knownUsers: readonly { readonly name: string }[] = []) {
    super({ clock, logger: lineLogger(clock, 'info', (line) => process.stderr.write(line)).child('audit') })
    for (const { name } of knownUsers) this.#knownPrincipals.set(`User:${name}`, true)
  }

  readonly onLogin = ({ principal }: User, address: string): void => {
    this.#knownPrincipals.set(principal, true)
    this.loggedIn('HTTP', principal, address)
  }

  recordingFailures<U>(verify: Verify<U>): Verify<U> {
    return async (credentials, address, ...rest) => {
      const user = await verify(credentials, address, ...rest)
      if (user !== null) return user
      const name =
        'name' in credentials && this.#knownPrincipals.has(principalOf(credentials)) ? credentials.name : null
      this.loginFailed('HTTP', name, address, 'invalid credentials')
      return null
    }
  }

  sink(authenticator: Pick<Authenticator<User>, 'addressOf'>): AuditSink {
    return (event, request) => this.record({ ...event, host: authenticator.addressOf(request) })
  }
}
