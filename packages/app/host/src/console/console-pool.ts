import type { Console } from '@ottla/console'
import { HttpError } from '@ottla/http/light'

/** Each console keeps its own broker connections and its own snapshot of the cluster. */
const MAX_CONSOLES = 100
/** One account can have many keys. For example, SCRAM also accepts a password with trailing NUL characters. */
const MAX_CONSOLES_PER_ACCOUNT = 4

interface ConsoleEntry {
  readonly account: string
  readonly opened: Promise<Console>
  /** False after the last session of the user has ended. */
  isUsed: boolean
}

/** One console per user, whose client authenticates as that user. Sessions share it, because it owns a thread. */
export class ConsolePool<U> {
  /** The key includes the user's password, which a client cannot change. */
  readonly #consoles = new Map<string, ConsoleEntry>()
  readonly #open: (user: U) => Promise<Console>
  readonly #accountOf: (user: U) => string

  /** `accountOf` must return an identifier that the user cannot change. */
  constructor(open: (user: U) => Promise<Console>, accountOf: (user: U) => string) {
    this.#open = open
    this.#accountOf = accountOf
  }

  /** If a new console is needed, rejects with HttpError 429 at the account's limit, and 503 at the pool's limit. */
  async of(user: U): Promise<Console> {
    const key = JSON.stringify(user)
    const account = this.#accountOf(user)
    if (!this.#consoles.has(key)) this.#checkCapacity(account)
    const shared = this.#consoles.get(key) ?? { account, opened: this.#open(user), isUsed: true }
    this.#consoles.set(key, shared)
    shared.isUsed = true
    return await shared.opened.catch((error: unknown) => {
      this.#consoles.delete(key)
      throw error
    })
  }

  /** Call it when the last session of the user has ended. */
  async leave(user: U): Promise<void> {
    const key = JSON.stringify(user)
    const shared = this.#consoles.get(key)
    if (shared === undefined) return
    shared.isUsed = false
    const opened = await shared.opened
    // A partition reassignment may outlast the session.
    await opened.movesEnded()
    if (shared.isUsed || this.#consoles.get(key) !== shared) return
    this.#consoles.delete(key)
    await opened.close()
  }

  async close(): Promise<void> {
    const entries = [...this.#consoles.values()]
    this.#consoles.clear()
    await Promise.all(entries.map(async ({ opened }) => await (await opened).close()))
  }

  #checkCapacity(account: string): void {
    const owned = [...this.#consoles.values()].filter((entry) => entry.account === account)
    if (owned.length >= MAX_CONSOLES_PER_ACCOUNT) {
      const message = 'This account is logged in with too many different credentials. Log out of another session'
      throw new HttpError(429, message, 'QUOTA_EXCEEDED')
    }
    if (this.#consoles.size >= MAX_CONSOLES) {
      const message = `This console has reached its limit of ${MAX_CONSOLES} users. Try again later`
      throw new HttpError(503, message, 'QUOTA_EXCEEDED')
    }
  }
}
