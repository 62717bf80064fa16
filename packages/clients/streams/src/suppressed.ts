import type { Windowed } from './windows.ts'

/** Controls when a table emits its results. See `untilWindowCloses` and `untilTimeLimit`. */
export interface Suppressed<K> extends SuppressedLimits {
  readonly name: string | undefined
  /** A result is emitted when event time is `waitMs` past this time. */
  readonly timeOf: (key: K, timestamp: number) => number
  /** null: the grace of the window. */
  readonly waitMs: number | null
  readonly whenFull: 'emit' | 'fail'
}

export interface SuppressedLimits {
  /** The maximum number of buffered results. Default: no limit. */
  readonly maxRecords?: number
  /** The maximum size of the buffered results. Default: no limit. */
  readonly maxBytes?: number
}

export interface SuppressedOptions extends SuppressedLimits {
  readonly name?: string
}

export interface TimeLimitOptions extends SuppressedOptions {
  /** `emit` forwards the oldest results early if there are too many. `fail` stops the application. Default `emit`. */
  readonly whenFull?: 'emit' | 'fail'
}

/**
 * One final result for each window, after its grace period. This uses event time: without new records, no window
 * closes. If more results wait than `maxRecords` or `maxBytes` allow, the application stops.
 */
export function untilWindowCloses({
  name,
  ...limits
}: SuppressedOptions = {}): Suppressed<Windowed<unknown>> & { readonly waitMs: null } {
  return { ...limits, name, timeOf: ({ window }) => window.end, waitMs: null, whenFull: 'fail' }
}

/** At most one result for each key in this time. */
export function untilTimeLimit(waitMs: number, options: TimeLimitOptions = {}): Suppressed<unknown> {
  const { name, whenFull = 'emit', ...limits } = options
  return { ...limits, name, timeOf: (_key, timestamp) => timestamp, waitMs, whenFull }
}
