import type { Clock } from '@ottla/base'
import type { Origin, StreamRecord } from '../record.ts'
import type { StateStore } from '../state/store.ts'
import type { CodecOf } from '../state/store-codec.ts'
import type { Watermark } from '../watermarks/watermark.ts'
import type { OffsetMetadata } from './offset-metadata.ts'
import type { Cancellable } from './punctuations.ts'

/** Handles one record in one step of a topology. */
export type Step = (record: StreamRecord) => void

/** Creates the function that handles the records of one step. Each task calls it once. */
export type ProcessorSupplier = (context: ProcessorContext) => Step

export interface ProcessorContext {
  /** Passes a record to all child steps, or to the one with this name. */
  readonly forward: (record: StreamRecord, to?: string) => void
  /**
   * Calls a possibly async user function for a record, then `use` with its result. Calls run concurrently across keys
   * and sequentially within a key. `use` receives the results in record order.
   */
  readonly call: <T>(
    record: Pick<StreamRecord, 'key' | 'origin'>,
    run: () => T | Promise<T>,
    use: (result: T) => void,
  ) => void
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
  /** Like `drop`, for a late record. With watermarks, it throws unless the application has accepted the loss. */
  readonly dropLate: (record: StreamRecord, reason: string, hasGrace: boolean) => void
  /** Counts a record that an inner join omits. Joins also serve as filters, so it is not logged. */
  readonly countUnmatched: () => void
  /** Counts and logs a record that this step cannot use. */
  readonly drop: (record: StreamRecord, reason: string) => void
}
