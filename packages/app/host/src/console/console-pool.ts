import type { Console } from '@ottla/console'
import { HttpError } from '@ottla/http/light'

/** Each console keeps its own broker connections and its own snapshot of the cluster. */
const MAX_CONSOLES = 100

interface ConsoleEntry {
  readonly opened: Promise<Console>
  /** False after the last session of the user has ended. */
  isUsed: boolean
}

/** One console per user, whose client authenticates as that user. Sessions share it, because it owns a thread. */
export class ConsolePool<U> {
  /** The key includes the user's password, which a client cannot change. */
  readonly #consoles = new Map<string, ConsoleEntry>()
  readonly #open: (user: U) => Promise<Console>

  constructor(open: (user: U) => Promise<Console>) {
    this.#open = open
  }

  /** Rejects with HttpError 503 if the user needs a new console and the pool is full. */
  async of(user: U): Promise<Console> {
    const key = JSON.stringify(user)
    if (!this.#consoles.has(key) && this.#consoles.size >= MAX_CONSOLES) {
      throw new HttpError(
        503,
        `This console has reached its limit of ${MAX_CONSOLES} users. Try again later`,
        'QUOTA_EXCEEDED',
      )
    }
    const shared = this.#consoles.get(key) ?? { opened: this.#open(user), isUsed: true }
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
}
