import { StreamsError } from './errors.ts'

/** A time range from `start` (inclusive) to `end` (exclusive), in ms since the epoch. */
export interface Window {
  readonly start: number
  readonly end: number
}

/** The key of a result that belongs to a window. */
export interface Windowed<K> {
  readonly key: K
  readonly window: Window
}

/** Whether a window emits every update or only its final result. */
export type EmitStrategy = 'onWindowUpdate' | 'onWindowClose'

export interface TimeWindowsOptions {
  readonly sizeMs: number
  /** A new window begins after this time. Default: `sizeMs`, so windows do not overlap. */
  readonly advanceMs?: number
  /** Records that arrive later than this after the end of their window are dropped. Without it, they are an error. */
  readonly graceMs?: number
}

/** Windows of a fixed size: tumbling, or hopping if `advanceMs` is smaller than the size. */
export class TimeWindows {
  readonly sizeMs: number
  readonly advanceMs: number
  readonly graceMs: number
  /** @internal False if the application has not agreed to lose late records. */
  readonly hasGrace: boolean

  /**
   * Throws StreamsError if `sizeMs` is not positive, `advanceMs` is not between 1 and `sizeMs`, or `graceMs` is
   * negative.
   */
  constructor(options: TimeWindowsOptions) {
    const { sizeMs, advanceMs = sizeMs, graceMs = 0 } = options
    if (!(sizeMs > 0)) {
      throw new StreamsError('INVALID_TOPOLOGY', `the window size must be greater than 0, but is ${sizeMs} ms`)
    }
    if (!(advanceMs > 0 && advanceMs <= sizeMs)) {
      throw new StreamsError(
        'INVALID_TOPOLOGY',
        `the window advance must be greater than 0 and at most the window size of ${sizeMs} ms, but is ${advanceMs} ms`,
      )
    }
    if (!(graceMs >= 0)) {
      throw new StreamsError('INVALID_TOPOLOGY', `the window grace period must not be negative, but is ${graceMs} ms`)
    }
    this.sizeMs = sizeMs
    this.advanceMs = advanceMs
    this.graceMs = graceMs
    this.hasGrace = options.graceMs !== undefined
  }

  /** The windows that contain this time, the oldest first. */
  windowsFor(timestamp: number): Window[] {
    const windows: Window[] = []
    const first = Math.max(0, timestamp - this.sizeMs + this.advanceMs)
    for (let start = first - (first % this.advanceMs); start <= timestamp; start += this.advanceMs) {
      windows.push({ start, end: start + this.sizeMs })
    }
    return windows
  }
}

/** One window that never ends. Its `end` is `Number.MAX_SAFE_INTEGER`. */
export class UnlimitedWindows extends TimeWindows {
  readonly startMs: number

  /** Records before `startMs` do not count. It is in ms since the epoch. Default 0. */
  constructor({ startMs = 0 }: { readonly startMs?: number } = {}) {
    super({ sizeMs: Number.MAX_SAFE_INTEGER, graceMs: 0 })
    if (!(startMs >= 0)) {
      throw new StreamsError('INVALID_TOPOLOGY', `the window start must not be negative, but is ${startMs} ms`)
    }
    this.startMs = startMs
  }

  /** The one window, or none for a time before `startMs`. */
  override windowsFor(timestamp: number): Window[] {
    return timestamp < this.startMs ? [] : [{ start: this.startMs, end: Number.MAX_SAFE_INTEGER }]
  }
}

export interface SlidingWindowsOptions {
  /** The longest time between the first and the last record of a window. */
  readonly timeDifferenceMs: number
  /** Records that arrive later than this after the end of their window are dropped. Without it, they are an error. */
  readonly graceMs?: number
}

/** One window for each set of records that are close to each other in time. Both `start` and `end` belong to it. */
export class SlidingWindows {
  readonly timeDifferenceMs: number
  readonly graceMs: number
  /** @internal False if the application has not agreed to lose late records. */
  readonly hasGrace: boolean

  /** Throws StreamsError if a time is negative. */
  constructor(options: SlidingWindowsOptions) {
    const { timeDifferenceMs, graceMs = 0 } = options
    if (!(timeDifferenceMs >= 0)) {
      throw new StreamsError(
        'INVALID_TOPOLOGY',
        `the window time difference must not be negative, but is ${timeDifferenceMs} ms`,
      )
    }
    if (!(graceMs >= 0)) {
      throw new StreamsError('INVALID_TOPOLOGY', `the window grace period must not be negative, but is ${graceMs} ms`)
    }
    this.timeDifferenceMs = timeDifferenceMs
    this.graceMs = graceMs
    this.hasGrace = options.graceMs !== undefined
  }
}

export interface SessionWindowsOptions {
  /** A session ends when a key has no record for longer than this time. */
  readonly gapMs: number
  /** Records that arrive later than this after the end of their session are dropped. Without it, they are an error. */
  readonly graceMs?: number
}

/**
 * Sessions: records of a key that follow each other closely, for example the clicks of one visit. `end` is the time of
 * the last record.
 */
export class SessionWindows {
  readonly gapMs: number
  readonly graceMs: number
  /** @internal False if the application has not agreed to lose late records. */
  readonly hasGrace: boolean

  /** Throws StreamsError if a time is negative. */
  constructor(options: SessionWindowsOptions) {
    const { gapMs, graceMs = 0 } = options
    if (!(gapMs >= 0)) {
      throw new StreamsError('INVALID_TOPOLOGY', `the session inactivity gap must not be negative, but is ${gapMs} ms`)
    }
    if (!(graceMs >= 0)) {
      throw new StreamsError('INVALID_TOPOLOGY', `the session grace period must not be negative, but is ${graceMs} ms`)
    }
    this.gapMs = gapMs
    this.graceMs = graceMs
    this.hasGrace = options.graceMs !== undefined
  }
}

export interface JoinWindowsOptions {
  /** The records of the other stream may be older by this time at most. */
  readonly beforeMs: number
  /** The records of the other stream may be newer by this time at most. Default: `beforeMs`. */
  readonly afterMs?: number
  /** Records that arrive later than this after the end of their window are dropped. Without it, they are an error. */
  readonly graceMs?: number
}

/** The maximum time difference between two records that join. */
export class JoinWindows {
  /** @internal Emits unmatched records immediately, like Java's deprecated `JoinWindows.of`. SQL requires this. */
  isEager = false
  readonly beforeMs: number
  readonly afterMs: number
  readonly graceMs: number
  /** @internal False if the application has not agreed to lose late records. */
  readonly hasGrace: boolean

  /** Throws StreamsError if `graceMs`, or the sum of `beforeMs` and `afterMs`, is negative. */
  constructor(options: JoinWindowsOptions) {
    const { beforeMs, afterMs = beforeMs, graceMs = 0 } = options
    if (!(beforeMs + afterMs >= 0)) {
      throw new StreamsError('INVALID_TOPOLOGY', 'the sum of `beforeMs` and `afterMs` must not be negative')
    }
    if (!(graceMs >= 0)) {
      throw new StreamsError('INVALID_TOPOLOGY', `the join grace period must not be negative, but is ${graceMs} ms`)
    }
    this.beforeMs = beforeMs
    this.afterMs = afterMs
    this.graceMs = graceMs
    this.hasGrace = options.graceMs !== undefined
  }
}
