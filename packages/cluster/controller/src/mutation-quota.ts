import { TokenBucket } from '@ottla/base'
import { type ClientLimit, limitOfClient, userOf } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import { ControllerError } from './controller-error.ts'
import type { ControllerState } from './state.ts'

/** Unused buckets are removed when there are more than these. */
const MANY_BUCKETS = 1000

/**
 * Limits how many partitions a client creates and deletes in a second (KIP-599, `controller_mutation_rate`). An idle
 * client may use at once what it is allowed for `controller.quota.window.num` windows.
 */
export class MutationQuota {
  readonly #state: ControllerState
  readonly #burstSeconds: number
  readonly #buckets = new Map<string, TokenBucket>()

  constructor(state: ControllerState, burstSeconds: number) {
    this.#state = state
    this.#burstSeconds = burstSeconds
  }

  /**
   * What this client may do now. Clients since KIP-599 are `strict`: above the limit, they get an error for each topic.
   * For older clients, the request succeeds, and the client has to wait after it.
   */
  of(
    client: { readonly principal: string; readonly clientId: string },
    strict: boolean,
    nowMs: number,
  ): MutationAllowance {
    const user = userOf(client.principal)
    const found = limitOfClient(this.#state.clientQuotas, 'controller_mutation_rate', user, client.clientId)
    return found === null ? UNLIMITED : new LimitedAllowance(this.#bucket(found, nowMs), nowMs, strict)
  }

  #bucket({ limit, sharedBy }: ClientLimit, nowMs: number): TokenBucket {
    const rate = { perSecond: limit, burst: limit * this.#burstSeconds }
    let bucket = this.#buckets.get(sharedBy)
    if (bucket === undefined) {
      if (this.#buckets.size >= MANY_BUCKETS) this.#removeUnused(nowMs)
      bucket = new TokenBucket(rate)
      this.#buckets.set(sharedBy, bucket)
    }
    bucket.limit = rate
    return bucket
  }

  #removeUnused(nowMs: number): void {
    for (const [key, bucket] of this.#buckets) {
      if (bucket.available(nowMs) === bucket.limit.burst) this.#buckets.delete(key)
    }
  }
}

/** What one request may change. */
export interface MutationAllowance {
  /** Counts partitions that are created or deleted. Throws ControllerError if the client has to wait first. */
  take(partitions: number): void
  /** For how long the client must wait after the request. */
  throttleTimeMs(): number
}

const UNLIMITED: MutationAllowance = { take: () => {}, throttleTimeMs: () => 0 }

class LimitedAllowance implements MutationAllowance {
  readonly #bucket: TokenBucket
  readonly #nowMs: number
  readonly #strict: boolean
  #isOver = false

  constructor(bucket: TokenBucket, nowMs: number, strict: boolean) {
    this.#bucket = bucket
    this.#nowMs = nowMs
    this.#strict = strict
  }

  take(partitions: number): void {
    if (this.#strict && this.#bucket.available(this.#nowMs) < 0) {
      this.#isOver = true
      throw new ControllerError(ErrorCode.THROTTLING_QUOTA_EXCEEDED, 'The throttling quota has been exceeded.')
    }
    this.#bucket.take(partitions, this.#nowMs)
    if (!this.#strict && this.#bucket.available(this.#nowMs) < 0) this.#isOver = true
  }

  throttleTimeMs(): number {
    return this.#isOver ? Math.ceil(this.#bucket.throttleTimeMs(this.#nowMs)) : 0
  }
}
