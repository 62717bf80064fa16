import { StreamsError } from '../errors.ts'
import type { StreamRecord } from '../record.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { SuppressBuffer } from '../state/suppress-buffer.ts'
import type { Suppressed } from '../suppressed.ts'
import type { WindowTiming } from './graph.ts'
import type { Change } from './table-steps.ts'

/** Buffers results until event time is `waitMs` past their time. `window` is set if only final results are wanted. */
export function suppress<K, V>(
  store: string,
  { timeOf, whenFull, maxRecords = Number.POSITIVE_INFINITY, maxBytes = Number.POSITIVE_INFINITY }: Suppressed<K>,
  waitMs: number,
  window: WindowTiming | null,
): ProcessorSupplier {
  return (context) => {
    const buffer = context.store<SuppressBuffer<K, V>>(store)
    let streamTime = -1
    const isFull = (): boolean => buffer.size > maxRecords || buffer.bytes > maxBytes
    const emit = (result: StreamRecord<K, Change<V>>): void => {
      // No earlier result was emitted for the window, so a tombstone is unnecessary.
      if (window === null || result.value.newValue !== null) context.forward(result)
    }
    const watermark = context.watermarkOf(store)
    watermark?.onAdvance(function* (now) {
      const dueTime = now - waitMs - (window?.isEndInclusive === true ? 1 : 0)
      for (const result of buffer.takeWhile((time) => time <= dueTime)) {
        emit(result)
        yield true
      }
    })
    return (record) => {
      const change = record as StreamRecord<K, Change<V>>
      streamTime = Math.max(streamTime, change.timestamp)
      buffer.put(timeOf(change.key, change.timestamp), change)
      if (watermark === undefined) {
        for (const result of buffer.takeWhile((time) => time <= streamTime - waitMs)) emit(result)
      }
      if (!isFull()) return
      if (whenFull === 'fail') {
        // The limit is for open windows. Over a backlog, the buffer also holds those that only await the watermark.
        if (watermark !== undefined && buffer.firstTime <= streamTime - waitMs) return
        const { size, bytes } = buffer
        throw new StreamsError(
          'BUFFER_FULL',
          `the \`suppress\` buffer is full (${size} results, ${bytes} bytes): raise \`maxRecords\` or \`maxBytes\``,
        )
      }
      for (const result of buffer.takeWhile(isFull)) context.forward(result)
    }
  }
}
