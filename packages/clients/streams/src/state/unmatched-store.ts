import type { RawRecord } from '../record.ts'
import { type KeyValueSerdes, readLong } from '../serdes.ts'
import { type Changelog, contentsOf, type Serialized, type StateStore, type StoreBuilder } from './store.ts'
import type { CodecOf, StoreCodec } from './store-codec.ts'
import { KEY_UPPER_BOUND, type Table } from './table.ts'

/** A record of one side of a join that had no match yet. */
export interface UnmatchedRecord<K> {
  readonly isLeft: boolean
  readonly key: K
  readonly value: unknown
  readonly timestamp: number
}

/** The times after which a record of each side cannot find a match any more, in ms. */
interface WaitMs {
  readonly left: number
  readonly right: number
}

/** The bytes before the key in the changelog: the time (8), and the side (1). */
const KEY_PREFIX_BYTES = 9

/** The records of a left or outer join that still wait for a match. Both sides share it. */
export class UnmatchedStore<K, L, R> implements StateStore {
  /** The time of the newest record of both sides. */
  newestTime = -1
  /** The records of each time, side and key. Keys and values are those of the changelog. */
  readonly #table: Table
  /** A lower bound on the stored keys, which lets scans skip deleted rows. */
  #minId = ''
  /** As in Java, the scan for closed records runs only once this timestamp's window has closed. null if unknown. */
  #minTimestamp: number | null = null
  readonly #waitMs: WaitMs
  readonly #leftCodec: StoreCodec<K, L>
  readonly #rightCodec: StoreCodec<K, R>
  readonly #log: Changelog

  constructor(
    left: KeyValueSerdes<K, L>,
    right: KeyValueSerdes<K, R>,
    waitMs: WaitMs,
    codecOf: CodecOf,
    log: Changelog,
    table: Table,
  ) {
    this.#table = table
    this.#leftCodec = codecOf(left)
    this.#rightCodec = codecOf({ key: left.key, value: right.value }, '-right')
    this.#waitMs = waitMs
    this.#log = log
  }

  /** `now` is the time of the record that is processed. */
  add({ isLeft, key, value, timestamp }: UnmatchedRecord<K>, now: number): void {
    const id = this.#idOf(isLeft, key, timestamp)
    const bytes = isLeft ? this.#leftCodec.encodeValue(value as L) : this.#rightCodec.encodeValue(value as R)
    this.#minTimestamp = Math.min(this.#minTimestamp ?? timestamp, timestamp)
    const before = this.#table.get(id)
    const withSide = Buffer.concat([Buffer.of(Number(isLeft)), bytes!])
    this.#set(id, encodeList([...(before === null ? [] : decodeList(before.value)), withSide]), now)
    if (id < this.#minId) this.#minId = id
  }

  /** Removes the records of this side, key and time, because they have found a match. */
  remove(isLeft: boolean, key: K, timestamp: number, now: number): void {
    const id = this.#idOf(isLeft, key, timestamp)
    if (this.#table.get(id) !== null) this.#set(id, null, now)
  }

  /**
   * Removes and returns the records that cannot find a match any more. `isLeft` is the side of the record that is
   * processed.
   */
  takeClosed(isLeft: boolean, now: number): UnmatchedRecord<K>[] {
    const ownWait = isLeft ? this.#waitMs.left : this.#waitMs.right
    if (this.#minTimestamp !== null && this.#minTimestamp + ownWait >= this.newestTime) return []
    return [...this.#takeClosedBefore(Infinity, now)].flat()
  }

  /** Like `takeClosed`, for an application with watermarks. */
  takeClosedAt(watermark: number): Iterable<UnmatchedRecord<K>[]> {
    this.newestTime = watermark
    return this.#takeClosedBefore(watermark - Math.min(this.#waitMs.left, this.#waitMs.right), watermark)
  }

  *#takeClosedBefore(limit: number, now: number): Iterable<UnmatchedRecord<K>[]> {
    this.#minTimestamp = null
    const open = { left: false, right: false }
    let firstKept: string | null = null
    for (const { id, value: values } of this.#table.range(this.#minId, KEY_UPPER_BOUND)) {
      const bytes = Buffer.from(id, 'latin1')
      const timestamp = readLong(bytes, 0)
      this.#minTimestamp = timestamp
      if ((open.left && open.right) || timestamp >= limit) break
      const side = bytes[KEY_PREFIX_BYTES - 1] === 1 ? 'left' : 'right'
      if (timestamp + this.#waitMs[side] >= this.newestTime) {
        open[side] = true
        firstKept ??= id
        continue
      }
      const codec = side === 'left' ? this.#leftCodec : this.#rightCodec
      const key = codec.decodeKey(bytes.subarray(KEY_PREFIX_BYTES))
      const closed = decodeList(values).map((value) => ({
        isLeft: side === 'left',
        key,
        value: codec.decodeValue(value.subarray(1)),
        timestamp,
      }))
      this.#set(id, null, now)
      this.#minId = firstKept ?? id
      yield closed
    }
    this.#minId = firstKept ?? this.#minId
  }

  serializedIn({ key, value }: RawRecord): Serialized {
    const values = value === null ? [] : decodeList(value).map((entry) => entry.subarray(1))
    return { key: key?.subarray(KEY_PREFIX_BYTES) ?? null, values }
  }

  restore({ key, value }: RawRecord): void {
    if (key !== null) this.#table.set(key.toString('latin1'), value, 0)
  }

  #set(id: string, list: Buffer | null, now: number): void {
    this.#table.set(id, list, 0)
    this.#log(Buffer.from(id, 'latin1'), list, now)
  }

  #idOf(isLeft: boolean, key: K, timestamp: number): string {
    const prefix = Buffer.alloc(KEY_PREFIX_BYTES, Number(isLeft))
    prefix.writeBigInt64BE(BigInt(timestamp))
    return Buffer.concat([prefix, this.#leftCodec.encodeKey(key)]).toString('latin1')
  }
}

/** Writes a list as Java's `ListSerde`: the kind (1), the number of values, and each value with its size. */
function encodeList(values: readonly Buffer[]): Buffer {
  const start = Buffer.alloc(5, 1)
  start.writeInt32BE(values.length, 1)
  const parts = values.flatMap((value) => {
    const size = Buffer.alloc(4)
    size.writeInt32BE(value.length)
    return [size, value]
  })
  return Buffer.concat([start, ...parts])
}

function decodeList(bytes: Buffer): Buffer[] {
  let at = 5
  return Array.from({ length: bytes.readInt32BE(1) }, () => {
    const from = at + 4
    at = from + bytes.readInt32BE(at)
    return bytes.subarray(from, at)
  })
}

export function unmatchedStore<K, L, R>(
  name: string,
  left: KeyValueSerdes<K, L>,
  right: KeyValueSerdes<K, R>,
  waitMs: WaitMs,
): StoreBuilder<UnmatchedStore<K, L, R>> {
  return {
    name,
    contents: contentsOf('unmatched records', left),
    topicConfigs: { 'cleanup.policy': 'compact' },
    create: (codecOf, log, table) => new UnmatchedStore(left, right, waitMs, codecOf, log, table),
  }
}
