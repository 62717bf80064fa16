// The LMDB encoding of table rows.
import { createHash } from 'node:crypto'

export interface StoredRow {
  readonly key: Buffer
  readonly value: Buffer
}

/** The encoded rows of a table. Declared here, so that the types compile without the lmdb package. */
export interface Database {
  get(key: Buffer): Buffer | undefined
  getRange(range: { start: Buffer; end: Buffer }): Iterable<StoredRow>
  /** Returns an upper bound for the keys up to `limit`, or undefined if there are none. */
  lastKey(limit: Buffer): Buffer | undefined
}

export interface Value {
  readonly value: Buffer
  readonly timestamp: number
}

export interface Row extends Value {
  /** The key, with one character for each byte (`latin1`). */
  readonly id: string
}

/** LMDB allows 1978 bytes. */
const MAX_KEY_BYTES = 1900
export const TIME_SIZE = 8
const LENGTH_SIZE = 4
const DIGEST_SIZE = 32

export function readRow(db: Database, id: string): Value | null {
  const stored = db.get(storedKey(id))
  return stored === undefined ? null : decode(id, stored)
}

/** Returns the rows in `[from, to)`, in the order of their keys. */
export function* readRows(db: Database, from: string, to: string): Generator<Row, undefined> {
  const empty = from === '' ? readRow(db, '') : null
  if (empty !== null) yield { id: '', ...empty }
  const start = Buffer.from(from.slice(0, MAX_KEY_BYTES) || '\0', 'latin1')
  const end = Buffer.from(
    to.length > MAX_KEY_BYTES ? to.slice(0, MAX_KEY_BYTES) + '\xff'.repeat(DIGEST_SIZE + 1) : to,
    'latin1',
  )
  // Long keys with the same beginning are stored in the order of their digests.
  const hashedRows: Row[] = []
  const takeHashedRows = (): Row[] => hashedRows.splice(0).sort((a, b) => (a.id < b.id ? -1 : 1))
  for (const { key, value } of db.getRange({ start, end })) {
    const id = idOf(key, value)
    if (id === '' || id < from || id >= to) continue
    if (hashedRows.length > 0 && !id.startsWith(hashedRows[0]!.id.slice(0, MAX_KEY_BYTES))) yield* takeHashedRows()
    const row = decode(id, value)
    if (isUnhashed(id)) yield row
    else hashedRows.push(row)
  }
  if (hashedRows.length > 0) yield* takeHashedRows()
}

/** Returns an upper bound for the ids of all rows before `limit`, which must be short enough to be stored unhashed. */
export function lastIdBefore(db: Database, limit: string): string {
  const key = db.lastKey(Buffer.from(limit, 'latin1'))
  if (key === undefined) return ''
  // Digests hide the order of long keys.
  return key.length > MAX_KEY_BYTES ? limit : key.toString('latin1')
}

/** Returns a row's LMDB key as a latin1 string. */
export function sortKey(id: string): string {
  return isUnhashed(id) ? id : storedKey(id).toString('latin1')
}

/** LMDB rejects empty keys and long ones. They get a digest, and their value begins with the whole key. */
function storedKey(id: string): Buffer {
  const key = Buffer.from(id, 'latin1')
  if (isUnhashed(id)) return key
  const start = Buffer.alloc(MAX_KEY_BYTES)
  key.copy(start)
  return Buffer.concat([start, createHash('sha256').update(key).digest()])
}

function isUnhashed(id: string): boolean {
  return id.length > 0 && id.length <= MAX_KEY_BYTES
}

/** Returns the size of a row's encoded value. */
export function storedSize(id: string, { value }: Value): number {
  return TIME_SIZE + (isUnhashed(id) ? 0 : LENGTH_SIZE + id.length) + value.length
}

/** Encodes a row's value. Returns the end position. */
export function writeStored(bytes: Buffer, start: number, id: string, { value, timestamp }: Value): number {
  let at = bytes.writeDoubleBE(timestamp, start)
  if (!isUnhashed(id)) {
    at = bytes.writeUInt32BE(id.length, at)
    at += bytes.write(id, at, 'latin1')
  }
  bytes.set(value, at)
  return at + value.length
}

function decode(id: string, bytes: Buffer): Row {
  const start = TIME_SIZE + (isUnhashed(id) ? 0 : LENGTH_SIZE + id.length)
  return { id, value: bytes.subarray(start), timestamp: bytes.readDoubleBE() }
}

function idOf(stored: Buffer, bytes: Buffer): string {
  if (stored.length <= MAX_KEY_BYTES) return stored.toString('latin1')
  const start = TIME_SIZE + LENGTH_SIZE
  return bytes.toString('latin1', start, start + bytes.readUInt32BE(TIME_SIZE))
}
