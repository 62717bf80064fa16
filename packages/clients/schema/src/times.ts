export type TimeKind = 'timestamp' | 'date' | 'time'

/** Constructs a temporal value. `nanos` is since the epoch, or since midnight for the kind `time`. */
export type MakeTime = (kind: TimeKind, nanos: bigint) => unknown
