import type { Watermark } from '../watermarks/watermark.ts'
import type { Stored } from './store.ts'
import {
  encodeTimeKey,
  lengthPrefixedKey,
  NO_BYTES,
  PersistentNumber,
  prefixUpperBound,
  readTime,
  SIZE_LENGTH,
  type Table,
  TIME_LENGTH,
  writeTime,
} from './table.ts'

export interface TimedRow extends Stored {
  /** The bytes of the key, as `latin1`. */
  readonly key: string
  readonly time: number
  /** Distinguishes rows with the same key and time. */
  readonly extra: number
}

export interface TimedOptions {
  /** A row expires when it is this much older than the newest row. */
  readonly retentionMs: number
  /** Maintains the time index that `between` requires, at the cost of a second row per entry. */
  readonly byTime?: boolean | undefined
  /** Delays expiry until the slowest upstream partition has passed a row too. */
  readonly watermark?: Watermark | undefined
}

/** Changelogs keep their records for one more day than their stores, as Java's do. */
export const DAY_MS: number = 24 * 60 * 60 * 1000
const MIN_SEGMENT_MS = 1000
const BY_KEY_PREFIX = 'k'
const BY_TIME_PREFIX = 't'
const SEGMENT_PREFIX_LENGTH = TIME_LENGTH + 1

/** A persisted table is reusable only if it was written with the same options. */
export function layoutOf(kind: string, { retentionMs, byTime = false }: TimedOptions): string {
  return `${kind}, ${retentionMs} ms${byTime ? ', by time' : ''}`
}

/**
 * Rows with a key and a time, for windows, sessions and joins. The keys of the table begin with a segment: a span of
 * time as long as the retention. So old rows are at the beginning of the table, and are deleted together.
 *
 *     segment "k" key time extra    has the value
 *     segment "t" time extra key    is empty, and exists only with `byTime`
 */
export class TimedTable {
  #keepFrom = Number.POSITIVE_INFINITY
  readonly #table: Table
  readonly #retentionMs: number
  readonly #segmentMs: number
  readonly #byTime: boolean
  readonly #watermark: Watermark | undefined
  readonly #streamTime: PersistentNumber
  /** The segments before this one are deleted. */
  #firstSegment = Number.NEGATIVE_INFINITY
  /** Caches the last id, because a write usually follows a read of the same row, and V8 hashes a string only once. */
  #lastId = { key: '', time: Number.NaN, extra: 0, id: '' }

  constructor(table: Table, { retentionMs, byTime = false, watermark }: TimedOptions) {
    this.#watermark = watermark
    this.#table = table
    this.#retentionMs = retentionMs
    this.#segmentMs = Math.max(retentionMs, MIN_SEGMENT_MS)
    this.#byTime = byTime
    this.#streamTime = new PersistentNumber(table, 'newest', -1)
    if (watermark !== undefined) watermark.streamTime = () => this.#streamTime.value
  }

  /** Retains rows from this time on, even after they expire. */
  keep(from: number): void {
    this.#keepFrom = from
  }

  isExpired(time: number): boolean {
    return time <= this.#expiredUpTo
  }

  get #expiredUpTo(): number {
    const newest = this.#streamTime.value
    if (this.#watermark === undefined || this.#watermark.followsStreamTime) return newest - this.#retentionMs
    // A record that has used up exactly its grace period still needs the row at the edge of the retention.
    return Math.min(newest, this.#watermark.time) - 1 - this.#retentionMs
  }

  /** Also returns expired rows that are not yet deleted. */
  get(key: string, time: number, extra: number): Stored | null {
    return this.#table.get(this.#idOf(key, time, extra))
  }

  /** `value` null deletes the row. */
  set(key: string, time: number, extra: number, value: Buffer | null, timestamp: number): void {
    if (time > this.#streamTime.value) this.#streamTime.value = time
    this.#deleteExpiredSegments()
    const segment = this.#segmentOf(time)
    if (segment < this.#firstSegment) return
    this.#table.set(this.#idOf(key, time, extra), value, timestamp)
    if (this.#byTime) {
      this.#table.set(
        encodeTimeKey(segment) + BY_TIME_PREFIX + encodeTimeKey(time) + encodeTimeKey(extra) + key,
        value && NO_BYTES,
        0,
      )
    }
  }

  /** Returns a key's unexpired rows in an inclusive time range, sorted by `time` and `extra`. */
  ofKey(key: string, from: number, to: number): TimedRow[] {
    const first = Math.max(from, this.#expiredUpTo + 1)
    const last = Math.min(to, this.#streamTime.value)
    const rows: TimedRow[] = []
    const at = SEGMENT_PREFIX_LENGTH + SIZE_LENGTH + key.length
    for (let segment = this.#segmentOf(first); first <= last && segment <= this.#segmentOf(last); segment++) {
      const start = rowId(segment, key, first, -Infinity)
      const end = rowId(segment, key, last + 1, -Infinity)
      for (const { id, value, timestamp } of this.#table.range(start, end)) {
        rows.push({ key, time: readTime(id, at), extra: readTime(id, at + TIME_LENGTH), value, timestamp })
      }
    }
    return rows
  }

  /**
   * Returns all rows in an inclusive time range, sorted by `time`, `extra` and `key`. Expired rows are included only if
   * `keep` retains them.
   */
  between(from: number, to: number): TimedRow[] {
    const rows: TimedRow[] = []
    const end = Math.min(to, this.#streamTime.value) + 1
    for (let time = from; time < end;) {
      // Skip empty segments by seeking to the next row.
      const [next] = this.#table.range(encodeTimeKey(this.#segmentOf(time)), encodeTimeKey(this.#segmentOf(end) + 1))
      if (next === undefined) break
      const segment = readTime(next.id, 0)
      const prefix = encodeTimeKey(segment) + BY_TIME_PREFIX
      for (const { id } of this.#table.range(prefix + encodeTimeKey(from), prefix + encodeTimeKey(end))) {
        const key = id.slice(SEGMENT_PREFIX_LENGTH + 2 * TIME_LENGTH)
        const rowKey = {
          key,
          time: readTime(id, SEGMENT_PREFIX_LENGTH),
          extra: readTime(id, SEGMENT_PREFIX_LENGTH + TIME_LENGTH),
        }
        const { value, timestamp } = this.get(key, rowKey.time, rowKey.extra)!
        rows.push({ ...rowKey, value, timestamp })
      }
      time = (segment + 1) * this.#segmentMs
    }
    return rows
  }

  /** Returns the unexpired rows of one key, or of all keys for null. */
  *current(key: Buffer | null): Generator<TimedRow> {
    const newest = this.#streamTime.value
    for (let segment = this.#segmentOf(newest - this.#retentionMs); segment <= this.#segmentOf(newest); segment++) {
      const prefix =
        key === null ? encodeTimeKey(segment) + BY_KEY_PREFIX : this.#prefix(segment, key.toString('latin1'))
      for (const { id, value, timestamp } of this.#table.range(prefix, prefixUpperBound(prefix))) {
        const at = id.length - 2 * TIME_LENGTH
        const time = readTime(id, at)
        if (time <= newest - this.#retentionMs) continue
        yield {
          key: id.slice(SEGMENT_PREFIX_LENGTH + SIZE_LENGTH, at),
          time,
          extra: readTime(id, at + TIME_LENGTH),
          value,
          timestamp,
        }
      }
    }
  }

  #deleteExpiredSegments(): void {
    const first = this.#segmentOf(Math.min(this.#expiredUpTo, this.#keepFrom))
    if (first <= this.#firstSegment) return
    this.#firstSegment = first
    this.#table.deleteBefore(encodeTimeKey(first))
  }

  #idOf(key: string, time: number, extra: number): string {
    const last = this.#lastId
    if (last.time === time && last.extra === extra && last.key === key) return last.id
    const id = rowId(this.#segmentOf(time), key, time, extra)
    this.#lastId = { key, time, extra, id }
    return id
  }

  #segmentOf(time: number): number {
    return Math.floor(time / this.#segmentMs)
  }

  #prefix(segment: number, key: string): string {
    return encodeTimeKey(segment) + BY_KEY_PREFIX + lengthPrefixedKey(key)
  }
}

const scratch = Buffer.alloc(256)

/** Assembled as bytes, because V8 keeps a concatenated string as a tree, which is slow to hash and to compare. */
function rowId(segment: number, key: string, time: number, extra: number): string {
  const length = SEGMENT_PREFIX_LENGTH + SIZE_LENGTH + key.length + 2 * TIME_LENGTH
  const bytes = length <= scratch.length ? scratch : Buffer.allocUnsafe(length)
  let at = writeTime(bytes, 0, segment)
  bytes[at++] = BY_KEY_PREFIX.charCodeAt(0)
  at = bytes.writeInt32BE(key.length, at)
  for (let index = 0; index < key.length; index++) bytes[at++] = key.charCodeAt(index)
  at = writeTime(bytes, at, time)
  writeTime(bytes, at, extra)
  return bytes.toString('latin1', 0, length)
}
