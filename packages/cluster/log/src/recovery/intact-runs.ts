/** Finds the batches of a damaged segment that can still be trusted. */
import { batchBaseOffset, batchSizeInBytes, lastOffsetOf, leaderEpochOf } from '@ottla/protocol'
import {
  findLaterBatch,
  type ReadableFile,
  readRest,
  type ScanEnd,
  scanBatches,
  scanOptionsFrom,
} from '../segment/scan.ts'
import { zeroingUnreadableSectors } from '../segment/unreadable-sectors.ts'

/** Consecutive valid batches. */
export interface IntactRun {
  readonly position: number
  readonly endPosition: number
  readonly baseOffset: number
  readonly nextOffset: number
  readonly firstEpoch: number
  readonly lastEpoch: number
}

export interface SegmentBounds {
  readonly baseOffset: number
  /** A last batch that follows a gap and ends after this offset has an inflated base offset. */
  readonly maxEndOffset: number
  readonly size: number
}

/** Their offsets and epochs are in order. Throws DiskError. */
export async function findIntactRuns(source: ReadableFile, bounds: SegmentBounds): Promise<IntactRun[]> {
  const file = zeroingUnreadableSectors(source)
  const runs: IntactRun[] = []
  for (let position = 0; position < bounds.size;) {
    const { run, end, hasBadHeader } = await scanRun(file, bounds, position, runs.at(-1))
    if (run !== undefined) runs.push(run)
    if (end.fault === null) break
    position = hasBadHeader ? end.end : await skipDamage(file, end.end, bounds.size, end.lastOffset + 1)
  }
  return runs
}

/**
 * The CRC covers neither the base offset nor the epoch. If one of them is inflated, the scan stops at the next batch,
 * which is intact. The batch at which the value jumped is then excluded instead (`hasBadHeader`).
 */
async function scanRun(
  file: ReadableFile,
  { baseOffset, maxEndOffset, size }: SegmentBounds,
  from: number,
  previous: IntactRun | undefined,
): Promise<{ run: IntactRun | undefined; end: ScanEnd; hasBadHeader: boolean }> {
  const start = previous ?? { nextOffset: baseOffset, lastEpoch: -1 }
  const options = {
    ...scanOptionsFrom({ baseOffset, writtenSize: size }, from),
    verifyCrc: true,
    previousLastOffset: start.nextOffset - 1,
    previousEpoch: start.lastEpoch,
  }
  let run: IntactRun | undefined
  let withoutLastBatch: IntactRun | undefined
  const jumped = { offset: false, epoch: false }
  const end = await scanBatches(file, options, (buffer, index, position) => {
    const offset = batchBaseOffset(buffer, index)
    const epoch = leaderEpochOf(buffer, index)
    // The first batch after damaged bytes is expected to follow a gap.
    jumped.offset = (run !== undefined || from === 0) && offset > (run ?? start).nextOffset
    jumped.epoch = epoch > (run ?? start).lastEpoch
    withoutLastBatch = run
    run = {
      position: from,
      endPosition: position + batchSizeInBytes(buffer, index),
      baseOffset: run?.baseOffset ?? offset,
      nextOffset: lastOffsetOf(buffer, index) + 1,
      firstEpoch: run?.firstEpoch ?? epoch,
      lastEpoch: epoch,
    }
  })
  const hasBadOffset = jumped.offset && (end.fault === 'offset' || end.lastOffset >= maxEndOffset)
  const hasBadHeader = hasBadOffset || (jumped.epoch && end.fault === 'epoch')
  return { run: hasBadHeader ? withoutLastBatch : run, end, hasBadHeader }
}

/** The position of the next valid batch, or the end of the file. */
async function skipDamage(file: ReadableFile, from: number, size: number, expectedOffset: number): Promise<number> {
  let position = from
  while (position < size) {
    const rest = await readRest(file, position, size)
    const found = findLaterBatch(rest, expectedOffset)
    if (found >= 0) return position + found
    if (rest.length === 0 || position + rest.length === size) break
    // The windows overlap, because a batch is recognized only if it is complete.
    position += Math.ceil(rest.length / 2)
  }
  return size
}
