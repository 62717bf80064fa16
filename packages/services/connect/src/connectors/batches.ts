import type { SinkRecord } from '../connector.ts'

type Write = (records: readonly SinkRecord[]) => Promise<void>

/** Splits a sink's `write` into batches. When the worker retries a call, batches that succeeded are not repeated. */
export function inBatches(size: number, writeBatch: Write): Write {
  const written = new WeakMap<readonly SinkRecord[], number>()
  return async (records) => {
    for (let at = written.get(records) ?? 0; at < records.length; at += size) {
      await writeBatch(records.slice(at, at + size))
      written.set(records, at + size)
    }
    written.delete(records)
  }
}
