/**
 * A client that reads more partitions than the cache can serve reads them in turns. Otherwise the downloads for one
 * partition would push out those for another before they are used.
 */
import type { Clock } from '@ottla/base'
import { CHUNK_BYTES } from './segment-reader.ts'

/** What a turn takes of the cache, unless its batches are larger: two chunks in use, and room to read ahead. */
const LEAST_BYTES = 3 * CHUNK_BYTES
/** If others wait, a turn ends with the first records after this time in ms. */
const TURN_MS = 1000
/** A partition loses its place if the client has asked only for others for this time in ms. */
const IDLE_MS = 1000
/** A pause of the client counts as at most this time in ms, so a slow client does not lose its places. */
const PAUSE_MS = 500
const FORGET_MS = 10_000

interface Place {
  /** In the time of the line. */
  askedMs: number
  turnSinceMs: number | null
  bytes: number
}

/** The partitions of one client. The first ones have their turn. */
interface Line {
  readonly places: Map<object, Place>
  askedMs: number
  timeMs: number
}

export interface Turn {
  /** True if other partitions of the client wait. */
  readonly isCrowded: boolean
  /** The read has needed so many bytes of the cache until now. */
  readonly needs: (bytes: number) => void
  /** The read has a result. `isLast`: the reader needs no more downloads now. */
  served(isLast: boolean): void
}

/** For a fetch of one partition. If it waited, it would hold up the later requests of its connection. */
export const WITHOUT_TURN: Turn = { isCrowded: false, needs: () => {}, served: () => {} }

export class Turns {
  readonly #clock: Clock
  readonly #limitBytes: number
  /** The client that has asked last is last. */
  readonly #lines = new Map<string, Line>()

  constructor(clock: Clock, limitBytes: number) {
    this.#clock = clock
    this.#limitBytes = limitBytes
  }

  /** null if the partition must wait. Each client has a turn for at least one. */
  take(client: string, partition: object): Turn | null {
    const nowMs = this.#clock.monotonic()
    const { places, timeMs } = this.#lineOf(client, nowMs)
    const place = places.get(partition) ?? { askedMs: timeMs, turnSinceMs: null, bytes: LEAST_BYTES }
    place.askedMs = timeMs
    places.set(partition, place)
    const admitted: Place[] = []
    let room = this.#limitBytes / this.#lines.size
    for (const [key, one] of places) {
      if (timeMs - one.askedMs >= IDLE_MS) places.delete(key)
      else if ((room -= one.bytes) >= 0 || admitted.length === 0) admitted.push(one)
      else break
    }
    if (!admitted.includes(place)) return null
    const sinceMs = (place.turnSinceMs ??= nowMs)
    const isCrowded = places.size > admitted.length
    return {
      isCrowded,
      needs: (bytes) => void (place.bytes = Math.max(place.bytes, bytes)),
      served: (isLast) => {
        if (isLast || (isCrowded && nowMs - sinceMs >= TURN_MS)) places.delete(partition)
      },
    }
  }

  #lineOf(client: string, nowMs: number): Line {
    for (const [key, { askedMs }] of this.#lines) {
      if (nowMs - askedMs < FORGET_MS) break
      this.#lines.delete(key)
    }
    const line = this.#lines.get(client) ?? { places: new Map<object, Place>(), askedMs: nowMs, timeMs: 0 }
    line.timeMs += Math.min(nowMs - line.askedMs, PAUSE_MS)
    line.askedMs = nowMs
    this.#lines.delete(client)
    this.#lines.set(client, line)
    return line
  }
}
