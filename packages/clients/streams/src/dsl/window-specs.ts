// The components of windowed aggregations, shared by grouped and cogrouped streams.

import { StreamsError } from '../errors.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import { type KeyValueSerdes, SessionWindowedSerde, WindowedSerde } from '../serdes.ts'
import { withCache } from '../state/record-cache.ts'
import { type SessionStore, sessionStore } from '../state/session-store.ts'
import type { StoreBuilder } from '../state/store.ts'
import { type WindowStore, windowStore } from '../state/window-store.ts'
import {
  type EmitStrategy,
  type SessionWindows,
  SlidingWindows,
  type TimeWindows,
  UnlimitedWindows,
  type Windowed,
} from '../windows.ts'
import { type Aggregation, aggregateWindows } from './aggregate.ts'
import { aggregateSessions, type SessionAggregation } from './aggregate-sessions.ts'
import { aggregateSliding } from './aggregate-sliding.ts'
import type { WindowCloser } from './emit-final.ts'
import type { WindowTiming } from './graph.ts'
import { isPresent } from './stream-steps.ts'
import { sessionView, type TableView, windowView } from './table-view.ts'

/** `G` is the kind of aggregation. */
export interface WindowSpec<K, A, G> {
  readonly serdes: KeyValueSerdes<Windowed<K>, A>
  readonly store: StoreBuilder
  readonly view: TableView<Windowed<K>, A>
  readonly timing: WindowTiming
  readonly step: (aggregation: G) => ProcessorSupplier
  readonly closing: WindowCloser
}

interface WindowSpecOptions {
  /** Default: each update. */
  readonly emit?: EmitStrategy
  readonly retentionMs?: number | undefined
  readonly caching?: boolean | undefined
}

/** `minimumMs` is the time for which records can change a window. */
function retentionOf(store: string, requestedMs: number | undefined, minimumMs: number): number {
  if (requestedMs === undefined) return minimumMs
  if (Number.isSafeInteger(requestedMs) && requestedMs >= minimumMs) return requestedMs
  throw new StreamsError(
    'INVALID_TOPOLOGY',
    `\`retentionMs\` of "${store}" must be an integer of at least ${minimumMs} to cover its windows, but is ${requestedMs}`,
  )
}

function kindOf(windows: TimeWindows | SlidingWindows): string {
  if (windows instanceof SlidingWindows) return `sliding windows of ${windows.timeDifferenceMs} ms`
  if (windows instanceof UnlimitedWindows) return `an unlimited window from ${windows.startMs}`
  const { sizeMs, advanceMs } = windows
  return advanceMs === sizeMs ? `windows of ${sizeMs} ms` : `windows of ${sizeMs} ms every ${advanceMs} ms`
}

export function timeWindowSpec<K, V, A>(
  windows: TimeWindows | SlidingWindows,
  store: string,
  { key, value }: KeyValueSerdes<K, A>,
  { emit, retentionMs: requestedMs, caching = true }: WindowSpecOptions,
): WindowSpec<K, A, Aggregation<K, V, A>> {
  const { graceMs } = windows
  const isSliding = windows instanceof SlidingWindows
  const sizeMs = isSliding ? windows.timeDifferenceMs : windows.sizeMs
  // A sliding window's end is inclusive, so it closes 1 ms later.
  const closesAfterMs = isSliding ? sizeMs + 1 : sizeMs
  // A record can begin a sliding window after one that ended up to twice the size ago.
  const retentionMs = retentionOf(store, requestedMs, isSliding ? 2 * sizeMs + graceMs : sizeMs + graceMs)
  const byTime = emit === 'onWindowClose'
  return {
    serdes: { key: new WindowedSerde(key, sizeMs), value },
    store: withCache(windowStore(store, { key, value }, { kind: kindOf(windows), sizeMs, retentionMs, byTime }), {
      caching: caching && !(byTime && isSliding),
    }),
    view: windowView(store),
    timing: { graceMs, spanMs: sizeMs, isEndInclusive: isSliding },
    step: (aggregation) =>
      isSliding ? aggregateSliding(store, windows, aggregation) : aggregateWindows(store, windows, aggregation),
    closing: {
      graceMs,
      advancesTime: (record) => isPresent(record.key) && (!isSliding || isPresent(record.value)),
      *findClosed(results, from, to) {
        const all = (results as WindowStore<K, A>).fetchAll(from - closesAfterMs + 1, to - closesAfterMs)
        for (const { key, start, ...result } of all) {
          yield { key: { key, window: { start, end: start + sizeMs } }, ...result }
        }
      },
      allowExpiry: (results, closed) => {
        ;(results as WindowStore<K, A>).rows.keep(closed - closesAfterMs + 1)
      },
    },
  }
}

export function sessionWindowSpec<K, V, A>(
  windows: SessionWindows,
  store: string,
  { key, value }: KeyValueSerdes<K, A>,
  { emit, retentionMs: requestedMs, caching = true }: WindowSpecOptions,
): WindowSpec<K, A, SessionAggregation<K, V, A>> {
  const kind = `sessions with a gap of ${windows.gapMs} ms`
  const closesAfterMs = windows.gapMs + windows.graceMs
  const retentionMs = retentionOf(store, requestedMs, closesAfterMs)
  const byTime = emit === 'onWindowClose'
  return {
    serdes: { key: new SessionWindowedSerde(key), value },
    store: withCache(sessionStore(store, { key, value }, { kind, retentionMs, byTime }), {
      caching: caching && !byTime,
    }),
    view: sessionView(store),
    timing: { graceMs: closesAfterMs, spanMs: 0, isEndInclusive: true },
    step: (aggregation) => aggregateSessions(store, windows, aggregation),
    closing: {
      graceMs: closesAfterMs,
      advancesTime: ({ key }) => isPresent(key),
      *findClosed(results, from, to) {
        for (const { key, window, value } of (results as SessionStore<K, A>).findEnded(from, to - 1)) {
          yield { key: { key, window }, value, timestamp: window.end }
        }
      },
      allowExpiry: (results, closed) => {
        ;(results as SessionStore<K, A>).rows.keep(closed)
      },
    },
  }
}
