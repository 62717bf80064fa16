import { NO_HEADERS, PUNCTUATOR_ORIGIN, type StreamRecord } from '../record.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { StateStore } from '../state/store.ts'
import type { Emission } from '../watermarks/watermark.ts'
import type { Windowed } from '../windows.ts'

interface FinalResult {
  readonly key: Windowed<unknown>
  readonly value: unknown
  readonly timestamp: number
}

/** Determines which windows have closed. */
export interface WindowCloser {
  /** A window closes when stream time passes its end by this much. */
  readonly graceMs: number
  /** False for records that the aggregation skips. Their time does not count. */
  readonly advancesTime: (record: StreamRecord) => boolean
  /** Returns the results of the windows that closed after `from`, up to `to`. The first one to close comes first. */
  readonly findClosed: (store: StateStore, from: number, to: number) => Iterable<FinalResult>
  /** Lets the store expire windows closed by this time. Later windows are kept even past their retention. */
  readonly allowExpiry: (store: StateStore, closeTime: number) => void
}

/** Forwards only the final results of an aggregation by window. */
export function emitFinal(
  storeName: string,
  aggregate: ProcessorSupplier,
  { graceMs, advancesTime, findClosed, allowExpiry }: WindowCloser,
): ProcessorSupplier {
  return (context) => {
    const step = aggregate({ ...context, forward: () => {} })
    const store = context.store(storeName)
    const storedName = context.storedNameOf(storeName)
    let streamTime = -1
    // After a failure, the results since the last commit are forwarded again. So their windows must stay, even while
    // the store is restored.
    allowExpiry(store, -1)
    context.offsetMetadata.onCommit(() => allowExpiry(store, context.offsetMetadata.get(storedName) ?? -1))
    function* emitClosed(time: number, { headers, origin }: Pick<StreamRecord, 'headers' | 'origin'>): Emission {
      const closeTime = time - graceMs
      const last = context.offsetMetadata.get(storedName) ?? -1
      if (closeTime <= last) return
      for (const { key, value, timestamp } of findClosed(store, last, closeTime)) {
        context.forward({ key, value: { newValue: value, oldValue: null }, timestamp, headers, origin })
        yield false
      }
      context.offsetMetadata.set(storedName, closeTime)
    }
    const watermark = context.watermarkOf(storeName)
    if (watermark !== undefined) {
      watermark.onAdvance((time) => emitClosed(time, { headers: NO_HEADERS, origin: PUNCTUATOR_ORIGIN }))
      return step
    }
    return (record) => {
      step(record)
      if (!advancesTime(record) || record.timestamp <= streamTime) return
      streamTime = record.timestamp
      // The results of earlier records may still be in flight.
      context.call(
        record,
        () => null,
        () => void Array.from(emitClosed(record.timestamp, record)),
      )
    }
  }
}
