import { Quota, type QuotaOwner } from '@ottla/http/light'
import type { RenderedJson } from '../records/to-json.ts'

/**
 * Charges large events until they have been sent, at one byte per character. Streams share the text of an event, so it
 * counts once for their principal and once for each token, however many of their streams are sending it.
 */
export class EventMemory {
  readonly #principals: Quota
  readonly #tokens: Quota
  /** The number of streams that are sending an event, by token id. The key `undefined` counts all of them. */
  readonly #holders = new WeakMap<RenderedJson, Map<string | undefined, number>>()

  constructor(principals: Quota, perToken: number) {
    this.#principals = principals
    this.#tokens = new Quota({ resource: 'bytes in unsent events', capacity: Infinity, perToken })
  }

  /** Throws like `Quota.acquire`. All holders of an event have the same principal, because feeds are not shared. */
  hold({ principal, tokenId }: QuotaOwner, event: RenderedJson): Disposable {
    const size = event.json.length
    const holders = this.#holders.get(event) ?? new Map<string | undefined, number>()
    this.#holders.set(event, holders)
    const accounts: [Quota, QuotaOwner][] = [[this.#principals, { principal }]]
    if (tokenId !== undefined) accounts.unshift([this.#tokens, { principal, tokenId }])
    const countOf = (owner: QuotaOwner): number => holders.get(owner.tokenId) ?? 0
    for (const [quota, owner] of accounts) {
      if (countOf(owner) === 0) quota.check(owner, size)
    }
    for (const [quota, owner] of accounts) {
      if (countOf(owner) === 0) quota.charge(owner, size)
      holders.set(owner.tokenId, countOf(owner) + 1)
    }
    return {
      [Symbol.dispose]: () => {
        for (const [quota, owner] of accounts) {
          holders.set(owner.tokenId, countOf(owner) - 1)
          if (countOf(owner) > 0) continue
          holders.delete(owner.tokenId)
          quota.release(owner, size)
        }
      },
    }
  }
}
