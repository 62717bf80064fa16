/** Finds records by their time, for ListOffsets. */
import { DiskError, type LoopBudget, Mutex } from '@ottla/base'
import {
  batchBaseOffset,
  batchMagic,
  batchSizeInBytes,
  CompressionCodec,
  ErrorCode,
  leaderEpochOf,
  maxTimestampOf,
  messageCodec,
  READ_LIMITS,
  RecordCursor,
  readLegacyRecords,
} from '@ottla/protocol'
import type { RemoteLog } from '../remote/remote-log.ts'
import type { Segment } from '../segment/segment.ts'
import type { ReadResult, TimestampOffset } from '../types.ts'
import type { LogReader } from './log-reader.ts'

const cursor = new RecordCursor()
/** One for each event loop. */
const largeBatchMutexes = new WeakMap<LoopBudget, Mutex>()

const SEARCH_READ_BYTES: number = 1024 * 1024

/** The parts of a log that a search needs. */
export interface TimeSearchView {
  readonly segments: readonly Segment[]
  readonly dir: string
  readonly reader: LogReader
  readonly budget: LoopBudget
  /** The current value. It may change while the search waits. */
  readonly logStartOffset: number
  readonly endOffset: number
  /** See `FileReads.maxTimestamp`. */
  maxTimestamp(segment: Segment): Promise<number>
  /** Also reads below the log start, if the segment still exists. */
  read(offset: number, maxBytes: number, limitOffset: number): ReadResult | Promise<ReadResult>
}

type BatchSource = Pick<TimeSearchView, 'dir' | 'budget' | 'logStartOffset' | 'read'>

/**
 * The first record with a timestamp of at least `timestamp`, or null. Like Kafka, this searches only the first segment
 * whose largest timestamp is late enough. If that record was deleted, nothing is found. For a segment without
 * timestamps, the time of its file counts.
 */
export async function findByTimestamp(log: TimeSearchView, timestamp: number): Promise<TimestampOffset | null> {
  for (const [index, segment] of log.segments.entries()) {
    const latest = await log.maxTimestamp(segment)
    if ((latest >= 0 ? latest : await log.reader.modifiedMs(segment)) < timestamp) continue
    const from = Math.max(await log.reader.offsetBefore(segment, timestamp), segment.baseOffset, log.logStartOffset)
    return await findBetween(log, timestamp, from, log.segments[index + 1]?.baseOffset ?? log.endOffset)
  }
  return null
}

/** Like `findByTimestamp`, for the records that are only in the object store. Rejects with RemoteLogError. */
export async function findRemoteByTimestamp(
  local: TimeSearchView,
  remote: RemoteLog,
  timestamp: number,
): Promise<TimestampOffset | null> {
  const { dir, budget, logStartOffset } = local
  const log: BatchSource = { dir, budget, logStartOffset, read: (offset, maxBytes) => remote.read(offset, maxBytes) }
  let range = await remote.rangeOfTime(timestamp, logStartOffset)
  for (; range !== null; range = await remote.rangeOfTime(timestamp, range.to)) {
    const found = await findBetween(log, timestamp, range.from, range.to)
    if (found !== null) return found
  }
  return null
}

function findBetween(log: BatchSource, timestamp: number, from: number, to: number): Promise<TimestampOffset | null> {
  const matches = (record: FoundRecord): boolean => record.timestamp >= timestamp && record.offset >= log.logStartOffset
  return search(log, from, to, (chunk, batch) =>
    maxTimestampOf(chunk, batch) < timestamp ? undefined : (firstRecord(log, chunk, batch, matches) ?? undefined),
  )
}

/**
 * The first record with the largest timestamp of all segments, or null. As in Kafka it may be a deleted record. If no
 * record has a timestamp, it is the first record of magic 1 or later.
 */
export async function findMaxTimestamp(log: TimeSearchView): Promise<TimestampOffset | null> {
  let latest = Number.NEGATIVE_INFINITY
  let latestIndex = 0
  for (const [index, segment] of log.segments.entries()) {
    const timestamp = await log.maxTimestamp(segment)
    if (timestamp <= latest) continue
    latest = timestamp
    latestIndex = index
  }
  const segment = log.segments[latestIndex]!
  const from = Math.max(segment.maxTimestampOffset, segment.baseOffset)
  return await search(log, from, log.segments[latestIndex + 1]?.baseOffset ?? log.endOffset, (chunk, batch) => {
    if (maxTimestampOf(chunk, batch) !== latest) return undefined
    return batchMagic(chunk, batch) === 0
      ? null
      : firstRecord(log, chunk, batch, (record) => record.timestamp === latest)
  })
}

type Visit = (chunk: Buffer, batch: number) => TimestampOffset | null | undefined

/** The offset at which the search continues, or its result. */
type Step = number | TimestampOffset | null

/** Visits the batches in order until `visit` returns something other than undefined. */
async function search(log: BatchSource, from: number, to: number, visit: Visit): Promise<TimestampOffset | null> {
  const read = (offset: number, handle: (result: ReadResult) => Promise<Step>): Promise<Step> => {
    const reading = log.read(offset, SEARCH_READ_BYTES, to)
    // Bytes from memory are valid only until the next await.
    return reading instanceof Promise ? reading.then(handle) : handle(reading)
  }
  const stepAt = (offset: number): Promise<Step> => {
    const visitAll = (result: ReadResult): Promise<Step> => visitBatches(log, offset, result, visit)
    // Otherwise each waiting search would hold its own copy of a batch of up to 100 MiB.
    const rereadAlone = (): Promise<Step> => largeBatchMutexOf(log.budget).runExclusive(() => read(offset, visitAll))
    return read(offset, (result) => (result.sizeInBytes > SEARCH_READ_BYTES ? rereadAlone() : visitAll(result)))
  }
  for (let offset = from; offset < to;) {
    const step = await stepAt(offset)
    if (typeof step !== 'number') return step
    offset = step
  }
  return null
}

async function visitBatches(log: BatchSource, offset: number, result: ReadResult, visit: Visit): Promise<Step> {
  // DeleteRecords moved the log start during the search. Continue there.
  if (result.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return log.logStartOffset > offset ? log.logStartOffset : null
  // A client that is told that no record matches continues at the end of the log.
  if (result.errorCode !== ErrorCode.NONE) throw new DiskError('search', log.dir, 'EIO')
  if (result.sizeInBytes === 0) return null
  // The search may have to wait for the budget, so it needs a copy.
  for (const chunk of result.chunks.map((bytes) => Buffer.from(bytes))) {
    for (let at = 0; at < chunk.length; at += batchSizeInBytes(chunk, at)) {
      while (log.budget.isSpent) await log.budget.refilled()
      const found = visit(chunk, at)
      if (found !== undefined) return found
    }
  }
  return result.nextOffset
}

function largeBatchMutexOf(budget: LoopBudget): Mutex {
  if (!largeBatchMutexes.has(budget)) largeBatchMutexes.set(budget, new Mutex())
  return largeBatchMutexes.get(budget)!
}

interface FoundRecord {
  readonly timestamp: number
  readonly offset: number
}

function firstRecord(
  log: BatchSource,
  chunk: Buffer,
  position: number,
  matches: (record: FoundRecord) => boolean,
): TimestampOffset | null {
  let found: FoundRecord | undefined
  if (batchMagic(chunk, position) < 2) {
    found = readLegacyRecords(chunk, position).records?.find(matches)
    if (messageCodec(chunk, position) !== CompressionCodec.NONE) log.budget.spend(READ_LIMITS.bytes)
  } else {
    cursor.open(chunk, position)
    while (found === undefined && cursor.next()) {
      if (matches(cursor)) found = cursor
    }
    log.budget.spend(cursor.work)
    // The record is in a batch that exceeds the limits. A consumer that starts at its first offset misses nothing.
    if (cursor.tooLarge || cursor.hasTooManyHeaders) {
      found = {
        timestamp: maxTimestampOf(chunk, position),
        offset: Math.max(batchBaseOffset(chunk, position), log.logStartOffset),
      }
    }
  }
  if (found === undefined) return null
  return { timestamp: found.timestamp, offset: found.offset, leaderEpoch: leaderEpochOf(chunk, position) }
}
