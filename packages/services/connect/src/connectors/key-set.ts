/** The keys of a whole table, in eight bytes each. */
import { hash } from 'node:crypto'
import type { ReadRows, SinkRecord } from '../connector.ts'

type Key = string | Uint8Array

const hashOf = (key: Key): bigint => hash('sha256', key, 'buffer').readBigUInt64LE()

/** Resolves to a test of membership. It never misses a key, and takes another for a member once in 2^64 / size. */
export async function readKeySet(read: ReadRows, keyOf: (row: SinkRecord) => Key): Promise<(key: Key) => boolean> {
  let hashes = new BigUint64Array(1024)
  let size = 0
  await read(async (rows) => {
    for (const row of rows) {
      if (size === hashes.length) hashes = new BigUint64Array(hashes.buffer.transfer(hashes.byteLength * 2))
      hashes[size++] = hashOf(keyOf(row))
    }
  })
  const sorted = hashes.subarray(0, size).sort()
  return (key) => {
    const wanted = hashOf(key)
    let [low, high] = [0, size]
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (sorted[middle]! < wanted) low = middle + 1
      else high = middle
    }
    return sorted[low] === wanted
  }
}
