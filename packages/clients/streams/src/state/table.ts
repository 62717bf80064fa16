import { retainable, SortedMap } from '@ottla/base'
import type { Stored } from './store.ts'

export interface Row extends Stored {
  readonly id: string
}

/** The sorted key-value table that backs a store. Keys are `latin1` strings. */
export interface Table {
  /** Returns the value of a key with its timestamp, or null. */
  get(id: string): Stored | null
  /** `value` null deletes the key. */
  set(id: string, value: Buffer | null, timestamp: number): void
  /** Returns the rows in `[from, to)`. The table may change meanwhile. */
  range(from: string, to: string): Iterable<Row>
  /** Deletes all keys before `id`, which must be within LMDB's key size limit. */
  deleteBefore(id: string): void
}

/** An upper bound for all keys, except persisted keys that start with 1900 bytes of 0xff. */
export const KEY_UPPER_BOUND: string = '\xff'.repeat(1901)
export const NO_BYTES: Buffer = Buffer.alloc(0)

/** A bias that makes negative timestamps sort correctly. */
const TIME_BIAS = 2 ** 48
const MAX_TIME = 2 ** 53 - 1 - TIME_BIAS
export const TIME_LENGTH = 7

/** Encodes a timestamp as an order-preserving key component. */
export function encodeTimeKey(time: number): string {
  const shifted = biasedTime(time)
  const high = Math.floor(shifted / 2 ** 32)
  const low = shifted % 2 ** 32
  const { fromCharCode: text } = String
  return text(high >>> 16, (high >>> 8) & 255, high & 255, low >>> 24, (low >>> 16) & 255, (low >>> 8) & 255, low & 255)
}

/** Writes the bytes of `encodeTimeKey`. Returns the end position. */
export function writeTime(bytes: Buffer, position: number, time: number): number {
  const shifted = biasedTime(time)
  const high = Math.floor(shifted / 2 ** 32)
  bytes[position] = high >>> 16
  bytes[position + 1] = high >>> 8
  bytes[position + 2] = high
  return bytes.writeInt32BE(shifted | 0, position + 3)
}

function biasedTime(time: number): number {
  return Math.min(Math.max(time, -TIME_BIAS), MAX_TIME) + TIME_BIAS
}

export function readTime(id: string, position: number): number {
  let time = 0
  for (let n = position; n < position + TIME_LENGTH; n++) time = time * 256 + id.charCodeAt(n)
  return time - TIME_BIAS
}

export const SIZE_LENGTH = 4

/** Length-prefixes a key, so that no key is a prefix of another. */
export function lengthPrefixedKey(id: string): string {
  const { length } = id
  return String.fromCharCode(length >>> 24, (length >>> 16) & 255, (length >>> 8) & 255, length & 255) + id
}

/** Returns the first key after all keys that begin with `prefix`. */
export function prefixUpperBound(prefix: string): string {
  let last = prefix.length - 1
  while (prefix.charCodeAt(last) === 255) last--
  return prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1)
}

/**
 * A number that a store keeps in its table, so that it is saved together with the rows. The keys of these rows must not
 * begin with the byte 255.
 */
export class PersistentNumber {
  readonly #table: Table
  readonly #id: string
  readonly #initial: number
  /** Loaded lazily, because the table may be cleared before first use. */
  #value: number | null = null

  constructor(table: Table, name: string, initial: number) {
    this.#table = table
    this.#id = `\xff${name}`
    this.#initial = initial
  }

  get value(): number {
    this.#value ??= this.#table.get(this.#id)?.timestamp ?? this.#initial
    return this.#value
  }

  set value(value: number) {
    if (value === this.value) return
    this.#value = value
    this.#table.set(this.#id, NO_BYTES, value)
  }
}

export class MemoryTable implements Table {
  readonly #rows = new SortedMap<Row>()

  get(id: string): Stored | null {
    return this.#rows.get(id) ?? null
  }

  set(id: string, value: Buffer | null, timestamp: number): void {
    if (value === null) this.#rows.delete(id)
    else this.#rows.set(id, { id, value: retainable(value), timestamp })
  }

  *range(from: string, to: string): Generator<Row> {
    for (const id of this.#rows.keys(from, to)) yield this.#rows.get(id)!
  }

  deleteBefore(id: string): void {
    this.#rows.deleteBefore(id)
  }
}

/** The estimated overhead of a row, excluding key and value. */
const ROW_OVERHEAD_BYTES = 200

/** An in-memory table that reports changes in its size. */
export class MeasuredTable extends MemoryTable {
  readonly #onChange: (bytes: number) => void

  constructor(onChange: (bytes: number) => void) {
    super()
    this.#onChange = onChange
  }

  override set(id: string, value: Buffer | null, timestamp: number): void {
    this.#onChange(bytesOf(id, value) - bytesOf(id, this.get(id)?.value ?? null))
    super.set(id, value, timestamp)
  }

  override deleteBefore(id: string): void {
    for (const row of this.range('', id)) this.#onChange(-bytesOf(row.id, row.value))
    super.deleteBefore(id)
  }
}

function bytesOf(id: string, value: Buffer | null): number {
  return value === null ? 0 : ROW_OVERHEAD_BYTES + id.length + value.length
}
