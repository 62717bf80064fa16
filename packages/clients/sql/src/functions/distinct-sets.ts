import { createHash } from 'node:crypto'

export interface SetStore {
  get(key: string): string | null
  put(key: string, value: string | null): void
  keys(prefix: string, limit: number): string[]
  /** True if every window whose records are no newer than this time has expired. */
  isExpired(time: number): boolean
}

/** What a group stores in place of its values. No record of the group is newer than `horizon`. */
export type SetHandle = { readonly id: number; readonly size: number; readonly horizon: number }

/** Identities of this length or more are stored as a 132-bit digest. */
const DIGEST_LENGTH = 22
const TIME_DIGITS = 16
const UPDATES_PER_SWEEP = 64
/** Far more rows than the updates between two sweeps can add on average. */
const ROWS_PER_SWEEP = 1024

/**
 * The large sets of one task, with a row for each member, so that adding a value takes constant work.
 *
 *     m ID MEMBER     a member of a set
 *     e HORIZON ID    the sets of windows, in the order in which they expire
 *     last-id, horizon
 */
export class DistinctSets {
  readonly #store: SetStore
  /** null: the query has no windows, and its sets never expire. */
  readonly #windowMs: number | null
  #horizon = 0
  #updates = 0

  constructor(store: SetStore, windowMs: number | null) {
    this.#store = store
    this.#windowMs = windowMs
  }

  /** Call before each record. The horizon advances a window at a time, so that it is rarely written. */
  observe(timestamp: number): void {
    if (this.#windowMs === null) return
    this.#horizon ||= Number(this.#store.get('horizon'))
    if (timestamp <= this.#horizon) return
    this.#horizon = timestamp + this.#windowMs
    this.#store.put('horizon', String(this.#horizon))
  }

  create(): SetHandle {
    const id = Number(this.#store.get('last-id')) + 1
    this.#store.put('last-id', String(id))
    const set = { id, size: 0, horizon: this.#horizon }
    if (this.#windowMs !== null) this.#store.put(expiryKey(set), '1')
    return set
  }

  add(set: SetHandle, identity: string): SetHandle {
    return this.#insert(set, digestOf(identity))
  }

  /** Moves the smaller set into the larger one, which keeps the amortized work of session merges logarithmic. */
  union(left: SetHandle, right: SetHandle): SetHandle {
    const [smaller, larger] = left.size < right.size ? [left, right] : [right, left]
    const prefix = memberPrefix(smaller.id)
    let union = larger
    for (const key of this.#store.keys(prefix, smaller.size)) {
      union = this.#insert(union, key.slice(prefix.length))
      this.#store.put(key, null)
    }
    this.#store.put(expiryKey(smaller), null)
    return union
  }

  /** Postpones the expiry of a set, because the current record may have extended its session. */
  renew(set: SetHandle): SetHandle {
    if (set.horizon === this.#horizon) return set
    const renewed = { ...set, horizon: this.#horizon }
    this.#store.put(expiryKey(set), null)
    this.#store.put(expiryKey(renewed), '1')
    return renewed
  }

  /** Call with each update. Occasionally deletes a bounded part of the expired sets. */
  sweep(): void {
    if (this.#windowMs === null || ++this.#updates % UPDATES_PER_SWEEP !== 0) return
    for (let remaining = ROWS_PER_SWEEP; remaining > 0;) {
      const [oldest] = this.#store.keys('e ', 1)
      if (oldest === undefined) return
      const [, horizon, id] = oldest.split(' ')
      if (!this.#store.isExpired(Number(horizon))) return
      const members = this.#store.keys(memberPrefix(Number(id)), remaining)
      for (const key of members) this.#store.put(key, null)
      remaining -= members.length
      if (remaining > 0) this.#store.put(oldest, null)
    }
  }

  #insert(set: SetHandle, member: string): SetHandle {
    const key = memberPrefix(set.id) + member
    if (this.#store.get(key) !== null) return set
    this.#store.put(key, '1')
    return { ...set, size: set.size + 1 }
  }
}

/** Bounds the length of an identity. A short one stands for itself. */
export function digestOf(identity: string): string {
  if (identity.length < DIGEST_LENGTH) return identity
  return createHash('sha256').update(identity).digest('base64').slice(0, DIGEST_LENGTH)
}

function memberPrefix(id: number): string {
  return `m ${id} `
}

function expiryKey({ horizon, id }: SetHandle): string {
  return `e ${String(horizon).padStart(TIME_DIGITS, '0')} ${id}`
}
