/** Catch-up reads for listeners that have fallen behind the shared buffer. Each uses its own client. */
import type { TopicPartition } from '@ottla/client'
import type { Caller } from '@ottla/service-kit'
import { readAt } from '../records/read.ts'
import { Entry } from './entry.ts'

const FETCH_BYTES = 512 * 1024
/** A snapshot deduplicates keys within chunks of this size. */
const STATE_BYTES = 16 * 1024 * 1024
/** The memory limit for all chunks. The oldest is evicted, and its listener fetches it again. */
const MAX_BYTES = 128 * 1024 * 1024
const READS_PER_CALLER = 4

/** Records of one partition that a listener has read, but not sent yet. */
export interface Piece {
  /** null after eviction. */
  entries: readonly Entry[] | null
  /** The offset after the chunk. */
  readonly next: number
  readonly gap: string | null
  readonly size: number
}

/** For the snapshot of a compacted topic. */
export interface StateRange {
  readonly until: number
  /** False if the listener cannot have received the deleted keys. */
  readonly needsTombstones: boolean
}

export class Backlog {
  readonly #pieces = new Set<Piece>()
  #size = 0
  readonly #lanes = new WeakMap<Caller, Promise<unknown>[]>()

  /** Call `drop` after use. The chunk is empty if `isWanted` returns false when the read is dequeued. */
  read(
    caller: Caller,
    place: TopicPartition & { readonly offset: number },
    state: StateRange | null,
    isWanted: () => boolean,
  ): Promise<Piece> {
    const lanes = this.#lanes.get(caller) ?? Array.from({ length: READS_PER_CALLER }, () => Promise.resolve())
    this.#lanes.set(caller, lanes)
    const reading = lanes.shift()!.then(async () => {
      if (!isWanted()) return { entries: null, next: place.offset, gap: null, size: 0 }
      return this.#keep(await (state === null ? readPiece(caller, place) : readState(caller, place, state)))
    })
    lanes.push(reading.then(nothing, nothing))
    return reading
  }

  drop(piece: Piece): void {
    if (this.#pieces.delete(piece)) this.#size -= piece.size
    piece.entries = null
  }

  #keep(piece: Piece): Piece {
    for (const oldest of this.#pieces) {
      if (this.#size + piece.size <= MAX_BYTES) break
      this.drop(oldest)
    }
    this.#pieces.add(piece)
    this.#size += piece.size
    return piece
  }
}

function nothing(): void {}

async function readPiece({ kafka }: Caller, place: TopicPartition & { readonly offset: number }): Promise<Piece> {
  const { records, next, gap } = await readAt(kafka, place, place.offset, FETCH_BYTES)
  const entries = records.map((record) => new Entry(record))
  return { entries, next, gap, size: entries.reduce((sum, { size }) => sum + size, 0) }
}

/** Keeps the last record per key in offset order, so that a cursor can point into the snapshot. */
async function readState(
  caller: Caller,
  place: TopicPartition & { readonly offset: number },
  { until, needsTombstones }: StateRange,
): Promise<Piece> {
  const latest = new Map<string | number, Entry>()
  let [next, size] = [place.offset, 0]
  while (next < until && size < STATE_BYTES) {
    const piece = await readPiece(caller, { ...place, offset: next })
    if (piece.gap !== null && next === place.offset) return piece
    if (piece.gap !== null || piece.next === next) break
    for (const entry of piece.entries!) {
      const { key, value, offset } = entry.record
      if (offset >= until) break
      const name = key?.toString('latin1') ?? offset
      latest.delete(name)
      if (value !== null || needsTombstones) latest.set(name, entry)
    }
    next = Math.min(piece.next, until)
    size += piece.size
  }
  return { entries: [...latest.values()], next, gap: null, size }
}
