import { ServerError } from './errors.ts'

export interface Limits {
  /** Persistent queries of all servers together. */
  readonly persistentQueries: number
  /** Declared streams and tables. */
  readonly sources: number
  /** Running `select`s on this server. Other requests have the same limit, and count separately. */
  readonly queries: number
  readonly queriesPerUser: number
  /** The memory for the state of one `select`, in bytes. */
  readonly queryBytes: number
  /** The same for all of them. If it is full, the largest one ends. */
  readonly allQueriesBytes: number
  /** A client that takes nothing of a response for this time in ms, or needs it for its request, is cut off. */
  readonly clientTimeoutMs: number
}

const MIB = 1024 * 1024

export const DEFAULT_LIMITS: Limits = {
  persistentQueries: 100,
  sources: 2000,
  queries: 100,
  queriesPerUser: 20,
  queryBytes: 128 * MIB,
  allQueriesBytes: 512 * MIB,
  clientTimeoutMs: 30_000,
}

/** Counts what runs at the same time. */
export class Slots {
  readonly #what: string
  readonly #limits: Limits
  readonly #used = new Map<string, number>()
  #total = 0

  constructor(what: string, limits: Limits) {
    this.#what = what
    this.#limits = limits
  }

  /** `user` is empty without a login. Throws ServerError if there is no room. */
  take(user: string): Disposable {
    const { queries, queriesPerUser } = this.#limits
    if (user !== '' && (this.#used.get(user) ?? 0) >= queriesPerUser)
      throw new ServerError(42_900, `you have ${queriesPerUser} running ${this.#what} already. End one of them`)
    if (this.#total >= queries)
      throw new ServerError(42_900, `this server has ${queries} running ${this.#what} already. Try again later`)
    this.#add(user, 1)
    return { [Symbol.dispose]: () => this.#add(user, -1) }
  }

  #add(user: string, count: number): void {
    const used = (this.#used.get(user) ?? 0) + count
    this.#total += count
    if (used === 0) this.#used.delete(user)
    else this.#used.set(user, used)
  }
}
