import type { Clock } from '@ottla/base'
import type { Origin, StreamRecord } from '../record.ts'
import type { StateStore } from '../state/store.ts'
import type { CodecOf } from '../state/store-codec.ts'
import type { Watermark } from '../watermarks/watermark.ts'
import type { OffsetMetadata } from './offset-metadata.ts'
import type { CallOptions, CallSubject } from './ordered-calls.ts'
import type { Cancellable } from './punctuations.ts'

/** Handles one record in one step of a topology. */
export type Step = (record: StreamRecord) => void

/** Creates the function that handles the records of one step. Each task calls it once. */
export type ProcessorSupplier = (context: ProcessorContext) => Step

/** Whether a step passes a record to `all` its children, or chooses `one`. */
type Forwarding = 'all' | 'one'

const repeatableSteps = new WeakMap<ProcessorSupplier, Forwarding>()

/** Declares that a step changes no state, and forwards at most one record for each. A redrive may then repeat it. */
export function repeatable(supplier: ProcessorSupplier, forwarding: Forwarding = 'all'): ProcessorSupplier {
  repeatableSteps.set(supplier, forwarding)
  return supplier
}

/** Undefined if the step is not `repeatable`. */
export function forwardingOf(supplier: ProcessorSupplier): Forwarding | undefined {
  return repeatableSteps.get(supplier)
}

export interface ProcessorContext {
  readonly applicationId: string
  /** Passes a record to all child steps, or to the one with this name. */
  readonly forward: (record: StreamRecord, to?: string) => void
  /**
   * Calls a possibly async user function for a record, then `use` with its result. Calls run concurrently across keys
   * and sequentially within a key. `use` receives the results in record order. `run` may be retried, so only `use`
   * should have effects.
   */
  readonly call: <T>(
    record: CallSubject,
    run: () => T | Promise<T>,
    use: (result: T) => void,
    options?: CallOptions,
  ) => void
  /** For a step that makes several calls for one record: repeats only the one whose dead letter is redriven. */
  readonly onRedrivenPart: (repeat: (record: StreamRecord, part: never) => void) => void
  /** True if the task can continue after a function has thrown, so that the failed call must leave no effects. */
  readonly survivesFailures: boolean
  /** Call before forwarding headers that application code has chosen. */
  readonly headersChanged: (before: StreamRecord['headers'], after: StreamRecord['headers']) => void
  /** Returns a store of this processor. */
  readonly store: <S extends StateStore>(name: string) => S
  /** The name of a store that stays the same in later versions of the topology. */
  readonly storedNameOf: (store: string) => string
  /** Synchronous codecs for an internal topic. Call before the first record. */
  readonly codecOf: (topic: string) => CodecOf
  /** Runs a callback after the stores are restored, before the first record. Standby tasks skip it. */
  readonly onStart: (run: () => void) => void
  /** Runs a callback after each run of records, and before each commit. */
  readonly onBatchEnd: (run: () => void) => void
  /** Schedules a punctuator on stream time or wall-clock time. */
  readonly schedule: (
    type: 'STREAM_TIME' | 'WALL_CLOCK_TIME',
    intervalMs: number,
    run: (timestamp: number) => void,
  ) => Cancellable
  /** The time of the newest record of the task. -1 before the first one. */
  readonly streamTime: () => number
  readonly now: () => number
  /** For work that waits outside of the task. undefined: the task runs without a cluster, and has no clock. */
  readonly clock: Clock | undefined
  /** True if the task has failed or migrated, so its results are discarded. */
  readonly hasEnded: () => boolean
  /** The task takes no more input while `limit()` records wait for async functions. */
  readonly limitPending: (limit: () => number) => void
  readonly partitionCount: (topic: string) => number | Promise<number>
  readonly offsetMetadata: OffsetMetadata
  /** Undefined if the application does not use watermarks. */
  readonly watermarkOf: (store: string) => Watermark | undefined
  /** Returns the origin for a record that this step moves back in time. */
  readonly backdate: (origin: Origin) => Origin
  /**
   * Like `drop`, for a record that is late at `eventTime`. It throws if the record is redriven, and with watermarks
   * unless the application has accepted the loss.
   */
  readonly dropLate: (record: StreamRecord, reason: string, hasGrace: boolean, eventTime: number) => void
  /** Counts a record that an inner join omits. Joins also serve as filters, so it is not logged. */
  readonly countUnmatched: () => void
  /** Counts and logs a record that this step cannot use. */
  readonly drop: (record: StreamRecord, reason: string) => void
}
