import { addToGroup } from '@ottla/base'
import type { SharePartition } from './share-session.ts'

interface Lock {
  readonly partition: SharePartition
  readonly offset: number
  /** No renewal after this monotonic time. */
  renewUntil: number
  renewAt: number
}

export interface LockHandle {
  /** Call when the record is acknowledged. */
  release(): void
  /** Restarts the time limit for renewals. Returns false if the lock is not being renewed. */
  extend(now: number): boolean
}

/**
 * The acquisition locks of unacknowledged records. They must be renewed before they expire, or the broker redelivers
 * the records to other members (KIP-1222).
 */
export class ShareLocks {
  readonly #maxLockMs: number
  readonly #locks = new Set<Lock>()
  #durationMs = 0

  /** `maxLockMs` limits how long a lock is renewed, so that a stalled handler cannot hold a record forever. */
  constructor(maxLockMs: number) {
    this.#maxLockMs = maxLockMs
  }

  /** Sets how long the broker locks records. 0 if it cannot renew locks. */
  set durationMs(durationMs: number) {
    this.#durationMs = durationMs
  }

  /** Tracks an acquired record. */
  add(partition: SharePartition, offset: number, now: number): LockHandle {
    const lock = { partition, offset, renewUntil: now + this.#maxLockMs, renewAt: now + this.#durationMs / 2 }
    if (this.#durationMs > 0) this.#locks.add(lock)
    return {
      release: () => this.#locks.delete(lock),
      extend: (later) => {
        lock.renewUntil = later + this.#maxLockMs
        return this.#locks.has(lock)
      },
    }
  }

  /** Returns the offsets whose locks must be renewed now, by partition. */
  due(now: number): Map<SharePartition, number[]> {
    const due = new Map<SharePartition, number[]>()
    for (const lock of this.#locks) {
      if (lock.renewAt > now) continue
      lock.renewAt = now + this.#durationMs / 2
      if (lock.renewUntil <= now) this.#locks.delete(lock)
      else addToGroup(due, lock.partition, lock.offset)
    }
    return due
  }

  /** Discards the records of a partition, or all records. */
  forget(partition?: SharePartition): void {
    for (const lock of this.#locks) {
      if (partition === undefined || lock.partition === partition) this.#locks.delete(lock)
    }
  }
}
