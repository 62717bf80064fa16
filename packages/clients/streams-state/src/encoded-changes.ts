// A run is a sequence of changes, sorted by key, and split into blocks of whole rows.
import { Heap } from '@ottla/base'
import { sortKey, storedSize, type Value, writeStored } from './stored-rows.ts'

/** Each row begins with the length of its key (2 bytes) and that of its value (4 bytes, -1 for a deleted key). */
const ROW_HEADER_BYTES = 6

/** Sorts changes into LMDB's order, and encodes them as one block. */
export function encodeChanges(
  changes: Iterable<readonly [id: string, value: Value | null]>,
  allocate: (size: number) => Buffer = (size) => Buffer.allocUnsafe(size),
): Buffer {
  const rows = Array.from(changes, ([id, value]) => ({
    key: sortKey(id),
    id,
    value,
    valueLength: value === null ? -1 : storedSize(id, value),
  })).sort((a, b) => (a.key < b.key ? -1 : 1))
  const block = allocate(rows.reduce((sum, row) => sum + rowSize(row.key.length, row.valueLength), 0))
  let at = 0
  for (const { key, id, value, valueLength } of rows) {
    at = block.writeInt32BE(valueLength, block.writeUInt16BE(key.length, at))
    at += block.write(key, at, 'latin1')
    if (value !== null) at = writeStored(block, at, id, value)
  }
  return block
}

function rowSize(keyLength: number, valueLength: number): number {
  return ROW_HEADER_BYTES + keyLength + Math.max(0, valueLength)
}

/** Returns the position after the row that begins at `start`. */
export function rowEnd(block: Buffer, start: number): number {
  return start + rowSize(block.readUInt16BE(start), block.readInt32BE(start + 2))
}

/** Reads the rows of a run. The bytes of a row are valid for as long as its block. */
export class RunCursor {
  /** The current row's LMDB key, as a latin1 string. */
  key = ''
  readonly #blocks: Iterator<Buffer, unknown>
  #from: string
  #block: Buffer = Buffer.alloc(0)
  #start = 0
  #end = 0

  /** Skips the rows before `from`. No block may be empty, unless it is the last. */
  constructor(blocks: Iterable<Buffer>, from = '') {
    this.#blocks = blocks[Symbol.iterator]()
    this.#from = from
  }

  /** Goes to the next row. Returns false if there is none. */
  next(): boolean {
    do {
      if (this.#end === this.#block.length) {
        const block = this.#blocks.next()
        if (block.done === true || block.value.length === 0) return false
        this.#block = block.value
        this.#end = 0
      }
      this.#start = this.#end
      this.#end = rowEnd(this.#block, this.#start)
    } while (this.#isBeforeFrom())
    const keyStart = this.#start + ROW_HEADER_BYTES
    this.key = this.#block.toString('latin1', keyStart, keyStart + this.#block.readUInt16BE(this.#start))
    this.#from = ''
    return true
  }

  /** Compares bytes, because decoding the skipped keys would be most of the cost of a read. */
  #isBeforeFrom(): boolean {
    const from = this.#from
    const length = this.#block.readUInt16BE(this.#start)
    for (let at = 0; at < from.length; at++) {
      const difference = at === length ? -1 : this.#block[this.#start + ROW_HEADER_BYTES + at]! - from.charCodeAt(at)
      if (difference !== 0) return difference < 0
    }
    return false
  }

  get size(): number {
    return this.#end - this.#start
  }

  keyBytes(): Buffer {
    const keyStart = this.#start + ROW_HEADER_BYTES
    return this.#block.subarray(keyStart, keyStart + this.key.length)
  }

  /** Returns the value as LMDB stores it, or null if the key is deleted. */
  value(): Buffer | null {
    if (this.#block.readInt32BE(this.#start + 2) === -1) return null
    return this.#block.subarray(this.#start + ROW_HEADER_BYTES + this.key.length, this.#end)
  }

  /** Copies the encoded row. Returns the end position. */
  copy(target: Buffer, position: number): number {
    return position + this.#block.copy(target, position, this.#start, this.#end)
  }
}

/** Takes runs from the oldest to the newest. For each key, in order, yields the cursor that is at its newest change. */
export function* mergeRuns(cursors: readonly RunCursor[]): Generator<RunCursor, undefined> {
  const heap = new Heap<{ cursor: RunCursor; rank: number }>((a, b) =>
    a.cursor.key === b.cursor.key ? a.rank > b.rank : a.cursor.key < b.cursor.key,
  )
  for (const [rank, cursor] of cursors.entries()) {
    if (cursor.next()) heap.push({ cursor, rank })
  }
  let last: string | null = null
  for (let run = heap.pop(); run !== undefined; run = heap.pop()) {
    const { cursor } = run
    if (cursor.key !== last) yield cursor
    last = cursor.key
    if (cursor.next()) heap.push(run)
  }
}
