import { expect, it } from 'vitest'
import { SECTOR_BYTES } from '../segment/scan.ts'
import { decodeWalFile, ENTRY_OVERHEAD_BYTES, encodeCommit } from './format.ts'

const BASE_LSN = 1234
const ENTRY_BYTES = 4 * SECTOR_BYTES

/** One commit, whose two entries have the marker ids 0 and 1. */
function commit(): Buffer {
  const length = ENTRY_BYTES - ENTRY_OVERHEAD_BYTES
  const entries = [0, 1].map((markerId) => ({ markerId, position: 0, length, chunks: [Buffer.alloc(length, 'x')] }))
  const bytes = Buffer.alloc(2 * ENTRY_BYTES)
  encodeCommit(entries, BASE_LSN, 0, bytes)
  return bytes
}

it.for<[string, number, boolean, (bytes: Buffer) => Buffer]>([
  ['a changed header before a valid entry', 0, false, (bytes) => bytes.fill(7, 2, 3)],
  ['a changed last header', 1, false, (bytes) => bytes.fill(7, ENTRY_BYTES + 2, ENTRY_BYTES + 3)],
  ['a changed payload', 0, false, (bytes) => bytes.fill(0, SECTOR_BYTES, 2 * SECTOR_BYTES - 1)],
  ['an unwritten sector', 0, true, (bytes) => bytes.fill(0, SECTOR_BYTES, 2 * SECTOR_BYTES)],
  ['the unwritten start of a header', 0, true, (bytes) => bytes.fill(0, 0, 20)],
  ['a file that ends within an entry', 1, true, (bytes) => bytes.subarray(0, -10)],
])('reports and classifies %s, and decodes the other entry', ([, damaged, isIncomplete, harm]) => {
  expect(decodeWalFile(harm(commit()), BASE_LSN)).toMatchObject({
    entries: [{ markerId: 1 - damaged }],
    faults: [{ position: damaged * ENTRY_BYTES, isIncomplete }],
  })
})
