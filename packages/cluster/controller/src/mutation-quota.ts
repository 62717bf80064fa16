import { type ClientLimit, limitOfClient, userOf } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import { ControllerError } from './controller-error.ts'
import type { ControllerState } from './state.ts'

interface Bucket {
  /** The number of partitions that the client may still create and delete. Negative after a request that was larger. */
  tokens: number
  filledAtMs: number
}

/** Unused buckets are removed when there are more than these. */
const MANY_BUCKETS = 1000

/**
 * Limits how many partitions a client creates and deletes in a second (KIP-599, `controller_mutation_rate`). An idle
 * client may use at once what it is allowed for `controller.quota.window.num` windows.
 */
export class MutationQuota {
  readonly #state: ControllerState
  readonly #burstSeconds: number
  readonly #buckets = new Map<string, Bucket>()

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
    return found === null ? UNLIMITED : new LimitedAllowance(this.#bucket(found, nowMs), found.limit, strict)
  }

  #bucket({ limit, sharedBy }: ClientLimit, nowMs: number): Bucket {
    const full = limit * this.#burstSeconds
    let bucket = this.#buckets.get(sharedBy)
    if (bucket === undefined) {
      if (this.#buckets.size >= MANY_BUCKETS) this.#removeUnused(nowMs)
      bucket = { tokens: full, filledAtMs: nowMs }
      this.#buckets.set(sharedBy, bucket)
    }
    const elapsedMs = Math.max(0, nowMs - bucket.filledAtMs)
    bucket.tokens = Math.min(full, bucket.tokens + (limit * elapsedMs) / 1000)
    bucket.filledAtMs = nowMs
    return bucket
  }

  #removeUnused(nowMs: number): void {
    for (const [key, { tokens, filledAtMs }] of this.#buckets) {
      if (tokens >= 0 && nowMs - filledAtMs >= this.#burstSeconds * 1000) this.#buckets.delete(key)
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
  readonly #bucket: Bucket
  readonly #limit: number
  readonly #strict: boolean
  #isOver = false

  constructor(bucket: Bucket, limit: number, strict: boolean) {
    this.#bucket = bucket
    this.#limit = limit
    this.#strict = strict
  }

  take(partitions: number): void {
    if (this.#strict && this.#bucket.tokens < 0) {
      this.#isOver = true
      throw new ControllerError(ErrorCode.THROTTLING_QUOTA_EXCEEDED, 'The throttling quota has been exceeded.')
    }
    this.#bucket.tokens -= partitions
    if (!this.#strict && this.#bucket.tokens < 0) this.#isOver = true
  }

  throttleTimeMs(): number {
    return this.#isOver ? Math.ceil((-this.#bucket.tokens / this.#limit) * 1000) : 0
  }
}
