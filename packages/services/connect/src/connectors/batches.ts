import type { SinkRecord } from '../connector.ts'

type Write<T> = (records: readonly SinkRecord[]) => Promise<T>

/**
 * Splits a sink's `write` into batches. When the worker retries a call, batches that succeeded are not repeated.
 * `writeBatch` may write only the first records of a batch, and then resolves to their number.
 */
export function inBatches(size: number, writeBatch: Write<number | void>): Write<void> {
  const written = new WeakMap<readonly SinkRecord[], number>()
  return async (records) => {
    for (let at = written.get(records) ?? 0; at < records.length; written.set(records, at)) {
      at += (await writeBatch(records.slice(at, at + size))) ?? size
    }
    written.delete(records)
  }
}
