import { type BufferPool } from '@ottla/base'
import type { ConnectionLimits } from './limits.ts'
import type { CloseReason } from './server-connection.ts'

export interface Client {
  /** null before authentication. All unauthenticated connections count as one principal. */
  readonly principal: string | null
  readonly address: string
}

export interface MemoryUser extends Client {
  /** The memory of frames that are incomplete, or wait for earlier requests. Closing the connection frees it. */
  readonly bufferedBytes: number
  /** The declared size of the incomplete frame, or 0. */
  readonly expectedBytes: number
  /** When the connection began waiting for the client. Infinity while it waits for memory. */
  readonly bufferedSince: number
  /** The size of the requests that are being handled. */
  readonly requestBytes: number
  close(reason: CloseReason): void
}

/** How long computed shares stay valid. */
const SHARE_TTL_MS = 20
/** Under memory pressure, the time that a client above its share has to complete a frame. */
const STALL_TIMEOUT_MS = 2000
/** Bounds the work of one pass: the maximum number of clients whose connections it closes. */
const MAX_EVICTIONS_PER_PASS = 16

/**
 * Divides request memory fairly once it is full. Until then, there is no accounting overhead.
 *
 * Active principals get equal shares of half the limit, split equally among their addresses. Clients above their share
 * are paused, and connections with stalled frames are closed. A few incomplete frames may still finish, because only
 * completion frees their memory.
 */
export class RequestMemory {
  readonly users: Set<MemoryUser> = new Set()
  readonly #pool: BufferPool
  /** By principal, the addresses that are above their share. */
  #aboveShare = new Map<string | null, Set<string>>()
  /** The connections above their share that may read their incomplete frame to its end. */
  readonly #allowedToFinish = new Set<MemoryUser>()
  #sharesComputedAt = -Infinity
  #lentBytesAtLastCheck = 0

  constructor(pool: BufferPool) {
    this.#pool = pool
  }

  /** Call only while memory is full. May close connections, including `user`. */
  checkShare(user: MemoryUser, limits: ConnectionLimits, nowMs: number): 'may-read' | 'above-share' | 'exhausted' {
    const limit = limits.maxFrameBytesTotal
    // The largest request must fit, however low the limit is.
    const capacity = Math.max(limit, limits.maxRequestBytes)
    if (
      nowMs >= this.#sharesComputedAt + SHARE_TTL_MS ||
      this.#pool.lentBytes > this.#lentBytesAtLastCheck + capacity / 8
    ) {
      this.#sharesComputedAt = nowMs
      this.#computeShares(limit / 2)
      this.#evictDownTo(limit / 2, (item) => item.bufferedSince + STALL_TIMEOUT_MS <= nowMs && this.#isAboveShare(item))
      this.#evictDownTo(2 * capacity, () => true)
      this.#chooseFinishing(limit / 2, 1.5 * capacity)
      this.#lentBytesAtLastCheck = this.#pool.lentBytes
    }
    if (user.expectedBytes > 0 && (remainingBytes(user) === 0 || this.#allowedToFinish.has(user))) return 'may-read'
    this.#allowedToFinish.delete(user)
    // A hard limit, because requests of closed connections count toward no share.
    if (this.#pool.lentBytes > 4 * capacity) return 'exhausted'
    return this.#pool.lentBytes > limit && this.#isAboveShare(user) ? 'above-share' : 'may-read'
  }

  #isAboveShare({ principal, address }: Client): boolean {
    return this.#aboveShare.get(principal)?.has(address) === true
  }

  #computeShares(sharedBytes: number): void {
    const bytesOf = (user: MemoryUser): number => user.bufferedBytes + user.requestBytes
    const principals = Map.groupBy(
      [...this.users].filter((user) => bytesOf(user) > 0),
      ({ principal }) => principal,
    )
    this.#aboveShare = new Map()
    for (const [principal, users] of principals) {
      const addresses = Map.groupBy(users, ({ address }) => address)
      const share = sharedBytes / principals.size / addresses.size
      const above = [...addresses].filter(([, connections]) => sum(connections, bytesOf) > share)
      this.#aboveShare.set(principal, new Set(above.map(([address]) => address)))
    }
  }

  /**
   * Chooses the frames that fit below `ceiling` bytes of buffered frames, and at least one. Below `floor`, the requests
   * that are being handled will free enough memory.
   */
  #chooseFinishing(floor: number, ceiling: number): void {
    this.#allowedToFinish.clear()
    const users = [...this.users]
    let reservedBytes = sum(users, ({ bufferedBytes }) => bufferedBytes)
    if (reservedBytes <= floor) return
    const waiting = users.filter((user) => user.expectedBytes > 0 && this.#isAboveShare(user))
    for (const user of waiting.sort((a, b) => remainingBytes(a) - remainingBytes(b))) {
      reservedBytes += remainingBytes(user)
      if (reservedBytes > ceiling && this.#allowedToFinish.size > 0) return
      this.#allowedToFinish.add(user)
    }
  }

  /** Closes the heaviest clients' connections, largest first, until at most `limit` bytes are buffered. */
  #evictDownTo(limit: number, mayClose: (user: MemoryUser) => boolean): void {
    const bytesOf = ({ bufferedBytes }: MemoryUser): number => bufferedBytes
    let excess = sum([...this.users], bytesOf) - limit
    if (excess <= 0) return
    for (let round = 0; round < MAX_EVICTIONS_PER_PASS; round++) {
      const candidates = [...this.users].filter((user) => bytesOf(user) > 0 && mayClose(user))
      if (candidates.length === 0) return
      for (const user of largestClient(candidates, bytesOf).sort((a, b) => bytesOf(b) - bytesOf(a))) {
        excess -= bytesOf(user)
        user.close({ kind: 'limit', detail: 'its unfinished requests use memory that other clients need' })
        if (excess <= 0) return
      }
    }
  }
}

/** Returns the connections from the heaviest address of the heaviest principal. */
export function largestClient<T extends Client>(all: readonly T[], weightOf: (item: T) => number): T[] {
  const largest = (some: readonly T[], keyOf: (item: T) => string | null): T[] => {
    let maximum = { group: [] as T[], weight: 0 }
    for (const group of Map.groupBy(some, keyOf).values()) {
      const weight = sum(group, weightOf)
      if (weight > maximum.weight) maximum = { group, weight }
    }
    return maximum.group
  }
  const ofPrincipal = largest(all, ({ principal }) => principal)
  return largest(ofPrincipal, ({ address }) => address)
}

/** The additional memory needed to complete the current frame. */
function remainingBytes({ expectedBytes, bufferedBytes }: MemoryUser): number {
  return Math.max(0, expectedBytes - bufferedBytes)
}

function sum<T>(all: readonly T[], numberOf: (item: T) => number): number {
  return all.reduce((total, item) => total + numberOf(item), 0)
}
