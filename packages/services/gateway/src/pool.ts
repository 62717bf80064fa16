import { GatewayError } from './errors.ts'

/** Who uses a part of a pool. */
export interface Holder {
  /** The id of the caller. Empty if the gateway has no login. */
  readonly user: string
  /** The id of the token, if the request has one. */
  readonly token?: string | undefined
}

/**
 * Something that all callers of a gateway share. A user gets more only while it has less than is free. So one user gets
 * at most half, the next one half of the rest, and so on. Without a login, there is only one user, who may have all.
 */
export class Pool {
  readonly #what: string
  readonly #size: number
  readonly #ofToken: number
  readonly #users = new Map<string, number>()
  readonly #tokens = new Map<string, number>()
  #used = 0

  /** `what` is a plural for errors. `ofToken` is the most for one token, unless it is taken at once. */
  constructor(what: string, size: number, ofToken: number = size) {
    this.#what = what
    this.#size = size
    this.#ofToken = ofToken
  }

  /** Throws GatewayError 503 if the pool is empty, and 429 if the holder has its share. */
  check({ user, token }: Holder, count: number): void {
    if (count <= 0) return
    const free = this.#size - this.#used
    if (count > free) throw new GatewayError(503, `This gateway has too many ${this.#what}. Try again, or use another`)
    const ofToken = token === undefined ? 0 : (this.#tokens.get(token) ?? 0)
    if (ofToken > 0 && ofToken + count > this.#ofToken) {
      throw new GatewayError(429, `This token has too many ${this.#what}. Give each page its own token`)
    }
    if (user !== '' && (this.#users.get(user) ?? 0) + count > free) {
      throw new GatewayError(429, `This user has too many ${this.#what} here. End some, or use more gateways`)
    }
  }

  /** Throws like `check`. A negative count gives back. */
  take(holder: Holder, count = 1): void {
    this.check(holder, count)
    this.force(holder, count)
  }

  /** Takes also what is not free. */
  force({ user, token }: Holder, count: number): void {
    this.#used += count
    if (user !== '') add(this.#users, user, count)
    if (token !== undefined) add(this.#tokens, token, count)
  }

  give(holder: Holder, count = 1): void {
    this.force(holder, -count)
  }
}

function add(counts: Map<string, number>, id: string, count: number): void {
  const sum = (counts.get(id) ?? 0) + count
  if (sum === 0) counts.delete(id)
  else counts.set(id, sum)
}
