// The encoding of changes in sorted runs and in the journal.
import { sortKey, storedSize, type Value, writeStored } from './stored-rows.ts'

/** Each row begins with the length of its key (2 bytes) and that of its value (4 bytes, -1 for a deleted key). */
export const ROW_HEADER_BYTES = 6

export interface Change {
  readonly key: string
  readonly id: string
  readonly value: Value | null
}

/** Returns the changes in LMDB's order. */
export function sortChanges(changes: Iterable<readonly [id: string, value: Value | null]>): Change[] {
  return Array.from(changes, ([id, value]) => ({ key: sortKey(id), id, value })).sort((a, b) =>
    a.key < b.key ? -1 : 1,
  )
}

export function encodedSize({ key, id, value }: Change): number {
  return ROW_HEADER_BYTES + key.length + (value === null ? 0 : storedSize(id, value))
}

/** Returns the end position. */
export function writeChange(buffer: Buffer, start: number, { key, id, value }: Change): number {
  buffer.writeUInt16BE(key.length, start)
  buffer.writeInt32BE(value === null ? -1 : storedSize(id, value), start + 2)
  const at = start + ROW_HEADER_BYTES + buffer.write(key, start + ROW_HEADER_BYTES, 'latin1')
  return value === null ? at : writeStored(buffer, at, id, value)
}

/** Returns the keys and values as LMDB stores them. */
export function* decodeChanges(buffer: Buffer): Generator<[key: Buffer, value: Buffer | null]> {
  for (let at = 0; at < buffer.length;) {
    const keyStart = at + ROW_HEADER_BYTES
    const keyEnd = keyStart + buffer.readUInt16BE(at)
    const valueLength = buffer.readInt32BE(at + 2)
    at = keyEnd + Math.max(0, valueLength)
    yield [buffer.subarray(keyStart, keyEnd), valueLength === -1 ? null : buffer.subarray(keyEnd, at)]
  }
}
