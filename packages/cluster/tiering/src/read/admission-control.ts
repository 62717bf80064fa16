/**
 * Time-slices the partitions of a client that reads more of them than fit in the cache. Otherwise the downloads of one
 * partition would evict those of another before they are used.
 */
import type { Clock } from '@ottla/base'
import { CHUNK_BYTES } from './segment-reader.ts'

/** The minimum cache reservation of an admitted partition: two chunks in use and one for read-ahead. */
const MIN_RESERVED_BYTES = 3 * CHUNK_BYTES
/** If other partitions are queued, a time slice ends with the first records served after this time. */
const TIME_SLICE_MS = 1000
/** A partition leaves the queue if the client has fetched only others for this long. */
const IDLE_TIMEOUT_MS = 1000
/** A gap between a client's fetches counts as at most this long, so a slow client keeps its queue entries. */
const MAX_GAP_MS = 500
const QUEUE_EXPIRY_MS = 10_000

interface QueueEntry {
  /** On the queue's own clock, `timeMs`. */
  lastFetchMs: number
  admittedAtMs: number | null
  bytes: number
}

/** The partitions of one client. Those at the front are admitted. */
interface ClientQueue {
  readonly entries: Map<object, QueueEntry>
  lastFetchMs: number
  timeMs: number
}

export interface Admission {
  /** True if other partitions of the client wait. */
  readonly isContended: boolean
  /** Reports how many bytes of the cache the read has needed so far. */
  readonly reserve: (bytes: number) => void
  /** Reports that the read has a result. `isLast` means that the reader needs no further downloads. */
  onServed(isLast: boolean): void
}

/** For a fetch of one partition. If it waited, it would hold up the later requests of its connection. */
export const UNRESTRICTED: Admission = { isContended: false, reserve: () => {}, onServed: () => {} }

export class AdmissionControl {
  readonly #clock: Clock
  readonly #limitBytes: number
  /** Ordered by the time of each client's latest fetch. */
  readonly #queues = new Map<string, ClientQueue>()

  constructor(clock: Clock, limitBytes: number) {
    this.#clock = clock
    this.#limitBytes = limitBytes
  }

  /** Returns null if the partition must wait. At least one partition per client is always admitted. */
  take(client: string, partition: object): Admission | null {
    const nowMs = this.#clock.monotonic()
    const { entries, timeMs } = this.#queueOf(client, nowMs)
    const entry = entries.get(partition) ?? { lastFetchMs: timeMs, admittedAtMs: null, bytes: MIN_RESERVED_BYTES }
    entry.lastFetchMs = timeMs
    entries.set(partition, entry)
    const admitted: QueueEntry[] = []
    let freeBytes = this.#limitBytes / this.#queues.size
    for (const [key, queued] of entries) {
      if (timeMs - queued.lastFetchMs >= IDLE_TIMEOUT_MS) entries.delete(key)
      else if ((freeBytes -= queued.bytes) >= 0 || admitted.length === 0) admitted.push(queued)
      else break
    }
    if (!admitted.includes(entry)) return null
    const sinceMs = (entry.admittedAtMs ??= nowMs)
    const isContended = entries.size > admitted.length
    return {
      isContended,
      reserve: (bytes) => void (entry.bytes = Math.max(entry.bytes, bytes)),
      onServed: (isLast) => {
        if (isLast || (isContended && nowMs - sinceMs >= TIME_SLICE_MS)) entries.delete(partition)
      },
    }
  }

  #queueOf(client: string, nowMs: number): ClientQueue {
    for (const [key, { lastFetchMs }] of this.#queues) {
      if (nowMs - lastFetchMs < QUEUE_EXPIRY_MS) break
      this.#queues.delete(key)
    }
    const queue = this.#queues.get(client) ?? { entries: new Map<object, QueueEntry>(), lastFetchMs: nowMs, timeMs: 0 }
    queue.timeMs += Math.min(nowMs - queue.lastFetchMs, MAX_GAP_MS)
    queue.lastFetchMs = nowMs
    this.#queues.delete(client)
    this.#queues.set(client, queue)
    return queue
  }
}
