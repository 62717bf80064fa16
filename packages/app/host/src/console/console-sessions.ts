import type { ServerResponse } from 'node:http'
import { type Credentials, type Grant, tokenExpiryMs } from '@ottla/http/auth'
import { displayNameOf } from '../login/oidc/claims.ts'

interface Session {
  readonly key: string
  readonly responses: Set<ServerResponse>
  readonly grant?: Grant
  /** A token from an `Authorization` header, such as that of another broker's console. */
  readonly bearer?: string
}

/**
 * Connects sessions with the console that they use. Each session has its own user object, and sessions with equal
 * users share a console.
 */
export class ConsoleSessions<U> {
  readonly #sessions = new Map<U, Session>()
  /** Each user's last session, while the console finishes a partition reassignment and still needs tokens. */
  readonly #draining = new Map<string, Session>()
  readonly #release: (user: U) => Promise<void>

  /** `release` is called after a user's last session, and resolves when that user's console has closed. */
  constructor(release: (user: U) => Promise<void>) {
    this.#release = release
  }

  open(user: U, source: Credentials | Grant): void {
    if ('password' in source) return
    const tokens = 'bearer' in source ? source : { grant: source }
    this.#sessions.set(user, { key: JSON.stringify(user), responses: new Set(), ...tokens })
  }

  /** The response is cut off if the session ends first. */
  track(user: U, response: ServerResponse): void {
    const session = this.#sessions.get(user) ?? { key: JSON.stringify(user), responses: new Set() }
    this.#sessions.set(user, session)
    session.responses.add(response)
    response.on('close', () => session.responses.delete(response))
  }

  /** Never rejects. */
  async end(user: U, isLogout: boolean): Promise<void> {
    const session = this.#sessions.get(user)
    if (session === undefined) return
    const { key, responses, grant } = session
    this.#sessions.delete(user)
    for (const response of responses) response.destroy()
    if (this.#sessionsOf(key).length === 0) {
      this.#draining.set(key, session)
      await this.#release(user).catch(() => {})
      if (this.#draining.get(key) === session) this.#draining.delete(key)
    }
    // Some providers revoke all of a browser's tokens together, so an idle session must not end the active ones.
    if (isLogout) await grant?.revoke()
  }

  displayNameOf(user: U): string | undefined {
    const grant = this.#sessions.get(user)?.grant
    return grant && displayNameOf(grant.identity)
  }

  /** Resolves to a bearer token for the console of this user, or of an equal one. */
  async accessToken(user: U): Promise<string> {
    const key = JSON.stringify(user)
    const sessions = [...this.#sessionsOf(key).reverse(), this.#draining.get(key)]
    for (const session of sessions) {
      const token = await session?.grant?.accessToken()
      if (typeof token === 'string') return token
    }
    const bearers = sessions.flatMap((session) => session?.bearer ?? [])
    if (bearers.length === 0) throw new Error('The single sign-on session has ended. Log in again')
    return bearers.reduce((a, b) => (tokenExpiryMs(b) > tokenExpiryMs(a) ? b : a))
  }

  #sessionsOf(key: string): Session[] {
    return [...this.#sessions.values()].filter((session) => session.key === key)
  }
}
