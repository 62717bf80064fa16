/** Cheap topic probes. Each decodes at most one small batch. */

import {
  AbortedBatches,
  batchBaseOffset,
  batchMagic,
  isControlBatch,
  lastOffsetOf,
  nextBatch,
  RecordCursor,
  readHeaders,
} from '@ottla/protocol'
import type { OffsetRange } from '../admin/offsets.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import { fetchBatches } from '../engine/fetch-batches.ts'
import { SMALL_BATCH_LIMITS } from '../read/committed-records.ts'
import { failureOf } from './headers.ts'
import type { Ledger } from './ledger.ts'

const MAX_HEADERS = 1000
const PEEK_BYTES = 256 * 1024

/** True if the first record of the batch at this offset has headers about a failure. */
export async function beginsWithDeadLetter(
  engine: Engine,
  topicPartition: TopicPartition,
  offset: number,
  options: AdminCallOptions,
): Promise<boolean> {
  const { bytes } = await fetchBatches(engine, topicPartition, offset, 1, options)
  if (nextBatch(bytes, 0) <= 0 || batchMagic(bytes, 0) < 2 || isControlBatch(bytes, 0)) return false
  const cursor = new RecordCursor()
  if (!cursor.open(bytes, 0, SMALL_BATCH_LIMITS) || !cursor.next() || cursor.headerCount > MAX_HEADERS) return false
  return failureOf(readHeaders(cursor)).origin !== null
}

/**
 * The number of offsets that are not redriven. It omits transaction markers and aborted records near the first waiting
 * offset. In a large backlog that transactions have written, the result is therefore too high.
 */
export async function countWaiting(
  engine: Engine,
  ledger: Ledger,
  range: OffsetRange,
  options: AdminCallOptions,
): Promise<number> {
  const waiting = ledger.waitingIn(range)
  if (waiting.length === 0) return 0
  let count = waiting.reduce((sum, { from, to }) => sum + to - from, 0)
  const { from } = waiting[0]!
  const { bytes, aborted: list } = await fetchBatches(engine, range, from, PEEK_BYTES, {
    ...options,
    isCommitted: true,
  })
  const aborted = new AbortedBatches(list)
  for (let at = 0, size = nextBatch(bytes, 0); size > 0; at += size, size = nextBatch(bytes, at)) {
    if (batchMagic(bytes, at) < 2 || !(aborted.isAborted(bytes, at) || isControlBatch(bytes, at))) continue
    const offset = Math.max(from, batchBaseOffset(bytes, at))
    if (!ledger.has({ ...range, offset })) {
      count -= Math.max(0, Math.min(range.to, lastOffsetOf(bytes, at) + 1) - offset)
    }
  }
  return count
}
