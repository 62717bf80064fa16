/**
 * Damaged batches must never make a reader throw. It must report the error, and must not trust their lengths when it
 * allocates memory.
 */

import { describe, expect, it } from 'vitest'
import { CompressionCodec } from '../compression/index.ts'
import { mutate } from '../mutate.test-support.ts'
import { SeededNumbers } from '../vectors.test-support.ts'
import {
  batchCodec,
  batchError,
  batchMagic,
  batchSizeInBytes,
  computeCrc,
  HEADER_SIZE_UP_TO_MAGIC,
  nextBatch,
} from './batch.ts'
import { badBatches, goldenBatch, goldenBatches } from './batches.test-support.ts'
import { readHeaders, readRecords } from './read-records.ts'
import { RecordCursor } from './record-cursor.ts'
import { readSlowly, type SlowRecord } from './slow-reader.test-support.ts'

const INPUTS = 30_000
const MAX_DECOMPRESSED = 64 * 1024
const MAX_BUFFERS = 512 * 1024
const originals = [...goldenBatches(), ...badBatches()].map(({ bytes }) => bytes).filter((bytes) => bytes.length < 8192)

/** Damages a batch. Most times the CRC is corrected, because otherwise no reader would look at the records. */
function damaged(seed: number): Buffer {
  const random = new SeededNumbers(seed)
  const original = random.pick(originals)
  const head = random.below(4) === 0 ? 0 : Math.min(61, original.length)
  const tail = mutate(original.subarray(head), random.pick(originals), random)
  const bytes = Buffer.concat([original.subarray(0, head), tail])
  if (bytes.length < 61 || bytes[16] !== 2) return bytes
  if (random.below(4) !== 0) bytes.writeInt32BE(bytes.length - 12, 8)
  if (batchSizeInBytes(bytes, 0) <= bytes.length && batchSizeInBytes(bytes, 0) >= 61) {
    bytes.writeUInt32BE(computeCrc(bytes, 0), 17)
  }
  return bytes
}

describe('corrupt batches', () => {
  it('are found, checked and read without an exception', { timeout: 600_000 }, () => {
    const cursor = new RecordCursor()
    let refused = 0
    let read = 0
    let most = 0
    for (let seed = 1; seed <= INPUTS; seed++) {
      const bytes = damaged(seed)
      for (let at = 0, n = 0; n < 8; n++) {
        // `batchError` accepts any number of bytes, also if `nextBatch` found no batch.
        if (bytes.length - at < HEADER_SIZE_UP_TO_MAGIC && batchError(bytes, at) === null) {
          expect.unreachable(`no error in ${bytes.toString('hex')} at ${at}`)
        }
        const size = nextBatch(bytes, at)
        if (size <= 0) break
        if (batchError(bytes, at) === null) {
          const before = process.memoryUsage().arrayBuffers
          const result = readRecords(bytes, at, { bytes: MAX_DECOMPRESSED, objects: Infinity })
          most = Math.max(most, process.memoryUsage().arrayBuffers - before)
          if (result.error === null) read++
          else refused++
          if (batchMagic(bytes, at) === 2) expectSame(cursor, bytes, at, result.error)
        }
        at += size
      }
    }
    expect(refused).toBeGreaterThan(INPUTS / 20)
    expect(read).toBeGreaterThan(INPUTS / 20)
    // The size of new buffers: the output, twice that while it grows, and the memory of zlib.
    expect(most).toBeLessThan(MAX_BUFFERS)
  })

  it('cannot make a reader allocate memory with a wrong number of records', () => {
    const original = goldenBatch('v2-none-create-plain')
    const bytes = Buffer.from(original)
    bytes.writeInt32BE(2147483647, 57)
    bytes.writeUInt32BE(computeCrc(bytes, 0), 17)
    const before = process.memoryUsage().heapUsed
    expect(readRecords(bytes, 0).error).not.toBeNull()
    expect(process.memoryUsage().heapUsed - before).toBeLessThan(16 * 1024 * 1024)
  })

  it('cannot make a reader loop with a wrong number of headers', () => {
    // One record: length, attributes, two deltas, no key, no value, 2147483647 headers.
    const record = Buffer.from('160000000101feffffff0f'.padEnd(24, '0'), 'hex')
    const header = Buffer.from(goldenBatch('v2-empty').subarray(0, 61))
    const bytes = Buffer.concat([header, record])
    bytes.writeInt32BE(bytes.length - 12, 8)
    bytes.writeInt32BE(1, 57)
    bytes.writeUInt32BE(computeCrc(bytes, 0), 17)
    expect(batchError(bytes, 0)).toBeNull()
    expect(readRecords(bytes, 0).error).toContain('number of record headers 2147483647')
  })
})

/** Compares the cursor, which was reused for thousands of damaged batches, with a slow and simple reader. */
function expectSame(cursor: RecordCursor, bytes: Buffer, at: number, error: string | null): void {
  const expected = readSlowly(bytes.subarray(at, at + batchSizeInBytes(bytes, at)), MAX_DECOMPRESSED)
  const where = `${bytes.toString('hex')} at ${at}`
  const read: SlowRecord[] = []
  const inBatch = batchCodec(bytes, at) === CompressionCodec.NONE
  if (cursor.open(bytes, at, { bytes: MAX_DECOMPRESSED, objects: Infinity })) {
    while (cursor.next()) {
      read.push({
        start: cursor.recordStart - (inBatch ? at : 0),
        offset: cursor.offsetExact,
        timestamp: cursor.timestampExact,
        key: cursor.key,
        value: cursor.value,
        headers: readHeaders(cursor),
      })
      if (cursor.timestamp !== Number(cursor.timestampExact)) expect.unreachable(where)
    }
  }
  // Use plain conditions: hundreds of thousands of calls of `expect` would take longer than everything else.
  if (cursor.error !== error || cursor.next()) expect.unreachable(where)
  if ((expected === null) !== (error !== null)) expect.unreachable(`${error} ${where}`)
  if (expected !== null) expect(read, where).toEqual(expected)
}
