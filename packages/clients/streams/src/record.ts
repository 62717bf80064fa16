import type { RecordHeaders } from '@ottla/client'

/** The topic, partition and offset of an input record. */
export interface Origin {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** The input record itself. Undefined after `suppress` and the record cache, which keep only its position. */
  readonly record?: RawRecord
  /** @internal With watermarks, for an out-of-order record: the newest timestamp before it in its source partition. */
  readonly partitionTime?: number
  /** @internal True if the input record is, or comes from, a redriven dead letter. */
  readonly isRedriven?: boolean
}

/** The `partitionTime` of a record that a processor has moved back in time, which watermarks cannot account for. */
export const BACKDATED = -2

/** The origin of records emitted by a punctuator. */
export const PUNCTUATOR_ORIGIN: Origin = { topic: '', partition: -1, offset: -1 }

/** Stands in for the record when a punctuator runs. */
export const TIMER: Pick<StreamRecord, 'key' | 'origin'> = { key: null, origin: PUNCTUATOR_ORIGIN }

/** A record between two steps of a topology. */
export interface StreamRecord<K = unknown, V = unknown> {
  readonly key: K
  readonly value: V
  /** In ms since the epoch. */
  readonly timestamp: number
  readonly headers: RecordHeaders
  /** The input record that this record comes from. */
  readonly origin: Origin
}

/** A record as it is stored in a topic. */
export interface RawRecord {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly timestamp: number
  readonly headers: RecordHeaders
}

export interface InputRecord extends RawRecord, Omit<Origin, 'record' | 'partitionTime'> {}

export interface OutputRecord extends Omit<RawRecord, 'timestamp'> {
  readonly topic: string
  /** Undefined: the current time. */
  readonly timestamp: number | undefined
  /** Undefined: the partition depends on the key. */
  readonly partition: number | undefined
  /**
   * Called if a broker rejects the record. Throws if the application must stop. Undefined: the application must always
   * stop.
   */
  readonly refused: ((error: unknown) => void) | undefined
}

/** Not `Object.create(null)`, which V8 lists and copies slowly. */
export const NO_HEADERS: RecordHeaders = Object.freeze(Object.setPrototypeOf({}, null) as RecordHeaders)
