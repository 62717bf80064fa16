/** The checksum of a batch does not cover its base offset, and startup does not read finished segments. */
import { batchBaseOffset, batchSizeInBytes, ErrorCode, lastOffsetOf, writeInt64 } from '@ottla/protocol'
import { expect, it } from 'vitest'
import type { PartitionLog } from '../partition-log.ts'
import { batch, config, makeWorld, openLog } from '../testkit.test-support.ts'

const SEGMENT = '/logs/t-0/00000000000000000000.log'
/** Every second or third batch has an index entry. */
const CONFIG = config({ indexIntervalBytes: 150, cleanupCompact: true })
const RECORD_COUNTS = [1, 3, 1, 1, 1, 4, 2, 1, 1]
const SHIFTS = [-(2 ** 62), -8, -4, -2, -1, 1, 2, 4, 8, 16, 64, 2 ** 20, 2 ** 40, 2 ** 62]

/** Batches of RECORD_COUNTS in a finished segment, `gap` offsets apart, and a long one in the active segment. */
async function closedLog(gap: number) {
  const world = makeWorld()
  const log = await openLog(world, { config: CONFIG })
  const batches: Buffer[] = []
  for (const count of [...RECORD_COUNTS, 100]) {
    if (count === 100) log.roll()
    const bytes = batch(Array.from({ length: count }, (_, index) => `${batches.length}.${index}`))
    writeInt64(bytes, 0, log.endOffset + gap)
    bytes.writeInt32BE(0, 12)
    batches.push(Buffer.from(bytes))
    expect(log.append(bytes, { origin: 'replication', leaderEpoch: 0 }).errorCode).toBe(ErrorCode.NONE)
  }
  await world.clock.drive(log.close())
  return { world, batches, recoveryPoint: log.endOffset }
}

/** The batches that a consumer receives from `offset` on, and whether an error stopped it. */
async function consume(log: PartitionLog, offset: number, maxBytes: number) {
  const batches: Buffer[] = []
  for (let next = offset; next < log.endOffset;) {
    const { errorCode, chunks, nextOffset } = await log.read(next, maxBytes)
    if (errorCode !== ErrorCode.NONE) return { batches, hasFailed: true }
    if (nextOffset <= next) throw new Error(`a consumer would wait at offset ${next} forever`)
    const bytes = Buffer.concat(chunks)
    for (let at = 0; at < bytes.length; at += batchSizeInBytes(bytes, at)) {
      batches.push(bytes.subarray(at, at + batchSizeInBytes(bytes, at)))
    }
    next = nextOffset
  }
  return { batches, hasFailed: false }
}

it.for([
  { gap: 0, maxBytes: 1 },
  { gap: 0, maxBytes: 250 },
  { gap: 0, maxBytes: 100_000 },
  { gap: 1, maxBytes: 1 },
  { gap: 1, maxBytes: 250 },
  { gap: 1, maxBytes: 100_000 },
])(
  'a batch with a changed base offset is neither served nor skipped (gaps of $gap, reads of $maxBytes bytes)',
  async ({ gap, maxBytes }) => {
    const { world, batches, recoveryPoint } = await closedLog(gap)
    const original = Buffer.from(world.sim.peek(SEGMENT)!)
    let position = 0
    for (const [index, victim] of batches.slice(0, -1).entries()) {
      // A batch that still fits between its neighbors cannot be told from the result of a compaction.
      for (const shift of SHIFTS.filter((shift) => Math.abs(shift) > gap)) {
        const damaged = Buffer.from(original)
        damaged.writeBigInt64BE(BigInt(batchBaseOffset(victim, 0)) + BigInt(shift), position)
        world.sim.corrupt(SEGMENT, () => damaged)
        for (const offset of [0, lastOffsetOf(victim, 0)]) {
          const log = await openLog(world, { config: CONFIG, cleanShutdown: true, recoveryPoint })
          const received = await consume(log, offset, maxBytes)
          const context = `batch ${index} shifted by ${shift}, read from offset ${offset}`
          const expected = offset === 0 ? batches.slice(0, index) : []
          // If two batches overlap after a gap, either of them may be the damaged one.
          if (gap > 0 && received.batches.length < expected.length) expected.pop()
          expect(received, context).toEqual({ batches: expected, hasFailed: true })
          expect(log.damage, context).not.toBeNull()
          await log.abandon()
        }
      }
      position += victim.length
    }
  },
)

it.for([1, 250, 100_000])('gaps between intact batches are no damage (reads of %i bytes)', async (maxBytes) => {
  const { world, batches, recoveryPoint } = await closedLog(1)
  const log = await openLog(world, { config: CONFIG, cleanShutdown: true, recoveryPoint })
  for (let offset = 0; offset < recoveryPoint; offset++) {
    const expected = batches.filter((bytes) => lastOffsetOf(bytes, 0) >= offset)
    expect(await consume(log, offset, maxBytes)).toEqual({ batches: expected, hasFailed: false })
  }
})
