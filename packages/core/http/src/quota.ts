import { HttpError } from './http-error.ts'

/** Whom a use of a resource is charged to. */
export interface QuotaOwner {
  /** Empty without authentication. The anonymous principal may use the whole capacity. */
  readonly principal: string
  /** Identifies the delegated token of the request, if it has one. */
  readonly tokenId?: string | undefined
}

interface QuotaOptions {
  /** A plural noun for error messages, such as `open requests`. */
  readonly resource: string
  readonly capacity: number
  /** Default: half of what the other principals leave free, so that a newcomer always finds capacity. */
  readonly perPrincipal?: number
  /** A token's first acquisition may exceed this limit. Default: none. */
  readonly perToken?: number
  /** The HTTP status when the capacity is exhausted. Default: 503. */
  readonly exhaustedStatus?: number
}

/** Divides a limited resource among principals. It rejects instead of queueing. */
export class Quota {
  readonly #options: QuotaOptions
  readonly #byPrincipal = new Map<string, number>()
  readonly #byToken = new Map<string, number>()
  #total = 0

  constructor(options: QuotaOptions) {
    this.#options = options
  }

  /** Returns the error that acquiring `amount` would cause, or null. An owner that exceeds its share gets 429. */
  violation({ principal, tokenId }: QuotaOwner, amount = 1): HttpError | null {
    if (amount <= 0) return null
    const free = this.#options.capacity - this.#total
    const { resource, perPrincipal = free, perToken = Infinity, exhaustedStatus = 503 } = this.#options
    const exceeded = (status: number, scope: string, used: number, advice: string): HttpError =>
      new HttpError(status, `This ${scope} has too many ${resource} (${used}). ${advice}`, 'QUOTA_EXCEEDED')
    const ofToken = tokenId === undefined ? 0 : (this.#byToken.get(tokenId) ?? 0)
    if (ofToken > 0 && ofToken + amount > perToken) {
      return exceeded(429, 'token', ofToken, 'Give each page its own token')
    }
    const ofPrincipal = this.#byPrincipal.get(principal) ?? 0
    const isOverShare = principal !== '' && ofPrincipal + amount > perPrincipal
    if (isOverShare && ofPrincipal > 0) return exceeded(429, 'user', ofPrincipal, 'Close some, or add more servers')
    if (!isOverShare && amount <= free) return null
    return exceeded(exhaustedStatus, 'server', this.#total, 'Try again later, or use another server')
  }

  /** Throws the `violation`, if there is one. */
  check(owner: QuotaOwner, amount = 1): void {
    const violation = this.violation(owner, amount)
    if (violation !== null) throw violation
  }

  /** Throws like `check`. Returns a function that calls `release`. */
  acquire(owner: QuotaOwner, amount = 1): () => void {
    this.check(owner, amount)
    this.charge(owner, amount)
    return () => this.release(owner, amount)
  }

  /** Records usage without checking the limits. */
  charge({ principal, tokenId }: QuotaOwner, amount: number): void {
    this.#total += amount
    if (principal !== '') add(this.#byPrincipal, principal, amount)
    if (tokenId !== undefined) add(this.#byToken, tokenId, amount)
  }

  release(owner: QuotaOwner, amount = 1): void {
    this.charge(owner, -amount)
  }
}

function add(usage: Map<string, number>, key: string, amount: number): void {
  const sum = (usage.get(key) ?? 0) + amount
  if (sum === 0) usage.delete(key)
  else usage.set(key, sum)
}
