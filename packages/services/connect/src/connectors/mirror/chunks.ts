/**
 * Collects consumer batches into chunks, each of which is a transaction with exactly-once. Large chunks are efficient
 * but would keep timing out on a slow link, so the size adapts to the duration of the previous chunk.
 */
import { type Clock } from '@ottla/base'
import type { ConsumerRecord } from '@ottla/client'

export const MAX_CHUNK_BYTES: number = 4 << 20
const MIN_CHUNK_BYTES = 64 << 10
const GROW_THRESHOLD_MS = 1000
const SHRINK_THRESHOLD_MS = 5000
/** The memory of a record besides its key and value. */
const RECORD_OVERHEAD_BYTES = 150

/** Records of one partition. */
export interface PartitionBatch {
  readonly records: readonly ConsumerRecord[]
  readonly bytes: number
}

/** `run` consumes records. It must await any promise that `add` returns, and finish once `stop` is called. */
export async function* consumeChunks(
  clock: Pick<Clock, 'monotonic'>,
  run: (add: (records: readonly ConsumerRecord[]) => Promise<void> | undefined) => Promise<void>,
  stop: () => void,
): AsyncIterable<readonly PartitionBatch[]> {
  const pending: PartitionBatch[] = []
  const state = {
    bytes: 0,
    isOver: false,
    changed: Promise.withResolvers<void>(),
    taken: Promise.withResolvers<void>(),
  }
  const running = run((records) => {
    pending.push(sliceBatch(records, Infinity))
    state.bytes += pending.at(-1)!.bytes
    state.changed.resolve()
    return state.bytes > MAX_CHUNK_BYTES ? state.taken.promise : undefined
  }).finally(() => {
    state.isOver = true
    state.changed.resolve()
  })
  running.catch(() => {})
  try {
    for (let limit = MIN_CHUNK_BYTES; !state.isOver || pending.length > 0;) {
      if (pending.length === 0) {
        await (state.changed = Promise.withResolvers()).promise
        continue
      }
      const chunk = takeChunk(pending, limit)
      const bytes = chunk.reduce((all, record) => all + record.bytes, 0)
      state.bytes -= bytes
      if (state.bytes <= MAX_CHUNK_BYTES) {
        state.taken.resolve()
        state.taken = Promise.withResolvers()
      }
      const startMs = clock.monotonic()
      yield chunk
      const tookMs = clock.monotonic() - startMs
      if (tookMs > SHRINK_THRESHOLD_MS) limit = Math.max(limit / 2, MIN_CHUNK_BYTES)
      else if (tookMs < GROW_THRESHOLD_MS && bytes >= limit) limit = Math.min(limit * 2, MAX_CHUNK_BYTES)
    }
    await running
  } finally {
    stop()
    state.taken.resolve()
  }
}

function takeChunk(pending: PartitionBatch[], limit: number): PartitionBatch[] {
  let count = 0
  let left = limit
  while (count < pending.length && pending[count]!.bytes <= left) left -= pending[count++]!.bytes
  const chunk = pending.splice(0, count)
  const [next] = pending
  if (next === undefined || left === 0) return chunk
  const head = sliceBatch(next.records, left)
  if (head.bytes === next.bytes) pending.shift()
  else pending[0] = { records: next.records.slice(head.records.length), bytes: next.bytes - head.bytes }
  return [...chunk, head]
}

/** Takes leading records until they reach `limit` bytes. */
function sliceBatch(records: readonly ConsumerRecord[], limit: number): PartitionBatch {
  let count = 0
  let bytes = 0
  while (count < records.length && bytes < limit) {
    const { key, value } = records[count++]!
    bytes += RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0)
  }
  return { records: count === records.length ? records : records.slice(0, count), bytes }
}
