/**
 * A client that reads more partitions than the cache can serve reads them in turns. Otherwise the downloads for one
 * partition would push out those for another before they are used.
 */
import type { Clock } from '@ottla/base'
import { CHUNK_BYTES } from './segment-reader.ts'

/** What a turn takes of the cache, unless its batches are larger: two chunks in use, and room to read ahead. */
const MIN_RESERVED_BYTES = 3 * CHUNK_BYTES
/** If others wait, a turn ends with the first records after this time in ms. */
const TIME_SLICE_MS = 1000
/** A partition loses its place if the client has asked only for others for this time in ms. */
const IDLE_MS = 1000
/** A pause of the client counts as at most this time in ms, so a slow client does not lose its places. */
const PAUSE_MS = 500
const FORGET_MS = 10_000

interface QueueEntry {
  /** In the time of the line. */
  askedMs: number
  admittedAtMs: number | null
  bytes: number
}

/** The partitions of one client. The first ones have their turn. */
interface ClientQueue {
  readonly places: Map<object, QueueEntry>
  askedMs: number
  timeMs: number
}

export interface Admission {
  /** True if other partitions of the client wait. */
  readonly isContended: boolean
  /** The read has needed so many bytes of the cache until now. */
  readonly needs: (bytes: number) => void
  /** The read has a result. `isLast`: the reader needs no more downloads now. */
  served(isLast: boolean): void
}

/** For a fetch of one partition. If it waited, it would hold up the later requests of its connection. */
export const UNRESTRICTED: Admission = { isContended: false, needs: () => {}, served: () => {} }

export class AdmissionControl {
  readonly #clock: Clock
  readonly #limitBytes: number
  /** The client that has asked last is last. */
  readonly #queues = new Map<string, ClientQueue>()

  constructor(clock: Clock, limitBytes: number) {
    this.#clock = clock
    this.#limitBytes = limitBytes
  }

  /** null if the partition must wait. Each client has a turn for at least one. */
  take(client: string, partition: object): Admission | null {
    const nowMs = this.#clock.monotonic()
    const { places, timeMs } = this.#queueOf(client, nowMs)
    const entry = places.get(partition) ?? { askedMs: timeMs, admittedAtMs: null, bytes: MIN_RESERVED_BYTES }
    entry.askedMs = timeMs
    places.set(partition, entry)
    const admitted: QueueEntry[] = []
    let freeBytes = this.#limitBytes / this.#queues.size
    for (const [key, one] of places) {
      if (timeMs - one.askedMs >= IDLE_MS) places.delete(key)
      else if ((freeBytes -= one.bytes) >= 0 || admitted.length === 0) admitted.push(one)
      else break
    }
    if (!admitted.includes(entry)) return null
    const sinceMs = (entry.admittedAtMs ??= nowMs)
    const isContended = places.size > admitted.length
    return {
      isContended,
      needs: (bytes) => void (entry.bytes = Math.max(entry.bytes, bytes)),
      served: (isLast) => {
        if (isLast || (isContended && nowMs - sinceMs >= TIME_SLICE_MS)) places.delete(partition)
      },
    }
  }

  #queueOf(client: string, nowMs: number): ClientQueue {
    for (const [key, { askedMs }] of this.#queues) {
      if (nowMs - askedMs < FORGET_MS) break
      this.#queues.delete(key)
    }
    const queue = this.#queues.get(client) ?? { places: new Map<object, QueueEntry>(), askedMs: nowMs, timeMs: 0 }
    queue.timeMs += Math.min(nowMs - queue.askedMs, PAUSE_MS)
    queue.askedMs = nowMs
    this.#queues.delete(client)
    this.#queues.set(client, queue)
    return queue
  }
}
