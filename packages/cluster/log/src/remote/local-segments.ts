/** The segments of a log, for tiered storage. */
import type { ObjectSource } from '@ottla/base'
import { batchSizeInBytes, lastOffsetOf, maxTimestampOf } from '@ottla/protocol'
import type { EpochEntry } from '../directory/checkpoint-file.ts'
import type { LogCore } from '../log-core.ts'
import { encodeProducerSnapshot } from '../producer/producer-snapshot.ts'
import { ProducerState } from '../producer/producer-state.ts'
import { LOG_SUFFIX } from '../segment/format.ts'
import { scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import { Segment } from '../segment/segment.ts'
import { readSnapshot } from '../segment/segment-files.ts'
import { encodeAborted } from '../segment/transaction-index.ts'

export interface LocalSegment {
  readonly baseOffset: number
  /** The base offset of the next segment, or the end of the log. */
  readonly nextOffset: number
  readonly size: number
  /** True if the segment is sealed and its files are flushed. */
  readonly isFinished: boolean
  /** The largest timestamp, or else the time of the last write. Throws DiskError. */
  newestMs(): Promise<number>
  /** Checks all batches of a finished segment, and calls `use` while its file is open. Throws if one is damaged. */
  withFiles(use: (files: SegmentFiles) => Promise<void>): Promise<void>
}

/** The content of everything that is uploaded for a segment. */
export interface SegmentFiles {
  readonly log: ObjectSource
  readonly offsetIndex: Buffer
  readonly timeIndex: Buffer
  /** null if the segment has no marker of an aborted transaction. */
  readonly transactionIndex: Buffer | null
  /** The producer state after the segment. */
  readonly producerSnapshot: Buffer
  /** All epochs of the log that begin before the end of the segment. */
  readonly epochs: readonly EpochEntry[]
  /** -1 if no record has a timestamp. */
  readonly maxTimestamp: number
  /** False after a truncation or a move. Then `log` may have returned other bytes. */
  isUnchanged(): boolean
}

export function localSegments(log: LogCore): LocalSegment[] {
  return log.segments.all.map((segment, index) => {
    const nextOffset = log.segments.all[index + 1]?.baseOffset ?? log.offsets.endOffset
    return {
      baseOffset: segment.baseOffset,
      nextOffset,
      size: segment.size,
      isFinished: segment.finished && segment !== log.segments.active,
      newestMs: async () => {
        const latest = (await log.reader.maxTimestamp(segment)) ?? -1
        return latest >= 0 ? latest : await log.reader.modifiedMs(segment)
      },
      withFiles: (use) => withFiles(log, segment, nextOffset, use),
    }
  })
}

/** The indexes are rebuilt from the batches, because they cannot be repaired once the local segment is gone. */
async function withFiles(
  log: LogCore,
  segment: Segment,
  nextOffset: number,
  use: (files: SegmentFiles) => Promise<void>,
): Promise<void> {
  // A gap passes the checks below, and in the object store no other replica could fill it.
  if (log.damage !== null) throw new Error(`the local log is damaged: ${log.damage}`)
  const { generation } = log.lease
  const isUnchanged = (): boolean => log.lease.isValid(generation) && !segment.replaced
  const path = segment.path(log.dir, LOG_SUFFIX)
  const file = await log.disk.open(path, 'read')
  try {
    const rebuilt = new Segment(segment.baseOffset, 0)
    const { fault, end } = await scanBatches(
      file,
      { ...scanOptionsFrom(segment, 0), verifyCrc: true },
      (buffer, position) => {
        const [size, lastOffset] = [batchSizeInBytes(buffer, position), lastOffsetOf(buffer, position)]
        rebuilt.addBatch(size, lastOffset, maxTimestampOf(buffer, position), log.config.indexIntervalBytes)
      },
    )
    if (fault !== null || rebuilt.nextOffset > nextOffset) {
      const problem = `segment ${segment.baseOffset}, at position ${end} (${fault ?? 'offset'})`
      if (isUnchanged()) log.reportDamage(problem)
      throw new Error(`the local log is damaged: ${problem}`)
    }
    rebuilt.addLastTimeEntry()
    const read: ObjectSource['read'] = async ({ position, length }) => {
      const bytes = Buffer.allocUnsafe(length)
      if ((await file.read(bytes, position)) < length) throw new Error(`${path} was truncated unexpectedly`)
      return bytes
    }
    await use({
      log: { size: segment.size, read },
      offsetIndex: rebuilt.offsetIndex!.content(),
      timeIndex: rebuilt.timeIndex!.content(),
      transactionIndex: segment.aborted.length === 0 ? null : encodeAborted(segment.aborted),
      producerSnapshot: await snapshotAt(log, nextOffset),
      epochs: log.epochs.entries.filter(({ startOffset }) => startOffset < nextOffset),
      maxTimestamp: rebuilt.maxTimestamp!,
      isUnchanged,
    })
  } finally {
    await file.close()
  }
}

/** The producer state at a segment's base offset. If that snapshot is missing, batches are replayed on an older one. */
async function snapshotAt(log: LogCore, offset: number): Promise<Buffer> {
  const segments = log.segments.all.filter(({ baseOffset }) => baseOffset <= offset)
  const producers = new ProducerState()
  let from = 0
  for (const { baseOffset } of segments.toReversed()) {
    const entries = await readSnapshot(log.disk, log.dir, baseOffset)
    if (entries === null) continue
    if (baseOffset === offset) return encodeProducerSnapshot(entries)
    producers.load(entries, log.world.clock.now(), log.config.producerIdExpirationMs)
    from = baseOffset
    break
  }
  for (const segment of segments) {
    if (segment.baseOffset < from || segment.baseOffset >= offset) continue
    const damage = await log.reader.replay(segment, from, producers)
    if (damage !== null) throw new Error(`the local log is damaged: ${damage}`)
  }
  return encodeProducerSnapshot(producers.snapshot())
}
