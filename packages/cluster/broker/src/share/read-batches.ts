/** Splits a log read into batches for a share group. */
import type { AbortedTransaction } from '@ottla/log'
import {
  batchBaseOffset,
  batchMagic,
  batchProducerId,
  batchSizeInBytes,
  isControlBatch,
  isTransactional,
  lastOffsetOf,
} from '@ottla/protocol'
import type { LogBatch } from './acquire.ts'

export interface ReadBatch extends LogBatch {
  readonly chunk: Buffer
  readonly from: number
  readonly to: number
}

/** `aborted` is empty if the group also reads records that are not committed. */
export function batchesOf(chunks: readonly Buffer[], aborted: readonly AbortedTransaction[]): ReadBatch[] {
  const batches: ReadBatch[] = []
  for (const chunk of chunks) {
    let from = 0
    while (from < chunk.length) {
      const to = from + batchSizeInBytes(chunk, from)
      const first = batchBaseOffset(chunk, from)
      batches.push({
        first,
        last: lastOffsetOf(chunk, from),
        chunk,
        from,
        to,
        isHidden: isHidden(chunk, from, aborted),
      })
      from = to
    }
  }
  return batches
}

function isHidden(chunk: Buffer, position: number, aborted: readonly AbortedTransaction[]): boolean {
  if (batchMagic(chunk, position) < 2 || !isTransactional(chunk, position)) return false
  // Members acknowledge a marker as a gap, which also stores the progress past the aborted records before it.
  if (isControlBatch(chunk, position)) return false
  const offset = batchBaseOffset(chunk, position)
  const producerId = batchProducerId(chunk, position)
  return aborted.some((txn) => txn.producerId === producerId && txn.firstOffset <= offset && offset <= txn.lastOffset)
}

/** The bytes of all batches that have records between the two offsets. */
export function bytesBetween(batches: readonly ReadBatch[], first: number, last: number): Buffer[] {
  const parts: { readonly chunk: Buffer; readonly from: number; to: number }[] = []
  for (const batch of batches) {
    if (batch.last < first || batch.first > last) continue
    const before = parts.at(-1)
    if (before?.chunk === batch.chunk) before.to = batch.to
    else parts.push({ chunk: batch.chunk, from: batch.from, to: batch.to })
  }
  return parts.map(({ chunk, from, to }) => chunk.subarray(from, to))
}
