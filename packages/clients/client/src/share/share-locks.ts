import { addToGroup } from '../group-by.ts'
import type { SharePartition } from './share-session.ts'

interface Lock {
  readonly partition: SharePartition
  readonly offset: number
  /** No renewal after this time of the monotonic clock. */
  readonly until: number
  renewAt: number
}

/**
 * The records that this member has got and not acknowledged yet. After some time the broker would give them to other
 * members, too. So their locks must be renewed before that (KIP-1222).
 */
export class ShareLocks {
  readonly #maxMs: number
  readonly #locks = new Set<Lock>()
  #durationMs = 0

  /**
   * `maxMs` is the maximum time for one record. After it, another member may get the record, because the code here may
   * hang.
   */
  constructor(maxMs: number) {
    this.#maxMs = maxMs
  }

  /** Sets how long the broker locks records. 0 if it cannot renew locks. */
  set durationMs(durationMs: number) {
    this.#durationMs = durationMs
  }

  /** Call it when a record arrives. Returns the function for its acknowledgement. */
  add(partition: SharePartition, offset: number, now: number): () => void {
    if (this.#durationMs === 0) return () => {}
    const lock = { partition, offset, until: now + this.#maxMs, renewAt: now + this.#durationMs / 2 }
    this.#locks.add(lock)
    return () => this.#locks.delete(lock)
  }

  /** Returns the offsets whose locks must be renewed now, by partition. */
  due(now: number): Map<SharePartition, number[]> {
    const due = new Map<SharePartition, number[]>()
    for (const lock of this.#locks) {
      if (lock.renewAt > now) continue
      lock.renewAt = now + this.#durationMs / 2
      if (lock.until <= now) this.#locks.delete(lock)
      else addToGroup(due, lock.partition, lock.offset)
    }
    return due
  }

  /** Forgets the records of a partition, or all records. */
  forget(partition?: SharePartition): void {
    for (const lock of this.#locks) {
      if (partition === undefined || lock.partition === partition) this.#locks.delete(lock)
    }
  }
}
